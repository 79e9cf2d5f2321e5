// SPDX-License-Identifier: Apache-2.0
// The certificate, key and client authorities of one listener, read again when their files are replaced.
#pragma once

#include <openssl/types.h>

#include <array>
#include <cstdint>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "kernel/base/result.h"

namespace chronik::server {

// Thread-safe.
class TlsContext {
 public:
  struct Options {
    std::string listener;  // for messages
    std::string cert_file;
    std::string key_file;
    std::string ca_file;  // empty: clients are not asked for certificates
    bool require_client_certificate = true;
  };

  // kConfig names the file at fault.
  static Result<std::shared_ptr<TlsContext>> Load(Options options);

  // Reads the files if they have changed. While they cannot be used, the former ones stay. Open connections go on.
  // One call at a time.
  void Refresh();

  std::shared_ptr<SSL_CTX> current() const;
  // When the certificate in use expires, in seconds since 1970.
  int64_t expiry() const;

 private:
  using FileStamps = std::vector<std::array<int64_t, 4>>;

  explicit TlsContext(Options options) : options_(std::move(options)) {}
  FileStamps Stamps() const;
  Status Read();

  const Options options_;
  FileStamps stamps_;    // of the files in use
  std::string failure_;  // the last one that was logged
  mutable std::mutex mutex_;
  std::shared_ptr<SSL_CTX> context_;
};

// The reason of the thread's oldest OpenSSL error. Clears all of them.
std::string TakeTlsError();

}  // namespace chronik::server
