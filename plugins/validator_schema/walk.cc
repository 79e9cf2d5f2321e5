// SPDX-License-Identifier: Apache-2.0
#include "walk.h"

#include <unistr.h>

#include <algorithm>
#include <ctime>
#include <format>
#include <span>

namespace chronik_validator_schema {
namespace {

const uint8_t* Unsigned(std::string_view text) { return reinterpret_cast<const uint8_t*>(text.data()); }

// Makes a short line of UTF-8, because the names in a schema may be anything.
std::string Clip(std::string_view text, size_t bytes_max) {
  std::string line(text.substr(0, bytes_max));
  if (const uint8_t* invalid = u8_check(Unsigned(line), line.size())) line.resize(invalid - Unsigned(line));
  std::ranges::replace_if(line, [](unsigned char c) { return c < ' '; }, ' ');
  return line.size() < text.size() ? line + "..." : line;
}

}  // namespace

void Walk::Fail(std::string_view fault) const { throw BadRecord(Describe(fault)); }

void Walk::GiveUp(std::string_view why) const {
  throw UncheckableRecord(Describe("cannot be checked: " + std::string(why)));
}

void Walk::GiveUpForTime() const {
  GiveUp(std::format("the batch exceeds batch_time_max of {} ms", cpu_time_max_ / std::chrono::milliseconds(1)));
}

std::string Walk::Describe(std::string_view fault) const {
  constexpr size_t kPathBytesMax = 100;
  constexpr size_t kFaultBytesMax = 200;
  std::string path;
  for (const Step& step : std::span(path_).first(depth_)) {
    if (step.index != kNoIndex) {
      path.append("[").append(std::to_string(step.index)).append("]");
    } else {
      path.append(path.empty() ? "" : ".").append(step.name.substr(0, kPathBytesMax));
    }
  }
  return Clip(path, kPathBytesMax) + ": " + Clip(fault, kFaultBytesMax);
}

void Walk::RequireUtf8(std::string_view text) const {
  Require(u8_check(Unsigned(text), text.size()) == nullptr, "is not UTF-8");
}

void Walk::CheckClock() {
  if (!ReadClock()) GiveUpForTime();
}

// Uses the thread's CPU time, so that waiting for a busy processor rejects nothing.
bool Walk::ReadClock() noexcept {
  unclocked_ = 0;
  timespec time{};
  clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time);
  const auto now = std::chrono::seconds(time.tv_sec) + std::chrono::nanoseconds(time.tv_nsec);
  if (deadline_.count() == 0) deadline_ = now + cpu_time_max_;
  out_of_time_ = now > deadline_;
  return !out_of_time_;
}

}  // namespace chronik_validator_schema
