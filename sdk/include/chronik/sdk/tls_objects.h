// SPDX-License-Identifier: Apache-2.0
// Reads the certificates, the private key and the revocation lists of a file in PEM, DER or PKCS#12. Never asks for a
// password. Needs OpenSSL.
#pragma once

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/pkcs12.h>
#include <openssl/store.h>
#include <openssl/ui.h>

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

  // The store gets one block at a time. It finds none that `cat` has joined with a byte order mark or without a
  // newline, it skips a certificate behind an unknown block, and its errors do not tell a damaged certificate from a
  // locked key.
  void ParsePem(const std::string& text) {
    for (size_t at = text.find(kPemStart); at != std::string::npos; at = text.find(kPemStart, at + 1)) {
      if (const size_t before = text.find_last_of("#\n", at); before != std::string::npos && text[before] == '#')
        continue;
      const size_t name = at + kPemStart.size();
      const std::string label = text.substr(name, text.find("-----", name) - name);
      const std::string last_line = "-----END " + label + "-----";
      const size_t end = text.find(last_line, at);
      if (end == std::string::npos) throw Unusable("a PEM block is cut short");
      const std::string block = text.substr(at, end - at) + last_line + "\n";
      if (label.ends_with("PRIVATE KEY")) Load(block);
      if ((label.ends_with("CERTIFICATE") || label == "X509 CRL") && !Load(block))
        throw Unusable("a PEM block is damaged");
    }
  }

  // The store does not say why it cannot open a PKCS#12 file.
  void ParseDer(const std::string& bytes) {
    if (Load(bytes)) {
      encrypted_ = false;  // the password was right, so a key that is missing is not locked
      return;
    }
    const std::shared_ptr<PKCS12> archive(d2i_PKCS12_bio(Open(bytes).get(), nullptr), &PKCS12_free);
    if (!archive) return;
    if (PKCS12_verify_mac(archive.get(), password_.c_str(), -1) != 1) throw Locked();
    throw Unusable("its cipher is obsolete; export it again with OpenSSL 3 or Java 17");
  }

  // Takes what OpenSSL's store finds in `bytes`, and returns whether that is anything.
  bool Load(const std::string& bytes) {
    const auto in = Open(bytes);
    const std::shared_ptr<UI_METHOD> ui(UI_UTIL_wrap_read_pem_callback(&GivePassword, 0), &UI_destroy_method);
    const std::unique_ptr<OSSL_STORE_CTX, decltype(&OSSL_STORE_close)> store(
        OSSL_STORE_attach(in.get(), "file", nullptr, nullptr, ui.get(), this, nullptr, nullptr, nullptr),
        &OSSL_STORE_close);
    if (!store) throw Unusable(TakeOpenSslError());
    bool found = false;
    while (const std::shared_ptr<OSSL_STORE_INFO> object{OSSL_STORE_load(store.get()), &OSSL_STORE_INFO_free}) {
      found = true;
      if (X509* const certificate = OSSL_STORE_INFO_get1_CERT(object.get()))
        certificates_.emplace_back(certificate, &X509_free);
      if (X509_CRL* const list = OSSL_STORE_INFO_get1_CRL(object.get())) lists_.emplace_back(list, &X509_CRL_free);
      if (!key_) key_.reset(OSSL_STORE_INFO_get1_PKEY(object.get()), &EVP_PKEY_free);
    }
    ERR_clear_error();
    return found;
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
