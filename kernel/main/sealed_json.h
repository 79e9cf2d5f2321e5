// SPDX-License-Identifier: Apache-2.0
// A checksum inside a small JSON file, by which one flipped bit is corrected. The file stays plain JSON, which older
// releases read, and which a person may edit: any other difference is left to its parser.
#pragma once

#include <optional>
#include <string>

namespace chronik::main {

// The object that is to be sealed has this member.
inline constexpr const char* kChecksumKey = "checksum";
inline constexpr const char* kBlankChecksum = "crc32c:00000000";

// Fills the checksum in.
std::string Seal(std::string text);
// The sealed text from which `text` differs in exactly one bit, if there is one.
std::optional<std::string> WithoutFlippedBit(std::string text);

}  // namespace chronik::main
