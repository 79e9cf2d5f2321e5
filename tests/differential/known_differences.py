# SPDX-License-Identifier: Apache-2.0
"""The differences from Apache Kafka that are intended. Each names its row of "Differences" in docs/compatibility.md, which
gives the reason."""

import dataclasses
import re
from collections.abc import Callable


@dataclasses.dataclass(frozen=True)
class Known:
    area: str
    where: str  # a regular expression for "API path"
    when: Callable  # of a comparison.Difference
    diverges: bool = False  # the brokers' states may differ afterwards

    def matches(self, difference):
        return re.fullmatch(self.where, f"{difference.api} {difference.path}") and self.when(difference)


def codes(*pairs):
    """Matches these pairs of Kafka's and chronik's value."""
    return lambda d: (d.kafka, d.chronik) in pairs


def both_in(*errors):
    return lambda d: d.kafka in errors and d.chronik in errors


def without_empty_topics(topics):
    return [topic for topic in topics if topic["partitions"]]


def group_is_empty(d):
    return "" in (d.request.get("key"), d.request.get("group_id"))


KNOWN = [
    Known("Fields beside an error", r".*(?<!error_code)", lambda d: d.beside_error),
    Known("Several faults in one request", r"CreateTopics .*error_code", both_in(17, 36, 37, 38, 39, 40, 42)),
    Known("Several faults in one request", r"(Incremental)?AlterConfigs .*error_code", both_in(3, 40, 42)),
    Known("Several faults in one request", r"CreatePartitions .*error_code", both_in(3, 37, 39)),
    Known("Several faults in one request", r"Produce .*error_code", lambda d: d.kafka != 0 and d.chronik == 21),
    Known("Several faults in one request", r"ConsumerGroupHeartbeat error_code", both_in(42, 112, 128)),
    Known("Several faults in one request", r"TxnOffsetCommit .*error_code", codes((42, 48))),
    Known("Lenient requests", r"ListOffsets .*error_code", lambda d: d.kafka == 35),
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
        "Strict requests",
        r"ConsumerGroupHeartbeat error_code",
        lambda d: d.chronik == 42 and d.request.get("rebalance_timeout_ms") == 0,
        True,
    ),
    Known("Strict requests", r"FindCoordinator .*error_code", lambda d: d.chronik in (24, 42) and group_is_empty(d)),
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
        "Strict requests",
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
        lambda d: d.kafka == [] and d.request["resources"][0]["resource_name"] == "",
    ),
]
