// SPDX-License-Identifier: Apache-2.0
#include "kernel/security/jwks.h"

#include <openssl/core_names.h>
#include <openssl/ec.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/param_build.h>
#include <openssl/rsa.h>

#include <algorithm>
#include <array>

#include "kernel/security/crypto.h"
#include "kernel/security/json_object.h"
#include "kernel/security/sasl.h"

namespace chronik::security {
namespace {

constexpr int kMinRsaBits = 2048;
constexpr size_t kMaxKeys = 100;

struct SignatureAlgorithm {
  std::string_view name;
  std::string_view kind;
  const char* digest;
};
constexpr std::array<SignatureAlgorithm, 10> kSignatureAlgorithms = {{{"RS256", "RSA", "SHA256"},
                                                                      {"RS384", "RSA", "SHA384"},
                                                                      {"RS512", "RSA", "SHA512"},
                                                                      {"PS256", "RSA", "SHA256"},
                                                                      {"PS384", "RSA", "SHA384"},
                                                                      {"PS512", "RSA", "SHA512"},
                                                                      {"ES256", "P-256", "SHA256"},
                                                                      {"ES384", "P-384", "SHA384"},
                                                                      {"ES512", "P-521", "SHA512"},
                                                                      {"EdDSA", "Ed25519", nullptr}}};

template <class T>
std::unique_ptr<T, void (*)(T*)> Own(T* object, void (*release)(T*)) {
  return {object, release};
}

BIGNUM* NumberOf(std::string_view bytes) { return BN_bin2bn(BytesOf(bytes), static_cast<int>(bytes.size()), nullptr); }

// Some providers pad their numbers.
std::string BinaryMember(const Json::Value& jwk, const char* name) {
  std::string text = StringMember(jwk, name);
  std::erase(text, '=');
  return DecodeBase64(text, Base64::kUrl).value_or("");
}

// Null if the key is malformed.
std::shared_ptr<EVP_PKEY> ImportKey(const Json::Value& jwk) {
  const std::string type = StringMember(jwk, "kty");
  const std::string curve = StringMember(jwk, "crv");
  const std::string point =
      type == "EC" ? '\4' + BinaryMember(jwk, "x") + BinaryMember(jwk, "y") : BinaryMember(jwk, "x");
  const auto modulus = Own(NumberOf(BinaryMember(jwk, "n")), BN_free);
  const auto exponent = Own(NumberOf(BinaryMember(jwk, "e")), BN_free);
  const auto builder = Own(OSSL_PARAM_BLD_new(), OSSL_PARAM_BLD_free);
  if (type == "RSA") {
    if (BN_num_bits(modulus.get()) < kMinRsaBits || BN_num_bits(exponent.get()) < 2) return nullptr;
    OSSL_PARAM_BLD_push_BN(builder.get(), OSSL_PKEY_PARAM_RSA_N, modulus.get());
    OSSL_PARAM_BLD_push_BN(builder.get(), OSSL_PKEY_PARAM_RSA_E, exponent.get());
  } else if ((type == "EC" && curve.starts_with("P-")) || (type == "OKP" && curve == "Ed25519")) {
    if (type == "EC") OSSL_PARAM_BLD_push_utf8_string(builder.get(), OSSL_PKEY_PARAM_GROUP_NAME, curve.c_str(), 0);
    OSSL_PARAM_BLD_push_octet_string(builder.get(), OSSL_PKEY_PARAM_PUB_KEY, point.data(), point.size());
  } else {
    return nullptr;
  }
  const auto parameters = Own(OSSL_PARAM_BLD_to_param(builder.get()), OSSL_PARAM_free);
  const auto context =
      Own(EVP_PKEY_CTX_new_from_name(nullptr, (type == "OKP" ? curve : type).c_str(), nullptr), EVP_PKEY_CTX_free);
  EVP_PKEY* key = nullptr;
  if (!context || !parameters || EVP_PKEY_fromdata_init(context.get()) != 1 ||
      EVP_PKEY_fromdata(context.get(), &key, EVP_PKEY_PUBLIC_KEY, parameters.get()) != 1)
    return nullptr;
  return {key, EVP_PKEY_free};
}

// A JWS has the two numbers of an ECDSA signature side by side; OpenSSL wants DER.
std::string DerOfEcdsa(std::string_view signature, const EVP_PKEY* key) {
  const auto half = static_cast<size_t>(EVP_PKEY_get_bits(key) + 7) / 8;
  if (signature.size() != 2 * half) return "";
  const auto numbers = Own(ECDSA_SIG_new(), ECDSA_SIG_free);
  ECDSA_SIG_set0(numbers.get(), NumberOf(signature.substr(0, half)), NumberOf(signature.substr(half)));
  std::string der(static_cast<size_t>(std::max(i2d_ECDSA_SIG(numbers.get(), nullptr), 0)), '\0');
  unsigned char* out = BufferOf(der);
  i2d_ECDSA_SIG(numbers.get(), &out);
  return der;
}

bool IsSignature(const SignatureAlgorithm& algorithm, EVP_PKEY* key, std::string_view data,
                 std::string_view signature) {
  const std::string encoded = algorithm.name.starts_with("ES") ? DerOfEcdsa(signature, key) : std::string(signature);
  const auto context = Own(EVP_MD_CTX_new(), EVP_MD_CTX_free);
  EVP_PKEY_CTX* options = nullptr;
  bool valid = EVP_DigestVerifyInit_ex(context.get(), &options, algorithm.digest, nullptr, nullptr, key, nullptr) == 1;
  if (valid && algorithm.name.starts_with("PS")) {
    valid = EVP_PKEY_CTX_set_rsa_padding(options, RSA_PKCS1_PSS_PADDING) == 1 &&
            EVP_PKEY_CTX_set_rsa_pss_saltlen(options, RSA_PSS_SALTLEN_DIGEST) == 1;
  }
  valid = valid && EVP_DigestVerify(context.get(), BytesOf(encoded), encoded.size(), BytesOf(data), data.size()) == 1;
  ERR_clear_error();
  return valid;
}

}  // namespace

Result<KeySet> KeySet::Parse(std::string_view jwks, const KeySet* former) {
  const Json::Value document = ParseJsonObject(jwks);
  if (!document["keys"].isArray())
    return Error{ErrorCode::kInvalidArgument, "it is no JSON object with a list of keys"};
  KeySet set;
  for (const Json::Value& jwk : document["keys"]) {
    const std::string use = StringMember(jwk, "use");
    if ((!use.empty() && use != "sig") || set.keys_.size() == kMaxKeys) continue;
    const std::string kind = StringMember(jwk, "kty") == "RSA" ? "RSA" : StringMember(jwk, "crv");
    if (auto key = ImportKey(jwk))
      set.keys_.push_back({StringMember(jwk, "kid"), kind, StringMember(jwk, "alg"),
                           set.Shared(former != nullptr ? former->Shared(key) : key)});
  }
  ERR_clear_error();
  return set;
}

std::shared_ptr<EVP_PKEY> KeySet::Shared(std::shared_ptr<EVP_PKEY> key) const {
  for (const Key& known : keys_) {
    if (EVP_PKEY_eq(known.key.get(), key.get()) == 1) return known.key;
  }
  return key;
}

Result<std::weak_ptr<const void>> KeySet::Verify(std::string_view algorithm, std::string_view key_id,
                                                 std::string_view data, std::string_view signature) const {
  const auto* const known = std::ranges::find(kSignatureAlgorithms, algorithm, &SignatureAlgorithm::name);
  if (known == kSignatureAlgorithms.end())
    return Refusal("the token's algorithm '" + std::string(algorithm) + "' is not accepted");
  bool found = false;
  for (const Key& key : keys_) {
    if (!key_id.empty() && key.id != key_id) continue;
    found = true;
    const bool fits = key.kind == known->kind && (key.algorithm.empty() || key.algorithm == algorithm);
    if (fits && IsSignature(*known, key.key.get(), data, signature)) return std::weak_ptr<const void>(key.key);
  }
  if (key_id.empty()) return Error{ErrorCode::kNotFound, "the token names no key, and none of the JWKS has signed it"};
  if (found) return Refusal("the token's signature is wrong");
  return Error{ErrorCode::kNotFound, "the JWKS has no key '" + std::string(key_id) + "'"};
}

}  // namespace chronik::security
