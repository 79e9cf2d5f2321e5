// SPDX-License-Identifier: Apache-2.0
// The clients that have lately pushed metrics to this node. Pure.
//
// It only limits the rate of pushes. A client that it does not know is admitted, so any node can serve any client, and
// a full table forgets the client that has been silent longest.
#pragma once

#include <list>
#include <map>
#include <string>

#include "features/telemetry/pure/subscriptions.h"
#include "kernel/base/clock.h"
#include "kernel/protocol/errors.h"

namespace chronik::telemetry {

class Instances {
 public:
  struct Push {
    std::string client;  // with its principal, so that no other user can use up its turn
    int32_t subscription_id = 0;
    bool terminating = false;
  };

  explicit Instances(size_t count_max) : count_max_(count_max) {}

  // Returns the error for the client, or kNone. `request` is what the client is subscribed to now.
  protocol::KafkaError Admit(const Push& push, const Request& request, Instant now);
  size_t size() const { return by_age_.size(); }

 private:
  struct Instance {
    Push last;
    Instant at;
  };

  const size_t count_max_;
  std::list<Instance> by_age_;  // the oldest first
  std::map<std::string, std::list<Instance>::iterator> by_client_;
};

}  // namespace chronik::telemetry
