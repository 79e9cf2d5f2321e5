// SPDX-License-Identifier: Apache-2.0
// Translates the mechanisms and the users of SASL, and finds the login that Kafka's brokers use among each other.
//
// As in Kafka, the users of PLAIN belong to a listener and last as long as their settings do, and those of SCRAM are
// stored in a new cluster.
#include <chronik/sdk/text.h>

#include <algorithm>
#include <optional>
#include <ranges>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "kernel/base/ascii.h"
#include "kernel/security/sasl.h"
#include "kernel/security/users_text.h"
#include "tools/from_kafka/draft.h"
#include "tools/from_kafka/jaas.h"
#include "tools/from_kafka/storage_format.h"

namespace chronik::from_kafka {
namespace {

struct JaasFile {
  Setting source;  // its value is the path
  JaasSections sections = {};
};

// The entries that hold for a listener's mechanism, with where they come from.
struct JaasContext {
  std::vector<JaasEntry> entries;
  const Setting* source = nullptr;
};

// Any of the variables with options for the JVM may name the file. Bitnami's image also finds one by itself.
std::optional<Setting> FindJaasFile(const Draft& draft) {
  constexpr std::string_view kOption = "-Djava.security.auth.login.config=";
  if (!draft.inputs.jaas_path.empty()) return Setting{"", draft.inputs.jaas_path, "--jaas"};
  if (draft.settings.of_bitnami()) {
    for (const std::string path :
         {"/bitnami/kafka/config/kafka_jaas.conf", "/opt/bitnami/kafka/config/kafka_jaas.conf"}) {
      if (draft.inputs.read_file(path)) return Setting{"", path, path};
    }
  }
  std::vector<Setting> candidates;
  if (const Setting* const options = draft.settings.Find("opts"))
    candidates.push_back({"", options->literal, options->where});
  for (const auto& [variable, value] : draft.inputs.environment) {
    if (variable.ends_with("_OPTS") || variable.ends_with("_OPTIONS") || variable == "EXTRA_ARGS")
      candidates.push_back({"", value, Printable(variable)});
  }
  for (Setting& candidate : candidates) {
    const size_t at = candidate.value.find(kOption);
    if (at == std::string::npos) continue;
    const size_t path =
        std::min(candidate.value.find_first_not_of("=\"'", at + kOption.size()), candidate.value.size());
    candidate.value = candidate.value.substr(path, candidate.value.find_first_of(" \t\n\"'", path) - path);
    return candidate;
  }
  return std::nullopt;
}

class SaslStep {
 public:
  explicit SaslStep(Draft& draft) : draft_(draft) {}

  void Run() {
    std::set<std::string> offered;
    for (config::Listener& listener : draft_.listeners) {
      if (!listener.sasl()) continue;
      const std::vector<std::string> mechanisms = TakeMechanisms(listener);
      listener.sasl_mechanisms = Joined(mechanisms, ",");
      offered.insert(mechanisms.begin(), mechanisms.end());
      for (const std::string& mechanism : mechanisms) TranslateUsers(listener, mechanism);
    }
    const std::vector<std::string> all(offered.begin(), offered.end());
    if (!all.empty()) draft_.values["security.sasl_mechanisms"] = all;
    for (config::Listener& listener : draft_.listeners) {
      if (listener.sasl_mechanisms == Joined(all, ",")) listener.sasl_mechanisms.clear();
    }
    if (!draft_.scram_users.empty())
      draft_.values["security.first_user_file"] = draft_.AddFile("first-users", TextOf(draft_.scram_users));
    FindNodeLogin();
  }

 private:
  static std::string TextOf(const std::vector<metadata::ChangeUser>& users) {
    std::string text;
    for (const metadata::ChangeUser& user : users) text += security::FormatUser(user) + '\n';
    return text;
  }

  std::vector<std::string> TakeMechanisms(const config::Listener& listener) {
    const Setting* const setting = draft_.TakeFor(listener, "sasl.enabled.mechanisms");
    if (setting == nullptr && draft_.settings.of_bitnami()) return {"PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512"};
    if (setting == nullptr) {
      draft_.Refuse("listener " + listener.name,
                    "needs sasl.enabled.mechanisms: chronik lacks Kafka's default, GSSAPI");
      return {};
    }
    const std::vector<std::string> listed = Items(setting->value);
    for (const std::string& mechanism : listed) {
      if (!security::MechanismNamed(mechanism))
        draft_.Refuse(setting, Quoted(mechanism) + " is not PLAIN, SCRAM-SHA-256, SCRAM-SHA-512 or OAUTHBEARER");
    }
    if (listed.empty()) draft_.Refuse(setting, "names no mechanism");
    draft_.Note(Outcome::kTranslated, setting, "security.sasl_mechanisms");
    const std::set<std::string> sorted(listed.begin(), listed.end());
    return {sorted.begin(), sorted.end()};
  }

  // Kafka reads the file only if a listener needs it.
  const JaasFile* File() {
    if (std::exchange(file_was_sought_, true)) return file_ ? &*file_ : nullptr;
    const std::optional<Setting> named = FindJaasFile(draft_);
    if (!named) return nullptr;
    const std::optional<std::string> text = draft_.inputs.read_file(named->value);
    std::optional<JaasSections> sections;
    std::string fault = text ? " is no JAAS file" : " cannot be read";
    try {
      if (text) sections = ParseJaas(sdk::PlainText(*text, sdk::Encoding::kUtf8OrLatin1));
    } catch (const sdk::Error& error) {
      fault = std::string(" cannot be read: ") + error.what();
    }
    if (!sections) draft_.Refuse(&*named, Quoted(named->value) + fault);
    return &file_.emplace(*named, std::move(sections).value_or(JaasSections()));
  }

