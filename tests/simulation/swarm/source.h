// SPDX-License-Identifier: Apache-2.0
// The source of the swarm's link: one topic with all that Apache Kafka can leave in a log.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "features/links/pure/source.h"
#include "tests/simulation/scheduler.h"

namespace chronik::sim::swarm {

inline constexpr const char* kLinkedTopic = "linked";
inline constexpr const char* kReturningTopic = "returning";
inline constexpr const char* kLinkName = "move";
inline constexpr const char* kLinkedGroup = "migrants";

struct SourceLog {
  std::map<Offset, Bytes> batches;  // by their last offsets; deleted ones stay
  Offset start{0};
  Offset end{0};
  int32_t epoch = 0;
  link::Route leader = 0;
  std::map<ProducerId, std::vector<Offset>> open;  // the batches of each open transaction
  std::set<Offset> aborted;
  Offset committed{0};  // by kLinkedGroup
};

class Source {
 public:
  explicit Source(Scheduler& scheduler) : scheduler_(scheduler) {}

  std::unique_ptr<link::Session> Open(Executor& home);
  link::Catalog Describe() const;
  std::vector<link::Fetched> Fetch(const link::FetchRequest& request) const;

  // One random change: records, a marker, a gap, a deletion, an election, a commit or a new partition.
  void Change();
  // Producers have ids from 0 on, as those of the cluster do, and always begin at sequence 0.
  void Write(SourceLog& log, ProducerId producer, bool transactional);
  void EndTransactions();
  // An unclean election or a backup loses the last batch, and the log grows past its former end.
  void Truncate(SourceLog& log);

  std::vector<SourceLog> logs{1};
  int restores = 0;                     // each breaks the connections
  std::map<std::string, Offset> teams;  // further groups, on the first partition

  // kReturningTopic, which the source has taken over from the cluster.
  struct Returning {
    SourceLog log;
    metadata::ConfigMap origin;
    mutable Offset lowest_fetched{INT64_MAX};
  };
  Returning returning;  // the topic exists while it has an origin

 private:
  void EndTransaction(SourceLog& log);

  Scheduler& scheduler_;
};

}  // namespace chronik::sim::swarm
