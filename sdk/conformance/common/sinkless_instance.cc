// SPDX-License-Identifier: Apache-2.0
#include "sdk/conformance/common/sinkless_instance.h"

#include <format>
#include <stdexcept>
#include <string>
#include <utility>

namespace chronik_conformance {

SinklessInstance::SinklessInstance(const char* interface_id)
    : host_({.option_table = {ThePlugin().options, ThePlugin().option_count}, .options = Kit().plugin_options}) {
  const chr_plugin& plugin = ThePlugin();
  chr_error err = BlankError();
  chr_status status = plugin.validate == nullptr ? CHR_OK : plugin.validate(host_.raw(), &err);
  if (status >= 0) status = plugin.create(host_.raw(), interface_id, &self_, &err);
  if (status >= 0) {
    status = start_done_.Resolve(Calling([&] { return plugin.start(self_, nullptr, start_done_.Raw(), &err); }));
    if (status < 0) Destroy();
  }
  if (status < 0) {
    throw std::runtime_error("PLG-7: the plugin does not start with these options: " + std::string(err.message) +
                             start_done_.message());
  }
}

SinklessInstance::~SinklessInstance() {
  try {
    Stop(std::chrono::seconds(10));
  } catch (const std::exception& e) {
    Breach(std::string("PLG-8: while stopping: ") + e.what());
  }
  Destroy();
}

void SinklessInstance::Stop(std::chrono::nanoseconds timeout) {
  if (std::exchange(stopped_, true)) return;
  const chr_status status =
      stop_done_.Resolve(Calling([&] { return ThePlugin().stop(self_, timeout.count(), stop_done_.Raw()); }));
  if (status < 0) Breach(std::format("PLG-8: stop failed with {}", status));
}

void SinklessInstance::Destroy() {
  ThePlugin().destroy(self_);
  host_.CloseTasks();
}

}  // namespace chronik_conformance
