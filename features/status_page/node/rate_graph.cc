// SPDX-License-Identifier: Apache-2.0
#include "features/status_page/node/rate_graph.h"

#include <algorithm>
#include <cmath>
#include <format>
#include <vector>

namespace chronik::admin {

void RateGraph::Add(Time time, double total) {
  const std::scoped_lock lock(mutex_);
  if (!samples_.empty() && time <= samples_.back().time) return;
  samples_.push_back({time, total});
  while (time - samples_.front().time > std::chrono::hours(1)) samples_.pop_front();
}

// A point's x is in seconds before the last sample, and its y in percent below the peak.
Html RateGraph::Render() const {
  const std::scoped_lock lock(mutex_);
  const auto seconds = [](const Sample& from, const Sample& to) {
    return std::chrono::duration<double>(to.time - from.time).count();
  };
  std::vector<double> rates;
  for (size_t i = 1; i < samples_.size(); ++i)
    rates.push_back((samples_[i].total - samples_[i - 1].total) / seconds(samples_[i - 1], samples_[i]));
  const double peak = rates.empty() ? 0 : std::ranges::max(rates);
  std::string points;
  for (size_t i = 0; i < rates.size(); ++i) {
    points += std::format("{},{} ", std::lround(seconds(samples_.back(), samples_[i + 1])),
                          peak > 0 ? std::lround(100 - 100 * rates[i] / peak) : 100);
  }
  // The axis grows to an hour, so that the graph of a new node is readable.
  const int64_t minutes =
      rates.empty() ? 1 : std::chrono::ceil<std::chrono::minutes>(samples_.back().time - samples_.front().time).count();
  const std::string width = std::to_string(minutes * 60);
  const Html graph = Html::Element(std::format("svg preserveAspectRatio=none viewBox=\"-{} 0 {} 100\"", width, width),
                                   Html::Element("polyline points=\"" + points + "\"", {}));
  return Html::Element("div", Html::Element("b", rates.empty() ? "-" : format_(rates.back())) +
                                  Html::Element("p", title_) + graph +
                                  Html::Element("p", Html("last ") + minutes + " min, peak " + format_(peak)));
}

}  // namespace chronik::admin
