// SPDX-License-Identifier: Apache-2.0
// Remembers, for health, the topics that have lately had a batch which could not be checked. Pure.
#pragma once

#include <chrono>
#include <format>
#include <map>
#include <string>
#include <utility>

#include "kernel/base/clock.h"

namespace chronik::validators {

class UncheckableTopics {
 public:
  static constexpr std::chrono::minutes kRemembered{5};

  void Add(const std::string& topic, std::string reason, Instant now) {
    topics_[topic] = {std::move(reason), now + kRemembered};
  }

  // Names the first topic, and counts the others. Empty if there is none.
  std::string Describe(Instant now) {
    std::erase_if(topics_, [now](const auto& topic) { return topic.second.forgotten <= now; });
    if (topics_.empty()) return "";
    const auto& [name, last] = *topics_.begin();
    const std::string others = topics_.size() > 1 ? std::format(" (and {} more)", topics_.size() - 1) : "";
    return std::format("topic '{}'{}: {}", name, others, last.reason);
  }

 private:
  struct LastBatch {
    std::string reason;
    Instant forgotten;
  };

  std::map<std::string, LastBatch> topics_;
};

}  // namespace chronik::validators
