// SPDX-License-Identifier: Apache-2.0
// The errors of the tools, and the exit codes of chronikctl.
#pragma once

#include <stdexcept>
#include <string>

namespace chronik::client {

// Scripts depend on them: they never change their meaning.
enum ExitCode : int {
  kOk = 0,
  kFailed = 1,        // asked for, and refused or not done; the message says why
  kUsage = 2,         // the command line or the configuration is wrong
  kNotReachable = 3,  // no broker answered where it was looked for
  kNotFound = 4,      // no such topic, partition or node
  kNotInTime = 5,     // what was asked for is under way, and was not seen to end within the time given
  kUnhealthy = 10,    // `cluster health`, `cluster safe-to-stop`: the answer is no
  kDamaged = 11,      // `log verify`, `archive verify`: something is damaged
  kInUse = 12,        // `log`: a broker runs on the data directory
};

// Thrown by commands, caught in main.
class Failure : public std::runtime_error {
 public:
  Failure(ExitCode exit_code, const std::string& message) : std::runtime_error(message), code(exit_code) {}
  const ExitCode code;
};

// TLS or SASL failed, or the listener needs other security settings. Another attempt would fail too.
class SecurityFailure : public Failure {
 public:
  explicit SecurityFailure(const std::string& message) : Failure(kFailed, message) {}
};

// The peer accepted the connection, and then closed it or sent something that is not Kafka's protocol.
class ConnectionDropped : public Failure {
 public:
  using Failure::Failure;
};

// TLS is spoken, but the broker's certificate is not trusted or names another host.
class UntrustedCertificate : public SecurityFailure {
 public:
  using SecurityFailure::SecurityFailure;
};

}  // namespace chronik::client
