// SPDX-License-Identifier: Apache-2.0
// The JSON of the admin endpoint: its answers, and what it is asked.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "kernel/admin/health.h"
#include "kernel/base/async.h"
#include "kernel/base/result.h"
#include "kernel/model/partition_ref.h"
#include "kernel/model/reports.h"

namespace chronik::admin {

struct PluginFacts {
  struct Interface {
    std::string id;       // "chronik.log_store/1"
    uint32_t table_size;  // its minor version
  };
  std::string kind;
  std::string path;
  std::string id;
  std::string version;
  std::string vendor;
  std::vector<Interface> interfaces;
  std::function<std::string()> failure = {};  // why it failed for good; empty: it did not
};

// The nodes that have not confirmed a change of users or ACLs.
struct Unreached {
  std::vector<NodeId> nodes = {};
  // After so long, they refuse clients unless they have the change. Empty: they may be of a release that never does.
  std::optional<Duration> refuse_in = {};
};

// What does not change while the process runs.
struct ProgramFacts {
  struct Setting {
    std::string key;
    std::string value;  // as in a TOML file, without secrets
    std::string origin;
    bool is_default = false;
    std::string scope = {};
  };
  struct Listener {
    std::string name;
    std::string protocol;
    std::string address;  // where clients connect
  };
  std::string version;
  std::vector<PluginFacts> plugins;
  std::vector<Setting> settings = {};
  std::vector<std::string> warnings = {};
  std::string http_address = {};  // as it was bound; empty if there is no HTTP listener
  std::vector<Listener> listeners = {};
  std::string commit = {};
  std::function<bool()> retired = {};  // whether this node has been decommissioned
  std::function<model::DiskSpace()> disk_space = {};
  Status accepts_acls = {};  // or why this node creates none
  // On shard 0: asks the other nodes whether they have this node's metadata. Empty: there are none.
  std::function<void(Callback<Unreached>)> find_unreached = {};
};

std::string RenderCluster(const model::ClusterReport& report);
// {"<verdict>": whether there are no reasons, "counts": by kind, "reasons": the first 1,000}
std::string RenderReasons(const char* verdict, const std::vector<Reason>& reasons);
std::string RenderHealth(const std::vector<Reason>& reasons, const std::vector<Reason>& warnings,
                         const std::vector<model::PartitionReport>& partitions);
std::string RenderPartitions(const std::vector<model::PartitionReport>& reports);
std::string RenderUpgrade(const model::ClusterReport& report);
std::string RenderFlag(const char* name, bool value);
std::string RenderLeader(const model::LeaderInfo& leader);
std::string RenderPlugins(const ProgramFacts& facts);
std::string RenderConfig(const ProgramFacts& facts);
std::string RenderVersion(const ProgramFacts& facts);

// Whether the loss is accepted.
Result<bool> ParseRecover(std::string_view body);

struct TransferRequest {
  NodeId to;
  std::chrono::milliseconds timeout{10000};
};
Result<TransferRequest> ParseTransfer(std::string_view body);

}  // namespace chronik::admin
