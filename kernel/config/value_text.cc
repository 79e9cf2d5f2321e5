// SPDX-License-Identifier: Apache-2.0
// Sizes and durations as text.
#include <algorithm>
#include <array>
#include <charconv>
#include <limits>
#include <span>

#include "kernel/base/ascii.h"
#include "kernel/config/option.h"

namespace chronik::config {
namespace {

struct Unit {
  std::string_view name;  // as it is printed
  int64_t factor;
  std::string_view spellings;  // in lower case, between spaces
};

constexpr std::array<Unit, 9> kByteUnits = {{{"TiB", int64_t{1} << 40, " tib ti "},
                                             {"GiB", int64_t{1} << 30, " gib gi "},
                                             {"MiB", int64_t{1} << 20, " mib mi "},
                                             {"KiB", int64_t{1} << 10, " kib ki "},
                                             {"TB", 1'000'000'000'000, " tb t "},
                                             {"GB", 1'000'000'000, " gb g "},
                                             {"MB", 1'000'000, " mb m "},
                                             {"KB", 1'000, " kb k "},
                                             {"B", 1, " b byte bytes "}}};
constexpr size_t kBinaryUnits = 4;  // the first of kByteUnits; those that FormatBytes writes

constexpr std::array<Unit, 8> kTimeUnits = {{{"w", 604'800'000'000'000, " w week weeks "},
                                             {"d", 86'400'000'000'000, " d day days "},
                                             {"h", 3'600'000'000'000, " h hr hrs hour hours "},
                                             {"m", 60'000'000'000, " m min mins minute minutes "},
                                             {"s", 1'000'000'000, " s sec secs second seconds "},
                                             {"ms", 1'000'000, " ms msec millisecond milliseconds "},
                                             {"us", 1'000, " us "},
                                             {"ns", 1, " ns "}}};

constexpr std::string_view kDigits = "0123456789";
constexpr std::string_view kLetters = "abcdefghijklmnopqrstuvwxyz";

// Removes the longest prefix that consists of `characters`, and returns it.
std::string_view TakeWhile(std::string_view& text, std::string_view characters) {
  const std::string_view taken = text.substr(0, text.find_first_not_of(characters));
  text.remove_prefix(taken.size());
  return taken;
}

std::optional<int64_t> ToCount(std::string_view digits) {
  int64_t count = 0;
  const auto [end, error] = std::from_chars(digits.data(), digits.data() + digits.size(), count);
  const bool whole = error == std::errc() && end == digits.data() + digits.size() && count >= 0;
  return whole ? std::optional(count) : std::nullopt;
}

// Removes one number with its unit, such as "1.5 gib", and returns it in the base unit. Fractions of that are dropped.
std::optional<int64_t> TakeQuantity(std::string_view& text, std::span<const Unit> units) {
  const std::optional<int64_t> count = ToCount(TakeWhile(text, kDigits));
  std::string_view decimals;
  if (text.starts_with('.')) {
    text.remove_prefix(1);
    decimals = TakeWhile(text, kDigits);
    if (decimals.empty()) return std::nullopt;
  }
  TakeWhile(text, " ");
  const std::string word = ' ' + std::string(TakeWhile(text, kLetters)) + ' ';
  TakeWhile(text, " ");
  const auto unit = std::ranges::find_if(units, [&](const Unit& u) { return u.spellings.find(word) != word.npos; });
  if (!count || unit == units.end()) return std::nullopt;
  int64_t fraction = 0;
  for (auto digit = decimals.rbegin(); digit != decimals.rend(); ++digit)
    fraction = (fraction + (*digit - '0') * unit->factor) / 10;
  if (*count > (std::numeric_limits<int64_t>::max() - fraction) / unit->factor) return std::nullopt;
  return *count * unit->factor + fraction;
}

}  // namespace

Result<int64_t> ParseBytes(std::string_view text) {
  const std::string lower = ToLower(Trim(text));
  if (const auto count = ToCount(lower)) return *count;
  std::string_view rest = lower;
  if (const auto bytes = TakeQuantity(rest, kByteUnits); bytes && rest.empty()) return *bytes;
  return Error{ErrorCode::kConfig, "'" + std::string(text) + "' is not a size such as 1048576, \"64MiB\" or \"1GiB\""};
}

Result<int64_t> ParseDuration(std::string_view text) {
  const std::string lower = ToLower(Trim(text));
  if (ToCount(lower) == 0) return int64_t{0};
  int64_t total = 0;
  for (std::string_view rest = lower;;) {
    const std::optional<int64_t> part = TakeQuantity(rest, kTimeUnits);
    if (!part || *part > std::numeric_limits<int64_t>::max() - total) break;
    total += *part;
    if (rest.empty()) return total;
  }
  return Error{ErrorCode::kConfig, "'" + std::string(text) + "' is not a duration such as \"10ms\", \"5s\" or \"1h\""};
}

std::string FormatBytes(int64_t bytes) {
  for (size_t i = 0; i < kBinaryUnits && bytes != 0; ++i) {
    if (bytes % kByteUnits[i].factor == 0)
      return std::to_string(bytes / kByteUnits[i].factor).append(kByteUnits[i].name);
  }
  return std::to_string(bytes);
}

std::string FormatDuration(int64_t nanoseconds) {
  if (nanoseconds == 0) return "0s";
  for (const Unit& unit : kTimeUnits) {
    if (unit.name == "w" || unit.name == "d") continue;  // Kafka counts retention in hours
    if (nanoseconds % unit.factor == 0) return std::to_string(nanoseconds / unit.factor).append(unit.name);
  }
  return std::to_string(nanoseconds) + "ns";
}

}  // namespace chronik::config
