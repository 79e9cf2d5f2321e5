// SPDX-License-Identifier: Apache-2.0
// Parses a shared access signature (SAS).
#pragma once

#include <map>
#include <optional>
#include <string>

namespace chronik_snapshot_azure {

using Sas = std::map<std::string, std::string>;  // query parameters, decoded

// Accepts a token with or without its '?', or a URL that ends with one. Returns nullopt for any other text.
std::optional<Sas> ParseSas(const std::string& text);

}  // namespace chronik_snapshot_azure
