# SPDX-License-Identifier: Apache-2.0
"""The part of a report that docs/benchmarks.md shows: one table of the main figures, without targets."""

import statistics
from collections.abc import Iterator
from typing import Any

import backlog
import bulk_targets as bulk
import everyday
from report import DEFAULT, FSYNC, in_digits

FIGURES = [bulk.PRODUCE, bulk.CONSUME, bulk.PRODUCE_CPU, bulk.CONSUME_CPU, bulk.MEMORY, backlog.FIGURE, everyday.FIGURE,
           "Produce, messages/s", "Consume, messages/s", "CPU of the broker to produce, s/GiB",
           "CPU of the broker to consume, s/GiB", "Ack p50, ms", "Ack p99, ms", "Memory, MiB", "Start to first ack, ms",
           "Gap between acks after kill -9, s"]


def ratio_cell(ratios: list[float]) -> str:
    return f"**{statistics.median(ratios):.2f}** ({min(ratios):.2f}-{max(ratios):.2f})" if ratios else "-"


def table(report: Any) -> Iterator[str]:
    yield "\n| figure | workload | chronik | against Kafka | against Kafka with fsync | against the bare loop |"
    yield "|---" * 6 + "|"
    for figure in FIGURES:
        rows = [(workload, found["chronik"]) for workload, found in report.figures.get(figure, {}).items()
                if found.get("chronik") and (figure == bulk.PRODUCE or "in flight" not in workload)]
        for number, (workload, values) in enumerate(rows):
            ratios = [ratio_cell(report.ratios(figure, workload, peer)) for peer in (DEFAULT, FSYNC, bulk.BARE_LOOP)]
            yield "| " + " | ".join(["" if number else figure, workload, in_digits(statistics.median(values)), *ratios]) + " |"
