// SPDX-License-Identifier: Apache-2.0
// Asks all nodes which records of a share group are locked or wait, for an operator.
#pragma once

#include <string>

#include "features/queues/queues.h"
#include "features/queues/share_sessions.h"

namespace chronik::queues {

class HeldSurvey {
 public:
  HeldSurvey(Queues& queues, api::ShareSessions& sessions);

  // Any thread; calls back on shard 0.
  void Ask(std::string group, Callback<Result<HeldResponse>> done);

 private:
  void AskNodes(const std::string& group, Callback<Result<HeldResponse>> done);
  void AskShards(const std::string& group, Callback<Result<HeldResponse>> done);
  HeldResponse ListOn(const partition::ShardState& shard, const std::string& group);

  Queues& queues_;
  controller::Context& context_;
  api::ShareSessions& sessions_;
};

}  // namespace chronik::queues
