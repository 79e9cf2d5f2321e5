// SPDX-License-Identifier: Apache-2.0
// The kernel's errors as Kafka codes. The choice is made for what clients do with each code (ecosystem.md, 2.2).
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "kernel/base/result.h"
#include "kernel/protocol/errors.h"

namespace chronik::api {

protocol::KafkaError ToKafkaError(ErrorCode code);

inline int16_t ToCode(ErrorCode code) { return protocol::ToInt16(ToKafkaError(code)); }
inline int16_t ToCode(const std::optional<Error>& error) { return error ? ToCode(error->code) : int16_t{0}; }
inline std::optional<std::string> ToMessage(const std::optional<Error>& error) {
  return error ? std::optional<std::string>(error->message) : std::nullopt;
}

// For an entry of a response that has an error code and a message.
template <class Entry>
void SetError(Entry& entry, const Error& error) {
  entry.error_code = ToCode(error.code);
  entry.error_message = error.message;
}

}  // namespace chronik::api
