// SPDX-License-Identifier: Apache-2.0
#include "tools/ctl/link.h"

#include <algorithm>
#include <iostream>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "tools/ctl/admin_client.h"
#include "tools/ctl/command_kinds.h"
#include "tools/ctl/link_verify.h"
#include "tools/ctl/loss.h"
#include "tools/ctl/output.h"

namespace chronik::ctl {
namespace {

struct LinkCommand {
  std::string name;
  std::map<std::string, std::string> texts;  // by their keys in the request
  std::vector<std::string> topics;
  std::optional<int64_t> rate;
  bool acls = false;
  bool accept_loss = false;
  Waiting waiting;
};

Json::Value PostLink(const Globals& globals, const std::string& action, const LinkCommand& command) {
  Json::Value body;
  body["name"] = command.name;
  for (const auto& [key, text] : command.texts) {
    if (!text.empty()) body[key] = text;
  }
  for (const std::string& topic : command.topics) body["topics"].append(topic);
  if (command.rate) body["rate"] = Json::Int64{*command.rate};
  if (command.acls) body["acls"] = true;
  if (command.accept_loss) body["accept_loss"] = true;
  return PostAdminJson(globals, "/v1/links/" + action, body);
}

std::string RemarkLines(const Json::Value& subject, const std::string& prefix = "") {
  std::string lines;
  for (const Json::Value& text : subject["problems"]) lines += "problem: " + prefix + Text(text) + "\n";
  for (const Json::Value& text : subject["notes"]) lines += "note: " + prefix + Text(text) + "\n";
  return lines;
}

int SurveySource(const Globals& globals, const std::string& action, const LinkCommand& command) {
  if (command.texts.at("source").find('@') != std::string::npos)
    throw Failure(kUsage, "--source takes no user or password; put them into --source-config");
  const Json::Value survey = PostLink(globals, action, command);
  const bool fine = survey["problems"].empty();
  const std::string verdict = action == "create" ? "is created" : fine ? "can be created" : "cannot be created";
  PrintOutcome(globals, survey,
               "topics: " + Text(survey["topics"]) + "\ngroups: " + Text(survey["groups"]) + "\n" +
                   RemarkLines(survey) + "link '" + command.name + "' " + verdict);
  return fine ? kOk : kFailed;
}

// The named link, or all.
Json::Value GetLinks(const Globals& globals, const std::string& name) {
  const Json::Value all = GetAdmin(globals, "/v1/links");
  Json::Value chosen;
  chosen["links"] = Json::arrayValue;
  for (const Json::Value& link : all["links"]) {
    if (name.empty() || link["name"] == name) chosen["links"].append(link);
  }
  if (!name.empty() && chosen["links"].empty()) throw Failure(kNotFound, "there is no link '" + name + "'");
  return chosen;
}

// The route has no preview, because without accept_loss it begins an orderly promotion.
void AnnounceUncopied(const Globals& globals, const LinkCommand& command) {
  Json::Value link;
  try {
    link = GetLinks(globals, command.name)["links"][0];
  } catch (const Failure&) {
    link = Json::objectValue;  // a promotion in an emergency must not depend on the status
  }
  AnnounceLoss("the records and group offsets that link '" + command.name + "' has not copied, and open transactions");
  for (const Json::Value& topic : link["topics"]) {
    const bool chosen = command.topics.empty() || std::ranges::count(command.topics, topic["name"].asString()) > 0;
    if (!chosen || topic["phase"] == "promoted") continue;
    AnnounceLoss(Text(topic["name"]) + ": " + (topic["lag"].isNull() ? "an unknown number of" : Text(topic["lag"])) +
                 " offsets, and what the source has taken since it last answered");
  }
}

void PrintLinks(const Globals& globals, const Json::Value& answer) {
  Table table({"LINK", "TOPIC", "STATE", "OFFSETS", "LAG", "SECONDS BEHIND", "SECONDS LEFT"});
  std::string remarks;
  for (const Json::Value& link : answer["links"]) {
    const auto add = [&](const Json::Value& row, const std::string& topic, const char* state) {
      table.Add({Text(link["name"]), topic, Text(row[state]), Text(row["offsets"]), Text(row["lag"]),
                 Text(row["lag_seconds"]), Text(row["seconds_left"])});
      remarks += RemarkLines(row, Text(row["name"]) + ": ");
    };
    add(link, "*", "state");
    for (const Json::Value& topic : link["topics"]) add(topic, Text(topic["name"]), "phase");
  }
  PrintOutcome(globals, answer, table);
  if (!globals.json()) std::cout << remarks;
}

// The topics that --wait still waits for. At least 1 while it waits for the link itself.
size_t CountAwaited(const Json::Value& link, const LinkCommand& command, bool promotion) {
  constexpr int64_t kCloseSeconds = 2;
  const bool link_waits = promotion ? command.topics.empty() && link["state"] != "ended"
                                    : link["topics"].empty() || !link["problems"].empty();
  size_t awaited = 0;
  for (const Json::Value& topic : link["topics"]) {
    if (!command.topics.empty() && std::ranges::count(command.topics, topic["name"].asString()) == 0) continue;
    const bool close = topic["problems"].empty() && topic["lag"] == 0 && topic["lag_seconds"].asInt64() < kCloseSeconds;
    awaited += (promotion ? topic["phase"] == "promoted" : close) ? 0 : 1;
  }
  return std::max<size_t>(awaited, link_waits ? 1 : 0);
}

int ShowLinks(const Globals& globals, const LinkCommand& command, bool promotion = false) {
  Json::Value answer = GetLinks(globals, command.name);
  size_t told = 0;
  const bool in_time = !command.waiting.wait || WaitUntil(command.waiting, [&] {
    answer = GetLinks(globals, command.name);
    size_t left = 0;
    for (const Json::Value& link : answer["links"]) left += CountAwaited(link, command, promotion);
    if (left > 0 && std::exchange(told, left) != left) std::cerr << "topics to wait for: " << left << "\n";
    return left == 0;
  });
  PrintLinks(globals, answer);
  return in_time ? kOk : kNotInTime;
}

void AddLinkRate(CLI::App* to, LinkCommand& command) {
  to->add_option("--rate", command.rate, "Bytes a second that each node fetches at most; 0: no limit")
      ->type_name("BYTES");
}

void AddSourceOptions(CLI::App* to, LinkCommand& command) {
  to->add_option("--source", command.texts["source"], "Brokers of the source, with commas between them")
      ->required()
      ->type_name("HOST:PORT");
  to->add_option("--source-config", command.texts["source_config"],
                 "TLS and SASL for the source, as in --client-config; an absolute path on every node")
      ->type_name("FILE");
  to->add_option("--topics", command.texts["topics"], "The topics to copy, also those that are created later")
      ->required()
      ->type_name("REGEX");
  to->add_option("--exclude", command.texts["exclude"], "Topics to leave out")->type_name("REGEX");
  to->add_option("--groups", command.texts["groups"], "The consumer groups whose offsets are copied")
      ->type_name("REGEX");
  to->add_flag("--acls", command.acls, "Adds the source's ACLs, but for those on the cluster");
  AddLinkRate(to, command);
}

}  // namespace

void AddLinks(CLI::App* app, const LinePtr& line) {
  const auto command = std::make_shared<LinkCommand>();
  CLI::App* group = Group(app, "link", "Copies of another cluster's topics, at the same offsets");
  const auto add = [&](const std::string& name, const std::string& what, const Action& run) {
    CLI::App* added = AdminCommand(group, name, what, line, run);
    added->add_option("link", command->name, "Its name")->required(name != "status")->type_name("NAME");
    return added;
  };
  const auto add_survey = [&](const std::string& name, const std::string& what) {
    AddSourceOptions(add(name, what, [=](Line& l) { return SurveySource(l.globals, name, *command); }), *command);
  };
  const auto add_change = [&](const std::string& name, const std::string& what) {
    return add(name, what, [=](Line& l) {
      if (command->accept_loss) AnnounceUncopied(l.globals, *command);
      PostLink(l.globals, name, *command);
      return ShowLinks(l.globals, *command, true);
    });
  };

  add_survey("check", "Tells what a link would copy and what it could not, and changes nothing");
  add_survey("create", "Begins to copy topics, which are read-only until they are promoted");
  AddWaiting(add("status", "Progress, lag and problems of each topic",
                 [command](Line& l) { return ShowLinks(l.globals, *command); }),
             &command->waiting, "every topic has caught up");
  add_change("pause", "Stops reading the source");
  AddLinkRate(add_change("resume", "Goes on after a pause, changes the rate, or cancels a promotion that still waits"),
              *command);
  CLI::App* verify = add("verify", "Reads both clusters, and compares their committed records", [command](Line& l) {
    return VerifyLink(l.globals, GetLinks(l.globals, command->name)["links"][0], command->topics,
                      command->texts["source_config"]);
  });
  verify
      ->add_option("--source-config", command->texts["source_config"], "If the link's own file is not on this machine")
      ->type_name("FILE");
  CLI::App* promote =
      add_change("promote", "Ends the copy once the source is at rest, and opens the topics to producers");
  promote->add_flag("--accept-loss", command->accept_loss,
                    "At once, without the records and offsets that are not copied yet");
  AddWaiting(promote, &command->waiting, "the topics take records");
  for (CLI::App* each : {verify, promote})
    each->add_option("--topic", command->topics, "Only this topic; may be repeated")
        ->allow_extra_args(false)
        ->type_name("NAME");
  add("delete", "Forgets a link whose topics are promoted or deleted", [command](Line& l) {
    return PrintOutcome(l.globals, PostLink(l.globals, "delete", *command), "link '" + command->name + "' is deleted");
  });
}

}  // namespace chronik::ctl
