// SPDX-License-Identifier: Apache-2.0
#include "features/queues/node/apis.h"

#include <array>
#include <functional>

#include "features/queues/pure/share_config.h"

namespace chronik::api {

void AddShareApis(queues::QueueService& service, Rows& rows) {
  const auto fetch = std::bind_front(HandleShareFetch, std::ref(service));
  const auto acknowledge = std::bind_front(HandleShareAcknowledge, std::ref(service));
  const std::array apis = {
      ApiEntry{76, "ShareGroupHeartbeat", 1, 1, &HandleShareGroupHeartbeat, Rule(kReadGroup, kDescribeTopic)},
      ApiEntry{77, "ShareGroupDescribe", 1, 1, &HandleShareGroupDescribe, Rule(kDescribeGroup, kDescribeTopic)},
      ApiEntry{78, "ShareFetch", 1, 2, fetch, Rule(kReadGroup, kReadTopic), {.large_answer = true}},
      ApiEntry{79, "ShareAcknowledge", 1, 2, acknowledge, Rule(kReadGroup, kReadTopic)},
      ApiEntry{90, "DescribeShareGroupOffsets", 0, 1, &HandleDescribeShareGroupOffsets,
               Rule(kDescribeGroup, kDescribeTopic)},
      ApiEntry{91, "AlterShareGroupOffsets", 0, 0, &HandleAlterShareGroupOffsets, Rule(kReadGroup, kReadTopic)},
      ApiEntry{92, "DeleteShareGroupOffsets", 0, 0, &HandleDeleteShareGroupOffsets, Rule(kDeleteGroup, kReadTopic)},
  };
  for (const ApiEntry& api : apis) rows.Add(api);
  constexpr int16_t kWithDeadLetters = 2;  // KIP-1191
  rows.features.push_back({"share.version", kWithDeadLetters});
  rows.group_configs.push_back({metadata::ShareConfigKeys(), metadata::kShareHeartbeatInterval,
                                metadata::kShareSessionTimeout, &metadata::CheckShareConfig});
}

}  // namespace chronik::api
