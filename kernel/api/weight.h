// SPDX-License-Identifier: Apache-2.0
// Estimates the memory for a decoded request and its answer before any of it is taken. One byte of a request can be an
// element of a list, which costs hundreds.
#pragma once

#include "kernel/api/rows.h"
#include "kernel/base/bytes.h"
#include "kernel/base/result.h"

namespace chronik::api {

// kPolicyViolation above `weight_max`. A malformed request weighs what precedes the mistake; Dispatch refuses it.
Result<size_t> WeightOf(const Rows& rows, const Bytes& frame, size_t weight_max);

}  // namespace chronik::api
