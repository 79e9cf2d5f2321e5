#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Measures a queue in key order beside a consumer group, on one partition. Java's consumers run a backlog of jobs with random
keys, and check the order of each key. The consumer group has one member, because others would get no partition. The bytes are
all that the consumers' connections carry."""

import argparse
import contextlib
import statistics
import subprocess
import tempfile
from typing import Any, NamedTuple

import brokers
import everyday
from differential.wire import Connection
from share_members import configure

CONFIGS = {"share.ordering": "key", "share.auto.offset.reset": "earliest"}


class Figures(NamedTuple):
    rate: float
    received: float
    sent: float


def measure(jvm: subprocess.Popen[str], broker: Any, options: argparse.Namespace, kind: str, run: int) -> Figures:
    assert jvm.stdin and jvm.stdout
    topic, workers = f"{kind}-{run}", options.workers if kind == "queue" else 1
    broker.create(topic, 1)
    if kind == "queue":
        with contextlib.closing(Connection(broker.addresses.split(",")[0], 60)) as connection:
            if refusal := configure(connection.ask, topic, CONFIGS)["error_message"]:
                raise AssertionError(refusal)
    print(kind, broker.addresses, topic, workers, options.jobs_in_poll, options.job_ms, options.job_bytes, options.keys,
          options.jobs_per_worker * workers, file=jvm.stdin, flush=True)
    if not (answer := jvm.stdout.readline()):
        raise AssertionError(f"the run of {topic} failed")
    return Figures(*map(float, answer.split()))


def medians(runs: tuple[Figures, ...]) -> Figures:
    return Figures(*map(statistics.median, zip(*runs, strict=True)))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--nodes", type=int, default=3)
    parser.add_argument("--workers", type=int, default=50)
    parser.add_argument("--keys", type=int, default=1000)
    parser.add_argument("--job-ms", type=int, default=10)
    parser.add_argument("--job-bytes", type=int, default=200)
    parser.add_argument("--jobs-in-poll", type=int, default=10, help="max.poll.records")
    parser.add_argument("--jobs-per-worker", type=int, default=1500)
    parser.add_argument("--pairs", type=int, default=3, help="after one that lets the JVM compile")
    options = parser.parse_args()
    brokers.end_on_sigterm()
    with contextlib.ExitStack() as stack:
        (broker,) = stack.enter_context(brokers.running(options.nodes, tempfile.gettempdir(), ["chronik"]))
        stack.enter_context(brokers.awake(broker))
        jvm = everyday.start_jvm(stack, "KeyedJobs.java")
        pairs = [[measure(jvm, broker, options, kind, run) for kind in ("consumer", "queue")] for run in range(options.pairs + 1)]
    group, queue = map(medians, zip(*pairs[1:], strict=True))
    print("| | jobs/s | bytes received for a job | bytes in both directions |\n|---|---|---|---|")
    for label, one in (("consumer group", group), (f"queue in key order, {options.workers} workers", queue)):
        print(f"| {label} | {one.rate:,.0f} | {one.received:,.0f} | {one.received + one.sent:,.0f} |")
    print(f"| ratio | {queue.rate / group.rate:.1f} | {queue.received / group.received:.2f} | "
          f"{(queue.received + queue.sent) / (group.received + group.sent):.2f} |")


if __name__ == "__main__":
    main()
