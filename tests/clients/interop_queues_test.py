# SPDX-License-Identifier: Apache-2.0
"""Goal: real share consumers finish a queue while leaders and coordinators are killed, and Kafka's tools work. (B22)

Method: two workers of each client against three nodes. The worker on confluent-kafka is the example of docs/queues.md.
"""

import itertools
import pathlib
import re
import subprocess
import sys
import threading
import unittest

import confluent_kafka
import interop_test
from interop_test import PEERS
from interop_tools_test import Shell

from chronik_process import Chronikd, wait_until
from cluster_nodes import Cluster, ClusterTest, admin, await_healthy, read_all
from differential.wire import Connection
from share_members import configure

EXAMPLE = re.search(r"(?s)```python\n(.*?)```", (pathlib.Path(__file__).parents[2] / "docs/queues.md").read_text())[1]
CONFIGS = {"share.auto.offset.reset": "earliest", "share.record.lock.duration.ms": 5000,
           "errors.deadletterqueue.topic.name": "dlq", "errors.deadletterqueue.copy.record.enable": "true"}


def needs(path):
    return unittest.skipUnless((PEERS / path).exists(), f"{path} is not installed; see tests/peers")


class Workers(ClusterTest):
    def start_worker(self, command):
        """Returns the list of its finished jobs."""
        process, done = self.enterContext(subprocess.Popen(command, stdout=subprocess.PIPE)), []
        reader = threading.Thread(target=lambda: [done.append(line.strip()) for line in process.stdout])
        reader.start()
        self.addCleanup(reader.join)
        self.addCleanup(process.kill)
        return done

    def check(self, *command):
        cluster = self.enterContext(Cluster(more="[groups]\noffsets_topic_partitions = 1\n"))
        nodes = list(cluster.nodes.values())
        await_healthy(nodes)
        cluster.create("jobs", 3)
        self.run_ctl(nodes[0], "topic", "create", "dlq", "--config", "errors.deadletterqueue.group.enable=true")
        connection = Connection(nodes[0].address, 30)
        configure(connection.ask, "workers", CONFIGS)
        connection.close()
        workers = [self.start_worker([*command, cluster.addresses]) for _ in range(2)]
        producer = confluent_kafka.Producer({"bootstrap.servers": cluster.addresses, "enable.idempotence": True, "log_level": 0})
        jobs = []

        def work():
            """Until each worker has finished more jobs."""
            goals = [len(done) + 100 for done in workers]

            def step():
                for number in range(len(jobs), len(jobs) + 3):
                    jobs.append(b"bad%d" % number if number % 97 == 0 else b"%d" % number)
                    producer.produce("jobs", jobs[-1], partition=number % 3)
                return all(len(done) >= goal for done, goal in zip(workers, goals, strict=True))

            wait_until(step, 90, "both workers go on")

        for topic in ("jobs", "__consumer_offsets", "dlq", "jobs"):
            work()
            await_healthy(nodes)
            victim = cluster.nodes[cluster.leaders(topic, 1)[0]]
            work()
            victim.kill()
            work()
            victim.start()
        self.assertEqual(producer.flush(60), 0)
        bad = {job for job in jobs if job.startswith(b"bad")}
        wait_until(lambda: [(row["lag"], row["given_up"]) for row in admin(nodes[0], "GET", "/v1/queues")[1]["queues"]] ==
                   [(0, len(bad))], 90, "the queue is empty")
        wait_until(lambda: set(itertools.chain(*workers)) == set(jobs) - bad, 10, "every job is done")
        self.assertEqual(set(read_all(cluster.addresses, "dlq")), bad)

    @needs("java/classes/ShareWorker.class")
    def test_java(self):
        self.check(*interop_test.Java.command[:-1], "ShareWorker")

    @needs("go/shareworker")
    def test_franz_go(self):
        self.check(PEERS / "go/shareworker")

    def test_confluent_kafka(self):
        self.check(sys.executable, "-c", EXAMPLE)

    @needs("java/classes/ToolShell.class")
    def test_tools(self):
        groups = "consumer.group.ShareGroupCommand --group g"
        consume = "consumer.ConsoleShareConsumer --group g --topic t --max-messages 2"
        with Chronikd() as node, Shell(node.address) as shell:
            for command, expected in (
                ("ConsoleProducer --topic t", ""),
                ("ConfigCommand --alter --group g --add-config share.auto.offset.reset=earliest", "Completed"),
                (consume, "^a\nb\n$"),
                ("consumer.group.ShareGroupCommand --list --state", "g +Empty"),
                (f"{groups} --describe", r"g +t +0 +2 +0"),
                (f"{groups} --reset-offsets --topic t --to-earliest --execute", r"g +t +0 +0"),
                (consume, "^a\nb\n$"),
                (f"{groups} --delete-offsets --topic t", "Successful"),
                (f"{groups} --delete", "was successful"),
            ):
                status, output, errors = shell.run(command, "a\nb\n")
                self.assertTrue(status == 0 and re.search(expected, output), (command, output, errors))


if __name__ == "__main__":
    unittest.main(verbosity=2)
