// SPDX-License-Identifier: Apache-2.0
#include "sdk/conformance/authenticator/login_driver.h"

#include <algorithm>
#include <format>
#include <stdexcept>

namespace chronik_conformance {
namespace {

thread_local bool in_authenticate = false;

bool IsPrincipal(std::string_view text) {
  const size_t colon = text.find(':');
  return text.size() <= 1024 && colon != text.npos && colon > 0 && colon + 1 < text.size();
}

bool IsGroup(chr_str group) {
  const std::string_view text = sdk::ToView(group);
  return text.starts_with("Group:") && text != "Group:";
}

bool HasValidGroups(const chr_identity& identity) {
  if (!CHR_HAS(chr_identity, &identity, group_count)) return true;
  return identity.groups != nullptr && std::all_of(identity.groups, identity.groups + identity.group_count, IsGroup);
}

}  // namespace

chr_authenticator TheAuthenticator() {
  return sdk::CopyIn(*static_cast<const chr_authenticator*>(TheTable(CHR_AUTHENTICATOR_1)));
}

LoginDriver::~LoginDriver() {
  try {
    Stop(std::chrono::seconds(10));
  } catch (const std::exception& e) {
    Breach(std::string("PLG-8: while stopping: ") + e.what());
  }
}

const LoginDriver::Attempt& LoginDriver::Submit(const Login& login) {
  std::unique_lock lock(mutex_);
  Attempt& attempt = attempts_.emplace_back();
  attempt.driver = this;
  lock.unlock();

  struct {
    chr_credentials known;
    uint64_t later = UINT64_MAX;
  } sent{{static_cast<uint32_t>(login.larger_struct ? sizeof sent : sizeof(chr_credentials)), login.mechanism,
          attempt.strings.Lend(login.user), attempt.strings.Lend(login.secret), attempt.strings.Lend("clients"),
          attempt.strings.Lend("127.0.0.1")}};
  in_authenticate = true;
  const chr_status status = TheAuthenticator().authenticate(instance_.self(), &sent.known, {&Complete, &attempt});
  in_authenticate = false;
  attempt.strings.Overwrite();

  if (status != CHR_PENDING) {
    if (status >= 0) Breach(std::format("AN-2: authenticate returned {}", status));
    Record(attempt, status, {});
  }
  return attempt;
}

void LoginDriver::Complete(void* ctx, const chr_identity* identity) noexcept {
  Attempt& attempt = *static_cast<Attempt*>(ctx);
  if (in_authenticate) Breach("AN-3: a completion came from inside authenticate");
  if (identity == nullptr || identity->struct_size < offsetof(chr_identity, message) + sizeof(chr_str)) {
    Breach("AN-8: the identity is NULL, or its struct_size is too small");
    return attempt.driver->Record(attempt, CHR_E_INTERNAL, {});
  }
  if (identity->status > 0) Breach(std::format("AN-8: the identity has the status {}", identity->status));
  if (identity->status == CHR_OK && !IsPrincipal(sdk::ToView(identity->principal))) {
    Breach("AN-8: the principal is not Type:name of at most 1024 bytes");
  }
  if (identity->status == CHR_OK && !HasValidGroups(*identity))
    Breach("AN-10: the groups are NULL, or one is not Group:name");
  attempt.driver->Record(attempt, identity->status, identity->status < 0 ? sdk::ToView(identity->message) : "");
}

void LoginDriver::Record(Attempt& attempt, chr_status status, std::string_view message) {
  const std::scoped_lock lock(mutex_);
  if (stopped_) return Breach("AN-4: a completion came after stop had completed");
  if (attempt.status) return Breach("AN-3: a call was answered twice");
  attempt.status = status;
  attempt.message = message;
  changed_.notify_all();
}

chr_status LoginDriver::Await(const Attempt& attempt) {
  std::unique_lock lock(mutex_);
  if (!changed_.wait_for(lock, kPatience, [&] { return attempt.status.has_value(); })) {
    throw std::runtime_error("AN-3: a completion never came");
  }
  return *attempt.status;
}

void LoginDriver::Stop(std::chrono::nanoseconds timeout) {
  instance_.Stop(timeout);
  const std::scoped_lock lock(mutex_);
  const auto missing = std::ranges::count_if(attempts_, [](const Attempt& attempt) { return !attempt.status; });
  if (!stopped_ && missing > 0) Breach(std::format("AN-4: stop completed before {} completions", missing));
  stopped_ = true;
}

std::vector<std::string> LoginDriver::Output() {
  std::vector<std::string> lines;
  for (const auto& line : instance_.host().logs()) lines.push_back(line.text);
  const std::scoped_lock lock(mutex_);
  for (const Attempt& attempt : attempts_) lines.push_back(attempt.message);
  return lines;
}

}  // namespace chronik_conformance
