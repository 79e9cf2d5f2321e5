// SPDX-License-Identifier: Apache-2.0
#include "kernel/config/listeners.h"

#include <algorithm>
#include <array>
#include <cctype>
#include <format>
#include <utility>

#include "kernel/base/ascii.h"
#include "kernel/config/nearest.h"
#include "kernel/config/node_value.h"
#include "kernel/config/text.h"

namespace chronik::config {
namespace {

constexpr size_t kListenersMax = 15;  // and the default one
constexpr size_t kListenerNameBytesMax = 64;
constexpr std::array<std::string_view, 4> kProtocols = {"plaintext", "ssl", "sasl_plaintext", "sasl_ssl"};

using ListenerFields = std::vector<std::pair<std::string, std::string>>;

constexpr std::array<std::pair<std::string_view, std::string Listener::*>, 11> kTextFields = {{
    {"name", &Listener::name},
    {"protocol", &Listener::protocol},
    {"tls_cert_file", &Listener::tls_cert_file},
    {"tls_key_file", &Listener::tls_key_file},
    {"tls_key_password_file", &Listener::tls_key_password_file},
    {"tls_ca_file", &Listener::tls_ca_file},
    {"tls_ca_password_file", &Listener::tls_ca_password_file},
    {"tls_crl_file", &Listener::tls_crl_file},
    {"tls_client_auth", &Listener::tls_client_auth},
    {"sasl_mechanisms", &Listener::sasl_mechanisms},
    {"plain_users_file", &Listener::plain_users_file},
}};

Error BadListener(std::string what) { return {ErrorCode::kConfig, std::move(what)}; }

Status SetListenerField(const std::string& name, const std::string& text, Listener& listener) {
  if (const Status status = CheckText(text); !status.ok()) return BadListener(name + ' ' + status.error().message);
  if (name == "listen" || name == "advertised") {
    const Result<HostPort> address = ParseHostPort(text);
    if (!address.ok()) return BadListener(name + ": " + address.error().message);
    (name == "listen" ? listener.listen : listener.advertised) = *address;
    return {};
  }
  std::vector<std::string> known = {"listen", "advertised"};
  for (const auto& [field, member] : kTextFields) {
    known.emplace_back(field);
    if (field != name) continue;
    listener.*member = text;
    return {};
  }
  return BadListener(std::format("unknown field '{}' of a listener{}", name, Suggestion(name, known)));
}

Status CheckTlsFields(Listener& listener) {
  if (!listener.tls()) {
    const bool unused = std::ranges::any_of(kTextFields, [&](const auto& field) {
      return field.first.starts_with("tls_") && !(listener.*field.second).empty();
    });
    return unused ? BadListener("its tls_ fields need the protocol ssl or sasl_ssl") : Status();
  }
  if (listener.tls_cert_file.empty() || listener.tls_key_file.empty())
    return BadListener(listener.protocol + " needs tls_cert_file and tls_key_file");
  if (listener.tls_ca_file.empty() && !listener.tls_crl_file.empty())
    return BadListener("tls_crl_file needs tls_ca_file");
  if (listener.tls_ca_file.empty() && !listener.tls_ca_password_file.empty())
    return BadListener("tls_ca_password_file needs tls_ca_file");
  if (listener.tls_ca_file.empty())
    return listener.tls_client_auth.empty() ? Status() : BadListener("tls_client_auth needs tls_ca_file");
  if (listener.tls_client_auth.empty()) listener.tls_client_auth = "required";
  if (listener.tls_client_auth == "required" || listener.tls_client_auth == "requested") return {};
  return BadListener("tls_client_auth is required or requested, not '" + listener.tls_client_auth + "'");
}

// As in Kafka, a listener that is named after a protocol has it. Others must say theirs: none is open by omission.
Status CompleteListener(Listener& listener) {
  const bool named_after_protocol = std::ranges::count(kProtocols, ToLower(listener.name)) != 0;
  listener.protocol = ToLower(listener.protocol.empty() && named_after_protocol ? listener.name : listener.protocol);
  if (std::ranges::count(kProtocols, listener.protocol) == 0)
    return BadListener("protocol is plaintext, ssl, sasl_plaintext or sasl_ssl, not '" + listener.protocol + "'");
  if (named_after_protocol && listener.protocol != ToLower(listener.name))
    return BadListener("its name contradicts its protocol " + listener.protocol);
  if (listener.listen.empty()) return BadListener("it needs `listen`");
  if (listener.advertised.IsWildcard() || (!listener.advertised.empty() && listener.advertised.port == 0))
    return BadListener("clients cannot connect to " + listener.advertised.ToString());
  if (!listener.sasl() && !(listener.sasl_mechanisms + listener.plain_users_file).empty())
    return BadListener("sasl_mechanisms and plain_users_file need the protocol sasl_ssl or sasl_plaintext");
  return CheckTlsFields(listener);
}

Status AddListener(const ListenerFields& fields, std::vector<Listener>& listeners) {
  Listener listener;
  for (const auto& [name, text] : fields) CHRONIK_RETURN_IF_ERROR(SetListenerField(name, text, listener));
  const auto fits = [](unsigned char c) { return std::isalnum(c) != 0 || c == '_' || c == '-'; };
  if (listener.name.empty() || listener.name.size() > kListenerNameBytesMax ||
      !std::ranges::all_of(listener.name, fits))
    return BadListener("a listener needs a name of letters, digits, '_' and '-', not '" + listener.name + "'");
  listener.name = ToUpper(listener.name);
  if (const Status complete = CompleteListener(listener); !complete.ok())
    return BadListener(std::format("listener {}: {}", listener.name, complete.error().message));
  for (const Listener& other : listeners) {
    if (other.name == listener.name) return BadListener("two listeners are named " + listener.name);
    if (other.listen == listener.listen && other.listen.port != 0)
      return BadListener(
          std::format("the listeners {} and {} both have {}", other.name, listener.name, other.listen.ToString()));
  }
  if (listeners.size() == kListenersMax) return BadListener(std::format("more than {} listeners", kListenersMax));
  listeners.push_back(std::move(listener));
  return {};
}

Result<ListenerFields> FieldsOfText(std::string_view text) {
  const size_t at = text.find('@');
  if (at == std::string_view::npos)
    return BadListener("'" + std::string(text) + "' is not NAME@host:port;protocol=...;field=value");
  ListenerFields fields = {{"name", std::string(text.substr(0, at))}};
  const std::string pairs = "listen=" + std::string(text.substr(at + 1)) + ';';
  for (size_t begin = 0, end = pairs.find(';'); end != std::string::npos;
       begin = end + 1, end = pairs.find(';', begin)) {
    const std::string pair = pairs.substr(begin, end - begin);
    const size_t equals = pair.find('=');
    if (equals == std::string::npos) return BadListener("'" + pair + "' is not name=value");
    fields.emplace_back(pair.substr(0, equals), pair.substr(equals + 1));
  }
  return fields;
}

Result<ListenerFields> FieldsOfNode(const Node& node) {
  if (!node.IsTable()) return BadListener("a listener is a table, not " + std::string(node.TypeName()));
  ListenerFields fields;
  for (const Node& field : node.children) {
    const auto* const text = std::get_if<std::string>(&field.value);
    if (text == nullptr)
      return BadListener(std::format("field '{}' of a listener cannot be {}", field.name, field.TypeName()));
    fields.emplace_back(field.name, *text);
  }
  return fields;
}

template <class T>
T ValueOr(const Config& config, std::string_view name) {
  return config.Find(name) != nullptr ? config.Get<T>(name) : T();
}

}  // namespace

Result<std::vector<Listener>> ParseListeners(std::string_view text) {
  std::vector<Listener> listeners;
  for (const std::string& item : SplitList(text)) {
    const Result<ListenerFields> fields = FieldsOfText(item);
    CHRONIK_RETURN_IF_ERROR(fields.ok() ? AddListener(*fields, listeners) : fields.error());
  }
  return listeners;
}

std::optional<Value> ListenersOfNode(const Node& node, std::vector<NodeProblem>* problems) {
  if (!node.IsArray()) {
    problems->push_back({node.line, "expects a list of listeners: write [[broker.listeners]] above each"});
    return std::nullopt;
  }
  std::vector<Listener> listeners;
  for (const Node& child : node.children) {
    const Result<ListenerFields> fields = FieldsOfNode(child);
    const Status added = fields.ok() ? AddListener(*fields, listeners) : fields.error();
    if (!added.ok()) problems->push_back({child.line, added.error().message});
  }
  if (listeners.size() != node.children.size()) return std::nullopt;
  return Value(std::move(listeners));
}

std::string FormatListeners(const std::vector<Listener>& listeners) {
  std::string out = "[";
  for (const Listener& listener : listeners) {
    out += out.size() > 1 ? ", { " : "{ ";
    for (const auto& [field, member] : kTextFields) {
      if (!(listener.*member).empty()) out += std::format("{} = {}, ", field, QuoteToml(listener.*member));
    }
    if (!listener.advertised.empty()) out += "advertised = " + QuoteToml(listener.advertised.ToString()) + ", ";
    out += "listen = " + QuoteToml(listener.listen.ToString()) + " }";
  }
  return out + "]";
}

std::string ListenerTable(const Listener& listener) {
  std::string out = "[[broker.listeners]]\n";
  const auto add = [&out](std::string_view field, const std::string& value) {
    if (!value.empty()) out.append(field).append(" = ").append(QuoteToml(value)) += '\n';
  };
  for (const auto& [field, member] : kTextFields) {
    add(field, listener.*member);
    if (field != "protocol") continue;
    add("listen", listener.listen.ToString());
    add("advertised", listener.advertised.ToString());
  }
  return out;
}

std::vector<std::string> MechanismsOf(const Listener& listener) {
  std::string list = listener.sasl_mechanisms;
  std::ranges::replace(list, ' ', ',');
  std::vector<std::string> names = SplitList(list);
  std::erase(names, "");
  return names;
}

bool HasDefaultListener(const Config& config) {
  return ValueOr<std::vector<Listener>>(config, "broker.listeners").empty() || config.IsWritten("broker.listen") ||
         config.IsWritten("broker.advertised_listener");
}

std::vector<Listener> NamedListeners(const Config& config) {
  auto listeners = ValueOr<std::vector<Listener>>(config, "broker.listeners");
  if (!ValueOr<bool>(config, "cluster.enabled")) return listeners;
  const auto peers = ValueOr<std::vector<Peer>>(config, "cluster.peers.nodes");
  const auto self =
      std::ranges::find(peers, static_cast<uint64_t>(ValueOr<int64_t>(config, "cluster.node_id")), &Peer::id);
  for (Listener& listener : listeners) {
    if (self != peers.end() && listener.advertised.empty() && listener.listen.IsWildcard())
      listener.advertised = {self->address.host, listener.listen.port};
  }
  return listeners;
}

std::vector<Listener> AllListeners(const Config& config) {
  std::vector<Listener> all = NamedListeners(config);
  if (HasDefaultListener(config))
    all.insert(all.begin(), {kDefaultListenerName, ValueOr<HostPort>(config, "broker.listen"), {}, "plaintext"});
  return all;
}

}  // namespace chronik::config
