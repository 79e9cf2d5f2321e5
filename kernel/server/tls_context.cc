// SPDX-License-Identifier: Apache-2.0
#include "kernel/server/tls_context.h"

#include <openssl/err.h>
#include <openssl/ssl.h>
#include <sys/stat.h>

#include <cstring>
#include <ctime>
#include <utility>

#include "kernel/base/log.h"

namespace chronik::server {
namespace {

// Forward secrecy and authenticated encryption, for TLS 1.2. AES-128 is first because it costs least.
constexpr const char* kCiphers = "ECDHE+AES128+AESGCM:ECDHE+AESGCM:ECDHE+CHACHA20";
constexpr const char* kTls13Ciphers = "TLS_AES_128_GCM_SHA256:TLS_AES_256_GCM_SHA384:TLS_CHACHA20_POLY1305_SHA256";

void SetPolicy(SSL_CTX* context) {
  SSL_CTX_set_min_proto_version(context, TLS1_2_VERSION);
  SSL_CTX_set_cipher_list(context, kCiphers);
  SSL_CTX_set_ciphersuites(context, kTls13Ciphers);
  // Frames have lengths, so a connection that is cut without close_notify cannot truncate one unnoticed.
  SSL_CTX_set_options(context, SSL_OP_NO_RENEGOTIATION | SSL_OP_NO_COMPRESSION | SSL_OP_NO_TICKET |
                                   SSL_OP_CIPHER_SERVER_PREFERENCE | SSL_OP_PRIORITIZE_CHACHA |
                                   SSL_OP_IGNORE_UNEXPECTED_EOF);
  // A resumed session would not show its certificate to the current authorities.
  SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_OFF);
  SSL_CTX_set_num_tickets(context, 0);
  SSL_CTX_set_mode(context, SSL_MODE_RELEASE_BUFFERS | SSL_MODE_NO_AUTO_CHAIN);
  SSL_CTX_set_read_ahead(context, 1);
  // OpenSSL would ask at the terminal for the password of an encrypted key.
  SSL_CTX_set_default_passwd_cb(context, [](char*, int, int, void*) { return 0; });
}

bool TrustClientsOf(SSL_CTX* context, const TlsContext::Options& options) {
  if (SSL_CTX_load_verify_file(context, options.ca_file.c_str()) != 1) return false;
  // An intermediate authority is enough, and then admits only its own certificates.
  X509_STORE_set_flags(SSL_CTX_get_cert_store(context), X509_V_FLAG_PARTIAL_CHAIN);
  SSL_CTX_set_verify(
      context, SSL_VERIFY_PEER | (options.require_client_certificate ? SSL_VERIFY_FAIL_IF_NO_PEER_CERT : 0), nullptr);
  return true;
}

}  // namespace

std::string TakeTlsError() {
  const unsigned long code = ERR_get_error();
  ERR_clear_error();
  const char* const reason =
      ERR_SYSTEM_ERROR(code) ? std::strerror(ERR_GET_REASON(code)) : ERR_reason_error_string(code);
  return reason != nullptr ? reason : "unknown error";
}

Result<std::shared_ptr<TlsContext>> TlsContext::Load(Options options) {
  const std::shared_ptr<TlsContext> context(new TlsContext(std::move(options)));
  CHRONIK_RETURN_IF_ERROR(context->Read());
  return context;
}

TlsContext::FileStamps TlsContext::Stamps() const {
  FileStamps stamps;
  for (const std::string* file : {&options_.cert_file, &options_.key_file, &options_.ca_file}) {
    struct stat status{};
    (void)::stat(file->c_str(), &status);
    stamps.push_back(
        {static_cast<int64_t>(status.st_ino), status.st_size, status.st_ctim.tv_sec, status.st_ctim.tv_nsec});
  }
  return stamps;
}

Status TlsContext::Read() {
  FileStamps stamps = Stamps();  // first, so that a change during the reading is seen next time
  const auto refuse = [this](const char* key, const std::string& file, const char* wanted) {
    return Error{ErrorCode::kConfig, "listener " + options_.listener + ": " + key + " = \"" + file +
                                         "\": " + TakeTlsError() + "; it must be " + wanted};
  };
  ERR_clear_error();
  const std::shared_ptr<SSL_CTX> context(SSL_CTX_new(TLS_server_method()), SSL_CTX_free);
  if (!context) return Error{ErrorCode::kInternal, "OpenSSL: " + TakeTlsError()};
  SetPolicy(context.get());
  if (SSL_CTX_use_certificate_chain_file(context.get(), options_.cert_file.c_str()) != 1)
    return refuse("tls_cert_file", options_.cert_file, "a certificate and its chain in PEM");
  if (SSL_CTX_use_PrivateKey_file(context.get(), options_.key_file.c_str(), SSL_FILETYPE_PEM) != 1 ||
      SSL_CTX_check_private_key(context.get()) != 1)
    return refuse("tls_key_file", options_.key_file, "the certificate's key in PEM, without a password");
  if (!options_.ca_file.empty() && !TrustClientsOf(context.get(), options_))
    return refuse("tls_ca_file", options_.ca_file, "certificates in PEM");
  if (X509_cmp_current_time(X509_get0_notAfter(SSL_CTX_get0_certificate(context.get()))) < 0)
    CHRONIK_LOG(kWarn) << "listener " << options_.listener << ": " << options_.cert_file << " has expired";
  stamps_ = std::move(stamps);
  const std::scoped_lock lock(mutex_);
  context_ = context;
  return {};
}

void TlsContext::Refresh() {
  if (Stamps() == stamps_) return;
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
  std::tm parts{};
  ASN1_TIME_to_tm(X509_get0_notAfter(SSL_CTX_get0_certificate(context.get())), &parts);
  return ::timegm(&parts);
}

}  // namespace chronik::server
