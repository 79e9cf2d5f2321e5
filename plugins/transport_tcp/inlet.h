// SPDX-License-Identifier: Apache-2.0
// Delivers the frames of one lane of an inbound session to the host: in order and one at a time, although its stripes
// are read on several threads. The thread that completes the next frame delivers it, and those that waited for it.
// [any]
#pragma once

#include <condition_variable>
#include <cstdint>
#include <functional>
#include <mutex>
#include <vector>

#include <chronik/sdk/buffer.h>
#include <chronik/sdk/transport.h>

#include "plugins/transport_tcp/reorder_window.h"

namespace chronik_transport_tcp {

class Inlet {
 public:
  // Makes a connection call Deliver and go on reading, later and on its own thread.
  using Wake = std::function<void()>;

  Inlet(const chronik::sdk::TransportSink& sink, uint64_t peer, uint32_t lane, uint64_t window_bytes)
      : sink_(sink), peer_(peer), lane_(lane), window_(window_bytes) {}

  // Asks whether the body behind this header may be read. After kWait, `wake` says when to ask again.
  Admission Admit(const Header& header, const Wake& wake);
  // Takes the body of an admitted frame, and delivers.
  void Put(uint64_t number, chronik::sdk::Buffer body, const Wake& wake);
  // Delivers the frames that are due. If the host is busy, `wake` follows its Resume.
  void Deliver(const Wake& wake);
  void Resume();
  // Waits for a delivery in progress, which does not block. None follows, so a newer session cannot be overtaken.
  void Close();

  uint64_t work() const;
  bool has_early_frames() const;

 private:
  void DeliverAndUnlock(std::unique_lock<std::mutex>& lock, const Wake& wake);
  void WakeAndUnlock(std::unique_lock<std::mutex>& lock);

  const chronik::sdk::TransportSink& sink_;
  const uint64_t peer_;
  const uint32_t lane_;

  mutable std::mutex mutex_;  // not held while the host is called
  std::condition_variable delivered_;
  ReorderWindow<chronik::sdk::Buffer> window_;
  std::vector<Wake> waiting_;
  uint64_t work_ = 0;
  uint64_t resumes_ = 0;
  bool delivering_ = false;
  bool host_busy_ = false;
  bool closed_ = false;
};

}  // namespace chronik_transport_tcp
