// SPDX-License-Identifier: Apache-2.0
// The wire format of the messages of rpc_messages.h with which nodes get round one that is half broken.
#include <algorithm>
#include <chrono>

#include "kernel/cluster/rpc_messages.h"

namespace chronik::cluster {
namespace {

constexpr size_t kSenderTextBytesMax = 64 << 10;
constexpr size_t kClassNameBytesMax = 255;
// These bounds keep sums and multiples of what a peer says in range.
constexpr uint64_t kWriteMicrosecondsMax = uint64_t{1} << 40;
constexpr int64_t kClockMillisecondsMax = int64_t{1} << 43;

}  // namespace

void Write(WireWriter& out, const model::Vitals& message) {
  out.Put(int64_t{message.clock.time_since_epoch().count()});
  out.PutVarint(message.metadata_version);
  out.PutVarint(message.write_times.size());
  for (const auto& [storage_class, time] : message.write_times) {
    out.Put(storage_class);
    out.PutVarint(static_cast<uint64_t>(std::chrono::duration_cast<std::chrono::microseconds>(time).count()));
  }
}

// Later releases may append fields.
void Read(WireReader& in, model::Vitals& message) {
  message.clock =
      WallTime(std::chrono::milliseconds(std::clamp<int64_t>(in.Take<int64_t>(), 0, kClockMillisecondsMax)));
  message.metadata_version = in.TakeVarint();
  for (uint64_t left = in.TakeVarint(); left > 0 && in.ok(); --left) {
    Duration& time = message.write_times[in.TakeString(kClassNameBytesMax)];
    time = std::chrono::microseconds(std::min(in.TakeVarint(), kWriteMicrosecondsMax));
  }
  in.TakeRaw(in.left());
}

void Write(WireWriter& out, const model::StrayBatch& message) {
  out.Put(message.partition.topic);
  out.Put(message.partition.partition);
  out.Put(message.partition.group);
  out.Put(static_cast<uint8_t>(message.zstd_allowed));
  out.Put(static_cast<uint8_t>(message.sender.has_value()));
  if (message.sender) {
    out.Put(message.sender->peer);
    out.Put(message.sender->principal);
    out.Put(message.sender->client_id);
  }
  out.Put(static_cast<uint8_t>(message.appended.has_value()));
  if (message.appended) {
    out.Put(message.appended->offset);
    out.Put(message.appended->leader_epoch);
  }
  out.PutRaw(message.records);
}

void Read(WireReader& in, model::StrayBatch& message) {
  message.partition = {in.TakeTopicId(), in.TakeId<PartitionId>(), in.TakeId<GroupId>()};
  message.zstd_allowed = in.Take<uint8_t>() != 0;
  if (in.Take<uint8_t>() != 0) {
    message.sender = {in.TakeString(kSenderTextBytesMax), in.TakeString(kSenderTextBytesMax),
                      in.TakeString(kSenderTextBytesMax)};
  }
  if (in.Take<uint8_t>() != 0) message.appended = {in.TakeId<Offset>(), in.Take<int32_t>()};
  message.records = Bytes::Copy(in.TakeRaw(in.left()));
}

}  // namespace chronik::cluster
