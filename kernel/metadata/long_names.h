// SPDX-License-Identifier: Apache-2.0
// Names in ACLs, users and quotas that have more than kMaxNameBytes, such as the subjects of some certificates. The
// number of entries bounds the memory of the shorter names; the long ones share a number of bytes.
#pragma once

#include <span>

#include "kernel/metadata/client_state.h"
#include "kernel/metadata/cluster_version.h"

namespace chronik::metadata {

inline constexpr size_t kMaxLongNameBytes = 32767;  // as in Kafka's metadata records
inline constexpr size_t kMaxBytesOfLongNames = 32 << 20;
inline constexpr ClusterVersion kLongNamesVersion = 5;

bool HasLongName(std::span<const ClientCommand> commands);
// kPolicyViolation if the commands alone have too many.
Status CheckLongNames(std::span<const ClientCommand> commands);
Status CheckLongNames(const ClientCommand& command);
// kPolicyViolation if the commands have left too many long names in the state.
Status CheckRoomForLongNames(std::span<const ClientCommand> commands, const ClientState& after);

}  // namespace chronik::metadata
