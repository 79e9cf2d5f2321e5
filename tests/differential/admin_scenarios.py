# SPDX-License-Identifier: Apache-2.0
"""Scenarios about topics, their configs and the cluster."""

from security_scenarios import without_security
from sequence import UNKNOWN_ID
from wire import NO_ID

CONFIG_VALUES = {
    "retention.ms": ["1000000", "-1", "-2", " 5 ", "1.5", "", None, str(2**63)],
    "retention.bytes": ["-1", "-2", "0", "x"],
    "cleanup.policy": ["compact", "delete", "compact,delete", " delete , compact ", "", "Compact", "delete,delete"],
    "max.message.bytes": ["0", "-1", "52428800", str(2**31)],
    "min.insync.replicas": ["1", "0", "5"],
    "compression.type": ["zstd", "producer", "uncompressed", "none", "GZIP"],
    "message.timestamp.type": ["LogAppendTime", "CreateTime", "createtime"],
    "segment.bytes": ["1048576", "1048575", "14"],
    "segment.ms": ["1", "0"],
    "min.cleanable.dirty.ratio": ["0", "1", "0.25", "1.1", "-0.1"],
    "delete.retention.ms": ["0", "-1"],
    "preallocate": ["true", "FALSE", "yes"],
    "no.such.config": ["1"],
}
DESCRIBED = [
    "cleanup.policy",
    "compression.type",
    "max.message.bytes",
    "message.timestamp.type",
    "retention.bytes",
    "retention.ms",
]
BAD_NAMES = ["", ".", "..", "a b", "ä", "x" * 250]
TOPIC, BROKER = 2, 4


def configs(s):
    return [{"name": name, "value": s.pick(*CONFIG_VALUES[name])} for name in s.some(*CONFIG_VALUES)]


def only_described(response):
    for topic in response["topics"]:
        if topic.get("configs"):
            topic["configs"] = [config for config in topic["configs"] if config["name"] in DESCRIBED]


def create(s, name, validate_only):
    assigned = s.usually(
        [], [(0, [1])], [(0, [1]), (1, [1])], [(1, [1])], [(0, [])], [(0, [1, 1])], [(0, [9])], [(0, [1]), (0, [1])]
    )
    partitions, replicas = s.usually((-1, -1) if assigned else (2, 1), (1, 1), (-1, -1), (0, 1), (-2, 1), (1, 0), (1, 2), (1, -2))
    s.ask(
        "CreateTopics",
        keep=only_described,
        validate_only=validate_only,
        topics=[
            {
                "name": s.usually(name, name, name, "fixed", *BAD_NAMES),
                "num_partitions": partitions,
                "replication_factor": replicas,
                "assignments": [{"partition_index": p, "broker_ids": nodes} for p, nodes in assigned],
                "configs": configs(s),
            }
        ],
    )


def grow(s, name, validate_only):
    assigned = s.usually(None, [], [[1]], [[1], [1]], [[9]], [[]], [[1, 1]])
    s.ask(
        "CreatePartitions",
        timeout_ms=30000,
        validate_only=validate_only,
        topics=[
            {
                "name": s.usually(name, "missing"),
                "count": s.usually(3, 2, 4, 0, -1),
                "assignments": assigned and [{"broker_ids": nodes} for nodes in assigned],
            }
        ],
    )


def alter(s, name, validate_only):
    resource = {"resource_type": TOPIC, "resource_name": s.usually(name, name, "missing"), "configs": configs(s)}
    if s.pick(False, True):
        s.ask("AlterConfigs", resources=[resource], validate_only=validate_only)
        return
    for config in resource["configs"]:
        config["config_operation"] = s.usually(0, 1, 2, 3)
    s.ask("IncrementalAlterConfigs", resources=[resource], validate_only=validate_only)


def describe_configs(s, name):
    s.ask(
        "DescribeConfigs",
        resources=[
            {
                "resource_type": TOPIC,
                "resource_name": s.usually(name, "missing", "", "a b"),
                "configuration_keys": [*DESCRIBED, "none"],
            }
        ],
    )


def metadata(s, name, topic_id):
    version = s.version("Metadata")
    by_name = [{"name": n} for n in s.some(name, "missing", "", "a b")] or [{"name": name}]
    # As the Java client and franz-go ask by id.
    by_id = [{"name": s.pick("", None), "topic_id": i} for i in s.some(topic_id, UNKNOWN_ID)]
    s.ask(
        "Metadata",
        version,
        topics=s.pick(by_name, by_id) if version >= 12 else by_name,
        allow_auto_topic_creation=s.pick(False, True),
        include_topic_authorized_operations=s.pick(False, True),
        include_cluster_authorized_operations=s.pick(False, True),
    )


def delete(s, name, topic_id):
    one = s.usually(
        s.pick((name, NO_ID), (None, topic_id)), ("missing", NO_ID), (None, UNKNOWN_ID), (None, NO_ID), (name, topic_id)
    )
    times = s.usually(1, 0, 2)
    s.ask(
        "DeleteTopics",
        timeout_ms=30000,
        topics=[{"name": one[0], "topic_id": one[1]}] * times,
        topic_names=[one[0] or name] * times,
    )


def topics(s):
    name = s.name + "topic"
    topic_id = UNKNOWN_ID
    for step in range(6):
        change = create if step == 0 else s.pick(create, grow, alter, alter, alter, None)
        change(s, name, False) if change else delete(s, name, topic_id)
        s.target.settle()
        found = s.target.ask("Metadata", 12, topics=[{"name": name}])["topics"][0]
        topic_id = UNKNOWN_ID if found["error_code"] else found["topic_id"]
        describe_configs(s, name) if s.pick(False, True) else metadata(s, name, topic_id)
    s.target.ask("DeleteTopics", 5, topic_names=[name], timeout_ms=30000)


