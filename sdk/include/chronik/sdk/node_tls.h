// SPDX-License-Identifier: Apache-2.0
// TLS between nodes, for transports: both ends authenticate, by the cluster secret or by certificates. Needs OpenSSL.
#pragma once

#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include <optional>
#include <string>

#include <chronik/sdk/certificate_name.h>
#include <chronik/sdk/cluster_secret.h>
#include <chronik/sdk/node_tls_settings.h>
#include <chronik/sdk/tls_files.h>

CHRONIK_SDK_BEGIN

class NodeTls {
 public:
  // Sets a new `context` up for dialling and for listening. This object must outlive the context's handshakes.
  // Throws Error(CHR_E_CONFIG), which names the file that cannot be used.
  NodeTls(const Host& host, const NodeTlsSettings& settings, SSL_CTX* context) {
    SetTlsDefaults(context);
    // With a secret the context trusts no authority, so this refuses every certificate.
    SSL_CTX_set_verify(context, SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT, nullptr);
    if (!settings.secret_file.empty()) {
      secret_.emplace(context, settings.secret_file, &host);
      return;
    }
    if (settings.cert_file.empty()) throw UnusableFile("tls_cert_file", "", "it names no file");
    LoadTlsFiles(context, {settings.cert_file, settings.key_file, settings.key_password_file, settings.ca_file,
                           settings.crl_file});
    // Not fatal: a cluster of one node runs with such a certificate.
    constexpr uint32_t kBothUsages = XKU_SSL_SERVER | XKU_SSL_CLIENT;
    if ((X509_get_extended_key_usage(SSL_CTX_get0_certificate(context)) & kBothUsages) != kBothUsages) {
      host.LogError("other nodes will refuse tls_cert_file = \"" + settings.cert_file + "\": " + kUsageAdvice);
    }
  }

  // Whether the peer has authenticated in a finished handshake. Both ends must check this before they read or write.
  bool Authenticated(const SSL* ssl) const {
    if (secret_) return ClusterSecret::WasUsed(ssl);
    return SSL_get0_peer_certificate(ssl) != nullptr && SSL_get_verify_result(ssl) == X509_V_OK;
  }

  // The identity of an authenticated peer, for on_hello. All holders of the secret have the same one.
  std::string Identity(const SSL* ssl) const {
    if (secret_) return "cluster-secret";
    X509* certificate = SSL_get0_peer_certificate(ssl);
    return certificate == nullptr ? std::string() : CertificateName(certificate);
  }

  // Why a handshake failed. `reported` is the error that the socket gave.
  std::string Failure(const SSL* ssl, const std::string& reported) const {
    if (SSL_is_server(ssl) == 0 && BIO_number_read(SSL_get_rbio(ssl)) == 0) {
      return "the peer closed the connection without a handshake; does it have tls = off?";
    }
    if (secret_) return "the peer did not prove that it has the same secret in its secret_file (" + reported + ")";
    const long verified = SSL_get_verify_result(ssl);
    if (verified == X509_V_OK) return reported;
    const std::string why = std::string("the peer's certificate: ") + X509_verify_cert_error_string(verified);
    return verified == X509_V_ERR_INVALID_PURPOSE ? why + "; " + kUsageAdvice : why;
  }

 private:
  static constexpr const char* kUsageAdvice =
      "a node both listens and dials, so its extended key usage needs clientAuth as well as serverAuth";

  std::optional<ClusterSecret> secret_;  // none: certificates
};

CHRONIK_SDK_END
