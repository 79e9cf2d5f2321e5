// SPDX-License-Identifier: Apache-2.0
#include "kernel/main/kafka_directory.h"

#include <filesystem>
#include <optional>
#include <string>
#include <system_error>

#include "kernel/base/printable.h"

namespace chronik::main {
namespace {

namespace fs = std::filesystem;

std::optional<fs::path> KafkaDirectoryAround(const fs::path& directory) {
  std::error_code ignored;  // whoever uses the directory reports that it cannot be read
  for (fs::path path = fs::weakly_canonical(fs::absolute(directory, ignored), ignored); path.has_relative_path();
       path = path.parent_path()) {
    if (fs::exists(path / "meta.properties", ignored)) return path;
  }
  return std::nullopt;
}

}  // namespace

Status CheckOutsideOfKafka(const config::Config& config) {
  const fs::path data_dir = config.Get<std::string>("broker.data_dir");
  std::error_code ignored;
  if (KafkaDirectoryAround(data_dir) && fs::exists(data_dir / "identity.json", ignored)) return {};
  for (const config::Entry& entry : config.entries()) {
    if (entry.spec.type != config::OptionType::kPath || (entry.spec.key != "data_dir" && entry.spec.key != "directory"))
      continue;
    const auto& directory = std::get<std::string>(entry.value);
    if (const std::optional<fs::path> kafkas = directory.empty() ? std::nullopt : KafkaDirectoryAround(directory)) {
      return Error{ErrorCode::kConfig,
                   config::ProblemText(entry.origin.where, entry.spec.name(),
                                       Printable(kafkas->string()) +
                                           " is a log directory of Apache Kafka, which chronik cannot read and has not "
                                           "touched; name a directory outside of it, and copy the topics with "
                                           "`chronikctl link`")};
    }
  }
  return {};
}

}  // namespace chronik::main
