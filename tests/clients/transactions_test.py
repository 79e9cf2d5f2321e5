# SPDX-License-Identifier: Apache-2.0
"""Goal: transactions of an unmodified client are all or nothing for read_committed readers, exactly once from topic to topic,
and a producer whose place was taken writes nothing more.

Method: confluent-kafka's transactional producer against the release binary; one node, then three with the coordinator killed
while transactions are open.
"""

import contextlib
import unittest

import confluent_kafka
import confluent_kafka.admin

from chronik_process import Chronikd, wait_until
from cluster_nodes import Cluster, ClusterTest
from differential.wire import Connection

CONFIG = ('[groups]\ninitial_rebalance_delay = "100ms"\noffsets_topic_partitions = 3\n'
          '[transactions]\nstate_topic_partitions = 3\ntimeout_check_interval = "200ms"\n')
PARTITIONS = 3


def transactional(address, name="id", **more):
    producer = confluent_kafka.Producer({"bootstrap.servers": address, "transactional.id": name, "linger.ms": 0, "log_level": 0,
                                         "transaction.timeout.ms": 60000, "reconnect.backoff.max.ms": 200, **more})
    producer.init_transactions(60)
    return producer


def values(address, topic="t", isolation="read_committed", partitions=PARTITIONS):
    """What a reader sees, up to where it may read."""
    consumer = confluent_kafka.Consumer({"bootstrap.servers": address, "group.id": "unused", "enable.auto.commit": False,
                                         "enable.partition.eof": True, "isolation.level": isolation, "log_level": 0})
    consumer.assign([confluent_kafka.TopicPartition(topic, p, confluent_kafka.OFFSET_BEGINNING) for p in range(partitions)])
    seen, ends = [], set()
    while len(ends) < partitions:
        message = consumer.poll(30)
        assert message is not None, "silence"
        if not message.error():
            seen.append(message.value())
        elif message.error().code() == confluent_kafka.KafkaError._PARTITION_EOF:
            ends.add(message.partition())
    consumer.close()
    return sorted(seen)


def write(producer, prefix, count, topic="t"):
    written = [f"{prefix}-{i}".encode() for i in range(count)]
    for i, value in enumerate(written):
        producer.produce(topic, value, partition=i % PARTITIONS)
    assert producer.flush(60) == 0
    return written


def create(address, *topics):
    admin = confluent_kafka.admin.AdminClient({"bootstrap.servers": address, "log_level": 0})
    created = admin.create_topics([confluent_kafka.admin.NewTopic(t, PARTITIONS) for t in topics], operation_timeout=90)
    for future in created.values():
        future.result(120)


def coordinator_of(cluster, name, topic="__transaction_state"):
    """The node that coordinates a transactional id; with __consumer_offsets, a group."""
    code = 0
    for char in name:
        code = (code * 31 + ord(char)) & 0xFFFFFFFF
    code = code - 2**32 if code >= 2**31 else code
    through = 1 if cluster.nodes[1].process.poll() is None else 2
    leaders = wait_until(lambda: ClusterTest.settled(cluster.leaders(topic, through)), 20, "coordinators")
    return leaders[abs(code) % len(leaders)]


def find_coordinator(node, key, key_type):
    """The coordinator that this node names for a group (0) or a transactional id (1), once there is one."""
    with contextlib.closing(Connection(node.address, 120)) as connection:
        return wait_until(lambda: max(0, connection.ask("FindCoordinator", 2, key=key, key_type=key_type)["node_id"]), 60, key)


class OneNode(unittest.TestCase):
    def setUp(self):
        self.node = self.enterContext(Chronikd(config=CONFIG))
        create(self.node.address, "t")

    def test_what_was_committed_is_seen_and_what_was_aborted_never(self):
        producer = transactional(self.node.address)
        committed = []
        for round_number in range(10):
            producer.begin_transaction()
            written = write(producer, f"round{round_number}", 20)
            if round_number % 3 == 1:
                producer.abort_transaction(120)
            else:
                producer.commit_transaction(120)
                committed += written
        wait_until(lambda: values(self.node.address) == sorted(committed), 20, "what was committed is seen, nothing else")
        self.assertEqual(len(values(self.node.address, isolation="read_uncommitted")), 200)

    def test_an_open_transaction_is_seen_by_nobody_who_reads_committed(self):
        open_one = transactional(self.node.address, "open")
        open_one.begin_transaction()
        hidden = write(open_one, "open", 6)
        other = transactional(self.node.address, "other")
        other.begin_transaction()
        behind = write(other, "other", 6)
        other.commit_transaction(120)
        self.assertEqual(values(self.node.address), [])
        open_one.commit_transaction(120)
        wait_until(lambda: values(self.node.address) == sorted(hidden + behind), 20, "both are seen")

    def test_an_operator_aborts_an_open_transaction_as_kafkas_tool_does(self):
        hanging, later = transactional(self.node.address, **{"transaction.timeout.ms": 900000}), transactional(self.node.address, "b")
        hanging.begin_transaction()
        write(hanging, "hanging", 1)
        later.begin_transaction()
        committed = write(later, "later", 1)
        later.commit_transaction(120)
        self.assertEqual(values(self.node.address), [])
        connection = Connection(self.node.address, 120)
        self.addCleanup(connection.close)
        topics = [{"name": "t", "partition_indexes": [0]}]
        producers = connection.ask("DescribeProducers", 0, topics=topics)["topics"][0]["partitions"][0]["active_producers"]
        [found] = [producer for producer in producers if producer["current_txn_start_offset"] == 0]

        def abort(**changed):
            marker = {"producer_id": found["producer_id"], "producer_epoch": found["producer_epoch"], "topics": topics} | changed
            return connection.ask("WriteTxnMarkers", 1, markers=[marker])["markers"][0]["topics"][0]["partitions"][0]["error_code"]
        self.assertEqual(abort(producer_id=-1), 42)
        self.assertEqual(abort(topics=[{"name": "__transaction_state", "partition_indexes": [0]}]), 17)
        self.assertEqual(abort(), 0)
        wait_until(lambda: values(self.node.address) == committed, 30, "the later transaction is read")

    def test_a_second_instance_ends_what_the_first_left_open_and_fences_it(self):
        first = transactional(self.node.address)
        first.begin_transaction()
        write(first, "zombie", 6)
        second = transactional(self.node.address)
        second.begin_transaction()
        kept = write(second, "second", 6)
        with self.assertRaises(confluent_kafka.KafkaException) as refused:
            first.commit_transaction(120)
        self.assertTrue(refused.exception.args[0].fatal())
        second.commit_transaction(120)
        wait_until(lambda: values(self.node.address) == sorted(kept), 20, "only the second instance's are seen")

    def test_a_transaction_that_takes_too_long_is_aborted(self):
        producer = transactional(self.node.address, **{"transaction.timeout.ms": 1000})
        producer.begin_transaction()
        write(producer, "late", 3)
        other = transactional(self.node.address, "other")
        other.begin_transaction()
        kept = write(other, "kept", 3)
        other.commit_transaction(120)
        wait_until(lambda: values(self.node.address) == sorted(kept), 60, "it was aborted")
        with self.assertRaises(confluent_kafka.KafkaException):
            producer.commit_transaction(120)

    def test_a_restart_forgets_no_transaction(self):
        producer = transactional(self.node.address)
        producer.begin_transaction()
        before = write(producer, "before", 6)
        self.node.restart()
        after = write(producer, "after", 6)
        producer.commit_transaction(60)
        wait_until(lambda: values(self.node.address) == sorted(before + after), 20, "all of it is there")


