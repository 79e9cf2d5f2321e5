// SPDX-License-Identifier: Apache-2.0
// The format string of `produce` and `consume`, with the letters of kcat.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace chronik::ctl {

// Replaces the escapes of a format string, such as \t and \x1f, in the text of --key-separator.
std::string KeySeparator(std::string_view given);

class RecordFormat {
 public:
  using Fields = std::map<char, std::string>;  // by their letters

  // Failure(kUsage) if `text` has an unknown escape, or a field that is not in `letters`. %v, as in rpk, becomes %s.
  RecordFormat(const std::string& text, std::string_view letters);

  bool Has(char letter) const;
  // Failure(kUsage) unless Split can take lines apart. Drops a final newline.
  void PrepareForLines();

  std::string Fill(const Fields& fields) const;
  // A field ends at the first occurrence of the text that follows it. Returns nothing if the line has another form.
  std::optional<Fields> Split(std::string_view line) const;

 private:
  struct Field {
    char letter;
    std::string following;
  };

  std::string& LastText() { return fields_.empty() ? leading_ : fields_.back().following; }

  std::string leading_;
  std::vector<Field> fields_;
};

}  // namespace chronik::ctl
