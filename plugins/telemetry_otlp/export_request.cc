// SPDX-License-Identifier: Apache-2.0
#include "plugins/telemetry_otlp/export_request.h"

#include <unistr.h>

#include <algorithm>
#include <cctype>
#include <utility>

#include "plugins/telemetry_otlp/protobuf_fields.h"

namespace chronik_telemetry_otlp {
namespace {

namespace sdk = chronik::sdk;

// The field numbers of opentelemetry-proto.
constexpr uint32_t kResourceMetrics = 1;  // in MetricsData
constexpr uint32_t kResource = 1;         // in ResourceMetrics
constexpr uint32_t kScopeMetrics = 2;
constexpr uint32_t kSchemaUrl = 3;
constexpr uint32_t kAttributes = 1;  // in Resource
constexpr uint32_t kKey = 1;         // in KeyValue
constexpr uint32_t kValue = 2;
constexpr uint32_t kStringValue = 1;  // in AnyValue

// Encoded fields. A message is rebuilt from its known fields, so the collector cannot read a name differently.
struct ResourceMetrics {
  std::string attributes;
  std::string schema_url;
  std::string scopes;
};

template <class Visit>
void ForEachField(std::string_view message, uint32_t field, Visit visit) {
  while (const auto content = TakeField(message, field)) visit(*content);
}

std::string_view LastField(std::string_view message, uint32_t field) {
  std::string_view last;
  ForEachField(message, field, [&last](std::string_view content) { last = content; });
  return last;
}

// Replaces each invalid byte with U+FFFD, because protobuf parsers reject the whole message otherwise.
std::string ValidUtf8(std::string_view text) {
  std::string valid;
  while (true) {
    const auto* const begin = reinterpret_cast<const uint8_t*>(text.data());
    const uint8_t* const invalid = u8_check(begin, text.size());
    if (invalid == nullptr) return valid.append(text);
    const auto size = static_cast<size_t>(invalid - begin);
    valid.append(text.substr(0, size)).append("\uFFFD");
    text.remove_prefix(size + 1);
  }
}

std::string Attribute(std::string_view key, std::string_view any_value) {
  return Field(kAttributes, Field(kKey, key) + Field(kValue, any_value));
}

// Exporters to Prometheus turn `client.id` into `client_id`, so such a spelling counts too.
bool IsLabel(sdk::ClientLabels labels, std::string_view key) {
  const auto exported = [](char c) { return std::isalnum(static_cast<unsigned char>(c)) != 0 ? c : '_'; };
  return std::ranges::any_of(labels, [&](const chr_client_label& label) {
    return std::ranges::equal(key, sdk::ToView(label.name), {}, exported, exported);
  });
}

ResourceMetrics WithoutLabels(sdk::ClientLabels labels, std::string_view message) {
  ResourceMetrics read;
  ForEachField(message, kResource, [&](std::string_view resource) {
    ForEachField(resource, kAttributes, [&](std::string_view attribute) {
      const std::string_view key = LastField(attribute, kKey);
      if (!key.empty() && !IsLabel(labels, key)) read.attributes += Attribute(key, LastField(attribute, kValue));
    });
  });
  ForEachField(message, kSchemaUrl, [&](std::string_view url) { read.schema_url = Field(kSchemaUrl, url); });
  ForEachField(message, kScopeMetrics, [&](std::string_view scope) { read.scopes += Field(kScopeMetrics, scope); });
  return read;
}

}  // namespace

std::string ExportRequest(sdk::ClientLabels labels, std::string_view otlp) {
  std::string sender;
  for (const chr_client_label& label : labels)
    sender += Attribute(sdk::ToView(label.name), Field(kStringValue, ValidUtf8(sdk::ToView(label.value))));

  std::string request;
  const auto append = [&](const ResourceMetrics& one) {
    if (one.scopes.empty()) return;
    request += Field(kResourceMetrics, Field(kResource, sender + one.attributes) + one.scopes + one.schema_url);
    if (request.size() > kRequestBytesMax)
      throw sdk::Error(CHR_E_INVALID, "the labelled push has more than " + std::to_string(kRequestBytesMax) + " bytes");
  };
  ResourceMetrics pending;
  ForEachField(otlp, kResourceMetrics, [&](std::string_view message) {
    ResourceMetrics next = WithoutLabels(labels, message);
    if (next.scopes.empty()) return;
    // The Java client repeats its resource for each metric.
    if (next.attributes == pending.attributes && next.schema_url == pending.schema_url) {
      pending.scopes += next.scopes;
    } else {
      append(std::exchange(pending, std::move(next)));
    }
  });
  append(pending);
  return request;
}

}  // namespace chronik_telemetry_otlp
