# SPDX-License-Identifier: Apache-2.0
"""Goal: a failover and back loses no record, carries the groups along, and sends only what is new. (B23, B27)

Method: real brokers follow the manual. The standby advertises a relay, which counts the bytes.
"""

import itertools
import json
import random
import threading
import unittest

import confluent_kafka

from chronik_process import Chronikd, deadline_for, wait_until
from cluster_nodes import ClusterTest, SteadyCluster, admin, await_healthy, ctl, read_all
from counting_relay import CountingRelay
from link_pair import CONFIG, EARLIEST, ask, bound, committed
from links import QUICK, create, delete_records, send

PARTITIONS, RECORD_BYTES = 3, 20000


class FailbackTest(ClusterTest):
    def setUp(self):
        self.random = random.Random(1)
        self.standby = Chronikd(config=CONFIG)
        self.relay = self.enterContext(CountingRelay(self.standby.port))
        self.standby.args += ["--advertised-listener", self.relay.address]
        self.enterContext(self.standby)

    def write(self, node, records):
        """Sends the same values to each partition, and returns them."""
        values = [self.random.randbytes(RECORD_BYTES) for _ in range(records)]
        producer = confluent_kafka.Producer({"bootstrap.servers": node.address, "enable.idempotence": True, **QUICK})
        for partition in range(PARTITIONS):
            for value in values:
                producer.produce("t", value, value[:8], partition)
        self.assertEqual(producer.flush(deadline_for(60)), 0)
        return values

    def holds(self, node, topic, values):
        return all(read_all(node.address, topic, partition, {"fetch.wait.max.ms": 10}) == values
                   for partition in range(PARTITIONS))

    def topics(self, node):
        listed = json.loads(self.run_ctl(node, "--format", "json", "topic", "list"))["topics"]
        return sorted(topic["name"] for topic in listed if not topic["name"].startswith("__"))

    def set_group(self, node):
        self.run_ctl(node, "group", "reset-offsets", "g", "--topic", "t", "--to", "latest", "--execute")

    def follow(self, node, source, *options):
        self.run_ctl(node, "link", "create", "l", "--source", source, "--topics", ".*", "--groups", ".*", *options)
        self.run_ctl(node, "link", "status", "l", "--wait", "--within", int(deadline_for(60)))

    def take_over(self, node, *options):
        self.run_ctl(node, "link", "promote", "l", "--wait", "--within", int(deadline_for(60)), *options)
        self.run_ctl(node, "link", "delete", "l")

    def verify(self, node):
        self.assertIn(f"group offsets: {PARTITIONS} equal", self.run_ctl(node, "link", "verify", "l"))

    def begin(self, primary, addresses, records, config=()):
        create(addresses, "t", PARTITIONS, config)
        self.values = self.write(primary, records)
        self.set_group(primary)
        self.follow(self.standby, addresses)

    def fail_over_and_back(self, primary, left_behind):
        self.take_over(self.standby, "--accept-loss")
        lost, new = self.write(primary, 3), self.write(self.standby, 40)
        for node in (primary, self.standby):
            self.set_group(node)
        check = ("link", "check", "l", "--source", self.relay.address, "--topics", ".*")
        self.assertEqual(ctl(primary, *check).returncode, 1)
        self.assertIn("t.left-behind", self.run_ctl(primary, *check, "--failback"))
        before = self.relay.bytes
        self.follow(primary, self.relay.address, "--failback")
        ratio = (self.relay.bytes - before) / (len(new) * PARTITIONS * RECORD_BYTES)
        self.assertTrue(1 <= ratio <= 1.2, ratio)
        self.verify(primary)
        self.take_over(primary)
        self.values += new + self.write(primary, 2)
        self.assertTrue(self.holds(primary, "t", self.values))
        wait_until(lambda: self.holds(primary, left_behind, lost), 30, f"{left_behind} has only the records behind the cut")

        self.set_group(primary)
        self.follow(self.standby, primary.address, "--failback")
        self.verify(self.standby)
        self.assertTrue(self.holds(self.standby, "t", self.values))
        wait_until(lambda: self.topics(self.standby) == ["t"], 30, "the standby has left nothing behind")


