// SPDX-License-Identifier: Apache-2.0
// `chronikctl config from-kafka`: the configuration that corresponds to the settings of an Apache Kafka broker or
// cluster.
#pragma once

#include "tools/ctl/command_kinds.h"

namespace chronik::ctl {

void AddFromKafka(CLI::App* configs, const LinePtr& line);

}  // namespace chronik::ctl
