// SPDX-License-Identifier: Apache-2.0
// Deletes topics so that their archives stay (archive.keep_deleted), and takes the operators' requests about them.
//
//   delete   the leaders stop taking records and upload their tails; open transactions end or are aborted; the offsets
//            of the groups are noted in the topic's configs; one command deletes the topic and keeps its entry
//   restore  creates a read-only topic, whose leaders copy the archive into their logs at the same offsets
//   purge    removes the entry, so that the sweep of the archive deletes the objects
//
// A restore copies, so the new topic is an ordinary one: it is compacted, and does not depend on the deleted one.
// Reader's order: metadata/kept_topic.h, metadata/deletion_attempt.h, messages.h, leader_agent.h, freezer.h,
// refill_entries.h, coordinator_agent.h, restore_supervisor.h. It also runs flusher.h and horizon_keeper.h.
#pragma once

#include <cstdint>
#include <optional>

#include "features/archive/flusher.h"
#include "features/archive/freezer.h"
#include "features/archive/horizon_keeper.h"
#include "features/archive/leader_agent.h"
#include "features/archive/requests.h"
#include "features/archive/restore_supervisor.h"
#include "kernel/broker/broker_node.h"
#include "kernel/controller/main/controller.h"

namespace chronik::undelete {

// Shard 0 only, but for the events of partitions.
class Service final : public broker::Service, public broker::StopDuty {
 public:
  explicit Service(broker::BrokerNode& node);

  std::string_view name() const override { return "archive"; }
  void OnReady(GroupId group) override { freezer_.OnReady(group); }
  void OnLeadershipLost(GroupId group) override { freezer_.Forget(group); }
  void OnClosing(GroupId group) override {
    freezer_.Forget(group);
    agent_.OnClosing(group);
  }
  void OnImage(const metadata::MetadataImage& image, const metadata::Effect* effect) override {
    supervisor_.OnImage(image, effect);
  }
  void OnServing() override { horizon_.Start(); }
  void Stop() override {
    supervisor_.Stop();
    horizon_.Stop();
  }
  void Finish(Step step, Duration timeout, Callback<Status> done) override {
    flusher_.Finish(step, timeout, std::move(done));
  }

  void Describe(Callback<Result<Overview>> done);
  // The restore has only begun when this calls back. Repeating the request while it runs changes nothing.
  void Restore(RestoreRequest request, Callback<Result<metadata::KeptTopicPtr>> done);
  void Purge(Selection topic, Callback<Result<metadata::KeptTopicPtr>> done);
  // Deletes the topic as DeleteTopics does, but also if the archive lacks some of its records.
  void DeleteAcceptingLoss(std::string name, std::string principal, Callback<Status> done);
  void Flush(Callback<Result<std::vector<Unarchived>>> done) { flusher_.Flush(std::move(done)); }
  // Asks all leaders how far their logs and their uploads go.
  void DescribeEnds(Callback<Result<ClusterEnds>> done);

 private:
  struct Deletion {
    TopicId topic;
    Instant aborts_at;  // the transactions that are still open
    Instant deadline;   // of the uploads
    Duration timeout;
    Callback<Result<metadata::Effect>> done;
    std::optional<uint64_t> attempt = {};  // from the first order on
    bool accepts_loss = false;
  };

  Deletion NewDeletion(const TopicId& topic, Duration timeout, Callback<Result<metadata::Effect>> done) const;
  void Delete(Deletion deletion);
  void Retry(Deletion deletion);
  void OnArchived(Deletion deletion, const metadata::TopicPtr& topic, const Reports& reports);
  void NoteOffsets(Deletion deletion, const metadata::TopicPtr& topic, const Reports& reports,
                   const Result<GroupOffsets>& offsets);
  void DeleteAndKeep(Deletion deletion, const metadata::Topic& topic, const Reports& reports);
  void StartOver(Deletion deletion, const Error& cause);
  void BeginRestore(const model::NewTopic& topic, const metadata::KeptTopicPtr& source,
                    Callback<Result<metadata::KeptTopicPtr>> done);
  void WithCurrentImage(Callback<Result<metadata::ImagePtr>> work);

  controller::Controller& controller_;
  controller::Context& context_;
  Freezer freezer_{controller_};
  LeaderAgent agent_;
  RestoreSupervisor supervisor_{controller_, agent_};
  Flusher flusher_{controller_, agent_};
  HorizonKeeper horizon_{controller_, agent_};
};

}  // namespace chronik::undelete
