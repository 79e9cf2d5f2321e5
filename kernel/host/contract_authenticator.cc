// SPDX-License-Identifier: Apache-2.0
#include "kernel/host/contract_authenticator.h"

#include <algorithm>
#include <cstddef>
#include <format>
#include <string>
#include <string_view>

namespace chronik::host {
namespace {

constexpr const char* kAuthenticate = "authenticate";
constexpr int kTicketSequenceBits = 44;
constexpr uint64_t kTicketSequenceMask = (uint64_t{1} << kTicketSequenceBits) - 1;
constexpr size_t kPrincipalMaxBytes = 1024;

// Finds the layer of a ticket.
struct AuthenticatorLayers {
  std::mutex mutex;
  uint64_t created = 0;
  std::map<uint64_t, ContractAuthenticator*> by_id;
};

AuthenticatorLayers& TheAuthenticatorLayers() {
  static auto* layers = new AuthenticatorLayers();  // never destroyed: a plugin's thread may run during exit
  return *layers;
}

bool IsTypedPrincipal(chr_str principal) {
  if (principal.data == nullptr || principal.size > kPrincipalMaxBytes) return false;
  const size_t colon = std::string_view(principal.data, principal.size).find(':');
  return colon != std::string_view::npos && colon > 0 && colon + 1 < principal.size;
}

bool IsGroupPrincipal(chr_str group) {
  constexpr std::string_view kPrefix = "Group:";
  return group.data != nullptr && group.size > kPrefix.size() &&
         std::string_view(group.data, group.size).starts_with(kPrefix);
}

chr_identity FailedIdentity(chr_status status, chr_str message) {
  return {sizeof(chr_identity), status, {}, 0, message, nullptr, 0};
}

}  // namespace

ContractAuthenticator::ContractAuthenticator(const chr_authenticator& real, void* self, ContractMonitor* monitor)
    : real_(real), self_(self), monitor_(monitor) {
  table_.struct_size = sizeof table_;
  table_.mechanisms = real.mechanisms;
  table_.authenticate = [](void* ctx, const chr_credentials* credentials, chr_identity_done done) noexcept {
    return static_cast<ContractAuthenticator*>(ctx)->Authenticate(credentials, done);
  };
  AuthenticatorLayers& layers = TheAuthenticatorLayers();
  const std::scoped_lock lock(layers.mutex);
  id_ = ++layers.created << kTicketSequenceBits;
  layers.by_id[id_] = this;
}

ContractAuthenticator::~ContractAuthenticator() {
  AuthenticatorLayers& layers = TheAuthenticatorLayers();
  const std::scoped_lock lock(layers.mutex);
  layers.by_id.erase(id_);
}

chr_status ContractAuthenticator::Authenticate(const chr_credentials* credentials, chr_identity_done done) {
  if ((credentials->mechanism & real_.mechanisms) == 0) {
    monitor_->HostViolation("AN-1", kAuthenticate,
                            std::format("the plugin lacks mechanism {}", credentials->mechanism));
    return CHR_E_UNSUPPORTED;
  }
  std::unique_lock lock(mutex_);
  if (stopped_) {
    monitor_->HostViolation("PLG-8", kAuthenticate, "the instance is stopped");
    return CHR_E_CLOSED;
  }
  const uint64_t ticket = id_ | (++calls_ & kTicketSequenceMask);
  open_.emplace(ticket, OpenCall{done, std::this_thread::get_id()});
  lock.unlock();

  const ContractMonitor::Call call(monitor_, kAuthenticate, ContractMonitor::Call::Kind::kIo);
  const chr_status status = real_.authenticate(self_, credentials, {&Complete, reinterpret_cast<void*>(ticket)});
  if (status < 0 || status == CHR_PENDING) return Returned(ticket, monitor_->KnownStatus(kAuthenticate, status));
  monitor_->Violation("AN-2", kAuthenticate, std::format("it returned {}, not CHR_PENDING or an error", status));
  return Returned(ticket, CHR_E_INTERNAL);
}

chr_status ContractAuthenticator::Returned(uint64_t ticket, chr_status status) {
  const std::scoped_lock lock(mutex_);
  const auto call = open_.find(ticket);
  if (call == open_.end()) {
    if (status != CHR_PENDING)
      monitor_->Violation("AN-3", kAuthenticate, "its completion came, and it returned an error");
    return CHR_PENDING;  // the kernel has had the completion
  }
  call->second.caller = std::thread::id();
  const chr_status result = status == CHR_PENDING ? call->second.refusal : status;
  if (result != CHR_PENDING) open_.erase(call);
  return result;
}

void ContractAuthenticator::Complete(void* ctx, const chr_identity* identity) noexcept {
  const auto ticket = reinterpret_cast<uint64_t>(ctx);
  AuthenticatorLayers& layers = TheAuthenticatorLayers();
  std::unique_lock lock(layers.mutex);
  const auto found = layers.by_id.find(ticket & ~kTicketSequenceMask);
  if (found == layers.by_id.end()) return;
  ContractAuthenticator* const me = found->second;
  lock.unlock();
  me->Deliver(ticket, me->Checked(identity));
}

void ContractAuthenticator::Deliver(uint64_t ticket, const chr_identity& identity) {
  if (monitor_->Inside())
    monitor_->Violation("AN-3", kAuthenticate, "its completion came from inside a call of the host");
  std::unique_lock lock(mutex_);
  if (stopped_) return monitor_->Violation("AN-4", kAuthenticate, "its completion came after stop had completed");
  const auto call = open_.find(ticket);
  if (call == open_.end() || call->second.refusal != CHR_PENDING) {
    return monitor_->Violation("AN-3", kAuthenticate, "its completion came twice, or after it returned an error");
  }
  if (call->second.caller == std::this_thread::get_id()) {
    call->second.refusal = identity.status < 0 ? identity.status : CHR_E_INTERNAL;
    return;
  }
  const chr_identity_done kernel = call->second.kernel;
  open_.erase(call);
  lock.unlock();
  kernel.fn(kernel.ctx, &identity);
}

chr_identity ContractAuthenticator::Checked(const chr_identity* identity) {
  const auto malformed = [this](std::string_view why, const char* rule = "AN-8") {
    monitor_->Violation(rule, kAuthenticate, std::string(why));
    return FailedIdentity(CHR_E_INTERNAL, {why.data(), why.size()});
  };
  if (identity == nullptr || identity->struct_size < offsetof(chr_identity, message) + sizeof(chr_str)) {
    return malformed("the identity is NULL, or its struct_size is too small");
  }
  if (identity->status > 0) return malformed("the identity's status is neither CHR_OK nor an error");
  if (identity->status < 0) {
    if (identity->message.data == nullptr && identity->message.size > 0) return malformed("the message is NULL");
    return FailedIdentity(monitor_->KnownStatus(kAuthenticate, identity->status), identity->message);
  }
  if (!IsTypedPrincipal(identity->principal)) return malformed("the principal is not Type:name of at most 1024 bytes");
  const size_t count = CHR_HAS(chr_identity, identity, group_count) ? identity->group_count : 0;
  const chr_str* const groups = count > 0 ? identity->groups : nullptr;
  if (count > 0 && (groups == nullptr || !std::all_of(groups, groups + count, IsGroupPrincipal)))
    return malformed("the groups are NULL, or one is not Group:name", "AN-10");
  return {sizeof(chr_identity), CHR_OK, identity->principal, identity->lifetime_ms, {}, groups, count};
}

void ContractAuthenticator::Stopped() {
  const std::scoped_lock lock(mutex_);
  stopped_ = true;
  if (open_.empty()) return;
  monitor_->Violation("AN-4", "stop", std::format("it completed before {} authentications", open_.size()));
}

}  // namespace chronik::host
