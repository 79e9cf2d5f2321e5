# SPDX-License-Identifier: Apache-2.0
"""Goal: every widespread client library works unmodified, with one node and with three of which a leader is killed. (S30)

Method: a small program a library (interop/README.md) writes, reads in a group and commits. What it was acked, what it read and
what it committed is compared with what was sent. A library that is not installed (tests/peers/install_*_clients.sh) skips.
"""

import os
import pathlib
import queue
import subprocess
import sys
import threading
import unittest

import confluent_kafka
import confluent_kafka.admin

from chronik_process import Chronikd, wait_until
from cluster_nodes import Cluster, ClusterTest, read_records

SOURCE = pathlib.Path(__file__).parents[2]
PEERS = pathlib.Path(os.environ.get("CHRONIK_INTEROP", SOURCE / "build/peers"))
PROGRAMS = SOURCE / "tests/clients/interop"
CODECS = ("none", "gzip", "snappy", "lz4", "zstd")
PARTITIONS = 4
GROUPS = '[groups]\ninitial_rebalance_delay = "100ms"\noffsets_topic_partitions = 5\n'
PATIENCE_S = 60


class OneNode(Chronikd):
    """With what Cluster has."""

    def __init__(self):
        super().__init__(config=GROUPS)

    @property
    def addresses(self):
        return self.address

    def create(self, topic, partitions):
        admin = confluent_kafka.admin.AdminClient({"bootstrap.servers": self.address, "log_level": 0})
        admin.create_topics([confluent_kafka.admin.NewTopic(topic, partitions)], operation_timeout=20)[topic].result(30)


class Program:
    """One command of a client's program, under way: what it printed, and what it still says."""

    def __init__(self, command, *arguments):
        self.name = " ".join(arguments[1:])
        self.process = subprocess.Popen([*command, *arguments], stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                                        stderr=subprocess.PIPE, text=True, bufsize=1)
        self.lines, self.errors, self.listeners = [], [], []
        self.threads = [threading.Thread(target=self.read, daemon=True), threading.Thread(target=self.complain, daemon=True)]
        for thread in self.threads:
            thread.start()

    def read(self):
        for line in self.process.stdout:
            words = line.split()
            self.lines.append(words)
            for listener in self.listeners:
                listener(self, words)

    def complain(self):
        for line in self.process.stderr:
            self.errors.append(line)

    def said(self, word):
        return [words[1:] for words in list(self.lines) if words[:1] == [word]]

    def write(self, numbers):
        for number in numbers:
            self.process.stdin.write(f"k{number % 23}\t{number}\n")
        self.process.stdin.flush()

    def end(self):
        """Ends its input and waits until it ended by itself."""
        self.process.stdin.close()
        try:
            code = self.process.wait(PATIENCE_S)
        except subprocess.TimeoutExpired:
            self.kill()
            raise AssertionError(f"{self.name}: does not end; {self.tail()}") from None
        self.close()
        if code != 0:
            raise AssertionError(f"{self.name}: ended with {code}; {self.tail()}")

    def kill(self):
        self.process.kill()
        self.process.wait()
        self.close()

    def close(self):
        for thread in self.threads:
            thread.join(10)
        for stream in (self.process.stdin, self.process.stdout, self.process.stderr):
            stream.close()

    def tail(self):
        return f"last said {self.lines[-3:]}\n{''.join(self.errors[-20:])}"


