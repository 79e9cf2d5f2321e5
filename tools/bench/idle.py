# SPDX-License-Identifier: Apache-2.0
"""The workload of compare.py that measures what idle replicated partitions cost chronik, by the method of groups.py."""

import argparse
from typing import Any

import bulk_targets
import fresh
import groups

SECONDS = 10  # CPU time is counted in ticks of 10 ms, which is then 0.1 % of a core


def partitions(options: argparse.Namespace, report: Any) -> None:
    with fresh.serving(3, options, "chronik") as broker:
        broker.create("many", bulk_targets.IDLE_PARTITIONS)
        busiest = max(cpu for cpu, _ in groups.at_rest(list(broker.nodes.values()), SECONDS))
        report.add(bulk_targets.IDLE_CPU, bulk_targets.IDLE_WORKLOAD, broker.name, busiest)
