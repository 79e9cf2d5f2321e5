// SPDX-License-Identifier: Apache-2.0
#include "kernel/server/tls_context.h"

#include <chronik/sdk/file_versions.h>
#include <chronik/sdk/tls_files.h>
#include <openssl/ssl.h>

#include <format>
#include <utility>

#include "kernel/base/log.h"

namespace chronik::server {
namespace {

// Forward secrecy and authenticated encryption, for TLS 1.2. AES-128 is first because it costs least.
constexpr const char* kCiphers = "ECDHE+AES128+AESGCM:ECDHE+AESGCM:ECDHE+CHACHA20";
constexpr const char* kTls13Ciphers = "TLS_AES_128_GCM_SHA256:TLS_AES_256_GCM_SHA384:TLS_CHACHA20_POLY1305_SHA256";

void SetPolicy(SSL_CTX* context) {
  sdk::SetTlsDefaults(context);
  SSL_CTX_set_cipher_list(context, kCiphers);
  SSL_CTX_set_ciphersuites(context, kTls13Ciphers);
  // Frames have lengths, so a connection that is cut without close_notify cannot truncate one unnoticed.
  SSL_CTX_set_options(context,
                      SSL_OP_CIPHER_SERVER_PREFERENCE | SSL_OP_PRIORITIZE_CHACHA | SSL_OP_IGNORE_UNEXPECTED_EOF);
  SSL_CTX_set_num_tickets(context, 0);
  SSL_CTX_set_mode(context, SSL_MODE_NO_AUTO_CHAIN);
  SSL_CTX_set_read_ahead(context, 1);
}

sdk::TlsFiles FilesOf(const TlsContext::Options& options) {
  return {.cert_file = options.cert_file,
          .key_file = options.key_file,
          .key_password_file = options.key_password_file,
          .ca_file = options.ca_file,
          .crl_file = options.crl_file,
          .ca_password_file = options.ca_password_file};
}

}  // namespace

Result<std::shared_ptr<TlsContext>> TlsContext::Load(Options options) {
  const std::shared_ptr<TlsContext> context(new TlsContext(std::move(options)));
  CHRONIK_RETURN_IF_ERROR(context->Read());
  return context;
}

Status TlsContext::Read() {
  sdk::FileVersions versions = sdk::VersionsOf(FilesOf(options_).Paths());
  const std::shared_ptr<SSL_CTX> context(SSL_CTX_new(TLS_server_method()), SSL_CTX_free);
  if (!context) return Error{ErrorCode::kInternal, "OpenSSL: " + sdk::TakeOpenSslError()};
  SetPolicy(context.get());
  try {
    sdk::LoadTlsFiles(context.get(), FilesOf(options_));
  } catch (const sdk::Error& error) {
    return Error{ErrorCode::kConfig, std::format("listener {}: {}", options_.listener, error.what())};
  }
  const int required = options_.require_client_certificate ? SSL_VERIFY_FAIL_IF_NO_PEER_CERT : 0;
  if (!options_.ca_file.empty()) SSL_CTX_set_verify(context.get(), SSL_VERIFY_PEER | required, nullptr);
  if (X509_cmp_current_time(X509_get0_notAfter(SSL_CTX_get0_certificate(context.get()))) < 0)
    CHRONIK_LOG(kWarn) << "listener " << options_.listener << ": " << options_.cert_file << " has expired";
  versions_ = std::move(versions);
  const std::scoped_lock lock(mutex_);
  context_ = context;
  ++generation_;
  return {};
}

void TlsContext::Refresh() {
  if (sdk::VersionsOf(FilesOf(options_).Paths()) == versions_) return;
  const Status read = Read();
  const std::string failure = read.ok() ? "" : read.error().message;
  if (read.ok()) {
    CHRONIK_LOG(kInfo) << "listener " << options_.listener << ": the TLS files were read again";
  } else if (failure != failure_) {
    CHRONIK_LOG(kWarn) << failure << ". The former TLS files stay in use";
  }
  failure_ = failure;
}

std::shared_ptr<SSL_CTX> TlsContext::current() const {
  const std::scoped_lock lock(mutex_);
  return context_;
}

int64_t TlsContext::expiry() const {
  const std::shared_ptr<SSL_CTX> context = current();
  return sdk::EpochSecondsOf(X509_get0_notAfter(SSL_CTX_get0_certificate(context.get())));
}

}  // namespace chronik::server
