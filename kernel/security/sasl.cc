// SPDX-License-Identifier: Apache-2.0
#include "kernel/security/sasl.h"

#include <algorithm>
#include <array>

#include "kernel/base/ascii.h"

namespace chronik::security {
namespace {

constexpr std::array<std::string_view, 4> kMechanismNames = {"PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512", "OAUTHBEARER"};
constexpr char kBearerSeparator = '\x01';

// The value of "auth": the scheme, in any case, then the token.
std::optional<std::string_view> TokenOf(std::string_view value) {
  if (!EqualsIgnoringCase(TakeField(value, ' ').value_or(""), "bearer")) return std::nullopt;
  const size_t begin = value.find_first_not_of(' ');
  return begin == std::string_view::npos ? std::nullopt : std::optional(value.substr(begin));
}

}  // namespace

std::string_view MechanismName(Mechanism mechanism) { return kMechanismNames[static_cast<size_t>(mechanism)]; }

std::optional<Mechanism> MechanismNamed(std::string_view name) {
  const auto* const found = std::ranges::find(kMechanismNames, name);
  if (found == kMechanismNames.end()) return std::nullopt;
  return static_cast<Mechanism>(found - kMechanismNames.begin());
}

std::optional<std::string_view> TakeField(std::string_view& text, char separator) {
  const size_t end = text.find(separator);
  if (end == std::string_view::npos) return std::nullopt;
  const std::string_view field = text.substr(0, end);
  text.remove_prefix(end + 1);
  return field;
}

std::optional<std::string> UnescapeSaslName(std::string_view name) {
  std::string plain;
  while (const auto before = TakeField(name, '=')) {
    if (!name.starts_with("2C") && !name.starts_with("3D")) return std::nullopt;
    plain.append(*before).push_back(name.starts_with("2C") ? ',' : '=');
    name.remove_prefix(2);
  }
  return plain.append(name);
}

Result<std::string> TakeGs2Header(std::string_view& message) {
  const auto binding = TakeField(message, ',');
  const auto identity = TakeField(message, ',');
  if (!binding || !identity) return Refusal("the first message lacks its GS2 header");
  if (*binding != "n" && *binding != "y") return Refusal("channel binding is not supported");
  if (identity->empty()) return std::string();
  const auto name = identity->starts_with("a=") ? UnescapeSaslName(identity->substr(2)) : std::nullopt;
  if (!name) return Refusal("the authorization id is malformed");
  return *name;
}

Result<Credentials> ParsePlain(std::string_view message) {
  const auto acts_as = TakeField(message, '\0');
  const auto user = TakeField(message, '\0');
  if (!acts_as || !user || message.contains('\0')) return Refusal("the message does not have three fields");
  if (user->empty() || message.empty()) return Refusal("the user name or the password is empty");
  if (!acts_as->empty() && *acts_as != *user) return Refusal("the authorization id differs from the user name");
  return Credentials{Mechanism::kPlain, std::string(*user), std::string(message), ""};
}

Result<Credentials> ParseOAuthBearer(std::string_view message) {
  Result<std::string> acts_as = TakeGs2Header(message);
  if (!acts_as.ok()) return acts_as.error();
  if (TakeField(message, kBearerSeparator) != "") return Refusal("the message is malformed");
  std::optional<std::string_view> token;
  // Extensions (KIP-342) are skipped.
  while (const auto pair = TakeField(message, kBearerSeparator)) {
    if (pair->starts_with("auth=") && !token) token = TokenOf(pair->substr(5));
  }
  if (!token || !message.empty()) return Refusal("the message has no bearer token");
  return Credentials{Mechanism::kOAuthBearer, "", std::string(*token), *std::move(acts_as)};
}

}  // namespace chronik::security
