# SPDX-License-Identifier: Apache-2.0
"""The workload of a queue, whose worker is Kafka's Java client. That client also pushes the telemetry."""

import contextlib
import math
import os
import subprocess

from broker_metrics import scrape
from chronik_process import wait_until
from kafka_process import JARS
from peer_programs import SOURCE
from secure_nodes import login
from share_members import configure
from soak.workload import BY_SIZE, MAX_UNREAD, Workload, new_consumer, new_producer, poll, value_of

GROUP = {"share.auto.offset.reset": "earliest", "share.record.lock.duration.ms": 10000, "share.session.timeout.ms": 15000,
         "share.heartbeat.interval.ms": 2000, "errors.deadletterqueue.topic.name": "jobs.dead",
         "errors.deadletterqueue.copy.record.enable": "true"}
PARTITIONS, KEYS, BATCH, WORKER_STEPS = 2, 8, 16, 600


class Queued(Workload):
    """The worker prints the numbers that it accepts, and rejects other jobs, which must become dead letters.
    The upgrade turns key order on, which holds for the jobs from `ordered_from` on."""

    def __init__(self, cluster):
        super().__init__(cluster)
        cluster.create_topic("jobs", PARTITIONS, BY_SIZE)
        cluster.create_topic("jobs.dead", 1, BY_SIZE | {"errors.deadletterqueue.group.enable": "true"})
        with contextlib.closing(login(cluster.survivor.address, "admin", cluster.password, cluster.authority)) as connection:
            response = configure(connection.ask, "workers", GROUP)
            assert response["error_code"] == 0, response
        self.producer, self.letters = new_producer(cluster.client()), new_consumer(cluster.client(), "jobs.dead")
        self.open, self.sent, self.dead_letters, self.ordered_from = {}, 0, 0, math.inf
        self.worker, self.generation, self.partial_line = None, None, b""
        jars = os.pathsep.join(str(jar) for name in ("kafka-clients", "slf4j-api", "zstd-jni") for jar in JARS.glob(f"{name}-*"))
        source = SOURCE / "tests/clients/interop/java/ShareWorker.java"
        subprocess.run(["javac", "-cp", jars, "-d", cluster.root, source], check=True)
        settings = cluster.write_properties("worker", {
            "security.protocol": "SASL_SSL", "ssl.truststore.type": "PEM", "ssl.truststore.location": cluster.authority.cert,
            "sasl.mechanism": "SCRAM-SHA-256", "sasl.jaas.config": "org.apache.kafka.common.security.scram.ScramLoginModule "
            f'required username="app" password="{cluster.password}";'})
        self.command = ["java", "-Xmx128m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", f"-Djava.io.tmpdir={cluster.root}",
                        "-cp", f"{jars}:{cluster.root}", "ShareWorker", cluster.addresses, settings]

    def replace_worker(self):
        if self.worker:
            self.close()
            self.read_accepted()
            self.worker.stdout.close()
        with open(self.cluster.root / "worker.log", "ab") as log:
            self.worker, self.partial_line = subprocess.Popen(self.command, stdout=subprocess.PIPE, stderr=log), b""
        os.set_blocking(self.worker.stdout.fileno(), False)

    def write(self):
        # The upgrade replaces the worker too, because a running client takes five minutes to notice a telemetry subscription.
        generation = (self.steps // WORKER_STEPS, self.cluster.upgraded.is_set())
        if generation != self.generation:
            self.generation = generation
            self.replace_worker()
        if self.cluster.upgraded.is_set():
            self.ordered_from = min(self.ordered_from, self.sent)
        # One lost job stops the writer, and so fails the workload as stalled.
        if self.sent - min(self.open.values(), default=self.sent) >= PARTITIONS * MAX_UNREAD:
            return
        for number in range(self.sent, self.sent + BATCH):
            job = b"%d" % number if number % 3 else b"bad-%d" % number
            self.open[job] = number
            self.producer.produce("jobs", job, key=b"%d" % (number % KEYS), partition=number % PARTITIONS,
                                  headers={"padding": value_of(number)})
        self.sent += BATCH
        self.producer.flush()

    def settle(self, job):
        """Delivery is at least once, so a job may be settled already."""
        if self.open.pop(job, None) is not None:
            self.confirm()

    def read_accepted(self):
        *jobs, self.partial_line = (self.partial_line + (self.worker.stdout.read() or b"")).split(b"\n")
        for job in jobs:
            previous = int(job) - KEYS
            assert previous < self.ordered_from or b"%d" % previous not in self.open, f"job {job} overtook job {previous}"
            self.settle(job)

    def read(self):
        assert self.worker.poll() is None, f"the worker died with {self.worker.returncode}; see worker.log"
        self.read_accepted()
        for letter in poll(self.letters):
            self.dead_letters += 1
            self.settle(letter.value())

    def outstanding(self):
        return list(self.open)

    def finish(self):
        def lags():
            return {lag for node in self.cluster.nodes.values()
                    for labels, lag in scrape(node).get("chronik_consumer_group_lag", []) if labels["group"] == "workers"}
        wait_until(lambda: lags() == {0}, 30, "the brokers count every job as done")

    def close(self):
        if self.worker:
            self.worker.kill()
            self.worker.wait()
