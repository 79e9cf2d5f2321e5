// SPDX-License-Identifier: Apache-2.0
#include "plugins/telemetry_otlp/export_request.h"

#include <unistr.h>

#include <algorithm>
#include <cctype>
#include <format>
#include <map>
#include <set>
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

std::string StringAttribute(std::string_view key, chr_str value) {
  return Attribute(key, Field(kStringValue, ValidUtf8(sdk::ToView(value))));
}

// Encoded attributes by their key.
using Attributes = std::map<std::string_view, std::string>;

// Prometheus ignores all resource attributes but those of the service, which become `job` and `instance`. Without
// them, the series of all clients would be one.
Attributes ServiceOf(sdk::ClientLabels labels) {
  Attributes service;
  for (const chr_client_label& label : labels) {
    const std::string_view name = sdk::ToView(label.name);
    if (label.value.size == 0 || (name != "client_id" && name != "client_instance_id")) continue;
    const std::string_view key = name == "client_id" ? "service.name" : "service.instance.id";
    service[key] = StringAttribute(key, label.value);
  }
  return service;
}

// Exporters to Prometheus turn `client.id` into `client_id`, so such a spelling counts too.
bool IsLabel(sdk::ClientLabels labels, std::string_view key) {
  const auto exported = [](char c) { return std::isalnum(static_cast<unsigned char>(c)) != 0 ? c : '_'; };
  return std::ranges::any_of(labels, [&](const chr_client_label& label) {
    return std::ranges::equal(key, sdk::ToView(label.name), {}, exported, exported);
  });
}

ResourceMetrics WithoutLabels(sdk::ClientLabels labels, const Attributes& defaults, std::string_view message) {
  ResourceMetrics read;
  std::set<std::string_view> overridden;
  ForEachField(message, kResource, [&](std::string_view resource) {
    ForEachField(resource, kAttributes, [&](std::string_view attribute) {
      const std::string_view key = LastField(attribute, kKey);
      if (!key.empty() && !IsLabel(labels, key)) read.attributes += Attribute(key, LastField(attribute, kValue));
      if (defaults.contains(key)) overridden.insert(key);
    });
  });
  for (const auto& [key, attribute] : defaults) {
    if (!overridden.contains(key)) read.attributes += attribute;
  }
  ForEachField(message, kSchemaUrl, [&](std::string_view url) { read.schema_url = Field(kSchemaUrl, url); });
  ForEachField(message, kScopeMetrics, [&](std::string_view scope) {
    read.scopes.append(FieldHeader(kScopeMetrics, scope.size())).append(scope);
  });
  return read;
}

void AppendPush(const sdk::ClientPush& push, size_t bytes_max, std::string& request) {
  std::string sender;
  for (const chr_client_label& label : push.labels) sender += StringAttribute(sdk::ToView(label.name), label.value);
  const Attributes service = ServiceOf(push.labels);

  const auto append = [&](const ResourceMetrics& one) {
    if (one.scopes.empty()) return;
    const std::string resource = Field(kResource, sender + one.attributes);
    request += FieldHeader(kResourceMetrics, resource.size() + one.scopes.size() + one.schema_url.size());
    request.append(resource).append(one.scopes).append(one.schema_url);
    if (request.size() > bytes_max)
      throw sdk::Error(CHR_E_INVALID, std::format("the labels add more than {} bytes", kGrowthBytesMax));
  };
  ResourceMetrics pending;
  ForEachField(push.otlp, kResourceMetrics, [&](std::string_view message) {
    ResourceMetrics next = WithoutLabels(push.labels, service, message);
    if (next.scopes.empty()) return;
    // The Java client repeats its resource for each metric.
    if (next.attributes == pending.attributes && next.schema_url == pending.schema_url) {
      pending.scopes += next.scopes;
    } else {
      append(std::exchange(pending, std::move(next)));
    }
  });
  append(pending);
}

}  // namespace

std::string ExportRequest(std::span<const sdk::ClientPush> pushes) {
  constexpr size_t kUsualLabelBytes = 512;
  size_t bytes = 0;
  for (const sdk::ClientPush& push : pushes) bytes += push.otlp.size();
  std::string request;
  request.reserve(bytes + pushes.size() * kUsualLabelBytes);
  for (const sdk::ClientPush& push : pushes) AppendPush(push, bytes + kGrowthBytesMax, request);
  return request;
}

}  // namespace chronik_telemetry_otlp
