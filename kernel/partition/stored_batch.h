// SPDX-License-Identifier: Apache-2.0
// A produced batch as its topic stores it (compression.type and the levels).
#pragma once

#include "kernel/base/bytes.h"
#include "kernel/base/result.h"
#include "kernel/metadata/topic_config.h"

namespace chronik::partition {

// `batch` is one whole, validated batch; it is given back as it is if it has the right codec. kRecordTooLarge: beyond
// max.message.bytes then.
Result<Bytes> AsStored(Bytes batch, const metadata::TopicSettings& settings);

}  // namespace chronik::partition
