// SPDX-License-Identifier: Apache-2.0
#include "features/diagnostics/node/refusals.h"

#include <format>
#include <string>

#include "kernel/protocol/errors.h"

namespace chronik::diagnostics {
namespace {

using protocol::KafkaError;

std::string MillisecondsText(Duration time) { return std::format("{} ms", time / std::chrono::milliseconds(1)); }

// Validators record their own events.
bool RefusesRecords(KafkaError error, const std::string& message) {
  using enum KafkaError;
  if (message.starts_with("validator '")) return false;
  return error == kMessageTooLarge || error == kInvalidRecord || error == kInvalidTimestamp ||
         error == kCorruptMessage || error == kUnsupportedCompressionType || error == kPolicyViolation ||
         error == kNotEnoughReplicas || error == kOutOfOrderSequenceNumber;
}

// The responses of coordinators have no message. Empty if the error is no refusal.
std::string LimitOfCoordinator(KafkaError error, const model::Settings& settings) {
  switch (error) {
    case KafkaError::kInvalidSessionTimeout:
      return std::format(
          "session.timeout.ms must be from {} to {} (groups.min_session_timeout, groups.max_session_timeout)",
          MillisecondsText(settings.groups.min_session_timeout), MillisecondsText(settings.groups.max_session_timeout));
    case KafkaError::kOffsetMetadataTooLarge:
      return std::format("the metadata of an offset may have {} bytes", settings.groups.max_offset_metadata_bytes);
    case KafkaError::kInvalidTransactionTimeout:
      return "transaction.timeout.ms may be at most " + MillisecondsText(settings.transactions.max_timeout) +
             " (transactions.max_timeout)";
    case KafkaError::kGroupMaxSizeReached:
      return "the group has the most members that it may have, or they take too much memory (broker.memory_budget)";
    case KafkaError::kMessageTooLarge: return "the group's state would take too much memory (broker.memory_budget)";
    case KafkaError::kInconsistentGroupProtocol:
      return "the client supports no assignor or protocol that all other members support";
    case KafkaError::kUnsupportedAssignor: return "the broker does not have the assignor of group.remote.assignor";
    case KafkaError::kFencedInstanceId:
    case KafkaError::kUnreleasedInstanceId: return "another member has the same group.instance.id";
    default: return "";
  }
}

}  // namespace

// The event has no port, so that the repetitions of one mistake take one entry.
std::optional<Event> RefusalOf(const api::Call& call, const api::Answer& answer, std::string_view client_id,
                               const model::Settings& settings) {
  const api::RequestSubject& subject = call.subject;
  if (subject.kind == nullptr) return std::nullopt;
  const auto event = [&](const char* about, KafkaError error, const std::string& why) {
    return Event{{about, "refused"},
                 subject.name,
                 std::format("client '{}', {} at {}: {}: {}", client_id, call.session.principal(),
                             call.session.address(), protocol::KafkaErrorName(error), why)};
  };
  if (subject.error != 0) {
    const auto error = static_cast<KafkaError>(subject.error);
    if (!RefusesRecords(error, subject.detail)) return std::nullopt;
    return event("record", error, subject.detail);
  }
  for (const int16_t code : answer.errors) {
    const std::string limit = LimitOfCoordinator(static_cast<KafkaError>(code), settings);
    if (!limit.empty()) return event(subject.kind, static_cast<KafkaError>(code), limit);
  }
  return std::nullopt;
}

}  // namespace chronik::diagnostics
