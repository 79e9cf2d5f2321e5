# SPDX-License-Identifier: Apache-2.0
"""The differences from Apache Kafka that are intended. Each names its row in README.md or docs/compatibility.md, which
gives the reason."""

import dataclasses
import re
from collections.abc import Callable

DENIALS = (29, 30, 31, 53)  # *_AUTHORIZATION_FAILED of a topic, a group, the cluster and a transactional id


@dataclasses.dataclass(frozen=True)
class Known:
    area: str
    where: str  # a regular expression for "API path"
    when: Callable  # of a comparison.Difference
    diverges: bool = False  # the brokers' states may differ afterwards
    access: bool = False  # only such an entry excuses a difference in a denial, or in the fields beside one

    def matches(self, difference):
        if difference.concerns_access and not self.access:
            return False
        return re.fullmatch(self.where, f"{difference.api} {difference.path}") and self.when(difference)


def codes(*pairs):
    """Matches these pairs of Kafka's and chronik's value."""
    return lambda d: (d.kafka, d.chronik) in pairs


def both_in(*errors):
    return lambda d: d.kafka in errors and d.chronik in errors


def without_empty_topics(topics):
    return [topic for topic in topics if topic["partitions"]]


def acl_numbers(d):
    """The values of the enumerations in the ACLs or filters of a request."""
    entries = d.request.get("creations") or d.request.get("filters") or [d.request]
    return {value for entry in entries for value in entry.values() if isinstance(value, int)}


def repeats(items):
    return any(items.count(item) > 1 for item in items)


def config_of(d):
    """The type of the first resource, and the name and value of its first config."""
    resource = d.request["resources"][0]
    return resource["resource_type"], resource["configs"][0]["name"], resource["configs"][0]["value"]


def is_echo(topics):
    return all(not partition["replicas"] for topic in topics for partition in topic["partitions"])


def appends_nothing(d):
    empty = {"name": "cleanup.policy", "value": "", "config_operation": 2}
    return any(empty in resource["configs"] for resource in d.request["resources"])


def omits_later_aborts(d):
    """With no bytes allowed, the response has only the batch at the fetch offset."""
    offset = d.request["topics"][0]["partitions"][0]["fetch_offset"]
    return d.request["max_bytes"] == 0 and d.kafka and d.chronik == [txn for txn in d.kafka if txn["first_offset"] <= offset]


SECURITY = [
    Known("Fetch with a replica id", r"Fetch .*", lambda d: d.request.get("replica_id", -1) >= 0 and d.as_before, access=True),
    Known(
        "Fields beside a denial",
        r"ListPartitionReassignments topics",
        lambda d: d.beside_error == 31 and d.chronik == [] and is_echo(d.kafka),
        access=True,
    ),
    Known(
        "Fields beside a denial",
        r"DescribeUserScramCredentials results.user",
        lambda d: d.beside_error == 31 and d.kafka == "" and {"name": d.chronik} in d.request["users"],
        access=True,
    ),
    Known("SASL out of order", r"SaslAuthenticate ", lambda d: d.kafka is None and d.chronik["error_code"] == 34),
    Known("SASL out of order", r"ListPartitionReassignments ", lambda d: d.chronik is None and d.kafka["error_code"] == 34),
    Known("Invalid ACLs and filters", r"(Create|Describe|Delete)Acls ", lambda d: d.kafka is None and 0 in acl_numbers(d), True),
    Known(
        "Invalid ACLs and filters",
        r"(Create|Describe|Delete)Acls .*error_code",
        lambda d: d.chronik == 42 and d.kafka in (0, 35) and 99 in acl_numbers(d),
    ),
    Known("Invalid ACLs and filters", r"CreateAcls results.error_code", codes((-1, 42))),
    Known(
        "Invalid ACLs and filters",
        r"CreateAcls results.error_code",
        lambda d: (d.kafka, d.chronik) == (-1, 0) and len(d.request["creations"]) > 1,
        True,
    ),
    Known(
        "Both SCRAM mechanisms",
        r"AlterUserScramCredentials results.error_code",
        lambda d: d.kafka == 92 and repeats([c["name"] for c in d.request["upsertions"] + d.request["deletions"]]),
        True,
    ),
    Known("Several faults in one request", r"AlterUserScramCredentials results.error_code", both_in(33, 91, 92, 93)),
    Known(
        "Lenient requests",
        r"IncrementalAlterConfigs .*error_code",
        lambda d: (d.kafka, d.chronik) == (42, 0) and config_of(d)[0] == 4 and d.request["resources"][0]["resource_name"] == "2",
    ),
    # Kafka has the logger of a class only with a logging backend, and the recorded one runs without.
    Known(
        "Loggers",
        r"IncrementalAlterConfigs .*error_code",
        lambda d: (d.kafka, d.chronik) == (40, 0) and config_of(d)[:2] == (8, "kafka.server.KafkaApis"),
    ),
    Known(
        "Group configs",
        r"(Incremental)?AlterConfigs .*error_code",
        lambda d: (d.kafka, d.chronik) == (40, 0) and config_of(d)[0] == 32 and config_of(d)[2] in ("1000", "70000"),
        True,
    ),
]

