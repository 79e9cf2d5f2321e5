// SPDX-License-Identifier: Apache-2.0
// Kafka Streams deletes the records of a repartition topic once it has committed an offset behind them. The archive may
// have that deletion, and lack the commit. It therefore keeps such records for a while, and a restore brings them back.
#pragma once

#include <string_view>

namespace chronik::archive {

inline bool IsPurgedByItsReader(std::string_view topic) { return topic.ends_with("-repartition"); }

}  // namespace chronik::archive
