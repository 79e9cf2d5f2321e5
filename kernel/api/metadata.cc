// SPDX-License-Identifier: Apache-2.0
// Metadata (key 3): brokers, topics, leaders; creates topics on first use where client and configuration allow it.
#include "kernel/protocol/generated/metadata.h"

#include <map>
#include <utility>
#include <vector>

#include "kernel/api/call_scan.h"
#include "kernel/api/endpoints.h"
#include "kernel/api/errors.h"
#include "kernel/api/partition_answer.h"
#include "kernel/api/table.h"
#include "kernel/metadata/all_topics.h"
#include "kernel/metadata/cluster_id.h"
#include "kernel/metadata/link_claims.h"
#include "kernel/metadata/topic_name.h"
#include "kernel/metadata/topic_restore.h"
#include "kernel/protocol/errors.h"

namespace chronik::api {
namespace {

using protocol::MetadataRequest;
using protocol::MetadataResponse;

constexpr std::chrono::seconds kAutoCreateTimeout{15};
constexpr int16_t kFirstThatAsksById = 12;

// Clients of version 0 look every replica up among the brokers.
void HideOffline(MetadataResponse::MetadataResponsePartition& partition) {
  for (const int32_t node : partition.offline_replicas) {
    std::erase(partition.replica_nodes, node);
    std::erase(partition.isr_nodes, node);
    if (partition.error_code == 0) partition.error_code = protocol::ToInt16(protocol::KafkaError::kReplicaNotAvailable);
  }
}

void AddError(const MetadataRequest::MetadataRequestTopic& asked, int16_t code, MetadataResponse& response) {
  auto& out = response.topics.emplace_back();
  out.error_code = code;
  out.name = asked.name;
  out.topic_id = asked.topic_id;
}

// Lists the brokers that are alive. Returns whether most are out of this node's reach; in a stretched cluster, whose
// primary works without the others, most of the metadata's voters.
bool AddBrokers(const Call& call, const metadata::MetadataImage& image, MetadataResponse& response) {
  size_t alive = 0;
  for (const metadata::Broker& broker : image.Brokers()) {
    if (!call.broker.cluster.IsAlive(broker.id)) continue;
    ++alive;
    AddBroker(call, broker, &MetadataResponse::MetadataResponseBroker::node_id, response.brokers);
  }
  if (!image.stretched()) return alive * 2 < image.broker_count();
  const std::vector<NodeId>& voters = image.metadata_voters();
  return std::ranges::count_if(voters, [&call](NodeId node) { return call.broker.cluster.IsAlive(node); }) * 2 <
         std::ssize(voters);
}

// Is what is asked for without a leader, as far as a node knows that is cut off? Then elsewhere there may be one, and
// librdkafka asks on where it is connected: a client of this node would never find it.
bool LeadersMayBeElsewhere(const MetadataResponse& response) {
  bool without = false;
  for (const auto& topic : response.topics) {
    without |= topic.error_code == ToCode(ErrorCode::kLeaderNotAvailable);
    for (const auto& partition : topic.partitions) {
      if (partition.leader_id != -1) return false;
      without = true;
    }
  }
  return without;
}

// Why a topic is missing that could not be created. If it may be there after all, or soon, the client is to ask again:
// librdkafka then goes on with what it knows, but fails all messages to a topic that has another error.
ErrorCode WhyMissing(ErrorCode failure) {
  const bool passes =
      failure == ErrorCode::kTimedOut || failure == ErrorCode::kOverloaded || failure == ErrorCode::kShuttingDown;
  return passes ? ErrorCode::kLeaderNotAvailable : failure;
}

using CreationErrors = std::map<std::string, int16_t>;  // by topic

bool AsksForAll(const Call& call, const MetadataRequest& request) {
  return !request.topics || (call.version() == 0 && request.topics->empty());
}

// Consumers match their patterns against this list, and would read the records of a topic that a failback has left
// behind a second time. So only chronikctl finds such a topic without knowing its name.
bool IsListed(Call& call, const metadata::Topic& topic) {
  if (topic.configs.contains(metadata::kLeftBehindConfig) && call.header.client_id != "chronikctl") return false;
  return call.access.Allows(kDescribeTopic, topic.name);
}

class MetadataScan final : public CallScan {
 public:
  MetadataScan(CallPtr asking, size_t topics, MetadataRequest request, CreationErrors failed)
      : CallScan(std::move(asking), topics),
        request_(std::move(request)),
        failed_(std::move(failed)),
        image_(call().broker.cluster.image()),
        cut_off_(AddBrokers(call(), *image_, response_)) {
    if (AsksForAll(call(), request_)) all_ = metadata::AllTopics(*image_);
  }

