# SPDX-License-Identifier: Apache-2.0
"""Goal: consumer groups of real clients, small and large, go on while members die, while their coordinator dies and while
every node is restarted in turn: each record is processed, what was committed is never read again, and a coordinator that
moves forces no rebalance.

Method: three nodes, a steady load, a group of 3 and a large one of librdkafka's consumers, several a process, which commit
ten times a second and tell what they do (group_members.py). Printed are, for each group: how long it takes from a member's
death until all partitions have an owner again, from the start of its successor until that has its share, and from the
coordinator's death to the first commit that was begun after it.
CHRONIK_TEST_LONG: 50 members in place of 12, and more rounds.
"""

import itertools
import time
import unittest

from chronik_process import LONG, SLOWDOWN, wait_until
from cluster_nodes import Cluster, ClusterTest
from group_members import HEARTBEAT_MS, SESSION_MS, Ledger, MemberProcess, run_librdkafka_member
from load_processes import Process, write_until_told

LARGE = 50 if LONG else 12
LARGE_PROCESSES = 5 if LONG else 3
ROUNDS = 5 if LONG else 1
PARTITIONS = 60
RATE = 1000 / SLOWDOWN
CONFIG = '[groups]\noffsets_topic_partitions = 6\n'


class GroupUnderTest:
    """The processes of one group, and how many members each has."""

    def __init__(self, name, cluster, processes, each, strategy):
        self.name, self.cluster, self.each, self.strategy = name, cluster, each, strategy
        self.size = processes * each
        self.ledger = Ledger(PARTITIONS)
        self.numbers = itertools.count()
        self.processes = [self.start_members() for _ in range(processes)]
        self.figures = {"death": [], "join": [], "coordinator": []}

    def start_members(self):
        names = [f"{self.name}{next(self.numbers)}" for _ in range(self.each)]
        return MemberProcess(self.ledger, run_librdkafka_member, names, self.cluster.addresses, "t", self.name,
                             {"partition.assignment.strategy": self.strategy})

    def await_shared(self, members):
        wait_until(lambda: self.ledger.is_shared_by(members), 90, f"group {self.name}: partitions shared by {members} members")
        return self.ledger.changes[-1][0]

    def lose_members(self):
        self.died = self.processes.pop(0).kill()

    def replace_members(self):
        self.figures["death"].append(self.await_shared(self.size - self.each) - self.died)
        begin = time.monotonic()
        self.processes.append(self.start_members())
        self.figures["join"].append(self.await_shared(self.size) - begin)

    def coordinator(self, through):
        internal = wait_until(lambda: ClusterTest.settled(self.cluster.leaders("__consumer_offsets", through)), 20, "leaders")
        return internal[ord(self.name) % len(internal)]

    def await_commit_begun_after(self, when):
        acked = wait_until(lambda: self.ledger.first_commit_begun_after(when), 60, f"group {self.name} commits")
        return acked - when


class Endurance(ClusterTest):
    def test_groups_outlive_members_coordinators_and_restarts(self):
        with Cluster(more=CONFIG) as cluster:
            cluster.create("t", PARTITIONS)
            groups = [GroupUnderTest("s", cluster, 3, 1, "range"),
                      GroupUnderTest("L", cluster, LARGE_PROCESSES, LARGE // LARGE_PROCESSES, "cooperative-sticky")]
            for group in groups:
                group.await_shared(group.size)
            writer = Process(write_until_told, cluster.addresses, "t", PARTITIONS, RATE)
            for _ in range(ROUNDS):
                for group in groups:
                    group.lose_members()
                for group in groups:
                    group.replace_members()
                wait_until(lambda: all(g.ledger.is_quiet() for g in groups), 60, "the groups have settled")
                for group in groups:
                    self.kill_coordinator(cluster, group, groups)
                self.restart_in_turn(cluster, groups)
            writer.pipe.send(None)
            ends, failed = writer.result(90)
            self.assertEqual(failed, [])
            for group in groups:
                wait_until(lambda g=group: g.ledger.committed() == ends, 60, f"group {group.name} has committed everything")
                for process in group.processes:
                    process.leave()
                again = group.ledger.check(ends)
                print(f"group of {group.size}: {sum(ends.values())} records, {again} read again; failed commits "
                      f"{dict(group.ledger.failures)}")
                for what, seconds in group.figures.items():
                    print(f"  {what}: {', '.join(f'{s:.2f}' for s in seconds)} s")

    def kill_coordinator(self, cluster, group, groups):
        killed = group.coordinator(1)
        cluster.nodes[killed].kill()
        died = time.monotonic()
        group.figures["coordinator"].append(group.await_commit_begun_after(died))
        self.bring_back(cluster, killed)
        self.check_no_rebalance_since(died, groups)

    def restart_in_turn(self, cluster, groups):
        begin = time.monotonic()
        for number, node in cluster.nodes.items():
            self.assertEqual(node.terminate(), 0)
            stopped = time.monotonic()
            for group in groups:
                group.await_commit_begun_after(stopped)
            self.bring_back(cluster, number)
        self.check_no_rebalance_since(begin, groups)

    def check_no_rebalance_since(self, when, groups):
        for group in groups:
            changes = [(at - when, member, owned) for at, member, owned in group.ledger.changes if at > when]
            self.assertEqual(changes, [], f"group {group.name}; failed commits {dict(group.ledger.failures)}")

    def bring_back(self, cluster, number):
        cluster.nodes[number].start(30)
        for topic in ("t", "__consumer_offsets"):
            self.await_in_sync(cluster, topic, number, [1, 2, 3])


if __name__ == "__main__":
    unittest.main(verbosity=2)
