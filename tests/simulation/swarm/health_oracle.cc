// SPDX-License-Identifier: Apache-2.0
#include "tests/simulation/swarm/health_oracle.h"

namespace chronik::sim::swarm {

// A repair reaches health before it reaches every client, so one healthy answer proves nothing.
void HealthOracle::Note(GroupId group, const std::string& operation, bool succeeded) {
  constexpr std::chrono::seconds kGapMax{7};  // between two attempts of the same outage
  constexpr std::chrono::seconds kInquiriesAfter{10};
  constexpr int kHealthyAnswersMax = 3;
  if (succeeded) return void(outages_.erase({group, operation}));
  const Instant now = cluster_.scheduler().Now();
  std::shared_ptr<Outage>& outage = outages_[{group, operation}];
  if (!outage || now - outage->latest > kGapMax)
    outage = std::make_shared<Outage>(Outage{now, now, now + kInquiriesAfter});
  outage->latest = now;
  if (now < outage->next_inquiry) return;
  outage->next_inquiry = now + std::chrono::seconds(1);
  for (size_t slot = 0; slot < cluster_.size(); ++slot) {
    if (now - outage->since >= kOutageMax && outage->healthy_in_a_row[slot] > kHealthyAnswersMax)
      cluster_.Violate("health: broker " + std::to_string(slot + 1) + " is healthy, but clients cannot " + operation +
                       " group " + std::to_string(group.value));
    Inquire(caller_, slot, brokers::Question::kHealth, [outage, slot](const brokers::Reasons* reasons) {
      int& count = outage->healthy_in_a_row[slot];
      count = reasons != nullptr && reasons->empty() ? count + 1 : 0;
    });
  }
}

}  // namespace chronik::sim::swarm
