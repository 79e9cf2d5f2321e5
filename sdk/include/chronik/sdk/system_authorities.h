// SPDX-License-Identifier: Apache-2.0
// Finds the certificate authorities that the system trusts. A TLS library knows only the path of the system that built
// it.
#pragma once

#include <unistd.h>

#include <array>
#include <cstdlib>

#include <chronik/sdk/version.h>

CHRONIK_SDK_BEGIN

// Returns the file to use in place of a library's default file, `built_in`: that of SSL_CERT_FILE, or else the
// distribution's. Returns nullptr if the default exists, or if there is no other.
inline const char* SystemAuthoritiesInsteadOf(const char* built_in) {
  constexpr std::array kFiles = {
      "/etc/ssl/certs/ca-certificates.crt",                 // Debian, Ubuntu, Arch
      "/etc/pki/tls/certs/ca-bundle.crt",                   // RHEL, Amazon Linux
      "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem",  // Fedora
      "/etc/ssl/ca-bundle.pem",                             // SUSE
      "/etc/ssl/cert.pem",
  };
  if (built_in == nullptr || ::access(built_in, R_OK) == 0) return nullptr;
  if (const char* chosen = std::getenv("SSL_CERT_FILE"); chosen != nullptr && *chosen != '\0') return chosen;
  for (const char* file : kFiles) {
    if (::access(file, R_OK) == 0) return file;
  }
  return nullptr;
}

CHRONIK_SDK_END
