// SPDX-License-Identifier: Apache-2.0
// The plugin's face: descriptor, options, and the C table over Store. No exception leaves this file.

#include <chronik/log_store.h>

#include <cstdio>
#include <cstring>
#include <exception>
#include <memory>
#include <new>
#include <system_error>

#include "plugins/log_wal/locked_mapping.h"
#include "plugins/log_wal/store.h"

namespace chronik_log_wal {
namespace {

constexpr uint64_t kBallastBytes = 4 << 20;
constexpr uint32_t kCapabilities = CHR_LOG_CAP_DURABLE | CHR_LOG_CAP_REWRITE | CHR_LOG_CAP_HINTS | CHR_LOG_CAP_GAPS |
                                   CHR_LOG_CAP_DEFER | CHR_LOG_CAP_JOIN;

struct Instance {
  explicit Instance(const chr_host* host) : view(host) {}
  HostView view;
  std::unique_ptr<Store> store;
};

chr_status Fail(chr_error* err, const Failure& failure) {
  if (err != nullptr && err->struct_size >= sizeof(chr_error)) {
    err->code = failure.status;
    err->os_errno = failure.os_errno;
    err->flags = 0;
    std::snprintf(err->message, sizeof err->message, "%s", failure.message.c_str());
  }
  return failure.status;
}

template <class F>
chr_status Guard(chr_error* err, F&& body) noexcept {
  try {
    return body();
  } catch (const std::bad_alloc&) {
    return Fail(err, {CHR_E_NO_MEMORY, "out of memory", 0});
  } catch (const std::system_error& e) {
    return Fail(err, {CHR_E_IO, e.what(), e.code().value()});
  } catch (const std::exception& e) {
    return Fail(err, {CHR_E_INTERNAL, e.what(), 0});
  } catch (...) {
    return Fail(err, {CHR_E_INTERNAL, "unknown exception", 0});
  }
}

Store& Of(void* self) { return *static_cast<Instance*>(self)->store; }

const chr_option kOptions[] = {
    {"journals", "int", "2", "1..256",
     "Journals that the shards share, each with a thread that writes and syncs. Every one adds to the disk's "
     "operations. "
     "Raise it for a local NVMe disk, to about one for each 250 MB/s that it is to take.",
     0},
    {"journal_file_size", "bytes", "64MiB", "1MiB..1GiB",
     "Size of one journal file; each journal has a few. Larger files mean fewer segment syncs and a longer recovery. "
     "With "
     "more than 8 journals, files start small and reach this size as their journal is written to.",
     0},
    {"segment_size", "bytes", "128MiB", "1MiB..8GiB",
     "Size at which a partition's segment file is closed and a new one begun, unless segment.bytes is smaller.", 0},
    {"erase_delay", "duration", "5m", "1s..24h",
     "The time within which deleted records leave all files, whatever has deleted them. While records are deleted, the "
     "journal's files are replaced twice in this time, which syncs every partition that was written.",
     0},
    {"sync", "enum:always,interval", "always", nullptr,
     "always: an operation completes after fdatasync. interval: after the write; a power cut loses up to "
     "sync_interval. In a cluster a broker that lost power then has to join anew, with its data directory moved aside.",
     0},
    {"sync_interval", "duration", "100ms", "1ms..60s",
     "How long written data may wait for fdatasync, in a topic with durability=replicated or with sync = \"interval\".",
     0},
    {"max_inflight", "bytes", "64MiB", "1MiB..4GiB", "Bytes a lane takes before it pushes back.", 0},
    {"tail_memory", "bytes", "32MiB", "1MiB..16GiB",
     "Bytes of recent entries kept in memory before they are written to segments ahead of time. At four times as much, "
     "producers wait for that. Capped at an eighth of the store's share of the memory budget.",
     0},
    {"bulk_size", "bytes", "256KiB", "1KiB..4GiB",
     "A partition that appends this much in one commit is written once, to its segment, instead of to the journal too. "
     "Each such partition costs the commit one more fdatasync. Needs sync = \"always\".",
     0},
    {"bulk_io", "enum:auto,direct,cached", "auto", nullptr,
     "direct: bulk appends bypass the page cache, which takes less CPU. cached: consumers that lag can read them from "
     "the page cache instead of the disk. auto: cached on leaders; on followers only for the next two segments "
     "whenever a consumer reads the partition from its files.",
     0},
    {"read_ahead", "bytes", "16MiB", "0..256MiB",
     "Memory for reading one fetch ahead of the consumers that lag, about 1 MiB for each of their partitions. Capped "
     "at a sixteenth of the store's share of the memory budget.",
     0},
    {"flush_threads", "int", "4", "1..64",
     "Threads that write and sync segments while producers are about to wait for them. Otherwise one does.", 0},
};

chr_status Create(const chr_host* host, const char* iface, void** self, chr_error* err) noexcept {
  return Guard(err, [&]() -> chr_status {
    if (std::strcmp(iface, CHR_LOG_STORE_1) != 0)
      return Fail(err, {CHR_E_UNSUPPORTED, std::string("no interface ") + iface, 0});
    auto instance = std::make_unique<Instance>(host);
    if (!instance->view.complete()) return Fail(err, {CHR_E_UNSUPPORTED, "the host lends no tasks or no config", 0});
    const HostView& view = instance->view;
    Options options;
    options.directory = view.DataDir();
    const auto bytes = [&](const char* key, uint64_t fallback) {
      return static_cast<uint64_t>(view.Int(key, static_cast<int64_t>(fallback)));
    };
    options.journals = static_cast<uint32_t>(bytes("journals", 2));
    options.journal_file_bytes = AlignUp(bytes("journal_file_size", options.journal_file_bytes));
    options.segment_bytes = bytes("segment_size", options.segment_bytes);
    options.bulk_bytes = bytes("bulk_size", options.bulk_bytes);
    const std::string bulk_io = view.Text("bulk_io", "auto");
    if (bulk_io != "auto") options.bulk_io = bulk_io == "direct" ? BulkIo::kDirect : BulkIo::kCached;
    options.inflight_bytes_max = bytes("max_inflight", options.inflight_bytes_max);
    // The other half of the budget is for journal buffers, reading ahead and the groups' own state.
    const uint64_t affordable = std::max<uint64_t>(view.BudgetBytes() / 2 / kTailLimitFactor, 1 << 20);
    options.tail_bytes_max = std::min(bytes("tail_memory", options.tail_bytes_max), affordable);
    options.tail_bytes_limit = kTailLimitFactor * options.tail_bytes_max;
    options.read_ahead_bytes = std::min(bytes("read_ahead", options.read_ahead_bytes), view.BudgetBytes() / 16);
    options.recovery_bytes_max = view.BudgetBytes() / 2;
    // Linux takes about 4 KiB for the two inodes.
    options.unsynced_segments_open_max = view.BudgetBytes() / (32 << 10);
    options.ballast_bytes = kBallastBytes;
    options.flush_threads = bytes("flush_threads", options.flush_threads);
    options.sync_always = view.Text("sync", "always") == "always";
    options.sync_interval_ns = bytes("sync_interval", 100'000'000);
    options.erase_delay_ns = bytes("erase_delay", options.erase_delay_ns);
    instance->store = std::make_unique<Store>(view, MakePosixFileSystem(), options);
    *self = instance.release();
    return CHR_OK;
  });
}

chr_status Start(void* self, const void* sink, chr_done, chr_error* err) noexcept {
  return Guard(err, [&] {
    const Failure started = Of(self).Start(static_cast<const chr_log_sink*>(sink));
    return started.ok() ? CHR_OK : Fail(err, started);
  });
}

chr_status Stop(void* self, uint64_t, chr_done) noexcept {
  return Guard(nullptr, [&] {
    Of(self).Stop();
    return CHR_OK;
  });
}

void Destroy(void* self) noexcept {
  (void)Guard(nullptr, [&] {
    delete static_cast<Instance*>(self);
    return CHR_OK;
  });
}

chr_status Caps(void*, chr_log_caps* out) noexcept {
  const chr_log_caps full{out->struct_size,    kCapabilities, kEntryBytesMax, 64ull << 20,
                          kCheckpointBytesMax, 1u << 20,      kLanesMax,      0};
  std::memcpy(out, &full, std::min<size_t>(out->struct_size, sizeof full));
  return CHR_OK;
}

chr_status ListGroups(void* self, void (*each)(void*, uint64_t) noexcept, void* ctx, chr_error* err) noexcept {
  return Guard(err, [&] {
    std::vector<uint64_t> ids;
    Of(self).ListGroups(&ids);
    for (const uint64_t id : ids) each(ctx, id);
    return CHR_OK;
  });
}

chr_status OpenGroup(void* self, uint64_t id, uint32_t lane, int32_t create, chr_log_group** group,
                     chr_log_bounds* bounds, chr_error* err) noexcept {
  return Guard(err, [&] {
    const Failure opened = Of(self).OpenGroup(id, lane, create != 0, group, bounds);
    return opened.ok() ? CHR_OK : Fail(err, opened);
  });
}

void CloseGroup(void* self, chr_log_group* group) noexcept { Of(self).CloseGroup(group); }

chr_status DestroyGroup(void* self, uint64_t id, chr_done done) noexcept {
  return Guard(nullptr, [&] { return Of(self).DestroyGroup(id, done).status; });
}

chr_status Submit(void* self, uint32_t lane, const chr_log_op* ops, size_t count, size_t* accepted) noexcept {
  return Guard(nullptr, [&] { return Of(self).Submit(lane, ops, count, accepted); });
}

chr_status Bounds(void* self, chr_log_group* handle, chr_log_bounds* out) noexcept {
  if (Of(self).fatal()) return CHR_E_FATAL;
  const std::scoped_lock lock(handle->group->mutex);
  handle->group->FillBounds(out);
  return CHR_OK;
}

chr_status Terms(void* self, chr_log_group* handle, chr_log_term* out, size_t cap, size_t* count) noexcept {
  if (Of(self).fatal()) return CHR_E_FATAL;
  const std::scoped_lock lock(handle->group->mutex);
  const auto& terms = handle->group->terms;
  *count = terms.size();
  std::copy_n(terms.begin(), std::min(cap, terms.size()), out);
  return CHR_OK;
}

chr_status Read(void* self, chr_log_group* group, const chr_log_read* what, chr_log_slice* out) noexcept {
  return Guard(nullptr, [&] { return Of(self).Read(group, *what, out); });
}

chr_status Checkpoint(void* self, chr_log_group* group, chr_buf* out, chr_error* err) noexcept {
  return Guard(err, [&] {
    const Failure read = Of(self).Checkpoint(group, out);
    return read.ok() ? CHR_OK : Fail(err, read);
  });
}

chr_status Stats(void* self, chr_log_stats* out) noexcept {
  return Guard(nullptr, [&] {
    Of(self).Stats(out);
    return CHR_OK;
  });
}

chr_status Rewritable(void* self, chr_log_group* group, uint64_t* end_index) noexcept {
  if (Of(self).fatal()) return CHR_E_FATAL;
  *end_index = Of(self).Rewritable(group);
  return CHR_OK;
}

chr_status Rewrite(void* self, chr_log_group* group, const chr_log_entry* entries, size_t count,
                   chr_done done) noexcept {
  return Guard(nullptr, [&] { return Of(self).Rewrite(group, entries, count, done); });
}

chr_status Locate(void*, const chr_buf* payload, chr_log_location* out) noexcept {
  return LocateMapped(*payload, out) ? CHR_OK : CHR_E_NOT_FOUND;
}

void SetPolicy(void* /*self*/, chr_log_group* group, const chr_log_policy* policy) noexcept {
  (void)Guard(nullptr, [&] {
    Store::SetPolicy(group, *policy);
    return CHR_OK;
  });
}

chr_status DiskBytes(void* self, chr_log_group* handle, uint64_t* out) noexcept {
  if (Of(self).fatal()) return CHR_E_FATAL;
  const std::scoped_lock lock(handle->group->mutex);
  *out = handle->group->disk_bytes();
  return CHR_OK;
}

chr_status Dropped(void* self, chr_log_group* handle, uint64_t* term, uint64_t* index) noexcept {
  const auto last = Of(self).dropped_commits().Find(handle->group->id);
  if (!last) return CHR_E_NOT_FOUND;
  *term = last->term;
  *index = last->index;
  return CHR_OK;
}

void ForgetDropped(void* self, chr_log_group* handle) noexcept {
  (void)Guard(nullptr, [&] {
    Of(self).ForgetDropped(handle->group->id);
    return CHR_OK;
  });
}

int32_t KeptDeferred(void* self, chr_log_group* handle) noexcept {
  return Of(self).lost_deferred().Find(handle->group->id) ? 0 : 1;
}

const chr_log_store kTable{sizeof(chr_log_store),
                           0,
                           &Caps,
                           &ListGroups,
                           &OpenGroup,
                           &CloseGroup,
                           &DestroyGroup,
                           &Submit,
                           &Bounds,
                           &Terms,
                           &Read,
                           &Checkpoint,
                           &Stats,
                           &Rewritable,
                           &Rewrite,
                           nullptr,  // set_cluster_version: every supported cluster version reads the one format
                           &Locate,
                           &SetPolicy,
                           &DiskBytes,
                           &Dropped,
                           &ForgetDropped,
                           &KeptDeferred};
const chr_iface kInterfaces[] = {{CHR_LOG_STORE_1, &kTable}};
const chr_plugin kPlugin{sizeof(chr_plugin),
                         CHR_ABI_EPOCH,
                         "chronik.log.wal",
                         CHRONIK_VERSION,
                         "chronik",
                         "Apache-2.0",
                         "",
                         "C++, " __VERSION__,
                         kOptions,
                         sizeof kOptions / sizeof kOptions[0],
                         1,
                         kInterfaces,
                         nullptr,
                         &Create,
                         &Start,
                         &Stop,
                         &Destroy,
                         nullptr,
                         nullptr};

}  // namespace
}  // namespace chronik_log_wal

extern "C" CHR_EXPORT const chr_plugin* chronik_plugin_main_v1(void) noexcept { return &chronik_log_wal::kPlugin; }
