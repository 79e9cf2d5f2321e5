// SPDX-License-Identifier: Apache-2.0
// What the handlers of group APIs share: the way to a group's coordinator, and its words on the wire.
#pragma once

#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "kernel/api/call.h"
#include "kernel/groups/request.h"

namespace chronik::api {

// The numbers are Kafka's own.
inline int16_t ToCode(groups::GroupError error) { return static_cast<int16_t>(error); }

// As Kafka's brokers write them: an address with a slash before it.
inline groups::Client ClientOf(const Call& call) {
  return {call.header.client_id.value_or(""), "/" + call.origin.peer.substr(0, call.origin.peer.rfind(':'))};
}

// then(CallPtr, ReplyType): with what the coordinator of `group` answers.
template <class ReplyType, class Then>
void AskGroup(CallPtr call, const std::string& group, groups::Request request, Then then) {
  broker::Broker& broker = call->broker;
  call->subject = {"group", group, 0, ""};
  broker.groups.AskGroup(group, std::move(request),
                         [call = std::move(call), then = std::move(then)](groups::Response response) mutable {
                           then(std::move(call), std::get<ReplyType>(std::move(response)));
                         });
}

// For consumer groups and share groups.
template <class Response>
void RespondToHeartbeat(CallPtr call, const groups::ConsumerGroupHeartbeatReply& reply) {
  Response response;
  response.error_code = ToCode(reply.error);
  if (!reply.message.empty()) response.error_message = reply.message;
  if (!reply.member.empty()) response.member_id = reply.member;
  response.member_epoch = reply.epoch;
  response.heartbeat_interval_ms = static_cast<int32_t>(reply.heartbeat_interval.count());
  if (reply.assignment) {
    auto& assignment = response.assignment.emplace();
    for (const auto& topic : *reply.assignment) assignment.topic_partitions.push_back({topic.topic, topic.partitions});
  }
  call->Reply(response);
}

// The assignments would show the names of the topics.
bool MayDescribeTopics(const Call& call, const groups::ConsumerGroupDescribeReply::Group& group);

// About how much an answer takes.
size_t AnswerBytes(const groups::DescribeGroupsReply& reply);
size_t AnswerBytes(const groups::ConsumerGroupDescribeReply& reply);
size_t AnswerBytes(const groups::OffsetFetchReply& reply);
size_t AnswerBytes(const groups::DeleteGroupsReply& reply);
size_t AnswerBytes(const groups::ShareOffsetsReply& reply);
inline size_t AnswerBytes(const groups::FeatureReply& reply) { return reply.bytes; }

template <class ReplyType, class Then>
class GroupsCall : public std::enable_shared_from_this<GroupsCall<ReplyType, Then>> {
 public:
  using Requests = std::vector<std::pair<std::string, groups::Request>>;

  GroupsCall(CallPtr call, Requests requests, Then then)
      : call_(std::move(call)),
        requests_(std::move(requests)),
        replies_(requests_.size()),
        missing_(requests_.size()),
        then_(std::move(then)) {}

  void Start() {
    for (size_t i = 0; i < std::min(kAtOnce, requests_.size()); ++i) AskNext();
  }

 private:
  static constexpr size_t kBytesMax = 64 << 20;  // clients take 100 MB
  static constexpr size_t kAtOnce = 16;

  void AskNext() {
    const size_t i = next_++;
    call_->broker.groups.AskGroup(
        requests_[i].first, std::move(requests_[i].second),
        [self = this->shared_from_this(), i](groups::Response response) { self->Answered(i, std::move(response)); });
  }
  void Answered(size_t i, groups::Response response) {
    const size_t bytes = AnswerBytes(std::get<ReplyType>(response));
    const bool fits = bytes_ + bytes <= kBytesMax;
    if (fits) bytes_ += bytes;
    replies_[i] = std::get<ReplyType>(fits ? std::move(response)
                                           : groups::Failed(response, groups::GroupError::kMessageTooLarge));
    if (next_ < requests_.size()) AskNext();
    if (--missing_ == 0) then_(std::move(call_), std::move(replies_));
  }

  CallPtr call_;
  Requests requests_;
  std::vector<ReplyType> replies_;
  size_t next_ = 0;
  size_t missing_;
  size_t bytes_ = 0;
  Then then_;
};

// The same for several groups, each with a request of its own: then(CallPtr, std::vector<ReplyType>), in their order.
// Groups may be large: those that the answer has no room for are refused. Few are asked at once, so that not all are in
// memory before that shows.
template <class ReplyType, class Then>
void AskGroups(CallPtr call, std::vector<std::pair<std::string, groups::Request>> requests, Then then) {
  if (requests.empty()) return then(std::move(call), {});
  std::make_shared<GroupsCall<ReplyType, Then>>(std::move(call), std::move(requests), std::move(then))->Start();
}

// Adds an error to `answers` for each group that the client lacks the permission for, and returns a request for each
// other one.
template <class Entry, class MakeRequest>
std::vector<std::pair<std::string, groups::Request>> AllowedGroups(const Call& call, Permission permission,
                                                                   const std::vector<std::string>& names,
                                                                   std::vector<Entry>& answers,
                                                                   MakeRequest request_of) {
  std::vector<std::pair<std::string, groups::Request>> requests;
  for (const std::string& group : names) {
    Entry answer;
    answer.group_id = group;
    if (IsDenied(answer, call.access.Check(permission, group))) {
      answers.push_back(std::move(answer));
    } else {
      requests.emplace_back(group, request_of(group));
    }
  }
  return requests;
}

}  // namespace chronik::api
