// SPDX-License-Identifier: Apache-2.0
#include "features/diagnostics/node/metrics_route.h"

#include <array>
#include <charconv>
#include <format>
#include <memory>
#include <string>
#include <utility>

#include "kernel/admin/json.h"

namespace chronik::diagnostics {
namespace {

std::string NumberText(double value) {
  std::array<char, 32> digits{};
  return {digits.data(), std::to_chars(digits.begin(), digits.end(), value).ptr};
}

std::string LabelText(std::string_view name, std::string_view value) {
  std::string text = std::string(name) + "=\"";
  for (const char c : value) {
    if (c == '"' || c == '\\' || c == '\n') text += '\\';
    text += c == '\n' ? 'n' : c;
  }
  return text + '"';
}

// Collects the samples as lines of Prometheus' text format.
struct MetricLines {
  void Add(const std::string& suffix, const std::string& labels, double value) {
    lines.append(std::format("{}{}{} {}", family, suffix, labels.empty() ? "" : "{" + labels + "}", NumberText(value)));
  }

  void AddSample(const chr_sample& sample) {
    std::string labels;
    for (uint64_t i = 0; i < sample.label_count; ++i) {
      const auto [name, value] = sample.labels[i];
      labels += (i == 0 ? "" : ",") + LabelText({name.data, name.size}, {value.data, value.size});
    }
    if (!is_histogram) return Add("", labels, sample.value);
    for (uint64_t i = 0; i <= sample.bucket_count; ++i) {
      const std::string bound = LabelText("le", i < sample.bucket_count ? NumberText(sample.bounds[i]) : "+Inf");
      Add("_bucket", (labels.empty() ? "" : labels + ",") + bound, static_cast<double>(sample.counts[i]));
    }
    Add("_sum", labels, sample.value);
    Add("_count", labels, static_cast<double>(sample.counts[sample.bucket_count]));
  }

  std::string family;
  bool is_histogram = false;
  Json::Value lines = Json::arrayValue;
};

std::string RenderMetrics(host::MetricsRegistry& metrics) {
  MetricLines collected;
  chr_metrics_visitor visitor{sizeof visitor, 0, &collected, nullptr, nullptr};
  visitor.family = [](void* context, int32_t kind, chr_str name, chr_str, chr_str) noexcept {
    static_cast<MetricLines*>(context)->family.assign(name.data, name.size);
    static_cast<MetricLines*>(context)->is_histogram = kind == CHR_METRIC_HISTOGRAM;
  };
  visitor.sample = [](void* context, const chr_sample* sample) noexcept {
    static_cast<MetricLines*>(context)->AddSample(*sample);
  };
  metrics.Visit(visitor);
  Json::Value out;
  out["lines"] = std::move(collected.lines);
  return admin::Text(out);
}

}  // namespace

// A visit waits for the broker's reports, so it runs neither on a shard nor on the endpoint's thread.
admin::Route MetricsRoute(host::MetricsRegistry& metrics, host::TaskPool& tasks) {
  const auto serve = [&metrics, &tasks](const admin::Request&, admin::Responder responder) {
    const auto reply = std::make_shared<admin::Responder>(std::move(responder));
    if (!tasks.PostBlocking([&metrics, reply] { (*reply)({200, RenderMetrics(metrics)}); }))
      (*reply)(admin::Failed({ErrorCode::kOverloaded, "no thread is free to read the metrics"}));
  };
  return {"GET", "/v1/metrics", admin::Right::kDescribe, serve};
}

}  // namespace chronik::diagnostics
