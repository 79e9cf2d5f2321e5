#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Measures the load that would fill the busiest thread of a node: three nodes, RF 3, TLS between them.

    tools/bench/busiest_thread.py [--also NAME=CHRONIKD] [--shards 32] [--batch-bytes 16384] [--clear] [--threads]
                                  [VARIABLE=VALUE ...]

The figure is the bytes that a node stores, divided by the CPU time of one thread. So it needs few cores, and holds as far as the
work for a batch stays the same under more load. Variables such as CHRONIK_PLUGINS_TRANSPORT_IO_THREADS=4 go to every node.
"""

import argparse
import collections
import concurrent.futures
import contextlib
import pathlib
import re
import secrets
import statistics
import tempfile
from collections.abc import Iterator
from typing import Any, NamedTuple

import brokers
import bulk

NODES = 3
# A producer has one connection to a node, whose shard reads all its requests. Each producer has a topic of its own.
PRODUCERS = 16
PARTITIONS = 6
TRANSPORT_PREFIX = "tcp-"
LEAD_IN_DIVISOR = 4


class Thread(NamedTuple):
    pid: int
    tid: int
    name: str


def cpu_by_thread(broker: Any) -> collections.Counter[Thread]:
    """Nanoseconds of each thread of each node."""
    times: collections.Counter[Thread] = collections.Counter()
    for pid in broker.pids():
        for task in pathlib.Path(f"/proc/{pid}/task").iterdir():
            with contextlib.suppress(FileNotFoundError, ProcessLookupError):
                thread = Thread(pid, int(task.name), (task / "comm").read_text().strip())
                times[thread] = int((task / "schedstat").read_text().split()[0])
    return times


@contextlib.contextmanager
def running(build: str | tuple[str, str], options: argparse.Namespace) -> Iterator[Any]:
    with tempfile.NamedTemporaryFile("w") as secret, contextlib.closing(brokers.make(build, NODES, options.on)) as broker:
        print(secrets.token_hex(32), file=secret, flush=True)
        for node in broker.nodes.values():
            node.env["CHRONIK_BROKER_SHARDS"] = str(options.shards)
            if not options.clear:
                node.env |= {"CHRONIK_PLUGINS_TRANSPORT_TLS": "required", "CHRONIK_PLUGINS_TRANSPORT_SECRET_FILE": secret.name}
            node.env.update(options.variables)
        broker.start()
        for producer in range(PRODUCERS):
            broker.create(f"load-{producer}", PARTITIONS)
        brokers.await_in_sync(broker)
        yield broker


def produce(broker: Any, options: argparse.Namespace, batches: int) -> float:
    """Returns the bytes that each node has stored."""
    size = min(1024, options.batch_bytes // 2)

    def run(producer: int) -> float:
        stored: float = bulk.generate(broker, "produce", "--topic", f"load-{producer}", "--size", size,
                                      "--batch_bytes", options.batch_bytes, "--batches", batches // PRODUCERS,
                                      "--in_flight", options.in_flight)["bytes"]
        return stored
    with concurrent.futures.ThreadPoolExecutor(PRODUCERS) as pool:
        return sum(pool.map(run, range(PRODUCERS)))


def busiest(used: collections.Counter[Thread], prefix: str = "") -> tuple[str, int]:
    """The name and the nanoseconds of a node's busiest thread with that prefix, on the median node."""
    by_node = {thread.pid: (time, thread.name) for thread, time in reversed(used.most_common()) if thread.name.startswith(prefix)}
    time, name = statistics.median_low(by_node.values())
    return name, time


def print_threads(used: collections.Counter[Thread], stored: float) -> None:
    kinds = collections.defaultdict(list)
    for thread, time in used.items():
        kinds[re.sub(r"-\d+$", "", thread.name)].append(time)
    for kind, times in sorted(kinds.items()):
        print(f"| - {kind}, {len(times) / NODES:.0f} a node | | {stored / max(times) * 1e3:,.0f} | | | "
              f"{sum(times) / NODES / stored:.2f} |")


def measure(broker: Any, options: argparse.Namespace) -> None:
    produce(broker, options, options.batches // LEAD_IN_DIVISOR)
    broker.await_quiet()
    before = cpu_by_thread(broker)
    stored = produce(broker, options, options.batches)
    used = cpu_by_thread(broker) - before
    name, time = busiest(used)
    _, transport_time = busiest(used, TRANSPORT_PREFIX)
    transport_total = sum(time for thread, time in used.items() if thread.name.startswith(TRANSPORT_PREFIX))
    print(f"| {broker.name} | {name} | {stored / time * 1e3:,.0f} | {stored / transport_time * 1e3:,.0f} | "
          f"{transport_total / NODES / stored:.2f} | {used.total() / NODES / stored:.2f} |", flush=True)
    if options.threads:
        print_threads(used, stored)


def variable(text: str) -> tuple[str, str]:
    name, value = text.split("=", 1)
    return name, value


def parse() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--also", action="append", default=[], metavar="NAME=CHRONIKD", type=brokers.other_build,
                        help="one more row: another build of chronikd, such as a release")
    parser.add_argument("--shards", type=int, default=32)
    parser.add_argument("--batch-bytes", type=int, default=16_384)
    parser.add_argument("--batches", type=int, default=20_000)
    parser.add_argument("--in-flight", type=int, default=1, help="requests of each producer to each node, 1 to 5")
    parser.add_argument("--clear", action="store_true", help="no TLS between the nodes")
    parser.add_argument("--threads", action="store_true", help="add a row for each kind of thread")
    parser.add_argument("--on", default=None, help="a directory on the disk to measure; default: the temporary one")
    parser.add_argument("variables", nargs="*", metavar="VARIABLE=VALUE", type=variable)
    return parser.parse_args()


def main() -> None:
    options = parse()
    brokers.end_on_sigterm()
    print("| build | busiest thread | MB/s that fill it | MB/s that fill the transport's busiest | transport CPU s/GB | "
          "node CPU s/GB |\n|---|---|---|---|---|---|", flush=True)
    for build in ["chronik", *options.also]:
        with running(build, options) as broker:
            measure(broker, options)


if __name__ == "__main__":
    main()
