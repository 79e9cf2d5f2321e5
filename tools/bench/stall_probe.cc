// SPDX-License-Identifier: Apache-2.0
#include "tools/bench/stall_probe.h"

#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <format>
#include <random>

#include "tools/bench/client.h"

namespace chronik::bench {
namespace {

constexpr std::chrono::milliseconds kProbePause{10};
constexpr size_t kProbeBlockBytes = 4096;

double InMilliseconds(SteadyClock::duration time) { return std::chrono::duration<double, std::milli>(time).count(); }

}  // namespace

StallProbe::StallProbe(const std::string& directory, double threshold_ms)
    : threshold_ms_(threshold_ms), block_(kProbeBlockBytes) {
  std::string path = directory + "/chronik-bench-stalls-XXXXXX";
  file_ = ::mkstemp(path.data());
  if (file_ < 0) Fail(std::format("cannot write in {}: {}", directory, std::strerror(errno)));
  ::unlink(path.c_str());
  std::mt19937 random(1);
  for (char& byte : block_) byte = static_cast<char>(random());
  WriteBlock();  // allocates the block, so that the timed writes change no metadata
  thread_ = std::jthread([this](const std::stop_token& stop) { Run(stop); });
}

StallProbe::~StallProbe() {
  thread_ = {};  // stops and joins it
  ::close(file_);
}

void StallProbe::WriteBlock() const {
  if (::pwrite(file_, block_.data(), block_.size(), 0) != static_cast<ssize_t>(block_.size()) ||
      ::fdatasync(file_) != 0) {
    Fail(std::string("stall probe: write + fdatasync failed: ") + std::strerror(errno));
  }
}

void StallProbe::Run(const std::stop_token& stop) {
  do {
    const TimePoint begin = SteadyClock::now();
    WriteBlock();
    const TimePoint end = SteadyClock::now();
    writes_ms_.push_back(InMilliseconds(end - begin));
    if (writes_ms_.back() >= threshold_ms_) stalls_.push_back({begin, end});
    std::this_thread::sleep_for(kProbePause);
  } while (!stop.stop_requested());
}

Json::Value StallProbe::Finish(TimePoint origin) {
  thread_ = {};
  Json::Value out = Percentiles(writes_ms_);
  out["stall_threshold_ms"] = threshold_ms_;
  Json::Value& list = out["stalls"] = Json::Value(Json::arrayValue);
  for (const Stall& stall : stalls_) {
    Json::Value& item = list.append(Json::Value(Json::objectValue));
    item["at_seconds"] = std::max(0.0, InMilliseconds(stall.begin - origin) / 1e3);
    item["ms"] = InMilliseconds(stall.end - stall.begin);
  }
  return out;
}

bool StallProbe::Overlaps(TimePoint begin, TimePoint end) const {
  const auto next = std::partition_point(stalls_.begin(), stalls_.end(), [&](const Stall& s) { return s.end < begin; });
  // A stall may have begun during the pause before the write that noticed it.
  return next != stalls_.end() && next->begin - kProbePause <= end;
}

}  // namespace chronik::bench