 private:
  size_t Open(size_t list) override {
    topic_ = all_ ? (*all_)[list] : FindOrAddError((*request_.topics)[list]);
    if (!topic_ || (all_ && !IsListed(call(), *topic_))) return 0;
    auto& out = response_.topics.emplace_back();
    out.name = topic_->name;
    out.topic_id = topic_->id;
    out.is_internal = metadata::IsInternalTopic(topic_->name);
    if (request_.include_topic_authorized_operations)
      out.topic_authorized_operations = call().access.Operations(ResourceType::kTopic, topic_->name);
    return topic_->partitions.size();
  }

  void Visit(size_t /*list*/, size_t item) override {
    auto& out = response_.topics.back().partitions.emplace_back();
    FillPartition(call(), *image_, topic_->partitions[item], static_cast<int32_t>(item), out);
    if (call().version() == 0) HideOffline(out);
  }

  void Finish() override {
    if (has_paused()) {  // a later slice may name a leader that was not alive at first
      AddBrokers(call(), *call().broker.cluster.image(), response_);
      DropRepeated(response_.brokers, [](const auto& broker) { return broker.node_id; });
    }
    response_.cluster_id = metadata::ClusterIdForClient(image_->cluster_id(), call().header.client_id.value_or(""));
    response_.controller_id = static_cast<int32_t>(call().broker.cluster.settings().node_id.value);
    if (request_.include_cluster_authorized_operations)
      response_.cluster_authorized_operations = call().access.Operations(ResourceType::kCluster);
    if (!all_ && cut_off_ && LeadersMayBeElsewhere(response_))
      return call().Close("this node is cut off, other brokers may know the leaders");
    call().Reply(response_);
  }

  metadata::TopicPtr FindOrAddError(const MetadataRequest::MetadataRequestTopic& asked) {
    metadata::TopicPtr topic = asked.name ? image_->FindTopic(*asked.name) : image_->FindTopic(asked.topic_id);
    const bool named = topic || asked.name;
    if (const int16_t denied =
            named ? call().access.Check(kDescribeTopic, topic ? topic->name : *asked.name) : int16_t{0}) {
      AddError(asked, denied, response_);
    } else if (topic) {
      return topic;
    } else if (!asked.name) {
      AddError(asked, ToCode(ErrorCode::kUnknownTopicId), response_);
    } else if (const auto why = failed_.find(*asked.name); why != failed_.end()) {
      AddError(asked, why->second, response_);
    } else {
      const ErrorCode unknown = cut_off_ ? ErrorCode::kLeaderNotAvailable : ErrorCode::kUnknownTopic;
      const Status valid = metadata::ValidateTopicName(*asked.name);
      AddError(asked, ToCode(valid.ok() ? unknown : ErrorCode::kInvalidTopicName), response_);
    }
    return nullptr;
  }

