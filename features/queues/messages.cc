// SPDX-License-Identifier: Apache-2.0
#include "features/queues/messages.h"

namespace chronik::queues {

void Write(WireWriter& out, const OrdersRequest& message) {
  out.Put(message.group);
  out.PutCount(message.orders.size());
  for (const auto& [partition, order] : message.orders) {
    out.Put(partition);
    out.Put(static_cast<uint8_t>(order.kind));
    out.Put(order.epoch);
    out.Put(order.start);
    out.Put(order.timestamp);
    out.Put(order.leader_epoch);
  }
}

void Read(WireReader& in, OrdersRequest& message) {
  message.group = in.TakeString(in.left());
  message.orders.resize(in.TakeCount(in.left(), 3 * sizeof(uint64_t)));
  for (auto& [partition, order] : message.orders) {
    partition = in.TakeId<GroupId>();
    order = {static_cast<share::Order::Kind>(in.Take<uint8_t>()), in.Take<uint64_t>(), in.TakeId<Offset>(),
             in.Take<int64_t>(), in.Take<int32_t>()};
    if (order.kind > share::Order::Kind::kJoin) in.Fail();
  }
}

void Write(WireWriter& out, const OrdersResponse& message) {
  out.PutCount(message.reports.size());
  for (const share::Report& report : message.reports) {
    out.Put(report.error ? ErrorCodeName(report.error->code) : "");
    if (report.error) out.Put(report.error->message);
    out.Put(report.start);
    out.Put(report.leader_epoch);
    for (const uint64_t count : {report.lag, report.locks, report.redelivered, report.given_up}) out.PutVarint(count);
  }
  for (const share::Report& report : message.reports) out.Put(static_cast<uint8_t>(report.exhausted));
}

void Read(WireReader& in, OrdersResponse& message) {
  message.reports.resize(in.TakeCount(in.left(), 2 * sizeof(uint64_t)));
  for (share::Report& report : message.reports) {
    if (const std::string code = in.TakeString(in.left()); !code.empty())
      report.error = Error{ErrorCodeNamed(code), in.TakeString(in.left())};
    report.start = in.TakeId<Offset>();
    report.leader_epoch = in.Take<int32_t>();
    for (uint64_t* count : {&report.lag, &report.locks, &report.redelivered, &report.given_up})
      *count = in.TakeVarint();
  }
  for (share::Report& report : message.reports) report.exhausted = in.Take<uint8_t>() != 0;
}

void Write(WireWriter& out, const LettersRequest& message) {
  out.Put(message.partition);
  out.PutRaw(message.batch);
}

void Read(WireReader& in, LettersRequest& message) {
  message.partition = in.TakeId<GroupId>();
  message.batch = Bytes::Copy(in.TakeRaw(in.left()));
}

void Write(WireWriter& out, const HeldRequest& message) { out.Put(message.group); }

void Read(WireReader& in, HeldRequest& message) { message.group = in.TakeString(in.left()); }

void Write(WireWriter& out, const HeldResponse& message) {
  out.Put(static_cast<uint8_t>(message.complete));
  out.PutCount(message.rows.size());
  for (const auto& [topic, partition, member, held] : message.rows) {
    out.Put(topic);
    out.Put(partition);
    out.Put(member);
    out.Put(held.range.first);
    out.Put(held.range.end);
    out.Put(held.range.deliveries);
    out.Put(static_cast<uint8_t>(held.why));
    out.Put(int64_t{held.remaining.count()});
  }
  if (message.blockers.empty()) return;
  out.PutCount(message.blockers.size());
  for (const auto& [topic, partition, blocker] : message.blockers) {
    out.Put(topic);
    out.Put(partition);
    out.Put(blocker.offset);
    out.Put(blocker.waiting);
    out.Put(blocker.window);
  }
}

void Read(WireReader& in, HeldResponse& message) {
  message.complete = in.Take<uint8_t>() != 0;
  message.rows.resize(in.TakeCount(HeldResponse::kRowsMax, 3 * sizeof(int64_t)));
  for (auto& [topic, partition, member, held] : message.rows) {
    topic = in.TakeString(in.left());
    partition = in.Take<int32_t>();
    member = in.TakeString(in.left());
    held.range = {in.TakeId<Offset>(), in.TakeId<Offset>(), in.Take<uint8_t>()};
    held.why = static_cast<share::Held::Why>(in.Take<uint8_t>());
    held.remaining = Duration(in.Take<int64_t>());
    if (held.why > share::Held::Why::kDead || held.range.end <= held.range.first) in.Fail();
  }
  if (in.left() == 0) return;
  message.blockers.resize(in.TakeCount(HeldResponse::kRowsMax, 3 * sizeof(int64_t)));
  if (message.blockers.empty()) in.Fail();
  for (auto& [topic, partition, blocker] : message.blockers) {
    topic = in.TakeString(in.left());
    partition = in.Take<int32_t>();
    blocker = {in.TakeId<Offset>(), in.Take<int64_t>(), in.Take<int64_t>()};
  }
}

}  // namespace chronik::queues
