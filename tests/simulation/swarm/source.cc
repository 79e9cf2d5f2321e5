// SPDX-License-Identifier: Apache-2.0
#include "tests/simulation/swarm/source.h"

#include <algorithm>
#include <chrono>
#include <string>
#include <string_view>
#include <utility>

#include "features/links/pure/batches.h"
#include "kernel/records/assign.h"
#include "kernel/records/builder.h"
#include "kernel/records/control.h"

namespace chronik::sim::swarm {
namespace {

using namespace std::chrono_literals;

class SourceSession final : public link::Session {
 public:
  SourceSession(const Source& source, Random& random, Executor& home)
      : source_(source), random_(random), home_(home), restores_(source.restores) {}

  void Fetch(link::FetchRequest request, Callback<std::vector<link::Fetched>> done) override {
    std::vector<link::Fetched> fetched = source_.Fetch(request);
    if (random_.OneIn(20))
      fetched.assign(fetched.size(),
                     {.error = Error{ErrorCode::kPlugin, "throttled"}, .route = request.route, .throttled = true});
    if (std::exchange(restores_, source_.restores) != source_.restores)
      fetched.assign(fetched.size(), {Error{ErrorCode::kPlugin, "the connection is lost"}});
    const bool idle =
        std::ranges::all_of(fetched, [](const link::Fetched& one) { return !one.error && one.batches.empty(); });
    Respond(idle ? request.max_wait : 0ms, std::move(fetched), std::move(done));
  }
  void Describe(Callback<Result<link::Catalog>> done) override {
    Respond(0ms, Result(source_.Describe()), std::move(done));
  }

 private:
  // The response is out of date by the time it arrives.
  template <class T>
  void Respond(Duration wait, T value, Callback<T> done) {
    home_.Schedule(wait + random_.Between(1ms, random_.OneIn(20) ? 900ms : 20ms),
                   [value = std::move(value), done = std::move(done)]() mutable { done(std::move(value)); });
  }

  const Source& source_;
  Random& random_;
  Executor& home_;
  int restores_;
};

void AddToSource(SourceLog& log, Bytes batch) {
  records::AssignOffsets({batch.unsafe_mutable_data(), batch.size()}, log.end, log.epoch);
  log.end = records::BatchView::Parse(batch)->next_offset();
  log.batches[log.end - 1] = std::move(batch);
}

bool Diverges(const SourceLog& log, const link::Position& at) {
  const auto next = log.batches.lower_bound(at.offset);
  return at.offset > log.end ||
         (at.epoch >= 0 && next != log.batches.begin() &&
          records::BatchView::Parse(std::prev(next)->second)->partition_leader_epoch() > at.epoch);
}

}  // namespace

std::unique_ptr<link::Session> Source::Open(Executor& home) {
  return std::make_unique<SourceSession>(*this, scheduler_.random(), home);
}

link::Catalog Source::Describe() const {
  link::Catalog catalog;
  catalog.cluster_id = "source";
  catalog.topics[kLinkedTopic] = {"id", static_cast<int32_t>(logs.size()), {{"retention.ms", {"-1"}}}};
  for (size_t i = 0; i < logs.size(); ++i) catalog.groups[kLinkedGroup][{kLinkedTopic, i}] = {logs[i].committed, ""};
  for (const auto& [group, offset] : teams) catalog.groups[group][{kLinkedTopic, 0}] = {offset, ""};
  if (!returning.origin.empty())
    catalog.topics[kReturningTopic] = {"other id", 1, {{"retention.ms", {"-1"}}}, returning.origin};
  return catalog;
}

std::vector<link::Fetched> Source::Fetch(const link::FetchRequest& request) const {
  Random& random = scheduler_.random();
  std::vector<link::Fetched> all;
  for (const link::Position& at : request.positions) {
    const SourceLog& log = at.topic == kReturningTopic ? returning.log : logs.at(static_cast<size_t>(at.partition));
    link::Fetched& out = all.emplace_back(link::Fetched{{}, log.leader, log.start, log.end});
    if (request.route != log.leader) out.error = Error{ErrorCode::kPlugin, "another leader"};
    if (at.offset >= log.start && Diverges(log, at)) out.error = Error{ErrorCode::kOffsetOutOfRange, "truncated"};
    if (out.error || at.offset < log.start) continue;
    if (at.topic == kReturningTopic) returning.lowest_fetched = std::min(returning.lowest_fetched, at.offset);
    std::string bytes;
    for (auto batch = log.batches.lower_bound(at.offset); batch != log.batches.end(); ++batch) {
      const bool cut = !bytes.empty() && random.OneIn(10);
      bytes += batch->second.text().substr(0, cut ? random.Below(batch->second.size()) : std::string::npos);
      if (cut) break;
    }
    if (!bytes.empty() && random.OneIn(30)) bytes[records::kRecordCountAt] ^= 1;
    out.batches = Bytes::Copy(std::string_view(bytes));
  }
  return all;
}

void Source::Write(SourceLog& log, ProducerId producer, bool transactional) {
  Random& random = scheduler_.random();
  records::BatchBuilder batch(
      {.transactional = transactional, .producer_id = producer, .producer_epoch = 0, .base_sequence = 0});
  for (int i = 0; i < 2; ++i) batch.Add(WallTime(1s), std::nullopt, AsBytes(std::to_string(random.Next())));
  AddToSource(log, batch.Build());
  if (transactional) log.open[producer].push_back(log.end - 1);
}

void Source::EndTransaction(SourceLog& log) {
  const auto ended = log.open.extract(log.open.begin());
  const bool commit = scheduler_.random().OneIn(2);
  if (!commit) log.aborted.insert(ended.mapped().begin(), ended.mapped().end());
  AddToSource(log, records::BuildEndMarker(ended.key(), 0, {commit, 7}, WallTime(1s)));
}

void Source::EndTransactions() {
  for (SourceLog& log : logs) {
    while (!log.open.empty()) EndTransaction(log);
  }
}

void Source::Change() {
  Random& random = scheduler_.random();
  if (logs.size() == 1 && random.OneIn(50)) logs.emplace_back();
  SourceLog& log = logs[random.Below(logs.size())];
  const Offset recent = std::max(log.start, log.end - static_cast<int64_t>(random.Below(30)));
  switch (random.Below(24)) {
    case 0: log.start = recent; return;
    case 1: log.leader = ++log.epoch % 2; return;
    case 2:
    case 3: log.committed = recent; return;
    case 4: return AddToSource(log, records::BuildEmptyBatch(3));
    case 5: log.end = log.end + (random.OneIn(10) ? 5'000'000'000 : 5); break;
    default: break;
  }
  const ProducerId producer(static_cast<int64_t>(random.Below(3)));
  !log.open.empty() && random.OneIn(3) ? EndTransaction(log) : Write(log, producer, producer.value > 0);
}

void Source::Truncate(SourceLog& log) {
  log.end = records::BatchView::Parse(log.batches.extract(log.end - 1).mapped())->base_offset();
  scheduler_.random().OneIn(2) ? ++log.epoch : ++restores;
  for (int i = 0; i < 3; ++i) Write(log, ProducerId(0), false);
}

}  // namespace chronik::sim::swarm
