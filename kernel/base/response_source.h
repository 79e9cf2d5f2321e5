// SPDX-License-Identifier: Apache-2.0
// The recipe of a response that consists mostly of records. A connection whose client does not read can free the
// records and read them from the log again later, so a stalled consumer holds next to no memory.
#pragma once

#include <cstddef>

#include "kernel/base/bytes.h"
#include "kernel/base/function.h"

namespace chronik {

// Used on the connection's shard only.
class ResponseSource {
 public:
  virtual ~ResponseSource() = default;

  // The memory that this object keeps after Release, approximately.
  virtual size_t kept_bytes() const = 0;
  // Drops this object's references to the records.
  virtual void Release() = 0;
  // After Release. `done` runs later, with the same bytes as before, or with none if the log no longer has them. This
  // object must live until then.
  virtual void Rebuild(UniqueFunction<void(ByteChain)> done) = 0;
};

}  // namespace chronik
