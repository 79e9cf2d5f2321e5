// SPDX-License-Identifier: Apache-2.0
// The command lines of topics, groups and quotas.

#include <filesystem>
#include <string>

#include "tools/ctl/command_kinds.h"
#include "tools/ctl/config_commands.h"
#include "tools/ctl/offset_deletion.h"
#include "tools/ctl/position.h"
#include "tools/ctl/transaction_commands.h"

namespace chronik::ctl {
namespace {

// Kafka's tools take a topic's configs as --config KEY=VALUE. Here that option also names the broker's files.
void TakeTopicConfigs(Line& line) {
  std::erase_if(line.globals.configs, [&line](const std::string& value) {
    std::error_code ignored;
    const bool of_topic = value.contains('=') && !std::filesystem::exists(value, ignored);
    if (of_topic) line.new_topic.configs.push_back(value);
    return of_topic;
  });
}

void AddGroups(CLI::App* app, const LinePtr& line) {
  GroupOptions& g = line->group;
  CLI::App* groups = Group(app, "group", "Consumer groups and share groups");
  Command(groups, "list", "Lists all groups, with their state and lag", line,
          [](Line& l) { return GroupList(l.globals); });
  AdminCommand(groups, "queues",
               "Shows the lag, locks, redeliveries and records given up of each share group and topic", line,
               [](Line& l) { return GroupQueues(l.globals); });
  CLI::App* describe =
      Command(groups, "describe", "Shows a group's committed offset, lag and consumer in each partition", line,
              [](Line& l) { return GroupDescribe(l.globals, l.group); });
  CLI::App* reset = Command(groups, "reset-offsets", "Moves the offsets of a group without members, within the logs",
                            line, [](Line& l) { return GroupResetOffsets(l.globals, l.group); });
  CLI::App* remove = Command(groups, "delete", "Deletes a group without members, and its offsets", line,
                             [](Line& l) { return GroupDelete(l.globals, l.group); });
  for (CLI::App* command : {describe, reset, remove})
    command->add_option("name", g.id, "The group")->required()->type_name("NAME");
  CLI::Option* topic = reset->add_option("-t,--topic", g.topic, "The topic; else all that the group has offsets for");
  AddPartitionFilter(reset, topic->type_name("NAME"), &g.partitions);
  CLI::Option* to = reset->add_option("--to", g.to, kPositionHelp);
  reset->add_option("--shift-by", g.shift_by, "Moves by so many records; back if negative")
      ->excludes(to->type_name("WHERE"))
      ->type_name("N");
  reset->add_flag("--execute", g.execute, "Commits the offsets; without it they are only shown");
  AddOffsetDeletion(groups, line);
  AddGroupConfigs(groups, line);
}

void AddTopicConfigs(CLI::App* topics, const LinePtr& line) {
  TopicConfigOptions& options = line->topic_config;
  CLI::App* configs = Group(topics, "config", "Configurations of a topic");
  CLI::App* get = Command(configs, "get", "Shows the configs that are set for a topic", line,
                          [](Line& l) { return TopicConfigGet(l.globals, l.topic_config); });
  CLI::App* set = Command(configs, "set", "Sets configurations of a topic, all of those named or none", line,
                          [](Line& l) { return TopicConfigSet(l.globals, l.topic_config); });
  CLI::App* remove = Command(configs, "delete", "Resets configurations of a topic to the broker's defaults", line,
                             [](Line& l) { return TopicConfigDelete(l.globals, l.topic_config); });
  for (CLI::App* command : {get, set, remove})
    command->add_option("name", options.topic, "The topic")->required()->type_name("NAME");
  get->add_flag("--all", options.all, "Those too that come from the broker or are defaults");
  set->add_option("configs", options.configs, "What to set; one or more")->required()->type_name("KEY=VALUE");
  remove->add_option("configs", options.configs, "Which; one or more")->required()->type_name("KEY");
  for (CLI::App* command : {set, remove})
    command->add_flag("--validate-only", options.validate_only, "Only asks whether it would be done");
}

void AddTopicData(CLI::App* topics, const LinePtr& line) {
  AdminCommand(topics, "stats",
               "Shows the bytes on disk and in the archive, and the traffic of one second; from another machine, for "
               "all brokers",
               line, [](Line& l) { return TopicStats(l.globals, l.topic); })
      ->add_option("name", line->topic, "The topic; else all")
      ->type_name("NAME");
  DeleteRecordsOptions& options = line->delete_records;
  CLI::App* trim = Command(topics, "delete-records", "Deletes the oldest records of a topic", line,
                           [](Line& l) { return TopicDeleteRecords(l.globals, l.delete_records); });
  AddPartitionFilter(trim, trim->add_option("name", options.topic, "The topic")->required()->type_name("NAME"),
                     &options.partitions);
  trim->add_option("--before", options.before, kPositionHelp)->required()->type_name("WHERE");
  trim->add_flag("--execute", options.execute, "Deletes them; without it the offsets are only shown");
}

void AddTopicDeletion(CLI::App* topics, const LinePtr& line) {
  const auto deletion = std::make_shared<TopicDeletion>();
  CLI::App* remove = Command(topics, "delete", "Deletes a topic with all its messages, unless it is in use", line,
                             [deletion](Line& l) { return TopicDelete(l.globals, *deletion); });
  remove->add_option("name", deletion->name, "The topic")->required()->type_name("NAME");
  remove->add_flag("--if-exists", deletion->if_exists, "Succeeds if there is no such topic");
  remove->add_flag("--force", deletion->force,
                   "Deletes it even if a group reads it, or it was written in the last week");
  remove->add_flag("--accept-loss", deletion->accept_loss,
                   "Deletes it even if archive.keep_deleted cannot keep all its records");
}

void AddTopics(CLI::App* app, const LinePtr& line) {
  CLI::App* topics = Group(app, "topic", "Topics");
  CLI::App* create = Command(
      topics, "create", "Creates a topic", line, [](Line& l) { return TopicCreate(l.globals, l.new_topic); },
      &TakeTopicConfigs);
  create->add_option("name", line->new_topic.name, "The topic")->required()->type_name("NAME");
  create->add_option("-p,--partitions", line->new_topic.partitions, "How many; else the broker's default")
      ->check(CLI::PositiveNumber)
      ->type_name("N");
  create
      ->add_option("-r,--replication-factor", line->new_topic.replication_factor,
                   "Replicas of each partition; else the broker's default")
      ->check(CLI::PositiveNumber)
      ->type_name("N");
  create
      ->add_option("-c,--topic-config", line->new_topic.configs,
                   "A configuration of the topic; may be repeated. --config KEY=VALUE does the same")
      ->type_name("KEY=VALUE")
      ->allow_extra_args(false);
  CLI::App* grow = Command(topics, "add-partitions", "Adds partitions; keys may then map to other partitions", line,
                           [](Line& l) { return TopicAddPartitions(l.globals, l.new_topic); });
  grow->add_option("name", line->new_topic.name, "The topic")->required()->type_name("NAME");
  grow->add_option("-p,--partitions", line->new_topic.partitions, "How many the topic is to have in all")
      ->required()
      ->check(CLI::PositiveNumber)
      ->type_name("N");
  Command(topics, "list", "Lists all topics", line, [](Line& l) { return TopicList(l.globals); });
  CLI::App* describe = Command(topics, "describe", "Shows a topic's partitions, leaders, replicas, offsets and configs",
                               line, [](Line& l) { return TopicDescribe(l.globals, l.topic); });
  describe->add_option("name", line->topic, "The topic")->required()->type_name("NAME");
  create->add_flag("--if-not-exists", line->new_topic.if_not_exists,
                   "Succeeds if the topic exists, whatever its settings");
  AddTopicDeletion(topics, line);
  AddTopicData(topics, line);
  AddTopicConfigs(topics, line);
}

void AddQuotas(CLI::App* app, const LinePtr& line) {
  CLI::App* quotas = Group(app, "quota", "Limits for users, client ids and IP addresses");
  Command(quotas, "list", "Lists all quotas", line, [](Line& l) { return QuotaList(l.globals); });
  CLI::App* set = Command(quotas, "set", "Sets quotas, which apply to each node separately", line,
                          [](Line& l) { return QuotaAlter(l.globals, l.quota, false); });
  CLI::App* remove =
      Command(quotas, "delete", "Deletes quotas", line, [](Line& l) { return QuotaAlter(l.globals, l.quota, true); });
  set->add_option("quotas", line->quota.quotas, "One or more, such as producer_byte_rate=10MiB")
      ->required()
      ->type_name("KEY=VALUE");
  remove->add_option("quotas", line->quota.quotas, "One or more")->required()->type_name("KEY");
  for (CLI::App* command : {set, remove}) {
    for (const std::string type : {"user", "client-id", "ip"}) {
      CLI::Option* named =
          command
              ->add_option_function<std::string>(
                  "--" + type, [line, type](const std::string& name) { line->quota.entity[type] = name; },
                  "Of this " + type)
              ->type_name("NAME");
      command
          ->add_flag_callback(
              "--default-" + type, [line, type] { line->quota.entity[type] = std::nullopt; },
              "Of each " + type + " that has none of its own")
          ->excludes(named);
    }
  }
}

}  // namespace

void AddDataCommands(CLI::App* app, const LinePtr& line) {
  AddTopics(app, line);
  AddGroups(app, line);
  AddTransactions(app, line);
  AddMessageCommands(app, line);
  AddQuotas(app, line);
}

}  // namespace chronik::ctl
