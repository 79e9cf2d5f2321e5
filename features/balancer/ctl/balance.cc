// SPDX-License-Identifier: Apache-2.0
// `chronikctl balance` and `topic add-replicas`.
#include <algorithm>
#include <format>
#include <iostream>
#include <memory>
#include <string>

#include "tools/ctl/admin_client.h"
#include "tools/ctl/command_kinds.h"
#include "tools/ctl/help.h"
#include "tools/ctl/output.h"

namespace chronik::ctl {
namespace {

struct BalanceOptions {
  std::string topic;
  int32_t partition = 0;
  uint32_t replication_factor = 0;  // 0: the cluster's default
  Waiting waiting;
};

void PrintState(const Json::Value& balance) {
  std::println(std::cout, "{}; {} partitions are moving, {} are pinned", Text(balance["state"]),
               Text(balance["moving"]), Text(balance["pinned"]));
  for (const Json::Value& obstacle : balance["obstacles"])
    std::println(std::cout, "  {}  {}", Text(obstacle["kind"]), Text(obstacle["message"]));
}

void PrintMoves(const Json::Value& moves) {
  if (moves.empty()) return;
  Table table({"TOPIC", "PARTITION", "FROM", "TO", "CAUSE"});
  for (const Json::Value& move : moves)
    table.Add(
        {Text(move["topic"]), Text(move["partition"]), Text(move["from"]), Text(move["to"]), Text(move["cause"])});
  std::println(std::cout);
  table.Print();
}

int BalanceStatus(const Globals& globals, const BalanceOptions& options) {
  Json::Value balance;
  const auto rests = [&] {
    balance = GetAdmin(globals, "/v1/balance");
    return balance["state"] != "moving" && balance["state"] != "waiting";
  };
  const bool late = !rests() && options.waiting.wait && !WaitUntil(options.waiting, rests);
  if (globals.json()) {
    PrintJson(balance);
  } else {
    PrintState(balance);
    Table table({"NODE", "STATE", "REPLICAS", "PREFERRED", "LEADERS", "DISK%"});
    for (const Json::Value& node : balance["nodes"]) {
      table.Add({Text(node["id"]), Text(node["state"]), Text(node["replicas"]), Text(node["preferred"]),
                 Text(node["leaders"]), Text(node["disk_percent"])});
    }
    std::println(std::cout);
    table.Print();
    PrintMoves(balance["in_progress"]);
  }
  return late ? kNotInTime : kOk;
}

int BalancePlan(const Globals& globals) {
  const Json::Value balance = GetAdmin(globals, "/v1/balance");
  if (globals.json()) return PrintOutcome(globals, balance, "");
  PrintState(balance);
  if (balance["planned"].empty()) std::println(std::cout, "no move would begin now");
  PrintMoves(balance["planned"]);
  return kOk;
}

int BalanceExplain(const Globals& globals, const BalanceOptions& options) {
  const std::string partition = std::to_string(options.partition);
  const Json::Value placement =
      GetAdmin(globals, "/v1/partitions/" + Escape(options.topic) + "/" + partition + "/placement");
  if (globals.json()) return PrintOutcome(globals, placement, "");
  std::println(std::cout, "replicas    {}\nlast move   {}\nstate       {}: {}\n", Text(placement["replicas"]),
               Text(placement["last_move"]), Text(placement["kind"]), Text(placement["message"]));
  Table table({"NODE", "RULE", "WHY"});
  for (const Json::Value& node : placement["nodes"])
    table.Add({Text(node["id"]), Text(node["kind"]), Text(node["message"])});
  table.Print();
  return kOk;
}

int BalancePause(const Globals& globals, bool paused) {
  return PrintOutcome(globals, PostAdmin(globals, paused ? "/v1/balance/pause" : "/v1/balance/resume"),
                      paused ? "the balancer is paused; moves in progress continue" : "the balancer is resumed");
}

int BalanceUnpin(const Globals& globals, const BalanceOptions& options) {
  const std::string query = options.topic.empty() ? "" : "?topic=" + Escape(options.topic);
  return PrintOutcome(globals, PostAdmin(globals, "/v1/balance/unpin" + query),
                      "the balancer may move these partitions");
}

Json::Value PartitionsOfTopic(const Globals& globals, const std::string& topic) {
  return GetAdmin(globals, "/v1/partitions?topic=" + Escape(topic))["partitions"];
}

// The least of its partitions, because a moving one has more.
int ReplicationFactorOf(const Globals& globals, const std::string& topic) {
  int least = INT32_MAX;
  for (const Json::Value& partition : PartitionsOfTopic(globals, topic))
    least = std::min(least, static_cast<int>(partition["replicas"].size()));
  return least;
}

int TopicAddReplicas(const Globals& globals, const BalanceOptions& options) {
  const std::string factor = std::to_string(options.replication_factor);
  if (options.replication_factor != 0) {
    // The cluster may have answered an earlier request for two replicas with three.
    const int most = options.replication_factor == 2 ? 3 : options.replication_factor;
    if (const int current = ReplicationFactorOf(globals, options.topic); current > most) {
      throw Failure(kFailed, std::format("topic '{}' has {} replicas, more than {}; `partitions move` removes replicas",
                                         options.topic, current, factor));
    }
  }
  const Json::Value answer =
      PostAdmin(globals, "/v1/topics/" + Escape(options.topic) + "/add-replicas",
                options.replication_factor == 0 ? "" : R"({"replication_factor":)" + factor + "}");
  const auto count_moving = [&] {
    const Json::Value partitions = PartitionsOfTopic(globals, options.topic);
    return static_cast<size_t>(std::count_if(partitions.begin(), partitions.end(),
                                             [](const Json::Value& p) { return p.isMember("previous"); }));
  };
  if (options.waiting.wait) {
    AwaitNone(options.waiting, "partitions that are being copied", count_moving);
  } else if (count_moving() > 0) {
    return PrintOutcome(globals, answer, "the replicas are being added");
  }
  const std::string replicas = std::to_string(ReplicationFactorOf(globals, options.topic));
  return PrintOutcome(globals, answer,
                      std::format("the replication factor of topic {} is {}", options.topic, replicas));
}

void AddBalanceGroup(CLI::App* app, const LinePtr& line) {
  const auto options = std::make_shared<BalanceOptions>();
  CLI::App* balance = Group(app, "balance", "The balancer, which places leaders and replicas");
  ListBefore("store", balance);
  CLI::App* status = AdminCommand(
      balance, "status", "Shows each node's leaders and replicas, the moves in progress, and why an imbalance stays",
      line, [options](Line& l) { return BalanceStatus(l.globals, *options); });
  AddWaiting(status, &options->waiting, "the balancer has nothing more to do");
  AdminCommand(balance, "plan", "Lists the moves that would begin now, also while the balancer is paused", line,
               [](Line& l) { return BalancePlan(l.globals); });
  AdminCommand(balance, "pause", "Stops the balancer from moving replicas and leaders, also across restarts", line,
               [](Line& l) { return BalancePause(l.globals, true); });
  AdminCommand(balance, "resume", "Lets a paused balancer work again", line,
               [](Line& l) { return BalancePause(l.globals, false); });
  CLI::App* explain = AdminCommand(balance, "explain",
                                   "Explains where a partition is placed, with the rule that excludes each other node",
                                   line, [options](Line& l) { return BalanceExplain(l.globals, *options); });
  explain->add_option("topic", options->topic, "The topic")->required()->type_name("NAME");
  explain->add_option("partition", options->partition, "The partition")
      ->required()
      ->check(CLI::NonNegativeNumber)
      ->type_name("N");
  AdminCommand(balance, "unpin", "Lets the balancer move partitions that an operator has reassigned", line,
               [options](Line& l) { return BalanceUnpin(l.globals, *options); })
      ->add_option("-t,--topic", options->topic, "The topic; else all")
      ->type_name("NAME");
}

void AddReplicasCommand(CLI::App* topics, const LinePtr& line) {
  const auto options = std::make_shared<BalanceOptions>();
  CLI::App* replicate = AdminCommand(topics, "add-replicas", "Raises the replication factor while the topic serves",
                                     line, [options](Line& l) { return TopicAddReplicas(l.globals, *options); });
  replicate->add_option("name", options->topic, "The topic")->required()->type_name("NAME");
  replicate
      ->add_option("-r,--replication-factor", options->replication_factor,
                   "Replicas that each partition is to have; else the cluster's default")
      ->check(CLI::PositiveNumber)
      ->type_name("N");
  AddWaiting(replicate, &options->waiting, "the new replicas are in sync");
  ListBefore("list", replicate);
}

void AddBalancerExamples(CLI::App* app) {
  AddExamples(app, {"chronikctl balance status", "chronikctl balance plan", "chronikctl balance pause",
                    "chronikctl balance resume", "chronikctl balance explain orders 0",
                    "chronikctl balance unpin --topic orders",
                    "chronikctl topic add-replicas orders --replication-factor 3 --wait"});
}

}  // namespace

void AddBalancer(CLI::App* app, const LinePtr& line) {
  AddBalanceGroup(app, line);
  AddReplicasCommand(app->get_subcommand("topic"), line);
  AddBalancerExamples(app);
}

}  // namespace chronik::ctl
