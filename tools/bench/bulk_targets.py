# SPDX-License-Identifier: Apache-2.0
"""The workloads and figures of the load generator and of idle partitions, their targets, and whether a report meets them."""

import dataclasses
import enum
import statistics
from collections.abc import Iterator
from typing import Any, NamedTuple

from report import DEFAULT, FSYNC

PRODUCE = "Bulk produce, MB/s"
PRODUCE_SYNCED = "Bulk produce including a final sync, MB/s"
CONSUME = "Bulk consume, MB/s"
PRODUCE_CPU = "CPU of the broker for bulk produce, s/GiB"
CONSUME_CPU = "CPU of the broker for bulk consume, s/GiB"
WRITTEN = "Bytes written to disk per byte produced, for each replica"
MEMORY = "Peak memory of a node under bulk load, MiB"
PRODUCER_CPU = "CPU of the generator to produce, % of a core"
CONSUMER_CPU = "CPU of the generator to consume, % of a core"
IDLE_CPU = "CPU of the busiest node at rest, % of a core"

BARE_LOOP = "bare loop"
BARE_LOOP_SHARE = 0.7
IDLE_PARTITIONS = 10_000
IDLE_WORKLOAD = f"{IDLE_PARTITIONS:,} partitions, RF 3"


class Cell(NamedTuple):
    """A workload of the generator."""

    size: int
    partitions: int
    replicas: int = 1
    in_flight: int = 5

    @property
    def label(self) -> str:
        label = f"{self.size:,} B, {self.partitions} partition{'s' * (self.partitions > 1)}"
        label += ", one request in flight" * (self.in_flight == 1)
        return label + (f", RF {self.replicas}" if self.replicas > 1 else "")


ONE_NODE = [Cell(100, 1), Cell(1024, 1), Cell(1024, 6), Cell(16384, 6)]
ONE_IN_FLIGHT = Cell(1024, 1, in_flight=1)  # as an idempotent librdkafka sends to one partition
THREE_NODES = [Cell(1024, 6, 3)]


class Rule(enum.Enum):
    RATIO = enum.auto()  # at least `bound` times better than Apache Kafka without fsync
    RATIO_OR_DISK = enum.auto()  # that, or BARE_LOOP_SHARE of the bare loop where that is less
    AT_MOST = enum.auto()  # chronik's own value


@dataclasses.dataclass(frozen=True)
class Target:
    figure: str
    workload: str
    rule: Rule
    bound: float


TARGETS = [
    *(Target(PRODUCE, cell.label, Rule.RATIO_OR_DISK, 1) for cell in ONE_NODE),
    *(Target(PRODUCE, cell.label, Rule.RATIO, 1.3) for cell in THREE_NODES),
    *(Target(PRODUCE_CPU, cell.label, Rule.RATIO, 2) for cell in ONE_NODE if cell.size >= 1024),
    *(Target(CONSUME_CPU, cell.label, Rule.RATIO, 1.2) for cell in ONE_NODE),
    *(Target(WRITTEN, cell.label, Rule.AT_MOST, 1.2) for cell in ONE_NODE),
    *(Target(MEMORY, cell.label, Rule.AT_MOST, 128) for cell in ONE_NODE),
    Target(IDLE_CPU, IDLE_WORKLOAD, Rule.AT_MOST, 1),
]


def own_values(report: Any, target: Target) -> list[float]:
    return list(report.figures.get(target.figure, {}).get(target.workload, {}).get("chronik", []))


def is_met(report: Any, target: Target) -> bool | None:
    """Judges the median of the pairs. None if the figures that it takes were not measured."""
    if target.rule is Rule.AT_MOST:
        values = own_values(report, target)
        return statistics.median(values) <= target.bound if values else None
    margins = [ratio / target.bound for ratio in report.ratios(target.figure, target.workload, DEFAULT)]
    if target.rule is Rule.RATIO_OR_DISK:
        shares = report.ratios(target.figure, target.workload, BARE_LOOP)
        for number, share in enumerate(shares[:len(margins)]):
            margins[number] = max(margins[number], share / BARE_LOOP_SHARE)
    return bool(statistics.median(margins) >= 1) if margins else None


def limit(report: Any, target: Target) -> str:
    """How many times better than Apache Kafka without fsync the bare loop is."""
    shares = report.ratios(target.figure, target.workload, BARE_LOOP)
    limits = [ratio / share for ratio, share in zip(report.ratios(target.figure, target.workload, DEFAULT), shares, strict=False)]
    return f"{statistics.median(limits):.2f} x" if limits else "-"


def row(report: Any, target: Target) -> str:
    def ratio(peer: str, form: str = "{:.2f} x") -> str:
        ratios = report.ratios(target.figure, target.workload, peer)
        return form.format(statistics.median(ratios)) if ratios else "-"
    wanted = {
        Rule.RATIO: f"at least {target.bound:g} x",
        Rule.RATIO_OR_DISK: f"at least {target.bound:g} x, or {BARE_LOOP_SHARE:.0%} of the bare loop",
        Rule.AT_MOST: f"at most {target.bound:g}",
    }[target.rule]
    values = own_values(report, target)
    verdict = {True: "met", False: "**missed**", None: "not measured"}[is_met(report, target)]
    cells = [target.figure, target.workload, wanted, f"{statistics.median(values):,.2f}" if values else "-", ratio(DEFAULT),
             ratio(FSYNC), ratio(BARE_LOOP, "{:.0%}"), limit(report, target), verdict]
    return "| " + " | ".join(cells) + " |"


def table(report: Any) -> Iterator[str]:
    """Nothing if the report has none of these figures."""
    if not any(target.figure in report.figures for target in TARGETS):
        return
    yield "\n### Targets for bulk load and idle partitions\n"
    yield "A ratio says how many times better chronik is. A target that is a ratio refers to Apache Kafka without fsync.\n"
    yield ("| measure | workload | target | chronik | against Kafka | against Kafka with fsync | of the bare loop "
           "| bare loop against Kafka | |")
    yield "|---" * 9 + "|"
    for target in TARGETS:
        yield row(report, target)
    used = [value for figure in (PRODUCER_CPU, CONSUMER_CPU) for by_broker in report.figures.get(figure, {}).values()
            for values in by_broker.values() for value in values]
    if used:
        yield f"\nThe generator used at most {max(used):.0f} % of a core in any run."
