// SPDX-License-Identifier: Apache-2.0
#include "kernel/base/kafka_settings.h"

#include <algorithm>

namespace chronik {
namespace {

struct KafkaName {
  std::string_view theirs;
  std::string_view ours;  // empty: chronik needs no such setting
};

constexpr KafkaName kKafkaNames[] = {
    {"advertised.listeners", "broker.advertised_listener"},
    {"allow.everyone.if.no.acl.found", "security.allow_everyone_if_no_acl_found"},
    {"authorizer.class.name", "security.authorization"},
    {"auto.create.topics.enable", "broker.auto_create_topics"},
    {"auto.leader.rebalance.enable", "balancer.mode"},
    {"broker.id", "cluster.node_id"},
    {"broker.rack", "cluster.rack"},
    {"connections.max.idle.ms", "broker.connections_max_idle"},
    {"connections.max.reauth.ms", "security.max_session_lifetime"},
    {"controlled.shutdown.enable", "raft.advanced.enable_leadership_transfer"},
    {"controller.listener.names", ""},
    {"controller.quorum.bootstrap.servers", "cluster.peers.nodes"},
    {"controller.quorum.election.timeout.ms", "raft.election_timeout_ms"},
    {"controller.quorum.request.timeout.ms", "raft.rpc_timeout_ms"},
    {"controller.quorum.voters", "cluster.peers.nodes"},
    {"default.replication.factor", "cluster.replication_factor"},
    {"group.consumer.migration.policy", "groups.migration_policy"},
    {"group.coordinator.rebalance.protocols", "groups.consumer_protocol"},
    {"group.initial.rebalance.delay.ms", "groups.initial_rebalance_delay"},
    {"group.max.session.timeout.ms", "groups.max_session_timeout"},
    {"group.min.session.timeout.ms", "groups.min_session_timeout"},
    {"inter.broker.listener.name", "broker.rpc_listen"},
    {"leader.imbalance.check.interval.seconds", "balancer.delay"},
    {"listener.security.protocol.map", "the protocol of each of broker.listeners"},
    {"listeners", "broker.listen"},
    {"log.cleaner.backoff.ms", "broker.log_cleaner_backoff"},
    {"log.cleaner.dedupe.buffer.size", "broker.log_cleaner_dedupe_buffer_size"},
    {"log.dir", "broker.data_dir"},
    {"log.dirs", "broker.data_dir"},
    {"log.flush.interval.messages", ""},
    {"log.flush.interval.ms", ""},
    {"log.retention.bytes", "broker.log_retention_bytes"},
    {"log.retention.check.interval.ms", "broker.log_retention_check_interval"},
    {"log.retention.hours", "broker.log_retention_ms"},
    {"log.retention.minutes", "broker.log_retention_ms"},
    {"log.retention.ms", "broker.log_retention_ms"},
    {"log.segment.bytes", "the topic config segment.bytes"},
    {"max.connections", "broker.max_connections"},
    {"message.max.bytes", "broker.message_max_bytes"},
    {"min.insync.replicas", "cluster.min_insync_replicas"},
    {"node.id", "cluster.node_id"},
    {"num.io.threads", "broker.shards"},
    {"num.network.threads", "broker.shards"},
    {"num.partitions", "broker.default_partitions"},
    {"offsets.retention.minutes", "groups.offsets_retention"},
    {"offsets.topic.num.partitions", "groups.offsets_topic_partitions"},
    {"offsets.topic.replication.factor", ""},
    {"process.roles", ""},
    {"producer.id.expiration.ms", "broker.producer_id_expiration"},
    {"queued.max.request.bytes", "broker.max_request_memory"},
    {"replica.lag.time.max.ms", "raft.advanced.replica_lag_max_ms"},
    {"replica.selector.class", "broker.fetch_from_followers"},
    {"sasl.enabled.mechanisms", "security.sasl_mechanisms"},
    {"sasl.oauthbearer.clock.skew.seconds", "security.oauth.clock_skew"},
    {"sasl.oauthbearer.expected.audience", "security.oauth.audience"},
    {"sasl.oauthbearer.expected.issuer", "security.oauth.issuer"},
    {"sasl.oauthbearer.jwks.endpoint.refresh.ms", "security.oauth.refresh_interval"},
    {"sasl.oauthbearer.jwks.endpoint.url", "security.oauth.jwks_url"},
    {"sasl.oauthbearer.sub.claim.name", "security.oauth.principal_claim"},
    {"socket.request.max.bytes", "broker.socket_request_max_bytes"},
    {"ssl.client.auth", "tls_client_auth in broker.listeners"},
    {"ssl.keystore.location", "tls_cert_file and tls_key_file in broker.listeners"},
    {"ssl.principal.mapping.rules", "security.principal_mapping_rules"},
    {"ssl.truststore.location", "tls_ca_file in broker.listeners"},
    {"super.users", "security.super_users"},
    {"transaction.abort.timed.out.transaction.cleanup.interval.ms", "transactions.timeout_check_interval"},
    {"transaction.max.timeout.ms", "transactions.max_timeout"},
    {"transaction.state.log.num.partitions", "transactions.state_topic_partitions"},
    {"transaction.state.log.replication.factor", ""},
    {"transactional.id.expiration.ms", "transactions.id_expiration"},
    {"zookeeper.connect", ""},
};

}  // namespace

std::optional<std::string_view> CounterpartOfKafkaSetting(std::string_view name) {
  const auto* const found = std::ranges::find(kKafkaNames, name, &KafkaName::theirs);
  return found != std::end(kKafkaNames) ? std::optional(found->ours) : std::nullopt;
}

}  // namespace chronik
