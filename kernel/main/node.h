// SPDX-License-Identifier: Apache-2.0
// The composition root: one broker process put together from its parts, started in order and stopped in reverse.
#pragma once

#include <memory>
#include <string>

#include "kernel/base/result.h"
#include "kernel/main/setup.h"

namespace chronik::main {

class Node {
 public:
  explicit Node(Setup setup);
  ~Node();

  // Shards, log store, broker, listener. Returns once clients can be served, or a stop was asked for. On an error Stop
  // cleans up.
  Status Start();
  // Blocks until a stop was asked for (any thread, signal-safe through the eventfd) or a part failed for good.
  // 0: asked for; else the exit code.
  int WaitForStop();
  // Of the part that failed for good; 0: none did.
  int exit_code() const;
  // After Stop: whether it has left work that no other node takes over, such as uploads to the archive.
  bool stop_is_unfinished() const;
  // Where the clients of the first listener connect; empty unless the node serves.
  std::string address() const;
  void RequestStop();  // async-signal-safe
  // Drains clients, writes checkpoints, ends everything. False: a plugin did not stop and may still call into this
  // node, so the process has to end without destroying it.
  [[nodiscard]] bool Stop();

 private:
  struct Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace chronik::main
