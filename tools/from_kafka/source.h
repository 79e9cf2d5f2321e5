// SPDX-License-Identifier: Apache-2.0
// Reads the inputs of a translation from this process and its files; the rest of this folder is given texts.
#pragma once

#include <string>

#include "kernel/base/result.h"
#include "tools/from_kafka/translation.h"

namespace chronik::from_kafka {

// With an empty path, only the environment is read.
Result<Inputs> ReadInputs(const std::string& properties_path);

}  // namespace chronik::from_kafka
