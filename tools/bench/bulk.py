# SPDX-License-Identifier: Apache-2.0
"""Workloads of compare.py that use chronik-load, the generator that takes little CPU, so that the broker is the limit.
Each is a function of a report and the brokers, which it measures one after the other.
"""

import argparse
import functools
import os
import pathlib
import time
from collections.abc import Callable
from typing import Any

import bare
import brokers
import bulk_targets as names

BATCH_BYTES = 1_000_000  # librdkafka's default
BARE_LOOP_DIVISOR = 4  # the bare loop leaves nothing to write behind, so a quarter of the bytes is enough
LEAD_IN_DIVISOR = 16  # an unmeasured run creates the files, fills the caches and lets a JVM compile
WARM_UP_SECONDS = 3


def generate(broker: Any, workload: str, *flags: object) -> dict[str, float]:
    """Runs chronik-load and returns its figures."""
    result: dict[str, float] = brokers.bench(broker, workload, *flags, program=brokers.LOAD)
    return result


def written_bytes(broker: Any) -> int:
    """What its processes have sent to the disk or left in the page cache for it."""
    total = 0
    for pid in broker.pids():
        counters = dict(line.split(": ") for line in pathlib.Path(f"/proc/{pid}/io").read_text().splitlines())
        total += int(counters["write_bytes"]) - int(counters["cancelled_write_bytes"])
    return total


def reset_peak_memory(broker: Any) -> None:
    for pid in broker.pids():
        pathlib.Path(f"/proc/{pid}/clear_refs").write_text("5")


def peak_memory_mib(broker: Any) -> float:
    """The highest resident memory of any node since reset_peak_memory."""
    statuses = [pathlib.Path(f"/proc/{pid}/status").read_text() for pid in broker.pids()]
    return max(int(status.split("VmHWM:")[1].split()[0]) for status in statuses) / 1024


def warm_up(broker: Any) -> None:
    """Sends many small requests, because a run has too few large ones for a JVM to compile its request path."""
    broker.create("bulk-warm-up", 6)
    generate(broker, "produce", "--topic", "bulk-warm-up", "--size", 100, "--batch_bytes", 16384, "--batches", 20_000,
             "--seconds", WARM_UP_SECONDS)
    generate(broker, "consume", "--topic", "bulk-warm-up")
    broker.delete("bulk-warm-up")


def workloads(options: argparse.Namespace, replicas: int = 1) -> list[Callable[..., None]]:
    """All replicas together write --bulk-mib in each run."""
    batches = max(1, options.bulk_mib * 2**20 // replicas // BATCH_BYTES)
    cells = [*names.ONE_NODE, names.ONE_IN_FLIGHT] if replicas == 1 else names.THREE_NODES
    return [functools.partial(pair, cell, batches, options.on) for cell in cells]


def pair(cell: names.Cell, batches: int, directory: str, report: Any, found: list[Any]) -> None:
    lead_in = max(cell.partitions, batches // LEAD_IN_DIVISOR)
    for broker in found:
        with brokers.awake(broker):
            if isinstance(broker, brokers.Chronik) and cell.replicas == 1:
                broker.terminate(1)  # memory that other workloads left behind would count as this one's peak
                broker.start()
            broker.create("bulk", cell.partitions)
            reset_peak_memory(broker)
            send(broker, cell, lead_in)
            generate(broker, "consume", "--topic", "bulk")
            broker.await_quiet()
            produced = produce(broker, cell, batches)
            consumed = consume(broker, lead_in + batches)
            for figure, value in (produced | consumed | {names.MEMORY: peak_memory_mib(broker)}).items():
                report.add(figure, cell.label, broker.name, value)
            broker.delete("bulk")
    if cell.replicas == 1:
        brokers.settle()
        blocks = max(1, batches // BARE_LOOP_DIVISOR)
        loop = bare.acknowledged_bytes_per_second if cell.in_flight == 1 else bare.bytes_per_second
        for figure, value in {
            names.PRODUCE: loop(directory, BATCH_BYTES, blocks) / 1e6,
            names.PRODUCE_CPU: bare.cpu_seconds_per_gib(directory, os.O_DIRECT, blocks),
            names.CONSUME_CPU: bare.cold_send_cpu_seconds_per_gib(directory, blocks),
        }.items():
            report.add(figure, cell.label, names.BARE_LOOP, value)


def send(broker: Any, cell: names.Cell, batches: int) -> dict[str, float]:
    return generate(broker, "produce", "--topic", "bulk", "--size", cell.size, "--batch_bytes", BATCH_BYTES, "--batches", batches,
                    "--in_flight", cell.in_flight)


def produce(broker: Any, cell: names.Cell, batches: int) -> dict[str, float]:
    """CPU time and written bytes are read once the broker has written everything behind."""
    brokers.settle(size=batches * BATCH_BYTES * cell.replicas)
    cpu_before, written_before = broker.cpu_seconds(), written_bytes(broker)
    run = send(broker, cell, batches)
    acked = time.monotonic()
    os.sync()
    sync_seconds = time.monotonic() - acked
    broker.await_quiet()
    os.sync()
    return {
        names.PRODUCE: run["mb_per_second"],
        names.PRODUCE_SYNCED: run["bytes"] / (run["seconds"] + sync_seconds) / 1e6,
        names.PRODUCE_CPU: (broker.cpu_seconds() - cpu_before) / (run["bytes"] / 2**30),
        names.WRITTEN: (written_bytes(broker) - written_before) / (run["bytes"] * cell.replicas),
        names.PRODUCER_CPU: 100 * run["cpu_seconds"] / run["seconds"],
    }


def consume(broker: Any, batches: int) -> dict[str, float]:
    cpu_before = broker.cpu_seconds()
    run = generate(broker, "consume", "--topic", "bulk")
    cpu_seconds = broker.cpu_seconds() - cpu_before
    if run["batches"] != batches:
        raise AssertionError(f"{broker.name} acknowledged {batches} batches and returned {run['batches']}")
    return {
        names.CONSUME: run["mb_per_second"],
        names.CONSUME_CPU: cpu_seconds / (run["bytes"] / 2**30),
        names.CONSUMER_CPU: 100 * run["cpu_seconds"] / run["seconds"],
    }
