// SPDX-License-Identifier: Apache-2.0
// One plugin that offers an authenticator and an authorizer, each made of its own class.
#pragma once

#include <array>
#include <memory>
#include <string_view>

#include <chronik/sdk/authenticator.h>
#include <chronik/sdk/authorizer.h>

CHRONIK_SDK_BEGIN

// The host creates one instance per interface, each with its own values of the one option table. An option that only
// one class needs must therefore have a default, and the Validate of both classes sees the options of either instance.
template <class Authenticator, class Authorizer>
class AuthPlugin {
 public:
  static constexpr chr_plugin Describe(const PluginInfo& info) {
    chr_plugin plugin = DescribeAuthenticator<Authenticator>(info);
    plugin.iface_count = kIfaces.size();
    plugin.ifaces = kIfaces.data();
    plugin.validate = &Validate;
    plugin.create = &Create;
    plugin.start = &Start;
    plugin.stop = &Stop;
    plugin.destroy = &Destroy;
    plugin.reconfigure = &Reconfigure;
    plugin.get_extension = &GetExtension;
    return plugin;
  }

 private:
  // The object behind every `self`: the life cycle of one of the two classes, and the instance that it made.
  struct Part {
    const chr_plugin* plugin = nullptr;
    void* self = nullptr;
  };
  static Part& Of(void* self) noexcept { return *static_cast<Part*>(self); }

  static chr_status Validate(const chr_host* host, chr_error* err) noexcept {
    for (const chr_plugin& part : kParts) {
      const chr_status status = part.validate == nullptr ? CHR_OK : part.validate(host, err);
      if (status < 0) return status;
    }
    return CHR_OK;
  }
  static chr_status Create(const chr_host* host, const char* iface_id, void** self, chr_error* err) noexcept {
    return Guard(err, [&]() -> chr_status {
      for (const chr_plugin& plugin : kParts) {
        if (self == nullptr || iface_id == nullptr || std::string_view(iface_id) != plugin.ifaces->id) continue;
        auto part = std::make_unique<Part>(Part{&plugin, nullptr});
        const chr_status status = plugin.create(host, iface_id, &part->self, err);
        if (status >= 0) *self = part.release();
        return status;
      }
      throw Error(CHR_E_INVALID, "create: this plugin offers only " CHR_AUTHENTICATOR_1 " and " CHR_AUTHORIZER_1);
    });
  }
  static chr_status Start(void* self, const void* sink, chr_done done, chr_error* err) noexcept {
    return Of(self).plugin->start(Of(self).self, sink, done, err);
  }
  static chr_status Stop(void* self, uint64_t timeout_ns, chr_done done) noexcept {
    return Of(self).plugin->stop(Of(self).self, timeout_ns, done);
  }
  static void Destroy(void* self) noexcept {
    const std::unique_ptr<Part> part(&Of(self));
    part->plugin->destroy(part->self);
  }
  static chr_status Reconfigure(void* self, const char* const* keys, size_t count, chr_error* err) noexcept {
    const auto reconfigure = Of(self).plugin->reconfigure;
    if (reconfigure == nullptr) return Fail(err, CHR_E_UNSUPPORTED, "the options change by a restart only");
    return reconfigure(Of(self).self, keys, count, err);
  }
  static const void* GetExtension(void* self, const char* id) noexcept {
    const auto get_extension = Of(self).plugin->get_extension;
    return get_extension == nullptr ? nullptr : get_extension(Of(self).self, id);
  }

  static chr_status Authenticate(void* self, const chr_credentials* credentials, chr_identity_done done) noexcept {
    return AuthenticatorInterface<Authenticator>::Authenticate(Of(self).self, credentials, done);
  }
  static int32_t Authorize(void* self, const chr_action* action) noexcept {
    return AuthorizerInterface<Authorizer>::Authorize(Of(self).self, action);
  }

  static constexpr std::array<chr_plugin, 2> kParts{DescribeAuthenticator<Authenticator>({.id = "", .version = ""}),
                                                    DescribeAuthorizer<Authorizer>({.id = "", .version = ""})};
  static constexpr chr_authenticator kAuthenticator{sizeof(chr_authenticator), Authenticator::kMechanisms,
                                                    &Authenticate};
  static constexpr chr_authorizer kAuthorizer{sizeof(chr_authorizer), 0, &Authorize};
  static constexpr std::array<chr_iface, 2> kIfaces{
      {{CHR_AUTHENTICATOR_1, &kAuthenticator}, {CHR_AUTHORIZER_1, &kAuthorizer}}};
};

CHRONIK_SDK_END

// Makes the translation unit's library a plugin with both interfaces. `info` is a constexpr PluginInfo.
#define CHRONIK_AUTH_PLUGIN(Authenticator, Authorizer, info) \
  CHRONIK_PLUGIN_MAIN((::chronik::sdk::AuthPlugin<Authenticator, Authorizer>::Describe(info)))
