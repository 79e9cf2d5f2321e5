// SPDX-License-Identifier: Apache-2.0
// Judges the validity periods of a certificate chain and of the authorities beside it.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "kernel/model/node_status.h"

namespace chronik::health {

// Times are in seconds since 1970.
struct Certificate {
  std::string subject;
  std::string issuer;
  int64_t not_before = 0;
  int64_t not_after = 0;
};

// Each returns the worst finding about one file, which `file` names.
std::optional<model::Finding> JudgeChain(const std::string& file, const std::vector<Certificate>& chain, int64_t now);
// A bundle may hold authorities that nobody uses. So an expired one is a fault only if it has issued `own_chain`, or if
// none is valid. One that has a successor with the same subject does not count at all.
std::optional<model::Finding> JudgeAuthorities(const std::string& file, const std::vector<Certificate>& authorities,
                                               const std::vector<Certificate>& own_chain, int64_t now);

}  // namespace chronik::health
