# SPDX-License-Identifier: Apache-2.0
"""Everything that clients and operators can read from one node, as JSON values that can be stored and compared."""

import wire_client
from chronik_process import wait_until
from cluster_nodes import admin

SET_FOR_TOPIC = 1  # DescribeConfigs' source DYNAMIC_TOPIC_CONFIG
# A time in the past, so that every timestamp is already older than any default retention when it is recorded.
EPOCH_MS = 1_500_000_000_000


def text(data):
    return None if data is None else bytes(data).decode("latin-1")


def row(offset, producer_id, record):
    return {"offset": offset, "producer_id": producer_id, "timestamp": record.timestamp, "key": text(record.key),
            "value": text(record.value), "headers": [[name, text(value)] for name, value in record.headers]}


def read_partition(client, topic, partition):
    found = {"log_start_offset": client.offset_at(topic, partition, -2)}
    for isolation, end, committed in (("read_uncommitted", "high_watermark", False),
                                      ("read_committed", "last_stable_offset", True)):
        found[end], records = client.read(topic, partition, committed)
        found[isolation] = [row(*record) for record in records]
    found["offset_by_time"] = client.offset_at(topic, partition, EPOCH_MS + 7)
    return found


def read_topics(client, node):
    topics = {}
    for partition in admin(node, "GET", "/v1/partitions")[1].get("partitions", []):
        name = partition["topic"]
        if name not in topics:
            configs = client.describe_configs(wire_client.TOPIC_RESOURCE, name)
            topics[name] = {"id": partition["topic_id"], "replicas": [], "partitions": [],
                            "configs": {key: value for key, value, source in configs if source == SET_FOR_TOPIC}}
        topics[name]["replicas"].append(partition["replicas"])
        if not name.startswith("__"):  # coordinators may rewrite their own logs
            topics[name]["partitions"].append(read_partition(client, name, partition["partition"]))
    return topics


def read_groups(client):
    groups = {}
    listed = [group for node in client.nodes for group in wire_client.Client([node]).call(wire_client.LIST_GROUPS)[1]]
    for name, protocol_type in listed:
        offsets = client.call(wire_client.OFFSET_FETCH, name, None)[1]
        groups[name] = {"protocol_type": protocol_type,
                        "offsets": {f"{topic}-{partition}": [offset, metadata]
                                    for topic, partitions in offsets for partition, offset, metadata in partitions}}
        if name.startswith("classic"):
            _, [(_, state, _, protocol, members)] = client.call(wire_client.DESCRIBE_GROUPS, [name])
            groups[name] |= {"state": state, "protocol": protocol,
                             "members": [[member, client_id, text(subscription), text(assignment)]
                                         for member, client_id, _, subscription, assignment in members]}
    return groups


def read_content(nodes, number):
    """Reads from the replicas of node `number` of a StoredNodes."""
    client, node = nodes.client_of(number), nodes.nodes[number]
    cluster = admin(node, "GET", "/v1/cluster")[1]
    return {"cluster_id": cluster.get("cluster_id"),
            "members": {str(m["id"]): [m["generation"], m.get("incarnation")] for m in cluster.get("members", [])},
            "topics": read_topics(client, node), "groups": read_groups(client)}


def differences(expected, found, path=""):
    """Yields one line for each place where two JSON values differ."""
    if isinstance(expected, list) and isinstance(found, list):
        expected, found = dict(enumerate(expected)), dict(enumerate(found))
    if isinstance(expected, dict) and isinstance(found, dict):
        for key in expected | found:
            yield from differences(expected.get(key, "(absent)"), found.get(key, "(absent)"), f"{path}/{key}")
    elif expected != found:
        yield f"{path}: expected {str(expected)[:200]}, found {str(found)[:200]}"


def await_no_problems(find, what):
    """Waits until `find` yields nothing. A failure shows what it yielded last."""
    problems = []

    def solved():
        problems[:] = find()
        return not problems
    try:
        wait_until(solved, 60, what)
    except AssertionError as error:
        error.add_note("\n".join(problems[:20]))
        raise
