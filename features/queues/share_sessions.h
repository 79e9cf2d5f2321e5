// SPDX-License-Identifier: Apache-2.0
// The share sessions of a broker (KIP-932). A session belongs to one member of one group, remembers its partitions, and
// ends with the connection that opened it last. Any thread.
#pragma once

#include <map>
#include <mutex>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "features/queues/pure/share_requests.h"
#include "kernel/protocol/errors.h"

namespace chronik::api {

class ShareSessions {
 public:
  static constexpr int32_t kOpeningEpoch = 0;
  static constexpr int32_t kClosingEpoch = -1;

  using Key = std::pair<std::string, std::string>;  // group, member
  using Partition = std::pair<TopicId, int32_t>;
  using Releases = std::vector<model::ShareAcknowledgeItem>;

  struct Request {
    Key key;
    int32_t epoch = 0;
    const void* connection = nullptr;
    bool fetches = false;
    std::vector<Partition> added = {};
    std::vector<Partition> forgotten = {};
  };

  struct Turn {
    protocol::KafkaError error = protocol::KafkaError::kNone;
    share::Holder holder = 0;
    std::vector<Partition> partitions = {};  // to fetch from, in rotation, so that none starves
    Releases releases = {};                  // of a session that closes
  };

  explicit ShareSessions(size_t bytes_max) : bytes_max_(bytes_max) {}

  Turn Begin(const Request& request);
  // The member is about to get records from these partitions. False if its session has ended.
  bool NoteLocks(const Key& key, share::Holder holder, const std::vector<model::PartitionRef>& partitions);
  Releases OnClosed(const void* connection);
  std::map<share::Holder, std::string> MembersOf(const std::string& group);

 private:
  struct Session {
    share::Holder holder = 0;
    const void* connection = nullptr;
    int32_t epoch = 0;  // of the next request
    std::set<Partition> partitions = {};
    std::map<GroupId, model::PartitionRef> locked = {};  // where it may have locks
    Partition first = {};                                // in the last fetch
    Partition served = {};  // `first` of the last fetch that got records, so that one that is held back keeps its turn
    size_t bytes = 0;
  };
  using Table = std::map<Key, Session>;

  void Count(Table::iterator session);
  Table::iterator End(Table::iterator session, Releases& releases);

  const size_t bytes_max_;
  std::mutex mutex_;
  Table sessions_;
  size_t bytes_ = 0;
  share::Holder last_holder_ = 0;
};

}  // namespace chronik::api
