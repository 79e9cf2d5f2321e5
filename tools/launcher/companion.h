// SPDX-License-Identifier: Apache-2.0
// A process that works beside the broker which the launcher becomes.
#pragma once

#include <sys/prctl.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <system_error>

namespace chronik::launcher {

// Returns true in the child, which ends with the broker and not before: signals to the group are for the broker.
inline bool ForkCompanion() {
  const pid_t broker = ::getpid();
  const pid_t child = ::fork();
  if (child < 0) throw std::system_error(errno, std::generic_category(), "cannot start a process");
  if (child != 0) return false;
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  if (::getppid() != broker) ::_exit(0);
  for (const int signal : {SIGINT, SIGTERM, SIGHUP}) std::signal(signal, SIG_IGN);
  return true;
}

}  // namespace chronik::launcher
