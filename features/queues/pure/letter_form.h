// SPDX-License-Identifier: Apache-2.0
// Decides how dead letters are sent. Each rejection by their topic leads to a smaller form, so that one record cannot
// block the letters behind it. Pure.
#pragma once

#include <cstdint>

#include "kernel/base/result.h"

namespace chronik::share {

class LetterForm {
 public:
  bool single() const { return step_ != kBatch; }
  bool compressed() const { return step_ == kCompressed; }
  bool copies() const { return step_ != kHeadersOnly; }

  void OnWritten() {
    if (single()) step_ = kSingle;
  }

  // Returns whether a smaller form is left to try at once. A topic that rejects all of them is misconfigured, and gets
  // the whole record once it is corrected.
  bool OnFailed(ErrorCode code) {
    const bool rejected =
        code == ErrorCode::kRecordTooLarge || code == ErrorCode::kInvalidRecord || code == ErrorCode::kCorruptMessage;
    const bool shrinks = rejected && step_ != kHeadersOnly;
    step_ = shrinks ? static_cast<Step>(step_ + 1) : kBatch;
    return shrinks;
  }

 private:
  enum Step : uint8_t { kBatch, kSingle, kCompressed, kHeadersOnly };

  Step step_ = kBatch;
};

}  // namespace chronik::share
