# SPDX-License-Identifier: Apache-2.0
"""Applications that go on while every node restarts in turn, or while their partitions move."""

import concurrent.futures
import contextlib
import threading

from catalog import story
from control import BROKER
from members import CLASSIC, Group
from readers import draw_reader, read_all, reset_group, resume_group, summary
from retention_stories import aged_topic
from transaction_stories import values
from waiting import until
from writers import TransactionalWriter, Writer, numbered


@contextlib.contextmanager
def traffic(s, topic, partitions):
    """Keeps a producer and a group of two running, and then notes what the group has missed."""
    writer = Writer(s, {"compression.type": s.draw("compression", "none", "lz4"),
                        "linger.ms": s.draw("linger.ms", 0, 50)})
    group, stop = Group(s, topic, partitions, CLASSIC | {"enable.auto.commit": True}), threading.Event()
    group.join()
    group.join()
    group.await_balance()

    def run():
        while not stop.wait(0.1):
            writer.send(topic, numbered(writer.sent), partition=writer.sent % partitions)
            writer.producer.poll(0)
            group.poll()
    with concurrent.futures.ThreadPoolExecutor() as pool:
        running = pool.submit(run)
        try:
            yield
        finally:
            stop.set()
        running.result()
    writer.flush()
    s.note("errors of the producer", sorted(set(writer.errors)))
    group.await_values(writer.acknowledged)
    sent = sorted(range(writer.sent), key=lambda number: number % partitions)
    s.note("each record is stored once, in order", [int(each.value) for each in read_all(s, topic, partitions)] == sent)


def await_preferred_leaders(s, topic):
    until(lambda: all(each["leader_id"] == each["replica_nodes"][0] for each in s.control.partitions(topic)),
          "the preferred leaders", 0.5)


@story(restarts=True)
def rolling_restart(s):
    """A producer and a group run through a rolling restart, and through the return of the leaderships."""
    topic = s.topic("orders", 3)
    with traffic(s, topic, 3):
        s.restart()
        await_preferred_leaders(s, topic)


@story(nodes=(3,), restarts=True)
def crowded_node(s):
    """A producer and a group use a topic whose only replicas are on one node. chronik's balancer moves some away."""
    topic = s.place("orders", [[1]] * 24, {"min.insync.replicas": 1})

    def relieved():
        """Beside other plays of this story, the balancer may move only their replicas."""
        topics = s.control.ask(1, "Metadata", 12, topics=None)["topics"]
        nodes = [node for each in topics for partition in each["partitions"] for node in partition["replica_nodes"]]
        return nodes.count(1) < len(nodes) / 3 + 8
    with traffic(s, topic, 24):
        if s.of_kafka:
            until(relieved, "the moves of the balancer", 0.5)
        await_preferred_leaders(s, topic)


@story(restarts=True)
def restart_at_retention(s):
    """A group waits at the log start of an aged topic, and a transaction is open, during a rolling restart."""
    (topic, hours), ledger, writer = aged_topic(s), s.topic("ledger"), TransactionalWriter(s)
    reset_group(s, topic, s.note_log_start("log start", topic))
    writer.begin(ledger, [(None, b"before")])
    s.restart()
    writer.write(ledger, [(None, b"after")])
    writer.end(commit=True)
    s.note("transaction", values(read_all(s, ledger)))
    await_preferred_leaders(s, topic)
    s.retain(topic, hours - s.draw("hours later", 0, 8, 30))
    s.note_log_start("later log start", topic)
    s.note("replayed", summary(resume_group(s, topic, draw_reader(s))))
    s.retain(topic, 40)
    s.note_log_start("last log start", topic)


def reassign(s, topic, replicas):
    """Moves partition 0, and returns once the first of `replicas` leads it."""
    topics = [{"name": topic, "partitions": [{"partition_index": 0, "replicas": replicas}]}]
    response = s.control.ask(1, "AlterPartitionReassignments", 0, topics=topics, timeout_ms=60000)
    assert response["responses"][0]["partitions"][0]["error_code"] == 0, response
    until(lambda: s.control.partitions(topic)[0]["replica_nodes"] == replicas, "the reassignment", 0.25)

    def leads():
        s.control.ask(1, "ElectLeaders", 2, topic_partitions=[{"topic": topic, "partitions": [0]}], timeout_ms=60000)
        return s.control.leader(topic) == replicas[0]
    until(leads, "the election", 0.25)


@story(nodes=(3,))
def moved_partition(s):
    """A small partition moves under a throttle, and changes its leader twice, while a producer and a group run."""
    first, second, third = s.random.sample(s.nodes, 3)
    throttled = {f"{side}.replication.throttled.replicas": "*" for side in ("leader", "follower")}
    topic = s.place("orders", [[first, second], [second, third]], throttled)
    for node in s.nodes:
        rates = [{"name": f"{side}.replication.throttled.rate", "value": "1000000"} for side in ("leader", "follower")]
        resource = {"resource_type": BROKER, "resource_name": str(node), "configs": rates}
        s.note(f"throttle of node {node}",
               s.control.ask(node, "IncrementalAlterConfigs", 1, resources=[resource])["responses"][0]["error_code"])
    with traffic(s, topic, 2):
        reassign(s, topic, [third, second])
        reassign(s, topic, [first, third, second])
