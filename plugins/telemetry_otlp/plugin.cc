// SPDX-License-Identifier: Apache-2.0
// The descriptor of telemetry_otlp.
#include "plugins/telemetry_otlp/collector.h"

namespace chronik_telemetry_otlp {
namespace {

constexpr chr_option kOptions[] = {
    {"endpoint", "string", nullptr, nullptr,
     "The collector's OTLP/HTTP URL, as http://host:4318. Without a path, /v1/metrics is added. No proxy is used.", 0},
    {"timeout", "duration", "10s", "10ms..10m", "How long one request may take. Other pushes queue meanwhile.", 0},
    {"tls_ca_file", "path", "", nullptr, "The authorities of the collector's certificate. Empty: those of the system.",
     0},
    {"headers_file", "path", "", nullptr,
     "HTTP headers, such as credentials, one `Name: value` a line. Read for each request.", 0},
};

constexpr sdk::PluginInfo kInfo{.id = "chronik.client_metrics.otlp",
                                .version = "1.0.0",
                                .vendor = "chronik",
                                .license = "Apache-2.0",
                                .options = kOptions};

}  // namespace
}  // namespace chronik_telemetry_otlp

CHRONIK_CLIENT_METRICS_PLUGIN(chronik_telemetry_otlp::Collector, chronik_telemetry_otlp::kInfo);
