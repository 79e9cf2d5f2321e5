# SPDX-License-Identifier: Apache-2.0
"""Goal: a cluster acknowledges nothing that it can lose, keeps one history, and recovers, on a network that somebody else's
program makes bad. (S25)

Method: three brokers that reach each other only through Toxiproxy, and an idempotent producer that keeps running. Each scenario
ends with all three logs compared. faults_test.py has the same faults on the level of packets.
"""

import subprocess
import unittest

import faults_test
from chronik_process import wait_until
from cluster_nodes import Writer, await_healthy
from faults_test import NODES, QUICK
from toxiproxy import ProxiedCluster, Toxiproxy


class Scenarios(faults_test.FaultTest):
    def setUp(self):
        self.cluster = self.enterContext(ProxiedCluster(self.enterContext(Toxiproxy()), QUICK))
        self.cluster.create("t")
        self.writer = Writer(self.cluster.addresses, "t")
        self.await_more([self.writer])
        self.await_in_sync(self.cluster, "t", 1, NODES)
        self.first = self.leader(self.cluster, 1)
        self.followers = sorted(set(NODES) - {self.first})
        self.first_epoch = self.epoch(self.cluster, self.first)

    def check_refuses(self, node):
        """A client that can reach every node, and begins with this one, gets no acknowledgement from it."""
        attempt = subprocess.run(["kcat", "-P", "-b", self.cluster.nodes[node].address, "-t", "t", "-p", "0", "-X", "acks=all",
                                  "-X", "retries=0", "-X", "message.timeout.ms=3000"], input="alone", text=True,
                                 capture_output=True, timeout=120, check=False)
        self.assertNotEqual(attempt.returncode, 0, attempt.stderr)

    def check_no_election(self):
        self.assertEqual((self.leader(self.cluster, self.first), self.epoch(self.cluster, self.first)),
                         (self.first, self.first_epoch))

    def check_recovers(self):
        """Returns the values in the log."""
        self.await_more([self.writer])
        await_healthy(self.cluster.nodes.values())
        self.writer.stop()
        return self.check_histories(self.cluster, self.writer)

    def test_an_isolated_leader_acknowledges_nothing_and_follows_its_successor(self):
        self.cluster.poison(self.cluster.links_of(self.first), "timeout", timeout=0)
        self.check_refuses(self.first)
        self.leader(self.cluster, self.followers[0], but=(self.first,))
        self.await_more([self.writer])
        self.cluster.heal()
        self.assertNotIn(b"alone", self.check_recovers())

    def test_a_follower_behind_500_ms_of_latency_leaves_the_isr_and_returns(self):
        slow = self.followers[0]
        self.cluster.poison(self.cluster.links_of(slow), "latency", latency=500)
        wait_until(lambda: slow not in self.cluster.partitions("t", self.first)[0].isrs, 30, "it leaves the ISR")
        self.await_more([self.writer], 500)
        self.check_no_election()
        self.cluster.heal()
        self.check_recovers()

    def test_loss_elects_nobody(self):
        # A proxy sees lost packets as pieces that come late by up to a retransmission, and as connections that break.
        self.cluster.poison(self.cluster.links, "latency", latency=100, jitter=100)
        self.cluster.poison(self.cluster.links, "slicer", average_size=1000, size_variation=500, delay=100)
        self.cluster.poison(self.cluster.links_of(self.followers[0]), "limit_data", bytes=20_000)
        self.cluster.nodes[self.first].await_log(f"node {self.followers[0]} is no longer connected", 60)
        self.await_more([self.writer], 3000)
        self.check_no_election()
        self.cluster.heal()
        self.check_recovers()

    def test_after_two_deaths_in_a_row_the_last_node_refuses_writes_and_nothing_is_lost(self):
        self.cluster.nodes[self.first].kill()
        second = self.leader(self.cluster, self.followers[0], but=(self.first,))
        self.await_more([self.writer])
        self.cluster.nodes[second].kill()
        [last] = set(self.followers) - {second}
        self.check_refuses(last)
        self.cluster.heal()
        self.cluster.nodes[self.first].start(60)
        self.await_more([self.writer])
        self.cluster.nodes[second].start(60)
        self.check_recovers()


if __name__ == "__main__":
    unittest.main()
