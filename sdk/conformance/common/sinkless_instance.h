// SPDX-License-Identifier: Apache-2.0
// One started instance of an interface whose start takes no sink.
#pragma once

#include <chrono>

#include <chronik/sdk/testing/fake_host.h>

#include "sdk/conformance/common/kit.h"

namespace chronik_conformance {

namespace sdk = chronik::sdk;

class SinklessInstance {
 public:
  // Creates and starts it with the kit's options. Throws if the plugin refuses.
  explicit SinklessInstance(const char* interface_id);
  ~SinklessInstance();  // stops and destroys it
  SinklessInstance(const SinklessInstance&) = delete;
  SinklessInstance& operator=(const SinklessInstance&) = delete;

  void* self() const { return self_; }
  const sdk::testing::FakeHost& host() const { return host_; }

  // Returns when stop has completed. Only the first call has an effect.
  void Stop(std::chrono::nanoseconds timeout);

 private:
  void Destroy();

  DoneWaiter start_done_;
  DoneWaiter stop_done_;
  sdk::testing::FakeHost host_;
  void* self_ = nullptr;
  bool stopped_ = false;
};

}  // namespace chronik_conformance
