// SPDX-License-Identifier: Apache-2.0
// Goal: a token is valid only with a signature of a published key, and only for this audience and time. Method: keys
// and tokens made with OpenSSL.
#include "kernel/security/jwt.h"

#include <gtest/gtest.h>
#include <openssl/core_names.h>
#include <openssl/ec.h>
#include <openssl/evp.h>
#include <openssl/rsa.h>

#include "kernel/security/crypto.h"

namespace chronik::security {
namespace {

constexpr WallTime kNow{std::chrono::seconds(1000)};
constexpr const char* kClaims = R"({"iss":"idp","aud":["x","chronik"],"sub":"alice","exp":1100})";

std::string Url(std::string_view bytes) { return EncodeBase64(bytes, Base64::kUrl); }

std::string BigEndian(const BIGNUM* number, int size) {
  std::string bytes(static_cast<size_t>(size), '\0');
  BN_bn2binpad(number, BufferOf(bytes), size);
  return bytes;
}

class Signer {
 public:
  Signer(std::string algorithm, EVP_PKEY* key) : algorithm_(std::move(algorithm)), key_(key, EVP_PKEY_free) {}

  std::string Jwks() const {
    std::string fields;
    if (EVP_PKEY_is_a(key_.get(), "RSA") == 1) {
      fields = R"("kty":"RSA","e":"AQAB","n":")" + Parameter(OSSL_PKEY_PARAM_RSA_N);
    } else if (EVP_PKEY_is_a(key_.get(), "EC") == 1) {
      fields = R"("kty":"EC","crv":"P-)" + std::to_string(EVP_PKEY_get_bits(key_.get())) + R"(","x":")" +
               Parameter(OSSL_PKEY_PARAM_EC_PUB_X) + R"(","y":")" + Parameter(OSSL_PKEY_PARAM_EC_PUB_Y);
    } else {
      std::string point(32, '\0');
      size_t size = point.size();
      EVP_PKEY_get_raw_public_key(key_.get(), BufferOf(point), &size);
      fields = R"("kty":"OKP","crv":"Ed25519","x":")" + Url(point);
    }
    return R"({"keys":[7,{"kty":"oct","k":"AA"},{"kid":"k",)" + fields + "\"}]}";
  }

  std::string Token(const std::string& more_header = R"(,"kid":"k")") const {
    const std::string data = Url(R"({"alg":")" + algorithm_ + '"' + more_header + "}") + '.' + Url(kClaims);
    const std::unique_ptr<EVP_MD_CTX, decltype(&EVP_MD_CTX_free)> context(EVP_MD_CTX_new(), EVP_MD_CTX_free);
    const std::string digest = "SHA" + algorithm_.substr(2);
    EVP_PKEY_CTX* options = nullptr;
    EVP_DigestSignInit_ex(context.get(), &options, algorithm_ == "EdDSA" ? nullptr : digest.c_str(), nullptr, nullptr,
                          key_.get(), nullptr);
    if (algorithm_.starts_with("PS")) {
      EVP_PKEY_CTX_set_rsa_padding(options, RSA_PKCS1_PSS_PADDING);
      EVP_PKEY_CTX_set_rsa_pss_saltlen(options, RSA_PSS_SALTLEN_DIGEST);
    }
    std::string signature(1024, '\0');
    size_t size = signature.size();
    EXPECT_EQ(EVP_DigestSign(context.get(), BufferOf(signature), &size, BytesOf(data), data.size()), 1);
    signature.resize(size);
    if (algorithm_.starts_with("ES")) {
      const unsigned char* der = BytesOf(signature);
      ECDSA_SIG* const numbers = d2i_ECDSA_SIG(nullptr, &der, static_cast<long>(size));
      signature = BigEndian(ECDSA_SIG_get0_r(numbers), Size()) + BigEndian(ECDSA_SIG_get0_s(numbers), Size());
      ECDSA_SIG_free(numbers);
    }
    return data + '.' + Url(signature);
  }

 private:
  int Size() const { return (EVP_PKEY_get_bits(key_.get()) + 7) / 8; }
  std::string Parameter(const char* name) const {
    BIGNUM* number = nullptr;
    EVP_PKEY_get_bn_param(key_.get(), name, &number);
    const std::string bytes = BigEndian(number, Size());
    BN_free(number);
    return Url(bytes);
  }

  std::string algorithm_;
  std::shared_ptr<EVP_PKEY> key_;
};

TokenRules Rules() { return {"idp", {"chronik"}}; }

