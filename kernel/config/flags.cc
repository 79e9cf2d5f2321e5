// SPDX-License-Identifier: Apache-2.0
// The flags are defined and held by gflags; the scan of the command line is ours, because gflags exits on an error,
// reports only the first, and would accept the flags of every library in the process.
#include "kernel/config/flags.h"

#include <gflags/gflags.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <list>
#include <string_view>

#include "kernel/config/nearest.h"

namespace chronik::config {
namespace {

using Action = CommandLine::Action;

struct FlagRow {
  std::string_view name;        // as people type it; gflags has underscores instead
  std::string_view value = {};  // the value's name for --help; empty: a switch
  const char* doc;
  Action action = Action::kServe;
  bool overrides = false;  // a key of the registry
  void (*set)(CommandLine& out, std::string_view text) = nullptr;

  bool belongs_to_gflags() const { return action == Action::kHelp || action == Action::kVersion; }
};

constexpr auto kFlags = std::to_array<FlagRow>({
    {.name = "config", .value = "FILE", .doc = "Read this configuration file: TOML, or JSON if it ends in .json."},
    {.name = "cluster-config", .value = "FILE", .doc = "Read the cluster's keys from a second file."},
    {.name = "node-id", .value = "N", .doc = "This node's id (cluster.node_id).", .overrides = true},
    {.name = "listen", .value = "HOST:PORT", .doc = "Where Kafka clients connect (broker.listen).", .overrides = true},
    {.name = "advertised-listener",
     .value = "HOST:PORT",
     .doc = "Where Kafka clients are told to connect (broker.advertised_listener).",
     .overrides = true},
    {.name = "rpc-listen",
     .value = "HOST:PORT",
     .doc = "Where other nodes connect (broker.rpc_listen).",
     .overrides = true},
    {.name = "http-listen",
     .value = "HOST:PORT",
     .doc = "Where health and metrics are served (broker.http_listen).",
     .overrides = true},
    {.name = "data-dir",
     .value = "DIR",
     .doc = "Where this node stores everything (broker.data_dir).",
     .overrides = true},
    {.name = "plugin-dir",
     .value = "DIR",
     .doc = "Where plugins are looked for (broker.plugin_dir).",
     .overrides = true},
    {.name = "check-plugins",
     .value = "LEVEL",
     .doc = "How plugins are held to their contract (plugins.checks): off, report or full.",
     .overrides = true},
    {.name = "dev",
     .doc = "Run a throw-away broker for tests, and print its address. Its data is deleted when it ends.",
     .set = [](CommandLine& out, std::string_view) { out.dev = out.trusts_environment = true; }},
    {.name = "apply",
     .value = "FILE",
     .doc = "With --dev: create the topics, users, ACLs, quotas and queues of this file first.",
     .set = [](CommandLine& out, std::string_view text) { out.apply = text; }},
    {.name = "trust-environment",
     .doc = "For development: accept plugins that others may change, and LD_ or unknown CHRONIK_ variables.",
     .set = [](CommandLine& out, std::string_view) { out.trusts_environment = true; }},
    {.name = "restore",
     .doc = "Found a new cluster in an empty data directory from the archive in the snapshot sink.",
     .set = [](CommandLine& out, std::string_view) { out.restore = out.restore.value_or(""); }},
    {.name = "restore-from",
     .value = "CLUSTER_ID",
     .doc = "The same, if the sink holds several clusters.",
     .set = [](CommandLine& out, std::string_view text) { out.restore = text; }},
    {.name = "restore-skip-damaged",
     .doc = "With --restore: start each partition after its last damaged chunk.",
     .set = [](CommandLine& out, std::string_view) { out.restore_skips_damage = true; }},
    {.name = "check-config",
     .doc = "Check the configuration, report every problem, and end.",
     .action = Action::kCheckConfig},
    {.name = "explain",
     .value = "KEY",
     .doc = "Print all about a key (broker.listen) or a section (broker), and end.",
     .action = Action::kExplain},
    {.name = "print-config",
     .doc = "Print every value and where it comes from, and end.",
     .action = Action::kPrintConfig},
    {.name = "list-plugins", .doc = "Print the plugins there are, and end.", .action = Action::kListPlugins},
    {.name = "version-compat",
     .doc = "Print the formats that this release reads and writes, and end. With =v5.x: serve, and support no cluster "
            "version above 5.",
     .action = Action::kVersionCompat},
    {.name = "generate-config-docs",
     .doc = "Print docs/configuration.md, and end.",
     .action = Action::kGenerateConfigDocs},
    {.name = "version", .doc = "Print the version, and end.", .action = Action::kVersion},
    {.name = "help", .doc = "Print this text, and end.", .action = Action::kHelp},
});

std::string GflagsName(std::string_view name) {
  std::string out(name);
  std::replace(out.begin(), out.end(), '-', '_');
  return out;
}

// Defines a row's flag as DEFINE_string and DEFINE_bool do. gflags keeps pointers to the members.
struct HeldFlag {
  explicit HeldFlag(const FlagRow& row) : name(GflagsName(row.name)) {
    if (row.belongs_to_gflags()) return;
    if (row.value.empty()) gflags::FlagRegisterer(name.c_str(), row.doc, __FILE__, &on, &default_on);
    if (!row.value.empty()) gflags::FlagRegisterer(name.c_str(), row.doc, __FILE__, &text, &default_text);
  }

