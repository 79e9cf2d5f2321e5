/* SPDX-License-Identifier: Apache-2.0
 * chronik/log_store.h - durable logs of many Raft groups behind one group commit per lane.
 *
 * A *group* is one log: entries with consecutive indexes, the hard state of its Raft replica, and one small checkpoint.
 * A *lane* is one submitting thread of the host (a shard). A group belongs to one lane from open_group to close_group;
 * it may be opened on another lane after a restart.
 *
 * Host guarantees: submit, read, bounds and terms of one lane come from one thread at a time; different lanes overlap.
 *   Entries of an append have consecutive indexes; their terms never decrease; base_offset of each equals the sum of
 *   base_offset and offset_count of its predecessor.
 * Plugin guarantees: no completion from inside a call of the host; completions of one group in submission order; after
 * an operation of a group failed, its later operations in flight fail with CHR_E_CANCELLED (once none is in flight the
 * group takes operations again, on what is there: the host may not know of the failure yet, so none of its operations
 * but for entries that follow others relies on one that has not completed); an operation is atomic:
 * after a crash either all or nothing of it is there. A completed append of a durable store survives power loss. A
 * failed fsync poisons the instance: it calls the host's fatal(), then every operation in flight and every later call
 *   returns CHR_E_FATAL, and nothing is retried (fsync after a failed fsync may lie: Rebello et al., USENIX ATC 2020).
 */
#ifndef CHRONIK_LOG_STORE_H
#define CHRONIK_LOG_STORE_H

#include "plugin.h"

CHR_C_BEGIN

#define CHR_LOG_STORE_1 "chronik.log_store/1"

typedef struct chr_log_group chr_log_group; /* the plugin's own, opaque */

/* Raft's persistent state. vote: node id of the candidate, 0 = none. commit: a hint that may lag. frozen */
typedef struct chr_hard_state {
  uint64_t term;
  uint64_t vote;
  uint64_t commit;
} chr_hard_state;

/* One Raft entry: one Kafka record batch or one internal record. payload = concatenation of bufs. frozen */
typedef struct chr_log_entry {
  uint64_t index; /* first of a log is 1 */
  uint64_t term;
  int64_t base_offset;   /* Kafka offset of the first record; for internal records the next offset to be given */
  int64_t max_timestamp; /* largest record timestamp, ms since 1970; -1 where there is none */
  uint32_t offset_count; /* 0 for internal records */
  uint32_t kind;         /* opaque to the store, kept and returned */
  uint32_t buf_count;
  uint32_t reserved; /* 0, but see CHR_LOG_SPAN */
  const chr_buf* bufs;
} chr_log_entry;

#if CHR_TARGET_MINOR >= 3
/* A *gap* is one entry in the place of a run of entries, all of one term, that log compaction has removed. Its span is
 * their number; an ordinary entry has span 0. It has the index of the LAST of them, the base_offset of the first, the
 * sum of their offset_counts, max_timestamp -1, and a small payload of its own. Only a store with CHR_LOG_CAP_GAPS gets
 * gaps, and only in a cluster that has reached version 4.
 *   append    A gap follows its predecessor with its first index, where a new row of the term table also begins. No
 *             later append replaces a gap or an entry before one.
 *   read      BY_INDEX finds the gap that covers the key. A gap that begins before end_index is returned whole.
 *   truncate  A prefix that would end inside a gap ends before it.
 *   rewrite   A gap replaces all entries that it covers, except those below first_index. A stored gap that a given
 * entry overlaps is shortened. The store may keep a gap as several shorter ones, each with the payload. */
#define CHR_LOG_SPAN(entry) ((entry).reserved)
#define CHR_LOG_FIRST_INDEX(entry) ((entry).index - (CHR_LOG_SPAN(entry) > 0 ? CHR_LOG_SPAN(entry) - 1 : 0))
#endif

