#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Measures share groups beside Apache Kafka: Java's consumers accept a backlog of 200 B records in six partitions."""

import argparse
import contextlib
import itertools
import statistics
import subprocess
import tempfile
from typing import Any

import brokers
import everyday
from differential.wire import Connection
from share_members import configure

GROUPS = (f"workers-{number}" for number in itertools.count())
TIMEOUT_SECONDS = 300


def drain(jvm: subprocess.Popen[str], broker: Any, members: int, records: int) -> tuple[float, float]:
    """Returns records a second, and the brokers' CPU seconds for a million."""
    assert jvm.stdin and jvm.stdout
    group = next(GROUPS)
    with brokers.awake(broker), contextlib.closing(Connection(broker.addresses.split(",")[0], TIMEOUT_SECONDS)) as connection:
        configure(connection.ask, group, {"share.auto.offset.reset": "earliest"})
        print("queue", broker.addresses, everyday.TOPIC, TIMEOUT_SECONDS, members, records, group, file=jvm.stdin, flush=True)
        before, after = (broker.cpu_seconds() for _ in itertools.islice(jvm.stdout, 2))
        done, seconds = map(float, jvm.stdout.readline().split())
    return done / seconds, (after - before) / done * 1e6


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--records", type=int, default=2_000_000)
    parser.add_argument("--pairs", type=int, default=3, help="after one that lets the JVMs compile")
    parser.add_argument("--nodes", type=int, nargs="+", default=[1, 3])
    options = parser.parse_args()
    brokers.end_on_sigterm()
    print("| replicas | members | records/s | Kafka | CPU s for a million | Kafka |\n|---|---|---|---|---|---|")
    for nodes in options.nodes:
        with contextlib.ExitStack() as stack:
            jvm = everyday.start_jvm(stack)
            found = stack.enter_context(brokers.running(nodes, tempfile.gettempdir(), ["chronik", "kafka-default"]))
            for broker in found:
                with brokers.awake(broker):
                    broker.create(everyday.TOPIC, 6)
                    everyday.run(jvm, broker, everyday.Application("backlog", "backlog", 6, options.records * 5 // 4), 0)
                    broker.await_quiet()
            for members in (1, 20):
                pairs = [[drain(jvm, broker, members, options.records) for broker in found] for _ in range(options.pairs + 1)]
                medians = [statistics.median(pair[side][figure] for pair in pairs[1:]) for figure in (0, 1) for side in (0, 1)]
                print("| {} | {} | {:,.0f} | {:,.0f} | {:.2f} | {:.2f} |".format(nodes, members, *medians), flush=True)


if __name__ == "__main__":
    main()
