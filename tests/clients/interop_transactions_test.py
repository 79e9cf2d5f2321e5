# SPDX-License-Identifier: Apache-2.0
"""Goal: transactions of today's clients are all or nothing and exactly once: V2 (KIP-890) for those that speak it, V1 for the others.

Method: the programs of interop/README.md that transact, against the release binary; one node, and three with the coordinator
killed while a copy runs. What a read_committed reader sees is compared with what was committed.
"""

import queue
import unittest

import confluent_kafka

import interop_test
from chronik_process import Chronikd, wait_until
from cluster_nodes import Cluster, ClusterTest
from interop_test import PATIENCE_S, PEERS, Program
from transactions_test import CONFIG, PARTITIONS, coordinator_of, create, values


class Producer(Program):
    """A transactional producer that does as it is told, and says whether it could."""

    def __init__(self, command, brokers, name, timeout_ms=60000):
        super().__init__(command, brokers, "transact", name, str(timeout_ms))
        self.answers = queue.Queue()
        self.listeners.append(lambda _, words: self.answers.put(words))

    def ask(self, *words):
        """None, or why not."""
        self.process.stdin.write(" ".join(str(word) for word in words) + "\n")
        self.process.stdin.flush()
        try:
            answer = self.answers.get(timeout=2 * PATIENCE_S)
        except queue.Empty:
            raise AssertionError(f"{words}: no answer; {self.tail()}") from None
        return None if answer == ["done"] else " ".join(answer)

    def do(self, *words):
        refused = self.ask(*words)
        if refused:
            raise AssertionError(f"{words}: {refused}; {self.tail()}")

    def transact(self, values_, end="commit"):
        self.do("begin")
        for i, value in enumerate(values_):
            self.do("send", "t", i % PARTITIONS, value)
        if end:
            self.do(end)
        return [value.encode() for value in values_]

    def epoch(self):
        epoch = self.ask("epoch").split()
        self.answers.get(timeout=PATIENCE_S)
        return int(epoch[1])


class Transactions:
    """The tests of one library: mixed into a TestCase, below."""
    command, needs, script = (), None, ""
    survives_a_timeout = False  # it need not be made anew
    group = "copier"  # coordinated by the same node as the transactional id of this name

    def setUp(self):
        if not self.needs.exists():
            self.skipTest(f"not installed: tests/peers/{self.script}")

    def start_broker(self):
        broker = self.enterContext(Chronikd(config=CONFIG))
        create(broker.address, "t")
        return broker.address

    def producer(self, brokers, name="id", **more):
        producer = Producer(self.command, brokers, name, **more)
        self.addCleanup(lambda: producer.process.poll() is None and producer.kill())
        producer.do("init")
        return producer

    def test_what_was_committed_is_seen_and_what_was_aborted_never(self):
        address = self.start_broker()
        producer = self.producer(address)
        committed = []
        for number in range(60):  # the next begins while the markers of the last are being written
            end = "abort" if number % 3 == 1 else "commit"
            written = producer.transact([f"round{number}-{i}" for i in range(number % 5)], end)
            committed += written if end == "commit" else []
        producer.end()
        self.assertEqual(values(address), sorted(committed))
        self.assertEqual(len(values(address, isolation="read_uncommitted")), 120)

    def test_a_second_instance_ends_what_the_first_left_open_and_fences_it(self):
        address = self.start_broker()
        first = self.producer(address)
        first.transact(["zombie-0", "zombie-1"], end=None)
        second = self.producer(address)
        kept = second.transact(["second-0", "second-1", "second-2"])
        self.assertIsNotNone(first.ask("commit"))
        first.ask("abort")  # what the broker is not asked for may go well
        self.assertIsNotNone(first.ask("begin") or first.ask("send", "t", 0, "zombie-2"))
        kept += second.transact(["second-3"])
        wait_until(lambda: values(address) == sorted(kept), 20, "only the second instance's are seen")

    def test_a_transaction_that_takes_too_long_is_aborted(self):
        address = self.start_broker()
        producer = self.producer(address, timeout_ms=1000)
        producer.transact(["late-0", "late-1"], end=None)
        other = self.producer(address, "other")
        kept = other.transact(["other-0", "other-1", "other-2"])
        wait_until(lambda: values(address) == sorted(kept), 60, "it was aborted")
        self.assertIsNotNone(producer.ask("commit"))
        if self.survives_a_timeout:
            producer.do("abort")
            kept += producer.transact(["after-0", "after-1"])
        else:
            self.assertIsNotNone(producer.ask("abort"))
        wait_until(lambda: values(address) == sorted(kept), 20, "what was late is never seen")

    def test_a_copy_is_exactly_once_though_the_coordinator_is_killed(self):
        with Cluster(more=CONFIG) as cluster:
            create(cluster.addresses, "in", "out")
            wait_until(lambda: ClusterTest.settled(cluster.leaders("out", 1)), 30, "leaders")
            source = confluent_kafka.Producer({"bootstrap.servers": cluster.addresses, "log_level": 0})
            written = [str(i).encode() for i in range(600)]
            for i, value in enumerate(written):
                source.produce("in", value, partition=i % PARTITIONS)
            self.assertEqual(source.flush(30), 0)
            copier = Program(self.command, cluster.addresses, "copy", "in", "out", self.group, "copier")
            self.addCleanup(lambda: copier.process.poll() is None and copier.kill())

            def copied():
                return sum(int(words[0]) for words in copier.said("copied"))
            wait_until(lambda: copied() >= 100, PATIENCE_S, "it copies")
            killed = coordinator_of(cluster, "copier")
            self.assertEqual(coordinator_of(cluster, self.group, "__consumer_offsets") == killed, self.group == "copier")
            cluster.nodes[killed].kill()
            try:
                wait_until(lambda: len(values(cluster.addresses, "out")) >= 600, 2 * PATIENCE_S, "all are copied")
            except AssertionError as late:
                raise AssertionError(f"{late}; {copier.tail()}") from None
            copier.end()
            self.assertEqual(values(cluster.addresses, "out"), sorted(written))


class V2:
    """What libraries use with brokers that finalized transaction.version 2."""

    def test_each_transaction_has_an_epoch_of_its_own(self):
        producer = self.producer(self.start_broker())
        first = producer.epoch()
        for number in range(3):
            producer.transact([f"v{number}"], "abort" if number == 1 else "commit")
            self.assertEqual(producer.epoch(), first + number + 1)


class JavaTransactions(V2, Transactions, unittest.TestCase):
    script = "install_java_clients.sh"
    needs = PEERS / "java/classes/TransactionalClient.class"
    command = (*interop_test.Java.command[:-1], "TransactionalClient")
    survives_a_timeout = True


class FranzGoTransactions(V2, Transactions, unittest.TestCase):
    script = "install_go_clients.sh"
    needs = interop_test.FranzGo.needs
    command = interop_test.FranzGo.command
    survives_a_timeout = True


class ConfluentTransactions(Transactions, unittest.TestCase):
    needs = interop_test.PythonClient.needs
    command = interop_test.PythonClient.of("confluent_transactions.py")
    group = "copy"  # librdkafka waits for ever for a group's coordinator that is gone (its issue 5511)


if __name__ == "__main__":
    unittest.main(verbosity=2)