class Group:
    """Members of one group, and what they read and committed, in the order in which it was said."""

    def __init__(self, client, brokers, topic, name, protocol="classic"):
        self.start_member = lambda: Program(client, brokers, "consume", topic, name, protocol)
        self.members, self.doubled = [], []
        self.lock = threading.Lock()
        self.seen = {}  # by partition and offset: key, value, header
        self.read_again = 0
        self.pending = {}  # by member: what it read and did not commit yet
        self.committed = set()

    def join(self):
        member = self.start_member()
        self.pending[member] = set()
        member.listeners.append(self.heard)
        self.members.append(member)
        return member

    def heard(self, member, words):
        with self.lock:
            if words[0] == "record":
                at = (int(words[1]), int(words[2]))
                if at in self.committed:
                    self.doubled.append(at)
                self.read_again += at in self.seen
                self.seen[at] = tuple(words[3:])
                self.pending[member].add(at)
            elif words[0] == "committed":
                done = {at for at in self.pending[member]
                        if len(words) == 1 or at[0] == int(words[1]) and at[1] <= int(words[2])}
                self.committed |= done
                self.pending[member] -= done

    def partitions(self, member):
        last = member.said("assigned")[-1:]
        return sorted(int(p) for p in last[0][0].split(",")) if last and last[0] else []

    def shared(self):
        """Has every partition one owner, and every member a partition?"""
        owned = [self.partitions(member) for member in self.members]
        return all(owned) and sorted(sum(owned, [])) == list(range(PARTITIONS))

    def await_shared(self):
        wait_until(self.shared, PATIENCE_S, f"{len(self.members)} members share the partitions; {self.describe()}")

    def await_committed(self, numbers):
        want = {str(number) for number in numbers}

        def there():
            with self.lock:
                return {self.seen[at][1] for at in self.committed} >= want
        try:
            wait_until(there, PATIENCE_S, "")
        except AssertionError:
            missing = sorted(want - {self.seen[at][1] for at in self.committed})
            raise AssertionError(f"{len(missing)} not committed: {missing[:5]}; {self.describe()}") from None

    def describe(self):
        return "\n".join(f"member {i}: exit code {m.process.poll()}, {self.partitions(m)}; {m.tail()}" for i, m in enumerate(self.members))

    def leave(self, member):
        member.end()
        self.members.remove(member)

    def end(self):
        for member in list(self.members):
            self.leave(member)


