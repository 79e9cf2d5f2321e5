// SPDX-License-Identifier: Apache-2.0
#include "tools/ctl/apply/apply.h"

#include <algorithm>
#include <format>
#include <iostream>
#include <memory>
#include <ranges>

#include "kernel/config/nearest.h"
#include "kernel/metadata/owners.h"
#include "tools/ctl/apply/object_kind.h"
#include "tools/ctl/filtered.h"
#include "tools/ctl/output.h"

namespace chronik::ctl {
namespace {

struct FileCommand {
  std::string file;
  std::vector<std::string> prefixes;
  std::vector<std::string> only;
  ApplyOptions options;
};

// The order of creation. Quotas and ACLs come last, because they may restrict this command.
std::vector<const ObjectKind*> ObjectKinds(const Line& line) {
  std::vector<const ObjectKind*> kinds = line.feature_kinds;
  kinds.insert(kinds.begin(), {&kBrokerKind, &kTopicKind});
  kinds.insert(kinds.end(), {&kUserKind, &kQuotaKind, &kAclKind});
  return kinds;
}

std::vector<std::string> SectionNames(const Line& line) {
  std::vector<std::string> names;
  for (const ObjectKind* kind : ObjectKinds(line)) names.emplace_back(kind->section);
  return names;
}

int ExportFile(const Line& line, const FileCommand& command) {
  const std::vector<std::string> sections = SectionNames(line);
  for (const std::string& name : command.only) {
    if (std::ranges::count(sections, name) == 0)
      throw Failure(kUsage, std::format("--only: unknown kind '{}'{}", name, config::Suggestion(name, sections)));
  }
  WarnOfPatterns(command.prefixes);
  std::string text = "# For `chronikctl apply`.\n";
  if (!command.prefixes.empty()) text += TomlLine("prefixes", command.prefixes);
  const NameScope scope{command.prefixes.empty() ? std::vector<std::string>{""} : command.prefixes};
  for (const ObjectKind* kind : ObjectKinds(line)) {
    const std::string section = kind->section;
    if (!command.only.empty() && std::ranges::count(command.only, section) == 0) continue;
    try {
      for (const std::string& lines : kind->export_all(line.globals, scope)) text += "\n[[" + section + "]]\n" + lines;
    } catch (const Failure& failure) {
      throw Failure(failure.code, std::format("cannot export {}: {}", section, failure.what()));
    }
  }
  if (command.only.empty() || std::ranges::count(command.only, kTopicKind.section) != 0) NoteIfFiltered(line.globals);
  Json::Value out;
  out["toml"] = text;
  if (line.globals.json()) {
    PrintJson(out);
  } else {
    std::cout << text;
  }
  return kOk;
}

// A kind that the file does not mention is planned only for what the file has dropped: every run revokes its
// rights, and --check and --prune report the rest. The client may lack the means to read such a kind.
bool HasDroppedSection(const ObjectKind& kind, Plan& plan) {
  if (!metadata::IsOwnerOfAccess(kind.owner_kind) && !plan.options().check && !plan.options().prune) return false;
  try {
    return plan.ownership().OwnsAny(kind.owner_kind);
  } catch (const Failure& failure) {
    plan.Note(std::format("whether the file has dropped {} is unknown: {}", kind.section, failure.what()));
    return false;
  }
}

int ApplyFile(Line& line, const FileCommand& command) {
  Faults faults;
  const ClusterFile file = ClusterFile::Read(command.file, SectionNames(line), faults);
  if (command.options.prune && file.scope.prefixes.empty()) {
    faults.Collect([&file] {
      throw Failure(kUsage,
                    file.prefixes_place +
                        R"(: --prune needs prefixes = ["shop."] at the top of the file, or [""] for all names)");
    });
  }
  // The developer's $CHRONIKCTL_PROFILE is meant for another cluster than a throw-away broker.
  const bool has_route = !line.globals.dev_broker.empty() || faults.Collect([&line] {
    line.globals.client = ChooseClientConfig(line.globals, line.client_config, line.profile);
    ChooseAdminRoute(line.globals);
  });
  if (!has_route) faults.ThrowIfAny();
  Plan plan(line.globals, command.options, file, faults);
  for (const ObjectKind* kind : ObjectKinds(line)) {
    const auto section = file.entries.find(kind->section);
    plan.BeginSection(kind->section, section != file.entries.end());
    plan.Attempt([&] {
      if (section != file.entries.end()) {
        kind->plan(section->second, plan);
      } else if (HasDroppedSection(*kind, plan)) {
        kind->plan({}, plan);
      }
    });
  }
  for (const ObjectKind* kind : std::views::reverse(ObjectKinds(line))) {
    if (command.options.prune && file.entries.contains(kTopicKind.section) && kind->review_deletions != nullptr)
      plan.Attempt([&] { kind->review_deletions(plan); });
  }
  return plan.Finish();
}

}  // namespace

void AddApply(CLI::App* app, const LinePtr& line) {
  const auto command = std::make_shared<FileCommand>();
  CLI::App* exports =
      AdminCommand(app, "export", "Prints topics, queues, users, ACLs and other settings as a file for `apply`", line,
                   [command](Line& l) { return ExportFile(l, *command); });
  exports->add_option("--prefix", command->prefixes, "Only names that begin so; may be repeated")
      ->allow_extra_args(false)
      ->type_name("TEXT");
  exports->add_option("--only", command->only, "Only these kinds, such as topics,queues")
      ->delimiter(',')
      ->type_name("KINDS");
  CLI::App* apply =
      PlainCommand(app, "apply", "Shows the changes that make the cluster match a file, and makes them with --execute",
                   line, [command](Line& l) { return ApplyFile(l, *command); });
  ApplyOptions& options = command->options;
  apply->add_option("file", command->file, "TOML, as `export` prints it, or a folder of such files")
      ->required()
      ->type_name("FILE");
  CLI::Option* execute = apply->add_flag("--execute", options.execute, "Makes the changes");
  apply
      ->add_option_function<std::string>(
          "--plan", [&options](const std::string& id) { options.plan_id = id; },
          "Fails unless the plan is still the one that was printed with this id")
      ->type_name("ID");
  apply->add_flag("--check", options.check, "Exit code 13 if the cluster differs from the file")->excludes(execute);
  apply->add_flag("--prune", options.prune,
                  "Deletes all that the file lacks within its prefixes, not only its own users and ACLs; spares what "
                  "others own or use");
  apply->add_flag("--adopt", options.adopt, "Changes and takes over the file's objects that another file owns");
  apply->add_flag("--add-partitions", options.add_partitions, "Allows more partitions, which moves keys");
  apply->add_flag("--set-passwords", options.set_passwords,
                  "Sets all listed passwords, also equal ones and those of other owners");
  apply->add_option("--dev-broker", line->globals.dev_broker, "Set by `chronikd --dev --apply`: its listener")
      ->type_name("HOST:PORT");
}

}  // namespace chronik::ctl
