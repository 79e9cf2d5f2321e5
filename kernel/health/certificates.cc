// SPDX-License-Identifier: Apache-2.0
#include "kernel/health/certificates.h"

#include <algorithm>
#include <format>

#include "kernel/base/utc_time.h"
#include "kernel/health/conditions.h"

namespace chronik::health {
namespace {

bool IsValid(const Certificate& certificate, int64_t now) {
  return certificate.not_before <= now && now <= certificate.not_after;
}

// Short-lived certificates are renewed after two thirds of their life, and must not warn all the time.
bool EndsSoon(const Certificate& certificate, int64_t now) {
  constexpr int64_t kWeek = int64_t{7} * 24 * 3600;
  return certificate.not_after - now < std::min(kWeek, (certificate.not_after - certificate.not_before) / 5);
}

std::string PeriodOf(const std::string& file, const Certificate& certificate) {
  return std::format("{}: the certificate {} is valid from {} until {}", file, certificate.subject,
                     FormatUtc(certificate.not_before * 1000), FormatUtc(certificate.not_after * 1000));
}

}  // namespace

std::optional<model::Finding> JudgeChain(const std::string& file, const std::vector<Certificate>& chain, int64_t now) {
  std::optional<model::Finding> warning;
  for (const Certificate& certificate : chain) {
    if (!IsValid(certificate, now)) return Found("certificate_expired", PeriodOf(file, certificate));
    if (EndsSoon(certificate, now)) warning = Found("certificate_expiring", PeriodOf(file, certificate));
  }
  return warning;
}

std::optional<model::Finding> JudgeAuthorities(const std::string& file, const std::vector<Certificate>& authorities,
                                               const std::vector<Certificate>& own_chain, int64_t now) {
  if (std::ranges::none_of(authorities, [now](const Certificate& one) { return IsValid(one, now); }))
    return JudgeChain(file, authorities, now);
  std::optional<model::Finding> warning;
  for (const Certificate& authority : authorities) {
    const auto succeeds = [&](const Certificate& other) {
      return other.subject == authority.subject && other.not_after > authority.not_after && IsValid(other, now);
    };
    if (!EndsSoon(authority, now) || std::ranges::any_of(authorities, succeeds)) continue;
    if (!IsValid(authority, now) && !own_chain.empty() && own_chain.back().issuer == authority.subject)
      return Found("certificate_expired", PeriodOf(file, authority));
    warning = Found("certificate_expiring", PeriodOf(file, authority));
  }
  return warning;
}

}  // namespace chronik::health
