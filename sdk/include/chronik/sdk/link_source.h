// SPDX-License-Identifier: Apache-2.0
// A C++ class as a chr_link_source: the concept it must fulfil, and the table behind the exception firewall. The
// contract is in chronik/link_source.h.
#pragma once

#include <chronik/link_source.h>
#include <chronik/sdk/plugin.h>

#include <concepts>
#include <memory>

CHRONIK_SDK_BEGIN

// An exception fails the call, with its text. Fields that the host lacks are zero.
template <class S>
concept LinkSourceClass =
    PluginClass<S, NoSink> && requires(S& source, typename S::Session& session, const chr_link_listener& listener) {
      { source.Open(chr_link_settings{}) } -> std::same_as<std::unique_ptr<typename S::Session>>;
      session.Describe(uint32_t{}, listener);
      session.Fetch(chr_link_fetch{}, listener);
      { session.Interrupt() } noexcept;
    };

template <LinkSourceClass S>
class LinkSourceInterface {
 public:
  using Sink = NoSink;
  using RawSink = void;
  static constexpr const char* kId = CHR_LINK_SOURCE_1;

  static auto* Of(chr_link_session* session) noexcept { return reinterpret_cast<typename S::Session*>(session); }

  static chr_status Open(void* self, const chr_link_settings* settings, chr_link_session** session,
                         chr_error* err) noexcept {
    return Guard(err, [&] {
      S& source = PluginAdapter<S, LinkSourceInterface>::Self(self);
      *session = reinterpret_cast<chr_link_session*>(source.Open(CopyIn(*settings)).release());
    });
  }
  static chr_status Describe(chr_link_session* session, uint32_t parts, const chr_link_listener* listener,
                             chr_error* err) noexcept {
    return Guard(err, [&] { Of(session)->Describe(parts, CopyIn(*listener)); });
  }
  static chr_status Fetch(chr_link_session* session, const chr_link_fetch* fetch, const chr_link_listener* listener,
                          chr_error* err) noexcept {
    return Guard(err, [&] { Of(session)->Fetch(CopyIn(*fetch), CopyIn(*listener)); });
  }
  static void Interrupt(chr_link_session* session) noexcept { Of(session)->Interrupt(); }
  static void Close(chr_link_session* session) noexcept { delete Of(session); }

  static constexpr chr_link_source kTable{sizeof(chr_link_source), 0, &Open, &Describe, &Fetch, &Interrupt, &Close};
};

CHRONIK_SDK_END

// Makes the translation unit's library a link source. `info` is a constexpr PluginInfo.
#define CHRONIK_LINK_SOURCE_PLUGIN(Class, info) \
  CHRONIK_PLUGIN_MAIN(                          \
      (::chronik::sdk::PluginAdapter<Class, ::chronik::sdk::LinkSourceInterface<Class>>::Describe(info)))
