// SPDX-License-Identifier: Apache-2.0
// The checks of a heartbeat that do not depend on its group.
#pragma once

#include <optional>

#include "features/streams/pure/requests.h"

namespace chronik::streams {

std::optional<Refusal> CheckRequest(const HeartbeatRequest& request);

}  // namespace chronik::streams
