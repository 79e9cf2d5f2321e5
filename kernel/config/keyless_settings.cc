// SPDX-License-Identifier: Apache-2.0
#include "kernel/config/keyless_settings.h"

#include <algorithm>
#include <array>
#include <ranges>

namespace chronik::config {
namespace {

using enum KeylessSettings::Kind;

constexpr KeylessSettings Telling(KeylessSettings row) {
  row.is_telling = true;
  return row;
}

// clang-format off
constexpr auto kKeylessRows = std::to_array<KeylessSettings>({
    Telling({kPart, "listener.security.protocol.map", "the protocol of each of broker.listeners"}),
    Telling({kPart, "ssl.keystore.location", "tls_cert_file and tls_key_file in broker.listeners"}),
    Telling({kPart, "ssl.truststore.location", "tls_ca_file in broker.listeners"}),
    Telling({kPart, "ssl.client.auth", "tls_client_auth in broker.listeners"}),
    {kPart, "ssl.keystore.* ssl.truststore.* ssl.key.password ssl.enabled.protocols",
     "the tls_ fields in broker.listeners"},
    {kPart, "sasl.jaas.config", "plain_users_file in broker.listeners"},
    {kPart, "security.inter.broker.protocol sasl.mechanism.inter.broker.protocol sasl.mechanism.controller.protocol",
     "tls and secret_file in [plugins.transport]"},

    {kFixed, "unclean.leader.election.enable",
     "a replica that may lack records never leads. With one node, any value is accepted", "false"},
    {kFixed, "log.cleaner.enable", "topics with that policy are always compacted", "true"},
    {kFixed, "log.message.timestamp.difference.max.ms",
     "set log.message.timestamp.before.max.ms and log.message.timestamp.after.max.ms", "9223372036854775807"},
    {kFixed, "remote.log.storage.system.enable", "configure the archive in [plugins.snapshot_sink] instead", "false"},
    {kFixed, "cordoned.log.dirs", "use `chronikctl store drain`"},
    {kFixed, "create.topic.policy.class.name alter.config.policy.class.name",
     "configure a topic policy in [plugins.topic_policy] instead"},
    {kFixed, "max.connection.creation.rate", "set the quota connection_creation_rate", "2147483647"},
    {kFixed, "max.connections.per.ip.overrides", "all addresses have the same limit"},
    {kFixed, "quota.window.num controller.quota.window.num", "quotas have fixed windows", "11"},
    {kFixed, "quota.window.size.seconds controller.quota.window.size.seconds", "quotas have fixed windows", "1"},
    {kFixed, "connection.failed.authentication.delay.ms", "a failed login is answered at once", "100|0"},
    {kFixed, "errors.deadletterqueue.auto.create.topics.enable", "`chronikctl queue create` makes the topic", "false"},
    {kFixed, "errors.deadletterqueue.topic.name.prefix", "a dead-letter topic may have any name", "dlq.|"},
    {kFixed, "transaction.two.phase.commit.enable", "chronik has no two-phase commit", "false"},
    {kFixed, "delegation.token.secret.key delegation.token.master.key", "chronik has no delegation tokens"},
    {kFixed, "config.providers", "write the values themselves"},
    {kFixed, "ssl.cipher.suites", "listeners offer the ciphers of the system's OpenSSL"},
    {kFixed, "group.share.assignors", "chronik has only this assignor", "simple"},
    {kFixed, "group.streams.assignors", "chronik has only this assignor", "sticky"},
    {kFixed, "principal.builder.class", "chronik runs no Java; see security.principal_mapping_rules",
     "org.apache.kafka.common.security.authenticator.DefaultKafkaPrincipalBuilder"},
    {kFixed, "sasl.server.callback.handler.class", "chronik runs no Java; see [plugins.authenticator]",
     "org.apache.kafka.common.security.oauthbearer.OAuthBearerValidatorCallbackHandler|"
     "org.apache.kafka.common.security.oauthbearer.secured.OAuthBearerValidatorCallbackHandler|"
     "org.apache.kafka.common.security.plain.internals.PlainServerCallbackHandler"},
    {kFixed, "sasl.oauthbearer.jwt.validator.class", "chronik runs no Java; see [plugins.authenticator]",
     "org.apache.kafka.common.security.oauthbearer.DefaultJwtValidator|"
     "org.apache.kafka.common.security.oauthbearer.BrokerJwtValidator"},
    {kFixed, "client.quota.callback.class ssl.engine.factory.class security.providers "
             "group.streams.topology.description.plugin.class", "chronik runs no Java"},

    Telling({kNoEffect, "process.roles controller.listener.names", "every node is a broker, and holds the metadata"}),
    Telling({kPart, "zookeeper.connect", "cluster.peers.nodes, for the containers that meet there"}),
    {kNoEffect, "zookeeper.* controller.* metadata.* internal.metadata.* broker.heartbeat.interval.ms "
                "broker.session.timeout.ms initial.broker.registration.timeout.ms server.max.startup.time.ms "
                "early.start.listeners unclean.leader.election.interval.ms unstable.* inter.broker.protocol.version",
     "they tune Kafka's controllers"},
    Telling({kNoEffect, "offsets.topic.replication.factor transaction.state.log.replication.factor",
             "internal topics have three replicas, or one for each node"}),
    {kNoEffect, "offsets.topic.* offsets.load.* offsets.commit.* transaction.state.log.* share.* group.coordinator.* "
                "add.partitions.* transaction.partition.verification.enable producer.id.expiration.check.interval.ms "
                "group.share.persister.class.name group.share.dlq.manager.class.name group.share.initialize.* "
                "group.share.max.share.sessions group.consumer.regex.* group.consumer.assignor.offload.enable "
                "group.share.assignor.offload.enable group.streams.assignor.offload.enable "
                "group.streams.num.warmup.replicas",
     "they tune Kafka's coordinators"},
    {kNoEffect, "group.consumer.min.* group.consumer.max.* group.share.min.* group.share.max.* group.streams.min.* "
                "group.streams.max.*",
     "they only bound a group's configs, and those have ranges of their own here"},
    Telling({kNoEffect, "log.flush.interval.messages log.flush.interval.ms",
             "a record is synced before it is acknowledged"}),
    {kNoEffect, "log.flush.* log.cleaner.io.* log.cleaner.threads log.index.interval.bytes log.preallocate "
                "log.roll.jitter.* log.segment.delete.delay.ms log.dir.failure.timeout.ms log.initial.task.delay.ms "
                "log.message.format.version log.remote.* remote.*",
     "they tune Kafka's files and uploads"},
    {kNoEffect, "replica.* follower.fetch.* replication.quota.* alter.log.dirs.* request.timeout.ms",
     "they tune Kafka's replication"},
    Telling({kNoEffect, "num.io.threads num.network.threads", "broker.shards has one thread for each core"}),
    {kNoEffect, "num.recovery.* num.replica.* background.threads queued.max.requests socket.* fetch.purgatory.* "
                "producer.purgatory.* delete.records.purgatory.* max.incremental.fetch.session.cache.slots "
                "max.request.partition.size.limit",
     "they size Kafka's threads and buffers"},
    {kNoEffect, "metric.reporters metrics.* kafka.metrics.*", "Prometheus scrapes chronik's metrics"},
    {kNoEffect, "sasl.login.* sasl.client.* sasl.kerberos.* sasl.oauthbearer.* delegation.token.* ssl.allow.* "
                "ssl.endpoint.identification.algorithm ssl.protocol ssl.provider ssl.keymanager.algorithm "
                "ssl.trustmanager.algorithm ssl.secure.random.implementation",
     "they are for a broker as a client, for Java, or for a mechanism that stops the start"},
});
// clang-format on

}  // namespace

std::span<const KeylessSettings> AllKeylessSettings() { return kKeylessRows; }

const KeylessSettings* FindKeylessSetting(std::string_view name) {
  const auto stands_for_it = [name](const auto word) {
    const std::string_view pattern(word.begin(), word.end());
    return pattern.ends_with('*') ? name.starts_with(pattern.substr(0, pattern.size() - 1)) : name == pattern;
  };
  const auto* const row = std::ranges::find_if(kKeylessRows, [&](const KeylessSettings& one) {
    return std::ranges::any_of(std::views::split(one.names, ' '), stands_for_it);
  });
  return row != kKeylessRows.end() ? row : nullptr;
}

}  // namespace chronik::config
