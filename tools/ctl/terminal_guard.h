// SPDX-License-Identifier: Apache-2.0
// Escapes the control characters in all that a stream writes to a terminal, so that no command can forget to.
#pragma once

#include <unistd.h>

#include <ostream>
#include <string>
#include <utility>

#include "kernel/base/printable.h"

namespace chronik::ctl {

class TerminalGuard final : private std::streambuf {
 public:
  TerminalGuard(std::ostream& stream, int descriptor) : stream_(stream), target_(stream.rdbuf()) {
    if (::isatty(descriptor) != 0) stream_.rdbuf(this);
  }
  ~TerminalGuard() override {
    Drain();
    stream_.rdbuf(target_);
  }
  TerminalGuard(const TerminalGuard&) = delete;
  TerminalGuard& operator=(const TerminalGuard&) = delete;

 private:
  int overflow(int c) override {
    if (c != traits_type::eof()) line_ += traits_type::to_char_type(c);
    return c != '\n' || Drain() ? traits_type::not_eof(c) : traits_type::eof();
  }
  int sync() override { return Drain() ? target_->pubsync() : -1; }
  bool Drain() {
    const std::string safe = Printable(std::exchange(line_, {}), "\t\n");
    return target_->sputn(safe.data(), std::ssize(safe)) == std::ssize(safe);
  }

  std::ostream& stream_;
  std::streambuf* const target_;
  std::string line_;
};

}  // namespace chronik::ctl
