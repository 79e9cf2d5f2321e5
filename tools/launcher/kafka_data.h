// SPDX-License-Identifier: Apache-2.0
// Recognizes a directory that Apache Kafka has used.
#pragma once

#include <filesystem>
#include <optional>

namespace chronik::launcher {

// The path of Kafka's meta.properties in `directory` or in a folder of it. Nothing is written.
std::optional<std::filesystem::path> FindKafkaData(const std::filesystem::path& directory);

}  // namespace chronik::launcher
