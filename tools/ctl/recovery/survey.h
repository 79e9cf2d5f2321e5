// SPDX-License-Identifier: Apache-2.0
// The state of a cluster after an accident, as far as one node and its peers can tell it.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace chronik::ctl::recovery {

// One node's copy of a partition or of the metadata, according to the preview of a forced recovery there.
struct Copy {
  // kEmpty: the node has lost its replica. kRefused: it cannot be recovered now, for any other reason.
  enum class State : uint8_t { kUnknown, kRefused, kEmpty, kUsable };

  int32_t node = 0;
  State state = State::kUnknown;
  std::optional<int64_t> end_offset = {};  // none if the replicas choose the longest log themselves
  bool from_archive = false;
  std::string detail = {};      // the node's preview or refusal, or why it cannot be asked
  bool archive_unread = false;  // the sink fails, and may have more
  std::string route = {};       // the admin route that recovers it
  // The term and index of its last entry. Brokers before release 0.6.0 do not tell them.
  std::optional<std::pair<uint64_t, uint64_t>> last_entry = {};
  int32_t outranked_by = 0;  // a node that has more, according to this copy's node
};

struct OfflinePartition {
  std::string topic;
  int32_t index = 0;
  std::vector<Copy> copies = {};  // of the nodes that run
};

struct OfflineStore {
  int32_t node = 0;
  std::string name;
  std::string state;
  bool is_needed = false;  // a partition of its node has no leader
};

// A log that a store has set aside, and whose partition exists.
struct SetAsideLog {
  int32_t node = 0;
  std::string store;
  std::string topic;
  int32_t index = 0;
  bool partition_is_empty = false;
};

struct Survey {
  enum class Self : uint8_t { kRunning, kStopped, kOldCopy, kEmpty };

  int32_t node = 0;  // the one that was asked
  Self self = Self::kRunning;
  std::vector<std::string> problems = {};  // the reasons of the cluster's health
  std::set<std::string> conditions = {};   // their kinds
  std::set<int32_t> absent = {};
  std::map<int32_t, std::string> waiting = {};  // the nodes that warn with awaits_replicas, and their warnings
  std::optional<Copy> failover = {};            // if the cluster is stretched, and needs one; its detail is the loss
  std::optional<Copy> metadata = {};            // if it has no leader
  std::vector<OfflineStore> stores = {};
  std::vector<OfflinePartition> partitions = {};
  std::vector<SetAsideLog> set_aside = {};
  std::map<int32_t, std::string> unasked = {};  // the nodes that run but cannot be asked, and why
};

}  // namespace chronik::ctl::recovery
