// SPDX-License-Identifier: Apache-2.0
// `chronikd --dev --apply FILE`.
#pragma once

#include <string>
#include <vector>

#include "kernel/base/result.h"
#include "kernel/config/listeners.h"

namespace chronik::main {

// Runs `chronikctl apply` against this node, which must accept clients, and waits for it. `admin` is the address of
// the admin endpoint, or empty.
Status ApplyFile(const std::string& file, const std::vector<config::Listener>& listeners, const std::string& admin);

}  // namespace chronik::main
