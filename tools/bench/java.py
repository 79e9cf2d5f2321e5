# SPDX-License-Identifier: Apache-2.0
"""Producing with the client that comes with Apache Kafka. It sends a batch of every partition that has one in one request, where
librdkafka sends a request for each partition: with many partitions that is another workload for a broker.
"""

import functools
import pathlib
import re
import subprocess
import sys

from brokers import awake, settle

ROOT = pathlib.Path(__file__).parents[2]
SAID = re.compile(r"records sent, ([0-9.]+) records/sec .* ms 99th")
MESSAGES = {1: 500_000, 100: 300_000, 1000: 100_000}  # by partitions; of 1 KiB


def workloads(options):
    """Empty if the client cannot be had here."""
    installed = subprocess.run([ROOT / "tests/peers/install_java_clients.sh"], check=False, stdout=sys.stderr)
    if installed.returncode == 77:
        return []
    installed.check_returncode()
    return [functools.partial(produce, partitions, options) for partitions in MESSAGES]


def produce(partitions, options, report, found):
    messages = MESSAGES[partitions] // (4 if options.short else 1)
    for broker in found:
        with awake(broker):
            broker.create("java", partitions)
            perform(broker, max(partitions, 1000))  # the brokers know the topic, and the JVM the way
            settle()
            before = broker.cpu_seconds()
            reached = perform(broker, messages)
            broker.await_quiet()
            label = f"1,024 B, {partitions:,} partition{'s' * (partitions > 1)}"
            report.add("Produce with Kafka's client, messages/s", label, broker.name, reached)
            report.add("CPU of the broker to produce with Kafka's client, s/GiB", label, broker.name,
                       (broker.cpu_seconds() - before) / (messages / 2**20))
            broker.delete("java")


def perform(broker, messages):
    """Messages a second. Its defaults are acks=all and idempotence; records without a key go to one partition after the other."""
    command = ["java", "-cp", f"{ROOT}/build/peers/java/lib/*", "org.apache.kafka.tools.ProducerPerformance", "--topic", "java",
               "--num-records", str(messages), "--record-size", "1024", "--throughput", "-1", "--producer-props",
               f"bootstrap.servers={broker.addresses}"]
    run = subprocess.run(command, capture_output=True, text=True, timeout=900)
    said = SAID.findall(run.stdout)
    if run.returncode or not said:
        raise AssertionError(f"{broker.name}: {' '.join(command)}: {run.stdout[-500:]}{run.stderr[-500:]}")
    return float(said[-1])
