// SPDX-License-Identifier: Apache-2.0
// Watches the certificates, keys and secrets that the configuration names, for the kernel and for plugins alike.
//
// Listeners and plugins reload these files, so a file's content is what the next connection or start will use.
// Settings are recognized by their names: see docs/plugin-guide.md.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "kernel/config/config.h"
#include "kernel/health/certificates.h"
#include "kernel/host/metrics.h"

namespace chronik::main {

class CredentialFiles {
 public:
  CredentialFiles(const config::Config& config, host::MetricsRegistry& metrics);

  // May block; one call at a time. `now` is in seconds since 1970.
  void Check(int64_t now, std::vector<model::Finding>& out);

 private:
  // The files of one listener or plugin.
  struct Owner {
    std::map<std::string, std::string> paths;                              // by key
    std::vector<std::array<int64_t, 5>> versions;                          // that were read
    std::map<std::string, std::vector<health::Certificate>> certificates;  // by key
    std::vector<std::string> problems;
    std::string host;  // that a listener advertises
    bool certificate_names_host = true;
  };

  void Add(const std::string& owner, const std::string& key, const std::string& path);
  static void CheckSecret(const std::string& owner, const std::string& key, const std::string& path);
  void Refresh(const std::string& name, Owner& owner);
  static void ReadCertificates(Owner& owner);

  host::MetricsRegistry& metrics_;
  std::map<std::string, Owner> owners_;
};

}  // namespace chronik::main
