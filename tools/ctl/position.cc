// SPDX-License-Identifier: Apache-2.0
#include "tools/ctl/position.h"

#include <algorithm>
#include <charconv>
#include <chrono>
#include <cstring>
#include <ctime>
#include <format>
#include <iomanip>
#include <sstream>

#include "kernel/base/utc_time.h"
#include "kernel/config/option.h"
#include "tools/ctl/output.h"

namespace chronik::ctl {
namespace {

std::optional<int64_t> NaturalNumber(std::string_view text) {
  int64_t number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (error != std::errc() || end != text.data() + text.size() || number < 0) return std::nullopt;
  return number;
}

// A time since 1970 below this is in seconds, as with date(1); in milliseconds it would be before 1974.
constexpr int64_t kEpochSecondsMax = 100'000'000'000;

int64_t NowMs() { return std::chrono::system_clock::now().time_since_epoch() / std::chrono::milliseconds(1); }

bool LooksLikeTime(int64_t offset) { return IsRecentEpochSeconds(offset) || IsRecentEpochSeconds(offset / 1000); }

// A user whose clock does not show UTC may mean either time. The C library is asked, because the zones of <chrono>
// ignore TZ.
void RefuseAmbiguousZone(const std::string& option, const std::string& where, int64_t milliseconds) {
  const size_t time_of_day = where.find('T');
  if (time_of_day == std::string::npos || where.find_first_of("Z+-", time_of_day) != std::string::npos) return;
  const std::time_t seconds = milliseconds / 1000;
  std::tm local{};
  if (::localtime_r(&seconds, &local) == nullptr || local.tm_gmtoff == 0) return;
  std::ostringstream zone;
  zone << std::put_time(&local, "%z");
  throw Failure(kUsage,
                std::format("{} {} has no zone; append Z for UTC, or {} for local time", option, where, zone.str()));
}

int64_t TimestampOf(const std::string& option, const std::string& where) {
  if (where == "beginning" || where == "earliest" || where == "start") return kEarliest;
  if (where == "end" || where == "latest") return kLatest;
  if (const auto time = where.starts_with('@') ? NaturalNumber(where.substr(1)) : std::nullopt)
    return *time < kEpochSecondsMax ? *time * 1000 : *time;
  if (const std::optional<int64_t> time = ParseTimestamp(where)) {
    RefuseAmbiguousZone(option, where, *time);
    return *time;
  }
  const Result<int64_t> age = config::ParseDuration(where);
  if (!age.ok()) throw Failure(kUsage, std::format("{} '{}' is not {}", option, where, kPositionHelp));
  const auto then = std::chrono::system_clock::now().time_since_epoch() - std::chrono::nanoseconds(*age);
  return std::max<int64_t>(0, then / std::chrono::milliseconds(1));
}

}  // namespace

std::optional<int64_t> ParseTimestamp(std::string text) {
  int64_t milliseconds = 0;
  if (const size_t dot = text.find('.'); dot != std::string::npos && text.find(':') < dot) {
    const size_t digits = std::strspn(text.c_str() + dot + 1, "0123456789");
    milliseconds = std::stoi((text.substr(dot + 1, digits) + "000").substr(0, 3));
    text.erase(dot, digits + 1);
  }
  // std::chrono::parse is too lenient here: it takes 12:00:0001 for a time with a zone, and -2020 for the year 2020.
  for (const char* format : {"%Y-%m-%dT%H:%M:%S%z", "%Y-%m-%dT%H:%M:%S", "%Y-%m-%d"}) {
    std::tm time{};
    const char* const end = ::strptime(text.c_str(), format, &time);
    const int64_t zone = time.tm_gmtoff;
    if (end == nullptr || *end != '\0') continue;
    const int day = time.tm_mday;
    const int64_t seconds = ::timegm(&time);  // turns February 31 into a day of March
    if (time.tm_mday == day) return (std::max<int64_t>(0, seconds - zone) * 1000) + milliseconds;
  }
  return std::nullopt;
}

std::string TimestampText(int64_t milliseconds) { return milliseconds < 0 ? "-" : FormatUtcWithMillis(milliseconds); }

bool IsRecentEpochSeconds(int64_t number) {
  const auto limit = std::chrono::system_clock::now().time_since_epoch() + std::chrono::years(1);
  return number >= 1'293'840'000 && number <= limit / std::chrono::seconds(1);
}

Position ParsePosition(const std::string& option, const std::string& where, Future future) {
  constexpr int64_t kClockSkewMs = 60'000;
  if (const std::optional<int64_t> offset = NaturalNumber(where)) return {offset};
  const int64_t time = TimestampOf(option, where);
  if (future == Future::kRefused && time > NowMs() + kClockSkewMs)
    throw Failure(kUsage, std::format("{} {} is in the future, at {}; for the end, write end", option, where,
                                      TimestampText(time)));
  return {std::nullopt, time};
}

void RefuseOffsetBeyondEnds(const std::string& option, int64_t offset, const std::map<TopicPartition, int64_t>& ends) {
  if (ends.empty() || std::ranges::any_of(ends, [offset](const auto& end) { return offset <= end.second; })) return;
  const std::string number = std::to_string(offset);
  const std::string advice = LooksLikeTime(offset) ? "for a time, write @" + number : "for the end, write end";
  throw Failure(kUsage, std::format("{} {} is an offset beyond the end; {}", option, number, advice));
}

std::map<TopicPartition, int64_t> ResolvePosition(const KafkaCluster& cluster,
                                                  const std::set<TopicPartition>& partitions, const std::string& option,
                                                  const std::string& where, Future future) {
  std::map<TopicPartition, int64_t> offsets;
  const auto [offset, timestamp] = ParsePosition(option, where, future);
  if (offset) {
    if (LooksLikeTime(*offset)) RefuseOffsetBeyondEnds(option, *offset, cluster.Offsets(partitions, kLatest));
    for (const TopicPartition& partition : partitions) offsets[partition] = *offset;
    return offsets;
  }
  // The ends come first, so that a record which arrives in between is not taken for an old one.
  const auto ends = cluster.Offsets(partitions, kLatest);
  offsets = timestamp == kLatest ? ends : cluster.Offsets(partitions, timestamp);
  for (const TopicPartition& partition : partitions) {
    if (!offsets.contains(partition) || !ends.contains(partition))
      throw Failure(kNotReachable,
                    std::format("the leader of {}-{} does not answer", partition.first, partition.second));
    if (offsets[partition] < 0) offsets[partition] = ends.at(partition);
  }
  return offsets;
}

}  // namespace chronik::ctl
