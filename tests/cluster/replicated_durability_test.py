# SPDX-License-Identifier: Apache-2.0
"""Goal: with durability=replicated, a majority goes on after its processes have crashed. After a power cut a partition waits for
the node that may have its newest records, says so, and goes on once an operator accepts the loss. (B34, B40)

Method: three brokers that are killed. tests/power_cuts and the swarm have the cuts that really lose unsynced records.
"""

import platform
import unittest

from chronik_process import wait_until
from cluster_nodes import ClusterTest, SteadyCluster, Writer, await_healthy, ctl, read_all

NAMES_EVERY_MOUNT = tuple(map(int, platform.release().split(".")[:2])) >= (6, 8)


class ReplicatedDurability(ClusterTest):
    def write(self, cluster):
        """Creates the topic, and returns a writer that keeps running."""
        self.run_ctl(cluster.nodes[1], "topic", "create", "t", "--partitions", 1, "--replication-factor", 3,
                     "--topic-config", "durability=replicated")
        writer = Writer(cluster.addresses, "t")
        self.await_in_sync(cluster, "t", 1, [1, 2, 3])
        self.await_acks(writer)
        return writer

    @staticmethod
    def start_again(cluster, numbers):
        """With the default election timeout, because every group has to elect."""
        for node in cluster.nodes.values():
            node.env.pop("CHRONIK_RAFT_ELECTION_TIMEOUT_MS", None)
        cluster.start(numbers)

    @staticmethod
    def await_acks(writer):
        goal = len(writer.acked) + 20
        wait_until(lambda: len(writer.acked) >= goal, 60, "records are acknowledged")

    def test_orderly_restarts_lose_nothing_and_leave_no_doubt(self):
        with SteadyCluster() as cluster:
            writer = self.write(cluster)
            for node in cluster.nodes.values():
                node.terminate()
            self.start_again(cluster, [1, 2, 3])
            self.await_acks(writer)
            self.check_written(cluster.addresses, [writer])
            await_healthy(cluster.nodes.values())
            self.assertNotIn("possible_loss", self.run_ctl(cluster.nodes[1], "cluster", "health"))

    @staticmethod
    def kill_all(cluster):
        for node in cluster.nodes.values():
            node.freeze()  # or the last ones would sync when they miss their leader
        for node in cluster.nodes.values():
            node.kill()

    @unittest.skipUnless(NAMES_EVERY_MOUNT, "before Linux 6.8, only on ext4 and XFS does a crash differ from a power cut")
    def test_two_crashed_nodes_go_on_without_the_third(self):
        with SteadyCluster() as cluster:
            writer = self.write(cluster)
            self.kill_all(cluster)
            self.start_again(cluster, [1, 2])
            self.await_acks(writer)
            self.check_written(cluster.addresses, [writer])
            self.assertNotIn("possible_loss", ctl(cluster.nodes[1], "cluster", "health").stdout)

    def test_after_a_power_cut_two_nodes_wait_for_the_third_until_an_operator_ends_that(self):
        with SteadyCluster() as cluster:
            writer = self.write(cluster)
            self.kill_all(cluster)
            for node in cluster.nodes.values():
                (node.data_dir / "log_store/receipts").unlink()  # it names the boot
            self.start_again(cluster, [1, 2])
            first = cluster.nodes[1]
            wait_until(lambda: "must first hear from nodes 3" in ctl(first, "cluster", "health").stdout, 60, "health says why")
            acked = list(writer.acked)
            self.accept_loss(first, "partitions", "recover", "--topic", "t", announced="waits for nodes 3")
            self.await_acks(writer)
            writer.stop()
            self.assertEqual(read_all(cluster.addresses, "t")[:len(acked)], acked)
            wait_until(lambda: "possible_loss" in ctl(first, "cluster", "health").stdout, 60, "health reports it")


if __name__ == "__main__":
    unittest.main()
