// SPDX-License-Identifier: Apache-2.0
// The graphs of this node's traffic and CPU time. They read counters that the server has defined.
#pragma once

#include <chrono>
#include <cmath>
#include <cstdint>
#include <ctime>
#include <format>
#include <string>

#include "features/status_page/node/rate_graph.h"
#include "kernel/base/size_text.h"
#include "kernel/host/metrics.h"
#include "kernel/host/tasks.h"

namespace chronik::admin {

class NodeGraphs {
 public:
  // Both arguments outlive this.
  NodeGraphs(host::MetricsRegistry& metrics, host::TaskPool& tasks)
      : metrics_(metrics), tasks_(tasks), timer_(tasks.Schedule(Duration(0), kInterval, [this] { Sample(); })) {}
  ~NodeGraphs() { tasks_.Cancel(timer_); }
  NodeGraphs(const NodeGraphs&) = delete;
  NodeGraphs& operator=(const NodeGraphs&) = delete;

  Html Render() const { return received_.Render() + sent_.Render() + requests_.Render() + cpu_.Render(); }

 private:
  static constexpr std::chrono::seconds kInterval{10};
  static std::string ByteRate(double rate) { return SizeText(static_cast<uint64_t>(rate)) + "/s"; }

  void Sample() {
    const auto now = std::chrono::steady_clock::now();
    received_.Add(now, metrics_.Counter("chronik_received_bytes_total", "").value());
    sent_.Add(now, metrics_.Counter("chronik_sent_bytes_total", "").value());
    requests_.Add(now, metrics_.Counter("chronik_requests_total", "").value());
    cpu_.Add(now, static_cast<double>(std::clock()) / CLOCKS_PER_SEC);
  }

  host::MetricsRegistry& metrics_;
  host::TaskPool& tasks_;
  RateGraph received_{"from this node's clients", &ByteRate};
  RateGraph sent_{"to this node's clients", &ByteRate};
  RateGraph requests_{"requests", [](double rate) { return std::format("{}/s", std::lround(rate)); }};
  RateGraph cpu_{"of a CPU core", [](double rate) { return std::format("{} %", std::lround(rate * 100)); }};
  const uint64_t timer_;  // last, because its first run may begin at once
};

}  // namespace chronik::admin
