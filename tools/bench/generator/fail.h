// SPDX-License-Identifier: Apache-2.0
// Ends the generator on the first error.
#pragma once

#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <format>
#include <string>

#include "kernel/protocol/errors.h"

namespace chronik::generator {

// Prints the reason and exits with 1. Runs no destructors, because other threads may still be sending.
[[noreturn]] inline void Fail(const std::string& why) {
  std::fprintf(stderr, "chronik-load: %s\n", why.c_str());
  std::_Exit(1);
}

// For example "MESSAGE_TOO_LARGE (10)".
inline std::string ErrorText(int16_t code) {
  const std::string name(protocol::KafkaErrorName(static_cast<protocol::KafkaError>(code)));
  return std::format("{} ({})", name, code);
}

}  // namespace chronik::generator
