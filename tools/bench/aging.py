#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Measures a node with much data: time to ready and throughput by the number of batches, and its time to compact many keys.

start    Loads two nodes, and starts them in turn with their files out of the page cache. A batch takes about 135 bytes of disk.
         Then both take bulk load in turn, on the same partitions.
compact  Writes each key twice, turns compaction on, and waits until no old value is served. Memory limits are the defaults.
"""

import argparse
import contextlib
import os
import pathlib
import statistics
import tempfile
import time
from typing import Any

import brokers
import bulk
from age.client import KEYS_IN_BATCH, LATEST, TOPIC, Client, batch, batches_in, distinct_keys

OLD, NEW = b"old value".ljust(32), b"new value".ljust(32)
BACKOFF_MS = 200  # of both cleaners; their default of 15 s would be part of the time
ROLL_MS = 1000
CHECKPOINT_SECONDS = 6  # a node writes its checkpoints within 5 s
TIMEOUT_SECONDS = 3600
PROBES = 100


def evict(directory: pathlib.Path) -> None:
    for path in filter(pathlib.Path.is_file, directory.rglob("*")):
        with path.open("rb") as file:
            os.fdatasync(file.fileno())
            os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)


def read_megabytes(broker: Any) -> float:
    """Returns what the process has read, by system calls or from the disk, whichever is more."""
    counts = dict(line.split(": ") for line in pathlib.Path(f"/proc/{broker.pids()[0]}/io").read_text().splitlines())
    return max(int(counts["rchar"]), int(counts["read_bytes"])) / 1e6


def timed_start(broker: Any, batches: int, partitions: int) -> tuple[float, float, float]:
    """Returns the seconds, the CPU seconds and the megabytes read until all partitions are served. Stops the node again."""
    node = broker.nodes[1]
    evict(node.data_dir)
    begin = time.monotonic()
    node.start(TIMEOUT_SECONDS)
    with contextlib.closing(Client(broker.addresses)) as client:
        served = sum(client.offsets(LATEST, partitions))
    figures = time.monotonic() - begin, broker.cpu_seconds(), read_megabytes(broker)
    if served != batches:
        raise AssertionError(f"the node has {served} of {batches} batches")
    broker.terminate(1)
    return figures


def produce_rate(broker: Any) -> float:
    brokers.settle()
    return float(bulk.generate(broker, "produce", "--topic", TOPIC, "--batch_bytes", 16384, "--batches", 20_000)["mb_per_second"])


def measure_throughput(loaded: dict[int, Any], rounds: int) -> None:
    for broker in loaded.values():
        broker.start()
    rates = [{batches: produce_rate(broker) for batches, broker in loaded.items()} for _ in range(rounds)]
    print("\n| batches | produce, MB/s |\n|---|---|")
    for batches in loaded:
        print(f"| {batches:,} | {statistics.median(row[batches] for row in rates):.0f} |", flush=True)


def measure_starts(options: argparse.Namespace) -> None:
    with contextlib.ExitStack() as stack:
        loaded = {}
        for batches in options.batches:
            broker = loaded[batches] = stack.enter_context(contextlib.closing(brokers.Chronik(1, options.on)))
            broker.start()
            broker.create(TOPIC, options.partitions)
            with contextlib.closing(Client(broker.addresses)) as client:
                client.repeat(batch(None, b"v"), batches // options.partitions, options.partitions)
            time.sleep(CHECKPOINT_SECONDS)
            broker.kill(1)
        print("| start after | batches | ready, s | CPU, s | read, MB | time against the first |\n|---|---|---|---|---|---|")
        for ending, count in ("a kill", 1), ("a stop", options.rounds):  # only the first start recovers from the load
            rounds = [{size: timed_start(node, size, options.partitions) for size, node in loaded.items()} for _ in range(count)]
            medians = {size: [statistics.median(column) for column in zip(*(row[size] for row in rounds), strict=True)]
                       for size in loaded}
            for batches, (seconds, cpu, read) in medians.items():
                ratio = seconds / medians[options.batches[0]][0]
                print(f"| {ending} | {batches:,} | {seconds:.2f} | {cpu:.2f} | {read:,.0f} | {ratio:.2f} |", flush=True)
        measure_throughput(loaded, options.rounds)


def load_keys(client: Any, keys: int) -> None:
    for value in OLD, NEW:
        pending = []
        for records in distinct_keys(keys, value):
            pending.append(records)
            if len(pending) == 20:
                client.produce(pending)
                pending.clear()
        client.produce(pending)
    # Kafka does not compact its active segment, so a late record makes it roll.
    client.configure({"segment.ms": ROLL_MS})
    time.sleep(2 * ROLL_MS / 1000)
    client.produce([batch(b"last", NEW)])


def await_compacted(client: Any, keys: int) -> None:
    """Probes single batches, the last old one first, because a scan would compete with the cleaner."""
    deadline = time.monotonic() + TIMEOUT_SECONDS
    for offset in [*range(keys - 1, 0, -keys // PROBES), 0]:
        while OLD in (client.fetch(offset, max_bytes=1)["records"] or OLD):
            if time.monotonic() > deadline:
                raise AssertionError(f"offset {offset} is not compacted after {TIMEOUT_SECONDS} s")
            time.sleep(0.1)


def check_compacted(client: Any, keys: int) -> None:
    records = 0
    for response in client.scan():
        if OLD in response["records"]:
            raise AssertionError("an old value remains between the probed offsets")
        records += sum(count for _, count in batches_in(response["records"]))
    if records != keys + 1:
        raise AssertionError(f"{records} records remain, not {keys + 1}")


def measure_compaction(kind: str, options: argparse.Namespace) -> None:
    with contextlib.closing(brokers.make(kind, 1, options.on)) as broker, contextlib.closing(Client(broker.addresses)) as client:
        if kind == "chronik":
            broker.nodes[1].env |= {"CHRONIK_BROKER_LOG_CLEANER_BACKOFF": f"{BACKOFF_MS}ms",
                                    "CHRONIK_BROKER_SHARDS": str(options.shards)}
        else:
            with broker.config(1).open("a") as properties:
                properties.write(f"log.cleaner.backoff.ms={BACKOFF_MS}\n")
        broker.start()
        broker.create(TOPIC, 1)
        client.offsets(LATEST)
        load_keys(client, options.keys)
        os.sync()
        bulk.reset_peak_memory(broker)
        begin, cpu, written = time.monotonic(), broker.cpu_seconds(), bulk.written_bytes(broker)
        client.configure({"cleanup.policy": "compact", "min.cleanable.dirty.ratio": 0, "max.compaction.lag.ms": ROLL_MS})
        await_compacted(client, options.keys)
        row = (f"| {broker.name} | {options.keys:,} | {time.monotonic() - begin:.1f} | {broker.cpu_seconds() - cpu:.1f} | "
               f"{(bulk.written_bytes(broker) - written) / 1e6:,.0f} | {bulk.peak_memory_mib(broker):,.0f} |")
        check_compacted(client, options.keys)
        print(row, flush=True)


def main() -> None:
    kinds = ["chronik", "kafka-default"]
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("workload", choices=["start", "compact"])
    parser.add_argument("--on", default=tempfile.gettempdir(), metavar="DIR", help="where the brokers keep their data")
    parser.add_argument("--batches", nargs=2, type=int, default=[300_000, 30_000_000], help="start: batches of each node")
    parser.add_argument("--partitions", type=int, default=10, help="start: each request has a batch for each partition")
    parser.add_argument("--rounds", type=int, default=5, help="start: clean starts, of which the median counts")
    parser.add_argument("--keys", type=int, default=20_000_000, help="compact: keys in the partition")
    parser.add_argument("--shards", type=int, default=0, help="compact: shards of chronik; 0: its default")
    parser.add_argument("--brokers", nargs="+", choices=kinds, default=kinds, help="compact: the brokers to measure")
    options = parser.parse_args()
    if min(options.keys, options.partitions, options.rounds, *options.batches) < 1:
        parser.error("sizes and rounds must be positive")
    if options.keys % KEYS_IN_BATCH or any(batches % options.partitions for batches in options.batches):
        parser.error(f"--keys must be a multiple of {KEYS_IN_BATCH}, and --batches of --partitions")
    brokers.end_on_sigterm()
    if options.workload == "start":
        measure_starts(options)
        return
    print("| broker | keys | compacted, s | CPU, s | written, MB | peak memory, MiB |\n|---|---|---|---|---|---|")
    for kind in options.brokers:
        measure_compaction(kind, options)


if __name__ == "__main__":
    main()