class OneNode(FailbackTest):
    def test_twice(self):
        primary = self.enterContext(Chronikd(config=CONFIG))
        self.begin(primary, primary.address, 60)
        self.fail_over_and_back(primary, "t.left-behind")
        for node in (primary, self.standby):
            node.restart()
        self.fail_over_and_back(primary, "t.left-behind-2")
        self.assertEqual(send(primary.address, "t.left-behind", [b"x"]), ["POLICY_VIOLATION"])

    def test_little_more_is_fetched_than_the_primary_has_deleted(self):
        primary = self.enterContext(Chronikd(config=CONFIG))
        self.begin(primary, primary.address, 1)
        for _ in range(30):
            self.values += self.write(primary, 1)
        self.take_over(self.standby)
        delete_records(primary.address, "t", 2)
        before = self.relay.bytes
        self.follow(primary, self.relay.address, "--failback")
        self.assertLess(self.relay.bytes - before, 15 * RECORD_BYTES)
        self.assertTrue(self.holds(primary, "t", self.values))

    def test_records_that_only_the_standby_has_deleted_stay(self):
        primary = self.enterContext(Chronikd(config=CONFIG))
        # The first record that the primary has, and the first that the standby has. The cut is 10.
        starts = {"inside": (0, 7), "both": (5, 7), "all": (0, 12)}
        values = [b"%d" % n for n in range(15)]
        for topic in starts:
            create(primary.address, topic)
            for first in (0, 5):
                send(primary.address, topic, values[first:first + 5])
        self.follow(self.standby, primary.address)
        self.take_over(self.standby)
        for topic, (here, there) in starts.items():
            for new in (values[10:12], values[12:]):
                send(self.standby.address, topic, new)
            delete_records(primary.address, topic, here)
            delete_records(self.standby.address, topic, there)
        self.follow(primary, self.relay.address, "--failback")
        primary.restart()
        self.assertIn("keeps the records before offset 7", self.run_ctl(primary, "link", "status", "l", "--wait"))
        self.take_over(primary)
        for topic, (here, there) in starts.items():
            self.assertEqual(read_all(primary.address, topic), values[here:10] + values[max(there, 10):], topic)

    def test_a_compacted_topic_is_fetched_whole_and_its_old_records_stay(self):
        primary = self.enterContext(Chronikd(config=CONFIG))
        self.begin(primary, primary.address, 2, {"cleanup.policy": "compact"})
        self.take_over(self.standby, "--accept-loss")
        lost, new = self.write(primary, 1), self.write(self.standby, 2)
        self.follow(primary, self.relay.address, "--failback")
        self.assertTrue(self.holds(primary, "t", self.values + new))
        self.assertTrue(self.holds(primary, "t.left-behind", self.values + lost))
        self.assertIn("t.left-behind", self.topics(primary))
        listed = [topic["name"] for topic in ask(primary, "Metadata", 12, topics=None)["topics"]]
        self.assertEqual([name for name in listed if name.startswith("t")], ["t"], "a pattern would match the old records")

    def test_a_transaction_that_only_the_primary_committed_is_left_behind_whole(self):
        primary = self.enterContext(Chronikd(config=CONFIG))
        create(primary.address, "t")
        send(primary.address, "t", [b"deleted", b"common"])
        delete_records(primary.address, "t", 1)
        producer = confluent_kafka.Producer({"bootstrap.servers": primary.address, "transactional.id": "t",
                                             "transaction.timeout.ms": 600000, **QUICK})
        producer.init_transactions()
        producer.begin_transaction()
        producer.produce("t", b"before")
        producer.flush()
        self.follow(self.standby, primary.address)
        self.assertEqual(bound(self.standby, "t", EARLIEST), 1)
        self.take_over(self.standby, "--accept-loss")
        producer.produce("t", b"after")
        producer.commit_transaction()
        primary.await_event(lambda: bound(primary, "t") == 5, 30, "the marker")
        self.set_group(primary)
        send(self.standby.address, "t", [b"new", b"newer"])
        self.run_ctl(self.standby, "topic", "add-partitions", "t", "--partitions", 2)
        self.follow(primary, self.relay.address, "--failback")
        primary.await_event(lambda: bound(primary, "t", EARLIEST) == 1, 30, "the log start")
        self.assertEqual(read_all(primary.address, "t"), [b"common", b"new", b"newer"])
        self.assertLessEqual(committed(primary, "g", "t"), 4, "the group would skip a record of the standby")
        wait_until(lambda: read_all(primary.address, "t.left-behind") == [b"before", b"after"], 30, "the transaction")
        self.run_ctl(primary, "link", "verify", "l")


