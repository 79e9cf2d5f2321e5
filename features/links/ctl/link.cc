// SPDX-License-Identifier: Apache-2.0
#include "features/links/ctl/link.h"

#include <format>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "features/links/ctl/link_export.h"
#include "features/links/ctl/link_failback.h"
#include "features/links/ctl/link_status.h"
#include "features/links/ctl/link_verify.h"
#include "tools/ctl/admin_client.h"
#include "tools/ctl/command_kinds.h"
#include "tools/ctl/help.h"
#include "tools/ctl/loss.h"
#include "tools/ctl/output.h"

namespace chronik::ctl {
namespace {

struct LinkCommand : LinkSelection {
  // The options that were given, by their keys in the request.
  std::map<std::string, std::string> texts;
  std::map<std::string, bool> switches;
  std::optional<int64_t> rate;
  bool accept_loss = false;
  Waiting waiting;
  VerifyOptions verify;
  bool only_copied = false;
};

Json::Value PostLink(const Globals& globals, const std::string& action, const LinkCommand& command) {
  if (command.texts.contains("source") && command.texts.at("source").contains('@'))
    throw Failure(kUsage, "--source takes no user or password; put them into --source-config");
  Json::Value body;
  body["name"] = command.name;
  for (const auto& [key, text] : command.texts) body[key] = text;
  for (const auto& [key, on] : command.switches) body[key] = on;
  for (const std::string& topic : command.topics) body["topics"].append(topic);
  if (command.rate) body["rate"] = Json::Int64{*command.rate};
  if (command.accept_loss) body["accept_loss"] = true;
  return PostAdminJson(globals, "/v1/links/" + action, body);
}

// Does nothing without --failback.
void RefuseRunningClients(const Globals& globals, const std::string& action, LinkCommand command) {
  if (!command.switches["failback"]) return;
  if (action == "update") {
    const Json::Value link = GetLink(globals, command.name);
    for (const char* key : {"source", "source_config"}) command.texts.emplace(key, link[key].asString());
    for (const char* key : {"topics", "exclude"}) command.texts.emplace(key, link["patterns"][key].asString());
    command.name += "-check";
  }
  RefuseFailbackInUse(globals, PostLink(globals, "check", command)["topics"]);
}

int SurveySource(const Globals& globals, const std::string& action, const LinkCommand& command) {
  RefuseRunningClients(globals, action, command);
  const Json::Value survey = PostLink(globals, action, command);
  const bool fine = survey["problems"].empty();
  const std::string verdict = action == "create" ? "is created" : fine ? "can be created" : "cannot be created";
  PrintOutcome(globals, survey,
               std::format("topics: {}\ngroups: {}\n{}link '{}' {}", Text(survey["topics"]), Text(survey["groups"]),
                           RemarkLines(survey), command.name, verdict));
  return fine ? kOk : kFailed;
}

// The route has no preview, because without accept_loss it begins an orderly promotion.
void AnnounceUncopied(const Globals& globals, const LinkCommand& command) {
  Json::Value link;
  try {
    link = GetLink(globals, command.name);
  } catch (const Failure&) {
    link = Json::objectValue;  // a promotion in an emergency must not depend on the status
  }
  AnnounceLoss("the records and group offsets that link '" + command.name + "' has not copied, and open transactions");
  for (const Json::Value& topic : link["topics"]) {
    if (!IsChosenTopic(command.topics, topic) || topic["phase"] == "promoted") continue;
    AnnounceLoss(std::format("{}: {} offsets, and what the source has taken since it last answered",
                             Text(topic["name"]), topic["lag"].isNull() ? "an unknown number of" : Text(topic["lag"])));
  }
}

void AnnounceKeptRecords(const Globals& globals, const LinkCommand& command) {
  const Json::Value link = GetLink(globals, command.name);
  AnnounceLoss("the records that link '" + command.name +
               "' keeps although the source has deleted them, and those that it has missed");
  for (const Json::Value& topic : link["topics"]) {
    for (const Json::Value& note : topic["notes"]) AnnounceLoss(topic["name"].asString() + ": " + note.asString());
  }
}

int ChangeLink(const Globals& globals, const std::string& action, const LinkCommand& command) {
  if (action == "update" && command.texts.empty() && command.switches.empty() && !command.rate)
    throw Failure(kUsage, "no option says what to change; see `chronikctl link update --help`");
  if (command.accept_loss) (action == "promote" ? AnnounceUncopied : AnnounceKeptRecords)(globals, command);
  RefuseRunningClients(globals, action, command);
  PostLink(globals, action, command);
  return action == "promote" ? ShowPromotion(globals, command.name, command.topics, command.waiting)
                             : ShowLinkStatus(globals, command.name, {});
}

void AddLinkTopics(CLI::App* to, LinkCommand& command, const std::string& what = "Only this topic") {
  to->add_option("-t,--topic", command.topics, what + "; may be repeated")->allow_extra_args(false)->type_name("NAME");
}

void AddLinkRate(CLI::App* to, LinkCommand& command) {
  to->add_option("--rate", command.rate, "Bytes a second that each node fetches at most; 0: no limit")
      ->transform(InUnits(Measure::kBytes))
      ->type_name("BYTES");
}

void AddSourceOptions(CLI::App* to, LinkCommand& command) {
  const bool update = to->get_name() == "update";
  const auto add_text = [&](const char* option, const char* key, const char* type, const char* what) {
    const auto store = [&command, key](const std::string& text) { command.texts[key] = text; };
    return to->add_option_function<std::string>(option, store, what)->type_name(type);
  };
  const auto add_switch = [&](const std::string& key, const std::string& what) {
    const auto set = [&command, key](bool on) { return [&command, key, on] { command.switches[key] = on; }; };
    CLI::Option* const on = to->add_flag_callback("--" + key, set(true), what);
    if (update) to->add_flag_callback("--no-" + key, set(false), "Turns --" + key + " off")->excludes(on);
  };
  add_text("--source", "source", "HOST:PORT", "Brokers of the source, with commas between them")->required(!update);
  add_text("--source-config", "source_config", "FILE",
           "TLS and SASL for the source, as in --client-config; an absolute path on every node");
  add_text("--topics", "topics", "REGEX", "The topics to copy, also those that are created later")->required(!update);
  add_text("--exclude", "exclude", "REGEX", "Topics to leave out");
  add_text("--groups", "groups", "REGEX",
           update ? "The consumer and share groups whose offsets are copied"
                  : "The consumer and share groups whose offsets in these topics are copied. Default: all; '': none");
  add_switch("acls", "Adds the source's ACLs, but for those on the cluster");
  add_switch("failback", "Replaces the topics that the source once copied from here, and fetches only what is new");
  AddLinkRate(to, command);
}

void AddLinkExamples(CLI::App* app) {
  AddExamples(app, {R"(chronikctl link check move --source old-kafka:9092 --topics 'shop\..*')",
                    R"(chronikctl link create move --source old-kafka:9092 --topics 'shop\..*')",
                    "chronikctl link list", "chronikctl link status move --wait",
                    "chronikctl link update move --rate 50MiB", "chronikctl link pause move",
                    "chronikctl link resume move", "chronikctl link verify move", "chronikctl link promote move --wait",
                    "chronikctl link export move > left.json", "chronikctl link delete move"});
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
    return add(name, what, [=](Line& l) { return ChangeLink(l.globals, name, *command); });
  };