/* Opcodes of chr_log_op */
#define CHR_LOG_APPEND 1u /* entries and/or hard state as one unit; entries[0].index <= last drops the old suffix */
#define CHR_LOG_TRUNCATE_PREFIX 2u /* drop entries < index (lazily is fine); index <= last + 1 */
#define CHR_LOG_RESET                                                                                               \
  3u                          /* after a snapshot: drop all, continue at `index` with previous term `term` and next \
                                 Kafka offset `offset` */
#define CHR_LOG_BARRIER 4u    /* completes when everything submitted before it in this lane is durable */
#define CHR_LOG_CHECKPOINT 5u /* replaces the group's checkpoint by `blob` (<= caps.max_checkpoint_bytes) */

#if CHR_TARGET_MINOR >= 2
/* Flags of chr_log_op are hints, which change no result. Only a store with CHR_LOG_CAP_HINTS gets any, and it ignores
 * those that it does not know. */
#define CHR_LOG_HINT_FOLLOWER 1u /* an append of a follower: consumers will probably read another replica */
#define CHR_LOG_HINT_CLIENT 2u   /* an append for a client, though without offsets: it frees no space */
#endif
#if CHR_TARGET_MINOR >= 4
/* This append may complete before it is durable. Only a store with CHR_LOG_CAP_DEFER gets the flag, and only in a
 * cluster that has reached version 5. The append replaces no entry, and changes neither term nor vote. It is durable
 *   - within a time that the store documents, and after stop;
 *   - once a later operation of its group without the flag, a barrier, or a later rewrite has completed.
 * A crash can lose it only together with all later operations of its group. */
#define CHR_LOG_DEFER_SYNC 4u
#endif

/* frozen: passed in arrays. The arrays (ops, entries, bufs, hard_state) are valid during submit only; the bytes that
 * bufs and blob point to stay valid and unchanged until the completion, and longer where the plugin retains their
 * owner. */
typedef struct chr_log_op {
  uint32_t opcode;
  uint32_t flags;       /* 0, or CHR_LOG_HINT_* and CHR_LOG_DEFER_SYNC */
  chr_log_group* group; /* NULL for a barrier */
  uint64_t tag;         /* returned in the completion */
  const chr_log_entry* entries;
  uint64_t entry_count;
  const chr_hard_state* hard_state; /* may be NULL */
  uint64_t index;                   /* TRUNCATE_PREFIX, RESET */
  uint64_t term;                    /* RESET */
  int64_t offset;                   /* RESET */
  chr_buf blob;                     /* CHECKPOINT */
} chr_log_op;

/* frozen: passed in arrays */
typedef struct chr_log_cqe {
  uint64_t tag;
  uint64_t last_index; /* last durable index of the group after this operation; 0 on failure and for a barrier */
  chr_status status;
  uint32_t reserved;
} chr_log_cqe;

/* What to read: entries from the first one that satisfies `by` and `key`, up to but not including index `end_index`. */
#define CHR_LOG_BY_INDEX 0u     /* entry.index == key */
#define CHR_LOG_BY_OFFSET 1u    /* first entry with base_offset + offset_count > key, offset_count > 0 */
#define CHR_LOG_BY_TIMESTAMP 2u /* first entry with offset_count > 0 and max_timestamp >= key */
#define CHR_LOG_BY_MAX_TIMESTAMP                                                      \
  3u /* the first data entry that has the largest max_timestamp of [first, end_index) \
      */
typedef struct chr_log_read {
  uint32_t struct_size;
  uint32_t by;
  int64_t key;
  uint64_t end_index;   /* exclusive; at most last + 1 */
  uint64_t max_bytes;   /* of payload; at least one entry is returned even if it is larger */
  uint32_t max_entries; /* 0 = no limit of its own */
  uint32_t reserved;    /* 0, but see CHR_LOG_JOIN_BYTES_MIN */
  uint64_t tag;         /* for on_read */
} chr_log_read;

