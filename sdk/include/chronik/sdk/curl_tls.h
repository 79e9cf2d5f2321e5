// SPDX-License-Identifier: Apache-2.0
// Gives libcurl's transfers the certificates of TlsFiles, and reads them again when they are replaced. Needs OpenSSL.
#pragma once

#include <curl/curl.h>

#include <string>
#include <utility>

#include <chronik/sdk/file_versions.h>
#include <chronik/sdk/tls_credentials.h>

CHRONIK_SDK_BEGIN

// One thread at a time.
class CurlTls {
 public:
  explicit CurlTls(TlsFiles files) : files_(std::move(files)) {}

  const TlsFiles& files() const { return files_; }

  // Authorities replace the system's. Throws Error(CHR_E_CONFIG) if a file cannot be used.
  void Apply(CURL* transfer) {
    if (FileVersions versions = VersionsOf(files_.Paths()); versions != versions_) {
      const TlsCredentials credentials = TlsCredentials::Read(files_);
      identity_ = ToPem(credentials.chain, credentials.key.get());
      authorities_ = ToPem(credentials.authorities);
      versions_ = std::move(versions);
    }
    Set(transfer, CURLOPT_SSLCERT_BLOB, identity_);
    Set(transfer, CURLOPT_SSLKEY_BLOB, identity_);
    Set(transfer, CURLOPT_CAINFO_BLOB, authorities_);
    if (authorities_.empty()) return;
    curl_easy_setopt(transfer, CURLOPT_CAINFO, nullptr);
    curl_easy_setopt(transfer, CURLOPT_CAPATH, nullptr);
  }

 private:
  static void Set(CURL* transfer, CURLoption option, std::string& pem) {
    curl_blob blob{pem.data(), pem.size(), CURL_BLOB_COPY};
    const CURLcode code = pem.empty() ? CURLE_OK : curl_easy_setopt(transfer, option, &blob);
    if (code != CURLE_OK)
      throw Error(CHR_E_CONFIG, std::string("libcurl refuses the TLS files: ") + curl_easy_strerror(code));
  }

  TlsFiles files_;
  FileVersions versions_;
  std::string identity_;
  std::string authorities_;
};

CHRONIK_SDK_END
