// SPDX-License-Identifier: Apache-2.0
// Loads certificates, keys, authorities and revocation lists into a TLS context. Needs OpenSSL.
// The functions throw Error(CHR_E_CONFIG), which names the option and the file.
#pragma once

#include <openssl/err.h>
#include <openssl/ssl.h>

#include <string>

#include <chronik/sdk/tls_credentials.h>

CHRONIK_SDK_BEGIN

// Whether one of the store's revocation lists has the certificate. The lists are the operator's, so their signatures
// and dates are not checked, and an authority needs none: OpenSSL's own check refuses everybody when a list is late.
inline bool IsRevoked(X509_STORE* store, X509* certificate) {
  bool revoked = false;
  X509_STORE_lock(store);
  const STACK_OF(X509_OBJECT)* const objects = X509_STORE_get0_objects(store);
  for (int i = 0; i < sk_X509_OBJECT_num(objects) && !revoked; ++i) {
    X509_CRL* const list = X509_OBJECT_get0_X509_CRL(sk_X509_OBJECT_value(objects, i));
    revoked = list != nullptr && X509_CRL_get0_by_cert(list, nullptr, certificate) == 1;
  }
  X509_STORE_unlock(store);
  return revoked;
}

inline int RefuseRevoked(int valid, X509_STORE_CTX* check) {
  if (valid != 1 || !IsRevoked(X509_STORE_CTX_get0_store(check), X509_STORE_CTX_get_current_cert(check))) return valid;
  X509_STORE_CTX_set_error(check, X509_V_ERR_CERT_REVOKED);
  return 0;
}

// Every authority is a trust anchor, so an intermediate CA works without its root.
inline void Trust(SSL_CTX* context, const TlsCredentials& credentials) {
  constexpr size_t kNamedAuthoritiesMax = 64;  // Java refuses a handshake message above 32 KiB
  X509_STORE* const store = SSL_CTX_get_cert_store(context);
  for (const auto& authority : credentials.authorities) {
    X509_STORE_add_cert(store, authority.get());
    // Clients with several certificates choose by these names.
    if (credentials.authorities.size() <= kNamedAuthoritiesMax) SSL_CTX_add_client_CA(context, authority.get());
  }
  for (const auto& list : credentials.revocation_lists) X509_STORE_add_crl(store, list.get());
  X509_STORE_set_verify_cb(store, &RefuseRevoked);
  X509_VERIFY_PARAM_set_flags(SSL_CTX_get0_param(context), X509_V_FLAG_PARTIAL_CHAIN);
}

inline void LoadTlsFiles(SSL_CTX* context, const TlsFiles& files) {
  const TlsCredentials credentials = TlsCredentials::Read(files);
  if (!credentials.authorities.empty()) Trust(context, credentials);
  if (credentials.chain.empty()) return;
  bool taken =
      SSL_CTX_use_cert_and_key(context, credentials.chain.front().get(), credentials.key.get(), nullptr, 1) == 1;
  for (size_t i = 1; i < credentials.chain.size() && taken; ++i)
    taken = SSL_CTX_add1_chain_cert(context, credentials.chain[i].get()) == 1;
  if (!taken) throw UnusableFile("tls_cert_file", files.cert_file, TakeOpenSslError());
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
