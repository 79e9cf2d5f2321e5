// SPDX-License-Identifier: Apache-2.0
#include "kernel/config/loader.h"

#include <chronik/sdk/text.h>

#include <algorithm>

#include "kernel/base/ascii.h"
#include "kernel/config/environment.h"
#include "kernel/config/kafka_names.h"
#include "kernel/config/nearest.h"
#include "kernel/config/node_value.h"
#include "kernel/config/settings.h"
#include "kernel/config/store_options.h"

namespace chronik::config {
namespace {

// [raft.snapshots] holds the keys of [raft] that begin with "snapshot_", without that prefix.
constexpr std::string_view kSnapshotsSection = "raft.snapshots";
constexpr std::string_view kSnapshotsPrefix = "raft.snapshot_";
constexpr std::string_view kListen = "broker.listen";

// The broker has one HTTP address; an exporter that serves HTTP itself and calls its address `listen` takes it from
// there. Likewise the transport and the address for other nodes, which may also stand in this node's peer entry.
constexpr std::string_view kHttpListen = "broker.http_listen";
constexpr std::string_view kExporterListen = "plugins.metrics_exporter.listen";
constexpr std::string_view kRpcListen = "broker.rpc_listen";
constexpr std::string_view kTransportListen = "plugins.transport.listen";
// What a discovery starts from, which the operator says in other terms.
constexpr std::string_view kDiscoveryPlugin = "plugins.discovery.plugin";
constexpr std::string_view kDiscoveryMode = "cluster.discovery.mode";
constexpr std::string_view kDiscoveryService = "plugins.discovery.service";
constexpr std::string_view kDiscoveryNodes = "plugins.discovery.nodes";

template <class T>
const T* FindValue(const std::vector<Entry>& entries, std::string_view name) {
  for (const Entry& entry : entries) {
    if (entry.spec.name() == name) return std::get_if<T>(&entry.value);
  }
  return nullptr;
}

// What a plugin's own `listen` is unless it is set, and the key that says so; empty: nothing does.
std::pair<HostPort, std::string_view> ListenOf(std::string_view name, const std::vector<Entry>& resolved) {
  if (name == kExporterListen) {
    const auto* http = FindValue<HostPort>(resolved, kHttpListen);
    return {http != nullptr ? *http : HostPort{}, kHttpListen};
  }
  if (name != kTransportListen) return {};
  if (const auto* rpc = FindValue<HostPort>(resolved, kRpcListen); rpc != nullptr && !rpc->empty())
    return {*rpc, kRpcListen};
  const auto* peers = FindValue<std::vector<Peer>>(resolved, "cluster.peers.nodes");
  const auto* self = FindValue<int64_t>(resolved, "cluster.node_id");
  if (peers == nullptr || self == nullptr) return {};
  for (const Peer& peer : *peers) {
    if (peer.id == static_cast<uint64_t>(*self)) return {peer.rpc_address, "cluster.peers.nodes"};
  }
  return {};
}

// The default that other keys make for this one, and the key it comes from; empty: none.
std::pair<std::string, std::string_view> DerivedDefault(std::string_view name, const std::vector<Entry>& resolved) {
  constexpr std::string_view kPeers = "cluster.peers.nodes";
  constexpr std::string_view kService = "cluster.discovery.dns_service";
  constexpr std::string_view kGroupsClaim = "security.oauth.groups_claim";
  if (name == "security.oauth.groups_required") {
    const auto* claim = FindValue<std::string>(resolved, kGroupsClaim);
    return {claim != nullptr && !claim->empty() ? "true" : "", kGroupsClaim};
  }
  if (name == kDiscoveryPlugin) {
    const auto* mode = FindValue<std::string>(resolved, kDiscoveryMode);
    return {mode != nullptr ? "discovery_" + *mode : "", kDiscoveryMode};
  }
  if (name == kDiscoveryService) {
    const auto* service = FindValue<std::string>(resolved, kService);
    return {service != nullptr ? *service : "", kService};
  }
  if (name == kDiscoveryNodes) {
    const auto* peers = FindValue<std::vector<Peer>>(resolved, kPeers);
    return {peers != nullptr ? FormatNodes(*peers) : "", kPeers};
  }
  const auto [address, key] = ListenOf(name, resolved);
  return {address.empty() ? "" : address.ToString(), key};
}

std::string SectionOf(std::string_view name) { return std::string(name.substr(0, name.rfind('.'))); }

std::vector<std::string> SectionNames(const Schema& schema) {
  std::vector<std::string> all;
  for (const Section& section : schema.sections()) all.push_back(section.name);
  return all;
}

std::string BuiltWithout(const std::string& feature) {
  return "this program was built without the feature '" + feature + "'";
}

// "broker.listen" for "listen": a key that exists, but elsewhere.
std::string SameKeyElsewhere(std::string_view key, const std::vector<OptionSpec>& options) {
  for (const OptionSpec& spec : options) {
    if (spec.key == key) return spec.name();
  }
  return "";
}

std::string SuggestKey(const KafkaNames& kafka, std::string_view section, std::string_view key,
                       const std::vector<OptionSpec>& options) {
  for (const std::string& name : {std::string(key), std::string(section) + '.' + std::string(key)}) {
    if (std::string hint = KafkaNameHint(kafka, name); !hint.empty()) return hint;
  }
  std::vector<std::string> keys;
  for (const OptionSpec& spec : options) {
    if (spec.section == section) keys.push_back(spec.key);
  }
  const std::string elsewhere = SameKeyElsewhere(key, options);
  if (NearestName(key, keys).empty() && !elsewhere.empty()) return "; did you mean '" + elsewhere + "'?";
  return Suggestion(key, keys);
}

// TOML reads `log.retention.ms = 1` as nested tables. Returns the hint for the first such key that Kafka knows.
std::string KafkaHintWithin(const KafkaNames& kafka, const Node& node, const std::string& dotted) {
  std::string hint = KafkaNameHint(kafka, dotted);
  for (auto child = node.children.begin(); hint.empty() && node.IsTable() && child != node.children.end(); ++child)
    hint = KafkaHintWithin(kafka, *child, dotted + '.' + child->name);
  return hint;
}

std::string SuggestSection(const Schema& schema, const KafkaNames& kafka, const Node& table, const std::string& name) {
  std::string hint = KafkaHintWithin(kafka, table, table.name);
  if (hint.empty()) hint = KafkaHintWithin(kafka, table, name);
  return hint.empty() ? Suggestion(name, SectionNames(schema)) : hint;
}

std::string Join(const std::vector<std::string>& lines) {
  std::string out;
  for (const std::string& line : lines) out += (out.empty() ? "" : "\n") + line;
  return out;
}

// The names of the variables that set up Kafka's broker in its images. Those of applications are left out.
std::string KafkaVariables(const KafkaNames& kafka, const std::map<std::string, std::string>& environment) {
  std::string names;
  for (const auto& [name, value] : environment) {
    if (!name.starts_with("KAFKA_")) continue;
    const size_t prefix = std::string_view(name.starts_with("KAFKA_CFG_") ? "KAFKA_CFG_" : "KAFKA_").size();
    if (IsOnlyOfBrokers(kafka, name.substr(prefix))) names += (names.empty() ? "" : ", ") + std::string(Trim(name));
  }
  return names;
}

}  // namespace

Loader::Loader(Inputs inputs, Schema schema)
    : inputs_(std::move(inputs)), schema_(std::move(schema)), problems_(inputs_.problems) {
  documents_read_ = inputs_.problems.empty();
  for (const FileText& file : inputs_.files) ReadFile(file);
  for (const OptionSpec& spec : schema_.options()) ReadVariables(spec);
  ReadFlags();
}

void Loader::Refuse(std::string_view where, std::string_view name, std::string_view what) {
  problems_.push_back(ProblemText(where, name, what));
}

void Loader::ReadFile(const FileText& file) {
  std::string text;
  try {
    text = sdk::PlainText(file.text);
  } catch (const sdk::Error& error) {
    documents_read_ = false;
    return problems_.push_back(file.path + ": " + error.what());
  }
  // No TOML document begins with a brace.
  const bool json = file.path.ends_with(".json") || Trim(text).starts_with('{');
  const Result<Node> root = json ? ParseJson(text) : ParseToml(text);
  if (root.ok()) return ReadTable(file, *root, "");
  documents_read_ = false;
  problems_.push_back(file.path + ':' + root.error().message);
  // The file may be a server.properties.
  std::string_view rest = text;
  for (int number = 1; !rest.empty(); ++number) {
    const std::string_view line = rest.substr(0, rest.find('\n'));
    rest.remove_prefix(std::min(line.size() + 1, rest.size()));
    const std::string_view name = line.substr(0, line.find('='));
    const std::string hint =
        SameKeyElsewhere(Trim(name), schema_.options()).empty() ? KafkaNameHint(kafka_names_, name) : "";
    if (!hint.empty()) Refuse(file.path + ':' + std::to_string(number), "", "unknown key" + hint);
  }
}

// Sorts out sections; what is left are keys, known or not.
void Loader::ReadTable(const FileText& file, const Node& table, const std::string& section) {
  for (const Node& member : table.children) {
    std::string name = section.empty() ? member.name : section + '.' + member.name;
    if (section == kSnapshotsSection && schema_.FindOption(std::string(kSnapshotsPrefix) + member.name) != nullptr)
      name = std::string(kSnapshotsPrefix) + member.name;
    const std::string where = file.path + ':' + std::to_string(member.line);
    if (const std::string feature = schema_.AbsentFeatureOf(name); !feature.empty()) {
      RefuseAbsent(file, member, name, feature);
    } else if (const PluginKind* const listed = schema_.FindKindOfList(name)) {
      ReadInstances(file, *listed, member);
    } else if (schema_.FindSection(name) != nullptr || name == kSnapshotsSection) {
      if (member.IsTable()) {
        ReadTable(file, member, name);
      } else {
        Refuse(where, name, "is a section, not a key: write [" + name + "] above its keys");
      }
    } else if (section.empty() && !member.IsTable()) {
      const std::string meant = SameKeyElsewhere(member.name, schema_.options());
      Refuse(where, name,
             "stands in no section" +
                 (meant.empty() ? KafkaNameHint(kafka_names_, name) : "; did you mean '" + meant + "'?"));
    } else if (member.IsTable() && schema_.FindOption(name) == nullptr) {
      const bool kind = name.starts_with(kPluginSectionPrefix) && section + '.' == kPluginSectionPrefix;
      Refuse(where, name,
             kind ? "unknown kind of plugin" + Suggestion(member.name, schema_.KindsWithSection())
                  : "unknown section" + SuggestSection(schema_, kafka_names_, member, name));
    } else if (const auto [first, added] = file_values_.emplace(name, FileValue{member, &file.path}); !added) {
      Refuse(where, name, "stands at " + first->second.Where(first->second.node.line) + " too");
    }
  }
}

// Names each key below `node`.
void Loader::RefuseAbsent(const FileText& file, const Node& node, const std::string& name, const std::string& feature) {
  if (!node.IsTable() || node.children.empty())
    return Refuse(file.path + ':' + std::to_string(node.line), name, BuiltWithout(feature));
  for (const Node& member : node.children) RefuseAbsent(file, member, name + '.' + member.name, feature);
}

// Takes both [[stores]] with `name` and [stores.NAME].
void Loader::ReadInstances(const FileText& file, const PluginKind& kind, const Node& all) {
  const PluginList& list = *kind.list;
  const auto where = [&file](const Node& node) { return file.path + ':' + std::to_string(node.line); };
  const std::string plural(list.section);
  if ((!all.IsTable() && !all.IsArray()) || !std::ranges::all_of(all.children, &Node::IsTable))
    return Refuse(where(all), plural, "write [[" + plural + "]] above the keys of each " + list.noun);
  for (Node one : all.children) {
    const auto named = std::ranges::find(one.children, "name", &Node::name);
    if (all.IsArray() && named != one.children.end() && std::holds_alternative<std::string>(named->value)) {
      one.name = std::get<std::string>(named->value);
      one.children.erase(named);
    }
    const ListedInstance instance{&kind, one.name};
    std::string problem =
        one.name.empty() ? std::string("each ") + list.noun + " needs one, as a string" : StoreNameProblem(one.name);
    if (instance.section() == SectionOfStore("default")) problem = "'default' is the store of [plugins.log_store]";
    if (std::ranges::count(instances_, instance) != 0) problem = "'" + one.name + "' names two " + plural;
    if (std::ranges::count(instances_, &kind, &ListedInstance::kind) == kStoresMax)
      problem = "a node has at most " + std::to_string(kStoresMax) + " " + plural;
    if (!problem.empty()) {
      Refuse(where(one), plural + ".name", problem);
      continue;
    }
    instances_.push_back(instance);
    ReadTable(file, one, instance.section());
    for (const OptionSpec& spec : instance.Options()) ReadVariables(spec);
  }
}

std::string Loader::PeekInstance(const ListedInstance& instance, std::string_view key) {
  const std::vector<OptionSpec> options = instance.Options();
  return std::get<std::string>(Peek(*std::ranges::find(options, key, &OptionSpec::key)).value_or(std::string()));
}

void Loader::RefuseInstance(const ListedInstance& instance, std::string_view why,
                            const std::vector<std::string>& known) {
  const std::string name = instance.section() + ".plugin";
  const std::string plugin = PeekInstance(instance, "plugin");
  const auto found = file_values_.find(name);
  Refuse(found == file_values_.end() ? "" : found->second.Where(found->second.node.line), name,
         "'" + plugin + "': " + std::string(why) + Suggestion(plugin, known));
  refused_instances_.insert(instance.section());
}

void Loader::ReadVariables(const OptionSpec& spec) {
  const auto full = inputs_.environment.find(spec.variable());
  const auto brief = inputs_.environment.find(spec.environment);
  const auto none = inputs_.environment.end();
  if (full != none && brief != none && full->second != brief->second)
    Refuse(full->first, spec.name(), brief->first + " sets another value; remove one of the two");
  if (const auto found = full != none ? full : brief; found != none && !found->first.empty())
    overrides_[spec.name()].push_back({{Origin::Layer::kEnvironment, found->first}, found->second});
}

void Loader::RefuseUnknownVariables(const std::vector<OptionSpec>& options) {
  std::vector<std::string> known;
  for (const OptionSpec& spec : options) {
    if (!spec.environment.empty()) known.push_back(spec.environment);
    known.push_back(spec.variable());
  }
  const auto is_of_refused_plugin = [this](const std::string& name) {
    return std::ranges::any_of(refused_plugins_, [&name](const std::string& kind) {
      return ToLower(name).starts_with("chronik_plugins_" + kind);
    });
  };
  for (const auto& [name, value] : inputs_.environment) {
    if (!name.starts_with(kEnvironmentPrefix) || std::ranges::count(known, name) != 0) continue;
    if (IsKubernetesServiceLink(name, value) || is_of_refused_plugin(name)) continue;
    if (const std::string feature = schema_.AbsentFeatureOfVariable(name); !feature.empty()) {
      if (!value.empty()) Refuse(name, "", BuiltWithout(feature));
      continue;
    }
    const std::string_view key = std::string_view(name).substr(kEnvironmentPrefix.size());
    const OptionSpec* const same_key = schema_.FindOption(SameKeyElsewhere(ToLower(key), options));
    const std::string nearest = same_key != nullptr ? same_key->variable() : NearestName(name, known);
    std::string hint = same_key != nullptr ? "" : KafkaNameHint(kafka_names_, key);
    if (hint.empty())
      hint =
          nearest.empty() ? "; the key SECTION.KEY is set by CHRONIK_SECTION_KEY" : "; did you mean '" + nearest + "'?";
    if (inputs_.allow_unknown_variables) {
      warnings_.push_back(ProblemText(name, "", "ignoring this unknown environment variable" + hint));
    } else {
      Refuse(name, "", "unknown environment variable" + hint);
    }
  }
}

void Loader::ReadFlags() {
  for (const auto& [flag, value] : inputs_.flags) {
    const auto spec = std::find_if(schema_.options().begin(), schema_.options().end(),
                                   [&flag](const OptionSpec& option) { return option.flag == flag; });
    CHRONIK_CHECK(!flag.empty() && spec != schema_.options().end()) << "--" << flag << " overrides no key";
    overrides_[spec->name()].push_back({{Origin::Layer::kFlag, "--" + flag}, value});
  }
}

std::optional<Value> Loader::Peek(std::string_view name) {
  const OptionSpec* spec = schema_.FindOption(name);
  CHRONIK_CHECK(spec != nullptr) << name << " is no key";
  return Peek(*spec);
}

std::optional<Value> Loader::Peek(const OptionSpec& spec) {
  const std::vector<std::string> problems = problems_;
  std::optional<Entry> entry = Resolve(spec, {});
  problems_ = problems;
  return entry ? std::optional<Value>(std::move(entry->value)) : std::nullopt;
}

std::string Loader::PluginName(std::string_view kind) {
  const std::string name = std::string(kPluginSectionPrefix).append(kind) + ".plugin";
  const OptionSpec* spec = schema_.FindOption(name);
  CHRONIK_CHECK(spec != nullptr) << kind << " is no kind of plugin";
  std::string plugin = spec->default_text.value_or("");
  if (const auto found = file_values_.find(name); found != file_values_.end()) {
    const auto* text = std::get_if<std::string>(&found->second.node.value);
    plugin = text == nullptr ? "" : *text;
  }
  if (const auto found = overrides_.find(name); found != overrides_.end()) plugin = found->second.back().text;
  if (plugin.empty() && name == kDiscoveryPlugin && !file_values_.contains(name) && !overrides_.contains(name)) {
    if (const auto mode = Peek(kDiscoveryMode)) plugin = "discovery_" + std::get<std::string>(*mode);
  }
  return plugin == "none" ? "" : plugin;
}

void Loader::RefusePlugin(std::string_view kind, std::string_view why, const std::vector<std::string>& known) {
  const std::string name = std::string(kPluginSectionPrefix).append(kind) + ".plugin";
  const auto found = file_values_.find(name);
  std::string where = found == file_values_.end() ? "" : found->second.Where(found->second.node.line);
  if (overrides_.contains(name)) where = overrides_[name].back().origin.where;
  const std::string plugin = PluginName(kind);
  Refuse(where, name, "'" + plugin + "': " + std::string(why) + (known.empty() ? "" : Suggestion(plugin, known)));
  refused_plugins_.emplace(kind);
}

// The schema's options, those of the chosen plugins behind the key that names the plugin.
std::vector<OptionSpec> Loader::ActiveOptions() {
  std::vector<OptionSpec> options;
  for (const OptionSpec& spec : schema_.options()) {
    options.push_back(spec);
    if (spec.key != "plugin" || !spec.section.starts_with(kPluginSectionPrefix)) continue;
    const std::string kind = spec.section.substr(kPluginSectionPrefix.size());
    if (refused_plugins_.contains(kind)) continue;
    for (const OptionSpec& own : schema_.PluginOptions(kind, PluginName(kind))) options.push_back(own);
  }
  for (const ListedInstance& one : instances_)
    std::ranges::move(one.Options(schema_.PluginOptions(one.kind->name, PeekInstance(one, "plugin"))),
                      std::back_inserter(options));
  return options;
}

void Loader::RefuseUnknownKeys(const std::vector<OptionSpec>& options) {
  std::set<std::string> known;
  for (const OptionSpec& spec : options) known.insert(spec.name());
  for (const auto& [name, value] : file_values_) {
    if (known.contains(name) || refused_instances_.contains(SectionOf(name))) continue;
    const std::string section = SectionOf(name);
    if (section.starts_with(kPluginSectionPrefix) &&
        refused_plugins_.contains(section.substr(kPluginSectionPrefix.size()))) {
      continue;
    }
    Refuse(value.Where(value.node.line), name,
           "unknown key" + SuggestKey(kafka_names_, section, value.node.name, options));
  }
}

// The address that clients are told and the key that sets it; empty if no key does.
std::pair<std::string, std::string_view> Loader::AdvertisedAddress() {
  constexpr std::string_view kAdvertised = "broker.advertised_listener";
  constexpr std::string_view kPeers = "cluster.peers.nodes";
  const auto advertised = Peek(kAdvertised);
  if (!advertised || std::get<HostPort>(*advertised).IsWildcard()) return {};
  if (!std::get<HostPort>(*advertised).empty()) return {std::get<HostPort>(*advertised).ToString(), kAdvertised};
  const auto peers = Peek(kPeers);
  if (!peers || Peek("cluster.enabled") != Value(true)) return {};
  const auto self = Peek("cluster.node_id");
  for (const Peer& peer : std::get<std::vector<Peer>>(*peers)) {
    if (self == Value(static_cast<int64_t>(peer.id))) return {peer.address.ToString(), kPeers};
  }
  return {};
}

std::optional<Entry> Loader::ResolveDefault(const OptionSpec& spec, const std::vector<Entry>& resolved) {
  const auto [text, key] = spec.name() == kListen ? AdvertisedAddress() : DerivedDefault(spec.name(), resolved);
  if (!text.empty()) {
    const Result<Value> value = ParseValue(spec, text);
    if (value.ok()) return Entry{spec, *value, {Origin::Layer::kDefault, std::string(key)}};
  }
  const auto own = inputs_.defaults.find(spec.name());
  if (own == inputs_.defaults.end() && !spec.default_text) {
    if (documents_read_) Refuse("", spec.name(), "is required and has no default; it must be " + TypeText(spec));
    return std::nullopt;
  }
  const Result<Value> value = ParseValue(spec, own == inputs_.defaults.end() ? *spec.default_text : own->second);
  if (value.ok()) return Entry{spec, *value, Origin{}};
  Refuse("default", spec.name(), value.error().message);
  return std::nullopt;
}

// The value of the highest layer; every layer is checked, so that a mistake does not hide behind an override.
std::optional<Entry> Loader::Resolve(const OptionSpec& spec, const std::vector<Entry>& resolved) {
  std::optional<Entry> entry;
  bool valid = true;
  if (const auto found = file_values_.find(spec.name()); found != file_values_.end()) {
    const FileValue& in_file = found->second;
    std::vector<NodeProblem> problems;
    std::optional<Value> value = ValueOfNode(spec, in_file.node, &problems);
    for (const NodeProblem& problem : problems) Refuse(in_file.Where(problem.line), spec.name(), problem.what);
    valid = value.has_value();
    if (value) entry = Entry{spec, std::move(*value), {Origin::Layer::kFile, in_file.Where(in_file.node.line)}};
  }
  if (const auto found = overrides_.find(spec.name()); found != overrides_.end()) {
    for (const Override& override : found->second) {
      Result<Value> value = ParseValue(spec, override.text);
      if (value.ok()) {
        entry = Entry{spec, std::move(value).value(), override.origin};
      } else {
        valid = false;
        Refuse(override.origin.where, spec.name(), value.error().message);
      }
    }
  }
  if (!valid) return std::nullopt;
  return entry ? entry : ResolveDefault(spec, resolved);
}

Result<Config> Loader::Finish() {
  const std::vector<OptionSpec> options = ActiveOptions();
  for (const OptionSpec& spec : options) {
    if (schema_.FindOption(spec.name()) == nullptr && !overrides_.contains(spec.name())) ReadVariables(spec);
  }
  RefuseUnknownVariables(options);
  RefuseUnknownKeys(options);
  if (const std::string names = KafkaVariables(kafka_names_, inputs_.environment); !names.empty()) {
    (inputs_.allow_unknown_variables ? warnings_ : hazards_)
        .push_back(ProblemText(names, "",
                               "chronikd ignores Kafka's settings. Remove them, or let chronik-launch translate them; "
                               "the image does that unless it gets a chronik.toml, or listeners in chronik's terms"));
  }
  std::vector<Entry> entries;
  for (const OptionSpec& spec : options) {
    std::optional<Entry> entry = Resolve(spec, entries);
    if (entry) entries.push_back(std::move(*entry));
  }
  Config config(std::move(entries));
  for (std::string& problem : CrossCheck(config)) problems_.push_back(std::move(problem));
  for (const Section& section : schema_.sections()) {
    if (section.problems != nullptr) std::ranges::move(section.problems(config), std::back_inserter(problems_));
  }
  if (!problems_.empty()) return Error{ErrorCode::kConfig, Join(problems_)};
  return config;
}

}  // namespace chronik::config
