// SPDX-License-Identifier: Apache-2.0
#include "tools/from_kafka/source.h"

#include <unistd.h>

#include <array>

#include "kernel/config/source.h"
#include "tools/from_kafka/kafka_settings.h"

namespace chronik::from_kafka {

Result<Inputs> ReadInputs(const std::string& properties_path) {
  config::CommandLine files;
  if (!properties_path.empty()) files.config_files = {properties_path};
  config::Inputs read = config::ReadInputs(files);
  if (!read.problems.empty()) return Error{ErrorCode::kConfig, Printable(read.problems.front())};
  Inputs inputs;
  inputs.properties_path = properties_path;
  if (!read.files.empty()) inputs.properties = std::move(read.files.front().text);
  inputs.environment = std::move(read.environment);
  std::array<char, 256> name{};
  inputs.host_name = ::gethostname(name.data(), name.size() - 1) == 0 ? name.data() : "localhost";
  return inputs;
}

}  // namespace chronik::from_kafka
