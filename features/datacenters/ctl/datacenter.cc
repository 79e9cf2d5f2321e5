// SPDX-License-Identifier: Apache-2.0
// chronikctl datacenter: the status of a stretched cluster, a planned switch, and a failover.
#include <format>
#include <iomanip>
#include <iostream>
#include <memory>
#include <sstream>
#include <string>
#include <utility>

#include "tools/ctl/admin_client.h"
#include "tools/ctl/command_kinds.h"
#include "tools/ctl/help.h"
#include "tools/ctl/loss.h"
#include "tools/ctl/output.h"

namespace chronik::ctl {
namespace {

struct DatacenterOptions {
  std::string primary;
  bool accept_loss = false;
  Waiting waiting;
};

constexpr const char* kDatacentersPath = "/v1/datacenters";

std::string SecondsOf(const Json::Value& milliseconds) {
  if (milliseconds.isNull()) return "unknown";
  std::ostringstream out;
  out << std::fixed << std::setprecision(1) << milliseconds.asDouble() / 1000 << "s";
  return out.str();
}

void PrintDatacenters(const Json::Value& status) {
  if (status["state"] == "off") {
    std::println(std::cout, "the cluster does not span datacenters");
    return;
  }
  std::println(std::cout, "{}; replication is {}; {} partitions are misplaced, {} are not led at home",
               Text(status["state"]), Text(status["replication_mode"]), Text(status["misplaced"]),
               Text(status["led_away"]));
  for (const Json::Value& obstacle : status["obstacles"])
    std::println(std::cout, "  {}  {}", Text(obstacle["kind"]), Text(obstacle["message"]));
  Table table({"DATACENTER", "PRIMARY", "NODES", "CONNECTED", "GIVEN-UP", "LEADERS", "LAG", "SILENT"});
  for (const Json::Value& each : status["datacenters"]) {
    table.Add({Text(each["name"]), each["name"] == status["primary"] ? "yes" : "-", Text(each["nodes"]),
               Text(each["connected"]), Text(each["given_up"]), Text(each["leaders"]), SecondsOf(each["lag_ms"]),
               each["connected"].empty() ? SecondsOf(each["silent_ms"]) : "-"});
  }
  std::println(std::cout);
  table.Print();
}

// Polls until every partition is placed and led as it should be. `status` is the last answer.
bool AwaitSteady(const Globals& globals, const Waiting& waiting, Json::Value& status) {
  std::string told;
  return WaitUntil(waiting, [&] {
    status = GetAdmin(globals, kDatacentersPath);
    if (status["state"] == "off") throw Failure(kFailed, "the cluster does not span datacenters");
    if (status["state"] == "steady" && status["led_away"].asUInt64() == 0) return true;
    const std::string progress = std::format("{}; partitions to move: {}, to lead at home: {}", Text(status["state"]),
                                             Text(status["misplaced"]), Text(status["led_away"]));
    if (std::exchange(told, progress) != progress) std::println(std::cerr, "{}", progress);
    return false;
  });
}

int DatacenterStatus(const Globals& globals, const DatacenterOptions& options) {
  Json::Value status;
  const bool late = options.waiting.wait && !AwaitSteady(globals, options.waiting, status);
  if (!options.waiting.wait) status = GetAdmin(globals, kDatacentersPath);
  globals.json() ? PrintJson(status) : PrintDatacenters(status);
  return late ? kNotInTime : kOk;
}

int DatacenterSwitch(const Globals& globals, const DatacenterOptions& options) {
  Json::Value asked;
  asked["primary"] = options.primary;
  const Json::Value answer = PostAdmin(globals, "/v1/datacenters/switch", asked.toStyledString());
  const std::string primary = "datacenter " + Text(answer["primary"]) + " is the primary";
  if (!options.waiting.wait) return PrintOutcome(globals, answer, primary + "; its partitions are moving there");
  Json::Value status;
  if (!AwaitSteady(globals, options.waiting, status)) throw Failure(kNotInTime, primary + ", and the switch goes on");
  return PrintOutcome(globals, answer, primary + ", and leads its partitions");
}

// The broker answers within seconds, finished or not; a repetition continues.
int DatacenterFailover(const Globals& globals, const DatacenterOptions& options) {
  GetAdmin(globals, "/v1/cluster");  // the loop would wait silently for a broker that does not answer
  AdminAnswer answer;
  const bool finished = WaitUntil(options.waiting, [&] {
    answer = PostWithLoss(globals, "/v1/datacenters/failover", {}, options.accept_loss);
    if (answer.body["error"] != "timed_out") return true;
    std::println(std::cerr, "{}", Text(answer.body["message"]));
    return false;
  });
  if (!finished) throw Failure(kNotInTime, "the failover has not finished; repeat the command to continue it");
  if (answer.status != 200) ThrowRefused(answer);
  std::string text = std::format("datacenter {} is the primary; nodes {} are given up", Text(answer.body["primary"]),
                                 Text(answer.body["given_up"]));
  const bool lost = answer.body["lost"].asUInt64() > 0;
  if (lost) text += "; " + Text(answer.body["lost"]) + " partitions have no surviving replica, and stay offline";
  PrintOutcome(globals, answer.body, text);
  return lost ? kFailed : kOk;
}

}  // namespace

void AddDatacenters(CLI::App* app, const LinePtr& line) {
  const auto options = std::make_shared<DatacenterOptions>();
  CLI::App* group = Group(app, "datacenter", "A cluster that spans datacenters");
  ListBefore("store", group);
  CLI::App* status = AdminCommand(
      group, "status", "Shows the primary, the mode, and the age of the oldest record that each datacenter lacks", line,
      [options](Line& l) { return DatacenterStatus(l.globals, *options); });
  CLI::App* planned = AdminCommand(group, "switch", "Makes another datacenter the primary, without loss", line,
                                   [options](Line& l) { return DatacenterSwitch(l.globals, *options); });
  planned->add_option("datacenter", options->primary, "The new primary")->required()->type_name("NAME");
  for (CLI::App* command : {status, planned})
    AddWaiting(command, &options->waiting, "every partition is placed and led at home");
  AdminCommand(
      group, "failover",
      "Gives up the nodes that this broker cannot reach and continues without them, after a datacenter is permanently "
      "lost",
      line, [options](Line& l) { return DatacenterFailover(l.globals, *options); }, kOneBroker)
      ->add_flag("--accept-loss", options->accept_loss,
                 "Carries it out; without this option, only the possible loss is shown");
  AddExamples(app, {"chronikctl datacenter status", "chronikctl datacenter switch west --wait",
                    "chronikctl datacenter failover --broker 1"});
}

}  // namespace chronik::ctl
