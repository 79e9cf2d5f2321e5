// SPDX-License-Identifier: Apache-2.0
#include "plugins/telemetry_otlp/protobuf_fields.h"

#include <chronik/sdk/guard.h>
#include <chronik/sdk/varint.h>

namespace chronik_telemetry_otlp {
namespace {

namespace sdk = chronik::sdk;

// A field begins with a key: its number, followed by three bits for the wire type.
constexpr int kTypeBits = 3;
constexpr uint64_t kFieldMax = (1U << 29) - 1;
enum WireType : uint8_t { kVarint = 0, kFixed64 = 1, kLengthDelimited = 2, kFixed32 = 5 };

[[noreturn]] void Malformed(const std::string& why) {
  throw sdk::Error(CHR_E_INVALID, "the push is not protobuf: " + why);
}

uint64_t TakeNumber(std::string_view& message) {
  const std::optional<uint64_t> number = sdk::TakeVarint(message);
  if (!number) Malformed("a number is cut short or too long");
  return *number;
}

std::string_view TakeBytes(std::string_view& message, uint64_t size) {
  if (size > message.size()) Malformed("a field of " + std::to_string(size) + " bytes is cut short");
  const std::string_view taken = message.substr(0, size);
  message.remove_prefix(size);
  return taken;
}

}  // namespace

std::optional<std::string_view> TakeField(std::string_view& message, uint32_t field) {
  while (!message.empty()) {
    const uint64_t key = TakeNumber(message);
    const uint64_t number = key >> kTypeBits;
    if (number == 0 || number > kFieldMax) Malformed("a field has the number " + std::to_string(number));
    switch (const uint64_t type = key - (number << kTypeBits)) {
      case kVarint: TakeNumber(message); break;
      case kFixed64: TakeBytes(message, sizeof(uint64_t)); break;
      case kFixed32: TakeBytes(message, sizeof(uint32_t)); break;
      case kLengthDelimited:
        if (const std::string_view content = TakeBytes(message, TakeNumber(message)); number == field) return content;
        break;
      default: Malformed("a field has the wire type " + std::to_string(type));
    }
  }
  return std::nullopt;
}

std::string Field(uint32_t field, std::string_view content) {
  std::string encoded;
  sdk::AppendVarint(uint64_t{field} << kTypeBits | kLengthDelimited, encoded);
  sdk::AppendVarint(content.size(), encoded);
  return encoded.append(content);
}

}  // namespace chronik_telemetry_otlp
