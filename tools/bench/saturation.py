#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Measures the CPU time of each kind of thread of chronikd, and the load at which one such thread would fill a core. It also
bounds the replication lag. Variables such as CHRONIK_PLUGINS_TRANSPORT_IO_THREADS=4 are given as arguments.
"""

import argparse
import collections
import concurrent.futures
import contextlib
import pathlib
import re
import tempfile
from collections.abc import Iterator
from typing import Any

import brokers
import bulk
import loads

PARTITIONS = 12
# Bytes of a batch, and batches of all replicas.
LOADS = [(1_000_000, 900), (16_384, 18_000), (200, 45_000)]
SHARE_MIN = 0.01


def cpu_by_thread(broker: Any) -> collections.Counter[str]:
    """Nanoseconds by the name of the thread, without its number. Only the flusher has threads that end."""
    times: collections.Counter[str] = collections.Counter()
    for pid in broker.pids():
        for task in pathlib.Path(f"/proc/{pid}/task").iterdir():
            with contextlib.suppress(FileNotFoundError, ProcessLookupError):
                name = re.sub(r"-\d+$", "", (task / "comm").read_text().strip())
                times[name] += int((task / "schedstat").read_text().split()[0])
    times["wal-flusher"] += round(broker.cpu_seconds() * 1e9) - times.total()
    return times


@contextlib.contextmanager
def running(size: int, variables: dict[str, str]) -> Iterator[Any]:
    with contextlib.closing(brokers.Chronik(size, tempfile.gettempdir())) as broker:
        for node in broker.nodes.values():
            node.env.update(variables)
        broker.start()
        yield broker


def measure(broker: Any, label: str, workload: str, *flags: object) -> None:
    """The load is that of one node: with three replicas, all that it stores."""
    brokers.settle()
    before = cpu_by_thread(broker)
    run = bulk.generate(broker, workload, "--topic", "load", *flags)
    broker.await_quiet()
    used = cpu_by_thread(broker) - before
    for thread, nanoseconds in sorted(used.items()):
        if nanoseconds >= SHARE_MIN * used.total():
            per_node = nanoseconds / len(broker.nodes)
            print(f"| {workload}, {label} | {run['mb_per_second']:.0f} | {thread} | {per_node / run['batches'] / 1e3:.1f} | "
                  f"{run['bytes'] / per_node:.2f} |", flush=True)


def print_lag(broker: Any) -> None:
    """With min.insync.replicas = 3 an acknowledgement follows the sync on both followers."""
    broker.create("lag", 1, {"min.insync.replicas": 3})
    broker.create("load", PARTITIONS)
    brokers.await_in_sync(broker)
    for label, batch_bytes in (("alone", 0), ("beside batches of 16 KiB", 16_384), ("beside batches of 1 MB", 1_000_000)):
        brokers.settle(still=True, size=batch_bytes * 2000)
        with concurrent.futures.ThreadPoolExecutor() as pool:
            lag = pool.submit(brokers.bench, broker, "latency", "--topic", "lag", "--rate", 1000, "--seconds", 5,
                              "--replication_factor", 3, "--config", loads.FEW_IN_FLIGHT)
            if batch_bytes:
                bulk.generate(broker, "produce", "--topic", "load", "--batches", 1_000_000, "--seconds", 6,
                              "--batch_bytes", batch_bytes)
        print(f"\nFrom the send until three replicas have synced, {label}: p99 {lag.result()['ack_from_due']['p99_ms']:.0f} ms")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("variables", nargs="*", metavar="VARIABLE=VALUE")
    arguments = parser.parse_args().variables
    if not all("=" in argument for argument in arguments):
        parser.error("each argument has the form VARIABLE=VALUE")
    variables = dict(argument.split("=", 1) for argument in arguments)
    brokers.end_on_sigterm()
    print("| workload | MB/s | thread | microseconds for a batch | GB/s that fill a core |\n|---|---|---|---|---|")
    for replicas in (1, 3):
        with running(replicas, variables) as broker:
            for batch_bytes, batches in LOADS:
                label = f"{batch_bytes:,} B, RF {replicas}"
                broker.create("load", PARTITIONS)
                measure(broker, label, "produce", "--size", min(1024, batch_bytes // 2), "--batch_bytes", batch_bytes,
                        "--batches", batches // replicas)
                if replicas == 1:
                    measure(broker, label, "consume")
                broker.delete("load")
            if replicas > 1:
                print_lag(broker)


if __name__ == "__main__":
    main()
