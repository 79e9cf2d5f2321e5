// SPDX-License-Identifier: Apache-2.0
// Turns a client's MetricsData into OTLP's ExportMetricsServiceRequest, which has the same fields.
#pragma once

#include <chronik/sdk/client_metrics.h>

#include <string>
#include <string_view>

namespace chronik_telemetry_otlp {

// Each resource repeats the labels, so a push of many tiny resources would grow a hundredfold.
inline constexpr size_t kRequestBytesMax = size_t{4} << 20;

// Gives each resource the labels as attributes, in valid UTF-8, in place of the client's attributes of those names.
// Copies the metrics unread. Throws Error(CHR_E_INVALID) for a push that is malformed or grows too large.
std::string ExportRequest(chronik::sdk::ClientLabels labels, std::string_view otlp);

}  // namespace chronik_telemetry_otlp
