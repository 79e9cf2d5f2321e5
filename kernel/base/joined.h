// SPDX-License-Identifier: Apache-2.0
// Lists in messages. std::format's own form of a range quotes strings, and has no other separator.
#pragma once

#include <format>
#include <functional>
#include <ranges>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace chronik {

// `shown` gives the text or the number that stands for an item.
template <class Items = std::vector<std::string>, class Shown = std::identity>
std::string Joined(const Items& items, std::string_view separator = ", ", Shown shown = {}) {
  std::string text;
  std::string_view before;
  for (const auto& item : items)
    text += std::format("{}{}", std::exchange(before, separator), std::invoke(shown, item));
  return text;
}

// For example "a, b and 3 more".
inline std::string JoinedAtMost(const std::vector<std::string>& items, size_t most) {
  const std::string text = Joined(items | std::views::take(most));
  return items.size() <= most ? text : std::format("{} and {} more", text, items.size() - most);
}

}  // namespace chronik
