// SPDX-License-Identifier: Apache-2.0
// Goal: broken calls are refused with an accepted prefix and change nothing; descriptor and struct sizes are honoured;
// the life cycle holds. Method: one broken operation behind a good one, then look at the log.
#include <cstring>

#include <gtest/gtest.h>

#include "sdk/conformance/log_store/instance.h"
#include "sdk/conformance/log_store/options.h"

namespace chronik_conformance {
namespace {

class Refused : public testing::Test {
 protected:
  Refused() {
    const Op op = AppendOp(log_, 1, 10, 20, 3);
    EXPECT_EQ(store_.Run(group_, op).status, CHR_OK);
    log_.Apply(op);
  }

  // A good append, then `bad`: one is accepted, and the log is as if `bad` had never been.
  void ExpectRefused(const Op& bad, const char* why, const Group* group) {
    const Op good = AppendOp(log_, 1, 20);
    const GroupOp ops[] = {{&group_, &good}, {group, &bad}};
    std::vector<uint64_t> tags;
    EXPECT_EQ(store_.TrySubmit(0, ops, &tags), CHR_E_INVALID) << why;
    log_.Apply(good);
    ASSERT_EQ(tags.size(), 1u) << why;
    EXPECT_EQ(store_.Wait(tags[0]).status, CHR_OK) << why;
    ExpectEqual(store_.ReadContents(group_), log_, why);
  }
  // A broken append, built on the log as it will be after the good one.
  Op Next() {
    ModelLog ahead = log_;
    ahead.Apply(AppendOp(log_, 1, 20));
    return AppendOp(ahead, 2, 10);
  }

