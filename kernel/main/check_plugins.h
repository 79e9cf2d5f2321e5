// SPDX-License-Identifier: Apache-2.0
// What --check-config asks beyond the keys: whether the plugins take their options, as they will have to at a start.
#pragma once

#include "kernel/base/result.h"
#include "kernel/log/log_store.h"
#include "kernel/main/setup.h"

namespace chronik::main {

// Makes an instance of each plugin and starts none: nothing is read or written. The error holds a line for each
// problem.
Status CheckPlugins(const Setup& setup);

// A store that forgets everything at a restart has to be allowed, one entry has to hold the largest message, and a
// checkpoint what LS-15 says.
Status CheckStore(const config::Settings& settings, const log::LogStore& store,
                  const config::StoreSettings* other = nullptr);

}  // namespace chronik::main
