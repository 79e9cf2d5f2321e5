# SPDX-License-Identifier: Apache-2.0
"""Goal: Kafka's command-line tools give with chronik what they give with Apache Kafka. (S30, B2)

Method: the commands of interop/tools.txt and streams_tools.txt go, one after the other, to a node of each; what the tools print
and how they end is compared, line by line. Skips where either cannot be had (tests/peers/install_java_clients.sh,
install_kafka_broker.sh).
"""

import difflib
import json
import pathlib
import re
import subprocess
import tempfile
import threading
import unittest

import interop_test
import kafka_process
from chronik_process import Chronikd, wait_until
from cluster_nodes import Cluster, ClusterTest

KAFKA_AS_SMALL = ["group.initial.rebalance.delay.ms=100", "offsets.topic.num.partitions=5", "transaction.state.log.num.partitions=5"]
VOLATILE = [  # What no two runs have in common, and what stands for it
    (r"[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}", "UUID"),
    (r"127\.0\.0\.1:\d+", "HOST:PORT"), (r"127\.0\.0\.1 \d+ *", "HOST PORT "), (r'"/[^" ]*"', '"FOLDER"'),
    (r"\b(?=\S*[a-zA-Z])[\w-]{22}(?![\w-])", "ID"), (r"\b1[78]\d{11}\b", "TIME"), (r"\d{4}/[\d/]+ [\d:]+", "TIME"),
    (r"TIME +\t\d+", "TIME DURATION"), ("(Prepare|Complete)Commit", "COMMITTED"),
    (r"(HighWatermark: +|\tID\t|Bytes\":)\d+ *", r"\1NUMBER ")]
OWN = [  # What each broker says in its own way
    (r"(topic command :|common\.errors\.\w+:).*", r"\1 WHY"), ("CONTROLLER://", "PLAINTEXT://"),
    (r"(copier +\t\d+ +\t)\d+", r"\1EPOCH"), (r"( Empty +)\d+ +\d+", r"\1EPOCHS"), (r"^\t\w+\(\d+\): .*", "AN API"),
    (r"(max\.decompressed\.message\.bytes=)\d+", r"\1DEFAULT"),
    # The first leader epoch is 0 in Kafka, and 1 in chronik.
    (r"^(count +\S+ +\d+ +\d+ +)[01]( +\d+ +\d+)", r"\1FIRST-EPOCH\2"),
    # Both report the size on disk, and log_wal adds 64 bytes to each of the two entries.
    (f'"size":{103 + 2 * 64},', '"size":103,'),
    # Kafka has these defaults in other units, too, and then names none.
    (r"(, )?DEFAULT_CONFIG:log\.(flush\.interval|retention|roll|roll\.jitter)\.ms=\d+", "")]


class Shell:
    """Kafka's tools in one JVM (interop/java/ToolShell.java), talking to one cluster."""

    def __init__(self, brokers):
        self.brokers = brokers
        self.folder = tempfile.TemporaryDirectory(prefix="chronik-tools-")
        self.process = subprocess.Popen([*interop_test.Java.command[:-1], "ToolShell"], stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                                        stderr=subprocess.DEVNULL, text=True, bufsize=1)

    def file(self, name, text):
        (pathlib.Path(self.folder.name) / name).write_text(text)

    def run(self, command, text="", brokers=None):
        """Status, output, errors; the broker is named first unless the command says where."""
        tool, *arguments = command.split()
        if "$B" not in command:
            arguments = ["--bootstrap-server", "$B", *arguments]
        arguments = [word.replace("$B", brokers or self.brokers).replace("$D", self.folder.name) for word in arguments]
        self.process.stdin.write(json.dumps({"tool": tool, "arguments": arguments, "input": text}) + "\n")
        too_late = threading.Timer(interop_test.PATIENCE_S, self.process.kill)
        too_late.start()
        line = self.process.stdout.readline()
        too_late.cancel()
        assert line, f"{command}: does not end"
        answer = json.loads(line)
        return answer["status"], answer["output"], answer["errors"]

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.process.kill()
        self.process.communicate()
        self.folder.cleanup()


