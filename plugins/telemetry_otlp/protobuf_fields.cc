// SPDX-License-Identifier: Apache-2.0
#include "plugins/telemetry_otlp/protobuf_fields.h"

#include <format>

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
  if (size > message.size()) Malformed(std::format("a field of {} bytes is cut short", size));
  const std::string_view taken = message.substr(0, size);
  message.remove_prefix(size);
  return taken;
}

struct AnyField {
  uint64_t number = 0;
  uint64_t type = 0;
  uint64_t varint = 0;
  std::string_view content = {};
};

AnyField TakeAnyField(std::string_view& message) {
  const uint64_t key = TakeNumber(message);
  AnyField field{.number = key >> kTypeBits, .type = key & ((1U << kTypeBits) - 1)};
  if (field.number == 0 || field.number > kFieldMax) Malformed(std::format("a field has the number {}", field.number));
  switch (field.type) {
    case kVarint: field.varint = TakeNumber(message); break;
    case kFixed64: TakeBytes(message, sizeof(uint64_t)); break;
    case kFixed32: TakeBytes(message, sizeof(uint32_t)); break;
    case kLengthDelimited: field.content = TakeBytes(message, TakeNumber(message)); break;
    default: Malformed(std::format("a field has the wire type {}", field.type));
  }
  return field;
}

}  // namespace

std::optional<std::string_view> TakeField(std::string_view& message, uint32_t field) {
  while (!message.empty()) {
    if (const AnyField next = TakeAnyField(message); next.number == field && next.type == kLengthDelimited)
      return next.content;
  }
  return std::nullopt;
}

uint64_t NumberField(std::string_view message, uint32_t field) {
  uint64_t value = 0;
  while (!message.empty()) {
    if (const AnyField next = TakeAnyField(message); next.number == field && next.type == kVarint) value = next.varint;
  }
  return value;
}

std::string Field(uint32_t field, std::string_view content) {
  return FieldHeader(field, content.size()).append(content);
}

std::string FieldHeader(uint32_t field, size_t size) {
  std::string encoded;
  sdk::AppendVarint(uint64_t{field} << kTypeBits | kLengthDelimited, encoded);
  sdk::AppendVarint(size, encoded);
  return encoded;
}

}  // namespace chronik_telemetry_otlp