KNOWN = [
    *SECURITY,
    Known("Fields beside an error", r".*(?<!error_code)", lambda d: d.beside_error != 0),
    Known("Several faults in one request", r"CreateTopics .*error_code", both_in(17, 36, 37, 38, 39, 40, 42)),
    Known("Several faults in one request", r"(Incremental)?AlterConfigs .*error_code", both_in(3, 40, 42)),
    Known("Several faults in one request", r"CreatePartitions .*error_code", both_in(3, 37, 39)),
    Known("Several faults in one request", r"Produce .*error_code", lambda d: d.kafka != 0 and d.chronik == 21),
    Known("Several faults in one request", r"ConsumerGroupHeartbeat error_code", both_in(42, 112, 128)),
    # Kafka reports a missing source topic before it looks at the repartition topics.
    Known("Several faults in one request", r"StreamsGroupHeartbeat error_code",
          lambda d: (d.kafka, d.chronik) == (0, 130) and "-missing" in str(d.request["topology"]), True),
    Known("Counts of internal topics", r"StreamsGroupDescribe .*changelog_topics.partitions", codes((0, 2))),
    Known("Several faults in one request", r"TxnOffsetCommit .*error_code", codes((42, 48))),
    Known(
        "Lenient requests",
        r"SyncGroup error_code",
        lambda d: d.kafka == 23 and d.version >= 5 and None in (d.request["protocol_type"], d.request["protocol_name"]),
        True,
    ),
    Known(
        "Lenient requests", r"ConsumerGroupHeartbeat error_code", lambda d: d.kafka == 42 and d.request.get("rack_id") == "", True
    ),
    Known(
        "Lenient requests",
        r"CreatePartitions .*error_code",
        lambda d: d.kafka == 39 and d.request["topics"][0]["assignments"] == [],
        True,
    ),
    Known(
        "Addresses of new leaders",
        r"(Produce|Fetch) node_endpoints",
        lambda d: d.kafka and d.chronik and all(node in d.chronik for node in d.kafka),
    ),
    Known(
        "Leader in a share error",
        r"Share(Fetch|Acknowledge) .*current_leader.leader_(id|epoch)",
        codes((0, -1), ("set", -1)),
        access=True,
    ),
    Known(
        "Start offset of a share group",
        r"DescribeShareGroupOffsets .*start_offset",
        lambda d: 0 <= d.kafka < d.chronik and "DeleteGroups" not in d.earlier,
    ),
    Known(
        "Lenient requests",
        r"IncrementalAlterConfigs .*error_code",
        lambda d: (d.kafka, d.chronik) == (40, 0) and appends_nothing(d),
        True,
    ),
    Known("Aborted transactions", r"Fetch .*aborted_transactions", omits_later_aborts),
    Known(
        "Several faults in one request",
        r"DeleteTopics responses",
        lambda d: d.kafka == 2 * d.chronik and d.chronik[0]["error_code"] == 42,
    ),
    Known("Truncated batch", r"Produce .*error_code", codes((87, 2))),
    Known("Unknown producer", r"Produce .*error_code", codes((0, 6), (45, 6)), True),
    Known("Unknown producer", r"Produce node_endpoints", lambda d: d.kafka is None),
    Known("Duplicate batch", r"Produce .*log_append_time_ms", lambda d: d.chronik == -1),
    Known("Topics without partitions", r"Offset(Commit|Delete) topics", lambda d: d.kafka == without_empty_topics(d.chronik)),
    Known("Failed first request of a group", r"(DeleteGroups|OffsetDelete) .*error_code", codes((0, 69)), True),
    Known(
        "Failed first request of a group",
        r"ListGroups groups",
        lambda d: d.chronik == [] and d.kafka[0]["protocol_type"] == "",
        True,
    ),
    Known("Failed first request of a group", r"DescribeGroups groups.group_state", codes(("Empty", "Dead")), True),
    Known(
        "Failed first request of a group", r"OffsetCommit .*error_code", lambda d: d.kafka == 25 and d.chronik in (22, 69), True
    ),
    Known(
        "Failed first request of a group", r"JoinGroup error_code", lambda d: (d.kafka, d.chronik) == (23, 25) and d.earlier, True
    ),
    Known(
        "Failed first request of a group",
        r"DescribeGroups groups.error_code",
        lambda d: (d.kafka, d.chronik) == (69, 0) and "OffsetCommit" in d.earlier,
        True,
    ),
    Known(
        "Failed first request of a group",
        r"DescribeGroups groups.error_code",
        lambda d: (d.kafka, d.chronik) == (0, 69) and d.failed_before["JoinGroup"] == d.earlier.count("JoinGroup") > 0,
        True,
    ),
    Known(
        "Group without members and offsets",
        r"DescribeGroups groups.error_code",
        lambda d: (d.kafka, d.chronik) == (0, 69) and "OffsetDelete" in d.earlier,
        True,
    ),
    Known(
        "Transaction without records",
        r"Produce .*base_offset",
        lambda d: d.kafka > d.chronik >= 0 and d.earlier.count("AddPartitionsToTxn") > 1,
        True,
    ),
    Known(
        "Empty transactional id",
        r"TxnOffsetCommit .*error_code",
        lambda d: (d.kafka, d.chronik) == (0, 48) and d.request["transactional_id"] == "",
        True,
    ),
    Known(
        "Largest timestamp",
        r"ListOffsets .*(?<!error_code)",
        lambda d: "DeleteRecords" in d.earlier and d.request["topics"][0]["partitions"][0]["timestamp"] == -3,
    ),
    Known(
        "Fenced producer", r"EndTxn error_code", lambda d: d.version >= 5 and (d.kafka, d.chronik) in ((0, 90), (48, 90)), True
    ),
    Known(
        "Partition outside the transaction",
        r"(AddPartitionsToTxn|TxnOffsetCommit) .*error_code",
        lambda d: d.version == 4 and (d.kafka, d.chronik) == (120, 48),
    ),
    Known("CreateTopics with `validate_only`", r"CreateTopics topics.topic_id", lambda d: d.request["validate_only"]),
    Known(
        "DescribeConfigs of a broker",
        r"DescribeConfigs results.configs",
        lambda d: d.request["resources"][0]["resource_name"] == "" and all(config in d.chronik for config in d.kafka),
    ),
    Known(
        "DescribeConfigs of a broker",
        r"DescribeConfigs results.configs.value",
        lambda d: (d.kafka, d.chronik) == (None, "604800000") and d.request["resources"][0]["resource_type"] == 4,
    ),
    Known(
        "Topics without partitions",
        r"ElectLeaders replica_election_results",
        lambda d: d.request["topic_partitions"] is None and d.chronik == [t for t in d.kafka if t["partition_result"]],
    ),
]
