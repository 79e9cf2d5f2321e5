// SPDX-License-Identifier: Apache-2.0
#include "features/links/ctl/link_status.h"

#include <algorithm>
#include <chrono>
#include <format>
#include <iostream>
#include <map>
#include <utility>

#include "tools/ctl/admin_client.h"
#include "tools/ctl/output.h"

namespace chronik::ctl {
namespace {

using std::chrono::steady_clock;

Json::Value GetLinks(const Globals& globals, const std::string& name) {
  const Json::Value all = GetAdmin(globals, "/v1/links");
  Json::Value chosen;
  chosen["links"] = Json::arrayValue;
  for (const Json::Value& link : all["links"]) {
    if (name.empty() || link["name"] == name) chosen["links"].append(link);
  }
  if (!name.empty() && chosen["links"].empty()) throw Failure(kNotFound, "there is no link '" + name + "'");
  return chosen;
}

std::string GroupOffsetLines(const Json::Value& link) {
  if (!link.isMember("offsets_lag_ms") || link["state"] == "ended" || link["patterns"]["groups"] == "") return "";
  const Json::Value& age = link["offsets_lag_ms"];
  std::string lines = std::format("group offsets: {}: {}\n", Text(link["name"]),
                                  age.isNull() ? "of unknown age" : std::format("{} s old", age.asInt64() / 1000));
  if (!link["moved_groups"].empty())
    lines += std::format("moved groups: {}: {}\n", Text(link["name"]), Text(link["moved_groups"]));
  return lines;
}

void PrintLinks(const Globals& globals, const Json::Value& answer) {
  Table table({"LINK", "TOPIC", "STATE", "OFFSETS", "LAG", "SECONDS BEHIND", "SECONDS LEFT"});
  std::string facts;
  std::string remarks;
  for (const Json::Value& link : answer["links"]) {
    const auto add = [&](const Json::Value& row, const std::string& topic, const char* state) {
      table.Add({Text(link["name"]), topic, Text(row[state]), Text(row["offsets"]), Text(row["lag"]),
                 Text(row["lag_seconds"]), Text(row["seconds_left"])});
      if (!row["cuts"].empty()) facts += std::format("cuts: {}: {}\n", topic, Text(row["cuts"]));
      remarks += RemarkLines(row, Text(row["name"]) + ": ");
    };
    facts += GroupOffsetLines(link);
    add(link, "*", "state");
    for (const Json::Value& topic : link["topics"]) add(topic, Text(topic["name"]), "phase");
  }
  PrintOutcome(globals, answer, table);
  if (!globals.json()) std::print(std::cout, "{}{}", facts, remarks);
}

bool IsKnownAndAtMost(const Json::Value& figure, int64_t limit) {
  return !figure.isNull() && figure.asInt64() <= limit;
}

// The offsets that a topic had when it caught up, by its name and its number of partitions. Busy topics are rarely all
// without lag at the same moment.
using CaughtUpTopics = std::map<std::pair<std::string, int>, int64_t>;

bool HasCaughtUp(const Json::Value& topic, int64_t elapsed_ms, CaughtUpTopics& seen) {
  if (topic["phase"] == "promoted") return true;
  if (!topic["problems"].empty() || topic["lag"].isNull()) return false;
  const std::pair key(topic["name"].asString(), topic["partitions"].asInt());
  if (IsKnownAndAtMost(topic["lag_ms"], elapsed_ms) && topic["lag"] == 0) seen[key] = topic["offsets"].asInt64();
  return seen.contains(key) && topic["offsets"].asInt64() >= seen[key];
}

bool HasReadSource(const Json::Value& link, int64_t elapsed_ms) {
  if (link["state"] == "ended") return true;
  return !link["topics"].empty() && link["problems"].empty() && IsKnownAndAtMost(link["offsets_lag_ms"], elapsed_ms);
}

void TellAwaited(size_t topics, std::string& told) {
  const std::string text = topics > 0 ? std::format("topics to wait for: {}", topics)
                                      : "waiting for the source's topics, configs and group offsets";
  if (std::exchange(told, text) != text) std::println(std::cerr, "{}", text);
}

}  // namespace

Json::Value GetLink(const Globals& globals, const std::string& name) {
  if (name.empty()) throw Failure(kUsage, "the link's name is empty");
  return GetLinks(globals, name)["links"][0];
}

const Json::Value& LinkedTopic(const Json::Value& link, const std::string& name) {
  const Json::Value wanted(name);
  for (const Json::Value& topic : link["topics"]) {
    if (topic["name"] == wanted) return topic;
  }
  return Json::Value::nullSingleton();
}

bool ListsName(const Json::Value& names, const std::string& name) {
  return std::find(names.begin(), names.end(), Json::Value(name)) != names.end();
}

bool IsChosenTopic(const std::vector<std::string>& chosen, const Json::Value& topic) {
  return chosen.empty() || std::ranges::count(chosen, topic["name"].asString()) > 0;
}

std::string RemarkLines(const Json::Value& subject, const std::string& prefix) {
  std::string lines;
  for (const Json::Value& text : subject["problems"]) lines += std::format("problem: {}{}\n", prefix, Text(text));
  for (const Json::Value& text : subject["notes"]) lines += std::format("note: {}{}\n", prefix, Text(text));
  return lines;
}

int ListAllLinks(const Globals& globals) {
  const Json::Value answer = GetLinks(globals, "");
  Table table({"LINK", "STATE", "SOURCE", "TOPICS", "LAG", "PROBLEMS"});
  for (const Json::Value& link : answer["links"]) {
    Json::ArrayIndex problems = link["problems"].size();
    for (const Json::Value& topic : link["topics"]) problems += topic["problems"].size();
    table.Add({Text(link["name"]), Text(link["state"]), Text(link["source"]), std::to_string(link["topics"].size()),
               Text(link["lag"]), std::to_string(problems)});
  }
  return PrintOutcome(globals, answer, table);
}

int ShowLinkStatus(const Globals& globals, const std::string& name, const Waiting& waiting) {
  const auto began = steady_clock::now();
  Json::Value answer = GetLinks(globals, name);
  CaughtUpTopics seen;
  std::string told;
  const bool in_time = !waiting.wait || WaitUntil(waiting, [&] {
    // The time is taken before the request, so that a slow response does not make an old reading pass.
    const int64_t elapsed_ms = (steady_clock::now() - began) / std::chrono::milliseconds(1);
    answer = GetLinks(globals, name);
    size_t left = 0;
    bool read = true;
    for (const Json::Value& link : answer["links"]) {
      read &= HasReadSource(link, elapsed_ms);
      for (const Json::Value& topic : link["topics"]) left += HasCaughtUp(topic, elapsed_ms, seen) ? 0 : 1;
    }
    if (left == 0 && read) return true;
    TellAwaited(left, told);
    return false;
  });
  PrintLinks(globals, answer);
  return in_time ? kOk : kNotInTime;
}

int ShowPromotion(const Globals& globals, const std::string& name, const std::vector<std::string>& topics,
                  const Waiting& waiting) {
  // The broker needs a new reading of the source to notice a repair.
  constexpr std::chrono::seconds kStuckTimeout{5};
  Json::Value answer = GetLinks(globals, name);
  Json::Value stuck;
  bool gave_up = false;
  std::string told;
  auto progressed = steady_clock::now();
  const bool in_time = !waiting.wait || WaitUntil(waiting, [&] {
    answer = GetLinks(globals, name);
    const Json::Value& link = answer["links"][0];
    const bool ended = link["state"] == "ended";
    size_t left = 0;
    stuck.clear();
    for (const Json::Value& topic : link["topics"]) {
      if (!IsChosenTopic(topics, topic) || topic["phase"] == "promoted") continue;
      left += 1;
      if (topic["stuck"].asBool() && !ended && topic["phase"] != "sealing") stuck.append(topic["name"]);
    }
    if (left == 0 && (ended || !topics.empty())) return true;
    TellAwaited(left, told);
    // A topic that could not be created here shows only in the link's problems.
    if (stuck.size() < left || (left == 0 && link["problems"].empty())) {
      progressed = steady_clock::now();
      return false;
    }
    gave_up = steady_clock::now() - progressed >= kStuckTimeout;
    return gave_up;
  });
  PrintLinks(globals, answer);
  if (!in_time) return kNotInTime;
  if (!gave_up) return kOk;
  if (stuck.empty()) throw Failure(kFailed, "the promotion is stuck: " + Text(answer["links"][0]["problems"]));
  throw Failure(kFailed, "these topics are stuck and not promoted: " + Text(stuck) +
                             ". Repair or delete them, or promote them with --accept-loss; `link resume` cancels");
}

}  // namespace chronik::ctl
