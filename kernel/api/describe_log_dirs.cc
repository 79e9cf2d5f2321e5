// SPDX-License-Identifier: Apache-2.0
// DescribeLogDirs (key 35): the replicas on this broker and their bytes. Each log store is one directory.
#include "kernel/protocol/generated/describe_log_dirs.h"

#include <algorithm>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "kernel/api/call_scan.h"
#include "kernel/api/errors.h"
#include "kernel/api/table.h"

namespace chronik::api {
namespace {

using protocol::DescribeLogDirsRequest;
using protocol::DescribeLogDirsResponse;

class LogDirScan final : public CallScan {
 public:
  LogDirScan(CallPtr asking, const DescribeLogDirsRequest& request, model::StoreReports stores)
      : CallScan(std::move(asking), stores.size()), stores_(std::move(stores)), all_(!request.topics) {
    if (!request.topics) return;
    for (const auto& topic : *request.topics) {
      std::vector<int32_t>& partitions = asked_[topic.topic];
      partitions.insert(partitions.end(), topic.partitions.begin(), topic.partitions.end());
    }
    for (auto& [name, partitions] : asked_) std::ranges::sort(partitions);
  }

 private:
  size_t Open(size_t list) override {
    CloseDirectory();
    const model::StoreReport& store = stores_[list];
    auto& directory = response_.results.emplace_back();
    directory.log_dir = store.directory.empty() ? store.name : store.directory;
    if (!model::IsReadable(store.state)) {
      directory.error_code = ToCode(ErrorCode::kStorage);
      return 0;
    }
    directory.total_bytes = store.space.total_bytes;
    directory.usable_bytes = store.space.usable_bytes;
    directory.is_cordoned = store.draining;
    return store.replicas.size();
  }

  void Visit(size_t list, size_t item) override {
    const model::StoredReplica& replica = stores_[list].replicas[item];
    const auto asked = asked_.find(replica.topic);
    if (!all_ && (asked == asked_.end() || !std::ranges::binary_search(asked->second, replica.partition.value))) return;
    auto& topic = topics_[replica.topic];
    topic.name = replica.topic;
    topic.partitions.push_back(
        {replica.partition.value, static_cast<int64_t>(replica.bytes), replica.lag, replica.incoming});
  }

  void Finish() override {
    CloseDirectory();
    call().Reply(response_);
  }

  void CloseDirectory() {
    for (auto& [name, topic] : topics_) response_.results.back().topics.push_back(std::move(topic));
    topics_.clear();
  }

  const model::StoreReports stores_;
  const bool all_;
  std::map<std::string, std::vector<int32_t>> asked_;
  std::map<std::string_view, DescribeLogDirsResponse::DescribeLogDirsTopic> topics_;  // of the current directory
  DescribeLogDirsResponse response_;
};

}  // namespace

void HandleDescribeLogDirs(CallPtr call) {
  DescribeLogDirsRequest request;
  if (!call->Decode(&request)) return;
  if (!call->Authorize(DescribeLogDirsResponse(), kDescribeCluster)) return;
  broker::Broker& broker = call->broker;
  broker.admin.DescribeStores(
      [call = std::move(call), request = std::move(request)](model::StoreReports stores) mutable {
        CallScan::Run(std::make_unique<LogDirScan>(std::move(call), request, std::move(stores)));
      });
}

}  // namespace chronik::api
