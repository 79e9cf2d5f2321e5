// SPDX-License-Identifier: Apache-2.0
// Turns a change of a topic's configs that a client asks for into a metadata command, or says why not. Pure.
#pragma once

#include <optional>

#include "kernel/base/result.h"
#include "kernel/metadata/command.h"
#include "kernel/metadata/dynamic_config.h"
#include "kernel/metadata/image.h"
#include "kernel/model/settings.h"
#include "kernel/model/topic_requests.h"

namespace chronik::planner {

// kUnknownTopic; kInvalidArgument: a config named twice, or without a value where it needs one; kInvalidConfig: what
// would come of it cannot be.
Result<metadata::SetTopicConfigs> PlanConfigs(const metadata::MetadataImage& image,
                                              const model::TopicConfigChange& change, bool has_sink = false);

// Empty if nothing would change. Any name can be deleted, because kafka-reassign-partitions also removes throttles that
// it never set. kInvalidArgument: the config is static, or there is no such broker; kInvalidConfig: a bad value.
Result<std::optional<metadata::SetBrokerConfigs>> PlanBrokerConfigs(const metadata::MetadataImage& image,
                                                                    const model::BrokerConfigChange& change,
                                                                    const model::Settings& settings);

// `replace`: configs that are not named go back to their defaults. kInvalidArgument or kInvalidConfig.
Result<metadata::ChangeGroupConfigs> PlanGroupConfigs(const metadata::MetadataImage& image,
                                                      std::span<const metadata::GroupConfigs> types,
                                                      const metadata::ConfigMap& static_configs,
                                                      const std::string& group,
                                                      const std::vector<model::ConfigChange>& changes, bool replace);

// Likewise, for a type of resource that a feature has added.
Result<metadata::ChangeResourceConfigs> PlanResourceConfigs(const metadata::MetadataImage& image,
                                                            const metadata::ConfigResource& type,
                                                            const std::string& name,
                                                            const std::vector<model::ConfigChange>& changes,
                                                            bool replace);

}  // namespace chronik::planner
