// SPDX-License-Identifier: Apache-2.0
// The wire format of the messages of rpc_messages.h that carry sizes and rates.
#include <algorithm>

#include "kernel/cluster/rpc_messages.h"

namespace chronik::cluster {
namespace {

// The bound leaves room for sums and percentages.
uint64_t TakeByteCount(WireReader& in) { return std::min(in.TakeVarint(), uint64_t{1} << 56); }

void PutByGroup(WireWriter& out, const std::map<GroupId, uint64_t>& groups) {
  out.PutVarint(groups.size());
  for (const auto& [group, bytes] : groups) {
    out.PutVarint(group.value);
    out.PutVarint(bytes);
  }
}

std::map<GroupId, uint64_t> TakeByGroup(WireReader& in) {
  std::map<GroupId, uint64_t> groups;
  for (uint64_t left = in.TakeVarint(); left > 0 && in.ok(); --left) {
    const GroupId group(in.TakeVarint());
    groups[group] = TakeByteCount(in);
  }
  return groups;
}

}  // namespace

void Write(WireWriter& out, const model::NodeUsage& message) {
  for (const uint64_t bytes : {message.recovery_bytes_per_second, message.disk_bytes, message.used_bytes})
    out.PutVarint(bytes);
  PutByGroup(out, message.largest);
  out.Put(static_cast<uint8_t>(message.evening_out));
  if (!message.traffic) return;
  out.PutVarint(message.traffic->total);
  PutByGroup(out, message.traffic->busiest);
}

void Read(WireReader& in, model::NodeUsage& message) {
  for (uint64_t* bytes : {&message.recovery_bytes_per_second, &message.disk_bytes, &message.used_bytes})
    *bytes = TakeByteCount(in);
  message.largest = TakeByGroup(in);
  message.evening_out = in.Take<uint8_t>() != 0;
  if (in.left() != 0) message.traffic = {TakeByteCount(in), TakeByGroup(in)};
}

void Write(WireWriter& out, const model::StorageUsage& message) {
  out.PutVarint(message.stores.size());
  for (const model::StoreUsage& store : message.stores) {
    out.Put(store.storage_class);
    out.PutVarint(store.room.disk_bytes);
    out.PutVarint(store.room.used_bytes);
    out.Put(static_cast<uint8_t>(store.takes_replicas));
    PutByGroup(out, store.largest);
  }
  PutByGroup(out, message.homeless);
}

void Read(WireReader& in, model::StorageUsage& message) {
  for (uint64_t left = in.TakeVarint(); left > 0 && in.ok(); --left) {
    message.stores.push_back(
        {in.TakeString(in.left()), {TakeByteCount(in), TakeByteCount(in)}, in.Take<uint8_t>() != 0, TakeByGroup(in)});
  }
  message.homeless = TakeByGroup(in);
}

void Write(WireWriter& out, const SizesResponse& message) { PutByGroup(out, message.bytes); }
void Read(WireReader& in, SizesResponse& message) { message.bytes = TakeByGroup(in); }

}  // namespace chronik::cluster
