#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Measures chronik beside Apache Kafka on this machine, in turn (A B A B ...), with the same client, and prints ratios.

    tools/bench/compare.py [--pairs 5] [--minutes N] [--only KIND,KIND] [--brokers NAME,NAME] [--short]
                           [--on DIRECTORY] [--write docs] [--read LOG]

Kinds: produce (and consume), java (producing with Apache Kafka's own client), latency, journal, memory, start, partitions,
cluster, catchup, failover. Apache Kafka comes from Maven Central (tests/peers/install_kafka_broker.sh). It is measured
twice: with an fsync before each ack (log.flush.interval.messages=1), which is what chronik promises, and with its default,
which promises less.

A pair is one workload on every broker, one right after the other, and gives a ratio of figures of the same minute. All
workloads get their first pair, then all their second and so on: a run that --minutes ends has complete pairs of everything
that it began. Shown are medians, the spread of the pairs, and whether the targets are met. --short: fewer workloads and
messages. --write: puts the report into DIRECTORY/benchmarks-kafka.md, with a chart a kind of figure. Every figure goes to
standard error at once; --read reports such a log. Run it on a quiet machine.
"""

import argparse
import contextlib
import functools
import pathlib
import subprocess
import sys
import tempfile
import time

import brokers
import fresh
import java
import loads
import targets
from report import Report

SELECTABLE = ["produce", "java", "latency", "journal", "memory", "start", "partitions", "cluster", "catchup", "failover"]


def some_of(known, text):
    chosen = text.split(",")
    if unknown := set(chosen) - set(known):
        raise argparse.ArgumentTypeError(f"{', '.join(sorted(unknown))}: there are {', '.join(known)}")
    return chosen


def parse():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--pairs", type=int, default=5, help="how many of each workload")
    parser.add_argument("--minutes", type=float, default=float("inf"), help="begin no pair later than that")
    parser.add_argument("--only", default=SELECTABLE, type=functools.partial(some_of, SELECTABLE))
    parser.add_argument("--brokers", default=brokers.KINDS, type=functools.partial(some_of, [*brokers.KINDS, brokers.NO_DISK]),
                        help=f"default: {','.join(brokers.KINDS)}; {brokers.NO_DISK} has its data in /dev/shm, and shows what "
                        "the client and the processors allow")
    parser.add_argument("--short", action="store_true")
    parser.add_argument("--on", default=None, help="a directory on the disk to measure; default: the temporary one")
    parser.add_argument("--write", type=pathlib.Path)
    parser.add_argument("--read", type=pathlib.Path, help="measure nothing: report what that log of a run says")
    return parser.parse_args()


def note(text):
    print(f"{time.strftime('%H:%M:%S')} {text}", file=sys.stderr, flush=True)


def warm_up(found, replicas):
    """A JVM compiles what it runs often; nobody measures a broker that has just been started."""
    for broker in found:
        with brokers.awake(broker):
            for _ in range(2):
                flags = ["--topic", "warm-up", "--partitions", 6, "--replication_factor", replicas, "--messages", 500_000]
                brokers.bench(broker, "produce", *flags)
                brokers.bench(broker, "consume", *flags)
            broker.delete("warm-up")


def workloads(options, stack, in_turn):
    """Functions of a report, in the order of a round. Brokers that several of them use run until `stack` ends; `in_turn` gets the
    lists of them, whose order is theirs to be measured."""
    def running(size):
        found = stack.enter_context(brokers.running(size, options.on, options.brokers))
        warm_up(found, size)
        in_turn.append(found)
        return found
    chosen = set(options.only)
    one = running(1) if chosen & {"produce", "java", "latency", "journal", "memory"} else []
    three = running(3) if "cluster" in chosen else []
    on_one = (loads.throughputs(options) if "produce" in chosen else []) + (loads.latencies(options) if "latency" in chosen else [])
    on_one += java.workloads(options) if "java" in chosen else []
    on_one += [functools.partial(loads.journal, options)] * ("journal" in chosen) + [loads.memory] * ("memory" in chosen)
    on_three = loads.throughputs(options, 3) + loads.latencies(options, 3) if three else []
    anew = [fresh.one_node] * bool(chosen & {"start", "partitions"}) + [fresh.three_nodes] * bool(chosen & {"catchup", "failover"})
    return [lambda report, run=run: run(report, one) for run in on_one] + \
        [lambda report, run=run: run(report, three) for run in on_three] + [functools.partial(run, options) for run in anew]


def measure(report, options):
    deadline = time.monotonic() + options.minutes * 60
    subprocess.run([pathlib.Path(__file__).parents[2] / "tests/peers/install_kafka_broker.sh"], check=True, stdout=sys.stderr)
    options.on = options.on or tempfile.gettempdir()
    with contextlib.ExitStack() as stack:
        note("starting and warming up")
        in_turn = []
        found = workloads(options, stack, in_turn)
        for pair in range(options.pairs):
            for number, workload in enumerate(found, 1):
                if time.monotonic() > deadline:
                    note("the time is up")
                    return
                note(f"pair {pair + 1} of workload {number} of {len(found)}")
                workload(report)
            for running in in_turn:
                running.append(running.pop(0))  # nobody is always the first


def write(report, options):
    names = []
    for name, image in report.charts():
        (options.write / "charts").mkdir(exist_ok=True)
        (options.write / "charts" / f"{name}.svg").write_text(image)
        names.append(name)
    fewest, most = report.pairs()
    lines = ["# Beside Apache Kafka", "",
             f"Taken {time.strftime('%Y-%m-%d')} with `tools/bench/compare.py{' --short' * options.short}`, "
             f"{fewest if fewest == most else f'{fewest} to {most}'} pairs of each workload: Apache",
             "Kafka 4.4.0 (KRaft, 1 GiB heap) and chronik in turn on one machine, the same librdkafka client, acks=all, idempotent.",
             "Figures are medians; ratios are of pairs of the same minute.", ""]
    lines += [f"![{name}](charts/{name}.svg)" for name in names]
    (options.write / "benchmarks-kafka.md").write_text("\n".join([*lines, *report.tables(), *targets.table(report), ""]))


def main():
    options = parse()
    brokers.end_on_sigterm()
    report = Report()
    if options.read:
        report.read(options.read)
    else:
        measure(report, options)
    print("\n".join([*report.tables(), *targets.table(report)]))
    if options.write:
        write(report, options)


if __name__ == "__main__":
    main()
