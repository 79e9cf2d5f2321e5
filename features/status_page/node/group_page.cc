// SPDX-License-Identifier: Apache-2.0
#include "features/status_page/node/group_page.h"

#include <algorithm>
#include <boost/url/encode.hpp>
#include <boost/url/rfc/unreserved_chars.hpp>
#include <functional>
#include <utility>
#include <vector>

#include "features/status_page/node/elements.h"
#include "kernel/base/age_text.h"

namespace chronik::admin {
namespace {

constexpr size_t kGroupRowsMax = 500;
constexpr size_t kPositionRowsMax = 1000;

// A group's id may hold any bytes.
std::string PathOfGroup(const std::string& id) {
  return std::string(kGroupPath) + boost::urls::encode(id, boost::urls::unreserved_chars);
}

Html LagText(uint64_t records, bool complete) {
  if (complete) return records;
  return records == 0 ? Judged(false, "unknown") : Html("at least ") + records;
}

Html RemarkOn(int64_t committed, const GroupPosition::Log& log) {
  if (committed < 0)
    return log.start < log.end ? Html("no commit; up to ") + (log.end - log.start) + " records wait" : Html();
  if (committed < log.start) return Html("the log begins at offset ") + log.start;
  if (log.stable <= committed && committed < log.end)
    return Judged(false, Html("an open transaction holds back offset ") + log.stable);
  return {};
}

Html PositionRow(const GroupPosition& position) {
  const Html topic = Html::Link("../topics/" + position.topic, position.topic);
  const Html committed = position.committed < 0 ? Html("none") : Html(position.committed);
  if (!position.log)
    return Html::Row(
        "td", {topic, position.partition, committed, "", LagText(0, false), "", Judged(false, "no leader answers")});
  const GroupPosition::Log& log = *position.log;
  const auto unread = static_cast<uint64_t>(std::max<int64_t>(0, log.end - std::max(position.committed, log.start)));
  const bool known = position.committed >= 0 || unread == 0;
  const Html age = log.age ? Html(log.older_in_archive ? "at least " : "") + AgeText(*log.age) : Html();
  return Html::Row("td", {topic, position.partition, committed, log.end, LagText(known ? unread : 0, known), age,
                          RemarkOn(position.committed, log)});
}

Html MissedLines(const model::GroupReport& group) {
  Html lines;
  for (const model::TopicLag& lag : group.topics) {
    if (lag.missed > 0)
      lines +=
          Html::Element("p", Judged(false, Html(lag.missed) + " records of " + lag.topic + " were deleted unread"));
  }
  return lines;
}

Html ShareRow(const model::TopicLag& sum) {
  return Html::Row("td", {Html::Link("../topics/" + sum.topic, sum.topic), LagText(sum.records, sum.complete),
                          sum.locks, sum.redelivered, sum.given_up});
}

}  // namespace

const model::GroupReport* GroupAt(std::string_view path, const model::GroupsReport& report) {
  const auto found = std::ranges::find(report.groups, path, [](const auto& group) { return PathOfGroup(group.id); });
  return found != report.groups.end() ? &*found : nullptr;
}

Html GroupsSection(const model::GroupsReport& report) {
  std::vector<std::pair<uint64_t, const model::GroupReport*>> by_lag;
  for (const model::GroupReport& group : report.groups) {
    by_lag.emplace_back(0, &group);
    for (const model::TopicLag& lag : group.topics) by_lag.back().first += lag.records;
  }
  std::ranges::stable_sort(by_lag, std::greater{}, [](const auto& entry) { return entry.first; });
  const auto row = [](const auto& entry) {
    constexpr size_t kTopicsShown = 5;
    const auto& [lag, group] = entry;
    Html topics;
    for (size_t i = 0; i < std::min(group->topics.size(), kTopicsShown); ++i)
      topics += Html(i == 0 ? "" : ", ") + TopicLink(group->topics[i].topic);
    if (group->topics.size() > kTopicsShown) topics += Html(" and ") + (group->topics.size() - kTopicsShown) + " more";
    return Html::Row("td", {Html::Link(PathOfGroup(group->id).substr(1), group->id), group->state, group->type,
                            group->coordinator.value, topics,
                            LagText(lag, std::ranges::all_of(group->topics, &model::TopicLag::complete))});
  };
  if (!report.complete && by_lag.empty()) {
    return Html::Element("section", Html::Element("h2", "Consumer groups (some are missing)") +
                                        Html::Element("p", "Not known: a coordinator does not answer."));
  }
  return Section(report.complete ? "Consumer groups" : "Consumer groups (some are missing)",
                 {"Group", "State", "Type", "Coordinator", "Topics", "Lag"}, by_lag, kGroupRowsMax, row);
}

Html GroupPage(const model::GroupReport& group, const std::optional<GroupPositions>& positions) {
  const Html back = Html::Element("p", Html::Link("../", "Back to the overview"));
  const Html title = Html("Group ") + group.id + ": " + group.state + ", " + group.type;
  if (group.type == "share")
    return back + Section(title, {"Topic", "Lag", "Locks", "Redelivered", "Given up"}, group.topics, kPositionRowsMax,
                          ShareRow);
  if (!positions)
    return back + Html::Element("section", Html::Element("h2", title) +
                                               Html::Element("p", "Not known: its coordinator does not answer."));
  return back +
         Section(title, {"Topic", "Partition", "Committed", "High watermark", "Lag", "Age", "Remark"}, *positions,
                 kPositionRowsMax, PositionRow) +
         MissedLines(group);
}

}  // namespace chronik::admin
