// SPDX-License-Identifier: Apache-2.0
#include "kernel/config/scope.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "kernel/base/crc32c.h"
#include "kernel/config/listeners.h"

namespace chronik::config {
namespace {

std::string SortedText(std::vector<std::string> items) {
  std::ranges::sort(items);
  std::string text;
  for (const std::string& item : items) text += item + '\n';
  return text;
}

// Nodes share the names and protocols of their listeners, not the addresses.
std::string SharedText(const Config& config, const Entry& entry) {
  if (const auto* list = std::get_if<std::vector<std::string>>(&entry.value)) return SortedText(*list);
  const auto* const listeners = std::get_if<std::vector<Listener>>(&entry.value);
  if (listeners == nullptr) return FormatValue(entry.spec, entry.value);
  std::vector<std::string> names;
  if (HasDefaultListener(config)) names.push_back(std::string(kDefaultListenerName) + " plaintext ");
  for (const Listener& listener : *listeners)
    names.push_back(listener.name + ' ' + listener.protocol + ' ' + listener.tls_client_auth +
                    SortedText(MechanismsOf(listener)));
  return SortedText(std::move(names));
}

}  // namespace

const char* NameOf(Scope scope) {
  return scope == Scope::kNode ? "node" : scope == Scope::kCopied ? "copied" : "cluster";
}

std::map<std::string, uint32_t> DigestsOfClusterSettings(const Config& config) {
  std::map<std::string, uint32_t> digests;
  for (const Entry& entry : config.entries()) {
    if (entry.spec.scope == Scope::kCluster) digests[entry.spec.name()] = Crc32c(AsBytes(SharedText(config, entry)));
  }
  return digests;
}

}  // namespace chronik::config
