// SPDX-License-Identifier: Apache-2.0
#include "tools/ctl/recovery/plan.h"

#include <algorithm>
#include <array>
#include <format>
#include <map>
#include <tuple>

#include "kernel/base/shell_word.h"

namespace chronik::ctl::recovery {
namespace {

// A node that waits for its cluster does not become ready, so systemctl must not wait for that.
constexpr const char* kStartNode = "systemctl start --no-block chronik";
constexpr const char* kRestartConsumers =
    "Then restart the consumers that assign their partitions themselves, or older clients skip records.";
constexpr const char* kOtherPlaces =
    "unless a store has set their log aside, or a folder old-copy-N or a disk that is not mounted has it";

std::string NodeName(int32_t node) { return std::format("node {}", node); }

std::string PartitionName(const std::string& topic, int32_t index) { return std::format("{}-{}", topic, index); }

std::string PartitionOptions(const std::string& topic, int32_t index) {
  return std::format("--topic={} --partition {}", ShellWord(topic), index);
}

// The faults that only a repair of the machine ends, and that lose nothing meanwhile.
constexpr std::array<std::pair<const char*, const char*>, 3> kRepairs = {{
    {"full_disk",
     "Grow the full file system, or free space with `chronikctl topic delete-records`. Delete no file by hand."},
    {"failed_disk",
     "A corrupt replica repairs itself while the others run. If it does not, see docs/recovery.md#corrupt-data."},
    {"hung_disk", "Repair the disk that hangs, or stop its node."},
}};

Plan StartSelf(const Survey& survey) {
  if (survey.self == Survey::Self::kEmpty) {
    return {{},
            {"If this node's disk is only not mounted, mount it.",
             "If another node has its data, run `chronikctl recover` there first.",
             "If all nodes have lost their data, do not start them, or they form an empty cluster. `chronikctl archive "
             "list` shows where the archive ends, and `chronikd --restore` continues from there; see "
             "docs/archive.md#restore."}};
  }
  if (survey.self == Survey::Self::kStopped) {
    return {{{survey.node, "Start this node", {kStartNode}}},
            {"If it exits again, its log says why; see docs/recovery.md."}};
  }
  return {{{survey.node,
            "Set the old copy aside, and copy the partitions from the other nodes",
            {"chronikctl cluster rejoin", kStartNode},
            "partitions without another replica; their records stay in the folder that is set aside"}},
          {"If the other nodes have lost their data, keep the copy instead: chronikctl cluster rejoin --accept-loss"}};
}

Plan StartAbsentNodes(const Survey& survey, const std::set<int32_t>& lost) {
  Plan plan;
  std::string nodes;
  for (const int32_t node : survey.absent) {
    nodes += (nodes.empty() ? "" : ",") + std::to_string(node);
    if (!lost.contains(node))
      plan.steps.push_back({node, "Start it, with an empty disk only if its data is gone", {kStartNode}});
  }
  if (plan.steps.empty()) return plan;
  plan.notes = {"If a node exits again, run `chronikctl recover` on it.",
                "Name the nodes that will not return, and keep them stopped: chronikctl recover --lost " + nodes};
  return plan;
}

Plan RecoverMetadata(const Copy& copy) {
  if (copy.state != Copy::State::kUsable)
    return {{}, {std::format("The metadata cannot be recovered on {} now: {}", NodeName(copy.node), copy.detail)}};
  return {{{copy.node,
            "Continue from this node's copy of the metadata",
            {"chronikctl cluster recover-metadata --accept-loss"},
            "changes of topics, configs, users and ACLs that only the lost nodes had"}},
          {},
          {{"the metadata", copy}}};
}

// Which datacenter becomes the primary is the operator's choice, so this step is never certain.
Plan FailOver(const Copy& preview) {
  return {{{preview.node,
            "Fail over to this node's datacenter",
            {"chronikctl datacenter failover --accept-loss"},
            preview.detail}},
          {"For another primary, run the command in that datacenter.", kRestartConsumers}};
}

// A store that is starting, full or hung still has its records, and so has one whose disk comes back.
Plan ReplaceStores(const std::vector<OfflineStore>& stores) {
  Plan plan;
  for (const OfflineStore& store : stores) {
    const std::string name = std::format("Store '{}' of {} is {}", store.name, NodeName(store.node), store.state);
    const bool is_foreign = store.state == "foreign";
    if (!is_foreign && store.state != "empty" && store.state != "old") {
      plan.notes.push_back(name + ". Repair it first, which loses nothing; see docs/storage.md.");
      continue;
    }
    plan.notes.push_back(name + ". If its own disk still exists, mount that and restart the node instead.");
    Step step{store.node, "Replace store '" + store.name + "'", {}};
    if (is_foreign) {
      step.loss = "its logs are deleted where a majority has the partition, and set aside elsewhere";
    } else if (store.is_needed) {
      step.loss = "records that only this store had";
    }
    const std::string flag = step.loss.empty() ? "" : "--accept-loss ";
    step.commands = {"chronikctl store replace " + flag + ShellOperand(store.name)};
    plan.steps.push_back(std::move(step));
  }
  return plan;
}

std::string LossWith(const Copy& copy) {
  if (!copy.end_offset) return "the newest records, if only the absent replicas had them";
  if (*copy.end_offset == 0) return std::string("all records, ") + kOtherPlaces;
  return std::format("records from offset {} on, if the lost replicas had any", *copy.end_offset);
}

// Returns whether every copy that the partition may have was compared.
bool NoteUncompared(const OfflinePartition& partition, const Copy* best, Plan& plan) {
  const std::string name = PartitionName(partition.topic, partition.index);
  const size_t before = plan.notes.size();
  for (const Copy& copy : partition.copies) {
    if (copy.state == Copy::State::kUnknown) {
      plan.notes.push_back(std::format("The copy of {} on {} is not compared. Run `chronikctl recover` there first.",
                                       name, NodeName(copy.node)));
    } else if (copy.state == Copy::State::kRefused || best == nullptr) {
      plan.notes.push_back(std::format("{} cannot be recovered on {} now: {}", name, NodeName(copy.node), copy.detail));
    } else if (&copy == best && copy.archive_unread) {
      plan.notes.push_back(
          std::format("The archive of {} cannot be read, and may have more. Repair the sink first, or export those "
                      "records later with `chronikctl archive set-aside --export`.",
                      name));
    }
  }
  return plan.notes.size() == before;
}

// A broker can ask the nodes that chronikctl cannot.
const Copy& OrUnaskedBetter(const OfflinePartition& partition, const Copy& best) {
  const auto better = std::ranges::find(partition.copies, best.outranked_by, &Copy::node);
  return better != partition.copies.end() && better->state == Copy::State::kUnknown ? *better : best;
}

Step RecoverPartition(const OfflinePartition& partition, const Copy& best) {
  return {best.node,
          "Continue " + PartitionName(partition.topic, partition.index) +
              (best.from_archive ? " from the archive" : " from this node's replica"),
          {"chronikctl partitions recover " + PartitionOptions(partition.topic, partition.index) + " --accept-loss"},
          LossWith(best)};
}

// The assignment gives the partition an empty replica, whose recovery can then read the archive.
Step AssignToSelf(const OfflinePartition& partition, int32_t self) {
  return {self,
          "Assign " + PartitionName(partition.topic, partition.index) + ", whose nodes are all lost, to this node",
          {std::format("chronikctl partitions move {} --replicas {}",
                       PartitionOptions(partition.topic, partition.index), self)},
          "the records that its archive lacks, once the next step has recovered it"};
}

// One command recovers a whole topic, if the same node has the best copy of all its offline partitions.
void RecoverTopic(const std::vector<const OfflinePartition*>& partitions, int32_t self, Plan& plan) {
  std::vector<Step> steps;
  bool is_uniform = partitions.size() > 1;
  for (const OfflinePartition* const partition : partitions) {
    const Copy* const best = BestCopy(partition->copies);
    const bool is_compared = NoteUncompared(*partition, best, plan);
    if (partition->copies.empty()) steps.push_back(AssignToSelf(*partition, self));
    const std::optional<Copy> chosen =
        best != nullptr ? std::optional(OrUnaskedBetter(*partition, *best)) : std::nullopt;
    if (chosen) steps.push_back(RecoverPartition(*partition, *chosen));
    if (best != nullptr && is_compared)
      plan.certain.emplace_back(PartitionName(partition->topic, partition->index), *best);
    is_uniform = is_uniform && chosen && chosen->node == steps.front().node;
  }
  if (is_uniform) {
    const std::string& topic = partitions.front()->topic;
    steps = {{steps.front().node,
              std::format("Continue {} partitions of {} from this node's copies", partitions.size(), topic),
              {"chronikctl partitions recover --topic=" + ShellWord(topic) + " --accept-loss"},
              std::string("in each, the records from its END on, if the lost replicas had any, ") + kOtherPlaces}};
  }
  plan.steps.insert(plan.steps.end(), steps.begin(), steps.end());
}

Plan RecoverPartitions(const Survey& survey) {
  std::map<std::string, std::vector<const OfflinePartition*>> by_topic;
  for (const OfflinePartition& partition : survey.partitions) by_topic[partition.topic].push_back(&partition);
  Plan plan;
  for (const auto& [topic, partitions] : by_topic) RecoverTopic(partitions, survey.node, plan);
  if (!plan.steps.empty()) plan.notes.emplace_back(kRestartConsumers);
  return plan;
}

// Only an empty partition is filled without asking, because any other may have the same records already.
Plan RefillPartitions(const std::vector<SetAsideLog>& logs) {
  constexpr size_t kFileStemMax = 200;  // a topic's name can be almost as long as a file's
  Plan plan;
  std::set<std::string> filled;
  for (const SetAsideLog& log : logs) {
    const std::string name = PartitionName(log.topic, log.index);
    const std::string dump = std::format("chronikctl --format json log dump --set-aside-in {} {} --records",
                                         ShellWord(log.store), PartitionOptions(log.topic, log.index));
    if (!log.partition_is_empty || !filled.insert(name).second) {
      plan.notes.push_back(std::format(
          "Store '{}' of {} has set aside a log of {}. If records are missing, read it on the stopped node: {}",
          log.store, NodeName(log.node), name, dump));
      continue;
    }
    const std::string file = ShellWord("./" + name.substr(0, kFileStemMax) + ".json");
    plan.steps.push_back(
        {log.node,
         std::format("Fill {} from the log that store '{}' has set aside", name, log.store),
         {"systemctl stop chronik", dump + " > " + file, "systemctl start chronik",
          std::format("chronikctl produce --partition {} --json -- {} < {}", log.index, ShellWord(log.topic), file)},
         "the records get new offsets"});
  }
  return plan;
}

// Only a node whose replicas wait after a crash can end that wait. The others see a majority, and refuse.
void EndWaitsElsewhere(const Survey& survey, Plan& plan) {
  const char* const command = survey.metadata ? "chronikctl cluster recover-metadata --accept-loss"
                                              : "chronikctl partitions recover --accept-loss";
  for (const auto& [node, warning] : survey.waiting) {
    if (node == survey.node) continue;
    plan.steps.push_back(
        {node, "End its wait: " + warning, {command}, "the newest records, if only the absent replicas had them"});
  }
}

Plan NextStage(const Survey& survey, const std::set<int32_t>& lost) {
  if (survey.self != Survey::Self::kRunning) return StartSelf(survey);
  if (Plan start = StartAbsentNodes(survey, lost); !start.steps.empty()) return start;
  if (survey.failover && (survey.metadata || !survey.partitions.empty())) return FailOver(*survey.failover);
  if (survey.metadata) return RecoverMetadata(*survey.metadata);
  if (!survey.stores.empty()) return ReplaceStores(survey.stores);
  if (!survey.partitions.empty()) return RecoverPartitions(survey);
  if (survey.absent.empty()) return survey.problems.empty() ? RefillPartitions(survey.set_aside) : Plan{};
  Plan plan;
  for (const int32_t node : survey.absent) {
    plan.steps.push_back({survey.node,
                          "Move the replicas of " + NodeName(node) + " to the other nodes",
                          {std::format("chronikctl cluster decommission {}", node)}});
  }
  plan.notes = {"If too few nodes are left for the replicas, add one first: chronikctl cluster add"};
  return plan;
}

}  // namespace

const Copy* BestCopy(const std::vector<Copy>& copies) {
  // Brokers compare the last entries, and refuse a recovery on any node but the best.
  const bool by_entry = std::ranges::all_of(
      copies, [](const Copy& copy) { return copy.state != Copy::State::kUsable || copy.last_entry.has_value(); });
  const auto rank = [by_entry](const Copy& copy) {
    return std::tuple(by_entry ? copy.last_entry : std::nullopt, copy.end_offset, !copy.from_archive);
  };
  const Copy* best = nullptr;
  for (const Copy& copy : copies) {
    if (copy.state == Copy::State::kUsable && (best == nullptr || rank(copy) > rank(*best))) best = &copy;
  }
  return best;
}

Plan ChoosePlan(const Survey& survey, const std::set<int32_t>& lost) {
  Plan plan = NextStage(survey, lost);
  if (plan.steps.empty()) EndWaitsElsewhere(survey, plan);
  const bool is_stuck = plan.steps.empty() && !survey.problems.empty();
  for (const auto& [condition, repair] : kRepairs) {
    if (survey.conditions.contains(condition)) plan.notes.emplace_back(repair);
  }
  for (const auto& [node, why] : survey.unasked) {
    plan.notes.push_back(std::format("From here, {} cannot be asked: {}", NodeName(node), why));
    if (is_stuck) plan.steps.push_back({node, "Look at its stores and replicas", {"chronikctl recover"}});
  }
  return plan;
}

}  // namespace chronik::ctl::recovery
