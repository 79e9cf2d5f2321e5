// SPDX-License-Identifier: Apache-2.0
// Takes batches of dead letters to the leaders of their partitions, and keeps the writers' failures for health.
#pragma once

#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <utility>

#include "features/queues/messages.h"
#include "kernel/controller/context.h"

namespace chronik::queues {

class DeadLetterChannel {
 public:
  explicit DeadLetterChannel(controller::Context& context);

  // One attempt, as with acks=all. Runs on `here` and calls back there, never inside the call.
  void Send(Executor& here, LettersRequest request, Callback<Status> done);

  // Any thread. An empty text ends the failure.
  void SetFailure(GroupId source, const std::string& group, const std::string& text);
  std::optional<model::Finding> finding() const;

 private:
  controller::Context& context_;
  mutable std::mutex mutex_;
  std::map<std::pair<GroupId, std::string>, std::string> failures_;
};

}  // namespace chronik::queues