  const MetadataRequest request_;
  const CreationErrors failed_;
  const metadata::ImagePtr image_;
  MetadataResponse response_;
  const bool cut_off_;
  std::optional<std::vector<metadata::TopicPtr>> all_;  // unless the request names its topics
  metadata::TopicPtr topic_;
};

void Respond(CallPtr call, MetadataRequest request, CreationErrors failed) {
  const size_t topics =
      AsksForAll(*call, request) ? call->broker.cluster.image()->topic_count() : request.topics->size();
  CallScan::Run(std::make_unique<MetadataScan>(std::move(call), topics, std::move(request), std::move(failed)));
}

// The requested partitions that have lost a node and their leader, and still have a majority.
std::vector<GroupId> GroupsInFailover(const Call& call, const MetadataRequest& request) {
  const broker::ClusterView& cluster = call.broker.cluster;
  const metadata::ImagePtr image = cluster.image();
  const auto alive = [&cluster](NodeId node) { return cluster.IsAlive(node); };
  std::vector<GroupId> groups;
  if (!request.topics) return groups;
  for (const auto& asked : *request.topics) {
    const metadata::TopicPtr topic = asked.name ? image->FindTopic(*asked.name) : image->FindTopic(asked.topic_id);
    if (!topic || !call.access.Allows(kDescribeTopic, topic->name)) continue;
    for (const metadata::Partition& partition : topic->partitions) {
      const auto up = std::ranges::count_if(partition.replicas, alive);
      const auto down = std::ssize(partition.replicas) - up;
      if (down > 0 && up > down && !alive(cluster.leader(partition.group).leader)) groups.push_back(partition.group);
    }
  }
  return groups;
}

// Decision 55.
void RespondAfterElections(CallPtr call, MetadataRequest request, CreationErrors failed) {
  std::vector<GroupId> groups = GroupsInFailover(*call, request);
  if (groups.empty()) return Respond(std::move(call), std::move(request), std::move(failed));
  broker::ClusterView& cluster = call->broker.cluster;
  cluster.AwaitLeaders(std::move(groups),
                       [call = std::move(call), request = std::move(request), failed = std::move(failed)]() mutable {
                         Respond(std::move(call), std::move(request), std::move(failed));
                       });
}

// A topic id wins over a name: the Java client sends an empty name, not null, when it asks by id.
void PreferIds(std::vector<MetadataRequest::MetadataRequestTopic>& topics) {
  for (auto& topic : topics) {
    if (!topic.topic_id.IsZero()) topic.name.reset();
  }
}

// Versions before 4 cannot say whether they allow it, and expect it.
std::vector<model::NewTopic> TopicsToCreate(Call& call, const MetadataRequest& request, CreationErrors& failed) {
  std::vector<model::NewTopic> out;
  const bool allowed = call.version() < 4 || request.allow_auto_topic_creation;
  if (!allowed || !request.topics || !call.broker.cluster.settings().auto_create_topics) return out;
  const metadata::ImagePtr image = call.broker.cluster.image();
  for (const auto& asked : *request.topics) {
    if (!asked.name || image->FindTopic(*asked.name) || !metadata::ValidateTopicName(*asked.name).ok()) continue;
    if (metadata::IsInternalTopic(*asked.name)) continue;  // it is created with its own settings when it is needed
    if (!call.access.Allows(kDescribeTopic, *asked.name)) continue;
    if (const int16_t denied =
            call.access.Allows(kCreateCluster) ? int16_t{0} : call.access.Check(kCreateTopic, *asked.name)) {
      failed.emplace(*asked.name, denied);
    } else if (metadata::IsNameClaimed(*image, *asked.name) || metadata::IsNameKept(*image, *asked.name)) {
      failed.emplace(*asked.name, ToCode(ErrorCode::kLeaderNotAvailable));  // a link or a restore is to create it
    } else if (!call.throttle.AdmitMutations(call.broker.cluster.settings().default_partitions, true)) {
      failed.emplace(*asked.name, ToCode(ErrorCode::kLeaderNotAvailable));  // the client asks again
    } else {
      call.access.NoteChange("create topic '" + *asked.name + "'");
      out.emplace_back().name = *asked.name;
    }
  }
  return out;
}

}  // namespace

void HandleMetadata(CallPtr call) {
  MetadataRequest request;
  if (!call->Decode(&request)) return;
  if (request.topics && call->version() >= kFirstThatAsksById) PreferIds(*request.topics);
  if (request.topics) DropRepeated(*request.topics, [](const auto& t) { return std::pair(t.name, t.topic_id); });
  CreationErrors failed;
  std::vector<model::NewTopic> create = TopicsToCreate(*call, request, failed);
  if (create.empty()) return RespondAfterElections(std::move(call), std::move(request), std::move(failed));
  std::vector<std::string> names;
  names.reserve(create.size());
  for (const model::NewTopic& topic : create) names.push_back(topic.name);
  for (auto& one : create) one.principal = call->session.principal();
  broker::Broker& broker = call->broker;
  broker.topics.CreateTopics(std::move(create), false, kAutoCreateTimeout,
                             [call = std::move(call), request = std::move(request), names = std::move(names),
                              failed = std::move(failed)](std::vector<model::CreateTopicOutcome> outcomes) mutable {
                               for (size_t i = 0; i < outcomes.size(); ++i) {
                                 call->access.NoteResult(ToCode(outcomes[i].error));
                                 // Another request may have created the topic meanwhile.
                                 if (outcomes[i].error && outcomes[i].error->code != ErrorCode::kTopicExists)
                                   failed.emplace(names[i], ToCode(WhyMissing(outcomes[i].error->code)));
                               }
                               Respond(std::move(call), std::move(request), std::move(failed));
                             });
}

}  // namespace chronik::api
