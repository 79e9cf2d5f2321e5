// SPDX-License-Identifier: Apache-2.0
#include "features/links/copier.h"

#include <algorithm>
#include <format>
#include <set>
#include <utility>

#include "features/links/exchange.h"
#include "kernel/archive/purged_topic.h"
#include "kernel/base/gather.h"
#include "kernel/base/invariant.h"
#include "kernel/base/printable.h"
#include "kernel/metadata/deletion_guard.h"
#include "kernel/partition/linked_log.h"

namespace chronik::link {
namespace {

constexpr std::chrono::milliseconds kSourceWait{400};
constexpr std::chrono::milliseconds kCommitPatience{500};  // after this, a session goes on without a slow partition
constexpr std::chrono::milliseconds kCopyRetry{200};
constexpr std::chrono::seconds kStuckRetry{2};
constexpr size_t kLanesMax = 256;
constexpr size_t kSeedReadsMax = 4;
constexpr uint64_t kBeforeSeedBytes = 32 << 10;
constexpr std::chrono::seconds kSeedPatience{8};

// SettingsOf has no retention for a copy.
KeepRules KeepRulesOf(const metadata::Link& link, const metadata::Topic& topic) {
  metadata::ConfigMap configs = topic.configs;
  std::erase_if(configs, [](const auto& config) { return metadata::IsLinkConfig(config.first); });
  return {link.releases, metadata::SettingsOf(configs, {.retention_ms = -1}).retention_ms,
          !CheckUnprotected(topic).ok()};
}

Result<LocalLog> LogOf(const partition::ShardState& shard, GroupId group) {
  const partition::Partition* const local = shard.Find(group);
  if (local == nullptr) return Error{ErrorCode::kNotLeader, "the partition is not open on its leader"};
  return partition::DescribeLinked(local->context());
}

struct Stepped {
  Copy copy;
  Status status;
};

// Runs on the partition's shard. Without a fetch it reads the log, and seals it if that is due.
void StepOnShard(const partition::ShardState& shard, GroupId group, Copy copy, const std::optional<Fetched>& fetched,
                 bool may_seal, Callback<Stepped> done) {
  const auto before = LogOf(shard, group);
  if (!before.ok()) return done({copy, before.error()});
  Result<std::vector<Entry>> entries = std::vector<Entry>();
  if (fetched) entries = copy.OnFetched(*before, *fetched, shard.executor.WallNow());
  const Status fits = StatusOf(entries);
  if (!fits.ok()) entries = copy.OnRefused(fits.error());
  auto finish = AnswerOn<Status>(shard.executor,
                                 [&shard, group, copy, fits, done = std::move(done)](const Status& appended) mutable {
                                   const auto after = LogOf(shard, group);
                                   if (after.ok()) copy.OnLog(*after, shard.executor.WallNow());
                                   if (!fits.ok()) return done({copy, fits});
                                   done({copy, appended.ok() ? StatusOf(after) : appended});
                                 });
  partition::PartitionContext& partition = shard.Find(group)->context();
  fetched || !may_seal ? partition::AppendLinked(partition, *std::move(entries), std::move(finish))
                       : partition::SealIfDue(partition, std::move(finish), true);
}

}  // namespace

void Copier::Tick(const metadata::Link& link, const std::vector<metadata::TopicPtr>& topics, const Seeds& seeds,
                  uint64_t bytes_max) {
  const Instant now = context_.executor.Now();
  if (link_.bytes_per_second != link.bytes_per_second) {
    timer_.Cancel();
    paid_until_ = now;
  }
  const bool released = std::exchange(link_, link).releases != link.releases;
  bytes_max_ = bytes_max;
  for (auto& [group, slot] : slots_) slot.wanted = false;
  for (const metadata::TopicPtr& topic : topics) {
    const metadata::LinkPhase phase = metadata::TopicLinkOf(topic->configs).phase;
    for (size_t i = 0; i < topic->partitions.size() && IsReadOnly(phase); ++i) {
      const GroupId group = topic->partitions[i].group;
      if (context_.state().leader(group).leader != context_.self()) continue;
      Slot& slot = slots_[group];
      const bool sealed = slot.copy && slot.copy->log().sealed();
      const bool waits = IsCopied(phase) && (!link.copies() || (timer_.pending() && slot.problem.empty()));
      if (!slot.topic || sealed || waits) slot.sound_at = now;
      if (!slot.topic && seeds.contains(group)) slot.seed = seeds.at(group);
      if (released || slot.topic != topic) slot.keep_rules = KeepRulesOf(link, *topic);
      slot.topic = topic;
      slot.partition = static_cast<int32_t>(i);
      slot.wanted = true;
      slot.interrupted |= !link.copies();
      if (!IsCopied(phase)) slot.seed_lacks = Offset(-1);
      // A seal does not wait for a fetch, which may hang, but for the records that this node has itself.
      if (!slot.appending && !sealed && (!slot.copy || (!IsCopied(phase) && !IsSeeding(slot))))
        Step(group, std::nullopt, [](bool) {});
    }
  }
  std::erase_if(slots_,
                [](const auto& one) { return !one.second.wanted && !one.second.fetching && !one.second.appending; });
  std::set<Route> used;
  for (const auto& [group, slot] : slots_) used.insert(slot.route);
  std::erase_if(lanes_,
                [&](const auto& lane) { return !lane.second.busy && !(link.copies() && used.contains(lane.first)); });
  FetchAll();
}

bool Copier::IsDue(const Slot& slot) const {
  return slot.wanted && !slot.fetching && !slot.appending && slot.copy && !slot.copy->log().sealed() &&
         slot.rests_until <= context_.executor.Now();
}

void Copier::FetchAll() {
  if (appending_bytes_ > bytes_max_ / 2) return;
  for (auto& [group, slot] : slots_) {
    if (!slot.seed || !IsSeeding(slot) || !IsDue(slot)) continue;
    if (slot.problem.empty()) slot.sound_at = context_.executor.Now();  // it may wait long for its turn
    if (seed_reads_ < kSeedReadsMax) ReadFromSeed(group, *slot.seed);
  }
  if (!link_.copies() || timer_.pending()) return;
  std::map<Route, std::vector<GroupId>> due;
  for (const auto& [group, slot] : slots_) {
    if ((lanes_.size() < kLanesMax || lanes_.contains(slot.route)) && !lanes_[slot.route].busy && IsDue(slot) &&
        !IsSeeding(slot))
      due[slot.route].push_back(group);
  }
  // The plugin's response and the kernel's copy of it exist at the same time.
  uint64_t bytes = bytes_max_ / 2;
  if (link_.bytes_per_second > 0) bytes = std::min(bytes, static_cast<uint64_t>(link_.bytes_per_second) / 2);
  for (auto& [route, groups] : due) Fetch(route, std::move(groups), bytes / lanes_.size() + 1);
}

// After a lost connection, the confirmations of idle partitions could use up the link's rate until the next loss. So
// every other fetch leaves them out, as long as a partition has new records.
void Copier::DeferConfirmations(Lane& lane, std::vector<GroupId>& groups) const {
  const auto is_busy = [this](GroupId group) {
    const std::optional<Copy>& copy = slots_.at(group).copy;
    return copy && copy->source_ahead();
  };
  lane.has_deferred = !lane.has_deferred && std::ranges::any_of(groups, is_busy);
  if (!lane.has_deferred) return;
  std::erase_if(groups, [&](GroupId group) {
    const Slot& slot = slots_.at(group);
    return !is_busy(group) && slot.copy && (slot.interrupted || !slot.copy->confirmed());
  });
}

// The source fills a response from the front, so the partitions that have waited longest come first.
void Copier::Fetch(Route route, std::vector<GroupId> groups, uint64_t max_bytes) {
  Lane& lane = lanes_.at(route);
  DeferConfirmations(lane, groups);
  std::ranges::stable_sort(groups, {}, [this](GroupId group) { return slots_.at(group).served_at; });
  const WallTime now = context_.executor.WallNow();
  FetchRequest request{route, static_cast<uint32_t>(max_bytes), kSourceWait};
  for (const GroupId group : groups) {
    Slot& slot = slots_.at(group);
    slot.fetching = true;
    if (std::exchange(slot.interrupted, false)) slot.copy->OnInterruption();
    const bool awaits_seed = slot.seed && !slot.copy->has_begun();
    Position& position =
        request.positions.emplace_back(awaits_seed ? slot.copy->AskForRange(now) : slot.copy->Next(now));
    position.topic = slot.topic->name;
    position.source_id = metadata::TopicLinkOf(slot.topic->configs).source_id;
    position.partition = slot.partition;
    // The seed may begin soon, and the rest of a large response would then be sent in vain.
    if (slot.seed && position.offset == slot.seed_lacks)
      position.max_bytes =
          static_cast<uint32_t>(std::min<uint64_t>(position.max_bytes, kBeforeSeedBytes + slot.fetched_bytes / 8));
  }
  CHRONIK_CHECK(!lane.busy) << "a session takes one call at a time";
  if (!lane.session) lane.session = open_source_(link_);
  lane.busy = true;
  lane.session->Fetch(std::move(request),
                      Guard([this, route, groups = std::move(groups)](std::vector<Fetched> fetched) {
                        OnFetched(route, groups, std::move(fetched));
                      }));
}

void Copier::OnFetched(Route route, const std::vector<GroupId>& groups, std::vector<Fetched> fetched) {
  const Instant now = context_.executor.Now();
  CHRONIK_CHECK(fetched.size() == groups.size()) << "a session owes one response for each position";
  const auto committed =
      std::make_shared<Gather<bool>>(groups.size() + 1, Guard([this, route](const std::vector<bool>&) {
                                       lanes_.at(route).busy = false;
                                       FetchAll();
                                     }));
  committed->SetDeadline(context_.executor, kCommitPatience);
  // A lost connection also concerns the partitions that were not in this fetch.
  if (route != kNoRoute &&
      std::ranges::all_of(fetched, [](const Fetched& one) { return one.error && !one.throttled; })) {
    for (auto& [group, slot] : slots_) slot.interrupted |= slot.route == route;
  }
  size_t bytes = 0;
  for (size_t i = 0; i < groups.size(); ++i) {
    fetched[i].comes_first = bytes == 0;
    Slot& slot = slots_.at(groups[i]);
    slot.fetching = false;
    slot.route = fetched[i].route;
    bytes += fetched[i].batches.size();
    slot.fetched_bytes += fetched[i].batches.size();
    const std::optional<Error>& error = fetched[i].error;
    if (fetched[i].throttled && slot.problem.empty()) slot.sound_at = now;
    if (error && !fetched[i].throttled && (route != kNoRoute || slot.route == route)) Fail(slot, *error);
    const bool usable = (!error || error->code == ErrorCode::kOffsetOutOfRange) && !slot.appending && link_.copies();
    usable ? Step(groups[i], std::move(fetched[i]), committed->Slot(i)) : committed->Put(i, false);
  }
  if (link_.bytes_per_second > 0 && bytes > 0) {
    const std::chrono::duration<double> cost(static_cast<double>(bytes) / static_cast<double>(link_.bytes_per_second));
    paid_until_ = std::max(paid_until_, now) + std::chrono::duration_cast<Duration>(cost);
    timer_.Start(paid_until_ - now, [this] { FetchAll(); });
  }
  committed->Put(groups.size(), true);
}

void Copier::Step(GroupId group, std::optional<Fetched> fetched, Callback<bool> done) {
  Slot& slot = slots_.at(group);
  const size_t bytes = fetched ? fetched->batches.size() : 0;
  CHRONIK_CHECK(!slot.appending) << "two steps append to one copy";
  slot.appending = true;
  appending_bytes_ += bytes;
  auto finish = Guard([this, &slot, bytes, done = std::move(done)](const Stepped& stepped) mutable {
    slot.appending = false;
    appending_bytes_ -= bytes;
    if (slot.copy && slot.copy->log().end < stepped.copy.log().end) slot.served_at = context_.executor.Now();
    if (slot.copy || stepped.status.ok()) slot.copy = stepped.copy;
    if (!stepped.status.ok()) {
      Fail(slot, stepped.status.error());
    } else if (stepped.copy.confirming() && !stepped.copy.confirmed()) {
      slot.sound_at = context_.executor.Now();  // the source answers, and the last batch waits for its turn
      slot.problem.clear();
    } else if (slot.problem.empty() || !stepped.copy.confirming()) {
      slot.problem.clear();
      slot.stepped_at = slot.sound_at = context_.executor.Now();
    }
    done(true);
  });
  const partition::ShardState& shard = context_.shards.of(group);
  Copy copy = slot.copy.value_or(Copy());
  const bool may_seal = !slot.seed || slot.copy.has_value();
  slot.keep_rules.lost_seed = slot.lost_seed;
  // Kafka Streams deletes records as soon as it has processed them, so no group needs those.
  slot.keep_rules.counts_missed = context_.state().image->cluster_version() >= metadata::kMissedRecordsVersion &&
                                  !archive::IsPurgedByItsReader(slot.topic->name);
  copy.SetKeepRules(slot.keep_rules);
  CallOn<Stepped>(shard.executor, context_.executor, std::move(finish),
                  [&shard, group, copy, may_seal, fetched = std::move(fetched)](auto answer) {
                    StepOnShard(shard, group, copy, fetched, may_seal, std::move(answer));
                  });
}

bool Copier::IsSeeding(const Slot& slot) {
  if (!slot.seed || !slot.copy || slot.copy->log().state.value_or(CopyState()).cut) return false;
  if (!slot.copy->has_begun() && IsCopied(metadata::TopicLinkOf(slot.topic->configs).phase)) return false;
  return slot.copy->log().end < slot.seed->cut.end && slot.copy->next_offset() != slot.seed_lacks;
}

void Copier::ReadFromSeed(GroupId group, const Seed& seed) {
  Slot& slot = slots_.at(group);
  slot.fetching = true;
  ++seed_reads_;
  const Offset from = slot.copy->log().end;
  const Offset wanted = slot.copy->next_offset();
  const partition::ShardState& shard = context_.shards.of(seed.group);
  // A promotion no longer asks the source for what the seed lacks.
  const Offset latest = IsCopied(metadata::TopicLinkOf(slot.topic->configs).phase) ? wanted : Offset(INT64_MAX);
  auto read = [=, &shard, compared = slot.seed_matches](Callback<Result<Fetched>> answer) {
    if (compared) return ReadSeed(shard, seed, from, latest, std::move(answer));
    CompareSeed(shard, seed, [=, &shard, answer = std::move(answer)](const Result<bool>& matches) mutable {
      if (matches.ok() && *matches) return ReadSeed(shard, seed, from, latest, std::move(answer));
      answer(matches.ok() ? Error{ErrorCode::kPolicyViolation, "the seed has other records"} : matches.error());
    });
  };
  CallOn<Result<Fetched>>(
      shard.executor, context_.executor,
      Guard([this, group, wanted](const Result<Fetched>& seeded) { OnSeedRead(group, wanted, seeded); }),
      std::move(read));
}

void Copier::OnSeedRead(GroupId group, Offset wanted, const Result<Fetched>& read) {
  Slot& slot = slots_.at(group);
  CHRONIK_CHECK(slot.fetching && seed_reads_ > 0) << "no read of this seed is under way";
  slot.fetching = false;
  --seed_reads_;
  if (read.ok()) {
    slot.seed_matches = true;
    slot.interrupted = false;
    if (!slot.appending) Step(group, *read, [this](bool) { FetchAll(); });
  } else if (read.error().code == ErrorCode::kOffsetOutOfRange) {
    slot.seed_lacks = wanted;
  } else if (read.error().code == ErrorCode::kPolicyViolation) {
    slot.seed.reset();
  } else {
    Fail(slot, read.error());
  }
  FetchAll();
}

void Copier::Fail(Slot& slot, const Error& error) const {
  const Instant now = context_.executor.Now();
  slot.problem = Printable(error.message);
  slot.interrupted = true;
  if (IsSeeding(slot) && now - slot.sound_at >= kSeedPatience) {
    slot.seed.reset();
    slot.lost_seed = true;
  }
  slot.rests_until = now + (now - slot.sound_at < kStuckAfter ? kCopyRetry : kStuckRetry);
}

void Copier::Report(Reports& reports) const {
  for (const auto& [group, slot] : slots_) {
    if (!slot.wanted) continue;
    CopyReport& report = reports.copies[group];
    if (slot.copy) report = slot.copy->Report(context_.executor.WallNow());
    const Duration silence = context_.executor.Now() - slot.sound_at;
    if (!report.sealed) report.problem = slot.problem;
    if (report.problem.empty() && silence >= kStuckAfter)
      report.problem = slot.fetching ? "the source does not respond" : "records are not committed here";
    report.stuck = silence >= kStuckAfter;
    const bool compared = slot.copy && slot.copy->confirmed() && !slot.interrupted && report.problem.empty();
    if (!compared && !report.sealed) report.lag = -1;
    // A throttled fetch counts as sound, but says nothing of the source's end.
    const Duration age = context_.executor.Now() - slot.stepped_at;
    report.drained &= report.lag >= 0 && !slot.appending && age < Copy::kQuietTime;
  }
}

std::vector<std::string> Copier::Stuck() const {
  Reports reports;
  Report(reports);
  std::vector<std::string> lines;
  for (const auto& [group, report] : reports.copies) {
    const Slot& slot = slots_.at(group);
    if (report.stuck) lines.push_back(std::format("{}-{}: {}", slot.topic->name, slot.partition, report.problem));
  }
  return lines;
}

}  // namespace chronik::link
