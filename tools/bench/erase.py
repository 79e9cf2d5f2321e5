#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Measures the produce throughput that erasing costs, under steady DeleteRecords, compaction and deletions of topics. Rounds with
a short erase_delay alternate with rounds in which it is too long for any erasure. Exits with 1 above 5 %."""

import argparse
import collections
import concurrent.futures
import contextlib
import itertools
import statistics
import sys
import tempfile
import threading
from typing import Any

import brokers
import bulk
from differential.wire import Connection
from record_batches import Record, make_batch
from single_requests import create, new_topic, produce

LOSS_MAX = 0.05
DEFAULT_DELAY_SECONDS = 300
NO_ERASURE_SECONDS = 86_400
KEPT_STEPS = 3  # DeleteRecords follows the producer at this distance, as Kafka Streams does
COMPACTED = {"cleanup.policy": "compact", "max.compaction.lag.ms": "1000"}


def check(answers: list[dict[str, Any]], what: str) -> None:
    if codes := {answer["error_code"] for answer in answers} - {0}:
        raise RuntimeError(f"{what} failed with the error codes {sorted(codes)}")


def end_offsets(client: Any, partitions: int) -> list[dict[str, int]]:
    wanted = [{"partition_index": number, "timestamp": -1} for number in range(partitions)]
    ends = client.ask("ListOffsets", 1, replica_id=-1, topics=[{"name": "load", "partitions": wanted}])["topics"][0]["partitions"]
    check(ends, "ListOffsets")
    return [{"partition_index": end["partition_index"], "offset": end["offset"]} for end in ends]


def delete_steadily(address: str, partitions: int, stop: threading.Event) -> None:
    """Each second it deletes the oldest records of the load, replaces the values of a table, and deletes a topic."""
    ends: collections.deque[list[dict[str, int]]] = collections.deque()
    with contextlib.closing(Connection(address, 60)) as client:
        check(create(client, new_topic("table", COMPACTED)), "CreateTopics")
        for step in itertools.count():
            if stop.wait(1):
                return
            ends.append(end_offsets(client, partitions))
            if len(ends) > KEPT_STEPS:
                topics = [{"name": "load", "partitions": ends.popleft()}]
                deleted = client.ask("DeleteRecords", 2, topics=topics, timeout_ms=60000)
                check(deleted["topics"][0]["partitions"], "DeleteRecords")
            batch = make_batch([Record(None, b"%d" % key, bytes(1000)) for key in range(100)])
            check(create(client, new_topic(f"short-{step}")), "CreateTopics")
            check([produce(client, topic, batch) for topic in ("table", f"short-{step}")], "Produce")
            check(client.ask("DeleteTopics", 5, topic_names=[f"short-{step}"], timeout_ms=60000)["responses"], "DeleteTopics")


def megabytes_per_second(options: argparse.Namespace, delay_seconds: int) -> float:
    with contextlib.closing(brokers.Chronik(1, options.on)) as broker, concurrent.futures.ThreadPoolExecutor(1) as pool:
        broker.nodes[1].env |= {"CHRONIK_PLUGINS_LOG_STORE_ERASE_DELAY": f"{delay_seconds}s",
                                "CHRONIK_BROKER_LOG_CLEANER_BACKOFF": "1s"}
        broker.start()
        broker.create("load", options.partitions)
        brokers.settle()
        stop = threading.Event()
        deletions = pool.submit(delete_steadily, broker.addresses, options.partitions, stop)
        try:
            produced = bulk.generate(broker, "produce", "--topic", "load", "--batch_bytes", options.batch_bytes,
                                     "--batches", 1 << 30, "--seconds", options.seconds)
        finally:
            stop.set()
        deletions.result()
        return float(produced["mb_per_second"])


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--pairs", type=int, default=3, help="of rounds")
    parser.add_argument("--seconds", type=int, default=22, help="of a round")
    parser.add_argument("--erase-delay", type=int, default=20, metavar="SECONDS", help="an erasure begins after half of it")
    parser.add_argument("--partitions", type=int, default=100)
    parser.add_argument("--batch-bytes", type=int, default=16384)
    parser.add_argument("--on", default=tempfile.gettempdir(), metavar="DIRECTORY", help="on the disk to measure")
    options = parser.parse_args()
    if options.seconds <= options.erase_delay / 2:
        parser.error(f"a round of {options.seconds} s ends before the first erasure, after {options.erase_delay / 2} s")
    brokers.end_on_sigterm()
    losses = []
    for number in range(options.pairs):
        order = 1 if number % 2 else -1
        delays = (options.erase_delay, NO_ERASURE_SECONDS)[::order]
        erasing, without = [megabytes_per_second(options, delay) for delay in delays][::order]
        losses.append(1 - erasing / without)
        print(f"{without:.0f} MB/s without erasing, {erasing:.0f} MB/s with it", flush=True)
    loss = statistics.median(losses)
    print(f"median loss {loss:.1%}, with erasures {DEFAULT_DELAY_SECONDS / options.erase_delay:.0f} times as often as by default")
    return int(loss > LOSS_MAX)


if __name__ == "__main__":
    sys.exit(main())
