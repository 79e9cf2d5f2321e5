// SPDX-License-Identifier: Apache-2.0
// Prints the words of Kafka's log for which Testcontainers and scripts wait.
#pragma once

#include <cstdint>

namespace chronik::launcher {

// Leaves a child that prints the line when the broker, which this process is about to become, reports that it is
// ready. The child ends with the broker. Throws std::system_error.
void PrintReadyLineLater(int64_t node_id);

}  // namespace chronik::launcher
