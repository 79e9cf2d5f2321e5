// SPDX-License-Identifier: Apache-2.0
// Reads and writes the catalog or the label in a store. Shard 0 only.
#pragma once

#include <functional>
#include <vector>

#include "kernel/stores/store.h"

namespace chronik::stores {

class Record {
 public:
  // `encode` gives the current value.
  Record(Store& store, std::function<Bytes()> encode) : store_(store), encode_(std::move(encode)) {}

  // Answers with the stored value, which is empty if there is none. The group stays open until the store stops.
  void Open(Callback<Result<Bytes>> done);
  // Calls that come during a write share the next one.
  void Write(Callback<Status> done);
  // Tests whether the store takes records. False if it cannot now.
  bool Probe();
  // No further write begins.
  void Stop() { stopped_ = true; }

 private:
  void WriteNext();

  Store& store_;
  const std::function<Bytes()> encode_;
  log::GroupHandle handle_ = nullptr;
  bool exists_ = false;
  bool stopped_ = false;
  bool writing_ = false;
  std::vector<Callback<Status>> waiting_;
};

}  // namespace chronik::stores
