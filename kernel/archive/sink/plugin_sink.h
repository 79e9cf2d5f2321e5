// SPDX-License-Identifier: Apache-2.0
// The Sink of a plugin: chr_snapshot_sink turned into C++ calls.
#pragma once

#include <chronik/snapshot_sink.h>

#include "kernel/archive/sink/sink.h"

namespace chronik::sink {

// Stop the plugin's instance after the last Put is destroyed, and before the executors that callbacks post to.
class PluginSink final : public Sink {
 public:
  PluginSink(const chr_snapshot_sink& table, void* self) : table_(table), self_(self) {}

  Result<std::unique_ptr<Put>> BeginPut(const std::string& key) override;
  void Get(const std::string& key, uint64_t position, uint64_t bytes, Callback<Result<Bytes>> done) override;
  void List(const std::string& prefix, Visitor each, Callback<Status> done) override;
  void Remove(const std::string& key, Callback<Status> done) override;

 private:
  const chr_snapshot_sink table_;
  void* const self_;
};

}  // namespace chronik::sink
