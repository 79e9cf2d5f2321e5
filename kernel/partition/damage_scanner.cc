// SPDX-License-Identifier: Apache-2.0
#include "kernel/partition/damage_scanner.h"

#include <algorithm>
#include <chrono>
#include <vector>

namespace chronik::partition {
namespace {

constexpr uint64_t kDamageScanBytes = 1 << 20;
constexpr std::chrono::milliseconds kDamageScanRetry{200};

}  // namespace

void DamageScanner::OnOpened(GroupId group, LogIndex first_damaged) {
  if (first_damaged == LogIndex{}) return;
  scans_[group] = {first_damaged};
  timer_.Start(Duration(0), [this] { ResumeAll(); });
}

void DamageScanner::Stop() {
  scans_.clear();
  timer_.Cancel();
}

void DamageScanner::ResumeAll() {
  std::erase_if(scans_, [this](const auto& scan) { return shard_.Find(scan.first) == nullptr; });
  for (const auto& [group, scan] : scans_) ReadNext(group);
  if (!scans_.empty()) timer_.Start(kDamageScanRetry, [this] { ResumeAll(); });
}

// A scan waits while the replica starts or repairs. What is not applied yet is read by the start itself.
void DamageScanner::ReadNext(GroupId group) {
  replica::Replica& replica = shard_.Find(group)->replica();
  Scan& scan = scans_.at(group);
  if (scan.reading || replica.closing() || replica.failed() || replica.raft() == nullptr || replica.damaged()) return;
  scan.reading = true;
  replica.ReadEntries(std::max(scan.next, replica.first_index()), kDamageScanBytes,
                      [this, group](const Result<std::vector<log::Entry>>& entries) {
                        const auto found = scans_.find(group);
                        if (found == scans_.end()) return;
                        found->second.reading = false;
                        if (!entries.ok()) return;
                        if (entries->empty()) return void(scans_.erase(found));
                        found->second.next = entries->back().meta.index + 1;
                        ReadNext(group);
                      });
}

}  // namespace chronik::partition