Result<Identity> Verify(const Signer& published, const std::string& token) {
  return VerifyToken(token, *KeySet::Parse(published.Jwks()), Rules(), kNow);
}

EVP_PKEY* NewEcKey(const char* curve) { return EVP_PKEY_Q_keygen(nullptr, nullptr, "EC", curve); }
EVP_PKEY* NewEd25519() { return EVP_PKEY_Q_keygen(nullptr, nullptr, "ED25519"); }

TEST(Jwt, EveryKindOfKeyVerifiesItsOwnTokensOnly) {
  const std::vector<Signer> signers = {{"RS256", EVP_RSA_gen(2048)}, {"PS384", EVP_RSA_gen(2048)},
                                       {"ES256", NewEcKey("P-256")}, {"ES384", NewEcKey("P-384")},
                                       {"ES512", NewEcKey("P-521")}, {"EdDSA", NewEd25519()}};
  for (const Signer& signer : signers) {
    for (const Signer& published : signers) EXPECT_EQ(Verify(published, signer.Token()).ok(), &published == &signer);
    const Result<Identity> identity = Verify(signer, signer.Token(""));
    ASSERT_TRUE(identity.ok()) << identity.error();
    EXPECT_EQ(identity->principal, "User:alice");
    EXPECT_EQ(identity->lifetime, std::chrono::seconds(130));
  }
}

TEST(Jwt, NoChangedOrUnsignedTokenVerifies) {
  const Signer signer("EdDSA", NewEd25519());
  const std::string token = signer.Token();
  for (size_t i = 0; i < token.size(); ++i) {
    std::string changed = token;
    changed[i] ^= 1;
    EXPECT_FALSE(Verify(signer, changed).ok()) << i;
    EXPECT_FALSE(Verify(signer, token.substr(0, i)).ok()) << i;
  }
  EXPECT_FALSE(Verify(signer, Url(R"({"alg":"none"})") + '.' + Url(kClaims) + '.').ok());
  const std::string symmetric = Url(R"({"alg":"HS256"})") + '.' + Url(kClaims);
  EXPECT_FALSE(Verify(signer, symmetric + '.' + Url(Hmac(Digest::kSha256, std::string(1, '\0'), symmetric))).ok());
  EXPECT_FALSE(Verify(signer, signer.Token(R"(,"crit":["x"])")).ok());
  EXPECT_EQ(Verify(signer, signer.Token(R"(,"kid":"new")")).error().code, ErrorCode::kNotFound);
}

TEST(Jwt, AWeakOrMalformedKeyIsSkippedAndOtherTextIsNoKeySet) {
  EXPECT_EQ(KeySet::Parse(Signer("RS256", EVP_RSA_gen(1024)).Jwks())->size(), 0U);
  for (const char* text : {R"({"keys":[]})", R"({"keys":[{"kty":"EC","crv":"P-256","x":"AA","y":"AA"}]})"})
    EXPECT_EQ(KeySet::Parse(text)->size(), 0U) << text;
  for (const char* text : {"", "[]", "{}"}) EXPECT_FALSE(KeySet::Parse(text).ok()) << text;
}

TEST(Jwt, ClaimsAreChecked) {
  const auto valid = [](const std::string& claims) { return CheckClaims("{" + claims + "}", Rules(), kNow).ok(); };
  const std::string ours = R"("iss":"idp","aud":"chronik","sub":"a")";
  EXPECT_TRUE(valid(ours + R"(,"exp":971,"nbf":1030)"));
  EXPECT_TRUE(valid(ours + R"(,"exp":1e300)"));
  EXPECT_FALSE(valid(ours));
  EXPECT_FALSE(valid(ours + R"(,"exp":970)"));
  EXPECT_FALSE(valid(ours + R"(,"exp":"2000")"));
  EXPECT_FALSE(valid(ours + R"(,"exp":2000,"nbf":1031)"));
  EXPECT_FALSE(valid(ours + R"(,"exp":2000,"sub":"admin")"));
  EXPECT_FALSE(valid(R"("iss":"other","aud":"chronik","sub":"a","exp":2000)"));
  EXPECT_FALSE(valid(R"("iss":"idp","aud":["other"],"sub":"a","exp":2000)"));
  EXPECT_FALSE(valid(R"("iss":"idp","aud":"chronik","sub":1,"exp":2000)"));
  EXPECT_FALSE(valid(R"("x":)" + std::string(5000, '[')));
}

}  // namespace
}  // namespace chronik::security
