// SPDX-License-Identifier: Apache-2.0
// Fetches the partitions of one leader over one connection. Reads the batch headers and discards the records in the
// socket, without copying them.
#pragma once

#include <string>

#include "tools/bench/generator/discovery.h"
#include "tools/bench/generator/totals.h"

namespace chronik::generator {

// Reads each partition from its start offset to its end offset. An error code, a malformed batch header or a gap in
// the offsets ends the process; so the topic must not be compacted.
Totals Consume(const std::string& topic, const Leader& leader);

}  // namespace chronik::generator