class Disorder(FailbackTest):
    def setUp(self):
        super().setUp()
        self.primary = self.enterContext(Chronikd(config=CONFIG))
        self.begin(self.primary, self.primary.address, 4)

    def test_clients_that_were_forgotten_on_the_primary_lose_nothing(self):
        primary, client = self.primary, {"bootstrap.servers": self.primary.address, **QUICK}
        self.take_over(self.standby, "--accept-loss")
        lost = self.write(primary, 2)
        self.run_ctl(primary, "group", "reset-offsets", "only-here", "--topic", "t", "--to", "latest", "--execute")
        consumer = confluent_kafka.Consumer({"group.id": "running", "auto.offset.reset": "earliest", **client})
        consumer.subscribe(["t"])
        self.assertIsNone(consumer.poll(deadline_for(60)).error())
        refused = ctl(primary, "link", "create", "l", "--source", self.relay.address, "--topics", "t", "--failback")
        self.assertIn("group 'running' still reads topic 't'", refused.stderr)
        consumer.close()
        producer = confluent_kafka.Producer({"transactional.id": "t", "transaction.timeout.ms": 600000, **client})
        producer.init_transactions()
        producer.begin_transaction()
        producer.produce("t", b"open", partition=0)
        producer.flush()
        self.follow(primary, self.relay.address, "--failback")
        producer.commit_transaction()
        wait_until(lambda: read_all(primary.address, "t.left-behind") == [*lost, b"open"], 30, "the transaction ends")
        self.assertEqual(committed(primary, "only-here", "t"), len(self.values))

    def test_a_primary_that_takes_records_is_not_replaced(self):
        self.take_over(self.standby, "--accept-loss")
        producer, stopped = confluent_kafka.Producer({"bootstrap.servers": self.primary.address, **QUICK}), threading.Event()

        def produce():
            while not stopped.wait(0.01):
                producer.produce("t", b"live", partition=0)
        thread = threading.Thread(target=produce)
        thread.start()
        self.addCleanup(thread.join)
        self.addCleanup(stopped.set)
        wait_until(lambda: bound(self.primary, "t") > len(self.values), 30, "the producer runs")
        refused = ctl(self.primary, "link", "create", "l", "--source", self.relay.address, "--topics", "t", "--failback")
        self.assertIn("topic 't' still takes records", refused.stderr)
        self.assertEqual((refused.returncode, self.topics(self.primary)), (1, ["t"]))

    def test_members_that_run_through_a_failback_skip_no_record(self):
        self.take_over(self.standby, "--accept-loss")
        lost, new = self.write(self.primary, 2), self.write(self.standby, 4)
        seen = {}
        for name, more in (("eager", {"heartbeat.interval.ms": 100}),
                           ("cooperative", {"partition.assignment.strategy": "cooperative-sticky"})):
            consumer = confluent_kafka.Consumer({"bootstrap.servers": self.primary.address, "group.id": name,
                                                 "auto.offset.reset": "earliest", "topic.metadata.refresh.interval.ms": 500,
                                                 **QUICK, **more})
            self.addCleanup(consumer.close)
            consumer.subscribe(["t"])
            seen[consumer] = set()

        def all_have(values):
            for consumer, records in seen.items():
                records.update((one.partition(), one.value()) for one in consumer.consume(100, 0.1))
            return all(records.issuperset(itertools.product(range(PARTITIONS), values)) for records in seen.values())
        wait_until(lambda: all_have(lost), 60, "the records behind the cut")
        for consumer in seen:
            consumer.commit(offsets=consumer.position(consumer.assignment()), asynchronous=False)
        link = {"name": "l", "source": self.relay.address, "topics": "t", "failback": True}
        self.assertEqual(admin(self.primary, "POST", "/v1/links/create", link)[0], 200)
        wait_until(lambda: all_have(new), 60, "the standby's records")

    def test_the_records_up_to_the_cut_return_without_the_standby(self):
        self.take_over(self.standby, "--accept-loss")
        self.write(self.primary, 1)
        self.run_ctl(self.primary, "link", "create", "l", "--source", self.relay.address, "--topics", "t", "--failback")
        wait_until(lambda: "t.left-behind" in self.topics(self.primary), 30, "the failback begins")
        self.standby.kill()
        self.take_over(self.primary, "--accept-loss")
        self.assertTrue(self.holds(self.primary, "t", self.values))

    def test_an_export_notices_a_replaced_topic(self):
        self.run_ctl(self.standby, "link", "promote", "l", "--wait", "--accept-loss")
        self.run_ctl(self.primary, "topic", "delete", "--force", "t")
        create(self.primary.address, "t", PARTITIONS)
        for records in (3, 6):
            self.write(self.primary, 3)
            exported = ctl(self.standby, "link", "export", "l")
            self.assertEqual((exported.returncode, len(exported.stdout.splitlines())), (1, records * PARTITIONS))


