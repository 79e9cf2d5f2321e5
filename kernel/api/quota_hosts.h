// SPDX-License-Identifier: Apache-2.0
// The addresses of the host names that `ip` quotas name. As in Kafka, the metadata has the name, and each broker looks
// it up once. Lookups block, so they run on a worker. Any thread.
#pragma once

#include <functional>
#include <map>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "kernel/base/async.h"
#include "kernel/metadata/image.h"

namespace chronik::api {

class QuotaHosts {
 public:
  using Names = std::set<std::string>;
  using Lookup = std::function<std::optional<std::string>(const std::string& host)>;

  // `post` runs a task on the worker, which stops before this is destroyed.
  QuotaHosts(std::function<void(Task)> post, Lookup lookup) : post_(std::move(post)), lookup_(std::move(lookup)) {}

  // Calls `done` on the worker, with the hosts that have no address.
  void FindUnknown(Names hosts, Callback<Names> done);
  // The names that are known to have this address. A new image starts the lookups of its names.
  std::vector<std::string> NamesOf(const metadata::ImagePtr& image, const std::string& address);

 private:
  using Addresses = std::map<std::string, std::string>;  // by host

  void Refresh(const metadata::MetadataImage& image);

  const std::function<void(Task)> post_;
  const Lookup lookup_;
  Addresses addresses_;  // the worker's
  std::mutex mutex_;
  std::map<std::string, std::vector<std::string>> names_;  // by address
  uint64_t seen_version_ = 0;
  bool refreshing_ = false;
};

}  // namespace chronik::api
