// SPDX-License-Identifier: Apache-2.0
// How groups come, move to another lane, and go.
#include <algorithm>
#include <cerrno>
#include <cstring>
#include <optional>
#include <utility>

#include "plugins/log_wal/own_operations.h"
#include "plugins/log_wal/parallel_loop.h"
#include "plugins/log_wal/store.h"

namespace chronik_log_wal {
namespace {

Lane::Operation OperationOf(GroupPtr group, Record record) {
  Lane::Operation operation;
  operation.group = std::move(group);
  operation.record = std::move(record);
  return operation;
}

Record Departure(const Group& group, const Group::Leave& leave) {
  Record record;
  record.type = RecordType::kLeave;
  record.group = group.id;
  record.residence = leave.residence;
  return record;
}

}  // namespace

GroupPtr Store::Find(uint64_t id) {
  const std::scoped_lock lock(groups_mutex_);
  const auto found = groups_.find(id);
  return found == groups_.end() ? nullptr : found->second;
}

GroupPtr Store::FindOrAdd(uint64_t id) {
  const std::scoped_lock lock(groups_mutex_);
  GroupPtr& group = groups_[id];
  if (!group) {
    GroupState state;
    state.birth = NextNumber();
    state.incarnation = state.birth;
    state.residence = state.birth;
    group = std::make_shared<Group>(id, state, group_directory(id, state.birth));
  }
  return group;
}

std::map<uint64_t, GroupState> Store::StatesOfLane(uint32_t lane) {
  std::map<uint64_t, GroupState> out;
  const std::scoped_lock lock(groups_mutex_);
  for (const auto& [id, group] : groups_) {
    // Lane and state under one lock: a group that moves away in between must not be vouched for by both lanes.
    const std::scoped_lock group_lock(group->mutex);
    if (group->exists && group->state.lane == lane) out.emplace(id, group->state);
  }
  return out;
}

void Store::ListGroups(std::vector<uint64_t>* ids) {
  const std::scoped_lock lock(groups_mutex_);
  for (const auto& [id, group] : groups_) {
    const std::scoped_lock group_lock(group->mutex);
    if (group->exists) ids->push_back(id);
  }
  std::sort(ids->begin(), ids->end());
}

Failure Store::OpenGroup(uint64_t id, uint32_t host_lane, bool create, chr_log_group** out, chr_log_bounds* bounds) {
  if (fatal()) return {CHR_E_FATAL, "an earlier write failed permanently", 0};
  if (id == 0 || host_lane >= kLanesMax)
    return {CHR_E_INVALID, "group ids start at 1, lanes end at " + std::to_string(kLanesMax - 1), 0};
  const uint32_t lane_id = lanes_.IdFor(host_lane);
  GroupPtr group = create ? FindOrAdd(id) : Find(id);
  if (!group) return {CHR_E_NOT_FOUND, "there is no group " + std::to_string(id), 0};
  Failure why;
  Lane* const lane = lanes_.Get(lane_id, &why);
  if (lane == nullptr) return why;
  bool moves = false;
  {
    const std::scoped_lock lock(group->mutex);
    if (group->end != Group::End::kNone) return {CHR_E_BUSY, "group " + std::to_string(id) + " is being destroyed", 0};
    if (group->open) return {CHR_E_EXISTS, "group " + std::to_string(id) + " is open", 0};
    if (!group->damage.empty()) return {CHR_E_CORRUPT, group->damage, 0};
    group->open = true;
    moves = group->exists && group->state.lane != lane_id;
    if (!group->exists) group->state.lane = lane_id;
    group->failed.store(false);
  }
  // One of an earlier move that failed here comes first: each lane it was on has to hear that the group left.
  Failure moved = RecordLeave(group);
  if (moved.ok() && moves) moved = MoveGroup(group, *lane, lane_id);
  if (moved.ok()) moved = RecordLeave(group);
  const std::scoped_lock lock(group->mutex);
  if (!moved.ok()) {
    group->open = false;
    return moved;
  }
  group->ResetSubmitted();
  group->FillBounds(bounds);
  if (std::exchange(group->lost_entries, false) && bounds->struct_size >= sizeof *bounds) {
    bounds->fault_lo = bounds->first_index;
    bounds->fault_hi = bounds->last_index + 1;
  }
  auto handle = std::make_unique<chr_log_group>(chr_log_group{group, host_lane});
  *out = handle.get();
  const std::scoped_lock handles_lock(handles_mutex_);
  handles_.emplace(*out, std::move(handle));
  return {};
}

// A file that keeps the row only makes the replica ask again after the next start.
void Store::ForgetDropped(uint64_t group) {
  for (DroppedCommits* const list : {&dropped_commits_, &lost_deferred_}) {
    if (list->Forget(group)) PostBlocking([list] { (void)list->Save(); });
  }
}

chr_status Store::CommitAndWait(Lane& lane, const GroupPtr& group, Record record, bool seals) {
  OwnOperations own;
  Lane::Operation operation = OperationOf(group, std::move(record));
  operation.seals = seals;
  own.Submit(lane, std::move(operation));
  return own.Await().front();
}

Record Store::ArrivalOn(Group& group, uint32_t lane, Group::Leave* leave) {
  Record arrive;
  arrive.type = RecordType::kState;
  arrive.group = group.id;
  const std::scoped_lock lock(group.mutex);
  *leave = {group.state.lane, group.state.residence};
  arrive.state = group.state;
  arrive.state.lane = lane;
  arrive.state.residence = NextNumber();
  return arrive;
}

// Moves the groups of lanes beyond Options::journals, with the steps of MoveGroup but all together. If the disk is too
// full for that, the store keeps its lanes for this run: the groups have to open, so that some can be deleted.
void Store::MergeLanes() {
  std::vector<GroupPtr> movers;
  uint32_t found = 0;
  for (const auto& [id, group] : groups_) {
    found = std::max(found, group->state.lane + 1);
    if (group->state.lane >= options_.journals && group->damage.empty()) movers.push_back(group);
  }
  std::ranges::sort(movers, {}, &Group::id);
  const auto target = [&](size_t i) { return lanes_.IdFor(movers[i]->state.lane); };
  const auto prepare = [&](size_t i) { return lanes_.Get(target(i)) == nullptr ? ENOSPC : FlushGroup(movers[i]); };
  if (const int error = ParallelLoop(movers.size(), options_.flush_threads, [] { return true; }, prepare)) {
    (void)FlushFailed(error, groups_directory());
    host_.Log(CHR_LOG_WARN, "the store keeps its " + std::to_string(found) + " journals until the next start");
    return lanes_.SetJournals(found);
  }
  std::vector<Group::Leave> leaves(movers.size());
  OwnOperations arrivals;
  for (size_t i = 0; i < movers.size(); ++i)
    arrivals.Submit(*lanes_.Get(target(i)), OperationOf(movers[i], ArrivalOn(*movers[i], target(i), &leaves[i])));
  const std::vector<chr_status> arrived = arrivals.Await();
  OwnOperations departures;
  std::vector<size_t> moved;
  for (size_t i = 0; i < movers.size(); ++i) {
    if (arrived[i] < 0) continue;  // OpenGroup tries again
    moved.push_back(i);
    departures.Submit(*lanes_.Get(leaves[i].lane), OperationOf(movers[i], Departure(*movers[i], leaves[i])));
  }
  const std::vector<chr_status> left = departures.Await();
  for (size_t i = 0; i < moved.size(); ++i) {
    const std::scoped_lock lock(movers[moved[i]]->mutex);
    if (left[i] < 0) movers[moved[i]]->unrecorded_leave = leaves[moved[i]];
  }
}

// Journal files of different lanes are dropped in any order. So nothing that the old lane's journal says of the group
// may be needed from here on, and nothing it still says may be believed: first everything goes to segments, then the
// new lane says so, then the old one that it is out of it.
Failure Store::MoveGroup(const GroupPtr& group, Lane& to, uint32_t lane_id) {
  const std::string what = "group " + std::to_string(group->id) + " cannot move to lane " + std::to_string(lane_id);
  if (const int error = FlushGroup(group)) {
    (void)FlushFailed(error, group->directory);
    const chr_status status = IsShortage(error) ? CHR_E_NO_SPACE : error == EBADMSG ? CHR_E_CORRUPT : CHR_E_IO;
    return {status,
            what + ": " + group->directory + ": " + std::strerror(error) + (IsFull(error) ? kFewerJournalsAdvice : ""),
            error};
  }
  Group::Leave leave{};
  Record arrive = ArrivalOn(*group, lane_id, &leave);
  // The group's own lane changes when the record is applied, no sooner: until then the old lane vouches for the group.
  if (const chr_status status = CommitAndWait(to, group, std::move(arrive)); status < 0)
    return {status, what + (status == CHR_E_NO_SPACE ? kFewerJournalsAdvice : ""), 0};
  const std::scoped_lock lock(group->mutex);
  group->unrecorded_leave = leave;
  return {};
}

Failure Store::RecordLeave(const GroupPtr& group) {
  std::optional<Group::Leave> leave;
  {
    const std::scoped_lock lock(group->mutex);
    leave = group->unrecorded_leave;
  }
  if (!leave) return {};
  const std::string what =
      "lane " + std::to_string(leave->lane) + " cannot record that group " + std::to_string(group->id) + " left";
  Failure why;
  Lane* const lane = lanes_.Get(leave->lane, &why);
  if (lane == nullptr) return {why.status, what + ": " + why.message, 0};
  if (const chr_status status = CommitAndWait(*lane, group, Departure(*group, *leave)); status < 0) {
    group->failed.store(false);
    return {status, what, 0};
  }
  const std::scoped_lock lock(group->mutex);
  group->unrecorded_leave.reset();
  return {};
}

void Store::CloseGroup(chr_log_group* handle) {
  {
    const std::scoped_lock lock(handle->group->mutex);
    handle->group->open = false;
  }
  const std::scoped_lock handles_lock(handles_mutex_);
  handles_.erase(handle);
}

Failure Store::DestroyGroup(uint64_t id, chr_done done) {
  if (fatal()) return {CHR_E_FATAL, "an earlier write failed permanently", 0};
  const GroupPtr group = Find(id);
  if (!group) return {};
  uint32_t lane_id = 0;
  {
    const std::scoped_lock lock(group->mutex);
    if (group->open) return {CHR_E_INVALID, "group " + std::to_string(id) + " is open", 0};
    if (group->end != Group::End::kNone) return {CHR_E_BUSY, "group " + std::to_string(id) + " is being destroyed", 0};
    group->end = Group::End::kDestroying;
    lane_id = group->state.lane;
  }
  group->failed.store(false);
  Failure ready;
  Lane* const lane = lanes_.Get(lane_id, &ready);
  // Its old lane would bring the group back if the file with the record below were dropped first.
  if (ready.ok()) ready = RecordLeave(group);
  if (!ready.ok()) {
    const std::scoped_lock lock(group->mutex);
    group->end = Group::End::kNone;
    return ready;
  }
  Lane::Operation operation;
  operation.group = group;
  operation.record.type = RecordType::kDestroy;
  operation.record.group = id;
  operation.record.birth = group->state.birth;  // never changes
  operation.done = done;
  group->in_flight.fetch_add(1);
  lane->EnqueueOwn(std::move(operation));
  return {CHR_PENDING, {}, 0};
}

// The log's size depends on what is left of a segment, which only its rows tell: they are read without the lock, and
// once more if compaction has put another segment in its place. If that fails, the log seems smaller than it is, as
// what is too large is deleted.
std::unique_lock<Mutex> Store::LockToApply(Group& group, const Record& record, Cut* cut) {
  std::string path;
  for (;;) {
    std::unique_lock lock(group.mutex);
    const auto [segment, index] = group.CutBy(record);
    if (!segment || segment->path == path) return lock;
    lock.unlock();
    path = segment->path;
    *cut = {record.type == RecordType::kTruncatePrefix ? segment->log_bytes : 0};
    (void)ReadCut(*fs_, *segment, index, cut);
  }
}

// The record is durable. The flusher deletes the files, as it may be writing some.
void Store::Destroyed(const GroupPtr& group) {
  {
    const std::scoped_lock lock(groups_mutex_);
    groups_.erase(group->id);
  }
  int64_t tail_bytes = 0;
  {
    const std::scoped_lock lock(group->mutex);
    group->end = Group::End::kDestroyed;
    tail_bytes = group->DropTail();
  }
  AddTailBytes(-tail_bytes);
  const std::scoped_lock lock(flush_mutex_);
  doomed_.push_back(group->directory);
  flush_wake_.notify_one();
}

}  // namespace chronik_log_wal
