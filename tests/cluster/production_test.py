# SPDX-License-Identifier: Apache-2.0
"""Goal: a cluster under a steady load of real clients keeps its promises while one node is killed and another is stopped:
every message is there, once for each idempotent producer, in order, and soon. (S18)

Method: three nodes, six partitions, messages of 100 bytes, written by three processes with kafka-python (acks=all with
retries and without idempotence, so what it wrote may be there twice, and how often is printed) and two with
librdkafka (idempotent). Another process reads along with its partitions assigned, and a group of three consumers of kafka-python, which
commit after every poll. The leader of partition 0 gets kill -9, then another node SIGTERM; each is started again.

The group processes every message that is in the log. It reads one twice only if the commit that covered it was not known to
have succeeded when its partition changed hands (group_members.py); its offsets are there afterwards, from every node.

The targets, which tools/bench/time_targets.py judges: nobody waits 3 s or longer for an ack; a message is read within 100 ms
of being sent, and committed within 50 ms of its append, 99 times out of 100. The last two do not count around the two failovers
(`EXEMPT_BEFORE` and `EXEMPT_AFTER`), for which the first one stands, nor does lag in the first second (`WARM_UP_S`), in which the
clients connect; the figures with all of it are printed, too. Starting a node again is not exempt.
CHRONIK_TEST_LONG: 1,000,000 messages in place of 60,000.
"""

import collections
import itertools
import time
import unittest

import kafka

import timing
from broker_metrics import buckets
from chronik_process import LONG, SLOWDOWN, deadline_for, wait_until
from cluster_nodes import Cluster, ClusterTest
from group_members import Ledger, MemberProcess, run_kafka_python_member
from load_processes import Load, Process, parse, read_afterwards, read_along, write_idempotent, write_with_retries

MESSAGES = (1_000_000 if LONG else 60_000) // SLOWDOWN
RATE = 5000 / SLOWDOWN  # of all writers together: what two cores carry besides the Python of the clients
WRITERS = [write_with_retries] * 3 + [write_idempotent] * 2
PARTITIONS = 6
FAILOVER_S = 3 * SLOWDOWN
LAG_S = 0.1 * SLOWDOWN
COMMIT_MS = 50 if SLOWDOWN == 1 else 250  # bounds of buckets of the histogram
EXEMPT_BEFORE = LAG_S  # what is under way when a node dies is late, too
EXEMPT_AFTER = FAILOVER_S
WARM_UP_S = 1 * SLOWDOWN


class CommitLatency:
    """Of all nodes together, from their histograms; a node that was started again begins at zero."""

    def __init__(self, nodes):
        self.nodes = nodes
        self.last = {number: {} for number in nodes}
        self.whole, self.steady = collections.Counter(), collections.Counter()

    def take(self, steady):
        """Adds what was observed since the last time."""
        for number, node in self.nodes.items():
            now = buckets(node, "chronik_raft_commit_latency_ms") if node.process.poll() is None else {}
            before = self.last[number]
            if sum(now.values()) < sum(before.values()):
                before = {}
            self.last[number] = now
            for bound, count in now.items():
                seen = int(count - before.get(bound, 0))
                self.whole[bound] += seen
                if steady:
                    self.steady[bound] += seen

    @staticmethod
    def p99(counted):
        """The least bound of a bucket that 99 of 100 are within."""
        return min(bound for bound, count in counted.items() if count >= 0.99 * max(counted.values()))


def percentiles(seconds):
    """In milliseconds: p50, p99, p99.9 and the maximum. None of nothing: under ThreadSanitizer a short run is all exempt."""
    ordered = sorted(seconds)
    if not ordered:
        return None
    return [round(ordered[min(len(ordered) - 1, int(len(ordered) * share))] * 1000, 1) for share in (0.5, 0.99, 0.999, 1)]


class Group:
    """Three members that share the partitions."""

    def __init__(self, cluster):
        self.cluster, self.ledger = cluster, Ledger(PARTITIONS)
        self.members = [MemberProcess(self.ledger, run_kafka_python_member, [f"member{i}"], cluster.addresses, "t", "g")
                        for i in range(3)]
        wait_until(lambda: self.ledger.is_shared_by(3), 60, "three members share the partitions")
        self.changes = len(self.ledger.changes)

    def finish(self, ends):
        wait_until(lambda: self.ledger.committed() == ends, 180, "the group has committed everything")
        rebalanced = len(self.ledger.changes) != self.changes
        for member in self.members:
            member.leave()
        again = self.ledger.check(ends)
        print(f"group of 3: {sum(ends.values())} messages in and out, {again} read again; rebalanced: {rebalanced}; "
              f"failed commits {dict(self.ledger.failures)}")
        for node in self.cluster.nodes.values():
            admin = kafka.KafkaAdminClient(bootstrap_servers=node.address)
            offsets = admin.list_group_offsets("g")["g"]
            admin.close()
            assert {tp.partition: o.offset for tp, o in offsets.items()} == ends, offsets


