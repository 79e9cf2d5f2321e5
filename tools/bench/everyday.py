# SPDX-License-Identifier: Apache-2.0
"""Workloads of compare.py that resemble applications: keyed records with consumers following, transactions and offset commits.
Applications.java runs them with Kafka's own client.
"""

import argparse
import contextlib
import functools
import pathlib
import subprocess
from collections.abc import Callable
from typing import Any, NamedTuple

import brokers
import kafka_process

FIGURE = "Java applications, operations/s"
TOPIC = "everyday"


class Application(NamedTuple):
    label: str
    workload: str
    partitions: int
    clients: int
    groups: int = 1


EVERYDAY = [
    Application("keyed, 10 producers, 100 partitions", "keyed", 100, 10),
    Application("keyed, 5 groups on 6 partitions", "keyed", 6, 1, groups=5),
    Application("transactions, 4 producers", "transactions", 6, 4),
    Application("offset commits, 4 groups", "commits", 1, 4),
]
CROWDED = [
    Application("keyed, 1,000 producers, 100 partitions", "keyed", 100, 1000),
    Application("keyed, 10 producers, 10,000 partitions", "keyed", 10_000, 10),
]


def start_jvm(stack: contextlib.ExitStack, source: str = "Applications.java") -> subprocess.Popen[str]:
    command = ["java", "-cp", f"{kafka_process.JARS}/*", str(pathlib.Path(__file__).with_name(source))]
    jvm = stack.enter_context(subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True))
    stack.callback(jvm.kill)
    return jvm


def workloads(options: argparse.Namespace, stack: contextlib.ExitStack) -> list[Callable[..., None]]:
    """The JVM runs until `stack` ends."""
    chosen = EVERYDAY * ("everyday" in options.only) + CROWDED * ("crowded" in options.only)
    if not chosen:
        return []
    jvm = start_jvm(stack)
    return [functools.partial(pair, jvm, application, 3 if options.short else 15) for application in chosen]


def run(jvm: subprocess.Popen[str], broker: Any, application: Application, seconds: float) -> float:
    """Returns operations a second."""
    assert jvm.stdin and jvm.stdout
    print(application.workload, broker.addresses, TOPIC, seconds, application.clients, application.groups,
          file=jvm.stdin, flush=True)
    if not (answer := jvm.stdout.readline()):
        raise AssertionError(f"{broker.name}: {application.label} failed")
    operations, elapsed = map(float, answer.split())
    return operations / elapsed


def pair(jvm: subprocess.Popen[str], application: Application, seconds: float, report: Any, found: list[Any]) -> None:
    for broker in found:
        with brokers.awake(broker):
            broker.create(TOPIC, application.partitions)
            # The JVMs compile this workload's code; the client's does so beside the first broker.
            if not report.values(FIGURE, application.label, broker.name):
                run(jvm, broker, application, (4 if broker is found[0] else 2) * seconds)
            report.add(FIGURE, application.label, broker.name, run(jvm, broker, application, seconds))
            broker.delete(TOPIC)
