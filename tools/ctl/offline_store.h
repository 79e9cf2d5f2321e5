// SPDX-License-Identifier: Apache-2.0
// The logs in a data directory that no broker uses, read through the store plugin that its configuration names.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "kernel/base/ids.h"
#include "kernel/base/result.h"
#include "kernel/log/log_store.h"
#include "kernel/main/setup.h"
#include "kernel/metadata/image.h"
#include "kernel/stores/catalog.h"
#include "tools/ctl/command.h"

namespace chronik::ctl {

class OfflineStore {
 public:
  // Starts the store, which recovers as at a broker's start. Failure: kInUse if a broker holds the directory, kDamaged
  // if the store finds it damaged, kNotFound if there is none.
  // With `set_aside_in`, the logs that this store has set aside stand for their groups.
  explicit OfflineStore(const Globals& globals, const std::string& set_aside_in = "");
  ~OfflineStore();
  OfflineStore(const OfflineStore&) = delete;
  OfflineStore& operator=(const OfflineStore&) = delete;

  std::vector<GroupId> Groups();
  bool IsSetAside(GroupId group) const { return set_aside_.contains(group); }
  // Why a broker would not use the store of the open group; empty if it would.
  const std::string& store_problem() const;
  // Open until the next Open. kNotFound if it is not there.
  Result<log::OpenedGroup> Open(GroupId group);
  // Entries of the open group from `from` on, in order, until the end or until `visit` says no more (false).
  Status ForEach(LogIndex from, const std::function<bool(const log::Entry&)>& visit);

  // Replaces entries of the open group, in the formats of that cluster version.
  void Rewrite(std::vector<log::Entry> entries, metadata::ClusterVersion version);

  // The metadata as far as this node's log of it goes, also where that is not known to be committed. Without a
  // metadata group: empty.
  Result<metadata::ImagePtr> ReadMetadata();
  // Marks all logs of the catalog with stores::kAnyGeneration.
  void KeepLogsForNextLife();
  // Raises the term in the hard state, if the node has that log.
  void SkipTerms(GroupId group, uint64_t terms);
  // Starts the stores in which the catalog lists no log, and returns why a broker would not use some of them.
  std::vector<std::string> CheckUnlistedStores(const Globals& globals);

 private:
  struct Impl;
  stores::Catalog ReadCatalog();
  void StartOthers(const main::Setup& setup, const std::string& set_aside_in);

  std::vector<std::unique_ptr<Impl>> stores_;  // the first is the default one
  std::map<GroupId, Impl*> elsewhere_;         // null if that store is not configured
  std::set<GroupId> set_aside_;
  Impl* impl_;  // of the open group
};

}  // namespace chronik::ctl
