// SPDX-License-Identifier: Apache-2.0
#include "kernel/main/credential_files.h"

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <ctime>
#include <memory>
#include <string_view>
#include <utility>

#include "kernel/health/conditions.h"

namespace chronik::main {
namespace {

constexpr std::string_view kTransportSection = "plugins.transport";

int64_t SecondsOf(const ASN1_TIME* time) {
  std::tm parts{};
  ASN1_TIME_to_tm(time, &parts);
  return ::timegm(&parts);
}

std::string TextOfName(const X509_NAME* name) {
  std::array<char, 512> text{};
  X509_NAME_oneline(name, text.data(), text.size());
  return text.data();
}

std::vector<health::Certificate> ReadCertificates(const std::string& path) {
  const std::unique_ptr<BIO, decltype(&BIO_free)> file(BIO_new_file(path.c_str(), "r"), &BIO_free);
  std::vector<health::Certificate> all;
  while (X509* const one = file ? PEM_read_bio_X509_AUX(file.get(), nullptr, nullptr, nullptr) : nullptr) {
    all.push_back({TextOfName(X509_get_subject_name(one)), TextOfName(X509_get_issuer_name(one)),
                   SecondsOf(X509_get0_notBefore(one)), SecondsOf(X509_get0_notAfter(one))});
    X509_free(one);
  }
  ERR_clear_error();
  return all;
}

bool IsKeyOf(const std::string& key_path, const std::string& certificate_path) {
  const std::unique_ptr<SSL_CTX, decltype(&SSL_CTX_free)> context(SSL_CTX_new(TLS_method()), &SSL_CTX_free);
  if (!context) return false;
  SSL_CTX_set_default_passwd_cb(context.get(), [](char*, int, int, void*) { return 0; });
  const bool matches = SSL_CTX_use_certificate_chain_file(context.get(), certificate_path.c_str()) == 1 &&
                       SSL_CTX_use_PrivateKey_file(context.get(), key_path.c_str(), SSL_FILETYPE_PEM) == 1 &&
                       SSL_CTX_check_private_key(context.get()) == 1;
  ERR_clear_error();
  return matches;
}

}  // namespace

CredentialFiles::CredentialFiles(const config::Config& config, host::MetricsRegistry& metrics) : metrics_(metrics) {
  const auto is = [&config](const char* key, const std::string& value) {
    return config.Find(key) != nullptr && config.Find(key)->value == config::Value(value);
  };
  for (const config::Entry& entry : config.entries()) {
    if (entry.spec.type == config::OptionType::kPath)
      Add(entry.spec.section, entry.spec.key, std::get<std::string>(entry.value));
  }
  const auto& listeners = config.Get<std::vector<config::Listener>>("broker.listeners");
  for (const config::Listener& listener : listeners) {
    const std::string owner = "broker.listeners." + listener.name;
    Add(owner, "tls_cert_file", listener.tls_cert_file);
    Add(owner, "tls_key_file", listener.tls_key_file);
    Add(owner, "tls_ca_file", listener.tls_ca_file);
  }
  const bool alone = !config.Get<bool>("cluster.enabled");
  if (alone) owners_.erase("plugins.discovery");
  if (alone || is("plugins.transport.tls", "off")) owners_.erase(std::string(kTransportSection));
  if (is("security.oauth.jwks_url", "") || std::ranges::none_of(listeners, &config::Listener::sasl))
    owners_.erase("security.oauth");
}

void CredentialFiles::Add(const std::string& owner, const std::string& key, const std::string& path) {
  const std::map<std::string_view, Role> roles{{"tls_cert_file", Role::kChain},     {"tls_key_file", Role::kKey},
                                               {"tls_ca_file", Role::kAuthorities}, {"ca_file", Role::kAuthorities},
                                               {"secret_file", Role::kSecret},      {"password_file", Role::kSecret}};
  if (!path.empty() && roles.contains(key)) owners_[owner][roles.at(key)] = {owner + "." + key, path};
}

void CredentialFiles::Refresh(Owner& files) {
  bool changed = false;  // the key follows its certificate in `files`
  for (auto& [role, file] : files) {
    struct stat status{};
    const bool readable = ::stat(file.path.c_str(), &status) == 0 && ::access(file.path.c_str(), R_OK) == 0;
    const std::array<int64_t, 3> version{static_cast<int64_t>(status.st_ino), status.st_ctim.tv_sec,
                                         status.st_ctim.tv_nsec};
    changed = std::exchange(file.version, version) != version || changed || !file.problem.empty();
    if (!changed || (readable && !S_ISREG(status.st_mode))) continue;
    file.problem = !readable ? "cannot be read" : status.st_size == 0 ? "is empty" : "";
    if (!file.problem.empty() || role == Role::kSecret) continue;
    if (role == Role::kKey) {
      if (files.contains(Role::kChain) && !IsKeyOf(file.path, files.at(Role::kChain).path))
        file.problem = "is not the key of the certificate";
    } else if (file.certificates = ReadCertificates(file.path); file.certificates.empty()) {
      file.problem = "has no certificate in PEM";
    } else {
      metrics_
          .Gauge("chronik_tls_file_expiry_timestamp_seconds", "When the first certificate in a file expires",
                 {{"setting", file.setting}})
          .Set(static_cast<double>(std::ranges::min(file.certificates, {}, &health::Certificate::not_after).not_after));
    }
  }
}

void CredentialFiles::Check(int64_t now, std::vector<model::Finding>& out) {
  for (auto& [owner, files] : owners_) {
    Refresh(files);
    const auto chain =
        files.contains(Role::kChain) ? files.at(Role::kChain).certificates : std::vector<health::Certificate>();
    for (const auto& [role, file] : files) {
      const std::string name = file.setting + " = \"" + file.path + "\"";
      if (!file.problem.empty()) out.push_back(health::Found("unusable_credentials", name + " " + file.problem, true));
      auto finding = role == Role::kChain ? health::JudgeChain(name, chain, now)
                                          : health::JudgeAuthorities(name, file.certificates, chain, now);
      if (!finding) continue;
      finding->bars_return = owner == kTransportSection && finding->kind == "certificate_expired";
      out.push_back(*std::move(finding));
    }
  }
}

}  // namespace chronik::main
