// SPDX-License-Identifier: Apache-2.0
// The process's sink of events. It keeps, counts and logs them. Thread-safe.
#pragma once

#include <format>
#include <map>
#include <mutex>
#include <utility>
#include <vector>

#include "features/diagnostics/pure/event_log.h"
#include "kernel/base/log.h"
#include "kernel/base/printable.h"
#include "kernel/host/metrics.h"

namespace chronik::diagnostics {

class EventRecorder final : public EventSink {
 public:
  // The arguments outlive it.
  EventRecorder(const Clock& clock, host::MetricsRegistry& metrics, size_t entries_per_kind)
      : clock_(clock), metrics_(metrics), log_(entries_per_kind) {
    ProcessEventSink() = this;
  }
  ~EventRecorder() override { ProcessEventSink() = nullptr; }

  void Record(Event event) override {
    std::unique_lock lock(mutex_);
    host::Metric*& counter = counters_[{event.kind.about, event.kind.name}];
    if (counter == nullptr)
      counter = &metrics_.Counter("chronik_events_total", "Events, as chronikctl event list shows them",
                                  {{"about", event.kind.about}, {"event", event.kind.name}});
    counter->Increment();
    // The server and the audit log have their own lines for refused clients.
    const bool logged =
        log_.Add(event, clock_.WallNow(), clock_.Now()) && std::string_view(event.kind.about) != "client";
    lock.unlock();
    logged ? CHRONIK_LOG(kInfo) << LineOf(event) : CHRONIK_LOG(kDebug) << LineOf(event);
  }

  std::vector<EventLog::Entry> List(const EventLog::Filter& filter) {
    const std::scoped_lock lock(mutex_);
    return log_.List(filter);
  }

 private:
  static std::string LineOf(const Event& event) {
    return Printable(std::format("{} '{}': {}: {}", event.kind.about,
                                 event.subject.substr(0, EventLog::kSubjectBytesMax), event.kind.name,
                                 event.text.substr(0, EventLog::kTextBytesMax)));
  }

  const Clock& clock_;
  host::MetricsRegistry& metrics_;
  std::mutex mutex_;
  EventLog log_;
  std::map<std::pair<std::string_view, std::string_view>, host::Metric*> counters_;
};

}  // namespace chronik::diagnostics