#if CHR_TARGET_MINOR >= 4
/* If this is not 0, the store may return consecutive entries of the result as one *joined* entry, which saves the work
 * for each of them. They have one term and one kind; each has offsets and a payload of at least so many bytes, and none
 * is a gap. The joined entry has the index of the LAST of them, the base_offset of the first, the sum of their
 * offset_counts, the largest max_timestamp, and their payloads back to back; CHR_LOG_SPAN is their number. end_index
 * and the limits apply to the entries as they are stored. Only a store with CHR_LOG_CAP_JOIN gets a value other than 0.
 */
#define CHR_LOG_JOIN_BYTES_MIN(read) ((read).reserved)
#endif

/* What a read returned: the entries and their bytes live until owner->release(owner). frozen
 * A caller that keeps one payload longer retains that buf's own owner (never NULL here). */
typedef struct chr_log_slice {
  const chr_log_entry* entries;
  size_t count;
  chr_owner* owner; /* NULL if count == 0 */
} chr_log_slice;

/* The host's side, passed to start(). [any], non-blocking, callable from any thread of the plugin. */
typedef struct chr_log_sink {
  uint32_t struct_size;
  uint32_t reserved;
  void* ctx;
  /* All of one call belong to one lane. `message` explains the failures among them, or is empty. */
  void (*on_complete)(void* ctx, uint32_t lane, const chr_log_cqe* cqes, size_t count, chr_str message) CHR_NX;
  void (*on_writable)(void* ctx, uint32_t lane) CHR_NX; /* after CHR_E_BUSY from submit */
  /* The answer of a pending read; the receiver owns slice.owner's reference. Same errors as read. */
  void (*on_read)(void* ctx, uint32_t lane, uint64_t tag, chr_status status, chr_log_slice slice,
                  chr_str message) CHR_NX;
} chr_log_sink;

typedef struct chr_log_bounds {
  uint32_t struct_size;
  uint32_t reserved;
  uint64_t first_index; /* empty log: last_index == first_index - 1 */
  uint64_t last_index;
  uint64_t prev_term;   /* term of entry first_index - 1; 0 at the beginning */
  uint64_t last_term;   /* == prev_term if empty */
  int64_t first_offset; /* base_offset of first_index (or where it will be) */
  int64_t next_offset;  /* base_offset of the entry that follows last_index */
  chr_hard_state hard_state;
  uint64_t bytes;    /* of the payloads in [first, last], exactly: retention deletes what is too much */
  uint64_t fault_lo; /* a damaged range of indexes [lo, hi) that must be repaired from a peer; lo == 0: none */
  uint64_t fault_hi;
} chr_log_bounds;

/* One row of the term table: `term` begins at `first_index`, which has base offset `first_offset`. frozen */
typedef struct chr_log_term {
  uint64_t term;
  uint64_t first_index;
  int64_t first_offset;
} chr_log_term;

#define CHR_LOG_CAP_DURABLE 1u /* absent: the host demands that the operator allows a volatile store */
#define CHR_LOG_CAP_REWRITE 2u /* rewritable and rewrite are there */
#if CHR_TARGET_MINOR >= 2
#define CHR_LOG_CAP_HINTS 4u /* chr_log_op.flags may have any value */
#endif
#if CHR_TARGET_MINOR >= 3
#define CHR_LOG_CAP_GAPS 8u /* with REWRITE: it takes gaps, and a rewrite that is done survives a crash */
#endif
#if CHR_TARGET_MINOR >= 4
#define CHR_LOG_CAP_DEFER 16u /* with HINTS: it acts on CHR_LOG_DEFER_SYNC */
#define CHR_LOG_CAP_JOIN 32u  /* a read may have CHR_LOG_JOIN_BYTES_MIN */
#endif
typedef struct chr_log_caps {
  uint32_t struct_size;
  uint32_t flags; /* CHR_LOG_CAP_* */
  uint64_t max_entry_bytes;
  uint64_t max_inflight_bytes;   /* per lane; one oversize operation is always admitted when nothing is in flight */
  uint64_t max_checkpoint_bytes; /* at least 16 MiB */
  uint64_t max_groups;
  uint32_t max_lanes;
  uint32_t reserved;
} chr_log_caps;

