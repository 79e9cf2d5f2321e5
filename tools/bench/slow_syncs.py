#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Measures writes on this disk, and with a delay added to each sync, as on a network volume.

The delays of concurrent syncs overlap perfectly, which those of a real volume may not.
With --also, another build runs in turn with this one, and the exit code is 1 if this one loses a row by more than --tolerance.
"""

import argparse
import collections
import concurrent.futures
import contextlib
import functools
import statistics
import sys
import tempfile
from collections.abc import Callable, Iterator
from typing import Any, NamedTuple

import brokers
import bulk
import loads

DELAY_LIBRARY = brokers.LOAD.parents[1] / "lib/libsync_delay.so"
TOPIC = "slow-syncs"


class Row(NamedTuple):
    label: str
    measure: Callable[[Any, int], float]  # takes the broker and the seconds
    partitions: int = 1
    nodes: int = 1
    less_is_better: bool = False


def send(broker: Any, seconds: int, batch_bytes: int, in_flight: int) -> dict[str, float]:
    return bulk.generate(broker, "produce", "--topic", TOPIC, "--size", 100, "--batch_bytes", batch_bytes,
                         "--in_flight", in_flight, "--batches", 10**7, "--seconds", seconds)


def throughput(batch_bytes: int, in_flight: int, broker: Any, seconds: int) -> float:
    return send(broker, seconds, batch_bytes, in_flight)["mb_per_second"]


def quiet_p99(broker: Any, seconds: int) -> float:
    """Leaves out the times when the disk stands still for every process, as a virtual machine's does now and then."""
    with concurrent.futures.ThreadPoolExecutor() as pool:
        load = pool.submit(send, broker, seconds + 1, 310_000, 5)
        quiet = brokers.bench(broker, "latency", "--rate", 200, "--seconds", seconds, "--topic", "quiet",
                              "--config", loads.FEW_IN_FLIGHT, "--stall_dir", broker.root)
        load.result()
    return float(quiet["ack_outside_stalls"]["p99_ms"])


ROWS = [
    Row("one request of 1 KB in flight, MB/s", functools.partial(throughput, 1000, 1)),
    Row("five of 16 KiB, MB/s", functools.partial(throughput, 16384, 5)),
    Row("one of 1 MB, MB/s", functools.partial(throughput, 10**6, 1)),
    Row("five of 1 MB, MB/s", functools.partial(throughput, 10**6, 5)),
    Row("five of 310 KB, 32 partitions, MB/s", functools.partial(throughput, 310_000, 5), partitions=32),
    Row("p99 of a quiet topic beside that, ms", quiet_p99, partitions=32, less_is_better=True),
    Row("five of 16 KiB, RF 3, MB/s", functools.partial(throughput, 16384, 5), nodes=3),
]


@contextlib.contextmanager
def started(kind: Any, row: Row, delay_ms: float, directory: str) -> Iterator[Any]:
    broker = brokers.make(kind, row.nodes, directory)
    try:
        for node in broker.nodes.values() if delay_ms else []:
            node.env = node.env | {"LD_PRELOAD": str(DELAY_LIBRARY), "CHRONIK_PLUGINS_ALLOW_LD_ENV": "true",
                                   "SYNC_DELAY_US": str(round(delay_ms * 1000))}
        broker.start()
        broker.create(TOPIC, row.partitions)
        send(broker, 1, 16384, 5)  # waits for the leaders, and creates the files
        brokers.settle()
        yield broker
    finally:
        broker.close()


def compare(row: Row, delay_ms: float, options: argparse.Namespace) -> bool:
    """Prints the row. Returns whether this build keeps up with the others."""
    figures: dict[str, list[float]] = collections.defaultdict(list)
    for _ in range(options.pairs):
        for kind in ["chronik", *options.also]:
            with started(kind, row, delay_ms, options.on) as broker:
                figures[broker.name].append(row.measure(broker, options.seconds))
    own = figures.pop("chronik")
    line = f"+{delay_ms:g} ms, {row.label}: {statistics.median(own):.3g}"
    keeps_up = True
    for name, others in figures.items():
        ratios = [b / a if row.less_is_better else a / b for a, b in zip(own, others, strict=True)]
        line += (f"; {name} {statistics.median(others):.3g}, "
                 f"ratio {statistics.median(ratios):.2f} ({min(ratios):.2f}-{max(ratios):.2f})")
        keeps_up &= statistics.median(ratios) >= 1 - options.tolerance
    print(line, flush=True)
    return keeps_up


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.ArgumentDefaultsHelpFormatter)
    parser.add_argument("--on", default=tempfile.gettempdir(), metavar="DIR", help="where the nodes' data is")
    parser.add_argument("--delays", nargs="+", type=float, default=[0, 2], metavar="MS", help="added to each sync")
    parser.add_argument("--also", action="append", default=[], metavar="NAME=CHRONIKD", type=brokers.other_build,
                        help="another build of chronikd, such as a release")
    parser.add_argument("--only", default="", metavar="TEXT", help="run only the rows whose label has it")
    parser.add_argument("--pairs", type=int, default=3, help="of each row")
    parser.add_argument("--seconds", type=int, default=3, help="of each run")
    parser.add_argument("--tolerance", type=float, default=0.05, help="the share that a row may lose")
    options = parser.parse_args()
    rows = [row for row in ROWS if options.only in row.label]
    if not rows:
        parser.error(f"no row has {options.only!r} in its label")
    if not DELAY_LIBRARY.exists():
        parser.error(f"{DELAY_LIBRARY} is missing; run tools/dev test first")
    brokers.end_on_sigterm()
    kept_up = [compare(row, delay, options) for delay in options.delays for row in rows]
    return 0 if all(kept_up) else 1


if __name__ == "__main__":
    sys.exit(main())
