// SPDX-License-Identifier: Apache-2.0
// Keeps a node out of the log directories of Apache Kafka, which does not start with a foreign folder in one.
#pragma once

#include "kernel/base/result.h"
#include "kernel/config/config.h"

namespace chronik::main {

// kConfig if the data directory, or another directory that a setting names, is in or below one of Kafka's. A node that
// has its data there already goes on.
Status CheckOutsideOfKafka(const config::Config& config);

}  // namespace chronik::main