class Client:
    """The tests of one library: mixed into a TestCase, below. `command` runs its program; `needs` is there if it is installed."""
    command, needs, script = (), None, ""
    codecs = CODECS
    idempotent = True

    def setUp(self):
        if not self.needs.exists():
            self.skipTest(f"not installed: tests/peers/{self.script}")

    def run_program(self, *arguments):
        return Program(self.command, *arguments)

    def produce(self, brokers, topic, numbers, codec="none"):
        writer = self.run_program(brokers, "produce", topic, codec)
        writer.write(numbers)
        writer.end()
        self.check_acked(writer, numbers)
        return writer

    def check_acked(self, writer, numbers):
        self.assertEqual(writer.said("failed"), [])
        self.assertEqual(sorted(int(words[0]) for words in writer.said("acked")), list(numbers), writer.tail())

    def check_records(self, group, numbers, writers):
        """What was read is what was sent: where the acks said, with keys and headers, nothing again after its commit."""
        self.assertEqual(group.doubled, [], "read again after it was committed")
        self.assertEqual(sorted(int(record[1]) for record in group.seen.values()), list(numbers))
        for key, value, header in group.seen.values():
            self.assertEqual((key, header), (f"k{int(value) % 23}", value))
        for writer in writers:
            for value, partition, offset in writer.said("acked"):
                if int(offset) >= 0:  # some libraries are not told offsets of what they sent twice
                    self.assertEqual(group.seen[int(partition), int(offset)][1], value)

    def test_an_admin_creates_describes_and_deletes_a_topic(self):
        with OneNode() as broker:
            program = self.run_program(broker.address, "admin", "made")
            program.end()
            self.assertEqual(program.said("partitions"), [["3"]], program.tail())
            self.assertEqual(program.said("deleted"), [[]], program.tail())

    def test_every_codec_keeps_keys_values_and_headers(self):
        with OneNode() as cluster:
            for codec in self.codecs:
                cluster.create(codec, PARTITIONS)
                writer = self.produce(cluster.addresses, codec, range(100), codec)
                group = Group(self.command, cluster.addresses, codec, f"of-{codec}")
                group.join()
                group.await_committed(range(100))
                group.end()
                self.check_records(group, range(100), [writer])

    def test_two_members_share_and_whoever_comes_later_goes_on_from_the_committed_offsets(self, protocol="classic"):
        with OneNode() as cluster:
            cluster.create("t", PARTITIONS)
            group = Group(self.command, cluster.addresses, "t", "g", protocol)
            group.join(), group.join()
            group.await_shared()
            writers = [self.produce(cluster.addresses, "t", range(200))]
            group.await_committed(range(200))
            group.leave(group.members[0])
            group.await_shared()
            writers.append(self.produce(cluster.addresses, "t", range(200, 300)))
            group.await_committed(range(300))
            group.end()
            writers.append(self.produce(cluster.addresses, "t", range(300, 400)))
            group.join()
            group.await_committed(range(400))
            group.end()
            self.check_records(group, range(400), writers)
            self.assertEqual(group.read_again, 0)

    def test_a_killed_leader_costs_nothing_that_was_acked_or_committed(self, protocol="classic"):
        with Cluster(more=GROUPS) as cluster:
            cluster.create("t", PARTITIONS)
            wait_until(lambda: ClusterTest.settled(cluster.leaders("t", 1)), 30, "leaders")
            group = Group(self.command, cluster.addresses, "t", "g", protocol)
            group.join(), group.join()
            group.await_shared()
            writer = self.run_program(cluster.addresses, "produce", "t", "none")
            acks = queue.Queue()
            writer.listeners.append(lambda _, words: acks.put(words) if words[0] == "acked" else None)
            writer.write(range(300))
            for _ in range(100):
                acks.get(timeout=PATIENCE_S)
            killed = cluster.leaders("t", 1)[0]
            cluster.nodes[killed].kill()
            writer.write(range(300, 600))
            writer.end()
            self.check_acked(writer, range(600))
            group.await_committed(range(600))
            group.end()
            through = killed % 3 + 1
            self.check_log(cluster.nodes[through].address, range(600))
            self.assertEqual(group.doubled, [], "read again after it was committed")
            for value, partition, offset in writer.said("acked"):
                if int(offset) >= 0:
                    self.assertEqual(group.seen[int(partition), int(offset)][1], value)

    def check_log(self, address, numbers):
        """Everything is there; once, if the library is idempotent."""
        values = [int(value) for p in range(PARTITIONS) for _, _, value in read_records(address, "t", p)]
        self.assertEqual(sorted(values) if self.idempotent else sorted(set(values)), list(numbers))


class PythonClient(Client):
    needs = pathlib.Path(sys.executable)

    @staticmethod
    def of(name):
        return (sys.executable, "-B", str(PROGRAMS / "python" / name))


class KafkaPython(PythonClient, unittest.TestCase):
    command = PythonClient.of("kafka_python_client.py")


class Aiokafka(PythonClient, unittest.TestCase):
    command = PythonClient.of("aiokafka_client.py")