  // Kafka ignores sasl.jaas.config unless its name has the mechanism.
  JaasContext ContextOf(const config::Listener& listener, const std::string& mechanism) {
    if (const Setting* const setting = draft_.TakeFor(listener, ToLower(mechanism) + ".sasl.jaas.config")) {
      std::optional<JaasSections> sections = ParseJaas(setting->value);
      if (!sections) draft_.Refuse(setting, "has a quote that does not end");
      return {std::move(sections).value_or(JaasSections())[""], setting};
    }
    const JaasFile* const file = File();
    if (file == nullptr) return {};
    for (const std::string& name : {ToLower(listener.name) + ".KafkaServer", std::string("KafkaServer")}) {
      if (const auto section = file->sections.find(name); section != file->sections.end())
        return {section->second, &file->source};
    }
    return {};
  }

  // Java replaces ${NAME} in a file by a property of the JVM, and Kafka in a setting by what a provider has.
  Login LoginOf(const JaasContext& context, const std::string& user, const std::string& password) {
    if (password.contains("${") && password.ends_with('}'))
      draft_.Refuse(context.source, "the password of " + Quoted(user) + " is a placeholder; write the password itself");
    return {user, password, {context.source}};
  }

  std::vector<Login> ImageUsersOf(const config::Listener& listener) const {
    std::vector<Login> logins = draft_.image_logins.clients;
    if (draft_.image_logins.inter_broker && &listener == draft_.InterBrokerListener())
      logins.insert(logins.begin(), *draft_.image_logins.inter_broker);
    return logins;
  }

  void AddUsers(const std::vector<Login>& logins, metadata::ScramMechanism mechanism, const char* key,
                std::vector<metadata::ChangeUser>& users) {
    for (const Login& login : logins) {
      const bool valid = !login.password.empty() && !login.user.empty() && Printable(login.user) == login.user;
      for (const Setting* const source : login.sources) {
        draft_.Note(valid ? Outcome::kTranslated : Outcome::kRefused, source,
                    valid ? key : "the user " + Quoted(login.user) + " needs a plain name, and a password of its own");
      }
      if (valid) AddCredential(Salted(login.user, login.password, mechanism, draft_.inputs.entropy), users);
    }
  }

  void TranslateUsers(config::Listener& listener, const std::string& mechanism) {
    using enum metadata::ScramMechanism;
    if (mechanism != "PLAIN") {
      draft_.TakeFor(listener, ToLower(mechanism) + ".sasl.jaas.config");
      if (mechanism.starts_with("SCRAM"))
        AddUsers(ImageUsersOf(listener), mechanism.ends_with("256") ? kSha256 : kSha512, "security.first_user_file",
                 draft_.scram_users);
      return;
    }
    constexpr std::string_view kUserPrefix = "user_";
    const JaasContext context = ContextOf(listener, mechanism);
    std::vector<Login> logins = context.entries.empty() ? ImageUsersOf(listener) : std::vector<Login>();
    // The first JAAS entry that names a user wins, so the entries are added in reverse.
    for (const JaasEntry& entry : context.entries | std::views::reverse) {
      for (const auto& [option, password] : entry.options) {
        if (entry.module.ends_with("PlainLoginModule") && option.starts_with(kUserPrefix))
          logins.push_back(LoginOf(context, option.substr(kUserPrefix.size()), password));
      }
    }
    std::vector<metadata::ChangeUser> users;
    AddUsers(logins, kSha256, "plain_users_file of broker.listeners", users);
    if (!users.empty()) listener.plain_users_file = draft_.AddFile(listener.name + ".users", TextOf(users));
  }

  std::optional<Login> OwnLogin(const config::Listener& listener, const char* mechanism_name,
                                const std::optional<Login>& of_image) {
    if (!listener.sasl()) return std::nullopt;
    const Setting* const mechanism = draft_.settings.Find(mechanism_name);
    JaasContext context = ContextOf(listener, mechanism != nullptr ? mechanism->value : "PLAIN");
    for (JaasEntry& entry : context.entries) {
      if (!entry.options["password"].empty())
        return LoginOf(context, entry.options["username"], entry.options["password"]);
    }
    return of_image && !of_image->password.empty() ? of_image : std::nullopt;
  }

  // A single node talks to no other.
  void FindNodeLogin() {
    if (draft_.nodes == 1 || draft_.place) return;
    if (const config::Listener* const listener = draft_.InterBrokerListener())
      draft_.node_login = OwnLogin(*listener, "sasl.mechanism.inter.broker.protocol", draft_.image_logins.inter_broker);
    if (!draft_.node_login && !draft_.controller_listeners.empty()) {
      draft_.node_login = OwnLogin(draft_.controller_listeners.front(), "sasl.mechanism.controller.protocol",
                                   draft_.image_logins.controller);
    }
    if (!draft_.node_login) return;
    // The sources may end with this step.
    for (const Setting* const source : std::exchange(draft_.node_login->sources, {}))
      draft_.Note(Outcome::kTranslated, source, "plugins.transport.secret_file");
  }

  Draft& draft_;
  bool file_was_sought_ = false;
  std::optional<JaasFile> file_;
};

}  // namespace

void TranslateSasl(Draft& draft) { SaslStep(draft).Run(); }

}  // namespace chronik::from_kafka
