// SPDX-License-Identifier: Apache-2.0
// Loads the PEM files of the options tls_cert_file, tls_key_file and tls_ca_file into a TLS context. Needs OpenSSL.
// The functions throw Error(CHR_E_CONFIG), which names the option and the file.
#pragma once

#include <openssl/err.h>
#include <openssl/ssl.h>

#include <string>
#include <system_error>

#include <chronik/sdk/secret_file.h>

CHRONIK_SDK_BEGIN

// The first error in this thread's OpenSSL error queue, which is the cause of the others. Empties the queue.
inline std::string TakeOpenSslError() {
  const unsigned long code = ERR_get_error();
  ERR_clear_error();
  if (ERR_SYSTEM_ERROR(code)) return std::system_category().message(ERR_GET_REASON(code));
  const char* reason = ERR_reason_error_string(code);
  return reason != nullptr ? reason : "OpenSSL gives no reason";
}

inline void LoadCertificate(SSL_CTX* context, const std::string& cert_file, const std::string& key_file) {
  ERR_clear_error();
  if (SSL_CTX_use_certificate_chain_file(context, cert_file.c_str()) != 1) {
    throw UnusableFile("tls_cert_file", cert_file, TakeOpenSslError());
  }
  if (SSL_CTX_use_PrivateKey_file(context, key_file.c_str(), SSL_FILETYPE_PEM) != 1) {
    throw UnusableFile("tls_key_file", key_file, TakeOpenSslError());
  }
  // Loading compares the key with the certificate only if both are of the same type.
  if (SSL_CTX_check_private_key(context) != 1) {
    ERR_clear_error();
    throw Error(CHR_E_CONFIG, "tls_key_file is not the key of tls_cert_file");
  }
}

// Every certificate in the file is a trust anchor, so an intermediate CA works without its root.
inline void LoadAuthorities(SSL_CTX* context, const std::string& ca_file) {
  ERR_clear_error();
  if (SSL_CTX_load_verify_file(context, ca_file.c_str()) != 1) {
    throw UnusableFile("tls_ca_file", ca_file, TakeOpenSslError());
  }
  X509_VERIFY_PARAM_set_flags(SSL_CTX_get0_param(context), X509_V_FLAG_PARTIAL_CHAIN);
}

// TLS 1.2 or later, without renegotiation, compression or resumption.
inline void SetTlsDefaults(SSL_CTX* context) {
  SSL_CTX_set_min_proto_version(context, TLS1_2_VERSION);
  SSL_CTX_set_options(context, SSL_OP_NO_RENEGOTIATION | SSL_OP_NO_COMPRESSION | SSL_OP_NO_TICKET);
  // A resumed session would skip the check of the peer's certificate.
  SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_OFF);
  // Idle connections release their buffers.
  SSL_CTX_set_mode(context, SSL_MODE_RELEASE_BUFFERS);
}

CHRONIK_SDK_END
