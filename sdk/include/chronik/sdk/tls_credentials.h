// SPDX-License-Identifier: Apache-2.0
// The content of the files that the options tls_cert_file, tls_key_file, tls_key_password_file, tls_ca_file and
// tls_crl_file name. Needs OpenSSL. The functions throw Error(CHR_E_CONFIG), which names the option and the file.
#pragma once

#include <openssl/x509v3.h>

#include <algorithm>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include <chronik/sdk/tls_objects.h>

CHRONIK_SDK_BEGIN

// Each may be empty.
struct TlsFiles {
  std::string cert_file = {};
  std::string key_file = {};  // empty: the key is in cert_file
  std::string key_password_file = {};
  std::string ca_file = {};
  std::string crl_file = {};
  std::string ca_option = "tls_ca_file";  // for messages
  std::string ca_password_file = {};      // empty: that of the key

  std::vector<std::string> Paths() const {
    return {cert_file, key_file, key_password_file, ca_file, crl_file, ca_password_file};
  }
};

// Orders the certificates as TLS sends them: that of `key`, then each one's issuer. Empty if none is that of `key`.
inline Certificates ChainOf(EVP_PKEY* key, Certificates all) {
  const auto own =
      std::ranges::find_if(all, [key](const auto& one) { return X509_check_private_key(one.get(), key) == 1; });
  ERR_clear_error();
  if (own == all.end()) return {};
  std::rotate(all.begin(), own, own + 1);
  for (auto next = all.begin() + 1; next != all.end(); ++next) {
    const auto issuer = std::find_if(
        next, all.end(), [&](const auto& one) { return X509_check_issued(one.get(), (next - 1)->get()) == X509_V_OK; });
    if (issuer != all.end()) std::rotate(next, issuer, issuer + 1);
  }
  return all;
}

struct TlsCredentials {
  Certificates chain;
  std::shared_ptr<EVP_PKEY> key;
  Certificates authorities;
  RevocationLists revocation_lists;

  static TlsCredentials Read(const TlsFiles& files) {
    const std::string password =
        files.key_password_file.empty() ? "" : ReadSecret("tls_key_password_file", files.key_password_file);
    TlsCredentials out;
    if (!files.cert_file.empty()) {
      const TlsObjects own("tls_cert_file", files.cert_file, password);
      const Certificates& certificates = own.certificates();
      const TlsObjects keys = files.key_file.empty() ? own : TlsObjects("tls_key_file", files.key_file, password);
      out.key = keys.key();
      out.chain = ChainOf(out.key.get(), certificates);
      if (out.chain.empty()) throw keys.Unusable("it is not the key of tls_cert_file");
    }
    if (!files.ca_file.empty()) {
      const std::string own =
          files.ca_password_file.empty() ? password : ReadSecret("tls_ca_password_file", files.ca_password_file);
      out.authorities = TlsObjects(files.ca_option, files.ca_file, own).certificates();
    }
    if (!files.crl_file.empty()) {
      const TlsObjects lists("tls_crl_file", files.crl_file);
      out.revocation_lists = lists.revocation_lists();
      if (out.revocation_lists.empty()) throw lists.Unusable("it has no revocation list in PEM or DER");
    }
    return out;
  }
};

// The seconds since 1970 of a certificate's time.
inline int64_t EpochSecondsOf(const ASN1_TIME* time) {
  const std::unique_ptr<ASN1_TIME, decltype(&ASN1_TIME_free)> epoch(ASN1_TIME_set(nullptr, 0), &ASN1_TIME_free);
  int days = 0;
  int seconds = 0;
  ASN1_TIME_diff(&days, &seconds, epoch.get(), time);
  return (int64_t{days} * 86'400) + seconds;
}

// For libraries that read nothing else. The key is not encrypted.
inline std::string ToPem(const Certificates& certificates, const EVP_PKEY* key = nullptr) {
  const std::shared_ptr<BIO> out(BIO_new(BIO_s_mem()), &BIO_free);
  for (const auto& one : certificates) PEM_write_bio_X509(out.get(), one.get());
  if (key != nullptr) PEM_write_bio_PrivateKey(out.get(), key, nullptr, nullptr, 0, nullptr, nullptr);
  std::string text(BIO_ctrl_pending(out.get()), '\0');
  BIO_read(out.get(), text.data(), static_cast<int>(text.size()));
  return text;
}

CHRONIK_SDK_END
