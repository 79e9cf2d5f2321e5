// SPDX-License-Identifier: Apache-2.0
// The runtime of a group coordinator (kernel/groups/coordinator.h). It adds transactional offsets, drops the offsets of
// deleted topics, applies the losses of partitions, and sends the orders of share groups.
#pragma once

#include <cstdint>
#include <string>

#include "kernel/controller/main/controller.h"
#include "kernel/coordinator/group_features.h"
#include "kernel/coordinator/image_topics.h"
#include "kernel/coordinator/runtime.h"
#include "kernel/groups/coordinator.h"
#include "kernel/model/transaction_requests.h"

namespace chronik::coordinator {

inline constexpr const char* kOffsetsTopic = "__consumer_offsets";

struct GroupTraits {
  using Coordinator = groups::Coordinator;
  using Request = groups::Request;
  using Response = groups::Response;
  using Reply = groups::Reply;
  using Append = groups::Append;
  using Output = groups::Output;
  using Code = groups::GroupError;
  using Now = groups::Now;
  using Tick = groups::Tick;
  using Renew = groups::Renew;
  static constexpr const char* kTopic = kOffsetsTopic;
  static constexpr const char* kKeys = "groups";
};

class GroupHost final : public CoordinatorRuntime<GroupTraits> {
 public:
  GroupHost(controller::Controller& controller, const GroupFeatures& features, const groups::Overruns& overruns,
            const partition::ShardState& shard, PartitionLog partition);

  void OnTopicDeleted(const std::string& name, const TopicId& id);
  // ClusterState::losses has changed.
  void OnLosses();
  // Ends a transaction that has offsets in this partition. Calls back once that is committed.
  void WriteMarker(const model::TransactionMarker& marker, Callback<std::optional<Error>> done);

 private:
  CoordinatorReplay CreateCoordinator() override;
  void StartCoordinator() override;
  bool Writes(const groups::Request& request) const override;
  void Serve(groups::Request request, Callback<groups::Response> done) override;
  void Append(const groups::Append& append) override;
  bool IsWorthErasing(ByteView key) const override;
  void BeforeStep() override { coordinator_->TakesRecords(!partition_->writes_refused()); }
  void Respond(groups::Response response, Callback<groups::Response> done) override;
  void Hold(groups::Output& output) override;
  void Abandon(groups::GroupError code, groups::Output& output) override { coordinator_->Abandon(code, &output); }

  void FetchWithCurrentMetadata(groups::Request request, Callback<groups::Response> done);
  bool ApplyLosses();
  void DropOrphans();
  void SendOrders(groups::ShareOffsetsReply reply, Callback<groups::Response> done);
  std::string MakeUuid();

  controller::Controller& controller_;
  const GroupFeatures& features_;
  const std::shared_ptr<uint64_t> order_epoch_ = std::make_shared<uint64_t>(0);
  const ShardId shard_;
  const ImageTopics topics_;
  const uint64_t seed_;  // makes member ids differ from those of other hosts
  uint64_t uuids_ = 0;
  uint64_t applied_losses_ = 0;  // the ClusterState::losses_version that the coordinator has
};

}  // namespace chronik::coordinator
