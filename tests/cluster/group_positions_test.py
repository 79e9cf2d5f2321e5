# SPDX-License-Identifier: Apache-2.0
"""Goal: after a partition has lost records, its groups skip none of the new ones, and read none twice because of a restart.

Method: the only replica of a partition is lost, or is replaced by an old copy. The swarm has the losses in power cuts.
"""

import shutil
import unittest

from confluent_kafka import Consumer
from confluent_kafka.admin import AdminClient, NewTopic

from chronik_process import deadline_for, wait_until
from cluster.archive_test import commit, committed, new_producer
from cluster.old_copy_test import NEEDS_OPERATOR, identity, witnessed_count
from cluster_nodes import Cluster, ClusterTest, admin, await_healthy, ctl
from link_pair import ask

GROUPS = '[groups]\noffsets_topic_partitions = 1\ninitial_rebalance_delay = "0s"\n'


class GroupPositions(ClusterTest):
    def setUp(self):
        self.cluster = self.enterContext(Cluster(more=GROUPS))
        self.nodes, self.addresses = self.cluster.nodes, self.cluster.addresses
        client = AdminClient({"bootstrap.servers": self.addresses, "log_level": 0})
        client.create_topics([NewTopic("t", 1, replica_assignment=[[3]])], operation_timeout=deadline_for(20))["t"].result()
        self.write("old", 10)

    def write(self, word, count):
        values = [f"{word} {number}".encode() for number in range(count)]
        producer = new_producer(self.nodes[3].address)
        for value in values:
            producer.produce("t", value)
        self.assertEqual(producer.flush(deadline_for(60)), 0)
        return values

    def lose_replica(self):
        await_healthy(self.nodes.values())
        self.nodes[3].kill()
        shutil.rmtree(self.nodes[3].data_dir)
        self.nodes[3].start(60)

    def recover(self):
        command = ("partitions", "recover", "--topic", "t", "--partition", 0, "--accept-loss")
        wait_until(lambda: ctl(self.nodes[3], *command).returncode == 0, 60, "the recovery")

    def restart(self, number):
        self.nodes[number].terminate()
        self.nodes[number].start(60)

    def test_a_coordinator_that_was_down_lowers_an_offset_once(self):
        commit(self.addresses, "g", "t", 10)
        self.run_ctl(self.nodes[1], "partitions", "move", "--topic", "__consumer_offsets", "--partition", 0, "--replicas", 2)
        wait_until(lambda: self.offsets_row()["replicas"] == [2] and not self.offsets_row().get("previous"), 60, "the move")
        self.lose_replica()
        wait_until(self.only_the_topic_is_broken, 60, "node 3 votes on the metadata")
        self.nodes[2].terminate()
        self.recover()
        self.write("new", 30)
        self.restart(3)
        self.nodes[2].start(60)
        wait_until(lambda: committed(self.addresses, "g", "t") == 0, 60, "the offset is lowered")
        commit(self.addresses, "g", "t", 20)
        self.restart(2)
        await_healthy(self.nodes.values())
        self.assertEqual(committed(self.addresses, "g", "t"), 20)

    def offsets_row(self):
        return admin(self.nodes[1], "GET", "/v1/partitions?topic=__consumer_offsets")[1]["partitions"][0]

    def only_the_topic_is_broken(self):
        return {reason.get("topic") for reason in admin(self.nodes[1], "GET", "/v1/cluster/health")[1]["reasons"]} == {"t"}

    def test_an_accepted_old_copy_lowers_an_offset(self):
        three = self.nodes[3]
        three.terminate()
        stamp = identity(three).get("stamp", 0)
        shutil.copytree(three.data_dir, three.root / "copy", ignore=shutil.ignore_patterns("*.sock"))
        three.start(60)
        self.write("lost", 10)
        commit(self.addresses, "g", "t", 20)
        wait_until(lambda: min(witnessed_count(self.nodes[other], 3) for other in (1, 2)) > stamp, 60, "a later stamp")
        three.kill()
        shutil.rmtree(three.data_dir)
        (three.root / "copy").rename(three.data_dir)
        three.launch()
        self.assertEqual(three.process.wait(deadline_for(30)), NEEDS_OPERATOR)
        self.run_ctl(three, "cluster", "rejoin", "--accept-loss")
        three.start(60)
        self.write("new", 30)
        wait_until(lambda: committed(self.addresses, "g", "t") == 10, 60, "the offset is lowered")
        await_healthy(self.nodes.values())

    def test_a_running_consumer_gets_all_new_records(self):
        consumer = Consumer({"bootstrap.servers": self.addresses, "group.id": "g", "auto.offset.reset": "earliest",
                             "heartbeat.interval.ms": 100, "auto.commit.interval.ms": 100, "log_level": 0})
        self.addCleanup(consumer.close)
        assignments, seen = [], set()
        consumer.subscribe(["t"], on_assign=lambda _, partitions: assignments.append(partitions))

        def has_read(values):
            seen.update(message.value() for message in consumer.consume(100, 0.1) if not message.error())
            return seen >= set(values)

        wait_until(lambda: has_read([b"old 9"]), 60, "the old records")
        self.lose_replica()
        self.recover()
        new = self.write("new", 30)
        wait_until(lambda: has_read(new) and len(assignments) > 1, 60, "it has joined again, and read all new records")

    def test_a_late_commit_from_outside_the_group_is_lowered(self):
        def commit_as_read(offset, epoch):
            partitions = [{"partition_index": 0, "committed_offset": offset, "committed_leader_epoch": epoch}]
            request = {"group_id": "g", "generation_id_or_member_epoch": -1, "topics": [{"name": "t", "partitions": partitions}]}
            answers = (ask(node, "OffsetCommit", 7, **request) for node in self.nodes.values())
            return any(answer["topics"][0]["partitions"][0]["error_code"] == 0 for answer in answers)

        def leader_epoch():
            return ask(self.nodes[3], "Metadata", 7, topics=[{"name": "t"}])["topics"][0]["partitions"][0]["leader_epoch"]

        commit(self.addresses, "g", "t", 5)
        before = leader_epoch()
        self.lose_replica()
        self.recover()
        self.write("new", 30)
        wait_until(lambda: committed(self.addresses, "g", "t") == 0, 60, "the offset is lowered")
        for epoch, expected in (leader_epoch(), 10), (before, 0):
            wait_until(lambda epoch=epoch: commit_as_read(10, epoch), 60, "the commit")
            self.assertEqual(committed(self.addresses, "g", "t"), expected)


if __name__ == "__main__":
    unittest.main()
