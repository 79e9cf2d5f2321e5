// SPDX-License-Identifier: Apache-2.0
#include "features/streams/pure/group_writer.h"

#include <algorithm>
#include <utility>

namespace chronik::streams {
namespace {

size_t BytesOfOffsets(const TaskOffsets& offsets) {
  constexpr size_t kEntryBytes = 80;
  size_t bytes = 0;
  for (const auto& [task, offset] : offsets) bytes += kEntryBytes + task.subtopology.size();
  return bytes;
}

}  // namespace

void GroupWriter::Emit(const Record& record) {
  core_.EmitEncoded(EncodeRecord(group_.name, record));
  state_.Apply(record);
}

void GroupWriter::BumpEpoch(GroupValue value) {
  value.epoch = state_.value().epoch + 1;
  Emit(GroupRecord{std::move(value)});
}

void GroupWriter::EraseMember(const std::string& member) {
  TouchEndpointOf(state_.members().at(member));
  Session& session = state_.runtime.sessions[member];
  ReplaceOffsets(session.offsets, {});
  ReplaceOffsets(session.end_offsets, {});
  state_.runtime.sessions.erase(member);
  Emit(CurrentRecord{member, std::nullopt});
  Emit(TargetRecord{member, std::nullopt});
  Emit(MemberRecord{member, std::nullopt});
}

bool GroupWriter::LacksInternalTopics() {
  if (!state_.topology()) return false;
  const Result<Layout>& layout = state_.LayoutIn(topics_);
  return layout.ok() && !layout->missing.empty();
}

void GroupWriter::RemoveMember(const std::string& member) {
  EraseMember(member);
  GroupValue value = state_.value();
  value.has_run = value.has_run && (state_.HasMembers() || LacksInternalTopics());
  BumpEpoch(std::move(value));
  if (!state_.HasMembers()) {
    Emit(TargetEpochRecord{state_.value().epoch});
    state_.runtime = {.endpoint_epoch = state_.runtime.endpoint_epoch};
  }
  core_.Split(group_);
}

void GroupWriter::ExtendSession(const std::string& member, Duration timeout) {
  state_.runtime.sessions[member].end = core_.now.mono + timeout;
  core_.WakeBy(group_, core_.now.mono + timeout);
}

void GroupWriter::TimeRevocation(const std::string& member) {
  std::optional<Instant>& end = state_.runtime.sessions[member].revocation_end;
  if (state_.CurrentOf(member).revoking.empty()) return end.reset();
  const Duration timeout = state_.members().at(member).rebalance_timeout;
  end = core_.now.mono + std::min(timeout, core_.options.max_consumer_rebalance_timeout);
  core_.WakeBy(group_, *end);
}

void GroupWriter::ReplaceOffsets(TaskOffsets& kept, TaskOffsets offsets) {
  size_t& bytes = state_.runtime.offset_bytes;
  const size_t after = bytes - BytesOfOffsets(kept) + BytesOfOffsets(offsets);
  const bool fits =
      after <= core_.options.max_group_bytes / 4 && core_.MayGrow(state_.Bytes(), state_.Bytes() - bytes + after);
  if (after > bytes && !fits) return;
  bytes = after;
  kept = std::move(offsets);
}

void GroupWriter::TouchEndpointOf(const Member& member) {
  if (member.endpoint) state_.runtime.endpoint_epoch = state_.runtime.endpoint_epoch % INT32_MAX + 1;
}

}  // namespace chronik::streams
