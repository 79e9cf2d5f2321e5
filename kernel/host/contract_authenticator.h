// SPDX-License-Identifier: Apache-2.0
// An authenticator between the kernel and the plugin's: the same table, with every call and completion checked against
// interfaces/ABI.md. The kernel gets at most one answer per call, and a malformed answer becomes CHR_E_INTERNAL.
#pragma once

#include <chronik/authenticator.h>

#include <cstdint>
#include <map>
#include <mutex>
#include <thread>

#include "kernel/host/contract_monitor.h"

namespace chronik::host {

// Outlives the plugin's instance. Thread-safe.
//
// The plugin's completion carries a ticket number, not a pointer. A finished call then needs no memory, although
// clients can cause any number of them, and a repeated completion cannot be taken for that of another client.
class ContractAuthenticator {
 public:
  // `self`: the plugin's instance, which `real` takes.
  ContractAuthenticator(const chr_authenticator& real, void* self, ContractMonitor* monitor);
  ~ContractAuthenticator();
  ContractAuthenticator(const ContractAuthenticator&) = delete;
  ContractAuthenticator& operator=(const ContractAuthenticator&) = delete;

  // The table for the kernel, with this object as `self`. Not static, because it has the plugin's `mechanisms`.
  const chr_authenticator& table() const { return table_; }

  // After stop completed, and after destroy returned.
  void Stopped();
  void Destroyed() {}

 private:
  struct OpenCall {
    chr_identity_done kernel;
    std::thread::id caller;            // until authenticate returns
    chr_status refusal = CHR_PENDING;  // an error if the completion came from inside the call
  };

  chr_status Authenticate(const chr_credentials* credentials, chr_identity_done done);
  chr_status Returned(uint64_t ticket, chr_status status);
  static void Complete(void* ctx, const chr_identity* identity) noexcept;
  void Deliver(uint64_t ticket, const chr_identity& identity);
  chr_identity Checked(const chr_identity* identity);

  const chr_authenticator real_;
  void* const self_;
  ContractMonitor* const monitor_;
  chr_authenticator table_{};
  uint64_t id_ = 0;  // the high bits of this layer's tickets
  std::mutex mutex_;
  uint64_t calls_ = 0;
  std::map<uint64_t, OpenCall> open_;  // by ticket
  bool stopped_ = false;
};

}  // namespace chronik::host
