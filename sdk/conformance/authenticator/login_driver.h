// SPDX-License-Identifier: Apache-2.0
// One instance of the authenticator under test, with a check of every call and every completion.
#pragma once

#include <condition_variable>
#include <list>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include <chronik/authenticator.h>

#include "sdk/conformance/common/lent_strings.h"
#include "sdk/conformance/common/sinkless_instance.h"

namespace chronik_conformance {

struct Login {
  uint32_t mechanism = CHR_SASL_PLAIN;
  std::string user;
  std::string secret;
  bool larger_struct = false;  // as a later broker would send it
};

chr_authenticator TheAuthenticator();

// Submit, Await and Try are thread-safe.
class LoginDriver {
 public:
  struct Attempt {
    LoginDriver* driver = nullptr;
    LentStrings strings;
    std::optional<chr_status> status;
    std::string message;
  };

  LoginDriver() = default;
  ~LoginDriver();
  LoginDriver(const LoginDriver&) = delete;
  LoginDriver& operator=(const LoginDriver&) = delete;

  const Attempt& Submit(const Login& login);
  // The result of the call, or the status of its completion. Throws if the completion does not come.
  chr_status Await(const Attempt& attempt);
  chr_status Try(const Login& login) { return Await(Submit(login)); }

  // Stops the instance, and checks that no completion is missing.
  void Stop(std::chrono::nanoseconds timeout);
  // The plugin's log lines, and the messages of its completions.
  std::vector<std::string> Output();

 private:
  static void Complete(void* ctx, const chr_identity* identity) noexcept;
  void Record(Attempt& attempt, chr_status status, std::string_view message);

  std::mutex mutex_;
  std::condition_variable changed_;
  std::list<Attempt> attempts_;
  bool stopped_ = false;
  SinklessInstance instance_{CHR_AUTHENTICATOR_1};  // last: a faulty plugin completes while it is destroyed
};

}  // namespace chronik_conformance
