# SPDX-License-Identifier: Apache-2.0
"""Goal: what Apache Kafka's own applications promise exactly once holds with chronik, whoever is killed. (S30, B2)

Method: Kafka Streams, Kafka Connect and the transactional copier of Kafka's own system tests, unmodified, on three nodes; an
instance and the leaders of what it works on are killed in the middle, and what came out is compared with what went in. Skips
where they are not installed (tests/peers/install_java_clients.sh).
"""

import collections
import http.client
import json
import pathlib
import signal
import tempfile
import unittest

import confluent_kafka

import interop_test
from chronik_process import free_ports, wait_until
from cluster_nodes import Cluster, ClusterTest, read_all

CONFIG = interop_test.GROUPS + '[transactions]\nstate_topic_partitions = 5\ntimeout_check_interval = "200ms"\n'
PARTITIONS = 3
PATIENCE_S = 60


def send(addresses, topic, values, meanwhile=()):
    """Writes them one by one, idempotently. `meanwhile`: what to do before the n-th, by n."""
    producer = confluent_kafka.Producer({"bootstrap.servers": addresses, "enable.idempotence": True, "linger.ms": 0,
                                         "reconnect.backoff.max.ms": 200, "log_level": 0})
    failed = []
    for number, value in enumerate(values):
        if number in dict(meanwhile):
            meanwhile[number]()
        producer.produce(topic, value, partition=number % PARTITIONS, on_delivery=lambda error, _: error and failed.append(error))
        producer.poll(0.001)
    assert producer.flush(PATIENCE_S) == 0 and not failed, failed


@unittest.skipUnless(interop_test.Java.needs.exists(), "not installed: tests/peers/install_java_clients.sh")
class JavaApplication(ClusterTest):
    jars = interop_test.Java.command[-2]
    config = CONFIG

    def setUp(self):
        self.cluster = self.enterContext(Cluster(more=self.config))
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="chronik-java-")))
        self.programs = []
        self.addCleanup(lambda: [program.kill() for program in self.programs if program.process.poll() is None])

    def start(self, name, *arguments):
        self.programs.append(interop_test.Program((*interop_test.Java.command[:-2], self.jars, name), *arguments))
        return self.programs[-1]

    @staticmethod
    def wait(program, condition, what):
        try:
            wait_until(condition, PATIENCE_S, what)
        except AssertionError as late:
            raise AssertionError(f"{late}; {program.tail()}") from None

    def kill_leader(self, topic, partition=0):
        """Of a partition; its node comes back with the next call."""
        for node in self.cluster.nodes.values():
            if node.process.poll() is not None:
                node.start()
        leaders = wait_until(lambda: self.settled(self.cluster.leaders(topic, 1)), 30, f"leaders of {topic}")
        self.cluster.nodes[leaders[partition]].kill()

    def replica_counts(self, topic):
        running = next(number for number, node in self.cluster.nodes.items() if node.process.poll() is None)
        return [len(partition.replicas) for partition in self.cluster.partitions(topic, running).values()]

    def read(self, topic, isolation="read_committed"):
        return [value for p in range(PARTITIONS)
                for value in read_all(self.cluster.addresses, topic, p, {"isolation.level": isolation})]


class Streams(JavaApplication):

    def test_an_instance_that_declares_two_replicas_starts_again_on_the_three_that_it_got(self):
        self.cluster.create("words", PARTITIONS), self.cluster.create("counts", PARTITIONS)
        for run in (1, 2):  # a new directory makes the second run restore its counts from the changelog
            instance = self.start("-Dreplicas=2", "WordCount", self.cluster.addresses, "words", "counts",
                                  str(self.folder / str(run)))
            send(self.cluster.addresses, "words", ["word"] * 30)
            self.wait(instance, lambda run=run: len(self.read("counts")) >= 30 * run, "all are counted")
            instance.end()
        self.assertEqual(sorted(map(int, self.read("counts"))), list(range(1, 61)))
        for kind in ("repartition", "changelog"):
            self.assertEqual(self.replica_counts(f"count-KSTREAM-AGGREGATE-STATE-STORE-0000000003-{kind}"), [3] * PARTITIONS)

    def test_each_word_is_counted_once_though_an_instance_and_a_leader_are_killed(self):
        self.cluster.create("words", PARTITIONS), self.cluster.create("counts", PARTITIONS)
        killed, goes_on = (self.start("WordCount", self.cluster.addresses, "words", "counts", str(self.folder / name))
                           for name in ("killed", "goes-on"))
        for instance in (killed, goes_on):
            self.wait(instance, lambda i=instance: ["RUNNING"] in i.said("state"), "it runs")
        words = [f"w{number % 23}" for number in range(3000)]
        send(self.cluster.addresses, "words", words, {1000: killed.kill, 1500: lambda: self.kill_leader("words")})
        self.wait(goes_on, lambda: len(self.read("counts")) >= len(words), "all are counted")
        goes_on.end()
        counts = collections.Counter(self.read("counts"))
        want = collections.Counter(str(n + 1).encode() for times in collections.Counter(words).values() for n in range(times))
        self.assertEqual(counts, want)


