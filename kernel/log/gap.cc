// SPDX-License-Identifier: Apache-2.0
#include "kernel/log/gap.h"

#include <algorithm>
#include <utility>

#include "kernel/base/invariant.h"
#include "kernel/base/wire.h"

namespace chronik::log {
namespace {

// filler := index:u64le skipped:u32le offset_count:u32le body, all of the gap
void AppendFillers(const Entry& gap, std::vector<Entry>& out) {
  WireWriter body;
  body.Put(gap.meta.index);
  body.Put(gap.meta.skipped);
  body.Put(gap.meta.offset_count);
  body.PutRaw(gap.body);
  Entry filler{gap.meta, -1, Bytes::Copy(body.bytes())};
  filler.meta.EndAt(gap.meta.first_index(), gap.meta.base_offset);
  filler.meta.bytes = static_cast<uint32_t>(filler.body.size());
  for (; filler.meta.index <= gap.meta.index; ++filler.meta.index) out.push_back(filler);
  out.back().meta.offset_count = gap.meta.offset_count;
}

}  // namespace

void ExpandGaps(std::vector<Entry>& entries) {
  if (std::ranges::none_of(entries, &raft::EntryMeta::is_gap, &Entry::meta)) return;
  for (Entry& entry : std::exchange(entries, {}))
    entry.meta.is_gap() ? AppendFillers(entry, entries) : entries.push_back(std::move(entry));
}

Entry GapOf(Entry filler) {
  WireReader in(filler.body);
  filler.meta.index = in.TakeId<LogIndex>();
  filler.meta.skipped = in.Take<uint32_t>();
  filler.meta.offset_count = in.Take<uint32_t>();
  CHRONIK_CHECK(in.ok()) << "the log store returned a filler of " << filler.body.size() << " bytes";
  filler.meta.bytes = static_cast<uint32_t>(in.left());
  filler.body = Bytes::Copy(in.TakeRaw(in.left()));
  return filler;
}

}  // namespace chronik::log
