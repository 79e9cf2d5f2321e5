// SPDX-License-Identifier: Apache-2.0
// Goal: no response of a source crashes a broker, or yields an entry that a replica cannot apply or that moves a
// record. Method: the input as a response to Metadata and to Fetch, and as batches with their checksums made right.

#include "features/links/pure/copy.h"
#include "kernel/base/crc32c.h"
#include "kernel/partition/partition_state.h"
#include "kernel/protocol/reader.h"
#include "kernel/records/compaction.h"
#include "plugins/link_kafka/responses.h"

namespace chronik::link_kafka {
namespace {

void TryCopy(const Outcome& outcome) {
  link::Copy copy;
  const link::LocalLog empty{.settings = {.max_decompressed_bytes = 1 << 20, .link = metadata::LinkPhase::kCopying}};
  copy.OnLog(empty, {});
  copy.Next({});
  const auto entries = copy.OnFetched(empty, {{}, 0, Offset(outcome.start), Offset(outcome.end), outcome.batches}, {});
  if (!entries.ok()) return;
  partition::PartitionState state(Offset(0));
  records::OffsetMap keys(4096, {});
  Offset end(0);
  for (const link::Entry& entry : *entries) {
    const Bytes* const bytes = std::get_if<Bytes>(&entry);
    if (bytes == nullptr) continue;
    const records::BatchView batch = *records::BatchView::Parse(*bytes);
    CHRONIK_CHECK(batch.record_count() == 0 || batch.base_offset() == end) << "a batch would move";
    const raft::EntryMeta meta{
        {}, {}, end, static_cast<uint32_t>(batch.last_offset_delta()) + 1, 0, raft::EntryKind::kData};
    CHRONIK_CHECK(state.Apply({meta, -1, *bytes}, {}).ok() && records::AddKeys(batch, INT32_MAX, &keys).ok());
    state.Commit(end = meta.next_offset());
  }
  CHRONIK_CHECK(partition::PartitionState::Decode(state.Encode()).ok()) << "a checkpoint that cannot be read";
}

template <class Response>
Response DecodeOrEmpty(ByteView input) {
  protocol::Reader reader(Bytes::Copy(input));
  Response response;
  return response.Decode(reader, 12).ok() ? response : Response();
}

void Try(ByteView input) {
  Topology::Of(DecodeOrEmpty<protocol::MetadataResponse>(input)).Locate({});
  for (const auto& topic : DecodeOrEmpty<protocol::FetchResponse>(input).responses) {
    for (const auto& data : topic.partitions) TryCopy(OutcomeOf(data, {}, 0));
  }
  Bytes batches = Bytes::Copy(input);
  size_t at = 0;
  while (const auto batch = records::BatchView::Parse(batches.view().subspan(at))) {
    StoreBig<uint32_t>(batches.unsafe_mutable_data() + at + records::kCrcAt, batch->ComputeCrc());
    at += batch->size();
  }
  TryCopy({.start = 0, .end = int64_t{1} << 34, .batches = batches});
}

}  // namespace
}  // namespace chronik::link_kafka

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  chronik::link_kafka::Try({data, size});
  return 0;
}
