// SPDX-License-Identifier: Apache-2.0
// Turns a server's listing into the one that the host expects.
#pragma once

#include <functional>
#include <map>
#include <string>

#include <chronik/sdk/blocking_sink.h>

namespace chronik_sink_common {

struct ListedObject {
  std::string key;
  uint64_t bytes;  // with the trailer
  uint64_t modified_ns;
};

// Servers that keep folders list "a/b" before "a.b". The archive has no such names, and a window of bounded size sorts
// the others.
class Listing {
 public:
  explicit Listing(const chronik::sdk::ObjectStore::Each& each) : each_(each) {}

  // Skips folders and other objects that no sink can have written.
  void Add(const ListedObject& object);
  void Finish() { KeepAtMost(0); }

 private:
  void KeepAtMost(size_t count);

  const chronik::sdk::ObjectStore::Each& each_;
  std::map<std::string, ListedObject> window_;
};

}  // namespace chronik_sink_common
