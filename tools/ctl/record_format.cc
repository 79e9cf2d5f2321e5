// SPDX-License-Identifier: Apache-2.0
#include "tools/ctl/record_format.h"

#include <algorithm>
#include <charconv>
#include <format>

#include "tools/ctl/command.h"

namespace chronik::ctl {
namespace {

[[noreturn]] void RefuseFormat(const std::string& fault) { throw Failure(kUsage, "--format-string " + fault); }

char TakeByte(std::string_view& rest) {
  const char byte = rest.front();
  rest.remove_prefix(1);
  return byte;
}

// Removes an escape from the start of `rest`, which follows a backslash, and returns its byte.
char TakeEscape(const std::string& option, std::string_view& rest) {
  constexpr std::string_view kLetters = "nrt0\\";
  constexpr std::string_view kMeanings("\n\r\t\0\\", kLetters.size());
  if (rest.empty()) throw Failure(kUsage, option + " ends with a single \\");
  const char letter = TakeByte(rest);
  if (kLetters.contains(letter)) return kMeanings[kLetters.find(letter)];
  const std::string_view digits = rest.substr(0, 2);
  uint8_t byte = 0;
  const auto [end, error] = std::from_chars(digits.data(), digits.data() + digits.size(), byte, 16);
  if (letter != 'x' || error != std::errc()) throw Failure(kUsage, option + " has the unknown escape \\" + letter);
  rest.remove_prefix(static_cast<size_t>(end - digits.data()));
  return static_cast<char>(byte);
}

char FieldLetter(char given, std::string_view letters) {
  const char letter = given == 'v' ? 's' : given;
  if (letters.contains(letter)) return letter;
  std::string known;
  for (const char each : letters) known.append(" %").push_back(each);
  RefuseFormat(std::format("has %{}, which is not one of{}", given, known));
}

}  // namespace

std::string KeySeparator(std::string_view given) {
  if (given == "\\") return "\\";
  std::string separator;
  while (!given.empty()) {
    const char byte = TakeByte(given);
    separator += byte == '\\' ? TakeEscape("--key-separator", given) : byte;
  }
  return separator;
}

RecordFormat::RecordFormat(const std::string& text, std::string_view letters) {
  for (std::string_view rest = text; !rest.empty();) {
    const char mark = TakeByte(rest);
    if (mark != '%') {
      LastText() += mark == '\\' ? TakeEscape("--format-string", rest) : mark;
    } else if (rest.empty()) {
      RefuseFormat("ends with a single %");
    } else if (const char letter = TakeByte(rest); letter == '%') {
      LastText() += '%';
    } else {
      fields_.push_back({FieldLetter(letter, letters), ""});
    }
  }
}

bool RecordFormat::Has(char letter) const { return std::ranges::count(fields_, letter, &Field::letter) != 0; }

void RecordFormat::PrepareForLines() {
  if (LastText().ends_with('\n')) LastText().pop_back();
  if (!Has('s')) RefuseFormat("lacks the value, %s");
  std::string texts = leading_;
  for (const Field& field : fields_) {
    const std::string name = std::string("%") + field.letter;
    if (std::ranges::count(fields_, field.letter, &Field::letter) > 1) RefuseFormat("has " + name + " twice");
    if (field.following.empty() && &field != &fields_.back()) RefuseFormat("has no text that ends " + name);
    texts += field.following;
  }
  if (texts.contains('\n')) RefuseFormat("must describe one line");
}

std::string RecordFormat::Fill(const Fields& fields) const {
  std::string text = leading_;
  for (const Field& field : fields_) text.append(fields.at(field.letter)).append(field.following);
  return text;
}

std::optional<RecordFormat::Fields> RecordFormat::Split(std::string_view line) const {
  if (!line.starts_with(leading_)) return std::nullopt;
  line.remove_prefix(leading_.size());
  Fields found;
  for (const Field& field : fields_) {
    const bool is_last = &field == &fields_.back();
    if (is_last && !line.ends_with(field.following)) return std::nullopt;
    const size_t size = is_last ? line.size() - field.following.size() : line.find(field.following);
    if (size == std::string_view::npos) return std::nullopt;
    found[field.letter] = line.substr(0, size);
    line.remove_prefix(size + field.following.size());
  }
  return found;
}

}  // namespace chronik::ctl
