# SPDX-License-Identifier: Apache-2.0
"""The table that shows each latency workload of compare.py beside the disk's stalls during its runs."""

import statistics
from collections.abc import Iterator
from typing import Any

LISTED_MAX = 3

# The output of `chronik-bench latency --stall_dir`, with the names of its workload and broker.
Run = dict[str, Any]


def median_ms(runs: list[Run], part: str, quantile: str) -> str:
    """A run in which a stall overlapped every message has no latency outside stalls."""
    values = [run[part][quantile] for run in runs if quantile in run[part]]
    return f"{statistics.median(values):.2f}" if values else "-"


def describe(runs: list[Run]) -> str:
    """The number of stalls, and the longest ones with their times."""
    found = sorted(((stall["ms"], stall["at_seconds"], number) for number, run in enumerate(runs, 1)
                    for stall in run["disk_probe"]["stalls"]), reverse=True)
    if not found:
        return "none"
    listed = [f"{ms:.0f} ms at {at:.2f} s" + (f" of run {number}" if len(runs) > 1 else "")
              for ms, at, number in found[:LISTED_MAX]]
    return f"{len(found)}: " + ", ".join(listed) + (", ..." if len(found) > LISTED_MAX else "")


def table(all_runs: list[Run]) -> Iterator[str]:
    if not all_runs:
        return
    grouped: dict[tuple[str, str], list[Run]] = {}
    for run in all_runs:
        grouped.setdefault((run["workload"], run["broker"]), []).append(run)
    yield "\n### Ack latency beside the disk's stalls, ms\n"
    threshold = all_runs[0]["disk_probe"]["stall_threshold_ms"]
    yield f"A stall is a write + fdatasync of the probe that took at least {threshold:g} ms.\n"
    yield "| workload | broker | p50 | p99 | p99.9 | p99 outside stalls | probe p50 | probe p99 | stalls, longest first |"
    yield "|---" * 9 + "|"
    for (workload, broker), runs in grouped.items():
        cells = [workload, broker, *(median_ms(runs, "ack_from_due", f"{quantile}_ms") for quantile in ("p50", "p99", "p99_9")),
                 median_ms(runs, "ack_outside_stalls", "p99_ms"), median_ms(runs, "disk_probe", "p50_ms"),
                 median_ms(runs, "disk_probe", "p99_ms"), describe(runs)]
        yield "| " + " | ".join(cells) + " |"
