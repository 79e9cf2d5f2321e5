# SPDX-License-Identifier: Apache-2.0
"""The workload of compare.py on a long log: it is read from the disk, read beside live traffic, and written at its retention
limit.
"""

import argparse
import concurrent.futures
import contextlib
import os
import pathlib
from typing import Any

import brokers
import bulk
import bulk_targets
import loads

FIGURE = "Backlog, MB/s"
CELL = bulk_targets.Cell(1024, 1)
LIVE_SECONDS = 3
SEGMENT_BYTES = 128 << 20  # as log_wal has them


def evict(directory: pathlib.Path) -> None:
    """Takes the segments out of the page cache."""
    os.sync()
    for path in directory.rglob("*.log"):
        with contextlib.suppress(FileNotFoundError), path.open("rb") as file:
            os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)


def drain_beside_live_traffic(report: Any, broker: Any) -> None:
    runs: list[dict[str, float]] = []
    with concurrent.futures.ThreadPoolExecutor() as pool:
        live = pool.submit(brokers.bench, broker, "latency", "--rate", 1000, "--seconds", LIVE_SECONDS, "--topic", "latency",
                           "--config", loads.FEW_IN_FLIGHT)
        while not runs or not live.done():
            runs.append(bulk.generate(broker, "consume", "--topic", "bulk"))
    report.add(FIGURE, "read beside 1,000 messages/s", broker.name,
               sum(run["bytes"] for run in runs) / sum(run["seconds"] for run in runs) / 1e6)
    report.add("Ack p99, ms", "1,000/s beside a backlog", broker.name, live.result()["ack_from_due"]["p99_ms"])


def pair(options: argparse.Namespace, report: Any, found: list[Any]) -> None:
    size = options.bulk_mib * 2**20
    batches = max(1, size // bulk.BATCH_BYTES)
    for broker in found:
        with brokers.awake(broker):
            broker.create("bulk", CELL.partitions, {"retention.bytes": size, "segment.bytes": SEGMENT_BYTES})
            bulk.send(broker, CELL, batches)
            broker.await_quiet()
            evict(broker.root)
            brokers.settle(size=size)
            report.add(FIGURE, "read from the disk", broker.name, bulk.consume(broker, batches)[bulk_targets.CONSUME])
            drain_beside_live_traffic(report, broker)
            brokers.settle(size=size)
            report.add(FIGURE, "written at the retention limit", broker.name, bulk.send(broker, CELL, batches)["mb_per_second"])
            broker.delete("bulk")
