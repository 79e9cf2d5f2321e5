// SPDX-License-Identifier: Apache-2.0
// A store of whole objects, as the kernel uses a snapshot sink. Calls may come from any thread. Each callback runs
// once, on any thread, possibly inside the call, and must not block.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "kernel/archive/keys.h"
#include "kernel/base/async.h"
#include "kernel/base/bytes.h"

namespace chronik::sink {

// Takes the objects of a listing, ascending by key, on one thread at a time.
using Visitor = UniqueFunction<void(const archive::Object&)>;

// One object on its way into the sink; one call at a time. Destroying it before Commit leaves nothing behind.
class Put {
 public:
  virtual ~Put() = default;
  virtual void Write(Bytes bytes, Callback<Status> done) = 0;
  // After a failure the object may exist all the same, or appear later.
  virtual void Commit(uint64_t bytes, uint32_t crc, Callback<Status> done) = 0;
};

class Sink {
 public:
  virtual ~Sink() = default;
  // kOverloaded: too many puts are open.
  virtual Result<std::unique_ptr<Put>> BeginPut(const std::string& key) = 0;
  // `bytes` 0 reads the whole object. kNotFound if there is none.
  virtual void Get(const std::string& key, uint64_t position, uint64_t bytes, Callback<Result<Bytes>> done) = 0;
  virtual void List(const std::string& prefix, Visitor each, Callback<Status> done) = 0;
  virtual void Remove(const std::string& key, Callback<Status> done) = 0;
};

}  // namespace chronik::sink
