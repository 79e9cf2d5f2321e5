// SPDX-License-Identifier: Apache-2.0
// Reads the dead letters of a queue, also for `chronikctl queue dead-letters`.
#pragma once

#include <cstdint>
#include <format>
#include <functional>
#include <string>
#include <vector>

#include "kernel/base/printable.h"
#include "tools/ctl/record_client.h"

namespace chronik::ctl {

struct DeadLetter {
  TopicPartition source;
  OwnedRecord job;  // with its offset in `source`, and its own headers
  int64_t deliveries = 0;
  std::string reason;
  int64_t offset = 0;  // of the letter

  std::string place() const { return std::format("{}-{}@{}", Printable(source.first), source.second, job.offset); }
};

struct LetterPage {
  TopicPartition partition;
  int64_t first = 0;
  int64_t next = 0;
  std::vector<DeadLetter> letters;
};

// The consumer group that keeps the position up to which the queue's letters have been sent back.
inline std::string RedriveGroup(const std::string& group) { return group + ".redrive"; }

// Failure(kNotFound) if the queue has none.
std::string DeadLetterTopicOf(const Globals& globals, const std::string& group);
// Starts at the position of the redrive, or with `all` at the beginning.
void ReadLetters(const Globals& globals, const std::string& group, const std::string& topic, bool all,
                 const std::function<void(const LetterPage&)>& visit);

int QueueDeadLetters(const Globals& globals, const std::string& group, bool all);

}  // namespace chronik::ctl
