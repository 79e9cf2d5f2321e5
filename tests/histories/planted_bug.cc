// SPDX-License-Identifier: Apache-2.0
// Switches on the mutant that the variable PLANTED_BUG names. The broker rejects unknown variables with its own prefix.
#include <cstdlib>
#include <string_view>

namespace chronik {

bool MutantIsOn(std::string_view name) {
  static const char* const kPlanted = std::getenv("PLANTED_BUG");
  return kPlanted != nullptr && name == kPlanted;
}

}  // namespace chronik

namespace chronik_log_wal {

bool MutantIsOn(std::string_view name) { return chronik::MutantIsOn(name); }

}  // namespace chronik_log_wal
