// SPDX-License-Identifier: Apache-2.0
// Decides which brokers form a cluster, when all that their settings have in common is a ZooKeeper.
//
// Each live broker keeps an ephemeral znode, whose name is its notice: "ID@HOST:PORT" while it waits, and that followed
// by a space and its voters once it runs. No setting says how many brokers there are, so the first in the order of
// the notices decides when no other has arrived for a while. The others take its list.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "kernel/config/host_port.h"
#include "tools/from_kafka/translation.h"

namespace chronik::from_kafka {

// Keeps the voters in the data directory, so that later starts need no ZooKeeper.
inline constexpr const char* kVotersFile = "/zookeeper.voters";

// A broker that looks for the others.
struct Seeker {
  std::vector<config::HostPort> servers;
  std::string znode;  // the parent of the notices; each chroot has its own
  std::chrono::milliseconds timeout{};
  std::optional<uint64_t> id;
  config::HostPort address;  // of its port between nodes
  size_t fewest_brokers = 1;
};

// Empty unless the settings name a ZooKeeper, and no voters.
std::optional<Seeker> SeekerOf(const Inputs& inputs);

// `voters` is empty while the broker waits.
std::string NoticeOf(const Seeker& seeker, const std::string& voters = "");

// The id under which `voters` has this broker, if it has it.
std::optional<uint64_t> IdAmong(const Seeker& seeker, const std::string& voters);

class Meeting {
 public:
  static constexpr std::chrono::seconds kQuietTime{3};

  explicit Meeting(Seeker seeker) : seeker_(std::move(seeker)) {}

  // Takes the notices as they are `elapsed` after the start. Returns the voters as ID@HOST:PORT,..., once decided.
  std::optional<std::string> Observe(const std::vector<std::string>& notices, std::chrono::milliseconds elapsed);
  // Why there is no decision yet.
  const std::string& obstacle() const { return obstacle_; }

 private:
  std::optional<std::string> Follow(const std::string& broker, const std::string& voters);

  const Seeker seeker_;
  std::set<std::string> waiting_;
  std::chrono::milliseconds last_change_{};
  std::string obstacle_;
};

}  // namespace chronik::from_kafka
