// SPDX-License-Identifier: Apache-2.0
#include "tools/ctl/offset_deletion.h"

#include <format>

#include "kernel/protocol/generated/delete_share_group_offsets.h"
#include "kernel/protocol/generated/offset_delete.h"
#include "tools/ctl/group_client.h"
#include "tools/ctl/output.h"

namespace chronik::ctl {

void DeleteOffsets(const Globals& globals, const std::string& group, const std::string& topic) {
  const std::string subject = std::format("group '{}', topic '{}'", group, topic);
  WithCurrentLeaders(globals, [&](const KafkaCluster& cluster) {
    const ListedGroup found = FindGroup(cluster, group);
    const Globals coordinator = cluster.At(found.coordinator);
    if (found.type == "share") {
      const protocol::DeleteShareGroupOffsetsRequest request{group, {{topic}}};
      const auto response = Ask<protocol::DeleteShareGroupOffsetsResponse>(coordinator, request);
      CheckKafka(response.error_code, subject, response.error_message);
      CheckKafka(response.responses.at(0).error_code, subject, response.responses.at(0).error_message);
      return kOk;
    }
    protocol::OffsetDeleteRequest request{group, {{topic, {}}}};
    for (const auto& [name, index] : cluster.Partitions(topic)) request.topics.back().partitions.push_back({index});
    const auto response = Ask<protocol::OffsetDeleteResponse>(coordinator, request);
    CheckKafka(response.error_code, subject);
    for (const auto& partition : response.topics.at(0).partitions) CheckKafka(partition.error_code, subject);
    return kOk;
  });
}

void AddOffsetDeletion(CLI::App* groups, const LinePtr& line) {
  CLI::App* command = Command(groups, "delete-offsets", "Deletes a group's offsets in a topic that it no longer reads",
                              line, [](Line& l) {
                                DeleteOffsets(l.globals, l.group.id, l.group.topic);
                                Json::Value out;
                                out["deleted"] = true;
                                return PrintOutcome(l.globals, out, "offsets deleted");
                              });
  command->add_option("name", line->group.id, "The group")->required()->type_name("NAME");
  command->add_option("-t,--topic", line->group.topic, "The topic")->required()->type_name("NAME");
}

}  // namespace chronik::ctl
