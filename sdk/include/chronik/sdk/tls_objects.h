// SPDX-License-Identifier: Apache-2.0
// Reads the certificates, the private key and the revocation lists of a file in PEM, DER or PKCS#12. Never asks for a
// password. Needs OpenSSL.
#pragma once

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/pkcs12.h>

#include <memory>
#include <string>
#include <string_view>
#include <system_error>
#include <utility>
#include <vector>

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

using Certificates = std::vector<std::shared_ptr<X509>>;
using RevocationLists = std::vector<std::shared_ptr<X509_CRL>>;

// Members throw Error(CHR_E_CONFIG), which names the option and the file.
class TlsObjects {
 public:
  TlsObjects(std::string option, std::string path, std::string password = "")
      : option_(std::move(option)), path_(std::move(path)), password_(std::move(password)) {
    constexpr size_t kFileBytesMax = 64 << 20;
    const std::string bytes = ReadKeyFile(option_, path_, kFileBytesMax);
    if (bytes.starts_with("\xFE\xED\xFE\xED"))
      throw Unusable("it is a JKS; convert it with `keytool -importkeystore -deststoretype pkcs12`");
    ERR_clear_error();
    bytes.find(kPemStart) != std::string::npos ? ParsePem(bytes) : ParseDer(bytes);
    ERR_clear_error();
  }

  Error Unusable(const std::string& why) const { return UnusableFile(option_, path_, why); }

  const Certificates& certificates() const {
    if (certificates_.empty()) throw Unusable("it has no certificate in PEM, DER or PKCS#12");
    return certificates_;
  }
  const std::shared_ptr<EVP_PKEY>& key() const {
    if (!key_) throw encrypted_ ? Locked() : Unusable("it has no private key in PEM, DER or PKCS#12");
    return key_;
  }
  const RevocationLists& revocation_lists() const { return lists_; }

 private:
  static constexpr std::string_view kPemStart = "-----BEGIN ";

  static std::shared_ptr<BIO> Open(const std::string& bytes) {
    return {BIO_new_mem_buf(bytes.data(), static_cast<int>(bytes.size())), &BIO_free};
  }

  static int GivePassword(char* out, int size, int, void* self) {
    auto& objects = *static_cast<TlsObjects*>(self);
    objects.encrypted_ = true;
    return static_cast<int>(objects.password_.copy(out, static_cast<size_t>(size)));
  }

  Error Locked() const {
    ERR_clear_error();
    return Unusable(password_.empty() ? "it is encrypted, and no password is configured" : "the password is wrong");
  }

  // Blocks are found by hand, because `cat` may have joined them with a byte order mark or without a newline.
  void ParsePem(const std::string& text) {
    for (size_t at = text.find(kPemStart); at != std::string::npos; at = text.find(kPemStart, at + 1)) {
      if (const size_t before = text.find_last_of("#\n", at); before != std::string::npos && text[before] == '#')
        continue;
      const size_t name = at + kPemStart.size();
      const std::string label = text.substr(name, text.find("-----", name) - name);
      const std::string last_line = "-----END " + label + "-----";
      const size_t end = text.find(last_line, at);
      if (end == std::string::npos) throw Unusable("a PEM block is cut short");
      ParseBlock(label, text.substr(at, end - at) + last_line + "\n");
    }
  }

  void ParseBlock(const std::string& label, const std::string& block) {
    const auto in = Open(block);
    bool sound = true;
    if (label.ends_with("CERTIFICATE")) {
      sound = certificates_.emplace_back(PEM_read_bio_X509_AUX(in.get(), nullptr, &GivePassword, this), &X509_free) !=
              nullptr;
    } else if (label == "X509 CRL") {
      sound =
          lists_.emplace_back(PEM_read_bio_X509_CRL(in.get(), nullptr, &GivePassword, this), &X509_CRL_free) != nullptr;
    } else if (label.ends_with("PRIVATE KEY") && !key_) {
      key_.reset(PEM_read_bio_PrivateKey(in.get(), nullptr, &GivePassword, this), &EVP_PKEY_free);
    }
    if (!sound) throw Unusable("a PEM block is damaged: " + TakeOpenSslError());
  }

  void ParseDer(const std::string& bytes) {
    if (const std::shared_ptr<PKCS12> store{d2i_PKCS12_bio(Open(bytes).get(), nullptr), &PKCS12_free}) {
      ParseStore(store.get());
    } else if (X509* const certificate = d2i_X509_bio(Open(bytes).get(), nullptr)) {
      certificates_.emplace_back(certificate, &X509_free);
    } else if (X509_CRL* const list = d2i_X509_CRL_bio(Open(bytes).get(), nullptr)) {
      lists_.emplace_back(list, &X509_CRL_free);
    } else if (key_.reset(d2i_PrivateKey_bio(Open(bytes).get(), nullptr), &EVP_PKEY_free); !key_) {
      key_.reset(d2i_PKCS8PrivateKey_bio(Open(bytes).get(), nullptr, &GivePassword, this), &EVP_PKEY_free);
    }
  }

  void ParseStore(PKCS12* store) {
    EVP_PKEY* key = nullptr;
    X509* own = nullptr;
    STACK_OF(X509)* others = nullptr;
    const bool opens = PKCS12_verify_mac(store, password_.c_str(), -1) == 1;
    if (PKCS12_parse(store, opens ? password_.c_str() : "", &key, &own, &others) != 1)
      throw opens ? Unusable("its cipher is obsolete; export it again with OpenSSL 3 or Java 17") : Locked();
    key_.reset(key, &EVP_PKEY_free);
    if (own != nullptr) certificates_.emplace_back(own, &X509_free);
    while (X509* const other = sk_X509_shift(others)) certificates_.emplace_back(other, &X509_free);
    sk_X509_free(others);
  }

  std::string option_;
  std::string path_;
  std::string password_;
  bool encrypted_ = false;
  Certificates certificates_;
  std::shared_ptr<EVP_PKEY> key_;
  RevocationLists lists_;
};

CHRONIK_SDK_END
