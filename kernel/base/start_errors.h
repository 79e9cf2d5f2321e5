// SPDX-License-Identifier: Apache-2.0
// Sorts the failures of system calls at a start. A supervisor never restarts after kConfig, so that is only for what a
// person has to mend.
#pragma once

#include <cerrno>
#include "kernel/base/result.h"

namespace chronik {

inline ErrorCode StartErrorOf(int error_number) {
  switch (error_number) {
    case ENOSPC:
    case EDQUOT: return ErrorCode::kNoSpace;
    case EIO:
    case ESTALE: return ErrorCode::kStorage;
    case EADDRINUSE:
    case EADDRNOTAVAIL:  // the interface may not be up yet
    case EAGAIN:
    case EMFILE:
    case ENFILE:
    case ENOBUFS:
    case ENOMEM: return ErrorCode::kOverloaded;
    default: return ErrorCode::kConfig;
  }
}

}  // namespace chronik
