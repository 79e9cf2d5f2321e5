# SPDX-License-Identifier: Apache-2.0
"""The parts that the tests of links share: a load on the source, and a move under kills."""

import contextlib
import itertools
import json
import subprocess
import threading

import confluent_kafka
from confluent_kafka import TopicPartition
from confluent_kafka.admin import AdminClient, NewTopic

from chronik_process import BUILD, deadline_for, wait_until
from cluster_nodes import ClusterTest, Writer, admin, ctl, read_records

QUICK = {"log_level": 0, "retry.backoff.ms": 20, "reconnect.backoff.max.ms": 200, "topic.metadata.refresh.fast.interval.ms": 20}
# Writers have one request in flight: with more, librdkafka 2.0 can fail for good when a leader of Apache Kafka is killed.
SINGLY = {"max.in.flight": 1}
SMALL = "[groups]\noffsets_topic_partitions = 1\n[transactions]\nstate_topic_partitions = 1\n"
COMPACTED = {"cleanup.policy": "compact", "max.compaction.lag.ms": "200", "segment.ms": "200"}


def create(addresses, topic, partitions=1, config=()):
    client = AdminClient({"bootstrap.servers": addresses, **QUICK})
    new = NewTopic(topic, partitions, addresses.count(",") + 1, config=dict(config))
    client.create_topics([new], operation_timeout=deadline_for(30))[topic].result()


def send(addresses, topic, values):
    """Returns the errors."""
    producer, errors = confluent_kafka.Producer({"bootstrap.servers": addresses, "enable.idempotence": True, **QUICK}), []
    for value in values:
        producer.produce(topic, value, partition=0, on_delivery=lambda error, _: error and errors.append(error.name()))
    assert producer.flush(deadline_for(60)) == 0
    return errors


def consume(addresses, topic, count):
    """Reads as the group "readers", from its offset, and commits."""
    consumer = confluent_kafka.Consumer({"bootstrap.servers": addresses, "group.id": "readers", "auto.offset.reset": "earliest",
                                         "enable.auto.commit": False, **QUICK})
    consumer.assign([TopicPartition(topic, 0)])
    records = [consumer.poll(deadline_for(60)) for _ in range(count)]
    consumer.commit(records[-1], asynchronous=False)
    consumer.close()
    return [record.value() for record in records]


def first_offset(addresses, topic):
    consumer = confluent_kafka.Consumer({"bootstrap.servers": addresses, "group.id": "unused", "enable.auto.commit": False,
                                         **QUICK})
    consumer.assign([TopicPartition(topic, 0, confluent_kafka.OFFSET_BEGINNING)])
    with contextlib.closing(consumer):
        return consumer.poll(deadline_for(60)).offset()


def delete_records(addresses, topic, before):
    command = [BUILD / "bin/chronikctl", "--bootstrap", addresses, "topic", "delete-records", topic, "--before", str(before)]
    subprocess.run([*command, "--execute"], check=True, stdout=subprocess.DEVNULL)


def status(node):
    return admin(node, "GET", "/v1/links")[1]["links"][0]


class Transactions(threading.Thread):
    """Overwrites and deletes ten keys of "state", logs each step to "events", and aborts every third transaction."""

    def __init__(self, addresses):
        super().__init__(daemon=True)
        self.config = {"bootstrap.servers": addresses, "transactional.id": "t", "compression.type": "zstd", **SINGLY, **QUICK}
        self.acked, self.stopping = [], False
        self.start()

    def run(self):
        producer = confluent_kafka.Producer(self.config)
        producer.init_transactions()
        for number in itertools.takewhile(lambda _: not self.stopping, itertools.count(1)):
            producer.begin_transaction()
            producer.produce("state", b"%d" % number if number % 7 else None, b"%d" % (number % 10))
            producer.produce("events", b"%d" % number, headers={"n": b"x" * 300})
            producer.flush()
            if number % 3 == 0:
                producer.abort_transaction()
            else:
                producer.commit_transaction()
                self.acked.append(b"%d" % number)

    def stop(self):
        self.stopping = True
        self.join()


def await_progress(*writers):
    goals = [len(writer.acked) + 20 for writer in writers]
    wait_until(lambda: all(len(w.acked) >= goal for w, goal in zip(writers, goals, strict=True)), 120, "the writers go on")


class LinkTest(ClusterTest):
    def link(self, node, command, *options):
        return self.run_ctl(node, "link", command, "move", *options)

    def verify(self, node, *topics, exit_code=0):
        chosen = [word for topic in topics for word in ("--topic", topic)]
        result = ctl(node, "link", "verify", "move", "--within", int(deadline_for(30)), *chosen)
        self.assertEqual(result.returncode, exit_code, result.stdout + result.stderr)

    def await_problem(self, node, text):
        node.await_event(lambda: text in json.dumps(status(node)), 60, f"the link says: {text}")

    def check_kit(self, source, topic):
        kit = subprocess.run([BUILD / "bin/chronik-link-source-conformance",
                              "--plugin", BUILD / "lib/chronik/plugins/link_kafka.so",
                              "--source", source, "--topic", topic], capture_output=True, text=True, check=False)
        self.assertTrue(kit.returncode == 0 and "SKIPPED" not in kit.stdout, kit.stdout + kit.stderr)

    def check_move(self, source, restart_source_leader, cluster):
        node = cluster.nodes[1]
        for topic, config in (("plain", {}), ("events", {}), ("state", COMPACTED)):
            create(source, topic, config=config)
        writers = plain, transactions = Writer(source, "plain", more=SINGLY), Transactions(source)
        await_progress(*writers)
        wait_until(lambda: first_offset(source, "state") > 0, 120, "the source compacts")
        delete_records(source, "plain", 5)
        self.link(node, "create", "--source", source, "--topics", "plain|events|state", "--groups", "read.*")
        node.await_event(lambda: [topic["offsets"] > 0 for topic in status(node)["topics"]] == [True] * 3, 60, "the copy begins")
        self.assertEqual(send(cluster.addresses, "plain", [b"early"]), ["POLICY_VIOLATION"])
        for topic in ("state", "plain"):
            victim = cluster.nodes[wait_until(lambda topic=topic: self.settled(cluster.leaders(topic, 1)), 30, "a leader")[0]]
            victim.kill()
            restart_source_leader(topic)
            await_progress(*writers)
            victim.start()
        delete_records(source, "plain", 11)
        read = consume(source, "events", 25)
        self.verify(node)
        for writer in writers:
            writer.stop()
        self.link(node, "promote", "--wait")

        self.verify(node, "plain", "events", "state")
        for topic, level in itertools.product(("plain", "events"), ("read_committed", "read_uncommitted")):
            there, here = (read_records(at, topic, 0, {"isolation.level": level}) for at in (source, cluster.addresses))
            self.assertEqual(here, there, (topic, level))
        self.assertEqual([value for *_, value in read_records(cluster.addresses, "plain")], plain.acked[11:])
        moved = Transactions(cluster.addresses)
        await_progress(moved)
        moved.stop()
        everything = transactions.acked + moved.acked
        self.assertEqual(read + consume(cluster.addresses, "events", len(everything) - len(read)), everything)
        self.verify(node, "events")
        send(source, "events", [b"late"])
        self.verify(node, "events", exit_code=11)
        self.link(node, "delete")
