// SPDX-License-Identifier: Apache-2.0
#include "features/archive/messages.h"

namespace chronik::undelete {
namespace {

template <class Id>
void PutIds(WireWriter& out, const std::set<Id>& ids) {
  out.PutCount(ids.size());
  for (const Id id : ids) out.Put(id);
}

template <class Id>
std::set<Id> TakeIds(WireReader& in) {
  std::set<Id> ids;
  for (size_t left = in.TakeCount(in.left(), sizeof(Id)); left > 0; --left) ids.insert(in.TakeId<Id>());
  return ids;
}

}  // namespace

void Write(WireWriter& out, const Order& message) {
  out.Put(static_cast<uint8_t>(message.kind));
  out.Put(message.topic);
  if (message.kind == Order::Kind::kAbortTransactions) PutIds(out, message.producers);
  if (message.kind == Order::Kind::kFreezeAndArchive) out.Put(message.attempt);
  if (message.kind == Order::Kind::kLastFlush) PutIds(out, message.paused);
  if (message.kind == Order::Kind::kHorizon) out.Put(static_cast<int64_t>(message.horizon.time_since_epoch().count()));
  if (!message.concerns_groups()) return;
  out.PutCount(message.ends.size());
  for (const auto& [partition, end] : message.ends) {
    out.Put(partition);
    out.Put(end);
  }
  PutIds(out, message.finished);
}

void Read(WireReader& in, Order& message) {
  message = {static_cast<Order::Kind>(in.Take<uint8_t>()), in.TakeTopicId()};
  if (message.kind > Order::Kind::kHorizon) in.Fail();
  if (message.kind == Order::Kind::kHorizon) message.horizon = WallTime(std::chrono::milliseconds(in.Take<int64_t>()));
  if (message.kind == Order::Kind::kLastFlush) message.paused = TakeIds<GroupId>(in);
  if (message.kind == Order::Kind::kAbortTransactions) message.producers = TakeIds<ProducerId>(in);
  if (message.kind == Order::Kind::kFreezeAndArchive) {
    message.attempt = in.Take<uint64_t>();
    if (message.attempt == 0 || message.attempt > INT64_MAX) in.Fail();
  }
  if (!message.concerns_groups()) return;
  for (size_t left = in.TakeCount(in.left(), sizeof(Offset)); left > 0; --left) {
    Offset& end = message.ends[in.TakeId<PartitionId>()];
    end = in.TakeId<Offset>();
  }
  message.finished = TakeIds<GroupId>(in);
}

void Write(WireWriter& out, const Reports& message) {
  out.PutCount(message.by_group.size());
  for (const auto& [group, report] : message.by_group) {
    out.Put(group);
    metadata::PutArchivedRange(&out, report.archived);
    out.Put(report.end);
    out.Put(static_cast<uint8_t>(report.done));
    out.Put(report.problem);
  }
  for (const auto& [group, report] : message.by_group) {
    out.Put(static_cast<uint8_t>(report.has_only_copy));
    out.Put(report.origin);
    PutIds(out, report.open_transactions);
  }
  PutGroupOffsets(out, message.offsets);
  if (!message.staying.empty()) PutIds(out, message.staying);
}

void Read(WireReader& in, Reports& message) {
  for (size_t left = in.TakeCount(in.left(), sizeof(GroupId)); left > 0; --left) {
    Report& report = message.by_group[in.TakeId<GroupId>()];
    report = {metadata::TakeArchivedRange(&in), in.TakeId<Offset>(), in.Take<uint8_t>() != 0, in.TakeString(in.left())};
  }
  for (auto& [group, report] : message.by_group) {
    report.has_only_copy = in.Take<uint8_t>() != 0;
    report.origin = in.TakeString(in.left());
    report.open_transactions = TakeIds<ProducerId>(in);
  }
  message.offsets = TakeGroupOffsets(in);
  if (in.left() > 0) message.staying = TakeIds<NodeId>(in);
}

}  // namespace chronik::undelete
