// SPDX-License-Identifier: Apache-2.0
// The requests between nodes for share groups; see cluster/rpc.h.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "features/queues/pure/types.h"
#include "kernel/base/wire.h"
#include "kernel/groups/share_types.h"
#include "kernel/model/partition_ref.h"

namespace chronik::queues {

struct OrdersRequest {
  std::string group;
  std::vector<std::pair<GroupId, share::Order>> orders;
};

struct OrdersResponse {
  std::vector<share::Report> reports;
};

struct LettersRequest {
  GroupId partition;
  Bytes batch;
};

struct HeldRequest {
  std::string group;
};

struct HeldResponse {
  static constexpr size_t kRowsMax = 1000;
  struct Row {
    std::string topic;
    int32_t partition = 0;
    std::string member;  // in the place of Held::holder, which means nothing to other nodes
    share::Held held;
  };

  struct BlockerRow {
    std::string topic;
    int32_t partition = 0;
    share::Blocker blocker;
  };

  std::vector<Row> rows;
  bool complete = true;
  std::vector<BlockerRow> blockers = {};  // sent only if there are any
};

void Write(WireWriter& out, const HeldRequest& message);
void Read(WireReader& in, HeldRequest& message);
void Write(WireWriter& out, const HeldResponse& message);
void Read(WireReader& in, HeldResponse& message);
void Write(WireWriter& out, const OrdersRequest& message);
void Read(WireReader& in, OrdersRequest& message);
void Write(WireWriter& out, const OrdersResponse& message);
void Read(WireReader& in, OrdersResponse& message);
void Write(WireWriter& out, const LettersRequest& message);
void Read(WireReader& in, LettersRequest& message);

}  // namespace chronik::queues
