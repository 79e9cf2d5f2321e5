// SPDX-License-Identifier: Apache-2.0
#include "tools/ctl/setup/authority.h"

#include <chronik/sdk/tls_credentials.h>
#include <openssl/err.h>
#include <openssl/rand.h>
#include <openssl/x509v3.h>

#include <array>
#include <format>

#include "kernel/security/crypto.h"
#include "tools/ctl/command.h"

namespace chronik::ctl {
namespace {

void CheckOpenSsl(bool succeeded, const std::string& step) {
  if (succeeded) return;
  std::array<char, 256> why{};
  ERR_error_string_n(ERR_get_error(), why.data(), why.size());
  throw Failure(kFailed, std::format("OpenSSL cannot {}: {}", step, why.data()));
}

std::shared_ptr<EVP_PKEY> NewKey() {
  std::shared_ptr<EVP_PKEY> key(EVP_PKEY_Q_keygen(nullptr, nullptr, "EC", "P-256"), &EVP_PKEY_free);
  CheckOpenSsl(key != nullptr, "make a key");
  return key;
}

// It lacks the issuer, the expiry and the extensions.
std::shared_ptr<X509> NewCertificate(const std::string& common_name, EVP_PKEY* key) {
  constexpr int kSerialBits = 127;
  constexpr long kClockSkewSeconds = 24L * 3600;
  std::shared_ptr<X509> certificate(X509_new(), &X509_free);
  const std::shared_ptr<BIGNUM> serial(BN_new(), &BN_free);
  X509* const made = certificate.get();
  CheckOpenSsl(made != nullptr && serial != nullptr && X509_set_version(made, X509_VERSION_3) == 1 &&
                   BN_rand(serial.get(), kSerialBits, BN_RAND_TOP_ONE, BN_RAND_BOTTOM_ANY) == 1 &&
                   BN_to_ASN1_INTEGER(serial.get(), X509_get_serialNumber(made)) != nullptr,
               "make a certificate");
  const auto* const name = reinterpret_cast<const unsigned char*>(common_name.c_str());
  CheckOpenSsl(X509_NAME_add_entry_by_txt(X509_get_subject_name(made), "CN", MBSTRING_UTF8, name, -1, -1, 0) == 1 &&
                   X509_gmtime_adj(X509_getm_notBefore(made), -kClockSkewSeconds) != nullptr &&
                   X509_set_pubkey(made, key) == 1,
               "fill in a certificate");
  return certificate;
}

void Sign(X509* certificate, X509* issuer, EVP_PKEY* issuer_key,
          const std::vector<std::pair<int, std::string>>& extensions) {
  CheckOpenSsl(X509_set_issuer_name(certificate, X509_get_subject_name(issuer)) == 1, "name the issuer");
  X509V3_CTX context{};
  X509V3_set_ctx(&context, issuer, certificate, nullptr, nullptr, 0);
  for (const auto& [id, value] : extensions) {
    const std::shared_ptr<X509_EXTENSION> extension(X509V3_EXT_conf_nid(nullptr, &context, id, value.c_str()),
                                                    &X509_EXTENSION_free);
    CheckOpenSsl(extension != nullptr && X509_add_ext(certificate, extension.get(), -1) == 1, "add " + value);
  }
  CheckOpenSsl(X509_sign(certificate, issuer_key, EVP_sha256()) > 0, "sign a certificate");
}

std::string AlternativeName(const std::string& host) {
  const std::shared_ptr<ASN1_OCTET_STRING> address(a2i_IPADDRESS(host.c_str()), &ASN1_OCTET_STRING_free);
  return (address != nullptr ? "IP:" : "DNS:") + host;
}

}  // namespace

Authority Authority::Create() {
  constexpr size_t kSuffixBytes = 6;  // a trust store may have the authorities of several clusters
  Authority made;
  made.key_ = NewKey();
  made.certificate_ =
      NewCertificate("chronik CA " + security::EncodeBase64(SecretBytes(kSuffixBytes)), made.key_.get());
  X509* const own = made.certificate_.get();
  CheckOpenSsl(X509_time_adj_ex(X509_getm_notAfter(own), kDays, 0, nullptr) != nullptr, "set the expiry");
  Sign(own, own, made.key_.get(),
       {{NID_basic_constraints, "critical,CA:TRUE,pathlen:0"},
        {NID_key_usage, "critical,keyCertSign,cRLSign"},
        {NID_subject_key_identifier, "hash"}});
  return made;
}

Authority Authority::Read(const std::string& certificate_file, const std::string& key_file) try {
  const sdk::TlsObjects keys("the CA's key", key_file);
  const sdk::Certificates chain =
      sdk::ChainOf(keys.key().get(), sdk::TlsObjects("the CA's certificate", certificate_file).certificates());
  if (chain.empty()) throw keys.Unusable("it is not the key of " + certificate_file);
  if (X509_cmp_current_time(X509_get0_notAfter(chain.front().get())) <= 0)
    throw Failure(kUsage, certificate_file + " has expired");
  Authority read;
  read.certificate_ = chain.front();
  read.key_ = keys.key();
  return read;
} catch (const sdk::Error& error) {
  throw Failure(kUsage, error.what());
}

KeyPair Authority::Pem() const { return {sdk::ToPem({certificate_}), sdk::ToPem({}, key_.get())}; }

KeyPair Authority::Issue(const std::string& host) const {
  const std::shared_ptr<EVP_PKEY> key = NewKey();
  const std::shared_ptr<X509> certificate = NewCertificate("chronik node", key.get());
  CheckOpenSsl(X509_set1_notAfter(certificate.get(), X509_get0_notAfter(certificate_.get())) == 1, "set the expiry");
  Sign(certificate.get(), certificate_.get(), key_.get(),
       {{NID_basic_constraints, "critical,CA:FALSE"},
        {NID_key_usage, "critical,digitalSignature"},
        {NID_ext_key_usage, "serverAuth"},
        {NID_subject_alt_name, AlternativeName(host)},
        {NID_subject_key_identifier, "hash"},
        {NID_authority_key_identifier, "keyid"}});
  return {sdk::ToPem({certificate}), sdk::ToPem({}, key.get())};
}

std::string SecretBytes(size_t count) {
  std::string bytes(count, '\0');
  CheckOpenSsl(RAND_priv_bytes(reinterpret_cast<unsigned char*>(bytes.data()), static_cast<int>(count)) == 1,
               "make random bytes");
  return bytes;
}

}  // namespace chronik::ctl
