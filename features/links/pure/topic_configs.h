// SPDX-License-Identifier: Apache-2.0
// Chooses the configs of a source topic that a link copies.
#pragma once

#include <string>
#include <vector>

#include "features/links/pure/source.h"
#include "kernel/metadata/topic_config.h"

namespace chronik::link {

// The change that gives a topic with the configs `local` those of its source. It lacks the topic's id. Adds a note for
// each config that has an effect at the source and none here. `defaults` are this cluster's.
metadata::SetTopicConfigs FollowConfigs(const std::string& name, const Catalog::Topic& source,
                                        const metadata::ConfigMap& local, const metadata::TopicSettings& defaults,
                                        std::vector<std::string>& notes);

}  // namespace chronik::link
