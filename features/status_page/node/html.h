// SPDX-License-Identifier: Apache-2.0
// HTML in which text is always escaped: a string becomes markup only through Html::Markup.
#pragma once

#include <concepts>
#include <format>
#include <initializer_list>
#include <string>
#include <string_view>

#include "kernel/base/printable.h"

namespace chronik::admin {

class Html {
 public:
  Html() = default;
  // These convert implicitly, so that a table row is a list of values.
  Html(const char* text) : Html(std::string(text)) {}
  Html(std::integral auto number) : markup_(std::to_string(number)) {}
  Html(const std::string& text) {
    for (const char c : Printable(text)) {
      const bool special = std::string_view("&<>\"'").contains(c);
      markup_ += special ? std::format("&#{};", int{c}) : std::string(1, c);
    }
  }

  static Html Markup(std::string_view markup) {
    Html html;
    html.markup_ = markup;
    return html;
  }

  // `tag` is the name of an element, and may go on with attributes.
  static Html Element(std::string_view tag, const Html& content) {
    const std::string name(tag.substr(0, tag.find(' ')));
    return Markup("<" + std::string(tag) + ">" + content.markup_ + "</" + name + ">");
  }

  static Html Link(const std::string& target, const Html& content) {
    return Element("a href=\"" + Html(target).markup_ + "\"", content);
  }

  static Html Row(std::string_view cell_tag, std::initializer_list<Html> cells) {
    Html row;
    for (const Html& cell : cells) row += Element(cell_tag, cell);
    return Element("tr", row) + Markup("\n");
  }

  Html& operator+=(const Html& more) {
    markup_ += more.markup_;
    return *this;
  }
  friend Html operator+(Html first, const Html& second) {
    first += second;
    return first;
  }

  const std::string& markup() const { return markup_; }

 private:
  std::string markup_;
};

}  // namespace chronik::admin
