// SPDX-License-Identifier: Apache-2.0
// The private type of config resource through which `chronikctl apply` reads and sets owners; see metadata/owners.h.
// An owner needs the same right as a change or a description of its object's settings. The owners of users and
// ACLs need other rights, and are served by the admin API.
#pragma once

#include <cstdint>
#include <string>

#include "kernel/api/access.h"
#include "kernel/metadata/image.h"
#include "kernel/model/topic_requests.h"
#include "kernel/protocol/generated/describe_configs.h"

namespace chronik::api {

// Lists the owners of one kind of object, such as "topic:", as configs that are named by the objects' keys.
Status DescribeOwners(const Access& access, const metadata::MetadataImage& image, const std::string& kind,
                      protocol::DescribeConfigsResponse::DescribeConfigsResult& out);

// As Access::Check.
int16_t CheckOwnerChange(const Access& access, const std::string& key);
Result<metadata::ChangeResourceConfigs> PlanOwnerChange(const model::TopicConfigChange& change);

}  // namespace chronik::api