def comparable(answer, is_sorted):
    """The lines of an answer without what no two runs have in common, where in the tool an error was printed, and progress."""
    status, output, errors = answer
    lines = [line for line in (output + errors).splitlines() if not re.match(r'\s+at |SLF4J|\s*$|.*"ProcessLoop"', line)]
    # Only chronik has these configs.
    own = ("  storage.class=default ", "  deletion.protection=false ", "  durability=synced ", "  retention.exact=false ")
    lines = [line for line in lines if not line.startswith(own)]
    for pattern, word in VOLATILE + OWN:
        lines = [re.sub(pattern, word, line).rstrip() for line in lines]
    return [f"status {status}", *(sorted(lines) if is_sorted else lines)]


def script(name="tools.txt"):
    """(command, its input) of each line of a file of commands."""
    commands = []
    for line in (interop_test.PROGRAMS / name).read_text().splitlines():
        if line.startswith("<"):
            commands[-1][1] += line[2:] + "\n"
        elif line and not line.startswith("#"):
            commands.append([line, ""])
    return commands


@unittest.skipUnless(interop_test.Java.needs.exists(), "not installed: tests/peers/install_java_clients.sh")
class Tools(unittest.TestCase):
    maxDiff = None

    @unittest.skipUnless(kafka_process.JARS.exists(), "not installed: tests/peers/install_kafka_broker.sh")
    def test_commands_print_what_they_print_with_apache_kafka(self):
        with Chronikd(config=interop_test.GROUPS) as chronik, kafka_process.Kafka(more=KAFKA_AS_SMALL) as kafka, \
                Shell(chronik.address) as ours, Shell(kafka.addresses) as theirs:
            for command, text in script():
                if command.startswith("file "):
                    _, name, content = command.split(" ", 2)
                    ours.file(name, content), theirs.file(name, content)
                    continue
                self.compare(ours, theirs, command, text)

    def compare(self, ours, theirs, command, text=""):
        with self.subTest(command):
            is_sorted = command.startswith("~")
            got, want = (comparable(shell.run(command.lstrip("~"), text), is_sorted) for shell in (ours, theirs))
            if got != want:
                self.fail("\n" + "\n".join(difflib.unified_diff(want, got, "Apache Kafka", "chronik", lineterm="", n=1)))

    def count_words(self, shell):
        """Returns an instance of Kafka Streams that has committed all its input. Transaction markers and purges are off,
        because they would make the offsets depend on the timing."""
        for topic in ("words", "counts"):
            shell.run(f"TopicCommand --create --topic {topic} --partitions 2")
        shell.run("ConsoleProducer --topic words --reader-property parse.key=true", "".join(f"{w}\t{w}\n" for w in "abcdefgh"))
        configs = ("group.protocol=streams", "processing.guarantee=at_least_once", "repartition.purge.interval.ms=3600000")
        instance = interop_test.Program((*interop_test.Java.command[:-1], *(f"-Dstreams.{each}" for each in configs)),
                                        "WordCount", shell.brokers, "words", "counts", shell.folder.name)
        self.addCleanup(instance.kill)

        def committed():
            _, output, _ = shell.run("streams.StreamsGroupCommand --describe --group count --verbose")
            return sum(map(int, re.findall(r"(?m)^count +\S+ +\d +(\d+)", output)))
        wait_until(lambda: committed() == 2 * 8, 60, "the words are committed in the source and in the repartition topic")
        return instance

    @unittest.skipUnless(kafka_process.JARS.exists(), "not installed: tests/peers/install_kafka_broker.sh")
    def test_commands_for_streams_groups_print_what_they_print_with_apache_kafka(self):
        with Chronikd(config=interop_test.GROUPS) as chronik, kafka_process.Kafka(more=KAFKA_AS_SMALL) as kafka, \
                Shell(chronik.address) as ours, Shell(kafka.addresses) as theirs:
            instances = [self.count_words(shell) for shell in (ours, theirs)]
            for command, _ in script("streams_tools.txt"):
                if command == "stop":
                    for instance in instances:
                        instance.end()
                else:
                    self.compare(ours, theirs, command)

    def test_replicas_move_and_preferred_leaders_return_on_three_nodes(self):
        with Cluster(more=interop_test.GROUPS) as cluster, Shell(cluster.addresses) as shell:
            def says(command):
                status, output, errors = shell.run(command)
                self.assertEqual(status, 0, output + errors)
                return output

            def leaders():
                return re.findall(r"Leader: (\w+)\tReplicas: (\d+)", says("TopicCommand --describe --topic t"))
            says("TopicCommand --create --topic t --partitions 3 --replication-factor 3")
            says("TopicCommand --create --topic moves --replica-assignment 1:2")
            says("ConsoleProducer --topic moves --sync")
            wait_until(lambda: all(leader == first for leader, first in leaders()), 30, "the preferred replicas lead")
            cluster.nodes[3].kill()
            wait_until(lambda: says("TopicCommand --describe --under-replicated-partitions").count("Topic: t\t") == 3, 30, "node 3 is missed")
            self.assertEqual(says("TopicCommand --describe --unavailable-partitions"), "")
            cluster.nodes[3].start()
            wait_until(lambda: says("TopicCommand --describe --under-replicated-partitions") == "", 30, "node 3 is back")
            says("LeaderElectionCommand --election-type preferred --all-topic-partitions")
            wait_until(lambda: all(leader == first for leader, first in leaders()), 30, "the preferred replicas lead again")
            shell.file("moves.json", '{"version": 1, "partitions": [{"topic": "moves", "partition": 0, "replicas": [3, 2]}]}')
            says("reassign.ReassignPartitionsCommand --execute --throttle 1000000 --reassignment-json-file $D/moves.json")
            self.assertIn("leader.replication.throttled.rate=1000000", says("ConfigCommand --describe --broker 2"))
            verify = "reassign.ReassignPartitionsCommand --verify --reassignment-json-file $D/moves.json"
            wait_until(lambda: "moves-0 is completed" in says(verify), 30, "the replica has moved")
            self.assertIn("Replicas: 3,2\t", says("TopicCommand --describe --topic moves"))
            self.assertNotIn("throttled", says("ConfigCommand --describe --broker 2"))
            self.assertRegex(says("FeatureCommand describe"), r"cluster.version.*FinalizedVersionLevel: 6")
            self.assertIn("cluster.version was upgraded to 6", says("FeatureCommand upgrade --feature cluster.version=6"))


