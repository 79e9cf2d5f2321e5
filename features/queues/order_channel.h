// SPDX-License-Identifier: Apache-2.0
// Takes a coordinator's orders to the leaders of its share group's partitions, and carries them out there.
#pragma once

#include <string>
#include <vector>

#include "features/queues/messages.h"
#include "kernel/base/async.h"
#include "kernel/base/clock.h"

namespace chronik::queues {

class Queues;

class OrderChannel {
 public:
  explicit OrderChannel(Queues& queues);

  // One attempt. Runs on the shard `here` and calls back there within `patience`, never inside the call.
  void Send(ShardId here, OrdersRequest request, Duration patience, Callback<std::vector<share::Report>> done);

 private:
  // On shard 0.
  void SendToLeaders(const OrdersRequest& request, Duration patience, Callback<std::vector<share::Report>> done);
  void Receive(const OrdersRequest& request, Callback<Result<OrdersResponse>> done);
  // On the partition's shard.
  void CarryOut(GroupId partition, const std::string& group, const share::Order& order, Callback<Status> done);
  void StartAt(GroupId partition, const std::string& group, uint64_t epoch, int64_t timestamp, Callback<Status> done);
  share::Report ReportOn(GroupId partition, const std::string& group);

  Queues& queues_;
};

}  // namespace chronik::queues
