// SPDX-License-Identifier: Apache-2.0
#include "features/queues/ctl/queue_commands.h"

#include <memory>
#include <string>
#include <vector>

#include "features/queues/ctl/dead_letters.h"
#include "features/queues/ctl/queue_config.h"
#include "features/queues/ctl/queue_describe.h"
#include "features/queues/ctl/queue_kind.h"
#include "features/queues/ctl/queue_lifecycle.h"
#include "features/queues/ctl/queue_list.h"
#include "features/queues/ctl/redrive.h"
#include "tools/ctl/help.h"
#include "tools/ctl/position.h"

namespace chronik::ctl {
namespace {

CLI::App* QueueCommand(CLI::App* parent, const std::string& name, const std::string& what, const LinePtr& line,
                       const Action& run) {
  CLI::App* command = Command(parent, name, what, line, run);
  command->add_option("name", line->group.id, "The queue, which is the group.id of its workers")
      ->required()
      ->check([](const std::string& id) { return id.empty() ? "must not be empty" : ""; })
      ->type_name("NAME");
  return command;
}

void AddQueueCreation(CLI::App* queues, const LinePtr& line) {
  const auto options = std::make_shared<NewQueueOptions>();
  CLI::App* create = QueueCommand(queues, "create", "Creates a share group, and its topics if they are missing", line,
                                  [options](Line& l) { return QueueCreate(l.globals, l.group.id, *options); });
  create->add_option("-t,--topic", options->topic, "The topic of the jobs")->required()->type_name("NAME");
  create->add_option("-p,--partitions", options->partitions, "Partitions of a new topic; else the broker's default")
      ->check(CLI::PositiveNumber)
      ->type_name("N");
  create->add_option("--from", options->from, std::string("The first job: ") + kPositionHelp)
      ->default_val("beginning")
      ->type_name("WHERE");
  create
      ->add_option("--dead-letters", options->dead_letter_topic,
                   "The topic for copies of the jobs that are given up; else TOPIC.dead")
      ->type_name("NAME");
  create->add_option("--set", options->configs, "A config of the queue; may be repeated")
      ->allow_extra_args(false)
      ->type_name("KEY=VALUE");
}

void AddQueueConfigs(CLI::App* queues, const LinePtr& line) {
  const auto words = std::make_shared<std::vector<std::string>>();
  CLI::App* configs = Group(queues, "config", "Configs of a queue");
  QueueCommand(configs, "get", "Shows all configs of a queue", line,
               [](Line& l) { return QueueConfigGet(l.globals, l.group.id); });
  CLI::App* set =
      QueueCommand(configs, "set", "Sets configs of a queue, all of those named or none", line,
                   [words](Line& l) { return QueueConfigChange(l.globals, l.group.id, ParseConfigChanges(*words)); });
  set->add_option("configs", *words, "One or more")->required()->type_name("KEY=VALUE");
  CLI::App* remove =
      QueueCommand(configs, "delete", "Resets configs of a queue to their defaults", line, [words](Line& l) {
        QueueConfigChanges changes;
        for (const std::string& key : *words) changes[key] = std::nullopt;
        return QueueConfigChange(l.globals, l.group.id, changes);
      });
  remove->add_option("configs", *words, "One or more")->required()->type_name("KEY");
}

void AddQueueExamples(CLI::App* app) {
  AddExamples(
      app, {"chronikctl queue create mailers --topic mails", "chronikctl queue list",
            "chronikctl queue describe mailers", "chronikctl queue delete mailers",
            "chronikctl queue config get mailers", "chronikctl queue config set mailers share.delivery.count.limit=3",
            "chronikctl queue config delete mailers share.delivery.count.limit",
            "chronikctl queue dead-letters mailers", "chronikctl queue redrive mailers --execute"});
}

}  // namespace

void AddQueues(CLI::App* app, const LinePtr& line) {
  line->feature_kinds.push_back(&kQueueKind);
  CLI::App* queues = Group(app, "queue", "Share groups as job queues");
  AddQueueCreation(queues, line);
  AdminCommand(queues, "list",
               "Lists the queues as `group queues` does; without access to the admin API, with only their lag", line,
               [](Line& l) { return QueueList(l.globals); });
  QueueCommand(queues, "describe",
               "Shows the lag of each partition, the partitions of each worker, and the jobs that are held", line,
               [](Line& l) { return QueueDescribe(l.globals, l.group.id); });
  QueueCommand(queues, "delete", "Deletes a queue without workers, and its configs; its topics stay", line,
               [](Line& l) { return QueueDelete(l.globals, l.group.id); });
  AddQueueConfigs(queues, line);
  CLI::App* letters =
      QueueCommand(queues, "dead-letters", "Prints the jobs that were given up, as one JSON object on each line", line,
                   [](Line& l) { return QueueDeadLetters(l.globals, l.group.id, l.all); });
  letters->add_flag("--all", line->all, "Also those that have been sent back or skipped");
  const auto options = std::make_shared<RedriveOptions>();
  CLI::App* redrive = QueueCommand(queues, "redrive", "Sends the jobs that were given up back to their topic", line,
                                   [options](Line& l) { return QueueRedrive(l.globals, l.group.id, *options); });
  redrive->add_flag("--execute", options->execute, "Sends them; without it they are only counted");
  redrive->add_flag("--skip-unsendable", options->skip_unsendable,
                    "Passes the jobs that are gone or that their topic refuses, instead of stopping there");
  AddQueueExamples(app);
}

}  // namespace chronik::ctl
