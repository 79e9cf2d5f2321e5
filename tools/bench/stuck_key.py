#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Measures what the waiting jobs of one stuck key cost the other keys of a queue in key order, on one node.

One worker takes turns on two queues. In one of them, a failed job rests and its key's later jobs wait. In the end that key
runs again, with one acknowledgement for each job. Most of those bytes are the log store's framing of an entry.
The exit code is 1 if the other keys miss a target.
"""

import argparse
import contextlib
import itertools
import statistics
import sys
import tempfile
import time
from collections.abc import Iterable

import brokers
from differential.wire import Connection
from record_batches import Record, make_batch
from share_members import ACCEPT, RELEASE, ShareMember, configure

BATCH_JOBS = 500
JOB = bytes(100)
RATE_MIN = 0.9  # of the usual rate
LOG_BYTES_MAX = 50  # for a job
TIMEOUT_SECONDS = 300


def batch_of(keys: Iterable[bytes]) -> bytes:
    return bytes(make_batch(Record(key=key, value=JOB) for key in keys))


class Queue:
    """A group and its topic of the same name, with one worker."""

    def __init__(self, address: str, name: str) -> None:
        self.name, self.client = name, Connection(address, TIMEOUT_SECONDS)
        self.configure({"share.ordering": "key", "share.auto.offset.reset": "earliest", "share.retry.backoff.ms": "900000"})
        self.worker = ShareMember(address, name, name, "worker").join()

    def close(self) -> None:
        self.worker.close()
        self.client.close()

    def configure(self, configs: dict[str, str]) -> None:
        response = configure(self.client.ask, self.name, configs)
        assert response["error_code"] == 0, response

    def produce(self, batches: list[bytes], jobs: int) -> None:
        for batch in itertools.islice(itertools.cycle(batches), jobs // BATCH_JOBS):
            data = [{"name": self.name, "partition_data": [{"records": batch}]}]
            response = self.client.ask("Produce", 9, acks=-1, timeout_ms=TIMEOUT_SECONDS * 1000, topic_data=data)
            assert response["responses"][0]["partition_responses"][0]["error_code"] == 0, response

    def log_bytes(self) -> int:
        response = self.client.ask("DescribeLogDirs", 2, topics=[{"topic": self.name, "partitions": [0]}])
        return sum(partition["partition_size"] for result in response["results"] for topic in result["topics"]
                   for partition in topic["partitions"])

    def work(self, jobs: int, verdict: int = ACCEPT) -> tuple[float, float]:
        """Returns jobs a second, and the bytes that each adds to the log."""
        size, began, left = self.log_bytes(), time.monotonic(), jobs
        verdicts: list[tuple[int, int, int]] = []
        while left > 0:
            verdicts = [(first, last, verdict) for first, last, _ in self.worker.fetch(*verdicts, max_wait_ms=20000)]
            assert verdicts, f"queue '{self.name}' has stopped with {left} of {jobs} jobs left"
            left -= sum(last - first + 1 for first, last, _ in verdicts)
        assert self.worker.acknowledge(*verdicts) == 0
        return jobs / (time.monotonic() - began), (self.log_bytes() - size) / jobs


def report(case: str, runs: list[tuple[float, float]]) -> tuple[float, float]:
    rate, log_bytes = (statistics.median(figures) for figures in zip(*runs, strict=True))
    print(f"| {case} | {rate:,.0f} | {log_bytes:.2f} |", flush=True)
    return rate, log_bytes


def measure(broker: brokers.Broker, usual: Queue, stuck: Queue, options: argparse.Namespace) -> bool:
    others = [batch_of(b"customer-%d" % key for key in range(first, first + BATCH_JOBS)) for first in range(0, 20000, BATCH_JOBS)]
    stuck.produce([batch_of([b"stuck"] * BATCH_JOBS)], options.waiting)
    stuck.produce(others, BATCH_JOBS)
    before_mib, began = broker.rss_mib(), time.monotonic()
    assert stuck.worker.fetch(max_records=1) == [(0, 0, 1)] and stuck.worker.acknowledge((0, 0, RELEASE)) == 0
    stuck.work(BATCH_JOBS)
    print(f"Passing {options.waiting:,} waiting jobs took {time.monotonic() - began:.2f} s. "
          f"The broker had {before_mib:.0f} MiB before, and {broker.rss_mib():.0f} MiB after.\n")

    runs: dict[Queue, list[tuple[float, float]]] = {usual: [], stuck: []}
    for _, queue in itertools.product(range(options.pairs), runs):
        queue.produce(others[::-1], options.jobs)
        runs[queue].append(queue.work(options.jobs))
    print("| jobs | a second | bytes in the log for each |\n|---|---|---|")
    usual_rate, _ = report("of many keys", runs[usual])
    rate, log_bytes = report("the same, behind the stuck key", runs[stuck])
    stuck.configure({"share.retry.backoff.ms": "1"})
    report("of that key, once it runs again", [stuck.work(min(options.waiting, 2000))])
    print(f"\nThe other keys ran at {rate / usual_rate:.0%} of their usual rate.")
    return rate >= RATE_MIN * usual_rate and log_bytes <= LOG_BYTES_MAX


def main() -> int:
    def whole_batches(text: str) -> int:
        return max(int(text) // BATCH_JOBS, 1) * BATCH_JOBS

    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--waiting", type=whole_batches, default=1_000_000, help="jobs of the stuck key")
    parser.add_argument("--jobs", type=whole_batches, default=500_000, help="of other keys, in each run")
    parser.add_argument("--pairs", type=int, default=5)
    options = parser.parse_args()
    brokers.end_on_sigterm()
    with contextlib.ExitStack() as stack:
        (broker,) = stack.enter_context(brokers.running(1, tempfile.gettempdir(), ["chronik"]))
        stack.enter_context(brokers.awake(broker))
        queues = []
        for name in "usual", "stuck":
            broker.create(name, 1)
            queues.append(stack.enter_context(contextlib.closing(Queue(broker.addresses, name))))
        return 0 if measure(broker, queues[0], queues[1], options) else 1


if __name__ == "__main__":
    sys.exit(main())
