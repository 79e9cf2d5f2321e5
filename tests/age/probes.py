# SPDX-License-Identifier: Apache-2.0
"""Every way to look at a node, derived from the table of admin routes, from ApiVersions and from the schemata."""

import collections
import functools
import re

from chronik_process import deadline_for, wait_until
from cli.admin_routes_test import ROUTES
from cluster_nodes import UnixConnection, request
from differential.wire import APIS, Codec

# `activity` is the label of the shards' metrics. `run` returns the response's bytes.
Probe = collections.namedtuple("Probe", "name activity run")
Topic = collections.namedtuple("Topic", "name id partitions")

GROUP = "readers"
QUERIES = {"/v1/queues/held": f"?group={GROUP}", "/v1/users/compare": "?name=a&digest=a"}
# These move records or change what they name, so they get one small topic. Any other API, also a new one, names all.
NAME_ONE_TOPIC = {"Produce", "Fetch", "ShareFetch", "ShareAcknowledge", "OffsetCommit", "TxnOffsetCommit", "OffsetDelete",
                  "AlterShareGroupOffsets", "DeleteShareGroupOffsets", "AddPartitionsToTxn", "WriteTxnMarkers",
                  "CreateTopics", "CreatePartitions", "DeleteRecords", "AlterConfigs", "IncrementalAlterConfigs",
                  "AlterPartitionReassignments", "AlterReplicaLogDirs", "ConsumerGroupHeartbeat"}
NAME_NOTHING = {"DeleteTopics", "DeleteGroups", "DescribeQuorum"}
VALUES = {"group_id": GROUP, "groups": [GROUP], "group_ids": [GROUP], "replica_id": -1, "timestamp": -1, "acks": -1,
          "timeout_ms": 30000, "resource_type": 2, "resource_types": [2]}
TOPIC_LISTS = {"topics", "topic_data", "topic_partitions", "resources"}
PARTITION_LISTS = {"partitions", "partition_data", "partition_indexes"}


def fill(struct, topics, topic=None):
    """Returns the fields of a request that names every partition of `topics`."""
    values = {}
    for field in struct.fields:
        if field.name in TOPIC_LISTS:
            values[field.name] = [fill(field.struct, topics, each) for each in topics]
        elif field.name in PARTITION_LISTS and field.struct:
            common, index = fill(field.struct, topics), field.struct.fields[0].name
            values[field.name] = [common | {index: number} for number in range(topic.partitions)]
        elif field.name in PARTITION_LISTS:
            values[field.name] = range(topic.partitions)
        elif field.struct and field.is_array:
            if any(inner.name in TOPIC_LISTS for inner in field.struct.fields):
                values[field.name] = [fill(field.struct, topics)]
        elif topic and field.name in ("name", "topic", "topic_name", "resource_name", "topic_id"):
            values[field.name] = topic.id if field.name == "topic_id" else topic.name
        elif field.name in VALUES:
            values[field.name] = VALUES[field.name]
    return values


def without_topics(values):
    """In many APIs, a null list means all topics."""
    return {name: [without_topics(item) if isinstance(item, dict) else item for item in value] if isinstance(value, list)
            else value for name, value in values.items() if name not in TOPIC_LISTS}


def api_probes(node, client, topics, small):
    def send(api, version, values):
        codec = Codec(api, version)
        return request(node, api.key, version, (b"\0" if codec.flexible else b"") + codec.encode(api.request.root, values))
    by_key = {api.key: api for api in APIS.values()}
    for served in client.ask("ApiVersions", 0)["api_keys"]:
        api = by_key[served["api_key"]]
        ask = functools.partial(send, api, served["max_version"])
        named = {} if api.name in NAME_NOTHING else fill(api.request.root, [small] if api.name in NAME_ONE_TOPIC else topics)
        unnamed = without_topics(named)
        yield Probe(api.name, api.name, functools.partial(ask, unnamed))
        if named != unnamed:
            yield Probe(f"{api.name}, by name", api.name, functools.partial(ask, named))


def route_probes(node, topic):
    """A POST has no body, so a route that needs one rejects it."""
    def send(method, path):
        connection = UnixConnection(node.data_dir / "admin.sock")
        connection.connect()
        connection.sock.settimeout(deadline_for(30))
        connection.request(method, path)
        response = connection.getresponse()
        body = response.read()
        connection.close()
        assert response.status in ((200, 409) if method == "GET" else (200, 400, 409)), f"{method} {path}: {body}"
        return body
    for pattern, (method, _) in ROUTES.items():
        path = pattern.format(id=1, topic=topic.name, partition=0)
        # The metrics come from the same scan as the pages.
        activity = "status" if pattern == "/v1/metrics" else re.sub(r"\{\w+\}", "{}", pattern)
        yield Probe(f"{method} {pattern}", activity, functools.partial(send, method, path + QUERIES.get(pattern, "")))


def page_probes(node, topic):
    def load(path):
        def with_status():
            text = node.http(path)[1]
            return ("chronik_cluster_status_age" in text or "sees it" in text) and text.encode()
        return wait_until(with_status, 30, f"{path} shows the cluster")
    for path in "/metrics", "/", f"/topics/{topic.name}":
        yield Probe(f"GET {path}", "status", functools.partial(load, path))
