// SPDX-License-Identifier: Apache-2.0
// The source of a link, as the kernel sees it. A plugin of chronik/link_source.h stands behind it, or the simulator.
#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "kernel/base/async.h"
#include "kernel/base/bytes.h"
#include "kernel/metadata/acl.h"
#include "kernel/metadata/link.h"

namespace chronik::link {

// Names the broker of the source that serves a partition.
using Route = int32_t;
inline constexpr Route kNoRoute = -1;

struct Position {
  std::string topic;
  std::string source_id;
  int32_t partition = 0;
  Offset offset{0};
  int32_t epoch = -1;  // the source's leader epoch of the batch before `offset`
  uint32_t max_bytes = 0;
  bool exact_end = false;  // Fetched::end must cover all acknowledged records
};

struct FetchRequest {
  Route route = kNoRoute;
  uint32_t max_bytes = 0;
  std::chrono::milliseconds max_wait{0};
  std::vector<Position> positions = {};
};

struct Fetched {
  std::optional<Error> error = {};
  Route route = kNoRoute;
  Offset start{0};
  Offset end{0};
  Bytes batches = {};        // not shared with the source; the last one may be cut short
  bool comes_first = false;  // no partition before it has records, so no limit can have cut its first batch
  bool throttled = false;    // the error only asks for patience
  bool seeded = false;       // all is from the topic that a failback has left behind, and `end` is the cut
};

// The part of the source that a link's patterns select.
struct Catalog {
  struct Config {
    std::string value;
    bool is_default = false;
  };
  struct Topic {
    std::string id;
    int32_t partitions = 0;
    std::map<std::string, Config> configs = {};
    metadata::ConfigMap origin = {};  // its hidden link configs, for a failback
  };
  struct Committed {
    Offset offset;
    std::string metadata;
    friend bool operator==(const Committed&, const Committed&) = default;
  };
  using Offsets = std::map<std::pair<std::string, int32_t>, Committed>;  // by topic and partition

  std::string cluster_id;
  std::map<std::string, Topic> topics;
  std::map<std::string, Offsets> groups;
  std::set<std::string> share_groups;                        // among `groups`
  std::map<std::string, metadata::ConfigMap> group_configs;  // those that are set on share groups and streams groups
  std::set<std::string> unread_topics;                       // not among `topics`
  std::set<metadata::Acl> acls;
  std::vector<std::string> notes;     // things that cannot be copied
  std::vector<std::string> problems;  // parts that could not be read this time
};

// Shard 0 only, one call at a time. Callbacks run there later, even after the session has been destroyed.
class Session {
 public:
  virtual ~Session() = default;
  // One element for each position.
  virtual void Fetch(FetchRequest request, Callback<std::vector<Fetched>> done) = 0;
  virtual void Describe(Callback<Result<Catalog>> done) = 0;
  // As Describe, but the catalog also names what would stop a copy or its promotion.
  virtual void Check(Callback<Result<Catalog>> done) { Describe(std::move(done)); }
};

using OpenSession = std::function<std::unique_ptr<Session>(const metadata::Link&)>;

}  // namespace chronik::link
