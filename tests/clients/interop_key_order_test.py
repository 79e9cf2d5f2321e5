# SPDX-License-Identifier: Apache-2.0
"""Goal: unchanged share consumers run the jobs of each key in order, through retries, dead letters and killed leaders. (B38)

Method: three workers of each client share one partition on three nodes. They release or reject some jobs, and append
the others to one file before they acknowledge them, so the file has the order in which the jobs ran.
"""

import collections
import pathlib
import random
import subprocess
import sys
import unittest

import confluent_kafka
import interop_test
from interop_queues_test import needs
from interop_test import PEERS

from chronik_process import wait_until
from cluster_nodes import ClusterTest, SteadyCluster, admin, await_healthy, read_all

WORKERS = 3
KEYS = 30
JOBS_IN_ROUND = 2000
CONFIGS = ("share.ordering=key", "share.retry.backoff.ms=100", "share.record.lock.duration.ms=10000")
CODECS = ("none", "lz4", "zstd", "gzip")  # one for each round


class KeyOrder:
    """The test of each client. `command` starts its worker."""

    def setUp(self):
        self.cluster = self.enterContext(SteadyCluster(more="[groups]\noffsets_topic_partitions = 1\n"))
        self.node = self.cluster.nodes[1]
        await_healthy(self.cluster.nodes.values())
        self.run_ctl(self.node, "queue", "create", "workers", "--topic", "jobs", "--partitions", 1, "--dead-letters", "dead",
                     *(word for config in CONFIGS for word in ("--set", config)))
        self.output, self.keys, self.random = self.cluster.root / "jobs-run", {}, random.Random(1)
        with self.output.open("ab") as output:
            for _ in range(WORKERS):
                self.addCleanup(self.enterContext(subprocess.Popen([*self.command, self.cluster.addresses], stdout=output)).kill)

    def produce(self, codec):
        """A sixth of the jobs have one key."""
        producer = confluent_kafka.Producer({"bootstrap.servers": self.cluster.addresses, "enable.idempotence": True,
                                             "compression.type": codec, "log_level": 0})
        for number in range(len(self.keys), len(self.keys) + JOBS_IN_ROUND):
            job = b"bad%d" % number if number % 97 == 0 else b"%d" % number
            self.keys[job] = b"%d" % (KEYS * self.random.random() ** 2)
            producer.produce("jobs", job, self.keys[job])
        self.assertEqual(producer.flush(60), 0)

    def jobs_run(self):
        return self.output.read_bytes().split()

    def bad_jobs(self):
        return {job for job in self.keys if job.startswith(b"bad")}

    def by_key(self, jobs):
        lists = collections.defaultdict(list)
        for job in jobs:
            lists[self.keys[job]].append(job)
        return dict(lists)

    def check_all_ran_in_order(self, jobs_run):
        bad = self.bad_jobs()
        wait_until(lambda: [(row["lag"], row["given_up"]) for row in admin(self.node, "GET", "/v1/queues")[1]["queues"]] ==
                   [(0, len(bad))], 120, "the queue is empty")
        self.assertEqual(self.by_key(jobs_run()), self.by_key(job for job in self.keys if job not in bad))

    def test_jobs_run_in_the_order_of_their_key(self):
        self.produce(CODECS[0])
        self.check_all_ran_in_order(self.jobs_run)

        for codec in CODECS[1:]:
            await_healthy(self.cluster.nodes.values())
            victim = self.cluster.nodes[self.cluster.leaders("jobs", 1)[0]]
            before = len(self.jobs_run())
            self.produce(codec)
            wait_until(lambda before=before: len(self.jobs_run()) > before, 90, "the workers go on")
            victim.kill()
            wait_until(lambda: set(self.jobs_run()) >= self.keys.keys() - self.bad_jobs(), 120, "every job has run")
            victim.start()
        # A worker may still run a job whose lock has ended with its leader, so only the first run of each job counts.
        self.check_all_ran_in_order(lambda: dict.fromkeys(self.jobs_run()))
        self.assertEqual(set(read_all(self.cluster.addresses, "dead")), self.bad_jobs())


@needs("java/classes/ShareWorker.class")
class Java(KeyOrder, ClusterTest):
    command = (*interop_test.Java.command[:-1], "ShareWorker")


@needs("go/shareworker")
class FranzGo(KeyOrder, ClusterTest):
    command = (PEERS / "go/shareworker",)


class ConfluentKafka(KeyOrder, ClusterTest):
    command = (sys.executable, pathlib.Path(__file__).parent / "interop/python/retrying_worker.py")


if __name__ == "__main__":
    unittest.main(verbosity=2)
