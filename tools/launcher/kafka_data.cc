// SPDX-License-Identifier: Apache-2.0
#include "tools/launcher/kafka_data.h"

#include <system_error>

namespace chronik::launcher {

std::optional<std::filesystem::path> FindKafkaData(const std::filesystem::path& directory) {
  constexpr const char* kMarker = "meta.properties";
  std::error_code error;  // the broker reports a directory that cannot be read
  if (std::filesystem::exists(directory / kMarker, error)) return directory / kMarker;
  for (std::filesystem::directory_iterator entry(directory, error), end; entry != end; entry.increment(error)) {
    if (std::filesystem::exists(entry->path() / kMarker, error)) return entry->path() / kMarker;
  }
  return std::nullopt;
}

}  // namespace chronik::launcher
