// SPDX-License-Identifier: Apache-2.0
#include "tools/ctl/commands.h"

#include <CLI/CLI.hpp>
#include <iostream>
#include <utility>

#include "kernel/base/version.h"
#include "kernel/config/nearest.h"
#include "tools/ctl/apply/apply.h"
#include "tools/ctl/cluster_check.h"
#include "tools/ctl/command_kinds.h"
#include "tools/ctl/config_commands.h"
#include "tools/ctl/from_kafka.h"
#include "tools/ctl/help.h"
#include "tools/ctl/maintenance.h"
#include "tools/ctl/plugin.h"
#include "tools/ctl/recovery/command.h"
#include "tools/ctl/setup/init.h"
#include "tools/ctl/store.h"
#include "tools/ctl/support.h"
#include "tools/ctl/upgrade.h"
#include "tools/ctl/user.h"
#include "tools/ctl/where.h"

namespace chronik::ctl {
namespace {

void AddGlobals(CLI::App* app, Globals* g, std::string* client_config, std::string* profile) {
  app->add_option("--format", g->format, "How answers are printed")
      ->check(CLI::IsMember({"text", "json"}))
      ->default_val("text");
  app->add_option("--config", g->configs, "A configuration file of the broker, to find it or its data; may be repeated")
      ->type_name("FILE")
      ->allow_extra_args(false);
  app->add_option("--data-dir", g->data_dir, "The broker's data directory")->type_name("DIR");
  app->add_option("--plugin-dir", g->plugin_dir, "Where plugins are")->type_name("DIR");
  app->add_option("--admin", g->admin,
                  "The admin endpoint: the path of its socket, host:port or http://host:port; else it is found from "
                  "--config or --data-dir")
      ->type_name("PATH-OR-URL");
  app->add_option("-b,--bootstrap,--bootstrap-server", g->bootstrap,
                  "Kafka listeners to begin with; else the one of the broker that --data-dir or --admin names, else "
                  "the one in --config. Of several, the first with the client's security.protocol")
      ->type_name("HOST:PORT");
  app->add_option("-F,--client-config,--command-config", *client_config,
                  "TLS and SASL settings for Kafka listeners, as Java or librdkafka properties")
      ->type_name("FILE");
  app->add_option("--profile", *profile,
                  "The client config ~/.config/chronik/NAME.properties; else $CHRONIKCTL_PROFILE")
      ->excludes("--client-config")
      ->type_name("NAME");
  app->add_option("--broker", g->broker, "From another machine: the broker to ask")
      ->check(CLI::PositiveNumber)
      ->type_name("NODE");
  app->add_option("--timeout", g->timeout_s, "How long to wait for a response, such as 15 or 2m")
      ->transform(InUnits(Measure::kSeconds))
      ->check(CLI::Range(1, 3600))
      ->default_val(15)
      ->type_name("SECONDS");
  for (const char* name : {"--data-dir", "--admin", "--bootstrap", "--client-config", "--profile"}) {
    app->get_option(name)->each([g, name](const std::string& value) {
      if (value.empty()) g->empty_options.insert(name);
    });
  }
}

void AddMembership(CLI::App* cluster, const LinePtr& line) {
  CLI::App* add =
      AdminCommand(cluster, "add",
                   "Prints the configuration of a new node, or writes its installer; refuses an id or address in use",
                   line, [](Line& l) { return ClusterAdd(l.globals, l.add); });
  add->add_option("node", line->add.node, "Its id, new in the cluster")
      ->required()
      ->check(CLI::Range(1, INT32_MAX))
      ->type_name("NODE");
  add->add_option("--addr", line->add.address, "Where clients are to reach it")->required()->type_name("HOST:PORT");
  add->add_option("--rpc-addr", line->add.rpc_address, "Where other nodes reach it; else the same host, port + 10000")
      ->type_name("HOST:PORT");
  add->add_option("--rack", line->add.rack, "Its rack")->type_name("NAME");
  add->add_option("--datacenter", line->add.datacenter, "Its datacenter, if the cluster has any")->type_name("NAME");
  add->add_option("--out", line->add.out, "Writes this new file in place of standard output")->type_name("FILE");
  AddFromOption(add, &line->add);
  AddWaiting(add, &line->add.waiting, "it has joined");
  CLI::App* leave =
      AdminCommand(cluster, "decommission", "Moves all replicas off a broker, and removes it from the cluster", line,
                   [](Line& l) { return ClusterDecommission(l.globals, l.leave); });
  CLI::App* stay =
      AdminCommand(cluster, "recommission", "Cancels a decommission; replicas that have moved stay where they are",
                   line, [](Line& l) { return ClusterRecommission(l.globals, l.leave); });
  for (CLI::App* command : {leave, stay})
    command->add_option("node", line->leave.node, "The broker")
        ->required()
        ->check(CLI::PositiveNumber)
        ->type_name("NODE");
  AddWaiting(leave, &line->leave.waiting, "it is no member any more");
}

void AddUpgrade(CLI::App* cluster, const LinePtr& line) {
  CLI::App* upgrade = Group(cluster, "upgrade", "The cluster version, which decides the formats that nodes write");
  AdminCommand(upgrade, "status", "Shows the cluster version, and the highest that each node supports", line,
               [](Line& l) { return UpgradeStatus(l.globals); });
  AdminCommand(upgrade, "finalize", "Raises the cluster version to the newest; no node can go back afterwards", line,
               [](Line& l) { return UpgradeFinalize(l.globals); });
}

void AddRecover(CLI::App* cluster, CLI::App* partitions, const LinePtr& line) {
  CLI::App* metadata = AdminCommand(
      cluster, "recover-metadata",
      "Continues from this broker's copy of the metadata, after a majority of its voters is permanently lost", line,
      [](Line& l) { return RecoverMetadata(l.globals, l.recover); }, kOneBroker);
  CLI::App* partition = AdminCommand(
      partitions, "recover",
      "Makes this broker's replica the leader and rebuilds the others from it, after a majority of a partition's "
      "replicas is permanently lost",
      line, [](Line& l) { return RecoverPartitions(l.globals, l.recover); }, kOneBroker);
  CLI::Option* topic =
      partition->add_option("-t,--topic", line->recover.topic, "The topic; else all")->type_name("NAME");
  partition
      ->add_option("-p,--partition", line->recover.partition,
                   "The partition; else all that have a replica there and no leader")
      ->check(CLI::NonNegativeNumber)
      ->needs(topic)
      ->type_name("N");
  for (CLI::App* command : {metadata, partition})
    command->add_flag("--accept-loss", line->recover.accept_loss, "Does it; without, it only says what would be lost");
  CLI::App* const rejoin = LocalCommand(cluster, "rejoin",
                                        "Sets a stopped node's data aside, so that it joins again after it was found "
                                        "to be an old copy, decommissioned, or given up by a failover",
                                        line, [](Line& l) {
                                          if (!l.recover.keep_logs) return Rejoin(l.globals, l.recover);
                                          l.globals.client = ChooseClientConfig(l.globals, l.client_config, l.profile);
                                          return RejoinWithLogs(l.globals, l.recover.accept_loss);
                                        });
  rejoin->add_flag("--accept-loss", line->recover.accept_loss,
                   "Keeps the copy in use instead; acknowledged records can be lost. With --keep-logs: gives up the "
                   "logs of partitions that were recovered without them");
  rejoin->add_flag("--keep-logs", line->recover.keep_logs,
                   "For a data directory that another one has replaced: the new generation begins with its logs");
}

void AddPlacement(CLI::App* partitions, const LinePtr& line) {
  PlacementOptions& p = line->placement;
  CLI::App* move = Command(partitions, "move", "Reassigns the partitions of a topic to other nodes while they serve",
                           line, [](Line& l) { return PartitionsMove(l.globals, l.placement); });
  AddPartitionFilter(move, move->add_option("-t,--topic", p.topic, "The topic")->required()->type_name("NAME"),
                     &p.partitions);
  CLI::Option* replicas = move->add_option("--replicas", p.replicas, "The nodes, with the preferred leader first")
                              ->delimiter(',')
                              ->check(CLI::PositiveNumber)
                              ->type_name("NODE,NODE");
  move->add_flag("--cancel", p.cancel, "Returns to the original replicas instead")->excludes(replicas);
  AddWaiting(move, &p.waiting, "the partitions have moved");
  CLI::App* elect = Command(partitions, "elect", "Makes the first replica of each partition its leader", line,
                            [](Line& l) { return PartitionsElect(l.globals, l.placement); });
  AddPartitionFilter(elect, elect->add_option("-t,--topic", p.topic, "The topic; else all")->type_name("NAME"),
                     &p.partitions);
}

void AddSupport(CLI::App* app, const LinePtr& line) {
  CLI::App* configs = Group(app, "config", "The configuration of a broker");
  AdminCommand(configs, "show",
               "Shows the settings that differ from the defaults, their origins, and warnings; secrets are hidden",
               line, [](Line& l) { return ConfigShow(l.globals, l.all); })
      ->add_flag("--all", line->all, "The defaults too");
  AddFromKafka(configs, line);
  AdminCommand(app, "support-bundle",
               "Prints one JSON document with a broker's configuration, health, partitions, metrics and machine, but "
               "no records or secrets",
               line, [](Line& l) { return SupportBundle(l.globals, l.out); })
      ->add_option("--out", line->out, "Writes this new file in place of standard output")
      ->type_name("FILE");
}

void AddCluster(CLI::App* app, const LinePtr& line) {
  CLI::App* cluster = Group(app, "cluster", "The cluster as one broker sees it");
  AdminCommand(cluster, "status", "Sums up the members, the metadata, the partitions and the health", line,
               [](Line& l) { return ClusterStatus(l.globals); });
  AdminCommand(cluster, "health", "Says whether the cluster is healthy, and why not; exit code 10 if not", line,
               [](Line& l) { return ClusterHealth(l.globals); });
  AdminCommand(cluster, "members", "Lists the brokers", line, [](Line& l) { return ClusterMembers(l.globals); });
  AdminCommand(
      cluster, "safe-to-stop", "Says whether this broker can stop without harm now; exit code 10 if not", line,
      [](Line& l) { return SafeToStop(l.globals); }, kOneBroker);

  AddClusterCheck(cluster, line);
  AddClusterInit(cluster, line);
  AddMembership(cluster, line);
  AddMaintenance(cluster, line);
  AddUpgrade(cluster, line);

  CLI::App* partitions = Group(app, "partitions", "Replicas and leaders");
  CLI::App* list =
      AdminCommand(partitions, "list", "Lists the leader, the replicas and the in-sync replicas of each partition",
                   line, [](Line& l) { return PartitionsList(l.globals, l.topic); });
  list->add_option("-t,--topic", line->topic, "Of this topic only")->type_name("NAME");
  CLI::App* transfer =
      AdminCommand(partitions, "transfer", "Transfers a partition's leadership to another replica, and waits for it",
                   line, [](Line& l) { return PartitionsTransfer(l.globals, l.transfer); });
  transfer->add_option("-t,--topic", line->transfer.topic, "The topic")->required()->type_name("NAME");
  transfer->add_option("-p,--partition", line->transfer.partition, "The partition")
      ->required()
      ->check(CLI::NonNegativeNumber)
      ->type_name("N");
  transfer->add_option("--to", line->transfer.to, "The node that shall lead")
      ->required()
      ->check(CLI::PositiveNumber)
      ->type_name("NODE");
  AddPlacement(partitions, line);
  AddRecover(cluster, partitions, line);
}

void AddUsers(CLI::App* app, const LinePtr& line) {
  CLI::App* users = Group(app, "user", "Users who authenticate with SASL PLAIN or SCRAM");
  CLI::App* create = AdminCommand(users, "create", "Creates a user; fails if it exists", line,
                                  [](Line& l) { return UserCreate(l.globals, l.user); });
  AdminCommand(users, "list", "Lists all users", line, [](Line& l) { return UserList(l.globals); });
  CLI::App* set = AdminCommand(users, "set-password", "Replaces the password of a user", line,
                               [](Line& l) { return UserSetPassword(l.globals, l.user); });
  const auto force = std::make_shared<bool>(false);
  CLI::App* remove = AdminCommand(users, "delete", "Deletes a user; its ACLs stay", line,
                                  [force](Line& l) { return UserDelete(l.globals, l.user, *force); });
  remove->add_flag("--force", *force, "Deletes it even if no other super user has a password");
  for (CLI::App* command : {create, set, remove})
    command->add_option("name", line->user, "The user, without User:")->required()->type_name("NAME");
  for (CLI::App* command : {create, set})
    command->add_flag("--password-stdin")
        ->description("Reads the password from standard input; one final newline is removed")
        ->disable_flag_override()
        ->required();
}

void AddAclOptions(CLI::App* command, AclOptions& a, bool is_filter) {
  const auto repeated = [command](const char* name, std::vector<std::string>& values, const char* type,
                                  const std::string& what) {
    return command->add_option(name, values, what + "; may be repeated")->type_name(type)->allow_extra_args(false);
  };
  repeated("--allow-principal", a.allowed, "User:NAME", "A principal that is allowed: a user, or Group:NAME");
  repeated("--deny-principal", a.denied, "User:NAME", "A principal that is denied: a user, or Group:NAME");
  if (is_filter) repeated("--principal", a.principals, "User:NAME", "A principal that is allowed or denied");
  repeated("--host", a.hosts, "ADDRESS", "The client's IP address or network; else any");
  CLI::Option* operation =
      repeated("--operation", a.operations, "NAME", "read, write, create, describe, all, or another of Kafka's");
  repeated("-t,--topic", a.topics, "NAME", "A topic, or * for the wildcard");
  repeated("--group", a.groups, "NAME", "A consumer group, or *");
  repeated("--transactional-id", a.transactional_ids, "NAME", "A transactional id, or *");
  command->add_flag("--cluster", a.cluster, "The cluster");
  command->add_flag("--prefixed", a.prefixed, "The names are prefixes; else they are literal");
  command
      ->add_flag("--producer", a.producer,
                 "Write, describe and create on --topic; write and describe on --transactional-id")
      ->excludes(operation);
  command->add_flag("--consumer", a.consumer, "Read and describe on --topic; read on --group")->excludes(operation);
}

void AddAcls(CLI::App* app, const LinePtr& line) {
  CLI::App* acls = Group(app, "acl", "Access control lists, enforced if security.authorization is on");
  CLI::App* create = AdminCommand(acls, "create", "Creates an ACL for each combination of the options", line,
                                  [](Line& l) { return AclCreate(l.globals, l.acl); });
  CLI::App* list = AdminCommand(acls, "list", "Lists the ACLs that match the options, or all", line,
                                [](Line& l) { return AclList(l.globals, l.acl); });
  CLI::App* remove =
      AdminCommand(acls, "delete", "Deletes the ACLs that `list` shows with the same options; exit code 4 if none",
                   line, [](Line& l) { return AclDelete(l.globals, l.acl); });
  for (CLI::App* command : {create, list, remove}) AddAclOptions(command, line->acl, command != create);
  remove->add_flag("--all", line->acl.all, "Needed if neither a principal nor a resource is given");
}

void AddPlugins(CLI::App* app, const LinePtr& line) {
  CLI::App* plugins = Group(app, "plugin", "Plugins");
  CLI::App* list =
      PlainCommand(plugins, "list", "Lists the plugins that a broker runs, or those of --dir", line, [](Line& l) {
        if (l.plugin.empty()) {
          l.globals.client = ChooseClientConfig(l.globals, l.client_config, l.profile);
          ChooseAdminRoute(l.globals);
        }
        return PluginList(l.globals, l.plugin);
      });
  list->add_option("--dir", line->plugin, "Look into this directory instead of asking a broker")->type_name("DIR");
  CLI::App* inspect = LocalCommand(
      plugins, "inspect", "Loads a plugin's file into this process, and shows its identity, interfaces and options",
      line, [](Line& l) { return PluginInspect(l.globals, l.plugin); });
  inspect->add_option("file", line->plugin, "The plugin's file")->required()->type_name("FILE");
}

void AddSelector(CLI::App* command, LogSelector* log) {
  command->add_option("-t,--topic", log->topic, "The topic")->type_name("NAME");
  command->add_option("-p,--partition", log->partition, "Its partition")->check(CLI::NonNegativeNumber)->type_name("N");
  command->add_option("--group", log->group, "A Raft group by its id instead; 1 is the metadata")
      ->check(CLI::PositiveNumber)
      ->type_name("ID");
}

void AddLog(CLI::App* app, const LinePtr& line) {
  CLI::App* log = Group(app, "log", "The logs in the data directory of a broker that does not run");
  CLI::App* dump = LocalCommand(log, "dump", "Prints the entries of one log; in JSON, one object on each line", line,
                                [](Line& l) { return LogDump(l.globals, l.dump); });
  AddSelector(dump, &line->dump.log);
  dump->add_option("--from", line->dump.from, "The first index")->default_val(1)->type_name("INDEX");
  dump->add_option("--count", line->dump.count, "At most so many entries; 0: all")->default_val(0)->type_name("N");
  dump->add_flag("--records", line->dump.records, "Keys and values too");
  dump->add_option("--set-aside-in", line->dump.set_aside_in, "Reads the log that this store has set aside")
      ->type_name("STORE");
  CLI::App* verify =
      LocalCommand(log, "verify",
                   "Reads logs, all or one, and checks indexes, terms, offsets, every CRC and every record; "
                   "exit code 11 if something is damaged",
                   line, [](Line& l) { return LogVerify(l.globals, l.dump.log); });
  AddSelector(verify, &line->dump.log);
  CLI::App* salvage = LocalCommand(
      log, "salvage", "Gives up the damaged entries of a partition without another replica, so that the rest is served",
      line, [](Line& l) { return LogSalvage(l.globals, l.dump.log, l.recover.accept_loss); });
  salvage->add_option("-t,--topic", line->dump.log.topic, "The topic")->required()->type_name("NAME");
  salvage->add_option("-p,--partition", line->dump.log.partition, "Its partition")->required()->type_name("N");
  salvage->add_flag("--accept-loss", line->recover.accept_loss,
                    "Gives the entries up; without this option, only the loss is shown");
}

// Many commands take all topics if none is named, and an unset variable in a script must not select that.
void RefuseEmptyTopics(CLI::App* command) {
  const auto is_filled = [](const std::string& name) { return name.empty() ? "the name must not be empty" : ""; };
  if (CLI::Option* topic = command->get_option_no_throw("--topic")) topic->check(is_filled, "");
  for (CLI::App* each : command->get_subcommands([](const CLI::App*) { return true; })) RefuseEmptyTopics(each);
}

}  // namespace

std::string UnknownCommand(const CLI::App& app) {
  const CLI::App* last = &app;
  while (!last->get_subcommands().empty()) last = last->get_subcommands().back();
  std::vector<std::string> names;
  for (const CLI::App* command : last->get_subcommands([](const CLI::App* c) { return !c->get_group().empty(); }))
    names.push_back(command->get_name());
  const std::vector<std::string> rest = app.remaining(true);
  if (names.empty() || rest.empty() || rest.front().starts_with('-')) return "";
  return "unknown command '" + rest.front() + "'" + config::Suggestion(rest.front(), names);
}

std::shared_ptr<CLI::App> MakeCommandLine(std::function<int()>* run) {
  auto app = std::make_shared<CLI::App>("Operates and looks into a chronik cluster.", "chronikctl");
  auto line = std::make_shared<Line>();
  line->run = run;
  app->fallthrough();
  app->require_subcommand(1);
  app->set_help_all_flag("--help-all", "Help of all commands");
  app->set_version_flag("--version", "chronikctl " + VersionWithCommit());
  AddGlobals(app.get(), &line->globals, &line->client_config, &line->profile);
  AddCluster(app.get(), line);
  AddRecoveryPlan(app.get(), line);
  AddBrokerConfigs(app.get(), line);
  AddStores(app.get(), line);
  AddDataCommands(app.get(), line);
  AddFeatureCommands(app.get(), line);
  AddUsers(app.get(), line);
  AddAcls(app.get(), line);
  AddApply(app.get(), line);
  AddSupport(app.get(), line);
  AddPlugins(app.get(), line);
  AddLog(app.get(), line);
  PlainCommand(Group(app.get(), "profile", "Addresses and credentials by name"), "list",
               "Lists the profiles and their files", line, [](Line& l) { return ProfileList(l.globals); });
  RefuseEmptyTopics(app.get());
  AddHelp(app.get(), line);
  AddCoreExamples(app.get());
  SimplifyHelp(app.get());
  PlainCommand(app.get(), "generate-docs", "Prints docs/chronikctl.md", line, [app = app.get()](Line&) {
    std::cout << Manual(*app);
    return kOk;
  })->group("");
  return app;
}

}  // namespace chronik::ctl