class NextGeneration:
    """KIP-848, for libraries that have it."""

    def test_with_the_consumer_protocol_two_members_share_and_resume(self):
        self.test_two_members_share_and_whoever_comes_later_goes_on_from_the_committed_offsets("consumer")

    def test_with_the_consumer_protocol_a_killed_leader_costs_nothing(self):
        self.test_a_killed_leader_costs_nothing_that_was_acked_or_committed("consumer")

    def test_a_member_that_dies_is_replaced(self):
        with OneNode() as cluster:
            cluster.create("t", PARTITIONS)
            group = Group(self.command, cluster.addresses, "t", "g", "consumer")
            dies, _ = group.join(), group.join()
            group.await_shared()
            writers = [self.produce(cluster.addresses, "t", range(100))]
            group.await_committed(range(100))
            dies.kill()
            group.members.remove(dies)
            writers.append(self.produce(cluster.addresses, "t", range(100, 200)))
            group.await_shared()
            group.await_committed(range(200))
            group.end()
            self.check_records(group, range(200), writers)

    def test_a_group_moves_from_the_classic_protocol_to_the_consumer_protocol_and_back(self):
        with OneNode() as cluster:
            cluster.create("t", PARTITIONS)
            writers = []
            group = Group(self.command, cluster.addresses, "t", "g")
            for round_, protocol in enumerate(("classic", "consumer", "classic")):
                group.start_member = lambda p=protocol: Program(self.command, cluster.addresses, "consume", "t", "g", p)
                group.join()
                group.await_shared()
                numbers = range(100 * round_, 100 * round_ + 100)
                writers.append(self.produce(cluster.addresses, "t", numbers))
                group.await_committed(numbers)
                group.end()
            self.check_records(group, range(300), writers)
            self.assertEqual(group.read_again, 0)

    def test_members_are_replaced_one_by_one_by_those_of_the_other_protocol_and_back(self):
        with OneNode() as cluster:
            cluster.create("t", PARTITIONS)
            group = Group(self.command, cluster.addresses, "t", "g")
            group.join(), group.join()
            group.await_shared()
            writers = []
            for protocol in ("consumer", "consumer", "classic", "classic"):
                first = 100 * len(writers)
                writers.append(self.produce(cluster.addresses, "t", range(first, first + 100)))
                group.start_member = lambda p=protocol: Program(self.command, cluster.addresses, "consume", "t", "g", p)
                group.join()
                group.await_shared()
                group.leave(group.members[0])
                group.await_shared()
                group.await_committed(range(first + 100))
            group.end()
            self.check_records(group, range(400), writers)


class Confluent(NextGeneration, PythonClient, unittest.TestCase):
    command = PythonClient.of("confluent_client.py")


class Java(NextGeneration, Client, unittest.TestCase):
    script = "install_java_clients.sh"
    needs = PEERS / "java/classes/InteropClient.class"
    command = ("java", "-Xmx256m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-cp",
               f"{PEERS}/java/classes:{PEERS}/java/lib/*", "InteropClient")


class GoClient(Client):
    script = "install_go_clients.sh"
    needs = PEERS / "go/franz"


class FranzGo(GoClient, unittest.TestCase):
    command = (str(PEERS / "go/franz"),)


class Sarama(GoClient, unittest.TestCase):
    command = (str(PEERS / "go/sarama"),)


class KafkaGo(GoClient, unittest.TestCase):
    command = (str(PEERS / "go/segmentio"),)
    idempotent = False


class RustClient(Client):
    script = "install_rust_clients.sh"
    needs = PEERS / "rust/release/krafka"


class RdKafka(NextGeneration, RustClient, unittest.TestCase):
    command = (str(PEERS / "rust/release/rdkafka"),)


class Krafka(NextGeneration, RustClient, unittest.TestCase):
    command = (str(PEERS / "rust/release/krafka"),)


class NodeClient(Client):
    script = "install_node_clients.sh"
    needs = PEERS / "node/node_modules/kafkajs"


class KafkaJs(NodeClient, unittest.TestCase):
    command = ("node", str(PEERS / "node/kafkajs_client.js"))
    codecs = ("none", "gzip")


class ConfluentJs(NextGeneration, NodeClient, unittest.TestCase):
    needs = PEERS / "node/node_modules/@confluentinc/kafka-javascript/build/Release/confluent-kafka-javascript.node"
    command = ("node", str(PEERS / "node/confluent_client.js"))


class Platformatic(NodeClient, unittest.TestCase):
    command = ("node", str(PEERS / "node/platformatic_client.js"))
    codecs = ("none", "gzip", "snappy", "lz4")
    idempotent = False


if __name__ == "__main__":
    unittest.main(verbosity=2)
