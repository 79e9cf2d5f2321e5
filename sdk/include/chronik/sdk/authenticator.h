// SPDX-License-Identifier: Apache-2.0
// A C++ class as a chr_authenticator: the concept it must fulfil, and the table behind the exception firewall. The
// contract is in chronik/authenticator.h.
#pragma once

#include <concepts>
#include <cstdint>
#include <string>
#include <utility>

#include <chronik/authenticator.h>
#include <chronik/sdk/identity_done.h>
#include <chronik/sdk/plugin.h>

CHRONIK_SDK_BEGIN

// A chr_credentials that owns its strings, so that it can be moved to another thread.
struct Credentials {
  uint32_t mechanism = 0;  // one of the class's kMechanisms
  std::string user;
  std::string secret;
  std::string listener;
  std::string address;
};

// kMechanisms holds CHR_SASL_* bits. Authenticate is [io] and may run on several threads at once: it hands the check to
// another thread, which answers through the IdentityDone. An exception fails the authentication with its status. Stop
// must not complete while an answer is outstanding.
template <class A>
concept AuthenticatorClass =
    PluginClass<A, NoSink> && requires(A& authenticator, Credentials credentials, IdentityDone done) {
      { A::kMechanisms } -> std::convertible_to<uint32_t>;
      { authenticator.Authenticate(std::move(credentials), std::move(done)) } -> std::same_as<void>;
    };

template <class A>
class AuthenticatorInterface {
 public:
  using Sink = NoSink;
  using RawSink = void;
  static constexpr const char* kId = CHR_AUTHENTICATOR_1;

  static chr_status Authenticate(void* self, const chr_credentials* raw, chr_identity_done raw_done) noexcept {
    const chr_credentials in = CopyIn(*raw);
    const bool one_bit = (in.mechanism & (in.mechanism - 1)) == 0;
    if (!one_bit || (in.mechanism & A::kMechanisms) == 0) return CHR_E_UNSUPPORTED;
    return IdentityDone::Run(raw_done, [&](IdentityDone done) {
      Credentials credentials{in.mechanism, std::string(ToView(in.user)), std::string(ToView(in.secret)),
                              std::string(ToView(in.listener)), std::string(ToView(in.address))};
      PluginAdapter<A, AuthenticatorInterface>::Self(self).Authenticate(std::move(credentials), std::move(done));
    });
  }

  static constexpr chr_authenticator kTable{sizeof(chr_authenticator), A::kMechanisms, &Authenticate};
};

template <class A>
constexpr chr_plugin DescribeAuthenticator(const PluginInfo& info) {
  static_assert(AuthenticatorClass<A>, "a member of AuthenticatorClass is missing or has another signature");
  return PluginAdapter<A, AuthenticatorInterface<A>>::Describe(info);
}

CHRONIK_SDK_END

// Makes the translation unit's library an authenticator plugin. `info` is a constexpr PluginInfo.
#define CHRONIK_AUTHENTICATOR_PLUGIN(Class, info) \
  CHRONIK_PLUGIN_MAIN(::chronik::sdk::DescribeAuthenticator<Class>(info))