class FromTopicToTopic:
    """Copies "in" to "out", offsets and copies in one transaction, and begins again from the group's offsets when refused."""

    def __init__(self, address, group):
        self.address, self.group = address, group

    def run(self, count, disturb=lambda: None):
        """Copies at least `count` records, and returns how many."""
        copied = 0
        while copied < count:
            producer = transactional(self.address, "copier")
            consumer = confluent_kafka.Consumer({
                "bootstrap.servers": self.address, "group.id": self.group, "auto.offset.reset": "earliest", "log_level": 0,
                "enable.auto.commit": False, "isolation.level": "read_committed", "reconnect.backoff.max.ms": 200})
            consumer.subscribe(["in"])
            try:
                while copied < count:
                    batch = [m for m in consumer.consume(50, 1) if not m.error()]
                    if not batch:
                        continue
                    producer.begin_transaction()
                    for message in batch:
                        producer.produce("out", message.value(), partition=message.partition())
                    disturb()
                    producer.send_offsets_to_transaction(consumer.position(consumer.assignment()),
                                                         consumer.consumer_group_metadata(), 30)
                    producer.commit_transaction(60)
                    copied += len(batch)
            except confluent_kafka.KafkaException as failure:
                if failure.args[0].txn_requires_abort():
                    producer.abort_transaction(60)
            finally:
                consumer.close()
        return copied


class ThreeNodes(ClusterTest):
    def setUp(self):
        self.cluster = self.enterContext(Cluster(3))
        create(self.cluster.addresses, "in", "out", "t")

    def test_a_killed_coordinator_leaves_each_transaction_all_or_nothing(self):
        addresses = self.cluster.addresses
        producer = transactional(addresses)
        committed = []
        for round_number in range(6):
            producer.begin_transaction()
            written = write(producer, f"round{round_number}", 12)
            if round_number == 2:
                victim = coordinator_of(self.cluster, "id")
                self.cluster.nodes[victim].kill()
            if round_number % 3 == 1:
                producer.abort_transaction(60)
            else:
                producer.commit_transaction(60)
                committed += written
        wait_until(lambda: values(addresses) == sorted(committed), 30, "what was committed is seen, nothing else")

    def test_a_copy_is_exactly_once_though_nodes_are_killed(self):
        addresses = self.cluster.addresses
        source = confluent_kafka.Producer({"bootstrap.servers": addresses, "log_level": 0})
        for i in range(600):
            source.produce("in", str(i).encode(), partition=i % PARTITIONS)
        self.assertEqual(source.flush(30), 0)
        nodes, killed = self.cluster.nodes, []
        # The group's coordinator dies with that of the transactions.
        group = next(name for name in (f"copiers-{n}" for n in range(100))
                     if find_coordinator(nodes[1], name, 0) == find_coordinator(nodes[1], "copier", 1))

        # librdkafka never ends send_offsets_to_transaction() if the coordinator that it knows for the group is dead (its issue
        # 5511). So the node dies in the first transaction of a new producer, which asks for the coordinator after it has moved.
        def disturb():
            if not killed:
                killed.append(coordinator_of(self.cluster, "copier"))
                nodes[killed[0]].kill()
                wait_until(lambda: all(find_coordinator(nodes[n], group, 0) not in killed for n in nodes if n not in killed),
                           60, "the group has a new coordinator")
        copier = FromTopicToTopic(addresses, group)
        copier.run(600 - copier.run(200), disturb)
        self.assertTrue(killed)
        wait_until(lambda: values(addresses, "out") == sorted(str(i).encode() for i in range(600)), 30, "each is there once")


if __name__ == "__main__":
    unittest.main(verbosity=2)