class Connect(JavaApplication):
    """A distributed worker with Kafka's file source, exactly once, and its file sink. It declares two replicas."""
    jars = f"{interop_test.PEERS}/java/connect/*"

    def start_worker(self):
        port, = free_ports(1)
        strings = "org.apache.kafka.connect.storage.StringConverter"
        (self.folder / "worker.properties").write_text("\n".join([
            f"bootstrap.servers={self.cluster.addresses}", f"listeners=http://127.0.0.1:{port}", "group.id=connect",
            f"key.converter={strings}", f"value.converter={strings}", "exactly.once.source.support=enabled",
            *(f"{kind}.storage.topic=connect-{kind}" for kind in ("config", "offset", "status")),
            *(f"{kind}.storage.replication.factor=2" for kind in ("config", "offset", "status")),
            "offset.storage.partitions=5", "consumer.isolation.level=read_committed", "session.timeout.ms=6000",
            "heartbeat.interval.ms=500", "scheduled.rebalance.max.delay.ms=0"]))
        worker = self.start("org.apache.kafka.connect.cli.ConnectDistributed", str(self.folder / "worker.properties"))
        self.wait(worker, lambda: self.ask(port, "GET", "/connectors")[0] == 200, "the worker answers")
        return worker, port

    @staticmethod
    def ask(port, method, path, body=None):
        connection = http.client.HTTPConnection("127.0.0.1", port, timeout=PATIENCE_S)
        try:
            connection.request(method, path, json.dumps(body) if body else None, {"Content-Type": "application/json"})
            answer = connection.getresponse()
            return answer.status, answer.read().decode()
        except OSError:
            return 0, ""
        finally:
            connection.close()

    def write(self, numbers):
        with open(self.folder / "source", "a") as file:
            file.writelines(f"line {number}\n" for number in numbers)

    def await_written(self, worker, count):
        """Until the sink has the lines up to there."""
        def arrived():
            sink = self.folder / "sink"
            return sink.exists() and set(sink.read_text().split("\n")) >= {f"line {number}" for number in range(count)}
        self.wait(worker, arrived, f"{count} lines are in the sink's file")

    def test_lines_go_from_file_to_file_though_a_leader_and_the_worker_are_killed(self):
        self.cluster.create("lines", PARTITIONS)
        worker, port = self.start_worker()
        for name, more in (("Source", {"topic": "lines"}), ("Sink", {"topics": "lines"})):
            config = {"connector.class": f"org.apache.kafka.connect.file.FileStream{name}Connector",
                      "file": str(self.folder / name.lower()), **more}
            status, answer = self.ask(port, "PUT", f"/connectors/{name}/config", config)
            self.assertEqual(status, 201, answer)
        self.write(range(1000))
        self.await_written(worker, 1000)
        self.write(range(1000, 2000))
        self.kill_leader("lines")
        self.await_written(worker, 2000)
        self.write(range(2000, 3000))
        worker.kill()
        worker, _ = self.start_worker()
        self.write(range(3000, 4000))
        self.await_written(worker, 4000)
        self.assertEqual(sorted(self.read("lines")), sorted(b"line %d" % number for number in range(4000)))
        for kind in ("config", "offset", "status"):
            self.assertEqual(set(self.replica_counts(f"connect-{kind}")), {3})


class Copier(JavaApplication):
    """org.apache.kafka.tools.TransactionalMessageCopier: reads, writes and commits offsets in transactions, and aborts some."""

    def setUp(self):
        super().setUp()
        self.cluster.create("from", PARTITIONS), self.cluster.create("to", PARTITIONS)
        self.values = [b"%d" % number for number in range(6000)]
        send(self.cluster.addresses, "from", self.values)

    def copy(self, partition):
        """From where the last one of this partition came to the end that it has now."""
        return self.start("org.apache.kafka.tools.TransactionalMessageCopier", "--broker-list", self.cluster.addresses,
                          "--input-topic", "from", "--input-partition", str(partition), "--output-topic", "to",
                          "--transactional-id", f"copier-{partition}", "--consumer-group", f"copiers-{partition}",
                          "--transaction-size", "20", "--transaction-timeout", "10000", "--enable-random-aborts")

    @staticmethod
    def copied(copier):
        """How many records it has dealt with."""
        return max((json.loads(" ".join(words))["totalProcessed"] for words in list(copier.lines)), default=0)

    def await_more(self, copier, count):
        want = self.copied(copier) + count
        self.wait(copier, lambda: self.copied(copier) >= want or copier.process.poll() is not None, f"{want} are copied")

    def check_copied(self):
        """Each value is there once to who reads committed records; that others were aborted shows to who does not."""
        self.assertEqual(sorted(self.read("to")), sorted(self.values))
        self.assertGreater(len(self.read("to", "read_uncommitted")), len(self.values))

    def test_each_record_is_copied_once_though_every_node_and_copiers_are_killed(self):
        copiers = [self.copy(partition) for partition in range(PARTITIONS)]
        for partition, node in enumerate(self.cluster.nodes.values()):
            self.await_more(copiers[partition], 100)
            node.kill()
            self.await_more(copiers[partition], 100)
            copiers[partition].kill()
            copiers[partition] = self.copy(partition)
            node.start()
        for copier in copiers:
            copier.end()
        self.check_copied()

    def test_a_copier_whose_place_was_taken_copies_nothing_more(self):
        zombie = self.copy(0)
        self.await_more(zombie, 100)
        zombie.process.send_signal(signal.SIGSTOP)
        for copier in [self.copy(partition) for partition in range(PARTITIONS)]:
            copier.end()
        # A copier that was stopped in an abort resumes at its successor's offset. Only a new record makes it write again.
        send(self.cluster.addresses, "from", [b"late"])
        zombie.process.send_signal(signal.SIGCONT)
        self.assertNotEqual(zombie.process.wait(PATIENCE_S), 0, zombie.tail())
        self.check_copied()


if __name__ == "__main__":
    unittest.main(verbosity=2)
