// SPDX-License-Identifier: Apache-2.0
// Authenticates nodes by a shared secret: TLS 1.3 with an external pre-shared key (PSK) and ECDHE. Needs OpenSSL.
// plugins/transport_tcp/PROTOCOL.md specifies how the key is derived.
#pragma once

#include <openssl/evp.h>
#include <openssl/ssl.h>

#include <algorithm>
#include <array>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <chronik/sdk/cluster_secret_file.h>
#include <chronik/sdk/digest.h>
#include <chronik/sdk/host.h>
#include <chronik/sdk/tls_files.h>

CHRONIK_SDK_BEGIN

class ClusterSecret {
 public:
  static constexpr size_t kSecretBytesMin = ClusterSecretFile::kSecretBytesMin;

  // Reads one or two secrets and sets `context` up to offer the first and to accept both. This object must outlive the
  // context's handshakes. Throws Error(CHR_E_CONFIG).
  ClusterSecret(SSL_CTX* context, const std::string& path, const Host* host = nullptr) {
    const ClusterSecretFile file = ClusterSecretFile::Read(path);
    for (const std::string& secret : file.secrets) keys_.push_back(KeyOf(secret));
    if (host != nullptr && !file.warning.empty()) host->Warn(file.warning);
    // One cipher suite, because a PSK is bound to the hash of a suite.
    if (SSL_CTX_set_min_proto_version(context, TLS1_3_VERSION) != 1 ||
        SSL_CTX_set_ciphersuites(context, "TLS_AES_128_GCM_SHA256") != 1 ||
        SSL_CTX_set_session_id_context(context, kSessionContext.data(), kSessionContext.size()) != 1 ||
        SSL_CTX_set_ex_data(context, Slot(), this) != 1) {
      throw Error(CHR_E_CONFIG, "secret_file needs TLS 1.3: " + TakeOpenSslError());
    }
    SSL_CTX_clear_options(context, SSL_OP_ALLOW_NO_DHE_KEX);  // openssl.cnf may set it, which loses forward secrecy
    SSL_CTX_set_num_tickets(context, 0);
    SSL_CTX_set_psk_use_session_callback(context, &Offer);
    SSL_CTX_set_psk_find_session_callback(context, &Find);
  }
  ClusterSecret(const ClusterSecret&) = delete;
  ClusterSecret& operator=(const ClusterSecret&) = delete;

  // Whether a finished handshake used the key. OpenSSL reports an external PSK as a resumed session, and the context
  // has no other sessions to resume.
  static bool WasUsed(const SSL* ssl) { return SSL_session_reused(ssl) == 1; }

 private:
  using Digest = std::array<unsigned char, 32>;
  struct Key {
    Digest identity;  // sent in clear text; tells the listener which of its keys to use
    Digest psk;
  };

  // OpenSSL requires a session context where peers are verified. It is never sent.
  static constexpr std::array<unsigned char, 3> kSessionContext{'p', 's', 'k'};

  static Key KeyOf(const std::string& secret) {
    return {Derive(secret, "chronik cluster secret 1 identity"), Derive(secret, "chronik cluster secret 1 key")};
  }

  static Digest Derive(const std::string& secret, std::string_view label) {
    Digest digest{};
    std::ranges::copy(Hmac(EVP_sha256(), secret, label), digest.begin());
    return digest;
  }

  // Where a context keeps its ClusterSecret. Asio occupies the slot for application data.
  static int Slot() {
    static const int kSlot = SSL_CTX_get_ex_new_index(0, nullptr, nullptr, nullptr, nullptr);
    return kSlot;
  }

  static const ClusterSecret& Of(const SSL* ssl) {
    return *static_cast<const ClusterSecret*>(SSL_CTX_get_ex_data(SSL_get_SSL_CTX(ssl), Slot()));
  }

  // The caller owns the session. Null if OpenSSL fails.
  static SSL_SESSION* NewSession(SSL* ssl, const Key& key) {
    constexpr std::array<unsigned char, 2> kAes128GcmSha256{0x13, 0x01};
    const SSL_CIPHER* cipher = SSL_CIPHER_find(ssl, kAes128GcmSha256.data());
    std::unique_ptr<SSL_SESSION, decltype(&SSL_SESSION_free)> session(SSL_SESSION_new(), &SSL_SESSION_free);
    const bool made = cipher != nullptr && session != nullptr &&
                      SSL_SESSION_set1_master_key(session.get(), key.psk.data(), key.psk.size()) == 1 &&
                      SSL_SESSION_set_cipher(session.get(), cipher) == 1 &&
                      SSL_SESSION_set_protocol_version(session.get(), TLS1_3_VERSION) == 1 &&
                      SSL_SESSION_set1_id_context(session.get(), kSessionContext.data(), kSessionContext.size()) == 1;
    return made ? session.release() : nullptr;
  }

  static int Offer(SSL* ssl, const EVP_MD*, const unsigned char** identity, size_t* size, SSL_SESSION** session) {
    const Key& key = Of(ssl).keys_.front();
    *identity = key.identity.data();
    *size = key.identity.size();
    *session = NewSession(ssl, key);
    return *session != nullptr ? 1 : 0;
  }

  // With an unknown identity the handshake goes on without a key, and fails because the listener has no certificate.
  static int Find(SSL* ssl, const unsigned char* identity, size_t size, SSL_SESSION** session) {
    *session = nullptr;
    for (const Key& key : Of(ssl).keys_) {
      if (!std::ranges::equal(key.identity, std::span(identity, size))) continue;
      *session = NewSession(ssl, key);
      return *session != nullptr ? 1 : 0;
    }
    return 1;
  }

  std::vector<Key> keys_;
};

CHRONIK_SDK_END
