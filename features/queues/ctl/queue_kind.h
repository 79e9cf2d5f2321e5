// SPDX-License-Identifier: Apache-2.0
// The [[queues]] of a cluster file.
#pragma once

#include "tools/ctl/apply/object_kind.h"

namespace chronik::ctl {

extern const ObjectKind kQueueKind;

}  // namespace chronik::ctl
