#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Measures whether one node forwards the pushes of many clients to a distant collector, within its memory budget.

The collector is a mock on loopback that responds after a delay; its bandwidth has no limit. Each push is that of a new client,
so the node's table of clients fills too. Prints a Markdown table. Exits with 1 if a push is lost, the rate is missed, or the
node exceeds its budget.
"""

import argparse
import contextlib
import pathlib
import re
import statistics
import sys
import time
import uuid

import zstandard

ROOT = pathlib.Path(__file__).parents[2]
sys.path[:0] = [str(ROOT / "tests"), str(ROOT / "features/telemetry/tests")]
import otlp  # noqa: E402
from mock_collector import Collector  # noqa: E402

from broker_metrics import total  # noqa: E402
from chronik_process import Chronikd, wait_until  # noqa: E402
from cluster_nodes import ctl  # noqa: E402
from secure_nodes import connect  # noqa: E402

ZSTD = 4
MIB = 1 << 20
INSTANCE = b"service.instance.id"  # once in each push that arrives


def payload(size: int) -> bytes:
    """Has a resource for each metric, as the pushes of Java clients do, and is compressed as they are."""
    metrics = [otlp.metric(b"org.apache.kafka.producer.metric.%d" % number + bytes(100)) for number in range(size // 145 + 1)]
    return bytes(zstandard.compress(b"".join(metrics)))


def push_steadily(node: Chronikd, rate: int, seconds: float, metrics: bytes) -> list[float]:
    """Returns the time of each push."""
    times: list[float] = []
    with contextlib.closing(connect(node.address)) as client:
        subscription = client.ask("GetTelemetrySubscriptions", 0)["subscription_id"]
        begin = time.monotonic()
        for number in range(int(rate * seconds)):
            time.sleep(max(0, begin + number / rate - time.monotonic()))
            times.append(time.monotonic())
            answer = client.ask("PushTelemetry", 0, client_instance_id=uuid.uuid4().bytes, subscription_id=subscription,
                                compression_type=ZSTD, metrics=metrics)
            assert answer["error_code"] == 0, answer
    return times


def peak_bytes(node: Chronikd) -> int:
    status = pathlib.Path(f"/proc/{node.process.pid}/status").read_text()
    return int(re.findall(r"VmHWM:\s*(\d+) kB", status)[0]) * 1024


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--rate", type=int, default=1000, help="pushes a second")
    parser.add_argument("--seconds", type=float, default=30)
    parser.add_argument("--delay-ms", type=float, default=60, help="the collector's time to respond")
    parser.add_argument("--push-bytes", type=int, default=10_000, help="before compression")
    parser.add_argument("--budget-mib", type=int, default=1024, help="the node's memory budget")
    return parser.parse_args()


def main() -> int:
    arguments = parse_arguments()
    arrivals: list[float] = []  # pushes arrive in order
    requests = 0

    def respond(body: bytes) -> int:
        nonlocal requests
        requests += 1
        arrivals.extend([time.monotonic()] * body.count(INSTANCE))
        with collector.posts.mutex:
            collector.posts.queue.clear()
        time.sleep(arguments.delay_ms / 1000)
        return 200

    with Collector() as collector:
        collector.respond = respond
        config = f'[broker]\nmemory_budget = "{arguments.budget_mib}MiB"\n{collector.config()}'
        with Chronikd(["--check-plugins", "off"], config) as node:
            ctl(node, "telemetry", "set", "all", "--metrics", "*").check_returncode()
            idle = peak_bytes(node)
            sent = push_steadily(node, arguments.rate, arguments.seconds, payload(arguments.push_bytes))
            wait_until(lambda: len(arrivals) + total([node], "chronik_telemetry_dropped_total") >= len(sent), 60, "the last push")
            peak = peak_bytes(node)

    lost = len(sent) - len(arrivals)
    rate = len(arrivals) / (arrivals[-1] - sent[0])
    wait = "-" if lost else f"{statistics.quantiles((b - a for a, b in zip(sent, arrivals, strict=True)), n=100)[-1] * 1000:.0f}"
    print("| pushes | lost | forwarded a second | requests | p99 wait, ms | peak memory, MiB | idle | budget |")
    print("|---" * 8 + "|")
    print(f"| {len(sent)} | {lost} | {rate:.0f} | {requests} | {wait} | {peak / MIB:.0f} | {idle / MIB:.0f} "
          f"| {arguments.budget_mib} |")
    return int(lost > 0 or rate < 0.95 * arguments.rate or peak > arguments.budget_mib * MIB)


if __name__ == "__main__":
    sys.exit(main())
