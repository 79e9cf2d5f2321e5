// SPDX-License-Identifier: Apache-2.0
// Reads the newest manifest of a partition from the sink.
#pragma once

#include <string>

#include "kernel/archive/manifest.h"
#include "kernel/archive/sink/sink_client.h"

namespace chronik::sink {

// `prefix` is the partition's, and objects of terms before `floor` are ignored. The manifest has version 0 if nothing
// is archived.
void FetchManifest(SinkClient& client, const std::string& prefix, Term floor, Callback<Result<archive::Manifest>> done);

}  // namespace chronik::sink
