# SPDX-License-Identifier: Apache-2.0
"""Goal: with real share consumers, a minute of failing workers loses no job, and a poison job costs no other. (B22, B28)

Method: three workers of each client against three nodes, which lead two partitions each. A worker that dies is started again.
"""

import os
import pathlib
import subprocess
import sys
import time
import unittest

import confluent_kafka
import interop_test
from interop_queues_test import needs
from interop_test import PEERS

from chronik_process import wait_until
from cluster_nodes import ClusterTest, SteadyCluster, admin, await_healthy, read_all

PARTITIONS = 6
WORKERS = 3
OUTAGE_SECONDS = 60
POISONED = 9  # exit status of a worker


def good_jobs(count):
    """Returns odd numbers, because the workers release or renew some even ones."""
    return [b"%d" % (2 * number + 1) for number in range(count)]


class FailingJobs:
    """The tests of each client. `command` starts its worker."""

    def setUp(self):
        self.cluster = self.enterContext(SteadyCluster(more="[groups]\noffsets_topic_partitions = 1\n"))
        await_healthy(self.cluster.nodes.values())
        self.cluster.create("jobs", PARTITIONS)
        self.node = self.cluster.nodes[1]
        self.outage, self.outputs = self.cluster.root / "outage", []

    def start_worker(self):
        self.outputs.append(self.cluster.root / f"worker-{len(self.outputs)}")
        with self.outputs[-1].open("wb") as output:
            worker = self.enterContext(subprocess.Popen([*self.command, self.cluster.addresses], stdout=output,
                                                        env={**os.environ, "OUTAGE": str(self.outage)}))
        self.addCleanup(worker.kill)
        return worker

    def start_queue(self, jobs, *options):
        self.run_ctl(self.node, "queue", "create", "workers", "--topic", "jobs", "--dead-letters", "dead", *options)
        producer = confluent_kafka.Producer({"bootstrap.servers": self.cluster.addresses, "enable.idempotence": True})
        for number, job in enumerate(jobs):
            producer.produce("jobs", job, partition=number % PARTITIONS)
        self.assertEqual(producer.flush(60), 0)
        self.workers = [self.start_worker() for _ in range(WORKERS)]
        wait_until(lambda: self.queue().get("redelivered"), 90, "a job has failed")

    def queue(self):
        """Replaces dead workers, and returns the queue's figures."""
        for number, worker in enumerate(self.workers):
            if worker.poll() is not None:
                self.assertEqual(worker.returncode, POISONED)
                self.workers[number] = self.start_worker()
        return next(iter(admin(self.node, "GET", "/v1/queues")[1]["queues"]), {})

    def check_end(self, jobs, poison):
        wait_until(lambda: self.queue().get("lag") == 0, 180, "the queue is empty")
        never_run = set(jobs) - {job for output in self.outputs for job in output.read_bytes().split()}
        dead = set(read_all(self.cluster.addresses, "dead"))
        self.assertEqual(dead, poison, f"good jobs that never ran: {never_run - poison}")
        self.assertEqual(never_run, poison)

    def test_a_minute_of_failing_workers_loses_no_job(self):
        jobs = good_jobs(1000)
        self.outage.touch()
        self.start_queue(jobs)  # the last delivery comes 70 s after the second
        time.sleep(OUTAGE_SECONDS)
        self.outage.unlink()
        self.check_end(jobs, set())
        self.assertGreaterEqual(self.queue()["redelivered"], len(jobs))

    def test_poison_jobs_cost_no_other(self):
        jobs = good_jobs(600)
        jobs[50::101] = poison = [b"poison%d" % number for number in range(6)]  # one in each partition
        # A dead worker keeps its partitions for two heartbeats.
        self.start_queue(jobs, "--set", "share.heartbeat.interval.ms=1000", "--set", "share.retry.backoff.ms=0")
        self.check_end(jobs, set(poison))


@needs("java/classes/ShareWorker.class")
class Java(FailingJobs, ClusterTest):
    command = (*interop_test.Java.command[:-1], "ShareWorker")


@needs("go/shareworker")
class FranzGo(FailingJobs, ClusterTest):
    command = (PEERS / "go/shareworker",)


class ConfluentKafka(FailingJobs, ClusterTest):
    command = (sys.executable, pathlib.Path(__file__).parent / "interop/python/share_worker.py")


if __name__ == "__main__":
    unittest.main(verbosity=2)
