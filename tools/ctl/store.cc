// SPDX-License-Identifier: Apache-2.0
#include "tools/ctl/store.h"

#include <format>
#include <iostream>

#include "kernel/base/size_text.h"
#include "kernel/protocol/generated/alter_replica_log_dirs.h"
#include "tools/ctl/admin_client.h"
#include "tools/ctl/kafka_cluster.h"
#include "tools/ctl/loss.h"
#include "tools/ctl/output.h"

namespace chronik::ctl {
namespace {

struct StoreCommand {
  std::string name;
  std::string topic;
  int32_t partition = 0;
  bool cancel = false;
  bool accept_loss = false;
  Waiting waiting;
};

std::string DetailOf(const Json::Value& store) {
  std::string detail = store["detail"].asString();
  for (const auto& [count, text] : {std::pair("blocked", " replicas should leave, but no store takes them"),
                                    {"waiting", " replicas of its class wait for their copy"},
                                    {"set_aside", " logs are set aside"}}) {
    if (store[count].asUInt64() > 0) detail += (detail.empty() ? "" : "; ") + Text(store[count]) + text;
  }
  return Text(Json::Value(detail));
}

int PrintStores(const Globals& globals, const Json::Value& answer) {
  const auto size = [](const Json::Value& bytes) { return bytes.isNull() ? "-" : SizeText(bytes.asUInt64()); };
  Table table({"STORE", "CLASS", "PLUGIN", "STATE", "REPLICAS", "INCOMING", "LOGS", "FREE", "DIRECTORY", "DETAIL"});
  for (const Json::Value& store : answer["stores"]) {
    table.Add({Text(store["name"]), Text(store["class"]), Text(store["plugin"]),
               Text(store["state"]) + (store["draining"].asBool() ? ",draining" : ""), Text(store["replicas"]),
               Text(store["incoming"]), size(store["log_bytes"]), size(store["available_bytes"]),
               Text(store["directory"]), DetailOf(store)});
  }
  return PrintOutcome(globals, answer, table);
}

// With --wait, first waits until no replica is moving, or left in the store that the command names.
int ShowStores(const Globals& globals, const StoreCommand& command) {
  Json::Value answer;
  uint64_t told = 0;
  const bool in_time = WaitUntil(command.waiting, [&] {
    answer = GetAdmin(globals, "/v1/stores");
    uint64_t moving = 0;
    uint64_t left = 0;
    bool starting = false;  // its replicas may be unknown

    for (const Json::Value& store : answer["stores"]) {
      moving += store["incoming"].asUInt64() + store["blocked"].asUInt64() + store["waiting"].asUInt64();
      starting |= store["state"] == "starting" && (command.name.empty() || store["name"] == command.name);
      if (store["name"] == command.name) left = store["replicas"].asUInt64();
    }
    if (command.name.empty()) left = moving;
    if (!command.waiting.wait || (left == 0 && !starting)) return true;
    if (std::exchange(told, left) != left) std::println(std::cerr, "replicas to move: {}", left);
    return false;
  });
  PrintStores(globals, answer);
  return in_time ? kOk : kNotInTime;
}

int DrainStore(const Globals& globals, const StoreCommand& command) {
  Json::Value asked;
  asked["name"] = command.name;
  asked["draining"] = !command.cancel;
  PostAdmin(globals, "/v1/stores/drain", asked.toStyledString());
  return ShowStores(globals, command);
}

int GiveUpLogs(const Globals& globals, const std::string& action, const StoreCommand& command) {
  Json::Value asked;
  asked["name"] = command.name;
  const AdminAnswer answer = PostWithLoss(globals, "/v1/stores/" + action, asked, command.accept_loss);
  if (answer.status != 200) ThrowRefused(answer);
  return PrintStores(globals, answer.body);
}

int MoveReplica(const Globals& globals, const StoreCommand& command) {
  const Json::Value listed = GetAdmin(globals, "/v1/stores");
  protocol::AlterReplicaLogDirsRequest request;
  for (const Json::Value& store : listed["stores"]) {
    if (store["name"] == command.name)
      request.dirs.push_back({store["directory"].asString(), {{command.topic, {command.partition}}}});
  }
  if (request.dirs.empty()) throw Failure(kNotFound, "there is no store '" + command.name + "'");
  const Globals there = KafkaCluster(globals).At(GetAdmin(globals, "/v1/cluster")["node_id"].asInt());
  CheckKafka(Ask<protocol::AlterReplicaLogDirsResponse>(there, request).results.at(0).partitions.at(0).error_code,
             std::format("moving {}-{} to store '{}'", command.topic, command.partition, command.name));
  return PrintStores(globals, GetAdmin(globals, "/v1/stores"));
}

}  // namespace

void AddStores(CLI::App* app, const LinePtr& line) {
  const auto command = std::make_shared<StoreCommand>();
  CLI::App* group = Group(app, "store", "The log stores of one broker");
  CLI::App* list = AdminCommand(
      group, "list", "Lists each store's class, state, replicas and free space", line,
      [command](Line& l) {
        return command->waiting.wait ? ShowStores(l.globals, *command)
                                     : PrintStores(l.globals, GetAdmin(l.globals, "/v1/stores"));
      },
      kOneBroker);
  AddWaiting(list, &command->waiting, "every replica is in the store that it belongs in");
  CLI::App* drain = AdminCommand(
      group, "drain", "Moves a store's replicas to the other stores of its class", line,
      [command](Line& l) { return DrainStore(l.globals, *command); }, kOneBroker);
  AddWaiting(drain, &command->waiting, "it has no replica");
  drain->add_flag("--cancel", command->cancel, "Lets the store take replicas again")->excludes("--wait");
  CLI::App* replace = AdminCommand(
      group, "replace",
      "Copies the replicas of an offline store anew from their leaders, and takes its present disk into use", line,
      [command](Line& l) { return GiveUpLogs(l.globals, "replace", *command); }, kOneBroker);
  CLI::App* purge = AdminCommand(
      group, "purge", "Deletes the logs that a replacement has set aside", line,
      [command](Line& l) { return GiveUpLogs(l.globals, "purge", *command); }, kOneBroker);
  for (CLI::App* each : {replace, purge})
    each->add_flag("--accept-loss", command->accept_loss,
                   "Also if records may be lost; without this option, the possible loss is shown");
  CLI::App* move = AdminCommand(
      group, "move", "Begins to move one replica to this store, within its class", line,
      [command](Line& l) { return MoveReplica(l.globals, *command); }, kOneBroker);
  move->add_option("-t,--topic", command->topic, "The topic")->required()->type_name("NAME");
  move->add_option("-p,--partition", command->partition, "The partition")->required()->type_name("N");
  for (CLI::App* each : {drain, replace, purge, move})
    each->add_option("store", command->name, "Its name")->required()->type_name("NAME");
}

}  // namespace chronik::ctl
