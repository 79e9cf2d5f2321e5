# SPDX-License-Identifier: Apache-2.0
"""Has a release write the segments, groups, owners and unfinished deletion that segmented_data_test.py opens.

As in write_data.py, the first half is in snapshots and checkpoints, and the second half in the logs of nodes that were killed.
"""

import contextlib
import shutil
import socket

import wire_client
from chronik_process import wait_until
from record_batches import Record
from segmented_nodes import BATCH_DISTANCE_MS, SegmentedNodes, timestamp_at
from share_members import ACCEPT, RELEASE, configure
from stored_content import EPOCH_MS, read_partition
from wire_client import Client
from write_aged import OPERATOR_FILES
from write_data import HOST, PORTS, Workload, await_written, sample_records
from write_stretched import await_archived

HOUR_MS = 3600 * 1000


def write_segments(nodes, workload, half):
    """Writes six batches: segments of three in the first half, and of two in the second."""
    segment_ms = str((3 - half) * BATCH_DISTANCE_MS - 1)
    workload.set_configs("segments", {"segment.ms": segment_ms})
    for node in nodes.nodes.values():  # each replica sets the bounds by the config that it knows
        wait_until(lambda node=node: segment_ms in str(Client([node]).describe_configs(wire_client.TOPIC_RESOURCE, "segments")),
                   60, "the node has the config")
    producer = workload.producer()
    for offset in range(6 * half, 6 * half + 6):
        producer.send("segments", 0, [Record(timestamp_at(offset), None, b"batch %d" % offset, [])])


def write_queue(nodes, half):
    """Of the jobs with the keys a, b, a and b, the first is to be delivered again, and the second is done."""
    group = f"ordered-{half}"
    with nodes.worker(group, 1) as worker:
        assert configure(worker.ask, group, {"share.auto.offset.reset": "earliest", "share.ordering": "key"})["error_code"] == 0
        assert worker.join().fetch() == [(0, 1, 1)]
        assert worker.acknowledge((0, 1, RELEASE, ACCEPT)) == 0
    return group


def write_streams_group(nodes, half):
    group = f"streams-{half}"
    with nodes.streams_member(group, 1) as member:
        member.await_tasks().beat()
        assert member.commit("words", 2 + half) == 0
        return {group: {"epoch": member.epoch, "tasks": member.tasks}}


def write_owned(nodes, half):
    """The first file has every kind of entry."""
    file = nodes.files / f"owned-{half}.toml"
    entries = '[[topics]]\nname = "bank.loans"\npartitions = 1\n' if half else (nodes.files / "cluster.toml").read_text()
    file.write_text(f'owner = "team-{half}"\n' + ('prefixes = ["bank"]\n' if half else "") + entries)
    nodes.ctl("apply", file, "--execute")


def match_indexes(nodes):
    """How much of the log of "doomed" is durable on each follower of node 1."""
    [partition] = nodes.get("/v1/partitions?topic=doomed")["partitions"]
    return [follower["match_index"] for follower in partition["local"]["followers"]]


@contextlib.contextmanager
def deletion_under_way(nodes):
    """Freezes "doomed" for a deletion, which waits for its open transaction. The caller kills the nodes meanwhile."""
    await_archived(nodes)  # so that the freeze is the next entry
    nodes.client_of(1)
    before, api = max(match_indexes(nodes)), wire_client.DELETE_TOPICS
    request = wire_client.encode("hhis" + api.request, [api.key, api.version, 1, "compat", ["doomed"], HOUR_MS])
    with socket.create_connection((nodes.nodes[1].host, nodes.nodes[1].port)) as connection:
        connection.sendall(wire_client.encode("y", [request]))
        wait_until(lambda: min(match_indexes(nodes)) > before, 60, "every replica has the freeze")
        yield


def write_half(nodes, workload, half, expected):
    """Returns the producer whose transaction on "doomed" stays open."""
    write_segments(nodes, workload, half)
    workload.producer().send("replicated", 0, sample_records("replicated", 5 * half))
    expected["queues"].append(write_queue(nodes, half))
    expected["streams"] |= write_streams_group(nodes, half)
    write_owned(nodes, half)
    producer = workload.producer(f"doomed-{half}")
    producer.send("doomed", 0, sample_records("doomed", 5 * half))
    return producer


def create_topics(nodes, workload):
    nodes.client.create_topic("plain")
    nodes.client.create_topic("doomed")
    nodes.client.create_topic("words", 2)
    nodes.client.create_topic("replicated", configs={"durability": "replicated"})
    nodes.client.create_topic("segments")
    nodes.client.create_topic("jobs")
    workload.producer().send("jobs", 0, [Record(EPOCH_MS, key, b"job", []) for key in (b"a", b"b", b"a", b"b")])
    workload.producer().send("words", 0, sample_records("word", 0))


def write_segmented(programs, archive):
    with SegmentedNodes(programs, HOST, PORTS) as nodes:
        shutil.copytree(OPERATOR_FILES, nodes.files)
        nodes.start()
        workload, expected = Workload(nodes.client), {"queues": [], "streams": {}}
        create_topics(nodes, workload)
        first = write_half(nodes, workload, 0, expected)
        with deletion_under_way(nodes):
            nodes.kill()
        nodes.start()
        nodes.nodes[1].await_event(lambda: any("was not completed" in node.log for node in nodes.nodes.values()), 60,
                                   "the first deletion is abandoned")
        first.end(True)
        workload.force_metadata_snapshot()
        nodes.stop()
        nodes.start()
        second = write_half(nodes, workload, 1, expected)
        workload.open_transactions.append(second.last)
        expected |= {"content": await_written(nodes, workload), "owners": nodes.owners(), "transaction": second.last}
        assert set(expected["owners"].values()) == {"team-0", "team-1"}, expected["owners"]
        with deletion_under_way(nodes):
            workload.producer().send("replicated", 0, sample_records("not synced", 10))
            expected["content"]["topics"]["replicated"]["partitions"] = [read_partition(nodes.client, "replicated", 0)]
            nodes.kill()
        nodes.pack(archive, expected, [nodes.files])
        for number in nodes.nodes:
            entries = nodes.ctl("log", "dump", "--topic", "doomed", "--partition", 0, number=number)
            assert sum(entry.get("kind") == "freeze" for entry in entries) == 2, f"node {number} lacks a freeze: {entries}"
