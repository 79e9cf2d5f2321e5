#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Measures whether creating a topic gets slower as a cluster fills.

Creates topics of one partition on loopback, and times a thousand of them when the cluster is empty and when it is nearly full.
Prints a Markdown table. Use a quiet machine; TMPDIR says where the data goes.
"""

import argparse
import pathlib
import sys
import tempfile
import time
from collections.abc import Callable

import confluent_kafka.admin

sys.path.insert(0, str(pathlib.Path(__file__).parents[2] / "tests"))
import cluster_nodes
import groups

SAMPLE = 1000
PATIENCE_SECONDS = 120


def create(admin: confluent_kafka.admin.AdminClient, numbers: range, per_request: int) -> None:
    for first in range(0, len(numbers), per_request):
        topics = [confluent_kafka.admin.NewTopic(f"topic-{number}", 1, -1) for number in numbers[first:first + per_request]]
        for outcome in admin.create_topics(topics, operation_timeout=PATIENCE_SECONDS).values():
            outcome.result()


def cost_of(work: Callable[[], None], cpu_seconds: Callable[[], float]) -> tuple[float, float]:
    """The seconds that the work takes, and the CPU seconds of the brokers."""
    began, used = time.monotonic(), cpu_seconds()
    work()
    return time.monotonic() - began, cpu_seconds() - used


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--topics", type=int, default=10_000)
    parser.add_argument("--per-request", type=int, default=10)
    arguments = parser.parse_args()
    if arguments.topics < 2 * SAMPLE or arguments.per_request < 1:
        parser.error(f"--topics must be at least {2 * SAMPLE}, and --per-request at least 1")
    with cluster_nodes.Cluster(directory=tempfile.gettempdir()) as cluster:
        admin = confluent_kafka.admin.AdminClient({"bootstrap.servers": cluster.addresses, "log_level": 0})
        numbers = range(arguments.topics)

        def cpu_seconds() -> float:
            return float(sum(map(groups.cpu_seconds, cluster.nodes.values())))

        first = cost_of(lambda: create(admin, numbers[:SAMPLE], arguments.per_request), cpu_seconds)
        create(admin, numbers[SAMPLE:-SAMPLE], arguments.per_request)
        last = cost_of(lambda: create(admin, numbers[-SAMPLE:], arguments.per_request), cpu_seconds)
    print(f"| {SAMPLE:,} topics | the first | the last of {arguments.topics:,} | ratio |\n|---|---|---|---|")
    for name, before, after in zip(("time", "CPU of the three nodes"), first, last, strict=True):
        print(f"| {name} | {before:.2f} s | {after:.2f} s | {after / before:.2f} |")


if __name__ == "__main__":
    main()
