// SPDX-License-Identifier: Apache-2.0
// Accounts for the responses of one shard that wait for a full socket and can be rebuilt (ResponseSource). When they
// exceed the limit, those that have waited longest are released.
#pragma once

#include <cstdint>
#include <list>

namespace chronik::server {

class ResponseMemory {
 public:
  class Holder {
   public:
    virtual ~Holder() = default;
    // The holder's entry has been removed, and it must free its response.
    virtual void OnEvicted() = 0;
  };
  struct Entry {
    Holder* holder;
    uint64_t bytes;
  };
  using Ticket = std::list<Entry>::iterator;

  // Evicts others until `bytes` fit into `limit`. The newest response is always kept, even if it is larger.
  Ticket Add(Holder& holder, uint64_t bytes, uint64_t limit) {
    while (!entries_.empty() && bytes_ + bytes > limit) {
      Holder* const oldest = entries_.front().holder;
      Remove(entries_.begin());
      oldest->OnEvicted();
    }
    bytes_ += bytes;
    return entries_.insert(entries_.end(), {&holder, bytes});
  }

  uint64_t bytes() const { return bytes_; }

  void Remove(Ticket ticket) {
    bytes_ -= ticket->bytes;
    entries_.erase(ticket);
  }

 private:
  std::list<Entry> entries_;  // oldest first
  uint64_t bytes_ = 0;
};

}  // namespace chronik::server
