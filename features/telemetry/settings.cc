// SPDX-License-Identifier: Apache-2.0
// The settings of client telemetry, and the kind of plugin that receives it.
#include <chronik/client_metrics.h>

#include "features/telemetry/options.h"
#include "kernel/config/schema.h"

namespace chronik::config {

void DeclareTelemetry(Schema& schema) {
  schema.AddPluginKind(
      {.name = "client_metrics",
       .interface_id = CHR_CLIENT_METRICS_1,
       .rank = 240,
       .doc = "The receiver of client telemetry.",
       .plugin_doc =
           "The receiver of the metrics that clients push, such as `telemetry_otlp`. Empty: they push none."});
  schema.AddSection({.name = "telemetry", .rank = 245, .doc = "[Client telemetry](telemetry.md)."});
  schema.AddOptions(
      {{.section = "telemetry",
        .key = "max_push_bytes",
        .type = OptionType::kBytes,
        .default_text = "4MiB",
        .range = "1KiB..16MiB",
        .doc = "The largest push of a client, also after decompression. Its shard waits while it is decompressed.",
        .scope = Scope::kCopied,
        .kafka_names = {"telemetry.max.bytes"},
        .kafka_fit = KafkaFit::kNearest,
        .fills = {&telemetry::Options::max_push_bytes}},
       {.section = "telemetry",
        .key = "retry_timeout",
        .type = OptionType::kDuration,
        .default_text = "5m",
        .range = "0s..1h",
        .doc = "How long a push is tried again while its receiver is busy or down. 0s: it is tried once.",
        .scope = Scope::kCopied,
        .fills = {&telemetry::Options::retry_timeout}}});
}

}  // namespace chronik::config
