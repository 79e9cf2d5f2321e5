// SPDX-License-Identifier: Apache-2.0
// The requests between nodes for links; see cluster/rpc.h.
#pragma once

#include <optional>

#include "features/links/pure/reports.h"
#include "kernel/base/wire.h"
#include "kernel/groups/request.h"

namespace chronik::link {

struct ReportsResponse {
  Reports reports;
};

struct CopyRequest : groups::CopyOffsets {};
struct CopyResponse : groups::CopyOffsetsReply {};

struct CopiedEndRequest {
  GroupId group;
};
struct CopiedEndResponse {
  Offset end;
  std::optional<Offset> start = {};  // absent if the node has no replica
};

void Write(WireWriter& out, const CopiedEndRequest& message);
void Read(WireReader& in, CopiedEndRequest& message);
void Write(WireWriter& out, const CopiedEndResponse& message);
void Read(WireReader& in, CopiedEndResponse& message);
void Write(WireWriter& out, const CopyRequest& message);
void Read(WireReader& in, CopyRequest& message);
void Write(WireWriter& out, const CopyResponse& message);
void Read(WireReader& in, CopyResponse& message);
void Write(WireWriter& out, const ReportsResponse& message);
void Read(WireReader& in, ReportsResponse& message);

}  // namespace chronik::link