def validation(s):
    for _ in range(3):
        create(s, s.name + "topic", True)
        s.pick(grow, alter, alter)(s, "fixed", True)


def partitions_asked(s):
    return s.usually([("fixed", s.some(0, 1))], [], [("fixed", [2])], [("fixed", [-1])], [("missing", [0])])


def describe_cluster(s):
    s.ask(
        "DescribeCluster",
        include_cluster_authorized_operations=s.pick(False, True),
        endpoint_type=s.usually(1, 0, 2, 3),
        include_fenced_brokers=s.pick(False, True),
    )


def describe_partitions(s):
    cursor = s.usually(None, {"topic_name": "fixed", "partition_index": s.pick(-1, 0, 1, 2)}, {"topic_name": "other"})
    s.ask(
        "DescribeTopicPartitions",
        topics=[{"name": n} for n in s.usually(["fixed"], ["missing"], ["barrier", "fixed"], ["a b"])],
        response_partition_limit=s.usually(2000, 0, 1, 2),
        cursor=cursor,
    )


def find_coordinator(s):
    keys = s.usually(["key"], [""], ["a", "b"])
    s.ask("FindCoordinator", key=keys[0], coordinator_keys=keys, key_type=s.pick(0, 1))


def reassign(s):
    s.ask(
        "AlterPartitionReassignments",
        topics=[
            {
                "name": name,
                "partitions": [{"partition_index": p, "replicas": s.pick([1], None, [], [9], [1, 1], [-1])} for p in partitions],
            }
            for name, partitions in partitions_asked(s)
        ],
    )


def describe_quorum(s):
    def voters_only(response):
        response.pop("nodes", None)
        for partition in (p for topic in response["topics"] for p in topic["partitions"]):
            partition["current_voters"] = [voter["replica_id"] for voter in partition["current_voters"]]
            del partition["high_watermark"], partition["observers"]

    s.ask(
        "DescribeQuorum",
        keep=voters_only,
        topics=[{"topic_name": s.usually("__cluster_metadata", "fixed"), "partitions": [{"partition_index": s.usually(0, 1)}]}],
    )


def list_config_resources(s):
    def stable(response):
        response["config_resources"] = [r for r in response["config_resources"] if r["resource_name"] in ("fixed", "1")]

    s.ask("ListConfigResources", keep=stable, resource_types=s.some(TOPIC, BROKER, 16, 99) or [TOPIC])


def api_versions(s):
    def without_lists(response):
        for key in set(response) - {"error_code"}:
            del response[key]

    s.ask(
        "ApiVersions",
        keep=without_lists,
        client_software_name=s.usually("librdkafka", "", "a b"),
        client_software_version="2.0.2",
    )


def describe_broker(s):
    def values_only(response):
        for result in response["results"]:
            result["configs"] = [{"name": config["name"], "value": config["value"]} for config in result["configs"]]

    s.ask(
        "DescribeConfigs",
        keep=values_only,
        resources=[
            {
                "resource_type": BROKER,
                "resource_name": s.usually("1", "", "2", "x"),
                "configuration_keys": [
                    "node.id",
                    "num.partitions",
                    "message.max.bytes",
                    "offsets.retention.minutes",
                    "transaction.max.timeout.ms",
                    "log.retention.hours",
                    "group.max.session.timeout.ms",
                    "connections.max.idle.ms",
                ],
            }
        ],
    )


def update_features(s):
    name, level = s.pick(("transaction.version", 2), ("transaction.version", 99), ("transaction.version", 1), ("none", 1))
    updates = [{"feature": name, "max_version_level": level, "upgrade_type": 1}]
    s.ask("UpdateFeatures", timeout_ms=30000, feature_updates=s.usually(updates, []))


def unregister_broker(s):
    s.ask("UnregisterBroker", broker_id=s.pick(99, 0, -1))


def throttle_broker(s):
    name = s.pick("leader.replication.throttled.rate", "follower.replication.throttled.rate")
    config = {"name": name, "value": s.usually("1000000", "1", "0", "-1", "x"), "config_operation": s.usually(0, 1, 2)}
    resource = {"resource_type": BROKER, "resource_name": s.usually("1", "", "x"), "configs": [config]}
    s.ask("IncrementalAlterConfigs", resources=[resource], validate_only=True)


def cluster(s):
    for _ in range(6):
        asked = partitions_asked(s)
        s.pick(
            describe_cluster,
            describe_partitions,
            find_coordinator,
            reassign,
            describe_quorum,
            list_config_resources,
            api_versions,
            describe_broker,
            update_features,
            unregister_broker,
            throttle_broker,
            lambda s: metadata(s, "fixed", s.target.fixed["topic_id"]),
            lambda s: describe_configs(s, "fixed"),
            lambda s, asked=asked: s.ask("DescribeLogDirs", topics=[{"topic": t, "partitions": p} for t, p in asked]),
            lambda s, asked=asked: s.ask(
                "AlterReplicaLogDirs", dirs=[{"path": "/nowhere", "topics": [{"name": t, "partitions": p} for t, p in asked]}]
            ),
            lambda s, asked=asked: s.ask(
                "ListPartitionReassignments", topics=[{"name": t, "partition_indexes": p} for t, p in asked]
            ),
            lambda s, asked=asked: s.ask(
                "ElectLeaders", election_type=s.pick(0, 1), topic_partitions=[{"topic": t, "partitions": p} for t, p in asked]
            ),
        )(s)
    without_security(s)
