// SPDX-License-Identifier: Apache-2.0
// Decides who may use the HTTP server: TLS, the password, and no request that a web page has made.
#pragma once

#include <string>

#include <chronik/sdk/host.h>

#include "plugins/metrics_prometheus/http_server.h"

namespace chronik_metrics_prometheus {

inline constexpr const char* kDefaultUsername = "chronik";

struct SecuritySettings {
  std::string tls_cert_file;  // empty: no TLS
  std::string tls_key_file;
  std::string tls_key_password_file;
  std::string username;
  std::string password_file;  // empty: no authentication
};

// Throws chronik::sdk::Error(CHR_E_CONFIG) if the options do not go together. Reads no file.
SecuritySettings ReadSecuritySettings(const chronik::sdk::Host& host);

// Reads the files, and again whenever they were replaced. Throws chronik::sdk::Error(CHR_E_CONFIG), which names the
// file that cannot be used. `host` must outlive the result.
HttpSecurity LoadSecurity(const chronik::sdk::Host& host, const SecuritySettings& settings);

}  // namespace chronik_metrics_prometheus
