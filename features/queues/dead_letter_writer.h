// SPDX-License-Identifier: Apache-2.0
// Writes a dead letter (KIP-1191) for each dead record of one queue, and retries until that is committed. A change of
// leader may repeat a letter. The partition's shard only.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "features/queues/pure/letter_form.h"
#include "features/queues/queue_context.h"
#include "kernel/base/timer.h"
#include "kernel/partition/entries/progress.h"

namespace chronik::queues {

class DeadLetterWriter : public std::enable_shared_from_this<DeadLetterWriter> {
 public:
  // `queue` outlives Stop. `on_written` gets the records that can be given up.
  DeadLetterWriter(const QueueContext& queue, std::function<void(const share::Run&)> on_written)
      : queue_(queue), on_written_(std::move(on_written)), timer_(queue.shard.executor) {}

  // Only committed progress counts, so that a record with a letter is never delivered again.
  void OnCommitted(const share::Progress& progress, int64_t locks_max);
  void Stop();

 private:
  size_t BatchBytes() const;
  void Attempt();
  void Send(const std::vector<Bytes>& originals, Offset end);
  void OnTopicUnusable(const Error& why);
  void OnSent(const Status& status, Offset end);
  void Report(const std::string& failure) const;

  const QueueContext& queue_;
  const std::function<void(const share::Run&)> on_written_;
  Timer timer_;
  metadata::ShareSettings settings_;  // of this attempt
  std::vector<share::Run> pending_;
  std::optional<Offset> last_written_;  // until the committed progress shows it
  share::LetterForm form_;
  int failures_ = 0;      // in a row
  bool crowded_ = false;  // dead records take half of the locks
  bool warned_ = false;   // of records without letters, since the topic was last usable
  bool stopped_ = false;
};

}  // namespace chronik::queues
