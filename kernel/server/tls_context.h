// SPDX-License-Identifier: Apache-2.0
// The certificate, key and client authorities of one listener, read again when their files are replaced.
#pragma once

#include <openssl/types.h>

#include <array>
#include <atomic>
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
    std::string key_password_file = {};
    std::string crl_file = {};
    std::string ca_password_file = {};
  };

  // kConfig names the file at fault.
  static Result<std::shared_ptr<TlsContext>> Load(Options options);

  // Reads the files if they have changed. While they cannot be used, the former ones stay. Open connections go on.
  // One call at a time.
  void Refresh();

  std::shared_ptr<SSL_CTX> current() const;
  // Rises after each change of `current`.
  uint64_t generation() const { return generation_.load(); }
  // When the certificate in use expires, in seconds since 1970.
  int64_t expiry() const;

 private:
  explicit TlsContext(Options options) : options_(std::move(options)) {}
  Status Read();

  const Options options_;
  std::vector<std::array<int64_t, 5>> versions_;  // of the files in use
  std::atomic<uint64_t> generation_{0};
  std::string failure_;  // the last one that was logged
  mutable std::mutex mutex_;
  std::shared_ptr<SSL_CTX> context_;
};

}  // namespace chronik::server
