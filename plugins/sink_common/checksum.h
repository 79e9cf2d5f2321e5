// SPDX-License-Identifier: Apache-2.0
// Content checksums of uploads, with which the server rejects a body that was corrupted on its way.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>

namespace chronik_sink_common {

enum class ChecksumKind : uint8_t { kNone, kMd5, kCrc32c };

// Maps a value of the option `checksum`, which the host has already validated.
ChecksumKind ParseChecksumKind(std::string_view option);

// Returns the checksum in base64, or an empty string for kNone. Throws Error(CHR_E_CONFIG) if OpenSSL lacks MD5.
std::string ComputeChecksum(ChecksumKind kind, std::span<const std::byte> body);

// Returns the name of the request header that carries the checksum. `kind` must not be kNone.
std::string ChecksumHeaderName(ChecksumKind kind);

}  // namespace chronik_sink_common
