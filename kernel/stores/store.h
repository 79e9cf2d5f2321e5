// SPDX-License-Identifier: Apache-2.0
// One log store of a node, with the thread that makes its blocking calls. A disk that hangs thus stalls no other one.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "kernel/base/async.h"
#include "kernel/log/log_store.h"
#include "kernel/model/stores.h"
#include "kernel/stores/catalog.h"
#include "kernel/stores/catch_up_room.h"

namespace chronik::stores {

struct StoreOptions {
  std::string name;
  std::string storage_class;
  std::string plugin;
  std::string directory;
  log::LogStore* log = nullptr;  // attached
  Executor* control = nullptr;
  std::function<model::DiskSpace()> space = {};  // called on `control`; may be empty
  // The default store has neither of these: it runs already, and the node ends with it.
  std::function<Status(const Label&)> start = {};  // called on `control`, with the label that the catalog knows
  std::function<std::string()> failure = {};       // why the plugin has given up, if it has; any thread
};

// Calls run on the shard that they name, and call back there, never inside the call.
class Store {
 public:
  Store(size_t index, StoreOptions options, const std::vector<Executor*>& shards);

  size_t index() const { return index_; }
  const StoreOptions& options() const { return options_; }
  log::LogStore& log() const { return *options_.log; }
  CatchUpRoom& catch_up_room() { return catch_up_room_; }

  // Shard 0. Answers with the groups that the store holds.
  void Start(uint32_t cluster_version, const Label& known, Callback<Result<std::vector<GroupId>>> done);
  void SetClusterVersion(uint32_t version);  // shard 0
  void Measure(Callback<Result<model::DiskSpace>> done);
  void Open(ShardId shard, GroupId group, bool create, Callback<Result<log::OpenedGroup>> done);
  void Close(ShardId shard, log::GroupHandle handle, Callback<Status> done);
  void Destroy(ShardId shard, GroupId group, Callback<Status> done);
  // Shard 0. Raises the term in the hard state of a closed log.
  void SkipTerms(GroupId group, uint64_t terms, Callback<Status> done);
  // Any thread. Fails these calls too; see log::LogStore::Abandon.
  void Abandon(const Error& why);

 private:
  struct Lane {
    Executor* executor = nullptr;
    std::map<uint64_t, std::function<void(const Error&)>> calls = {};
    uint64_t last_call = 0;
    std::optional<Error> abandoned = {};
  };

  template <class T, class Work>
  void Call(ShardId shard, Callback<T> done, Work work);

  const size_t index_;
  const StoreOptions options_;
  std::vector<Lane> lanes_;
  CatchUpRoom catch_up_room_;
};

}  // namespace chronik::stores
