// SPDX-License-Identifier: Apache-2.0
// The elements that the pages share.
#pragma once

#include <algorithm>
#include <initializer_list>
#include <string>
#include <vector>

#include "features/status_page/node/html.h"
#include "kernel/base/ids.h"
#include "kernel/base/joined.h"

namespace chronik::admin {

inline Html Judged(bool good, const Html& text) {
  return Html::Element(good ? "span class=good" : "span class=bad", text);
}
inline Html Problems(size_t count) { return count == 0 ? Html(count) : Judged(false, count); }
inline Html TopicLink(const std::string& topic) { return Html::Link("topics/" + topic, topic); }

inline std::string ListOf(const std::vector<NodeId>& nodes) { return Joined(nodes, ", ", &NodeId::value); }

// A titled table with the rows `row(item)` of the first `limit` items.
template <class Items, class Row>
Html Section(const Html& title, std::initializer_list<Html> header, const Items& items, size_t limit, Row row) {
  Html table = Html::Row("th", header);
  for (size_t i = 0; i < std::min(items.size(), limit); ++i) table += row(items[i]);
  Html content = Html::Element("h2", title);
  content += items.empty() ? Html::Element("p", "None.") : Html::Element("table", table);
  if (items.size() > limit)
    content += Html::Element("p", Html(items.size() - limit) + " more are not shown; chronikctl lists all.");
  return Html::Element("section", content);
}

}  // namespace chronik::admin
