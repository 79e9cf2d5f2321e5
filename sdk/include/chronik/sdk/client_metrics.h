// SPDX-License-Identifier: Apache-2.0
// A C++ class as a chr_client_metrics: the concept it must fulfil, and the table behind the exception firewall. The
// contract is in chronik/client_metrics.h.
#pragma once

#include <chronik/client_metrics.h>
#include <chronik/sdk/plugin.h>

#include <span>
#include <string_view>

CHRONIK_SDK_BEGIN

using ClientLabels = std::span<const chr_client_label>;

// An exception fails the call, with its text; Error(CHR_E_INVALID) blames the push. Any thread may call Interrupt.
template <class R>
concept ClientMetricsClass = PluginClass<R, NoSink> && requires(R& receiver, std::string_view otlp) {
  receiver.Deliver(ClientLabels{}, otlp);
  { receiver.Interrupt() } noexcept;
};

template <ClientMetricsClass R>
class ClientMetricsInterface {
 public:
  using Sink = NoSink;
  using RawSink = void;
  static constexpr const char* kId = CHR_CLIENT_METRICS_1;

  static R& Of(void* self) noexcept { return PluginAdapter<R, ClientMetricsInterface>::Self(self); }

  static chr_status Deliver(void* self, const chr_client_push* push, chr_error* err) noexcept {
    return Guard(err, [&] {
      const chr_client_push copy = CopyIn(*push);
      Of(self).Deliver(ClientLabels(copy.labels, copy.label_count),
                       std::string_view(reinterpret_cast<const char*>(copy.otlp), copy.otlp_size));
    });
  }
  static void Interrupt(void* self) noexcept { Of(self).Interrupt(); }

  static constexpr chr_client_metrics kTable{sizeof(chr_client_metrics), 0, &Deliver, &Interrupt};
};

CHRONIK_SDK_END

// Makes the translation unit's library a receiver of client metrics. `info` is a constexpr PluginInfo.
#define CHRONIK_CLIENT_METRICS_PLUGIN(Class, info) \
  CHRONIK_PLUGIN_MAIN(                             \
      (::chronik::sdk::PluginAdapter<Class, ::chronik::sdk::ClientMetricsInterface<Class>>::Describe(info)))