  Instance store_;
  Group group_ = store_.Open(1);
  ModelLog log_;
};

TEST_F(Refused, AGapInTheIndexes) {
  Op op = Next();
  for (Entry& entry : op.entries) ++entry.index;
  ExpectRefused(op, "a gap behind the last entry", &group_);
  op = Next();
  ++op.entries[1].index;
  ExpectRefused(op, "a gap inside an append", &group_);
  op = Next();
  op.entries[1].index = op.entries[0].index;
  ExpectRefused(op, "an index twice", &group_);
}

TEST_F(Refused, ABrokenOffsetChain) {
  Op op = Next();
  ++op.entries[0].base_offset;
  ExpectRefused(op, "a base_offset that skips one", &group_);
  op = Next();
  --op.entries[1].base_offset;
  ExpectRefused(op, "a base_offset that goes back", &group_);
}

TEST_F(Refused, ADecreasingTerm) {
  Op op = Next();
  op.entries[0].term = 2;
  ExpectRefused(op, "a term older than the last", &group_);
  op = Next();
  op.entries[0].term = 9;
  op.entries[1].term = 8;
  ExpectRefused(op, "a term that decreases inside an append", &group_);
}

TEST_F(Refused, AnIndexBelowTheFirst) {
  Op prefix;
  prefix.opcode = CHR_LOG_TRUNCATE_PREFIX;
  prefix.index = 5;
  ASSERT_EQ(store_.Run(group_, prefix).status, CHR_OK);
  log_.Apply(prefix);
  Op op;
  op.entries.push_back({4, 3, log_.first_offset(), -1, 0, 0, "x"});
  ExpectRefused(op, "an append below the first index", &group_);
}

TEST_F(Refused, ATruncationBeyondTheEnd) {
  Op op;
  op.opcode = CHR_LOG_TRUNCATE_PREFIX;
  op.index = log_.last_index() + 3;  // the good append adds one
  ExpectRefused(op, "a prefix beyond last + 1", &group_);
}

TEST_F(Refused, WhatTheHeaderDoesNotKnow) {
  Op op;
  op.opcode = 99;
  ExpectRefused(op, "an unknown opcode", &group_);
  op = Next();
  ExpectRefused(op, "an append without a group", nullptr);
}

TEST_F(Refused, AnOversizeEntry) {
  const uint64_t max = store_.caps().max_entry_bytes;
  if (max > (64ull << 30)) GTEST_SKIP() << "max_entry_bytes is " << max << ": too large to exceed here";
  if (max > (16 << 20)) {
    // All buffers are the same bytes, so the entry takes no memory.
    static const std::string bytes(1 << 20, 'x');
    static chr_owner forever{[](chr_owner*) noexcept {}, [](chr_owner*) noexcept {}};
    std::vector<chr_buf> bufs(max / bytes.size() + 1, {bytes.data(), bytes.size(), &forever});
    bufs.back().size = max % bytes.size() + 1;
    const chr_log_entry entry{log_.last_index() + 1,
                              log_.last_term(),
                              log_.next_offset(),
                              -1,
                              1,
                              0,
                              static_cast<uint32_t>(bufs.size()),
                              0,
                              bufs.data()};
    const chr_log_op op{CHR_LOG_APPEND, 0, group_.raw, 0, &entry, 1, nullptr, 0, 0, 0, {}};
    size_t accepted = 0;
    EXPECT_EQ(store_.table().submit(store_.self(), group_.lane, &op, 1, &accepted), CHR_E_INVALID);
    EXPECT_EQ(accepted, 0u);
    return ExpectEqual(store_.ReadContents(group_), log_, "an entry above max_entry_bytes");
  }
  Op op = Next();
  op.entries.resize(1);
  op.entries[0].payload.resize(max + 1);
  ExpectRefused(op, "an entry above max_entry_bytes", &group_);
}

TEST(Contract, TheDescriptorIsComplete) {
  const chr_plugin& plugin = ThePlugin();
  EXPECT_EQ(plugin.abi_epoch, CHR_ABI_EPOCH);
  for (const char* text : {plugin.id, plugin.version, plugin.vendor, plugin.license, plugin.url, plugin.built_with}) {
    ASSERT_NE(text, nullptr);
  }
  EXPECT_NE(plugin.create, nullptr);
  EXPECT_NE(plugin.start, nullptr);
  EXPECT_NE(plugin.stop, nullptr);
  EXPECT_NE(plugin.destroy, nullptr);
  for (const chr_option& option : std::span(plugin.options, plugin.option_count)) {
    EXPECT_NE(option.doc, nullptr) << option.key;
    EXPECT_EQ(std::strspn(option.key, "abcdefghijklmnopqrstuvwxyz0123456789_"), std::strlen(option.key)) << option.key;
  }
}

TEST(Contract, RequiredSlotsAreThere) {
  Instance store;
  const chr_log_store& table = store.table();
  EXPECT_TRUE(table.caps && table.list_groups && table.open_group && table.close_group && table.destroy_group &&
              table.submit && table.bounds && table.terms && table.read && table.checkpoint && table.stats);
}

std::string BrokerFeatures(const Instance& store) {
  const bool rewrites = (store.caps().flags & CHR_LOG_CAP_REWRITE) != 0;
  const std::pair<bool, const char*> features[] = {
      {store.durable(), "records that survive a restart (CHR_LOG_CAP_DURABLE)"},
      {rewrites, "log compaction (rewrite)"},
      {rewrites, "the repair of damaged entries from other replicas (rewrite)"},
      {(store.caps().flags & CHR_LOG_CAP_GAPS) != 0, "compacted logs as small as their live keys (CHR_LOG_CAP_GAPS)"},
      {store.table().set_policy != nullptr, "a time limit for erasing deleted records (set_policy)"},
      {store.table().disk_bytes != nullptr, "partition sizes as they are on disk (disk_bytes)"},
      {store.table().locate != nullptr, "sending to consumers with sendfile (locate)"},
      {(store.caps().flags & CHR_LOG_CAP_HINTS) != 0, "hints on what to cache (CHR_LOG_CAP_HINTS)"},
      {(store.caps().flags & CHR_LOG_CAP_DEFER) != 0, "topics with durability=replicated (CHR_LOG_CAP_DEFER)"},
      {store.table().set_cluster_version != nullptr, "new formats that wait for an upgrade (set_cluster_version)"}};
  std::string text = "gets  replication, transactions, retention, the archive and tiering\n";
  for (const auto& [present, feature] : features) text += std::string(present ? "gets  " : "lacks ") + feature + "\n";
  return text + "takes batches of up to " + std::to_string(store.caps().max_entry_bytes) + " bytes, and " +
         std::to_string(store.caps().max_lanes) + " shards";
}

TEST(Contract, CapsMakeSense) {
  Instance store;
  RecordProperty("features", BrokerFeatures(store));  // for chronik-plugin-check
  std::puts(BrokerFeatures(store).c_str());
  const chr_log_caps& caps = store.caps();
  EXPECT_GE(caps.max_entry_bytes, 1u);
  EXPECT_GE(caps.max_inflight_bytes, 1u);
  EXPECT_GE(caps.max_checkpoint_bytes, 16u << 20) << "LS-15: without checkpoints no log is ever cut";
  EXPECT_GE(caps.max_groups, 1u);
  EXPECT_GE(caps.max_lanes, 1u);
}

// An older host's struct is shorter; the bytes behind it are not the plugin's.
TEST(Contract, OutputStructsAreNotOverrun) {
  Instance store;
  const Group group = store.Open(1);
  const auto untouched = [](const auto& whole, size_t from) {
    const auto* bytes = reinterpret_cast<const unsigned char*>(&whole);
    return std::all_of(bytes + from, bytes + sizeof(whole), [](unsigned char byte) { return byte == 0xAA; });
  };
  chr_log_bounds bounds;
  std::memset(static_cast<void*>(&bounds), 0xAA, sizeof(bounds));
  bounds.struct_size = offsetof(chr_log_bounds, prev_term);
  ASSERT_GE(store.table().bounds(store.self(), group.raw, &bounds), 0);
  EXPECT_EQ(bounds.first_index, 1u);
  EXPECT_TRUE(untouched(bounds, bounds.struct_size)) << "bounds";
  EXPECT_EQ(bounds.struct_size, offsetof(chr_log_bounds, prev_term));

  chr_log_caps caps;
  std::memset(static_cast<void*>(&caps), 0xAA, sizeof(caps));
  caps.struct_size = offsetof(chr_log_caps, max_checkpoint_bytes);
  ASSERT_GE(store.table().caps(store.self(), &caps), 0);
  EXPECT_EQ(caps.max_entry_bytes, store.caps().max_entry_bytes);
  EXPECT_TRUE(untouched(caps, caps.struct_size)) << "caps";

  chr_log_stats stats;
  std::memset(static_cast<void*>(&stats), 0xAA, sizeof(stats));
  stats.struct_size = offsetof(chr_log_stats, bytes_free);
  ASSERT_GE(store.table().stats(store.self(), &stats), 0);
  EXPECT_TRUE(untouched(stats, stats.struct_size)) << "stats";
}

TEST(Contract, CreateWithoutStartIsDestroyedCleanly) {
  const chr_plugin& plugin = ThePlugin();
  sdk::testing::FakeHost host(
      {.option_table = {plugin.options, plugin.option_count}, .options = Options().plugin_options});
  chr_error err{};
  err.struct_size = sizeof(err);
  for (int i = 0; i < 3; ++i) {
    void* self = nullptr;
    ASSERT_GE(plugin.create(host.raw(), CHR_LOG_STORE_1, &self, &err), 0) << err.message;
    plugin.destroy(self);
  }
  void* self = nullptr;
  EXPECT_LT(plugin.create(host.raw(), "org.example.unknown/1", &self, &err), 0);
  EXPECT_NE(err.message[0], '\0');
  EXPECT_EQ(host.live_buffers(), 0);
}

TEST(Contract, StopWithWorkInFlightCompletesEverything) {
  // However little time it is given: the timeout chooses between finishing and cancelling, nothing else.
  for (const int64_t timeout_ns : {int64_t{0}, int64_t{1}, int64_t{1'000'000}, int64_t{30'000'000'000}}) {
    Instance store;
    ModelLog log;
    const Group group = store.Open(1);
    std::vector<uint64_t> tags;
    for (int i = 0; i < 100; ++i) {
      const Op op = AppendOp(log, 1, 2000);
      tags.push_back(store.Submit(group, op));
      log.Apply(op);
    }
    store.Stop(std::chrono::nanoseconds(timeout_ns));  // fails the test if one has not completed by then
    for (const uint64_t tag : tags) {
      const chr_status status = store.Wait(tag).status;
      EXPECT_TRUE(status == CHR_OK || status == CHR_E_CANCELLED) << status;
    }
  }
}

TEST(Contract, ABarrierCompletesAfterEverythingBeforeIt) {
  Instance store;
  std::vector<Group> groups;
  std::vector<ModelLog> logs(5);
  for (uint64_t id = 1; id <= 5; ++id) groups.push_back(store.Open(id));
  for (int round = 0; round < 20; ++round) {
    std::vector<uint64_t> tags;
    for (size_t i = 0; i < groups.size(); ++i) {
      const Op op = AppendOp(logs[i], 2, 500);
      tags.push_back(store.Submit(groups[i], op));
      logs[i].Apply(op);
    }
    EXPECT_EQ(store.Barrier(0).status, CHR_OK);  // the checking host watches the order
    for (const uint64_t tag : tags) EXPECT_TRUE(store.IsComplete(tag));
  }
}

}  // namespace
}  // namespace chronik_conformance
