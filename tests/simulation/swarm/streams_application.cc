// SPDX-License-Identifier: Apache-2.0
#include "tests/simulation/swarm/streams_application.h"

#include <any>
#include <set>
#include <utility>

#include "tests/simulation/swarm/audit.h"

namespace chronik::sim::swarm {
namespace {

constexpr const char* kApplication = "totals";
constexpr size_t kSubtopologies = 4;  // each has a task for each partition of the plain topic
constexpr size_t kProcesses = 2;
constexpr Duration kStreamsSessionTimeout = 2s;

}  // namespace

// The source topic serves as the changelog, as that of a table may. So tasks have standbys, and no topic is created.
void StreamsApplication::Create() {
  streams::Topology topology;
  for (size_t i = 0; i < kSubtopologies; ++i)
    topology.subtopologies.push_back(streams::Reading(std::to_string(i), {kPlainTopic}, kPlainTopic));
  for (size_t i = 0; i < kThreads; ++i)
    threads_.push_back({{kApplication, "thread-" + std::to_string(i), std::to_string(i % kProcesses), topology}});
}

std::optional<streams::HeartbeatResponse> StreamsApplication::Send(streams::HeartbeatRequest request) {
  streams::Heartbeat heartbeat{std::move(request)};
  heartbeat.settings.session_timeout = kStreamsSessionTimeout;
  heartbeat.settings.initial_rebalance_delay = heartbeat.settings.assignment_interval = 100ms;
  heartbeat.settings.standby_replicas = 1;
  const auto response = client_.AskGroup(kApplication, groups::FeatureRequest{streams::kStreamsType, heartbeat});
  const auto* const reply = response ? &std::get<groups::FeatureReply>(*response) : nullptr;
  if (reply == nullptr || reply->error != groups::GroupError::kNone) return std::nullopt;
  return std::any_cast<streams::HeartbeatReply>(reply->body).response;
}

void StreamsApplication::Beat(Thread& thread) {
  const Instant asked = client_.Now();
  const auto response = Send(thread.member.Request());
  thread.member.must_report = true;
  if (!response) return;
  const auto error = static_cast<groups::GroupError>(response->error_code);
  if (error == groups::GroupError::kInvalidRequest || error == groups::GroupError::kGroupIdNotFound)
    world_.cluster.Violate("a stream thread gets a fatal error: " + response->error_message.value_or(""));
  thread.member.OnResponse(*response);
  const streams::TaskSet& active = thread.member.running.active;
  std::erase_if(thread.received, [&active](const auto& task) { return !active.contains(task.first); });
  for (const streams::Task& task : active) {
    const bool is_new = thread.received.emplace(task, client_.Now()).second;
    if (is_new && asked > grants_[task].asked) grants_[task] = {thread.member.id, asked};
  }
}

void StreamsApplication::Commit(const Thread& thread, const streams::Task& task) {
  const Grant latest = grants_.at(task);
  const auto response = client_.AskGroup(kApplication, thread.member.Commit(kPlainTopic, task.partition, 0));
  if (!response || std::get<groups::OffsetCommitReply>(*response).partitions.front().error != groups::GroupError::kNone)
    return;
  if (latest.member != thread.member.id && latest.asked > thread.received.at(task))
    world_.cluster.Violate(thread.member.id + " commits for a task that has gone to " + latest.member);
}

void StreamsApplication::Leave(Thread& thread) {
  streams::HeartbeatRequest request = thread.member.Request();
  request.member_epoch = -1;
  request.topology.reset();
  thread.member.Restart();
  thread.received.clear();
  Send(std::move(request));
}

void StreamsApplication::Work(size_t index) {
  Thread& thread = threads_[index];
  Random& random = world_.random();
  if (random.OneIn(25)) client_.Sleep(random.Between(0s, 2 * kStreamsSessionTimeout));
  if (!thread.received.empty()) Commit(thread, thread.received.begin()->first);
  random.OneIn(25) ? Leave(thread) : Beat(thread);
}

bool StreamsApplication::RunsAllTasks() const {
  std::multiset<streams::Task> active;
  std::set<std::pair<std::string, streams::Task>> held;
  for (const Thread& thread : threads_) {
    const streams::Tasks& running = thread.member.running;
    active.insert(running.active.begin(), running.active.end());
    for (const streams::Task& task : running.active) held.emplace(thread.member.process, task);
    for (const streams::Task& task : running.standby) held.emplace(thread.member.process, task);
  }
  const size_t tasks = kSubtopologies * world_.cluster.NewestImage()->FindTopic(kPlainTopic)->partitions.size();
  return active.size() == tasks && streams::TaskSet(active.begin(), active.end()).size() == tasks &&
         held.size() == kProcesses * tasks;
}

void StreamsApplication::Audit() {
  client_.Await("the streams group does not run each task once, with a standby", [this] {
    for (Thread& thread : threads_) Beat(thread);
    return RunsAllTasks();
  });
  client_.Await("the streams group is not deleted", [this] {
    for (Thread& thread : threads_) Leave(thread);
    const auto response = client_.AskGroup(kApplication, groups::DeleteGroups{{kApplication}});
    return response &&
           std::get<groups::DeleteGroupsReply>(*response).groups.front().error == groups::GroupError::kGroupIdNotFound;
  });
}

}  // namespace chronik::sim::swarm
