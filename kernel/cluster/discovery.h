// SPDX-License-Identifier: Apache-2.0
// The kernel's typed view of a discovery plugin: which nodes it names and where they are, by node id. A connection is
// made to a node, so what has no id cannot be used; it is said once and left out.
#pragma once

#include <chronik/discovery.h>

#include <condition_variable>
#include <functional>
#include <map>
#include <mutex>
#include <optional>
#include <string>

#include "kernel/base/clock.h"
#include "kernel/base/ids.h"

namespace chronik::cluster {

// One report: always the full set.
struct Discovered {
  enum class Origin {
    kFresh,     // what the source says now
    kCached,    // what it said last
    kFallback,  // it has never said anything: the nodes of the configuration
    kNothing,   // and there are none
  };
  Origin origin = Origin::kNothing;
  std::map<NodeId, std::string> nodes;  // "host:port" of their transport
  bool ambiguous = false;               // it named a node without id, or one at two addresses of the same preference
  std::string why;                      // it is not fresh
  friend bool operator==(const Discovered&, const Discovered&) = default;
};

class Discovery {
 public:
  Discovery();
  Discovery(const Discovery&) = delete;
  Discovery& operator=(const Discovery&) = delete;

  // The sink to start the plugin instance with; lives as long as this object.
  const chr_discovery_sink* sink() const { return &sink_; }
  // The created (not yet started) instance.
  void Attach(const chr_discovery& table, void* self);
  // The port of this node's transport, before the plugin starts. The bare name of a headless service lists every port
  // of every pod, and this tells which of them is meant.
  void SetOwnPort(uint16_t port) { own_port_ = port; }

  // Waits for the first report: what it says, or kNothing after `timeout`. Any thread but the plugin's.
  Discovered AwaitFirst(Duration timeout);
  // From now on every report that differs from the one before is handed over on `executor`, and at once the newest one
  // that there is. Once.
  void Listen(Executor& executor, std::function<void(const Discovered&)> listener);
  // Empty if the latest report is fresh. Any thread.
  std::string failure();
  // Asks the source again. Any thread.
  void Refresh();
  // Whether the source wants to be told by the nodes where they are.
  bool takes_announcements() const { return table_.announce != nullptr; }
  // Tells it. As the plugin's own: control thread, CHR_OK or CHR_PENDING.
  chr_status Announce(NodeId self, const std::string& address, chr_done done);

 private:
  void Take(Discovered report);

  chr_discovery_sink sink_{};
  chr_discovery table_{};
  void* self_ = nullptr;
  uint16_t own_port_ = 0;

  std::mutex mutex_;
  std::condition_variable reported_;
  std::optional<Discovered> newest_;
  Executor* executor_ = nullptr;
  std::function<void(const Discovered&)> listener_;
};

}  // namespace chronik::cluster