  std::string name;
  std::string text;
  std::string default_text;
  bool on = false;
  bool default_on = false;
};

// Returns whether the text fits the flag's type.
bool SetInGflags(const FlagRow& row, std::string_view text) {
  static std::list<HeldFlag> held(kFlags.begin(), kFlags.end());
  return !gflags::SetCommandLineOption(GflagsName(row.name).c_str(), std::string(text).c_str()).empty();
}

const FlagRow* FindFlag(std::string_view name) {
  std::string dashed(name);
  std::replace(dashed.begin(), dashed.end(), '_', '-');
  const auto found = std::find_if(kFlags.begin(), kFlags.end(), [&](const FlagRow& row) { return row.name == dashed; });
  return found == kFlags.end() ? nullptr : &*found;
}

std::string SuggestFlag(std::string_view name) {
  std::vector<std::string> names;
  names.reserve(kFlags.size());
  for (const FlagRow& row : kFlags) names.emplace_back(row.name);
  const std::string nearest = NearestName(name, names);
  return nearest.empty() ? "; --help lists the flags" : "; did you mean '--" + nearest + "'?";
}

// "v5.x", "v5" or "5".
std::optional<uint16_t> ParseClusterVersion(std::string_view text) {
  if (text.starts_with('v')) text.remove_prefix(1);
  if (text.ends_with(".x")) text.remove_suffix(2);
  uint16_t version = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), version);
  if (error != std::errc() || end != text.data() + text.size() || version == 0) return std::nullopt;
  return version;
}

class Scanner {
 public:
  Scanner(int argc, const char* const* argv) {
    for (int i = 1; i < argc; ++i) arguments_.emplace_back(argv[i]);
  }

  Result<CommandLine> Scan() {
    while (next_ < arguments_.size()) TakeArgument(arguments_[next_++]);
    for (const std::string_view name : {"config", "cluster-config"}) {
      if (values_.contains(name)) out_.config_files.push_back(values_[name]);
    }
    if (out_.dev && values_.contains("data-dir"))
      Refuse("--dev does not go with --data-dir: it makes a directory of its own in $TMPDIR");
    if (out_.apply && !out_.dev) Refuse("--apply needs --dev; for other brokers, use `chronikctl apply`");
    if (problems_.empty()) return std::move(out_);
    return Error{ErrorCode::kConfig, problems_};
  }

 private:
  void Refuse(std::string_view what) { problems_.append(problems_.empty() ? "" : "\n").append(what); }

  void TakeArgument(std::string_view argument) {
    if (!argument.starts_with('-') || argument.find_first_not_of('-') == std::string_view::npos) {
      return Refuse("unexpected argument '" + std::string(argument) + "'; --help lists the flags");
    }
    std::string_view text = argument.substr(argument.starts_with("--") ? 2 : 1);
    if (argument == "-h") text = "help";
    const size_t equals = text.find('=');
    const std::string_view name = text.substr(0, equals);
    const FlagRow* row = FindFlag(name);
    if (row == nullptr) return Refuse("unknown flag '--" + std::string(name) + "'" + SuggestFlag(name));
    if (equals != std::string_view::npos) return Set(*row, text.substr(equals + 1));
    if (row->value.empty()) return Set(*row, "true");
    if (next_ == arguments_.size() || arguments_[next_].starts_with("--")) {
      return Refuse("--" + std::string(row->name) + " needs a value: --" + std::string(row->name) + ' ' +
                    std::string(row->value));
    }
    Set(*row, arguments_[next_++]);
  }

  void Set(const FlagRow& row, std::string_view text) {
    const std::string flag = "--" + std::string(row.name);
    if (!values_.emplace(row.name, text).second) return Refuse(flag + " is given twice");
    const bool compat = row.action == Action::kVersionCompat;
    if (compat) out_.highest_cluster_version = ParseClusterVersion(text);
    if (compat && out_.highest_cluster_version) return;
    if (!row.belongs_to_gflags() && !SetInGflags(row, text)) {
      return Refuse(flag + " does not take '" + std::string(text) + "'" +
                    (compat ? "; name a cluster version, as in v5.x" : ""));
    }
    if (row.value.empty() && text != "true") return;  // --check-config=false
    if (row.overrides) out_.overrides.emplace(row.name, text);
    if (row.set != nullptr) row.set(out_, text);
    if (row.action == Action::kServe) return;
    if (out_.action != Action::kServe) return Refuse(flag + " does not go with " + action_flag_);
    out_.action = row.action;
    action_flag_ = flag;
    if (!row.value.empty()) out_.argument = text;
  }

  std::vector<std::string_view> arguments_;
  size_t next_ = 0;
  std::map<std::string_view, std::string> values_;
  std::string action_flag_;
  std::string problems_;
  CommandLine out_;
};

}  // namespace

Result<CommandLine> ParseCommandLine(int argc, const char* const* argv) { return Scanner(argc, argv).Scan(); }

std::string HelpText() {
  constexpr size_t kTextColumn = 36;
  std::string out =
      "chronikd - a broker that speaks the Kafka protocol\n\n"
      "usage: chronikd [flags]       without any: a single node on 127.0.0.1:9092, data in ./chronik-data\n\n";
  for (const FlagRow& row : kFlags) {
    std::string line = "  --" + std::string(row.name) + (row.value.empty() ? "" : " " + std::string(row.value));
    line.append(line.size() < kTextColumn ? kTextColumn - line.size() : 1, ' ');
    out += line + row.doc + '\n';
  }
  return out + "\nEvery key, its environment variable and its default: docs/configuration.md, or --explain SECTION.\n";
}

}  // namespace chronik::config