class Production(ClusterTest):
    def setUp(self):
        self.faults = []  # when

    def test_a_killed_leader_and_a_stopped_node_cost_a_steady_load_nothing_but_moments(self):
        with Cluster(more="[raft.advanced]\nreplica_lag_max_ms = 2000\n") as cluster:
            cluster.create("t", PARTITIONS)
            wait_until(lambda: self.settled(cluster.leaders("t", 1)), 20, "leaders")
            self.commits = CommitLatency(cluster.nodes)
            reader = Process(read_along, cluster.addresses, "t", PARTITIONS)
            group = Group(cluster)
            self.begin = time.monotonic() + 2 * SLOWDOWN  # until the processes are there
            each = MESSAGES // len(WRITERS)
            writers = [Process(write, Load(cluster.addresses, "t", PARTITIONS, number, self.begin, RATE / len(WRITERS), each))
                       for number, write in enumerate(WRITERS)]
            self.inject_faults(cluster)
            within = deadline_for(2 * MESSAGES / RATE + 60)
            written = [writer.result(within) for writer in writers]
            self.commits.take(steady=True)
            log = Process(read_afterwards, cluster.addresses, "t", PARTITIONS).result(180)
            reader.pipe.send({p: len(records) for p, records in log.items()})
            seen = reader.result(180)
            group.finish({p: len(records) for p, records in log.items()})
            self.check_log(log, written, each)
            self.assertEqual({p: len(of) for p, of in seen.items()}, {p: len(records) for p, records in log.items()})
            for p, records in log.items():
                self.assertEqual([(offset, value) for offset, value, _ in seen[p]], records)
            self.report_times(written, seen)

    def inject_faults(self, cluster):
        killed = cluster.leaders("t", 1)[0]
        stopped = killed % 3 + 1
        through = stopped % 3 + 1
        for node, share, end in ((killed, 0.25, lambda node: node.kill()), (stopped, 0.6, lambda node: node.terminate())):
            self.pause_until(self.begin + share * MESSAGES / RATE)
            self.commits.take(steady=True)
            self.faults.append(time.monotonic())
            end(cluster.nodes[node])
            self.pause_until(self.faults[-1] + EXEMPT_AFTER)
            self.commits.take(steady=False)
            cluster.nodes[node].start(30)
            self.await_in_sync(cluster, "t", through, [1, 2, 3])
            print(f"node {node}: back in sync {time.monotonic() - self.faults[-1] - EXEMPT_AFTER:.1f} s after its start")

    @staticmethod
    def pause_until(when):
        """The plan is one of times: so long the load goes on."""
        time.sleep(max(0, when - time.monotonic()))

    def check_log(self, log, written, each):
        """Every message is there, in order, where its ack said; what an idempotent producer wrote is there once."""
        doubled = 0
        for p, records in log.items():
            self.assertEqual([offset for offset, _ in records], list(range(len(records))))
            numbers = collections.defaultdict(list)
            for _, value in records:
                writer, number, _ = parse(value)
                numbers[writer].append(number)
            for writer, write in enumerate(WRITERS):
                there = numbers[writer]
                if write is write_with_retries:
                    there = list(dict.fromkeys(there))
                    doubled += len(numbers[writer]) - len(there)
                self.assertEqual(there, list(range(p, each, PARTITIONS)), f"partition {p}, writer {writer}")
        for writer, result in enumerate(written):
            self.assertEqual(result.failed, [])
            self.assertEqual(len(result.acked), each)
            for p, number, offset, _ in result.acked:
                self.assertEqual(parse(log[p][offset][1])[:2], (writer, number), f"partition {p}, offset {offset}")
        print(f"{each * len(WRITERS)} messages acked, {sum(map(len, log.values()))} in the log: {doubled} doubled by kafka-python")

    def report_times(self, written, seen):
        gaps = [max(gap for write, result in zip(WRITERS, written) if write is kind for gap in self.gaps(result, fault))
                for fault in self.faults for kind in (write_with_retries, write_idempotent)]
        print("longest without an ack of a partition: kill -9: kafka-python {:.2f} s, librdkafka {:.2f} s; "
              "SIGTERM: {:.2f} s, {:.2f} s".format(*gaps))
        whole, steady = [], []
        for _, value, arrived in itertools.chain.from_iterable(seen.values()):
            sent = parse(value)[2]
            whole.append(arrived - sent)
            exempt = any(fault - EXEMPT_BEFORE <= sent < fault + EXEMPT_AFTER for fault in self.faults)
            if sent > self.begin + WARM_UP_S and not exempt:
                steady.append(arrived - sent)
        print(f"lag in ms (p50, p99, p99.9, max): {percentiles(steady)}; with all {percentiles(whole)}")
        counted = self.commits.steady
        print(f"commit latency p99: at most {CommitLatency.p99(counted):g} ms of {max(counted.values())}; "
              f"with the failovers {CommitLatency.p99(self.commits.whole):g} ms of {max(self.commits.whole.values())}")
        if not LONG:  # a few seconds have too few steady samples
            return
        timing.report("production: longest gap between acks", max(gaps), target=FAILOVER_S)
        timing.report("production: longest lag", max(whole), target=FAILOVER_S + LAG_S)
        timing.report("production: lag p99", percentiles(steady)[1], target=LAG_S * 1000, unit="ms")
        slow = 100 * (1 - counted[COMMIT_MS] / max(counted.values()))
        timing.report(f"production: commits slower than {COMMIT_MS} ms", slow, target=1, unit="%")

    @staticmethod
    def gaps(result, fault):
        """By partition: the longest time without an ack that ended after the fault."""
        times = collections.defaultdict(list)
        for p, _, _, when in result.acked:
            times[p].append(when)
        return [max((b - a for a, b in itertools.pairwise(sorted(acks)) if fault <= b <= fault + 2 * FAILOVER_S), default=0)
                for acks in times.values()]


if __name__ == "__main__":
    unittest.main(verbosity=2)
