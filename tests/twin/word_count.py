# SPDX-License-Identifier: Apache-2.0
"""The Kafka Streams application of tests/clients/interop/java/WordCount.java, with its input and a reader of its output."""

import collections
import contextlib
import itertools
import subprocess
import tempfile

import confluent_kafka
from brokers import JAVA
from control import GROUP
from java_stories import LIBRARIES
from readers import Librdkafka, read_all
from waiting import DEADLINE, Stalled, until
from writers import Writer

PARTITIONS = 3
WORDS = [f"w{number}" for number in range(12)]
GROUP_CONFIGS = {"streams.heartbeat.interval.ms": 500, "streams.session.timeout.ms": 10000,
                 "streams.initial.rebalance.delay.ms": 0, "streams.num.standby.replicas": 1}


class Instance:
    def __init__(self, application, host, protocol, queried):
        """`host` names the instance in queries, and its state directory. Nobody connects to it."""
        configs = {"application.id": application.name, "group.protocol": protocol}
        if queried:
            configs["application.server"] = f"{host}:1"
        command = [*JAVA, "-cp", f"{LIBRARIES.parent}/classes:{LIBRARIES}/*", f"-Djava.io.tmpdir={application.directory}",
                   *(f"-Dstreams.{name}={value}" for name, value in configs.items()),
                   f"-Dextended={application.extended}", "WordCount",
                   application.bootstrap, application.source, application.sink, f"{application.directory}/{host}"]
        self.process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, bufsize=1)
        self.lines = []

    def locate(self, word):
        """Returns this instance's role for the word, and the hosts that it names for a query, the active one first."""
        print(word, file=self.process.stdin)
        for line in self.process.stdout:
            if line.startswith("located "):
                _, _, role, *hosts = line.split()
                return role, hosts
            self.lines.append(line)
        raise AssertionError(f"an instance has exited with {self.process.wait()}")

    def await_error(self):
        """Returns the first error that ends a stream thread."""
        return next(line.strip() for line in self.process.stdout if line.startswith("failed "))

    def stop(self):
        """Returns the errors that have ended a stream thread."""
        self.process.stdin.close()
        try:
            self.process.wait(DEADLINE)
        except subprocess.TimeoutExpired:
            raise Stalled("the end of an instance") from None
        assert self.process.returncode == 0, f"an instance has exited with {self.process.returncode}"
        return {line.strip() for line in [*self.lines, *self.process.stdout] if line.startswith("failed ")}

    def kill(self):
        self.process.kill()
        self.process.wait()


class WordCount(contextlib.ExitStack):
    """The story creates the source topic, "words"."""

    extended = False  # new instances have one more repartition and store

    def __init__(self, stage):
        super().__init__()
        self.stage, self.name, self.bootstrap = stage, stage.name("app"), stage.bootstrap
        self.instances, self.errors, self.sent = {}, set(), collections.Counter()
        self.source, self.sink = stage.name("words"), stage.topic("counts", PARTITIONS)
        self.directory = self.enter_context(tempfile.TemporaryDirectory(prefix="word-count-"))
        self.writer, self.partitions = Writer(stage), itertools.cycle(range(PARTITIONS))
        everything = dict.fromkeys(range(PARTITIONS), confluent_kafka.OFFSET_BEGINNING)
        self.reader = Librdkafka(stage, self.sink, {"isolation.level": "read_committed"}).assign(everything)
        stage.control.configure(self.name, GROUP_CONFIGS, GROUP)

    def start(self, host, protocol="streams", queried=True):
        self.instances[host] = Instance(self, host, protocol, queried)
        self.callback(self.instances[host].kill)

    def stop(self, host):
        self.errors |= self.instances.pop(host).stop()

    def kill(self, host):
        self.instances.pop(host).kill()

    def send(self):
        """Sends each word once."""
        for word in WORDS:
            self.writer.send(self.source, word, partition=next(self.partitions))
        self.sent.update(WORDS)
        self.writer.producer.poll(0)

    def await_counts(self):
        """Waits until all that was sent so far is counted."""
        wanted = {(word.encode(), b"%d" % count) for word, count in self.sent.copy().items()}

        def counted():
            self.reader.poll()
            return wanted <= {(record.key, record.value) for record in self.reader.records}
        until(counted, "the counts", 0)

    def await_locations(self):
        """Waits until each word has an active instance and a standby, and all instances name these two."""
        def agreed(word):
            answers = {host: instance.locate(word) for host, instance in self.instances.items()}
            active, standby = ([host for host, (role, _) in answers.items() if role == part] for part in ("active", "standby"))
            return len(active) == len(standby) == 1 and all(hosts == active + standby for _, hosts in answers.values())
        until(lambda: all(map(agreed, WORDS)), "the right hosts for queries", 0.5)

    def await_group(self, state):
        """Returns the group's type."""
        def listed():
            response = self.stage.control.ask(self.stage.control.coordinator(self.name), "ListGroups", 5)
            return [group["group_type"] for group in response["groups"]
                    if (group["group_id"], group["group_state"]) == (self.name, state)]
        return until(listed, f"the group's state {state}", 0.25)[0]

    def miscounted(self):
        """Returns the words whose committed counts are not 1, 2, 3 and so on, up to the number that was sent."""
        counts = collections.defaultdict(list)
        for record in read_all(self.stage, self.sink, PARTITIONS, {"isolation.level": "read_committed"}):
            counts[record.key.decode()].append(int(record.value))
        return [word for word in WORDS if counts[word] != list(range(1, self.sent[word] + 1))]
