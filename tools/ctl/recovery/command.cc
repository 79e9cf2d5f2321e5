// SPDX-License-Identifier: Apache-2.0
#include "tools/ctl/recovery/command.h"

#include <filesystem>
#include <format>
#include <iostream>
#include <memory>
#include <set>
#include <string_view>

#include "kernel/base/shell_word.h"
#include "tools/ctl/output.h"
#include "tools/ctl/recovery/plan.h"
#include "tools/ctl/recovery/surveyor.h"
#include "tools/ctl/waiting.h"

namespace chronik::ctl {
namespace {

using recovery::Copy;

constexpr std::string_view kProgram = "chronikctl";

struct RecoveryOptions {
  std::vector<int32_t> lost;
  bool accept_loss = false;
};

std::string QuotedPath(const std::string& path) { return ShellWord(std::filesystem::absolute(path).string()); }

// The options that have named this machine's broker, for the commands that run here.
std::string LocalOptions(const Line& line) {
  const Globals& globals = line.globals;
  std::string options;
  if (globals.remote) return options;
  for (const std::string& config : globals.configs) options += " --config " + QuotedPath(config);
  if (!globals.data_dir.empty()) options += " --data-dir " + QuotedPath(globals.data_dir);
  if (!globals.plugin_dir.empty()) options += " --plugin-dir " + QuotedPath(globals.plugin_dir);
  if (!line.client_config.empty()) options += " --client-config " + QuotedPath(line.client_config);
  return options;
}

Json::Value CopyAsJson(const recovery::OfflinePartition& partition, const Copy& copy) {
  Json::Value out;
  out["topic"] = partition.topic;
  out["partition"] = partition.index;
  out["node"] = copy.node;
  out["source"] = copy.from_archive ? "archive" : "replica";
  out["state"] = copy.state == Copy::State::kUsable    ? "usable"
                 : copy.state == Copy::State::kUnknown ? "unknown"
                                                       : "unusable";
  out["end_offset"] = copy.end_offset ? Json::Value(Json::Int64{*copy.end_offset}) : Json::Value();
  out["detail"] = copy.detail;
  return out;
}

Json::Value ReportOf(const recovery::Survey& survey, const recovery::Plan& plan, const std::string& local_options) {
  Json::Value out;
  out["problems"] = out["copies"] = out["steps"] = out["notes"] = Json::Value(Json::arrayValue);
  for (const std::string& problem : survey.problems) out["problems"].append(problem);
  for (const recovery::OfflinePartition& partition : survey.partitions) {
    for (const Copy& copy : partition.copies) out["copies"].append(CopyAsJson(partition, copy));
  }
  for (const recovery::Step& step : plan.steps) {
    Json::Value& row = out["steps"].append(Json::Value());
    row["node"] = step.node;
    row["purpose"] = step.purpose;
    row["loss"] = step.loss.empty() ? Json::Value() : Json::Value(step.loss);
    for (std::string command : step.commands) {
      if (step.node == survey.node && command.starts_with(kProgram)) command.insert(kProgram.size(), local_options);
      row["commands"].append(command);
    }
  }
  for (const std::string& note : plan.notes) out["notes"].append(note);
  out["healthy"] = survey.problems.empty() && plan.steps.empty() && survey.partitions.empty() && !survey.metadata;
  return out;
}

void PrintReport(const Json::Value& report) {
  constexpr Json::ArrayIndex kProblemsMax = 20;
  const Json::Value& problems = report["problems"];
  if (!problems.empty()) std::println(std::cout, "Broken:");
  for (Json::ArrayIndex i = 0; i < problems.size() && i < kProblemsMax; ++i)
    std::println(std::cout, "  {}", Text(problems[i]));
  if (problems.size() > kProblemsMax) std::println(std::cout, "  and {} more", problems.size() - kProblemsMax);
  if (!report["copies"].empty()) {
    Table table({"TOPIC", "PARTITION", "NODE", "SOURCE", "STATE", "END"});
    for (const Json::Value& copy : report["copies"]) {
      table.Add({Text(copy["topic"]), Text(copy["partition"]), Text(copy["node"]), Text(copy["source"]),
                 Text(copy["state"]), Text(copy["end_offset"])});
    }
    std::println(std::cout);
    table.Print();
  }
  for (const Json::Value& step : report["steps"]) {
    std::println(std::cout, "\n# On node {}: {}.\n# Loss: {}.", Text(step["node"]), Text(step["purpose"]),
                 step["loss"].isNull() ? "none" : Text(step["loss"]));
    for (const Json::Value& command : step["commands"]) std::println(std::cout, "{}", command.asString());
  }
  if (!report["notes"].empty()) std::println(std::cout);
  for (const Json::Value& note : report["notes"]) std::println(std::cout, "# {}", Text(note));
  if (report["healthy"].asBool()) {
    std::println(std::cout, "Nothing is broken.");
  } else if (report["steps"].empty()) {
    std::println(std::cout, "\n# There is no command to run here now. If this lasts, see docs/troubleshooting.md.");
  } else {
    std::println(std::cout, "\n# These commands were not run. After them, run `chronikctl recover` again.");
  }
}

// Runs the certain recoveries stage by stage, and returns the names of those that have succeeded. It repeats refused
// ones, because leaders have to step down, replicas to open, and an archive to get its lease.
Json::Value CarryOut(const Globals& globals, const std::set<int32_t>& lost) {
  Json::Value recovered(Json::arrayValue);
  WaitUntil({.within_s = globals.timeout_s}, [&] {
    recovery::Surveyor surveyor(globals);
    const recovery::Survey survey = surveyor.Take();
    const recovery::Plan plan = ChoosePlan(survey, lost);
    for (const auto& [name, copy] : plan.certain) {
      const AdminAnswer answer = surveyor.Recover(copy, name);
      const bool succeeded = answer.status == 200;
      if (succeeded) recovered.append(name);
      std::println(std::cerr, "{}{}", name, succeeded ? " is recovered" : ": " + Text(answer.body["message"]));
    }
    const bool is_unsettled = plan.steps.empty() && (survey.metadata || !survey.partitions.empty());
    return plan.certain.empty() && !is_unsettled;
  });
  return recovered;
}

int Recover(const Line& line, const RecoveryOptions& options) {
  const std::set<int32_t> lost(options.lost.begin(), options.lost.end());
  recovery::Survey survey = recovery::TakeSurvey(line.globals);
  const bool runs = survey.self == recovery::Survey::Self::kRunning;
  for (const int32_t node : lost) {
    if (runs && !survey.absent.contains(node))
      throw Failure(kUsage, std::format("--lost names node {}, which runs or is not a member", node));
  }
  Json::Value recovered(Json::arrayValue);
  if (runs && options.accept_loss) {
    recovered = CarryOut(line.globals, lost);
    survey = recovery::TakeSurvey(line.globals);
  }
  recovery::Plan plan = ChoosePlan(survey, lost);
  if (!recovered.empty())
    plan.notes.emplace_back(
        "Restart the consumers that assign their partitions themselves, or older clients skip records.");
  if (!plan.certain.empty() && !options.accept_loss)
    plan.notes.emplace_back("To run the forced recoveries of all stages, add --accept-loss to this command.");
  Json::Value report = ReportOf(survey, plan, LocalOptions(line));
  report["recovered"] = recovered;
  line.globals.json() ? PrintJson(report) : PrintReport(report);
  return report["healthy"].asBool() ? kOk : kUnhealthy;
}

}  // namespace

void AddRecoveryPlan(CLI::App* app, const LinePtr& line) {
  const auto options = std::make_shared<RecoveryOptions>();
  CLI::App* const recover =
      AdminCommand(app, "recover",
                   "Says what is broken, compares the copies that are left, and prints the commands that lose least; "
                   "changes nothing without --accept-loss; exit code 10 if something is broken",
                   line, [options](Line& l) { return Recover(l, *options); });
  recover->add_option("--lost", options->lost, "Nodes that will not return; otherwise the plan begins by starting them")
      ->delimiter(',')
      ->check(CLI::PositiveNumber)
      ->type_name("NODE,NODE");
  recover->add_flag("--accept-loss", options->accept_loss,
                    "Runs the plan's forced recoveries whose copies were all compared, and prints what is left to do");
}

}  // namespace chronik::ctl
