// SPDX-License-Identifier: Apache-2.0
// The kernel's table of what health and safe-to-stop report. It decides what is a fault and what a warning, and yields
// the series of the metrics and the index in docs/troubleshooting.md (tools/lint/docs.py). A test holds the alerts
// against it.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>

#include <span>
#include <utility>

#include "kernel/model/condition.h"
#include "kernel/model/node_status.h"

namespace chronik::health {

inline constexpr auto kConditions = std::to_array<Condition>({
    {"not_serving", Level::kFault, "", "ChronikUnhealthy",
     "A node has not joined yet, is opening its replicas, or is stopping.",
     "Wait. If it lasts, see [above](#a-node-does-not-start)."},
    {"dead_broker", Level::kFault, "transport", "ChronikNodeDown",
     "This node is not connected to a member, or a failover has given it up.",
     "Start the member, check the network, or [decommission](operations.md#decommission-a-node) it."},
    {"broken_link", Level::kFault, "transport", "ChronikUnhealthy",
     "Two running nodes do not hear each other. A third one relays between them if it can.",
     "Check the network between their RPC ports, and their TLS settings."},
    {"other_cluster", Level::kFault, "", "ChronikUnhealthy",
     "A peer address is wrong, or empty nodes formed a second cluster.",
     "Correct the address. For a second cluster, stop its nodes, move their data directories aside, and start them "
     "while the original nodes run."},
    {"no_metadata_leader", Level::kFault, "", "ChronikNoMetadataLeader", "Topics cannot be created or changed.",
     "Start a majority of the voters, or [recover it](recovery.md#recover-a-lost-majority)."},
    {"stale_metadata", Level::kFault, "", "ChronikUnhealthy",
     "A node has missed changes of the metadata for 10 seconds. It deletes nothing, and hands its leaderships over.",
     "Check its links to the other nodes, and its log for errors of the metadata group."},
    {"unconfirmed_rights", Level::kFault, "", "ChronikUnhealthy",
     "A node could not confirm its users and ACLs within `security.max_metadata_age`, and disconnects the clients that "
     "depend on them.",
     "Restore its links, or a majority of the metadata's voters. Its admin socket stays open."},
    {"ignored_acls", Level::kFault, "", "ChronikUnhealthy",
     "The cluster has ACLs, and `security.authorization` is not set on a node. That node enforces none, and will not "
     "start again.",
     "Write `authorization = true` or `false` there and restart it, or delete the ACLs."},
    {"offline", Level::kFault, "", "ChronikOfflinePartitions",
     "A partition has too few live replicas to elect a leader.",
     "Start them, or [recover the lost majority](recovery.md#recover-a-lost-majority)."},
    {"leaderless", Level::kFault, "", "ChronikOfflinePartitions",
     "An election is in progress. If it lasts, a majority has lost its data, or a node warns with `awaits_replicas`.",
     "Wait a few seconds, then [recover the partition](recovery.md#recover-one-partition)."},
    {"under_min_isr", Level::kFault, "", "ChronikUnderMinIsr",
     "Fewer replicas are in sync than `min.insync.replicas`, so `acks=all` is rejected.",
     "Bring the missing replicas back."},
    {"under_replicated", Level::kFault, "", "ChronikUnderReplicated",
     "A replica is down, lags, or is still being filled.",
     "Check its node, and `LAG` in `partitions list` on the leader."},
    {"reconfiguring", Level::kFault, "", "ChronikUnhealthy",
     "The voters of a partition or of the metadata are being replaced.",
     "Wait. If it lasts, start the nodes that are down."},
    {"move_stalled", Level::kFault, "", "ChronikUnhealthy",
     "A reassignment has made no progress for `raft.advanced.replica_lag_max_ms`.", "Start its target, or cancel it."},
    {"decommission_blocked", Level::kFault, "", "ChronikUnhealthy",
     "Partitions of a leaving node have no leader, or no node can take them.",
     "Recover them, or start or add a node with room that is not in maintenance."},
    {"unknown", Level::kFault, "", "ChronikUnhealthy",
     "This node has not received an ISR yet, or a check has given no result.", "Wait, or ask another node."},
    {"stuck", Level::kFault, "authorizer", "ChronikReplicaFault",
     "A shard does not respond, for example because a plugin blocks it.", "Restart the node if `/livez` fails."},
    {"hung_disk", Level::kFault, "log_store", "ChronikReplicaFault",
     "The log store has left a write or a read unanswered for 5 seconds.", "Check the disk and `dmesg`."},
    {"failed_disk", Level::kFault, "log_store", "ChronikReplicaFault",
     "A replica cannot be opened or written, is corrupt, or has diverged.", "[Rebuild it](recovery.md#corrupt-data)."},
    {"full_disk", Level::kFault, "log_store", "ChronikReplicaFault",
     "A disk refuses records, or did so in the last 3 seconds.", "[Free space](recovery.md#full-disk)."},
    {"refused_writes", Level::kFault, "log_store", "ChronikReplicaFault",
     "The log store is slow, busy or out of memory.", "Check disk latency and memory."},
    {"store_offline", Level::kFault, "log_store", "ChronikReplicaFault",
     "One of a node's `[[stores]]` is missing, empty, old, foreign, full, hung or failed. The others serve.",
     "See [a store that is offline](storage.md#a-store-is-offline)."},
    {"archive_failing", Level::kFault, "snapshot_sink", "ChronikArchiveFailing",
     "The sink is down, slow, refuses the credentials, or has lost objects; or this node is [a backup or a "
     "copy](archive.md#a-backup-or-a-copy-of-a-node).",
     "The message has the cause; see [the archive](archive.md#when-the-sink-fails)."},
    {"unreadable_tier", Level::kFault, "snapshot_sink", "ChronikReplicaFault",
     "A replica cannot read its tiered records. One that can takes over as the leader.",
     "Give the node the same sink as the others."},
    {"listener_failing", Level::kFault, "", "ChronikDependencyFailing",
     "A listener cannot take clients: connections or files are at their limit, or its address is gone.",
     "Raise `broker.max_connections` and `ulimit -n`, or restore the address."},
    {"certificate_expired", Level::kFault, "", "ChronikDependencyFailing",
     "A certificate, or a CA certificate that it needs, is not valid now.",
     "Replace the file; no restart is needed. Check the clock."},
    {"unusable_credentials", Level::kFault, "", "ChronikDependencyFailing",
     "A certificate, key, secret or password file cannot be used, so the node would not start again.",
     "Repair the file that the message names."},
    {"token_keys_failing", Level::kFault, "", "ChronikDependencyFailing",
     "The latest read of `security.oauth.jwks_url` has failed.",
     "Check the identity provider. Keys that were read before stay in use."},
    {"authenticator_failing", Level::kFault, "authenticator", "ChronikDependencyFailing",
     "The authenticator plugin has decided no login for 10 seconds, though it was asked.",
     "Check the service behind it. The next login that it decides clears this."},
    {"discovery_failing", Level::kFault, "discovery", "ChronikDependencyFailing",
     "Discovery does not answer, so nodes that move are not found.", "Check DNS, etcd or Consul."},
    {"plugin_failed", Level::kFault, "metrics_exporter", "ChronikDependencyFailing", "A plugin has failed permanently.",
     "Read the log, and restart the node."},
    {"slow_disk", Level::kWarning, "log_store", "ChronikHealthWarning",
     "A node's writes take at least 50 ms, and five times as long as those of its peers. It hands its leaderships "
     "over.",
     "Check the disk, and what else uses it. Leaderships return by themselves."},
    {"clock_skew", Level::kWarning, "", "ChronikHealthWarning",
     "A node's clock is more than 30 seconds from most others. Nothing expires by a clock that is ahead.",
     "Synchronize the clocks, for example with NTP."},
    {"settings_differ", Level::kWarning, "", "ChronikHealthWarning",
     "Nodes have different values of a [cluster setting](configuration.md).",
     "Finish the rolling change, or compare `config show` on those nodes."},
    {"certificate_expiring", Level::kWarning, "", "ChronikHealthWarning",
     "A certificate or a CA certificate expires within seven days, and has less than a fifth of its validity left.",
     "Replace it, or remove a CA certificate that is no longer used."},
    {"certificate_mismatch", Level::kWarning, "", "ChronikHealthWarning",
     "A listener's certificate does not name the host that the listener advertises, so clients reject it.",
     "Issue one for that host, or correct the advertised address. `cluster check` shows what clients see."},
    {"shared_address", Level::kWarning, "", "ChronikHealthWarning",
     "Two running nodes advertise the same address, so its clients reach only one of them.",
     "Correct the advertised address, and restart that node. `cluster check` shows which one answers."},
    {"rack_risk", Level::kWarning, "", "ChronikHealthWarning",
     "The loss of one rack would stop partitions or the metadata.",
     "Use three racks and three replicas; see `balance status`."},
    {"few_replicas", Level::kWarning, "", "ChronikHealthWarning",
     "A topic has fewer replicas than `cluster.replication_factor`, though there are enough nodes.",
     "Run `topic add-replicas`."},
    {"min_isr_lowered", Level::kWarning, "", "ChronikHealthWarning",
     "`acks=all` waits for fewer replicas than `min.insync.replicas`, because the topic has no more, or no more that "
     "[vote](datacenters.md#what-each-mode-promises).",
     "Add replicas or nodes, or give the topic a `min.insync.replicas` of its own that its replicas can meet."},
    {"upgrade_pending", Level::kWarning, "", "ChronikHealthWarning", "Every node supports a higher cluster version.",
     "[Finalize](operations.md#upgrade) it."},
    {"balancer_paused", Level::kWarning, "", "ChronikHealthWarning", "The balancer is paused.",
     "Run `balance resume`."},
    {"maintenance", Level::kWarning, "", "ChronikHealthWarning", "A node is in maintenance.",
     "[End it](balancing.md#maintenance)."},
    {"datacenters", Level::kWarning, "", "ChronikHealthWarning",
     "Partitions are not yet placed as the replication mode demands, or there is [an "
     "obstacle](admin-api.md#datacenters).",
     "See `datacenter status`."},
    {"not_archiving", Level::kWarning, "snapshot_sink", "ChronikHealthWarning",
     "A node lacks the sink that others have.", "Configure the sink."},
    {"disk_almost_full", Level::kWarning, "log_store", "ChronikHealthWarning",
     "A store's disk has used more than 90 % of its space or its inodes.",
     "[Free space](recovery.md#full-disk), or add a disk or a node."},
    {"logs_set_aside", Level::kWarning, "log_store", "ChronikHealthWarning",
     "A replaced store keeps logs that no replica uses, and that may have the only copy of records.",
     "[Read or purge them](storage.md#logs-that-are-set-aside)."},
    {"store_placement", Level::kWarning, "log_store", "ChronikHealthWarning",
     "Replicas cannot get to the store that they belong in.",
     "Add a store of the topic's class, or free space; see `store list`."},
    {"not_compacted", Level::kWarning, "log_store", "ChronikHealthWarning",
     "A compacted topic is in a store that cannot rewrite entries, so it only grows.",
     "Give it a `storage.class` whose plugin can, such as `log_wal`."},
    {"hanging_transaction", Level::kWarning, "", "ChronikHealthWarning",
     "A transaction has been open for a minute longer than `transactions.max_timeout`. It blocks `read_committed` "
     "consumers, retention and compaction.",
     "Repair `__transaction_state` if it is offline. Otherwise use `chronikctl transaction list` and `abort`."},
    {"awaits_replicas", Level::kWarning, "", "ChronikHealthWarning",
     "After a power cut, corruption or the start of a copy, replicas wait for a node that may have more records.",
     "Start that node. If it is lost, [end the wait](durability.md#if-a-node-does-not-return)."},
    {"possible_loss", Level::kWarning, "", "ChronikHealthWarning",
     "Most replicas of a partition have lost power with unsynced records (`durability=replicated`), or have a corrupt "
     "last write. Its newest records may be lost.",
     "The node's log names the partitions. The warning ends after an hour, or with a restart."},
    {"loses_majority", Level::kStop, "", "", "A partition would have no leader until this node is back.",
     "Repair its other replicas, and the connections between them."},
    {"below_min_isr", Level::kStop, "", "", "`acks=all` would be rejected.", "Likewise."},
    {"metadata_loses_majority", Level::kStop, "", "", "Topics could not be created or changed.",
     "Repair the other voters, and the connections between them."},
    {"loses_tier", Level::kStop, "", "", "No other replica can read the tiered records of a partition.",
     "Give their nodes the sink first."},
    {"cannot_return", Level::kStop, "", "", "This node would not start, or the others would refuse it.",
     "Repair the file that the message names."},
});

// A kind of a later release counts as "unknown".
constexpr const Condition& ConditionOf(std::string_view kind, std::span<const Condition> of_features) {
  if (const auto added = std::ranges::find(of_features, kind, &Condition::kind); added != of_features.end())
    return *added;
  const auto* const found = std::ranges::find(kConditions, kind, &Condition::kind);
  return found != kConditions.end() ? *found
                                    : *std::ranges::find(kConditions, std::string_view("unknown"), &Condition::kind);
}

// A literal that compiles only if the table has it.
struct Kind {
  consteval Kind(const char* kind)  // NOLINT(google-explicit-constructor): literals convert
      : name(kConditions
                 .at(static_cast<size_t>(std::ranges::find(kConditions, std::string_view(kind), &Condition::kind) -
                                         kConditions.begin()))
                 .kind) {}
  const char* name;
};

inline model::Finding Found(Kind kind, std::string message, bool bars_return = false) {
  return {kind.name, std::move(message), bars_return};
}

}  // namespace chronik::health
