# SPDX-License-Identifier: Apache-2.0
"""What chronik is to reach beside Apache Kafka, and whether a report of compare.py shows it. A target stands for all of its
workloads: the worst median among them decides.
"""

import re
import statistics

from report import DEFAULT, FSYNC

PRODUCE, CONSUME = "Produce, messages/s", "Consume, messages/s"
JOURNAL = "Journal, share of a bare loop"
NOTHING = (None, "")  # of a ratio and its workload

# What; how many times better than Apache Kafka with fsync; the figure; which of its workloads, as a regular expression.
BESIDE_KAFKA = [
    ("produce, 1 partition", 1.3, PRODUCE, r"B, 1 partition$"),
    ("produce, 100 partitions", 2, PRODUCE, r"B, 100 partitions$"),
    ("produce, 1,000 partitions", 5, PRODUCE, r"B, 1,000 partitions$"),
    ("produce, every workload", 1, PRODUCE, ""),
    ("consume, every workload", 1, CONSUME, ""),
    ("ack latency p99", 2, "Ack p99, ms", ""),
    ("CPU of the broker per GiB produced", 4, "CPU of the broker to produce, s/GiB", ""),
    ("resident memory, idle", 10, "Memory, MiB", r"^idle$"),
    ("start to first ack", 10, "Start to first ack, ms", ""),
    ("gap between acks after kill -9 of a leader", 20, "Gap between acks after kill -9, s", ""),
]


def worst(by_workload):
    """The lowest median and its workload, of those that have figures."""
    medians = [(statistics.median(ratios), workload) for workload, ratios in by_workload.items() if ratios]
    return min(medians, default=NOTHING)


def beside(report, peer, figure, pattern):
    return worst({workload: report.ratios(figure, workload, peer) for workload in report.figures.get(figure, {})
                  if re.search(pattern, workload)})


def replicated(report):
    """Bytes that three replicas write to disk in a second, by those that a single node writes, for the same workload."""
    produced = report.figures.get(PRODUCE, {})
    return worst({workload: [3 * three / one for three, one in
                             zip(by_broker.get("chronik", []), produced.get(workload.removesuffix(", RF 3"), {}).get("chronik", []))]
                  for workload, by_broker in produced.items() if workload.endswith(", RF 3")})


def journal(report):
    return worst({workload: by_broker.get("chronik") for workload, by_broker in report.figures.get(JOURNAL, {}).items()})


def row(what, wanted, found, default=NOTHING):
    reached, workload = found
    without_fsync = "" if default[0] is None else f"{default[0]:.2f} x"
    if reached is None:
        return f"| {what} | {wanted:g} x | not measured | | {without_fsync} |"
    verdict = "met" if reached >= wanted else "**missed**"
    return f"| {what} | {wanted:g} x | {reached:.2f} x ({workload}) | {verdict} | {without_fsync} |"


def table(report):
    yield "\n### Targets\n"
    yield ("A target is a ratio to Apache Kafka with fsync, unless its row names another baseline. The workload with the lowest "
           "median decides.\n")
    yield "| measure | target | reached | | against Kafka without fsync |\n|---|---|---|---|---|"
    for what, wanted, figure, pattern in BESIDE_KAFKA:
        yield row(what, wanted, beside(report, FSYNC, figure, pattern), beside(report, DEFAULT, figure, pattern))
    yield row("bytes written to disk with RF 3, against a single node", 0.8, replicated(report))
    yield row("journal bytes/s, against a bare write + fdatasync loop", 0.5, journal(report))
