// SPDX-License-Identifier: Apache-2.0
// Goal: the rows of the kernel and of all features are sound together, and the digests of shared settings stay as
// released, because the nodes of a rolling upgrade compare them.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <set>

#include "kernel/config/loader.h"
#include "kernel/config/scope.h"

namespace chronik::config {
namespace {

// A new setting with the cluster's scope adds a line. No line may change.
const std::map<std::string, uint32_t> kReleasedDigests = {
    {"archive.delete_delay", 0x0b7a2d0b},
    {"archive.keep_deleted", 0xfbfb7864},
    {"archive.max_delay", 0xe6a342f2},
    {"balancer.dead_node_timeout", 0xe6a342f2},
    {"balancer.delay", 0xc0644e00},
    {"balancer.disk_high_percent", 0x1cd8ef58},
    {"balancer.max_moves", 0xb4cf537f},
    {"balancer.mode", 0x94668d96},
    {"balancer.traffic_floor", 0xfca90913},
    {"balancer.traffic_window", 0x0b7a2d0b},
    {"broker.auto_create_topics", 0x09087e7d},
    {"broker.default_partitions", 0x90f599e3},
    {"broker.delete_topics", 0x09087e7d},
    {"broker.fetch_from_followers", 0x070d3382},
    {"broker.listeners", 0xec744651},
    {"broker.log_retention_bytes", 0x8c5e6471},
    {"broker.log_retention_ms", 0xf44f8645},
    {"broker.message_max_bytes", 0x4616c5d6},
    {"broker.producer_id_expiration", 0x7ce8a01e},
    {"cluster.datacenters.max_round_trip", 0xe1e3ac9f},
    {"cluster.datacenters.replication_mode", 0xdd916b47},
    {"cluster.min_insync_replicas", 0x83a56a17},
    {"cluster.raise_two_replicas", 0x070d3382},
    {"cluster.replication_factor", 0x71cee914},
    {"groups.consumer_assignment_interval", 0xfbfb7864},
    {"groups.consumer_assignor", 0x88468dbb},
    {"groups.consumer_heartbeat_interval", 0xc0644e00},
    {"groups.consumer_max_size", 0x36e3b507},
    {"groups.consumer_protocol", 0x09087e7d},
    {"groups.consumer_session_timeout", 0x8bdabab2},
    {"groups.initial_rebalance_delay", 0x11d5b817},
    {"groups.max_offset_metadata_bytes", 0x4458be09},
    {"groups.max_session_timeout", 0x625b5717},
    {"groups.max_size", 0x36e3b507},
    {"groups.migration_policy", 0x4922ee61},
    {"groups.min_session_timeout", 0x2a4a8e73},
    {"groups.offsets_retention", 0x2a7466e4},
    {"groups.offsets_topic_partitions", 0xdce4d54b},
    {"plugins.authenticator.plugin", 0x68295a17},
    {"plugins.authorizer.plugin", 0x68295a17},
    {"plugins.snapshot_sink.directory", 0x5c257ebe},
    {"plugins.snapshot_sink.listen", 0x5c257ebe},
    {"plugins.snapshot_sink.plugin", 0x26762a4b},
    {"plugins.snapshot_sink.tls", 0x5c257ebe},
    {"plugins.topic_policy.directory", 0x5c257ebe},
    {"plugins.topic_policy.listen", 0x5c257ebe},
    {"plugins.topic_policy.plugin", 0x26762a4b},
    {"plugins.topic_policy.role_session_name", 0x5c257ebe},
    {"plugins.topic_policy.tls", 0x5c257ebe},
    {"plugins.transport.plugin", 0xc164104e},
    {"plugins.transport.tls", 0x5c257ebe},
    {"queues.assignment_interval_ms", 0x629e1ae0},
    {"queues.delivery_count_limit", 0x576f0efc},
    {"queues.heartbeat_interval_ms", 0x310aa896},
    {"queues.max_group_size", 0x4a289965},
    {"queues.partition_max_record_locks", 0x280a105c},
    {"queues.record_lock_duration_ms", 0x46c16a5f},
    {"queues.session_timeout_ms", 0x48d0ff50},
    {"raft.election_timeout_ms", 0x4a289965},
    {"raft.heartbeat_interval_ms", 0x246eeca8},
    {"security.allow_everyone_if_no_acl_found", 0x070d3382},
    {"security.authentication_max_bytes", 0x6563220b},
    {"security.authentication_timeout", 0x1622179d},
    {"security.authorization", 0x070d3382},
    {"security.max_metadata_age", 0x2dbd21f9},
    {"security.max_session_lifetime", 0xfbfb7864},
    {"security.oauth.audience", 0x00000000},
    {"security.oauth.audience_claim", 0xedb2773e},
    {"security.oauth.clock_skew", 0xa945341c},
    {"security.oauth.groups_claim", 0x68295a17},
    {"security.oauth.groups_required", 0x070d3382},
    {"security.oauth.issuer", 0x68295a17},
    {"security.oauth.jwks_url", 0x68295a17},
    {"security.oauth.principal_claim", 0xd27eb4b0},
    {"security.oauth.refresh_interval", 0x0b7a2d0b},
    {"security.principal_mapping_rules", 0x92863cfa},
    {"security.sasl_mechanisms", 0x00000000},
    {"security.super_users", 0x00000000},
    {"streams.acceptable_recovery_lag", 0x36e3b507},
    {"streams.assignment_interval", 0x5ebaea1a},
    {"streams.enabled", 0x09087e7d},
    {"streams.heartbeat_interval", 0xc0644e00},
    {"streams.initial_rebalance_delay", 0x11d5b817},
    {"streams.max_group_size", 0x36e3b507},
    {"streams.rack_tags", 0x00000000},
    {"streams.session_timeout", 0x8bdabab2},
    {"streams.standby_replicas", 0x629e1ae0},
    {"streams.task_offset_interval", 0x95a48911},
    {"topic_defaults.cleanup_policy", 0x20394765},
    {"topic_defaults.compression_gzip_level", 0x8c5e6471},
    {"topic_defaults.compression_lz4_level", 0x1a2cc12c},
    {"topic_defaults.compression_type", 0x2de13222},
    {"topic_defaults.compression_zstd_level", 0x71cee914},
    {"topic_defaults.delete_retention_ms", 0x2f0e827d},
    {"topic_defaults.local_retention_bytes", 0x9f0e9785},
    {"topic_defaults.local_retention_ms", 0x9f0e9785},
    {"topic_defaults.max_compaction_lag_ms", 0x6623879b},
    {"topic_defaults.max_decompressed_message_bytes", 0x8bd6152c},
    {"topic_defaults.message_timestamp_after_max_ms", 0xc53a7bb7},
    {"topic_defaults.message_timestamp_before_max_ms", 0x6623879b},
    {"topic_defaults.message_timestamp_type", 0x586e6d6b},
    {"topic_defaults.min_cleanable_dirty_ratio", 0x7fc009c1},
    {"topic_defaults.min_compaction_lag_ms", 0x629e1ae0},
    {"topic_defaults.segment_bytes", 0x2330adac},
    {"topic_defaults.segment_index_bytes", 0x2fd0c240},
    {"topic_defaults.segment_ms", 0xf44f8645},
    {"transactions.id_expiration", 0x2a7466e4},
    {"transactions.max_timeout", 0xe6a342f2},
    {"transactions.state_topic_partitions", 0xdce4d54b},
    {"transactions.timeout_check_interval", 0x1622179d},
};

// One option for each rule by which a plugin's key gets its scope.
std::vector<OptionSpec> VendorsOptions(const std::string& kind) {
  const std::map<std::string, std::string> types = {
      {"listen", "string"},  {"tls", "string"},       {"role_session_name", "string"},
      {"directory", "path"}, {"tls_ca_file", "path"}, {"token", "secret"},
      {"retries", "int"}};
  std::vector<OptionSpec> options;
  options.reserve(types.size());
  for (const auto& [key, type] : types) options.push_back(*MakePluginOption(kind, key, type, "1", "", "Doc."));
  return options;
}

TEST(ProgramSchema, TheDigestsOfSharedSettingsStayAsReleased) {
  Inputs inputs;
  inputs.files.push_back({"c.toml", R"(
cluster.raise_two_replicas = false
plugins.snapshot_sink.plugin = "vendor"
plugins.topic_policy.plugin = "vendor"
plugins.client_metrics.plugin = "vendor"
validators.v.plugin = "vendor"
)"});
  Loader loader(std::move(inputs), ProgramSchema());
  ASSERT_TRUE(loader.schema().AddPluginOptions("transport", "transport_tcp", VendorsOptions("transport")).ok());
  for (const char* kind : {"snapshot_sink", "topic_policy", "client_metrics", "validator"})
    ASSERT_TRUE(loader.schema().AddPluginOptions(kind, "vendor", VendorsOptions(kind)).ok());
  const Result<Config> config = loader.Finish();
  ASSERT_TRUE(config.ok()) << config.error();
  EXPECT_THAT(DigestsOfClusterSettings(*config), testing::ContainerEq(kReleasedDigests));
}

TEST(ProgramSchema, EachRowIsDocumentedAndNoNameIsUsedTwice) {
  std::set<std::string> names;
  for (const OptionSpec& spec : ProgramSchema().options()) {
    SCOPED_TRACE(spec.name());
    EXPECT_FALSE(spec.doc.empty());
    EXPECT_TRUE(names.insert(spec.variable()).second);
    for (const std::string& theirs : spec.kafka_names) EXPECT_TRUE(names.insert(theirs).second) << theirs;
  }
}

}  // namespace
}  // namespace chronik::config
