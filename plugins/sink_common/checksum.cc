// SPDX-License-Identifier: Apache-2.0
#include "plugins/sink_common/checksum.h"

#include <openssl/evp.h>

#include <array>

#include <chronik/sdk/base64.h>
#include <chronik/sdk/crc32c.h>
#include <chronik/sdk/guard.h>

namespace chronik_sink_common {
namespace {

template <size_t Size>
std::string Base64(const std::array<unsigned char, Size>& bytes) {
  return chronik::sdk::EncodeBase64({reinterpret_cast<const char*>(bytes.data()), Size});
}

std::array<unsigned char, 16> Md5(std::span<const std::byte> body) {
  std::array<unsigned char, 16> digest{};
  if (EVP_Digest(body.data(), body.size(), digest.data(), nullptr, EVP_md5(), nullptr) != 1) {
    throw chronik::sdk::Error(CHR_E_CONFIG, "checksum: OpenSSL offers no MD5 (FIPS mode?); choose another checksum");
  }
  return digest;
}

std::array<unsigned char, 4> BigEndian(uint32_t number) {
  return {static_cast<unsigned char>(number >> 24), static_cast<unsigned char>(number >> 16),
          static_cast<unsigned char>(number >> 8), static_cast<unsigned char>(number)};
}

}  // namespace

ChecksumKind ParseChecksumKind(std::string_view option) {
  if (option == "md5") return ChecksumKind::kMd5;
  return option == "crc32c" ? ChecksumKind::kCrc32c : ChecksumKind::kNone;
}

std::string ComputeChecksum(ChecksumKind kind, std::span<const std::byte> body) {
  if (kind == ChecksumKind::kNone) return "";
  return kind == ChecksumKind::kMd5 ? Base64(Md5(body)) : Base64(BigEndian(chronik::sdk::Crc32c(body)));
}

std::string ChecksumHeaderName(ChecksumKind kind) {
  return kind == ChecksumKind::kMd5 ? "Content-MD5" : "x-amz-checksum-crc32c";
}

}  // namespace chronik_sink_common
