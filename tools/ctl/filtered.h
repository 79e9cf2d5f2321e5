// SPDX-License-Identifier: Apache-2.0
// Kafka's listings silently leave out what a client may not describe.
#pragma once

#include <iostream>

#include "kernel/metadata/acl_table.h"
#include "kernel/protocol/generated/describe_cluster.h"
#include "tools/ctl/kafka_request.h"

namespace chronik::ctl {

// Says so on standard error, unless the client has every right on the cluster, as a super user has.
inline void NoteIfFiltered(const Globals& globals) {
  protocol::DescribeClusterRequest request;
  request.include_cluster_authorized_operations = true;
  const int32_t rights = Ask<protocol::DescribeClusterResponse>(globals, request).cluster_authorized_operations;
  if ((rights >> static_cast<int>(metadata::AclOperation::kClusterAction) & 1) == 0)
    std::println(std::cerr, "chronikctl: note: this shows only what the ACLs let this client describe");
}

}  // namespace chronik::ctl
