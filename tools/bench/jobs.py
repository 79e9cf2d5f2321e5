#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Measures job queues beside Apache Kafka on three nodes. Java's share consumers wait on six partitions, and commit after each
poll. The time runs from the first job sent to the last acknowledgement confirmed. Both clusters stay awake, because a pause
would end the workers' sessions."""

import argparse
import contextlib
import itertools
import statistics
import subprocess
import sys
import tempfile
import time
from typing import Any, NamedTuple

import brokers
import everyday
from differential.wire import Connection
from share_members import configure

NODES = 3
PARTITIONS = 6
JOBS_MIN = 60


class Workload(NamedTuple):
    label: str
    topic: str
    jobs_in_poll: int
    job_ms: int = 0
    filled_partitions: int = PARTITIONS


WORKLOADS = [
    Workload("one job at a time", "single", jobs_in_poll=1),
    Workload("a burst on one partition", "burst", jobs_in_poll=10, filled_partitions=1),
    Workload("jobs of 10 ms", "slow", jobs_in_poll=10, job_ms=10),
]


def timed(jvm: subprocess.Popen[str], command: str, broker: Any, workload: Workload, *numbers: int) -> float:
    """Returns the seconds that a command of Jobs.java took."""
    assert jvm.stdin and jvm.stdout
    print(command, broker.addresses, workload.topic, *numbers, file=jvm.stdin, flush=True)
    if not (answer := jvm.stdout.readline()):
        raise AssertionError(f"{broker.name}: '{command}' failed for {workload.label}")
    return float(answer)


def start_queues(jvm: subprocess.Popen[str], found: list[Any], workers: int) -> None:
    for broker, workload in itertools.product(found, WORKLOADS):
        broker.create(workload.topic, PARTITIONS)
        with contextlib.closing(Connection(broker.addresses.split(",")[0], 60)) as connection:
            configure(connection.ask, workload.topic, {"share.auto.offset.reset": "earliest"})
        timed(jvm, "start", broker, workload, workers, workload.jobs_in_poll, workload.job_ms)
    for broker, workload in itertools.product(found, WORKLOADS):
        timed(jvm, "await", broker, workload)


def run_pairs(jvm: subprocess.Popen[str], found: list[Any], seconds: float, rates: dict[Workload, list[list[float]]]) -> None:
    """Adds a pair of rates for each workload. Both brokers get as many jobs as the slower one last did in `seconds`."""
    for workload, pairs in rates.items():
        jobs = max(JOBS_MIN, int(min(pairs[-1]) * seconds) if pairs else 0)
        pairs.append([jobs / timed(jvm, "run", broker, workload, jobs, workload.filled_partitions) for broker in found])
        figures = (f"{broker.name} {rate:,.0f}/s" for broker, rate in zip(found, pairs[-1], strict=True))
        print(f"{workload.label}: {jobs:,} jobs", *figures, sep="; ", file=sys.stderr)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--workers", type=int, default=6)
    parser.add_argument("--pairs", type=int, default=3)
    parser.add_argument("--warm-up", type=float, default=60, help="seconds in which the JVMs compile")
    parser.add_argument("--seconds", type=float, default=4, help="length of a run of the slower broker")
    options = parser.parse_args()
    brokers.end_on_sigterm()
    rates: dict[Workload, list[list[float]]] = {workload: [] for workload in WORKLOADS}
    with contextlib.ExitStack() as stack:
        found = stack.enter_context(brokers.running(NODES, tempfile.gettempdir(), ["kafka-default", "chronik"]))
        for broker in found:
            stack.enter_context(brokers.awake(broker))
        jvm = everyday.start_jvm(stack, "Jobs.java")
        start_queues(jvm, found, options.workers)
        warm = time.monotonic() + options.warm_up
        while time.monotonic() < warm:
            run_pairs(jvm, found, options.seconds, rates)
        for _ in range(options.pairs):
            run_pairs(jvm, found, options.seconds, rates)
    print("| workload | jobs/s | Kafka | ratio | range of ratios |\n|---|---|---|---|---|")
    for workload, pairs in rates.items():
        counted = pairs[-options.pairs:]
        kafka, chronik = map(statistics.median, zip(*counted, strict=True))
        ratios = [ours / theirs for theirs, ours in counted]
        print(f"| {workload.label} | {chronik:,.0f} | {kafka:,.0f} | {statistics.median(ratios):.2f} | "
              f"{min(ratios):.2f} to {max(ratios):.2f} |")


if __name__ == "__main__":
    main()
