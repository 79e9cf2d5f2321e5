// SPDX-License-Identifier: Apache-2.0
// Something that has happened to a group, a transaction, a partition or a client, with its cause. Pure modules return
// events in their output, and drivers pass them to RecordEvent. Like the log, the sink belongs to the process.
#pragma once

#include <atomic>
#include <string>
#include <utility>

namespace chronik {

// Both names become labels of a metric, so they must be constants of the program.
struct EventKind {
  const char* about;  // the kind of the subject, such as "group"
  const char* name;
};

// The strings may hold any bytes of a client.
struct Event {
  EventKind kind;
  std::string subject;
  std::string text;
};

class EventSink {
 public:
  virtual ~EventSink() = default;
  // Any thread; does not wait.
  virtual void Record(Event event) = 0;
};

// Null: events are dropped. A sink stays valid until the threads that record have ended.
inline std::atomic<EventSink*>& ProcessEventSink() {
  static std::atomic<EventSink*> sink{nullptr};
  return sink;
}

inline void RecordEvent(Event event) {
  if (EventSink* const sink = ProcessEventSink()) sink->Record(std::move(event));
}

}  // namespace chronik