class ThreeNodes(FailbackTest):
    def test_once(self):
        cluster = self.enterContext(SteadyCluster(more=CONFIG))
        await_healthy(cluster.nodes.values())
        self.begin(cluster.nodes[1], cluster.addresses, 60)
        self.fail_over_and_back(cluster.nodes[1], "t.left-behind")

    def fail_over_with_a_successor_on_other_nodes(self):
        cluster = self.enterContext(SteadyCluster(more="replication_factor = 1\nmin_insync_replicas = 1\n" + CONFIG))
        await_healthy(cluster.nodes.values())
        primary = cluster.nodes[1]
        self.begin(primary, cluster.addresses, 5)
        # The successor does not take over a placement whose partitions differ in their number of replicas.
        for partition, replicas in enumerate(("1", "1", "1,2")):
            self.run_ctl(primary, "partitions", "move", "--topic", "t", "--partition", partition, "--replicas", replicas,
                         "--wait")
        self.take_over(self.standby, "--accept-loss")
        return cluster, primary

    def test_what_is_left_behind_shrinks_although_its_successor_is_on_other_nodes(self):
        cluster, primary = self.fail_over_with_a_successor_on_other_nodes()
        lost = self.write(primary, 3)
        self.follow(primary, self.relay.address, "--failback")
        self.assertNotEqual(set(cluster.leaders("t", 1).values()), {1})
        wait_until(lambda: self.holds(primary, "t.left-behind", lost), 30, "only the records behind the cut are left")

    def test_records_that_the_successor_could_not_get_stay_behind(self):
        _, primary = self.fail_over_with_a_successor_on_other_nodes()
        self.run_ctl(self.standby, "topic", "delete-records", "t", "--before", 3, "--execute")
        self.follow(primary, self.relay.address, "--failback")
        self.take_over(primary)
        for partition in range(PARTITIONS):
            topics = [topic for topic in self.topics(primary) if topic.startswith("t")]
            found = {value for topic in topics for value in read_all(primary.address, topic, partition)}
            self.assertTrue(found.issuperset(self.values), partition)


class Reconnects(FailbackTest):
    def test_idle_partitions_do_not_hold_up_a_busy_one(self):
        source, idle = self.standby, 30
        node = self.enterContext(Chronikd(config=CONFIG))
        create(source.address, "idle", idle)
        producer = confluent_kafka.Producer({"bootstrap.servers": source.address, **QUICK})
        for partition in range(idle):
            producer.produce("idle", self.random.randbytes(RECORD_BYTES), partition=partition)
        self.assertEqual(producer.flush(deadline_for(60)), 0)
        self.follow(node, self.relay.address)
        create(source.address, "live")
        send(source.address, "live", [b"first"])
        self.run_ctl(node, "link", "status", "l", "--wait")
        self.run_ctl(node, "link", "pause", "l")
        node.restart()
        send(source.address, "live", [b"second"])
        before = self.relay.bytes
        self.run_ctl(node, "link", "resume", "l", "--rate", RECORD_BYTES // 2)
        node.await_event(lambda: bound(node, "live") == 2, 120, "the new record")
        self.assertLess(self.relay.bytes - before, idle * RECORD_BYTES / 2)


if __name__ == "__main__":
    unittest.main(verbosity=2)
