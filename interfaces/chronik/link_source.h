/* SPDX-License-Identifier: Apache-2.0
 * chronik/link_source.h - reads the cluster that a link copies, and never changes it. The host opens several sessions
 * for a link, and gives each a thread, on which its calls may block. start() gets no sink: NULL. Since ABI 1.2. */
#ifndef CHRONIK_LINK_SOURCE_H
#define CHRONIK_LINK_SOURCE_H

#include "plugin.h"

CHR_C_BEGIN

#define CHR_LINK_SOURCE_1 "chronik.link_source/1"

typedef struct chr_link_session chr_link_session;

#if CHR_TARGET_MINOR >= 3
/* The address comes from a remote administrator. No secret may be sent unless credentials_file names that address. */
#define CHR_LINK_UNTRUSTED_ADDRESS 1u
#endif

typedef struct chr_link_settings {
  uint32_t struct_size;
  uint32_t reserved;
  chr_str address;          /* HOST:PORT[,HOST:PORT...] */
  chr_str credentials_file; /* in the plugin's own format; may be empty */
  chr_str cluster_id;       /* a source with another id is refused; empty: any */
#if CHR_TARGET_MINOR >= 3
  uint64_t flags; /* CHR_LINK_UNTRUSTED_ADDRESS */
#endif
} chr_link_settings;

/* A route is the plugin's number for the broker that serves a partition. The host keeps a session for each. */
#define CHR_LINK_NO_ROUTE (-1)

#define CHR_LINK_EXACT_END 1u /* end_offset must cover every record that the source has acknowledged */

/* frozen */
typedef struct chr_link_position {
  chr_str topic;
  chr_str topic_id; /* as describe has told it */
  int64_t offset;
  int32_t partition;
  int32_t epoch; /* the leader epoch of the batch before `offset`, or -1 */
  uint32_t max_bytes;
  uint32_t flags; /* CHR_LINK_* */
} chr_link_position;

typedef struct chr_link_fetch {
  uint32_t struct_size;
  int32_t route;
  uint32_t max_bytes;   /* the first batch is returned whole, even if it exceeds this or its position's limit */
  uint32_t max_wait_ms; /* if there is no record */
  const chr_link_position* positions;
  size_t count;
} chr_link_fetch;

#if CHR_TARGET_MINOR >= 3
/* With CHR_E_BUSY and the same route: the position was not read this time, and its offsets say nothing. Nothing has
 * failed and the connection stands. The host asks again at once; the plugin does the waiting. */
#define CHR_LINK_THROTTLED 1u
#endif

/* The outcome for one position. For an offset below start_offset it is CHR_OK, without batches. */
typedef struct chr_link_records {
  uint32_t struct_size;
  chr_status status; /* CHR_E_BUSY: ask again, at `route`; CHR_E_RANGE: the source was truncated or replaced */
  chr_str message;
  int32_t route;
  uint32_t reserved;
  int64_t start_offset;
  int64_t end_offset; /* the high watermark */
  chr_buf batches;    /* Kafka's record batches as stored, with markers and aborted ones; the last may be cut short */
#if CHR_TARGET_MINOR >= 3
  uint64_t flags; /* CHR_LINK_THROTTLED */
#endif
} chr_link_records;

/* With the numbers of Kafka's protocol. frozen */
typedef struct chr_link_acl {
  chr_str principal;
  chr_str host;
  chr_str resource_name;
  int32_t resource_type;
  int32_t pattern_type;
  int32_t operation;
  int32_t permission;
} chr_link_acl;

#define CHR_LINK_GROUPS 1u
#define CHR_LINK_ACLS 2u
#if CHR_TARGET_MINOR >= 3
#define CHR_LINK_SHARE_GROUPS 4u /* the start offsets of share groups, through `share_offset` */
#define CHR_LINK_ORIGINS 8u      /* the configs "link.*" of a chronik source, which say where a topic was copied from */
#endif
#if CHR_TARGET_MINOR >= 4
#define CHR_LINK_GROUP_CONFIGS 16u /* the configs of share groups and streams groups, through `group_config` */
#define CHR_LINK_CHECK 32u         /* also tries the requests of `fetch`, and remarks what would stop a copy */
#endif

/* Takes the results of a call, during that call and on its thread. All arguments are borrowed. */
typedef struct chr_link_listener {
  uint32_t struct_size;
  uint32_t reserved;
  void* ctx;
  void (*records)(void* ctx, size_t position, const chr_link_records* records) CHR_NX;
  void (*cluster)(void* ctx, chr_str id) CHR_NX;
  /* These two return whether the link copies it. Only then do its configs or offsets follow. */
  int32_t (*topic)(void* ctx, chr_str name, chr_str id, int32_t partitions) CHR_NX;
  int32_t (*group)(void* ctx, chr_str name) CHR_NX;
  /* The value in effect. is_default: neither the topic nor the source's brokers set it. */
  void (*config)(void* ctx, chr_str topic, chr_str name, chr_str value, int32_t is_default) CHR_NX;
  void (*offset)(void* ctx, chr_str group, chr_str topic, int32_t partition, int64_t offset, chr_str metadata) CHR_NX;
  void (*acl)(void* ctx, const chr_link_acl* acl) CHR_NX;
  /* With is_problem, a part could not be read this time, and a promotion waits. Otherwise nothing waits for it. A topic
   * that cannot be described is told without configs, and its remark is no problem, so that it holds up no other. */
  void (*remark)(void* ctx, chr_str text, int32_t is_problem) CHR_NX;
#if CHR_TARGET_MINOR >= 3
  /* Follows `group`, as `offset` does. Not NULL if the host asks for CHR_LINK_SHARE_GROUPS. */
  void (*share_offset)(void* ctx, chr_str group, chr_str topic, int32_t partition, int64_t start) CHR_NX;
#endif
#if CHR_TARGET_MINOR >= 4
  /* A config that is set on the group. Follows `group`. Not NULL if the host asks for CHR_LINK_GROUP_CONFIGS. */
  void (*group_config)(void* ctx, chr_str group, chr_str name, chr_str value) CHR_NX;
#endif
} chr_link_listener;

/* The calls of one session do not overlap, but for interrupt. A session stays usable after an error. No message may
 * hold a secret. */
typedef struct chr_link_source {
  uint32_t struct_size;
  uint32_t reserved;
  /* Does not connect yet. */
  chr_status (*open)(void* self, const chr_link_settings* settings, chr_link_session** session, chr_error* err) CHR_NX;
  /* Tells the cluster, then its topics, and then what `parts` asks for. Ignores bits that it does not know. */
  chr_status (*describe)(chr_link_session* session, uint32_t parts, const chr_link_listener* listener,
                         chr_error* err) CHR_NX;
  /* Calls `records` once for each position, unless it fails. */
  chr_status (*fetch)(chr_link_session* session, const chr_link_fetch* fetch, const chr_link_listener* listener,
                      chr_error* err) CHR_NX;
  /* The call in progress ends soon, and later ones fail. Does not block. [any] */
  void (*interrupt)(chr_link_session* session) CHR_NX;
  /* All sessions are closed before stop(). */
  void (*close)(chr_link_session* session) CHR_NX;
  /* --- end of 1.2: append below, never reorder --- */
} chr_link_source;
#define CHR_LINK_SOURCE_1_2_SIZE (offsetof(chr_link_source, close) + sizeof(void (*)(void)))

CHR_C_END
#endif
