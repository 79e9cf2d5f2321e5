// SPDX-License-Identifier: Apache-2.0
// DeleteTopics (key 20): by name, from version 6 on also by id.
#include "kernel/protocol/generated/delete_topics.h"

#include <algorithm>
#include <map>
#include <utility>
#include <vector>

#include "kernel/api/errors.h"
#include "kernel/api/lookup.h"
#include "kernel/api/table.h"
#include "kernel/base/mutation.h"
#include "kernel/metadata/deletion_guard.h"

namespace chronik::api {
namespace {

Result<metadata::TopicPtr> FindToDelete(const metadata::MetadataImage& image,
                                        const protocol::DeleteTopicsRequest::DeleteTopicState& topic) {
  // With both, the name might stand for a newer topic than the one that the client means.
  if (topic.name.has_value() != topic.topic_id.IsZero())
    return Error{ErrorCode::kInvalidArgument, "give either the name or the id of a topic"};
  return NotInternal(FindTopic(image, !topic.name, topic.topic_id, topic.name.value_or("")));
}

// A client that may describe a topic but not delete it learns whether it exists, and the name of an id.
bool MayDelete(const Call& call, const metadata::MetadataImage& image,
               protocol::DeleteTopicsResponse::DeletableTopicResult& out) {
  if (call.access.Allows(kDeleteCluster) || out.name.has_value() != out.topic_id.IsZero()) return true;
  const metadata::TopicPtr topic = out.name ? image.FindTopic(*out.name) : image.FindTopic(out.topic_id);
  if (out.name && IsDenied(out, call.access.Check(kDescribeTopic, *out.name))) return false;
  if (!topic || !IsDenied(out, call.access.Check(kDeleteTopic, topic->name))) return true;
  if (call.access.Allows(kDescribeTopic, topic->name)) out.name = topic->name;
  return false;
}

// `known`: whether the image is up to date.
void Delete(CallPtr call, protocol::DeleteTopicsRequest request, const Status& known) {
  constexpr int16_t kFirstWithQuotaError = 5;
  constexpr int16_t kFirstWithDisabledError = 3;
  protocol::DeleteTopicsResponse response;
  std::vector<model::TopicDeletion> topics;
  std::vector<size_t> places;
  const metadata::ImagePtr image = call->broker.cluster.image();
  const auto key_of = [](const auto& topic) { return std::pair(topic.name, topic.topic_id); };
  std::map<std::pair<std::optional<std::string>, TopicId>, int> times;
  for (const auto& topic : request.topics) ++times[key_of(topic)];
  DropRepeated(request.topics, key_of);
  for (const auto& topic : request.topics) {
    auto& out = response.responses.emplace_back();
    out.name = topic.name;
    out.topic_id = topic.topic_id;
    if (times[key_of(topic)] == 1 && !MayDelete(*call, *image, out)) continue;
    if (!metadata::MayDeleteTopics(*image, call->broker.cluster.settings().static_configs)) {
      using enum protocol::KafkaError;
      out.error_code = ToInt16(call->version() >= kFirstWithDisabledError ? kTopicDeletionDisabled : kInvalidRequest);
      out.error_message = "delete.topic.enable is false";
      continue;
    }
    auto found = known.ok() ? FindToDelete(*image, topic) : Result<metadata::TopicPtr>(known.error());
    if (times[key_of(topic)] > 1) found = Error{ErrorCode::kInvalidArgument, "the topic is named more than once"};
    if (found.ok() &&
        !call->throttle.AdmitMutations(std::ssize((*found)->partitions), call->version() >= kFirstWithQuotaError))
      found = MutationsThrottled();
    if (!found.ok()) {
      out.error_code = ToCode(found.error().code);
      out.error_message = found.error().message;
      continue;
    }
    call->access.NoteChange("topic '" + (*found)->name + "'");
    out.name = (*found)->name;
    out.topic_id = (*found)->id;
    topics.push_back({(*found)->id, call->session.principal()});
    places.push_back(response.responses.size() - 1);
  }
  broker::Broker& broker = call->broker;
  const std::chrono::milliseconds timeout(request.timeout_ms);
  broker.topics.DeleteTopics(std::move(topics), timeout,
                             [call = std::move(call), request = std::move(request), response = std::move(response),
                              places = std::move(places)](std::vector<std::optional<Error>> outcomes) mutable {
                               for (size_t i = 0; i < outcomes.size(); ++i) {
                                 const bool gone = outcomes[i] && outcomes[i]->code == ErrorCode::kUnknownTopicId;
                                 if (gone && request.topics[places[i]].name)
                                   outcomes[i]->code = ErrorCode::kUnknownTopic;
                                 response.responses[places[i]].error_code = ToCode(outcomes[i]);
                                 response.responses[places[i]].error_message = ToMessage(outcomes[i]);
                                 call->access.NoteResult(ToCode(outcomes[i]));
                               }
                               call->Reply(response);
                             });
}

}  // namespace

void HandleDeleteTopics(CallPtr call) {
  protocol::DeleteTopicsRequest request;
  if (!call->Decode(&request)) return;
  for (std::string& name : request.topic_names) request.topics.push_back({std::move(name), {}});
  // Catching up writes to the metadata log, which a client without rights must not cause.
  const auto named_and_allowed = [&](const auto& topic) {
    return topic.name && call->access.Allows(kDeleteTopic, *topic.name);
  };
  if (!call->access.Allows(kDeleteCluster) && std::ranges::none_of(request.topics, named_and_allowed))
    return Delete(std::move(call), std::move(request), {});
  if (CHRONIK_MUTANT(deletion_does_not_catch_up)) return Delete(std::move(call), std::move(request), {});
  // A name may have come to stand for another topic through another node.
  broker::Broker& broker = call->broker;
  broker.cluster.CatchUpWithMetadata(
      [call = std::move(call), request = std::move(request)](const Status& known) mutable {
        Delete(std::move(call), std::move(request), known);
      });
}

}  // namespace chronik::api
