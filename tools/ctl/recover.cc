// SPDX-License-Identifier: Apache-2.0
#include "tools/ctl/recover.h"

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <iostream>
#include <random>
#include <thread>
#include <utility>
#include <vector>

#include "kernel/main/identity.h"
#include "kernel/main/old_copy.h"
#include "kernel/raft/recover.h"
#include "tools/ctl/admin_client.h"
#include "tools/ctl/loss.h"
#include "tools/ctl/offline_store.h"
#include "tools/ctl/output.h"
#include "tools/ctl/recovery/surveyor.h"
#include "tools/ctl/rejoin_loss.h"
#include "tools/ctl/where.h"

namespace chronik::ctl {
namespace {

// What one group is called, and where its recovery is asked for.
struct Group {
  std::string name;
  std::string path;
};

Group PartitionGroup(const std::string& topic, const std::string& partition) {
  return {topic + "-" + partition, "/v1/partitions/" + Escape(topic) + "/" + partition + "/recover"};
}

Json::Value ListPartitions(const Globals& globals, const std::string& topic) {
  return GetAdmin(globals, topic.empty() ? "/v1/partitions" : "/v1/partitions?topic=" + Escape(topic))["partitions"];
}

// Names the partitions that cannot be recovered on the asked node, and returns whether there are any.
bool ReportOfflineElsewhere(const Globals& globals, const std::string& topic) {
  bool any = false;
  for (const Json::Value& partition : ListPartitions(globals, topic)) {
    if (!partition["leader"].isNull() || !partition["local"].isNull()) continue;
    std::cerr << "chronikctl: " << Text(partition["topic"]) << "-" << Text(partition["partition"])
              << " has no leader, and no open replica on this node; see `chronikctl recover`\n";
    any = true;
  }
  return any;
}

// A leader notices the loss of its majority only after an election timeout. Such partitions are waited for, because
// skipping them would report success and leave them offline.
std::vector<Group> WithoutLeader(const Globals& globals, const std::string& topic) {
  constexpr std::chrono::milliseconds kPollInterval{100};
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(globals.timeout_s);
  for (;; std::this_thread::sleep_for(kPollInterval)) {
    const Json::Value cluster = GetAdmin(globals, "/v1/cluster");
    std::vector<Group> found;
    std::string undecided;
    bool has_open_replica = false;
    for (const Json::Value& partition : ListPartitions(globals, topic)) {
      Group group = PartitionGroup(partition["topic"].asString(), partition["partition"].asString());
      if (recovery::IsAboutToLoseLeader(partition, cluster)) undecided = group.name;
      if (partition["leader"].isNull() && !partition["local"].isNull()) found.push_back(std::move(group));
      has_open_replica |= !partition["local"].isNull();
    }
    if (!has_open_replica && cluster["metadata"]["leader"].isNull())
      throw Failure(kFailed,
                    "the metadata has no leader, so this node has opened no replica; see `cluster recover-metadata`");
    if (undecided.empty()) return found;
    if (std::chrono::steady_clock::now() >= deadline) {
      throw Failure(kFailed, undecided +
                                 " has lost its majority, but its leader has not stepped down yet; nothing was "
                                 "recovered. Try again with a longer --timeout");
    }
  }
}

// Goes on with the others if one is refused.
int Recover(const Globals& globals, const std::vector<Group>& groups, bool accept_loss) {
  Json::Value recovered(Json::arrayValue);
  bool all = true;
  for (const Group& group : groups) {
    const AdminAnswer answer = PostWithLoss(globals, group.path, {}, accept_loss, group.name + ": ");
    if (answer.status != 200) {
      if (groups.size() == 1) ThrowRefused(answer);
      std::cerr << "chronikctl: " << group.name << ": " << answer.body["message"].asString() << "\n";
      all = false;
    } else if (globals.json()) {
      Json::Value row = answer.body;
      row["group"] = group.name;
      recovered.append(std::move(row));
    } else {
      std::cout << group.name << " is led by node " << answer.body["leader"].asString() << ", epoch "
                << answer.body["epoch"].asString() << "\n";
    }
  }
  if (globals.json()) {
    Json::Value out;
    out["recovered"] = std::move(recovered);
    PrintJson(out);
  } else if (groups.empty()) {
    std::cout << "every partition with a replica there has a leader\n";
  }
  return all ? kOk : kFailed;
}

bool BrokerAnswers(const Globals& globals) {
  try {
    return AskAdmin(globals, "GET", "/v1/version").status == 200;
  } catch (const Failure&) {
    return false;
  }
}

// The gap in the terms tells the next leaders of the loss, and they tell the groups. It also deposes a leader that
// still runs, and would never send again what this node has acknowledged.
void MarkLogsAsShortened(const Globals& globals, NodeId node) {
  OfflineStore store(globals);
  const auto image = store.ReadMetadata();
  if (!image.ok()) throw Failure(kDamaged, "the metadata: " + image.error().message);
  (*image)->ForEachTopic([&](const metadata::TopicPtr& topic) {
    for (const metadata::Partition& partition : topic->partitions) {
      if (partition.Votes(node)) store.SkipTerms(partition.group, raft::kTermsSkippedAtLoss);
    }
  });
  store.SkipTerms(kMetaGroup, raft::kTermsSkippedAtLoss);
}

}  // namespace

int RecoverPartitions(const Globals& globals, const RecoverOptions& options) {
  if (options.partition)
    return Recover(globals, {PartitionGroup(options.topic, std::to_string(*options.partition))}, options.accept_loss);
  const int code = Recover(globals, WithoutLeader(globals, options.topic), options.accept_loss);
  return ReportOfflineElsewhere(globals, options.topic) ? kFailed : code;
}

int Rejoin(const Globals& globals, const RecoverOptions& options) {
  const std::string data_dir = DataDirectory(globals);
  Json::Value out;
  if (options.accept_loss) {
    if (const auto copy = main::ReadIdentity(data_dir); copy.ok() && copy->life.stamps.exposed_by != NodeId(0)) {
      AnnounceLoss(data_dir +
                   " is an old copy. Records and metadata that this node has acknowledged since the copy "
                   "was made can be lost on all nodes; how many is not known here");
      MarkLogsAsShortened(globals, copy->node);
    }
    const auto now = std::chrono::time_point_cast<WallTime::duration>(std::chrono::system_clock::now());
    const Status accepted = main::AcceptOldCopy(data_dir, now);
    if (!accepted.ok()) throw Failure(kFailed, accepted.error().message);
    out["accepted"] = true;
    return PrintOutcome(globals, out, "the old copy is accepted; start the node");
  }
  // A decommissioned node keeps running.
  if (const auto identity = main::ReadIdentity(data_dir); identity.ok() && identity->retired && BrokerAnswers(globals))
    throw Failure(kFailed, "a broker runs on " + data_dir + "; stop it first; nothing was changed");
  const auto aside = main::SetOldCopyAside(data_dir);
  if (!aside.ok()) throw Failure(kFailed, aside.error().message);
  out["set_aside"] = aside->string();
  return PrintOutcome(globals, out,
                      "start the node, and it joins as a new generation. The old copy is in " + aside->string() +
                          "; delete it once the cluster is healthy, unless it has the only replica of a partition");
}

// The broker copies a log anew if its group has a leader (partition::JudgeFoundLog). A sole replica skips the terms of
// recoveries that have gone on without it, so that no leader replaces it and no client sees its epoch fall.
int RejoinWithLogs(const Globals& globals, bool accept_loss) {
  constexpr uint64_t kTermsSkipped = 1 << 19;
  OfflineStore store(globals);  // keeps a broker away
  const std::filesystem::path data_dir = DataDirectory(globals);
  auto identity = main::ReadIdentity(data_dir);
  if (!identity.ok()) throw Failure(kFailed, identity.error().message);
  model::Life& life = identity->life;
  if (identity->retired || life.stamps.exposed_by != NodeId(0))
    throw Failure(kFailed, data_dir.string() + " is an old copy, decommissioned or given up; leave out --keep-logs");
  const auto image = store.ReadMetadata();
  if (!image.ok()) throw Failure(kDamaged, "the metadata: " + image.error().message);
  if ((*image)->broker_count() < 2)
    throw Failure(kFailed, data_dir.string() + " knows no other node that it could join; nothing was changed");
  const std::filesystem::path former = data_dir / "identity.json.former";
  if (life.generation) {
    if (const std::string loss = LossOfRejoin(globals, store, **image, identity->node); !loss.empty()) {
      if (!accept_loss)
        throw Failure(
            kFailed,
            loss + ". Nothing was changed. Export them with `chronikctl log dump --records`, then add --accept-loss");
      AnnounceLoss(loss);
    }
    (*image)->ForEachTopic([&](const metadata::TopicPtr& topic) {
      for (const metadata::Partition& partition : topic->partitions) {
        if (partition.Holders() == std::vector{identity->node}) store.SkipTerms(partition.group, kTermsSkipped);
      }
    });
    store.KeepLogsForNextLife();
    std::filesystem::copy_file(data_dir / "identity.json", former, std::filesystem::copy_options::overwrite_existing);
    std::random_device random;
    life = {.incarnation = std::uniform_int_distribution<uint64_t>(1, INT64_MAX)(random),
            .generation = std::nullopt,
            .founders = {},
            .established = true,
            .cluster_id = life.cluster_id,
            .cluster_version = life.cluster_version,
            .sink_epoch = life.sink_epoch};
    const Status written = main::WriteIdentity(data_dir, *identity);
    if (!written.ok()) throw Failure(kFailed, written.error().message);
  }
  Json::Value out;
  out["former_identity"] = former.string();
  return PrintOutcome(globals, out,
                      "start the node, and it joins as a new generation with its logs. Then run `chronikctl partitions "
                      "recover` on it for the partitions that have no other replica");
}

int RecoverMetadata(const Globals& globals, const RecoverOptions& options) {
  return Recover(globals, {{"the metadata", "/v1/cluster/metadata/recover"}}, options.accept_loss);
}

}  // namespace chronik::ctl