typedef struct chr_log_stats {
  uint32_t struct_size;
  uint32_t reserved;
  uint64_t groups;
  uint64_t bytes_used;
  uint64_t bytes_free;
  uint64_t inflight_bytes;
  uint64_t appends;
  uint64_t syncs;
  uint64_t sync_ns_total;
  uint64_t sync_ns_max;
} chr_log_stats;

#if CHR_TARGET_MINOR >= 1
/* Where the first byte of a payload is in a file. frozen */
typedef struct chr_log_location {
  int32_t fd;
  uint32_t reserved;
  uint64_t position;
} chr_log_location;
#endif

#if CHR_TARGET_MINOR >= 3
/* How soon a group's deleted data has to leave the disk. In each field 0 leaves that to the store. */
typedef struct chr_log_policy {
  uint32_t struct_size;
  uint32_t reserved;
  uint64_t segment_bytes; /* a store that frees space in units closes a unit at about this size */
  uint64_t segment_ms;    /* or at this age */
  uint64_t erase_ms; /* truncated and rewritten payloads leave all files within this time, or the store's minimum */
} chr_log_policy;
#endif

typedef struct chr_log_store {
  uint32_t struct_size;
  uint32_t reserved;
  /* Valid after create. [control] */
  chr_status (*caps)(void* self, chr_log_caps* out) CHR_NX;
  /* Every group on disk, in ascending order of id. [control] */
  chr_status (*list_groups)(void* self, void (*each)(void* ctx, uint64_t id) CHR_NX, void* ctx, chr_error* err) CHR_NX;
  /* CHR_E_NOT_FOUND without `create`; CHR_E_EXISTS if it is open; CHR_E_CORRUPT if it cannot be opened safely. Must be
   * cheap for a group that is new: thousands may be created in a row. id > 0. [control] */
  chr_status (*open_group)(void* self, uint64_t id, uint32_t lane, int32_t create, chr_log_group** group,
                           chr_log_bounds* bounds, chr_error* err) CHR_NX;
  /* Nothing of the group is in flight. Groups that are open at stop() need not be closed: destroy() frees their
   * handles. [control] */
  void (*close_group)(void* self, chr_log_group* group) CHR_NX;
  /* Deletes a closed group and its data for good; a group that does not exist is fine. [control] OK, PENDING or error
   */
  chr_status (*destroy_group)(void* self, uint64_t id, chr_done done) CHR_NX;
  /* Takes a prefix of the operations, all of the same lane. *accepted < count only with CHR_E_BUSY (wait for
   * on_writable, submit the rest again), CHR_E_INVALID (ops[*accepted] breaks the contract) or CHR_E_FATAL. Otherwise
   * CHR_PENDING. See chr_log_op for what stays valid how long. [io] */
  chr_status (*submit)(void* self, uint32_t lane, const chr_log_op* ops, size_t count, size_t* accepted) CHR_NX;
  /* After the operations that have completed. [io] */
  chr_status (*bounds)(void* self, chr_log_group* group, chr_log_bounds* out) CHR_NX;
  /* The term table of [first, last], ascending; *count is how many rows there are, also if that is more than cap. [io]
   */
  chr_status (*terms)(void* self, chr_log_group* group, chr_log_term* out, size_t cap, size_t* count) CHR_NX;
  /* Completed entries only. CHR_OK: *out is filled in (count 0: nothing matches). CHR_PENDING: on_read will tell.
   * CHR_E_RANGE: an index key below first or above last + 1, an offset below first_offset. CHR_E_CORRUPT: bytes fail
   * their checksum, nothing is returned. [io] */
  chr_status (*read)(void* self, chr_log_group* group, const chr_log_read* what, chr_log_slice* out) CHR_NX;
  /* The newest completed checkpoint; CHR_E_NOT_FOUND if there is none. The caller owns out->owner's reference.
   * [control] */
  chr_status (*checkpoint)(void* self, chr_log_group* group, chr_buf* out, chr_error* err) CHR_NX;
  chr_status (*stats)(void* self, chr_log_stats* out) CHR_NX; /* [any] */
  /* For log compaction. Both are NULL without CHR_LOG_CAP_REWRITE.
   * Entries below *end_index, which goes down by a reset or restart only, can be rewritten now. At most last_index + 1.
   * [io] */
  chr_status (*rewritable)(void* self, chr_log_group* group, uint64_t* end_index) CHR_NX;
  /* Gives entries, in ascending order of index, other payloads and max_timestamps and frees the space of the old ones;
   * all else of an entry must be as it is (CHR_E_INVALID). Entries below first_index by now are passed over. A read
   * that began before may see either; one that begins after `done` sees the new. After a crash each entry is the old or
   * the new one, and it may be the old one even after `done`. A failure leaves each entry old or new. One call a group
   * at a time, beside any submit; none is pending at close_group. The array is valid during the call; the bytes stay
   * valid and unchanged until `done`. [io] OK, PENDING or error */
  chr_status (*rewrite)(void* self, chr_log_group* group, const chr_log_entry* entries, size_t count,
                        chr_done done) CHR_NX;
  /* --- end of 1.0: append below, never reorder --- */
#if CHR_TARGET_MINOR >= 1
  /* The node has stored this cluster version durably, and will not go back to a release that lacks it. Until the first
   * call the version is 1, and the store writes only formats that the previous release of the store reads. Valid after
   * create, before or after start. The version never decreases, and may repeat. May be NULL. [control] */
  void (*set_cluster_version)(void* self, uint32_t version) CHR_NX;
  /* CHR_OK if `payload`, a buf that a read returned, is also in a regular file, so that the host can send it with
   * sendfile; else CHR_E_NOT_FOUND. While the buf's owner is retained, the descriptor stays open and gives exactly the
   * checked bytes of `payload`, without waiting for a disk. That range is never written again, since a socket may
   * refer to its pages after the release. The host does not close or seek the descriptor. May be NULL. [any] */
  chr_status (*locate)(void* self, const chr_buf* payload, chr_log_location* out) CHR_NX;
#endif
#if CHR_TARGET_MINOR >= 3
  /* Holds until the next call or a restart, and changes no result. May be NULL. [io] */
  void (*set_policy)(void* self, chr_log_group* group, const chr_log_policy* policy) CHR_NX;
  /* The disk space that the group takes, with its indexes and with deleted data that is not freed yet; an estimate
   * where groups share files. May be NULL: the host then reports chr_log_bounds.bytes. [io] */
  chr_status (*disk_bytes)(void* self, chr_log_group* group, uint64_t* out) CHR_NX;
#endif
#if CHR_TARGET_MINOR >= 4
  /* CHR_OK if a start has dropped operations of the group that may have completed, because it could not tell damage
   * from a torn write; else CHR_E_NOT_FOUND. If they only added entries, `term` and `index` name the last of these.
   * Otherwise both are UINT64_MAX. The answer holds, also after a restart, until forget_dropped. The replica does not
   * vote before it has asked the others. May be NULL. [control] */
  chr_status (*dropped)(void* self, chr_log_group* group, uint64_t* term, uint64_t* index) CHR_NX;
  /* The group has again whatever it may have lost. Need not be durable. NULL exactly if `dropped` is. [io] */
  void (*forget_dropped)(void* self, chr_log_group* group) CHR_NX;
#endif
#if CHR_TARGET_MINOR >= 5
  /* 1 if the group is sure to have all appends with CHR_LOG_DEFER_SYNC that have completed, as after the crash of a
   * process; else 0. A 0 holds, also after a restart, until forget_dropped. After a 0 a replica that deferred its syncs
   * does not vote before it has asked the others. May be NULL, which reads as 0; else `dropped` is not. [control] */
  int32_t (*kept_deferred)(void* self, chr_log_group* group) CHR_NX;
#endif
} chr_log_store;
#define CHR_LOG_STORE_1_0_SIZE (offsetof(chr_log_store, rewrite) + sizeof(void (*)(void)))

CHR_C_END
#endif
