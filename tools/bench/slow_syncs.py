#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Measures both durabilities on this disk, and with a delay added to each sync, as on a network volume. Prints a table.

All brokers run throughout and are paused between their turns, so a JVM stays warm. Kafka has its defaults and syncs no record,
so it runs without the delay. The delays of concurrent syncs overlap perfectly, which those of a real volume may not.
A cell has the median of the rounds. A tilde marks one whose rounds are not all within a fifth of it.
With --also, the exit code is 1 if the default durability loses a row to that build by more than --tolerance.
"""

import argparse
import contextlib
import os
import pathlib
import statistics
import subprocess
import sys
import tempfile
from typing import Any, NamedTuple

import brokers
import bulk
import kept_memory
from sync_rows import QUIET_TOPIC, ROWS, TOPIC, Row, send

DELAY_LIBRARY = brokers.LOAD.parents[1] / "lib/libsync_delay.so"
PEERS = pathlib.Path(__file__).parents[2] / "tests/peers"
KAFKA = "kafka-default"
STEADY_WITHIN = 0.2


class Column(NamedTuple):
    kind: Any  # see brokers.make
    delay_ms: float = 0
    replicated: bool = False

    @property
    def title(self) -> str:
        if self.kind == KAFKA:
            return "Kafka"
        name = self.kind[0] if isinstance(self.kind, tuple) else "replicated" if self.replicated else "synced"
        return name + (f", +{self.delay_ms:g} ms" if self.delay_ms else "")

    def applies_to(self, row: Row) -> bool:
        if self.kind == KAFKA:
            return row.nodes == 1  # three JVMs on few cores would flatter chronik
        return not (row.reads and (self.replicated or self.delay_ms))


class Bench:
    """Starts each broker when it is first needed. Each column has its own, so that all have the same history."""

    def __init__(self, options: argparse.Namespace, stack: contextlib.ExitStack) -> None:
        self.options, self.stack = options, stack
        self.running: dict[tuple[Column, int], Any] = {}

    def start(self, column: Column, nodes: int) -> Any:
        broker = brokers.make(column.kind, nodes, self.options.on)
        self.stack.callback(broker.close)
        self.stack.callback(broker.resume)
        for node in broker.nodes.values() if column.delay_ms else []:
            node.env = node.env | {"LD_PRELOAD": str(DELAY_LIBRARY), "CHRONIK_PLUGINS_ALLOW_LD_ENV": "true",
                                   "SYNC_DELAY_US": str(round(column.delay_ms * 1000))}
        broker.start()
        for _ in range(4 if column.kind == KAFKA else 0):
            bulk.warm_up(broker)
        return broker

    def measure(self, row: Row, column: Column) -> float:
        key = column, row.nodes
        if key not in self.running:
            self.running[key] = self.start(column, row.nodes)
        with brokers.awake(self.running[key]) as broker:
            for topic, partitions in (TOPIC, row.partitions), (QUIET_TOPIC, 1):
                broker.create(topic, partitions, {"durability": "replicated"} if column.replicated else {})
            send(broker, 1000, batches=10 * row.partitions)  # waits for the leaders, and creates the files
            os.sync()
            figure = row.measure(broker, self.options.seconds)
            for topic in TOPIC, QUIET_TOPIC:
                broker.delete(topic)
        print(f"{row.label}; {column.title}: {figure:.4g}", file=sys.stderr, flush=True)
        return figure


def cell(figures: list[float]) -> str:
    if not figures:
        return "-"
    median = statistics.median(figures)
    steady = all(abs(figure - median) <= STEADY_WITHIN * median for figure in figures)
    return "~" * (not steady) + (f"{median:,.0f}" if median >= 10 else f"{median:.1f}")


def keeps_up(row: Row, figures: dict[Column, list[float]], tolerance: float) -> bool:
    """Compares the default durability with the other builds, round by round."""
    for column, others in figures.items():
        if isinstance(column.kind, tuple) and others:
            pairs = zip(figures[Column("chronik", column.delay_ms)], others, strict=True)
            ratio = statistics.median(other / own if row.less_is_better else own / other for own, other in pairs)
            if ratio < 1 - tolerance:
                print(f"{row.label}: only {ratio:.2f} of {column.title}", file=sys.stderr)
                return False
    return True


def parse() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--on", default=tempfile.gettempdir(), metavar="DIR", help="where the nodes' data is")
    parser.add_argument("--delays", nargs="+", type=float, default=[0, 2], metavar="MS", help="added to each sync; default: 0 2")
    parser.add_argument("--kafka", action="store_true", help="install Apache Kafka and its tools, and measure with them too")
    parser.add_argument("--also", action="append", default=[], metavar="NAME=CHRONIKD", type=brokers.other_build,
                        help="another build of chronikd, such as a release")
    parser.add_argument("--only", default="", metavar="TEXT", help="run only the rows whose label has it")
    parser.add_argument("--pairs", type=int, default=3, help="rounds of each row; default: 3")
    parser.add_argument("--seconds", type=int, default=3, help="of each run; default: 3")
    parser.add_argument("--tolerance", type=float, default=0.05, help="the share that a row may lose; default: 0.05")
    options = parser.parse_args()
    options.rows = [row for row in ROWS if options.only in row.label and (options.kafka or not row.needs_java)
                    and (0 in options.delays or not row.reads)]
    if not options.rows:
        parser.error(f"no row has {options.only!r} in its label")
    if not DELAY_LIBRARY.exists():
        parser.error(f"{DELAY_LIBRARY} is missing; run tools/dev test first")
    return options


def main() -> int:
    options = parse()
    brokers.end_on_sigterm()
    for script in ["install_kafka_broker.sh", "install_java_clients.sh"] * options.kafka:
        subprocess.run([PEERS / script], check=True, stdout=sys.stderr)
    columns = [Column("chronik", delay, replicated) for replicated in (False, True) for delay in options.delays]
    columns += [Column(KAFKA)] * options.kafka + [Column(build, delay) for build in options.also for delay in options.delays]
    print(f"| | {' | '.join(column.title for column in columns)} |\n|{'---|' * (len(columns) + 1)}", flush=True)
    kept_up = True
    with kept_memory.kept(), contextlib.ExitStack() as stack:
        bench = Bench(options, stack)
        for row in options.rows:
            figures: dict[Column, list[float]] = {column: [] for column in columns}
            for column in [column for column in columns if column.applies_to(row)] * options.pairs:
                figures[column].append(bench.measure(row, column))
            print(f"| {row.label} | {' | '.join(map(cell, figures.values()))} |", flush=True)
            kept_up &= keeps_up(row, figures, options.tolerance)
    return 0 if kept_up else 1


if __name__ == "__main__":
    sys.exit(main())
