#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Measures a link beside MirrorMaker 2. Each copies the same backlog from a node of Apache Kafka to a new one of chronik."""

import argparse
import contextlib
import pathlib
import statistics
import subprocess
import tempfile
import time
from collections.abc import Iterator
from typing import Any

import brokers
import kafka_process
from chronik_process import wait_until
from cluster_nodes import admin, ctl

TOPIC = "backlog"
RECORD_BYTES = 1024
INTERNAL_TOPICS = ("offset-syncs.topic", "heartbeats.topic", "checkpoints.topic",
                   "config.storage", "offset.storage", "status.storage")


@contextlib.contextmanager
def link(source: str, node: Any) -> Iterator[list[int]]:
    ctl(node, "link", "create", "bench", "--source", source, "--topics", TOPIC).check_returncode()
    yield []


@contextlib.contextmanager
def mirror_maker(source: str, node: Any) -> Iterator[list[int]]:
    """It has large batches, which make it faster than its defaults do."""
    settings = {"clusters": "a,b", "a.bootstrap.servers": source, "b.bootstrap.servers": node.address, "a->b.enabled": "true",
                "a->b.topics": TOPIC, "replication.policy.class": "org.apache.kafka.connect.mirror.IdentityReplicationPolicy",
                "replication.factor": 1, "tasks.max": 2, "emit.heartbeats.enabled": "false", "b.producer.batch.size": 900_000,
                "b.producer.linger.ms": 20, **{f"{kind}.replication.factor": 1 for kind in INTERNAL_TOPICS}}
    file = node.root / "mirror.properties"
    file.write_text("".join(f"{key}={value}\n" for key, value in settings.items()))
    command = [*kafka_process.JVM[:-1], f"{kafka_process.JARS.parent}/java/connect/*",
               "org.apache.kafka.connect.mirror.MirrorMaker", file]
    with subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as process:
        try:
            yield [process.pid]
        finally:
            process.kill()


def await_records(node: Any, wanted: int) -> int:
    def copied() -> int:
        time.sleep(0.05)
        rows = admin(node, "GET", f"/v1/partitions?topic={TOPIC}")[1].get("partitions", [])
        count = sum(row.get("local", {}).get("high_watermark", 0) for row in rows)
        return count if count >= wanted else 0

    return int(wait_until(copied, 600, "the copy"))


def peak_mib(pid: int) -> float:
    return int(pathlib.Path(f"/proc/{pid}/status").read_text().split("VmHWM:")[1].split()[0]) / 1024


def measure(copier: Any, source: str, records: int, budget: str) -> tuple[float, float, float]:
    """Returns MB/s, CPU seconds for a GB, and peak MiB. The first quarter lets a JVM compile, and is not timed."""
    with contextlib.closing(brokers.Chronik(1, None)) as target:
        node = target.nodes[1]
        node.env["CHRONIK_BROKER_MEMORY_BUDGET"] = budget
        target.start()
        brokers.settle(size=records * RECORD_BYTES)
        with copier(source, node) as others:
            pids = target.pids() + others
            samples = [(await_records(node, wanted), time.monotonic(), sum(map(brokers.cpu_seconds, pids)))
                       for wanted in (records // 4, records)]
            count, seconds, cpu = (after - before for before, after in zip(*samples, strict=True))
            return count * RECORD_BYTES / 1e6 / seconds, cpu / (count * RECORD_BYTES / 1e9), sum(map(peak_mib, pids))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--records", type=int, default=2_000_000)
    parser.add_argument("--pairs", type=int, default=3)
    parser.add_argument("--budget", default="512MiB", help="the memory budget of chronik's node")
    options = parser.parse_args()
    brokers.end_on_sigterm()
    with brokers.Kafka(1, tempfile.gettempdir(), fsync=False) as kafka:
        kafka.create(TOPIC, 6)
        brokers.bench(kafka, "produce", "--topic", TOPIC, "--partitions", 6, "--size", RECORD_BYTES, "--distinct",
                      "--messages", options.records)
        pairs = [[measure(copier, kafka.addresses, options.records, options.budget) for copier in (link, mirror_maker)]
                 for _ in range(options.pairs)]
    print("| | MB/s | CPU s/GB | peak MiB |\n|---|---|---|---|")
    for name, runs in zip(("link", "MirrorMaker 2"), zip(*pairs, strict=True), strict=True):
        print("| {} | {:.0f} | {:.1f} | {:.0f} |".format(name, *map(statistics.median, zip(*runs, strict=True))))
    print("ratios of the pairs:", ", ".join(f"{ours[0] / theirs[0]:.2f}" for ours, theirs in pairs))


if __name__ == "__main__":
    main()
