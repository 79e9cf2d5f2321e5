// SPDX-License-Identifier: Apache-2.0
// A follower that is far behind takes archived entries from the sink, which spares its leader's disk and network.
//
// The leader sends an AppendRequest that names a chunk in place of the entries. The follower reads some of them, and
// steps the request as if they had come with it. Archived entries are committed, so they are the ones that the leader
// would have sent, and Raft sees nothing but a slow message. If the follower cannot read them, the leader serves.
#include <utility>

#include "kernel/base/log.h"
#include "kernel/replica/replica.h"

namespace chronik::replica {
namespace {

constexpr std::chrono::minutes kRetryArchiveAfter{1};

}  // namespace

bool Replica::ReferToArchive(const raft::Message& append) {
  const auto& request = std::get<raft::AppendRequest>(append.body);
  const auto known = referrals_.find(append.to);
  const bool unreadable = known != referrals_.end() && executor_.Now() < known->second.unreadable_until;
  if (unreadable || !ready_ || !MaySend(append)) return false;
  const LogIndex next = request.previous.index + 1;
  std::optional<ArchivedEntries> run = machine_.FindArchived(next);
  if (!run || raft_->TermAt(run->last.index) != run->last.term) {
    referrals_.erase(append.to);
    return false;
  }
  // Throttles protect the follower's disk, too. Only its progress tells how much it took.
  if (known != referrals_.end() && known->second.next != LogIndex{} && known->second.next < next)
    options_.recovery->Took(options_.group, append.to.node(), (next - known->second.next) * run->entry_bytes);
  referrals_[append.to] = {next, Instant::min()};
  Send(append.to, ArchivedAppend{append.term, request.previous, request.commit, std::move(run->location)});
  return true;
}

void Replica::OnArchiveUnreadable(ReplicaId from) {
  const auto known = referrals_.find(from);
  if (known == referrals_.end()) return;
  const Referral failed = std::exchange(known->second, {LogIndex{}, executor_.Now() + kRetryArchiveAfter});
  if (failed.next != LogIndex{}) machine_.OnArchiveUnreadable(failed.next);
}

void Replica::OnArchivedAppend(ReplicaId from, const ArchivedAppend& append) {
  if (std::exchange(reading_archive_, true)) return;  // the leader repeats itself while it waits
  machine_.ReadArchived(
      append.location, append.previous.index + 1, [this, from, append](Result<std::vector<log::Entry>> entries) {
        if (closing_) return;
        if (!entries.ok()) {
          reading_archive_ = false;
          CHRONIK_LOG(kWarn) << "group " << options_.group << ": catching up from node " << from
                             << ", because the archive cannot be read: " << entries.error().message;
          return Send(from, ArchiveUnreadable{});
        }
        const raft::AppendRequest request{append.previous, entries->front().meta.base_offset, {}, append.commit, {}};
        const ReplicaId self = options_.raft.self;
        Receive({from, self, RaftMessage{{from, self, append.term, request}, *std::move(entries)}});
        reading_archive_ = false;
      });
}

}  // namespace chronik::replica
