// SPDX-License-Identifier: Apache-2.0
#include "features/archive/ctl/deleted_topics.h"

#include <chrono>
#include <format>
#include <iostream>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "kernel/base/size_text.h"
#include "tools/ctl/admin_client.h"
#include "tools/ctl/output.h"
#include "tools/ctl/quantities.h"
#include "tools/ctl/waiting.h"

namespace chronik::ctl {
namespace {

struct DeletedTopicOptions {
  std::string name;
  std::string id;
  std::string as;
  int replication_factor = 0;
  std::vector<std::string> configs;
  bool deleted_records = false;
  Waiting waiting;

  Json::Value Selection() const {
    Json::Value body;
    body["name"] = name;
    body["id"] = id;
    return body;
  }
};

std::string RestoreLine(const Json::Value& restore) {
  return std::format("restoring {}: {} of {} offsets are left{}", Text(restore["topic"]), Text(restore["offsets_left"]),
                     Text(restore["offsets"]), restore["problem"].isNull() ? "" : "; " + Text(restore["problem"]));
}

int ListDeleted(const Globals& globals) {
  const Json::Value all = GetAdmin(globals, "/v1/deleted-topics");
  if (globals.json()) return PrintOutcome(globals, all, "");
  Table table({"TOPIC", "ID", "PARTITIONS", "SIZE", "DELETED", "EXPIRES", "INCOMPLETE"});
  for (const Json::Value& topic : all["topics"]) {
    table.Add({Text(topic["name"]), Text(topic["id"]), Text(topic["partitions"]), SizeText(topic["bytes"].asUInt64()),
               Text(topic["deleted_at"]), Text(topic["expires_at"]),
               (topic["incomplete"].empty() ? "" : "partition ") + Text(topic["incomplete"])});
  }
  table.Print();
  for (const Json::Value& restore : all["restores"]) std::println(std::cout, "{}", RestoreLine(restore));
  return kOk;
}

Json::Value TopicIdOf(const Globals& globals, const std::string& name) {
  return GetAdmin(globals, "/v1/partitions?topic=" + Escape(name))["partitions"][0]["topic_id"];
}

// A restore also leaves the list if its topic is deleted, and a client may then create the name again.
void AwaitRestore(const Globals& globals, const std::string& name, const Waiting& waiting) {
  constexpr std::chrono::seconds kProgressInterval{2};
  const Json::Value id = TopicIdOf(globals, name);
  auto reported = std::chrono::steady_clock::now();
  std::string state;
  const bool ended = WaitUntil(waiting, [&] {
    const AdminAnswer answer = AskAdmin(globals, "GET", "/v1/deleted-topics");
    if (answer.status != 200 && answer.status < 500) ThrowRefused(answer);
    state = answer.status == 200 ? "" : Text(answer.body["message"]);
    for (const Json::Value& restore : answer.body["restores"]) {
      if (restore["topic"] == name) state = RestoreLine(restore);
    }
    if (state.empty() && TopicIdOf(globals, name) != id)
      throw Failure(kFailed, "topic " + name + " was deleted meanwhile");
    if (!state.empty() && std::chrono::steady_clock::now() - reported >= kProgressInterval) {
      std::println(std::cerr, "{}", state);
      reported = std::chrono::steady_clock::now();
    }
    return state.empty();
  });
  if (!ended) throw Failure(kNotInTime, "the restore goes on; " + state);
}

int RestoreDeleted(const Globals& globals, const DeletedTopicOptions& options) {
  const std::string name = options.as.empty() ? options.name : options.as;
  Json::Value body = options.Selection();
  body["as"] = name;
  body["replication_factor"] = options.replication_factor;
  if (options.deleted_records) body["deleted_records"] = true;
  for (const std::string& config : options.configs) {
    const size_t equals = config.find('=');
    if (equals == std::string::npos) throw Failure(kUsage, "--topic-config " + config + " is not KEY=VALUE");
    const std::string key = config.substr(0, equals);
    body["configs"][key] = PlainConfigValue(key, config.substr(equals + 1));
  }
  Json::Value out;
  out["topic"] = name;
  out["source"] = PostAdminJson(globals, "/v1/deleted-topics/restore", body);
  if (const Json::Value& incomplete = out["source"]["incomplete"]; !incomplete.empty())
    std::println(std::cerr, "chronikctl: warning: the archive may lack the last records of partitions {}",
                 Text(incomplete));
  if (options.waiting.wait) AwaitRestore(globals, name, options.waiting);
  out["restored"] = options.waiting.wait;
  const char* const state = options.waiting.wait ? " restored" : " is being restored; see `chronikctl topic deleted`";
  const char* const pause = out["source"]["past_retention"] == true && !options.deleted_records
                                ? "\nits records are older than its former retention.ms, which pauses for at least an "
                                  "hour; raise it to keep them"
                                : "";
  return PrintOutcome(globals, out, std::format("topic {}{}{}", name, state, pause));
}

int PurgeDeleted(const Globals& globals, const DeletedTopicOptions& options) {
  const Json::Value topic = PostAdminJson(globals, "/v1/deleted-topics/purge", options.Selection());
  std::string fate = topic["origin"].isNull() ? "leave the sink after archive.delete_delay"
                                              : "belong to cluster " + Text(topic["origin"]) + ", and stay";
  if (!topic["inherited_from"].isNull())
    fate += "; the tiered records from before the restore belong to cluster " + Text(topic["inherited_from"]) +
            ", and stay";
  return PrintOutcome(globals, topic, std::format("topic {} purged; its objects {}", options.name, fate));
}

}  // namespace

void AddDeletedTopics(CLI::App* topics, const LinePtr& line) {
  const auto options = std::make_shared<DeletedTopicOptions>();
  CLI::App* const list = AdminCommand(
      topics, "deleted", "Lists the deleted topics that archive.keep_deleted keeps, and the restores in progress", line,
      [](Line& l) { return ListDeleted(l.globals); });
  CLI::App* const restore =
      AdminCommand(topics, "restore", "Brings a deleted topic back from the archive, at the same offsets", line,
                   [options](Line& l) { return RestoreDeleted(l.globals, *options); });
  CLI::App* const purge = AdminCommand(topics, "purge", "Deletes the archive of a deleted topic permanently", line,
                                       [options](Line& l) { return PurgeDeleted(l.globals, *options); });
  for (CLI::App* const command : {restore, purge}) {
    command->add_option("name", options->name, "The deleted topic")->required()->type_name("NAME");
    command->add_option("--id", options->id, "Its id, if the name was deleted several times")->type_name("ID");
  }
  restore->add_option("--as", options->as, "The name of the new topic; else the former one")->type_name("NAME");
  restore
      ->add_option("-r,--replication-factor", options->replication_factor, "Replicas of each partition; else as before")
      ->check(CLI::PositiveNumber)
      ->type_name("N");
  restore->add_option("-c,--topic-config", options->configs, "Replaces a former configuration; may be repeated")
      ->type_name("KEY=VALUE")
      ->allow_extra_args(false);
  restore->add_flag(
      "--deleted-records", options->deleted_records,
      "Also brings back what retention or DeleteRecords has deleted; with --as, the topic may still exist");
  AddWaiting(restore, &options->waiting, "the topic has all records and takes new ones");
  for (CLI::App* const command : {list, restore, purge}) ListBefore("stats", command);
}

}  // namespace chronik::ctl