@unittest.skipUnless(interop_test.Java.needs.exists(), "not installed: tests/peers/install_java_clients.sh")
class VerifiablePrograms(ClusterTest):
    """The producer and the consumer of Kafka's own system tests; each prints an event a line, as JSON."""

    def start(self, program, *arguments):
        started = interop_test.Program((*interop_test.Java.command[:-1], f"org.apache.kafka.tools.{program}"), *arguments)
        self.addCleanup(lambda: started.process.poll() is None and started.kill())
        return started

    @staticmethod
    def events(program, name):
        return [event for event in (json.loads(" ".join(words)) for words in list(program.lines)) if event["name"] == name]

    def test_a_killed_leader_costs_no_record(self):
        count = 3000
        with Cluster(more=interop_test.GROUPS) as cluster:
            cluster.create("t", 3)
            to = ("--bootstrap-server", cluster.addresses, "--topic", "t")
            retries = self.enterContext(tempfile.NamedTemporaryFile("w", suffix=".properties"))  # it has none by itself
            print("retries=1000000", file=retries, flush=True)
            readers = [self.start("VerifiableConsumer", *to, "--group-id", protocol, "--group-protocol", protocol, "--verbose")
                       for protocol in ("classic", "consumer")]
            writer = self.start("VerifiableProducer", *to, "--max-messages", str(count), "--throughput", "500",
                                "--command-config", retries.name)
            wait_until(lambda: len(self.events(writer, "producer_send_success")) > count // 3, 60, "a third is written")
            cluster.nodes[cluster.leaders("t", 1)[0]].kill()
            writer.end()
            self.assertEqual(self.events(writer, "producer_send_error"), [])
            sent = {event["value"] for event in self.events(writer, "producer_send_success")}
            self.assertEqual(len(sent), count)
            for reader in readers:
                wait_until(lambda r=reader: {event["value"] for event in self.events(r, "record_data")} >= sent, 60, "all are read")
                reader.process.terminate()
                reader.process.wait(30)
                self.assertTrue(self.events(reader, "shutdown_complete"), reader.tail())


if __name__ == "__main__":
    unittest.main(verbosity=2)
