// SPDX-License-Identifier: Apache-2.0
#include "kernel/main/credential_files.h"

#include <chronik/sdk/cluster_secret_file.h>
#include <chronik/sdk/file_versions.h>
#include <chronik/sdk/tls_credentials.h>

#include <algorithm>
#include <filesystem>
#include <format>
#include <string_view>
#include <utility>

#include "kernel/config/listeners.h"
#include "kernel/health/conditions.h"

namespace chronik::main {
namespace {

constexpr std::string_view kTransportSection = "plugins.transport";
constexpr auto kTlsKeys =
    std::to_array<std::string_view>({"tls_cert_file", "tls_key_file", "tls_key_password_file", "tls_ca_file", "ca_file",
                                     "tls_crl_file", "tls_ca_password_file"});
constexpr auto kSecretKeys = std::to_array<std::string_view>({"secret_file", "password_file", "bearer_token_file"});

std::string TextOfName(const X509_NAME* name) {
  std::array<char, 512> text{};
  X509_NAME_oneline(name, text.data(), text.size());
  return text.data();
}

std::vector<health::Certificate> Summaries(const sdk::Certificates& certificates) {
  std::vector<health::Certificate> all;
  for (const auto& one : certificates) {
    all.push_back({TextOfName(X509_get_subject_name(one.get())), TextOfName(X509_get_issuer_name(one.get())),
                   sdk::EpochSecondsOf(X509_get0_notBefore(one.get())),
                   sdk::EpochSecondsOf(X509_get0_notAfter(one.get()))});
  }
  return all;
}

bool NamesHost(X509* certificate, const std::string& host) {
  constexpr int kNoIpAddress = -2;
  const int as_address = X509_check_ip_asc(certificate, host.c_str(), 0);
  if (as_address != kNoIpAddress) return as_address == 1;
  return X509_check_host(certificate, host.data(), host.size(), 0, nullptr) == 1;
}

}  // namespace

// Only an authenticator knows the format of its passwords.
void CredentialFiles::CheckSecret(const std::string& owner, const std::string& key, const std::string& path) {
  constexpr size_t kFileBytesMax = 64 << 20;
  if (owner == kTransportSection && key == "secret_file") {
    (void)sdk::ClusterSecretFile::Read(path);
  } else if (owner == "plugins.metrics_exporter" || owner == "security.oauth") {
    (void)sdk::ReadSecret(key, path);
  } else if (sdk::ReadCredentialFile(key, path, kFileBytesMax).empty()) {
    throw sdk::UnusableFile(key, path, "the file is empty");
  }
}

CredentialFiles::CredentialFiles(const config::Config& config, host::MetricsRegistry& metrics) : metrics_(metrics) {
  const auto is = [&config](const char* key, const std::string& value) {
    return config.Find(key) != nullptr && config.Find(key)->value == config::Value(value);
  };
  for (const config::Entry& entry : config.entries()) {
    if (entry.spec.type == config::OptionType::kPath)
      Add(entry.spec.section, entry.spec.key, std::get<std::string>(entry.value));
  }
  const std::vector<config::Listener> listeners = config::NamedListeners(config);
  for (const config::Listener& listener : listeners) {
    const std::string owner = "broker.listeners." + listener.name;
    Add(owner, "tls_cert_file", listener.tls_cert_file);
    Add(owner, "tls_key_file", listener.tls_key_file);
    Add(owner, "tls_ca_file", listener.tls_ca_file);
    Add(owner, "tls_key_password_file", listener.tls_key_password_file);
    Add(owner, "tls_crl_file", listener.tls_crl_file);
    Add(owner, "tls_ca_password_file", listener.tls_ca_password_file);
    if (owners_.contains(owner))
      owners_[owner].host = (listener.advertised.empty() ? listener.listen : listener.advertised).host;
  }
  const bool alone = !config.Get<bool>("cluster.enabled");
  if (alone) owners_.erase("plugins.discovery");
  if (alone || is("plugins.transport.tls", "off")) owners_.erase(std::string(kTransportSection));
  if (is("security.oauth.jwks_url", "") || std::ranges::none_of(listeners, &config::Listener::sasl))
    owners_.erase("security.oauth");
}

// Reading a pipe would take its content from its user.
void CredentialFiles::Add(const std::string& owner, const std::string& key, const std::string& path) {
  std::error_code ignored;
  const bool known = std::ranges::count(kTlsKeys, key) + std::ranges::count(kSecretKeys, key) > 0;
  if (known && !path.empty() && !std::filesystem::is_other(path, ignored)) owners_[owner].paths[key] = path;
}

void CredentialFiles::ReadCertificates(Owner& owner) {
  auto paths = owner.paths;
  const std::string ca = paths.contains("ca_file") ? "ca_file" : "tls_ca_file";
  const auto credentials =
      sdk::TlsCredentials::Read({paths["tls_cert_file"], paths["tls_key_file"], paths["tls_key_password_file"],
                                 paths[ca], paths["tls_crl_file"], ca, paths["tls_ca_password_file"]});
  owner.certificates = {{"tls_cert_file", Summaries(credentials.chain)}, {ca, Summaries(credentials.authorities)}};
  owner.certificate_names_host =
      owner.host.empty() || credentials.chain.empty() || NamesHost(credentials.chain.front().get(), owner.host);
}

void CredentialFiles::Refresh(const std::string& name, Owner& owner) {
  std::vector<std::string> paths;
  for (const auto& [key, path] : owner.paths) paths.push_back(path);
  const sdk::FileVersions versions = sdk::VersionsOf(paths);
  if (std::exchange(owner.versions, versions) == versions && owner.problems.empty()) return;
  owner.problems.clear();
  const auto attempt = [&](const auto& read) {
    try {
      read();
    } catch (const sdk::Error& error) {
      owner.problems.push_back(name + "." + error.what());
    }
  };
  attempt([&] { ReadCertificates(owner); });
  for (const auto& file : owner.paths) {
    if (std::ranges::count(kSecretKeys, file.first) > 0) attempt([&] { CheckSecret(name, file.first, file.second); });
  }
}

void CredentialFiles::Check(int64_t now, std::vector<model::Finding>& out) {
  for (auto& [name, owner] : owners_) {
    Refresh(name, owner);
    for (const std::string& problem : owner.problems)
      out.push_back(health::Found("unusable_credentials", problem, true));
    if (!owner.certificate_names_host) {
      out.push_back(health::Found(
          "certificate_mismatch",
          std::format(
              "{}.tls_cert_file = \"{}\": the certificate does not name the advertised host {}, so clients reject it",
              name, owner.paths.at("tls_cert_file"), owner.host)));
    }
    for (const auto& [key, certificates] : owner.certificates) {
      if (certificates.empty()) continue;
      const std::string setting = name + "." + key;
      metrics_
          .Gauge("chronik_tls_file_expiry_timestamp_seconds", "When the first certificate in a file expires",
                 {{"setting", setting}})
          .Set(static_cast<double>(std::ranges::min(certificates, {}, &health::Certificate::not_after).not_after));
      const std::string file = std::format("{} = \"{}\"", setting, owner.paths.at(key));
      auto finding = key == "tls_cert_file"
                         ? health::JudgeChain(file, certificates, now)
                         : health::JudgeAuthorities(file, certificates, owner.certificates.at("tls_cert_file"), now);
      if (!finding) continue;
      finding->bars_return = name == kTransportSection && finding->kind == "certificate_expired";
      out.push_back(*std::move(finding));
    }
  }
}

}  // namespace chronik::main
