// SPDX-License-Identifier: Apache-2.0
#include "tools/ctl/record_format.h"

#include <algorithm>

#include "tools/ctl/command.h"

namespace chronik::ctl {
namespace {

[[noreturn]] void RefuseFormat(const std::string& fault) { throw Failure(kUsage, "--format-string " + fault); }

char Unescaped(char letter) {
  switch (letter) {
    case 'n': return '\n';
    case 'r': return '\r';
    case 't': return '\t';
    case '0': return '\0';
    case '\\': return '\\';
    default: RefuseFormat(std::string("has the unknown escape \\") + letter);
  }
}

char FieldLetter(char given, std::string_view letters) {
  const char letter = given == 'v' ? 's' : given;
  if (letters.contains(letter)) return letter;
  std::string known;
  for (const char each : letters) known.append(" %").push_back(each);
  RefuseFormat(std::string("has %") + given + ", which is not one of" + known);
}

}  // namespace

RecordFormat::RecordFormat(const std::string& text, std::string_view letters) {
  for (size_t i = 0; i < text.size(); ++i) {
    const char mark = text[i];
    if (mark != '%' && mark != '\\') {
      LastText() += mark;
      continue;
    }
    if (++i == text.size()) RefuseFormat(std::string("ends with a single ") + mark);
    if (mark == '\\') {
      LastText() += Unescaped(text[i]);
    } else if (text[i] == '%') {
      LastText() += '%';
    } else {
      fields_.push_back({FieldLetter(text[i], letters), ""});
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
