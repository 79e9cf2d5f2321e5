// SPDX-License-Identifier: Apache-2.0
// Malformed strings that a client may send in place of a name or a secret.
#pragma once

#include <string>
#include <vector>

namespace chronik_conformance {

// None is empty.
inline std::vector<std::string> HostileStrings() {
  std::string every_byte;
  for (int byte = 255; byte >= 0; --byte) every_byte += static_cast<char>(byte);
  return {std::string(1, '\0'),
          "*",
          "*)(|(uid=*)",
          "' OR '1'='1",
          "\"},{\"",
          "%s%s%s%s%n",
          "../../x",
          "a\r\nb",
          "\xC0\x80\xFF\xED\xA0\x80",  // not UTF-8
          every_byte,
          std::string(size_t{1} << 20, 'A')};
}

}  // namespace chronik_conformance