  AdminCommand(group, "list", "Lists the links, with their sources, states and lag", line,
               [](Line& l) { return ListAllLinks(l.globals); });
  add_survey("check", "Tells what a link would copy and what it could not, and changes nothing");
  add_survey("create", "Begins to copy topics, which are read-only until they are promoted");
  AddWaiting(add("status", "Shows the progress, lag and problems of each topic of a link",
                 [command](Line& l) { return ShowLinkStatus(l.globals, command->name, command->waiting); }),
             &command->waiting, "records and group offsets are as new as this command");
  AddSourceOptions(add_change("update", "Changes the given settings of a link; an empty value clears one"), *command);
  add_change("pause", "Stops reading the source");
  CLI::App* resume =
      add_change("resume", "Goes on after a pause, changes the rate, or cancels a promotion that still waits");
  AddLinkRate(resume, *command);
  AddLinkTopics(resume, *command, "Copies this topic again, which was promoted and then deleted");
  resume->add_flag(
      "--accept-loss", command->accept_loss,
      "Deletes the records that the link keeps below the source's log start, and accepts those that it has missed");
  CLI::App* verify =
      add("verify", "Reads both clusters, and compares their topics, committed records and group offsets",
          [command](Line& l) {
            return command->only_copied ? VerifyCopiedRecords(l.globals, *command)
                                        : VerifyLink(l.globals, *command, command->verify);
          });
  verify->add_option("--within", command->verify.within_s, "How long a running link may take to catch up")
      ->transform(InUnits(Measure::kSeconds))
      ->check(CLI::NonNegativeNumber)
      ->capture_default_str()
      ->type_name("SECONDS");
  verify->add_flag("--no-groups", command->verify.skips_groups, "Leaves the group offsets out");
  verify->add_flag("--copied", command->only_copied, "Compares only the records that are copied, as for a paused link")
      ->excludes("--within");
  CLI::App* promote =
      add_change("promote", "Ends the copy once the source is at rest, and opens the topics to producers");
  promote->add_flag("--accept-loss", command->accept_loss,
                    "At once, without the records and offsets that are not copied yet");
  AddWaiting(promote, &command->waiting, "the topics take records");
  CLI::App* exporting = add("export", "Prints the records that a promotion left at the source, for `produce --json`",
                            [command](Line& l) { return ExportLink(l.globals, *command); });
  for (CLI::App* each : {verify, exporting})
    each->add_option("--source-config", command->source_config, "If the link's own file is not on this machine")
        ->type_name("FILE");
  for (CLI::App* each : {verify, promote, exporting}) AddLinkTopics(each, *command);
  add("delete", "Forgets a link whose topics are promoted or deleted", [command](Line& l) {
    return PrintOutcome(l.globals, PostLink(l.globals, "delete", *command), "link '" + command->name + "' is deleted");
  });
  AddLinkExamples(app);
}

}  // namespace chronik::ctl
