// SPDX-License-Identifier: Apache-2.0
// The decompressed payload of a batch, through a window that is only as large as the caller looks ahead.
#pragma once

#include <algorithm>
#include <cstddef>
#include <memory>

#include "kernel/base/bytes.h"
#include "kernel/base/result.h"
#include "kernel/records/batch.h"
#include "kernel/records/decoder.h"

namespace chronik::records {

class PayloadReader {
 public:
  // The batch outlives the reader. Errors, also of the other functions, as Decompress with `max_bytes`.
  static Result<PayloadReader> Open(BatchView batch, size_t max_bytes);

  // Makes window() at least `bytes` long, unless the payload ends before. Earlier views of it become invalid.
  Status Fill(size_t bytes) { return window_.size() >= bytes ? Status() : Refill(bytes); }
  ByteView window() const { return window_; }
  void Consume(size_t bytes) { window_ = window_.subspan(bytes); }

  // Consumes `bytes`, and calls `Status take(ByteView)` for each piece of them.
  template <class Take>
  Status Pass(size_t bytes, const Take& take) {
    while (bytes > 0) {
      CHRONIK_RETURN_IF_ERROR(Fill(1));
      if (window_.empty()) return Error{ErrorCode::kInvalidRecord, "malformed record: length"};
      const ByteView piece = window_.first(std::min(bytes, window_.size()));
      CHRONIK_RETURN_IF_ERROR(take(piece));
      Consume(piece.size());
      bytes -= piece.size();
    }
    return {};
  }
  Status Skip(size_t bytes) {
    return Pass(bytes, [](ByteView) { return Status(); });
  }

 private:
  PayloadReader() = default;
  Status Refill(size_t bytes);

  std::unique_ptr<Decoder> decoder_;  // null for an uncompressed batch, whose payload is the window
  Bytes buffer_;
  ByteView window_;
  size_t max_bytes_ = 0;
  size_t decoded_bytes_ = 0;
};

}  // namespace chronik::records
