// SPDX-License-Identifier: Apache-2.0
// Translates TLS, SASL and the super users. The security settings that this step leaves stop the start.
#include <algorithm>

#include "kernel/config/text.h"
#include "tools/from_kafka/draft.h"

namespace chronik::from_kafka {
namespace {

// Where the images of Apache and Confluent look for the files of KAFKA_SSL_*_FILENAME and KAFKA_SSL_*_CREDENTIALS.
constexpr const char* kSecretsDirectory = "/etc/kafka/secrets/";

// The listener's own value of a setting, or else that of all listeners.
const Setting* TakeFor(Draft& draft, const config::Listener& listener, const std::string& name) {
  const Setting* const shared = draft.settings.Take(name);
  const Setting* const own = draft.settings.Take("listener.name." + config::ToLower(listener.name) + '.' + name);
  for (const Setting* setting : {shared, own}) draft.Note(Outcome::kTranslated, setting, "broker.listeners");
  return own != nullptr ? own : shared;
}

std::string StorePath(Draft& draft, const config::Listener& listener, const std::string& store) {
  const Setting* const type = TakeFor(draft, listener, store + ".type");
  const std::string format = type != nullptr ? config::ToLower(type->value) : "";
  // Java's type JKS also reads PKCS#12, so the broker judges such a file by its content.
  if (type != nullptr && format != "pem" && format != "pkcs12" && format != "jks")
    draft.Refuse(type, Quoted(type->value) + " is not PEM or PKCS12");
  const Setting* const location = TakeFor(draft, listener, store + ".location");
  const Setting* const file = TakeFor(draft, listener, store + ".filename");
  if (location != nullptr) return location->value;
  return file != nullptr ? kSecretsDirectory + file->value : "";
}

// A listener has one password for all its files, so the broker does not start if another is needed.
void TranslatePassword(Draft& draft, config::Listener& listener) {
  for (const std::string part : {"ssl.keystore", "ssl.key", "ssl.truststore"}) {
    const Setting* const password = TakeFor(draft, listener, part + ".password");
    const Setting* const file = TakeFor(draft, listener, part + ".credentials");
    if (!listener.tls_key_password_file.empty()) continue;
    if (password != nullptr) {
      listener.tls_key_password_file = draft.inputs.password_prefix + listener.name + ".password";
      draft.result.passwords[listener.tls_key_password_file] = password->value;
    } else if (file != nullptr) {
      listener.tls_key_password_file = kSecretsDirectory + file->value;
    }
  }
}

void TranslateTls(Draft& draft, config::Listener& listener) {
  const Setting whole{"", "", "listener " + listener.name};
  listener.tls_cert_file = listener.tls_key_file = StorePath(draft, listener, "ssl.keystore");
  if (listener.tls_key_file.empty()) draft.Refuse(&whole, "needs ssl.keystore.location, a PEM or PKCS#12 file");
  TranslatePassword(draft, listener);
  const std::string authorities = StorePath(draft, listener, "ssl.truststore");
  const Setting* const client_auth = TakeFor(draft, listener, "ssl.client.auth");
  // As in Kafka, a SASL listener asks for certificates only by its own setting.
  if (client_auth == nullptr || (listener.sasl() && client_auth->name == "ssl.client.auth")) return;
  const std::string mode = config::ToLower(client_auth->value);
  if (mode == "none") return;
  if (mode != "required" && mode != "requested")
    draft.Refuse(client_auth, Quoted(client_auth->value) + " is not required, requested or none");
  if (authorities.empty()) draft.Refuse(client_auth, "needs ssl.truststore.location");
  listener.tls_ca_file = authorities;
  listener.tls_client_auth = mode;
}

// chronik offers the same mechanisms on all its SASL listeners.
void TranslateSasl(Draft& draft, const config::Listener& listener) {
  const std::string key = "security.sasl_mechanisms";
  const Setting whole{"", "", "listener " + listener.name};
  const Setting* const setting = TakeFor(draft, listener, "sasl.enabled.mechanisms");
  if (setting == nullptr) {
    draft.Refuse(&whole, "needs sasl.enabled.mechanisms: chronik lacks Kafka's default, GSSAPI");
    return;
  }
  std::vector<std::string> mechanisms = Items(setting->value);
  std::ranges::sort(mechanisms);
  for (const std::string& mechanism : mechanisms) {
    if (mechanism != "PLAIN" && mechanism != "SCRAM-SHA-256" && mechanism != "SCRAM-SHA-512" &&
        mechanism != "OAUTHBEARER")
      draft.Refuse(setting, Quoted(mechanism) + " is not PLAIN, SCRAM-SHA-256, SCRAM-SHA-512 or OAUTHBEARER");
  }
  if (mechanisms.empty()) draft.Refuse(setting, "names no mechanism");
  if (draft.values.emplace(key, mechanisms).first->second != config::Value(mechanisms))
    draft.Refuse(setting, "differs between listeners, but " + key + " holds for all");
  if (mechanisms != std::vector<std::string>{"OAUTHBEARER"})
    draft.Note(Outcome::kDiffers, &whole, "admits the users of `chronikctl user create`, and none of Kafka's");
}

// JAAS holds the users of PLAIN, and otherwise only the login of one broker at another.
void TranslateJaas(Draft& draft) {
  const bool sasl = std::ranges::any_of(draft.listeners, &config::Listener::sasl);
  const std::string advice = ", which chronik does not read; remove it, and add users with `chronikctl user create`";
  if (const Setting* options = draft.settings.Take("opts")) {
    if (sasl && options->value.contains("java.security.auth.login.config")) {
      draft.Refuse(options, "names a JAAS file" + advice);
    } else {
      draft.Note(Outcome::kNeedless, options);
    }
  }
  for (const Setting* setting : draft.settings.Remaining()) {
    if (!sasl || !setting->name.ends_with("sasl.jaas.config")) continue;
    draft.settings.Take(setting->name);
    if (setting->value.contains("scram.ScramLoginModule")) {
      draft.Note(Outcome::kNeedless, setting);
    } else {
      draft.Refuse(setting, "has users or options of JAAS" + advice);
    }
  }
}

}  // namespace

void TranslateSecurity(Draft& draft) {
  for (config::Listener& listener : draft.listeners) {
    if (listener.tls()) TranslateTls(draft, listener);
    if (listener.sasl()) TranslateSasl(draft, listener);
  }
  TranslateJaas(draft);
  if (const Setting* users = draft.settings.Take("super.users")) {
    draft.values["security.super_users"] = Items(users->value, ';');
    draft.Note(Outcome::kTranslated, users, "security.super_users");
  }
  // These concern a broker as the client of another. TranslateCluster checks the protection between nodes.
  for (const char* name : {"sasl.mechanism.controller.protocol", "sasl.mechanism.inter.broker.protocol",
                           "ssl.endpoint.identification.algorithm"})
    draft.Note(Outcome::kNeedless, draft.settings.Take(name));
}

}  // namespace chronik::from_kafka
