// SPDX-License-Identifier: Apache-2.0
// Translates the keystores and truststores of the listeners.
#include <algorithm>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "kernel/base/ascii.h"
#include "tools/from_kafka/draft.h"

namespace chronik::from_kafka {
namespace {

// Where the images of Apache and Confluent look for the files of KAFKA_SSL_*_FILENAME and KAFKA_SSL_*_CREDENTIALS.
constexpr const char* kSecretsDirectory = "/etc/kafka/secrets/";

const Setting* TakeTls(Draft& draft, const config::Listener& listener, const std::string& name) {
  const Setting* const setting = draft.TakeFor(listener, name);
  draft.Note(Outcome::kTranslated, setting, "broker.listeners");
  return setting;
}

// In a properties file, the lines of a PEM block are joined with blanks, or with nothing.
std::string WithLineBreaks(const std::string& pem) {
  constexpr std::string_view kDashes = "-----";
  constexpr size_t kLineBytes = 64;
  std::string out;
  bool in_label = false;
  for (size_t at = 0; at < pem.size(); in_label = !in_label) {
    const size_t end = std::min(pem.find(kDashes, at), pem.size());
    std::string part = pem.substr(at, end - at);
    at = end + kDashes.size();
    if (in_label) {
      out.append(kDashes).append(part).append(kDashes) += '\n';
      continue;
    }
    std::erase_if(part, [](char c) { return c <= ' '; });
    for (size_t i = 0; i < part.size(); i += kLineBytes) out += part.substr(i, kLineBytes) + '\n';
  }
  return out;
}

// The path of a file with the PEM of a setting; empty without the setting.
std::string InlinePem(Draft& draft, const config::Listener& listener, const std::string& name, const char* suffix) {
  const Setting* const setting = TakeTls(draft, listener, name);
  return setting != nullptr ? draft.AddFile(listener.name + suffix, WithLineBreaks(setting->value)) : "";
}

// Java's type JKS also reads PKCS#12, so only the content tells a file that chronik cannot read.
void CheckFormat(Draft& draft, const Setting* named, const std::string& path, const Setting* type) {
  const std::string format = type != nullptr ? ToLower(type->value) : "jks";
  if (type != nullptr && format != "pem" && format != "pkcs12" && format != "jks")
    draft.Refuse(type, Quoted(type->value) + " is not PEM or PKCS12");
  const std::string advice = "convert it with `keytool -importkeystore -deststoretype pkcs12`";
  const std::optional<std::string> content = draft.inputs.read_file(path);
  if (content && content->starts_with("\xFE\xED\xFE\xED")) draft.Refuse(named, Quoted(path) + " is a JKS; " + advice);
  if (!content && format == "jks" && path.ends_with(".jks"))
    draft.Note(Outcome::kTranslated, named, "a file that cannot be read here; if it is a JKS, " + advice);
}

std::string StorePath(Draft& draft, const config::Listener& listener, const std::string& store, bool is_used) {
  const Setting* const type = TakeTls(draft, listener, store + ".type");
  const Setting* const location = TakeTls(draft, listener, store + ".location");
  const Setting* const file = TakeTls(draft, listener, store + ".filename");
  if (location == nullptr && file == nullptr) return "";
  std::string path = location != nullptr ? location->value : kSecretsDirectory + file->value;
  if (is_used) CheckFormat(draft, location != nullptr ? location : file, path, type);
  return path;
}

// The path of a file with the password of a part, such as ssl.keystore; empty if it has none.
std::string PasswordPath(Draft& draft, const config::Listener& listener, const std::string& part) {
  const Setting* const password = TakeTls(draft, listener, "ssl." + part + ".password");
  const Setting* const file = TakeTls(draft, listener, "ssl." + part + ".credentials");
  if (password != nullptr) return draft.AddFile(listener.name + '.' + part + ".password", password->value);
  return file != nullptr ? kSecretsDirectory + file->value : "";
}

// As in Kafka, a SASL listener asks for certificates only by its own setting. Empty: it does not ask.
std::string ClientAuthOf(Draft& draft, const config::Listener& listener) {
  const Setting* const setting = TakeTls(draft, listener, "ssl.client.auth");
  if (setting == nullptr || (listener.sasl() && setting->name == "ssl.client.auth")) return "";
  const std::string mode = ToLower(setting->value);
  if (mode != "required" && mode != "requested" && mode != "none")
    draft.Refuse(setting, Quoted(setting->value) + " is not required, requested or none");
  return mode == "none" ? "" : mode;
}

// Java has switched the versions before 1.2 off, whatever the list says.
void CheckVersions(Draft& draft, const config::Listener& listener) {
  const Setting* const setting = draft.TakeFor(listener, "ssl.enabled.protocols");
  if (setting != nullptr && std::ranges::count(Items(setting->value), "TLSv1.2") == 0)
    draft.Refuse(setting, Quoted(setting->value) + " lacks TLSv1.2, which chronik always offers beside TLSv1.3");
}

config::Listener WithKeystore(Draft& draft, config::Listener listener) {
  const std::string store = StorePath(draft, listener, "ssl.keystore", true);
  const std::string chain = InlinePem(draft, listener, "ssl.keystore.certificate.chain", ".crt");
  const std::string key = InlinePem(draft, listener, "ssl.keystore.key", ".key");
  listener.tls_cert_file = chain.empty() ? store : chain;
  listener.tls_key_file = key.empty() ? store : key;
  if (listener.tls_cert_file.empty() || listener.tls_key_file.empty())
    draft.Refuse("listener " + listener.name, "needs ssl.keystore.location, a PEM or PKCS#12 file");
  // PKCS#12 has one password, that of the store, and PEM only that of the key.
  const std::string of_store = PasswordPath(draft, listener, "keystore");
  const std::string of_key = PasswordPath(draft, listener, "key");
  listener.tls_key_password_file = of_store.empty() ? of_key : of_store;
  return listener;
}

config::Listener WithTruststore(Draft& draft, config::Listener listener, bool is_used) {
  const std::string store = StorePath(draft, listener, "ssl.truststore", is_used);
  const std::string certificates = InlinePem(draft, listener, "ssl.truststore.certificates", ".ca.pem");
  const std::string password = PasswordPath(draft, listener, "truststore");
  if (!is_used) return listener;
  listener.tls_ca_file = certificates.empty() ? store : certificates;
  if (!listener.tls_ca_file.empty()) listener.tls_ca_password_file = password;
  return listener;
}

}  // namespace

config::Listener WithStores(Draft& draft, config::Listener listener) {
  return WithTruststore(draft, WithKeystore(draft, std::move(listener)), true);
}

void TranslateTls(Draft& draft) {
  for (config::Listener& listener : draft.listeners) {
    if (!listener.tls()) continue;
    CheckVersions(draft, listener);
    listener.tls_client_auth = ClientAuthOf(draft, listener);
    const bool asks = !listener.tls_client_auth.empty();
    listener = WithTruststore(draft, WithKeystore(draft, listener), asks);
    if (asks && listener.tls_ca_file.empty())
      draft.Refuse("listener " + listener.name, "asks for certificates, and so needs ssl.truststore.location");
  }
}

}  // namespace chronik::from_kafka
