#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Measures what one slow disk of three costs the clients, and whether equal disks under full load cause hand-overs.

strace delays the syncs of one node. It also slows that node's other calls, which counts against the broker.
Use a quiet machine. Ends with 1 if a target is missed.
"""

import argparse
import concurrent.futures
import contextlib
import itertools
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator
from typing import Any

import brokers
import bulk
from broker_metrics import total
from cluster_nodes import confluent_kafka, ctl

TOPIC = "t"
PARTITIONS = 6
GROUPS = 6  # names that differ by one hash to neighbouring partitions, so every node coordinates some
RATIO_TARGET = 3
WARM_UP_SECONDS = 3
PAUSE_SECONDS = 0.005  # between requests, so that the processors are not the limit
TIMEOUT_SECONDS = 60

Request = Callable[[int], None]


@contextlib.contextmanager
def balanced_cluster(directory: str) -> Iterator[Any]:
    """Has the balancer on, as in production: it must not give a slow node its leaderships back."""
    with contextlib.closing(brokers.Chronik(3, directory)) as broker:
        for node in broker.nodes.values():
            node.env |= {"CHRONIK_BALANCER_MODE": "full", "CHRONIK_BROKER_LOG_RETENTION_CHECK_INTERVAL": "1s"}
        broker.start()
        broker.cluster.await_formed()
        broker.create(TOPIC, PARTITIONS, {"retention.bytes": 128 << 20})
        committer(broker)(0)  # creates the topic of the offsets
        brokers.await_in_sync(broker)
        ctl(broker.nodes[1], "balance", "status", "--wait").check_returncode()
        yield broker


def writer(broker: Any) -> Request:
    producer = confluent_kafka.Producer({"bootstrap.servers": broker.addresses, "acks": "all", "linger.ms": 0, "log_level": 0})

    def write(number: int) -> None:
        errors: list[object] = []
        producer.produce(TOPIC, bytes(100), partition=number % PARTITIONS, on_delivery=lambda error, _: errors.append(error))
        producer.flush(TIMEOUT_SECONDS)
        if errors != [None]:
            raise AssertionError(f"a write was not acknowledged: {errors}")
    return write


def committer(broker: Any) -> Request:
    consumers = [confluent_kafka.Consumer({"bootstrap.servers": broker.addresses, "group.id": f"g{group}", "log_level": 0})
                 for group in range(GROUPS)]

    def commit(number: int) -> None:
        consumers[number % GROUPS].commit(offsets=[confluent_kafka.TopicPartition(TOPIC, 0, number)], asynchronous=False)
    return commit


def p99_ms(request: Request, seconds: float) -> float:
    """Of requests that are sent one at a time, to all nodes in turn."""
    end = time.monotonic() + seconds
    waits: list[float] = []
    for number in itertools.count():
        begin = time.monotonic()
        if begin > end and len(waits) > 1:
            break
        request(number)
        waits.append(time.monotonic() - begin)
        time.sleep(PAUSE_SECONDS)
    return statistics.quantiles(waits, n=100, method="inclusive")[-1] * 1000


def measure(requests: dict[str, Request], seconds: float) -> dict[str, float]:
    with concurrent.futures.ThreadPoolExecutor(len(requests)) as pool:
        return dict(zip(requests, pool.map(p99_ms, requests.values(), itertools.repeat(seconds)), strict=True))


@contextlib.contextmanager
def slow_syncs(node: Any, milliseconds: int) -> Iterator[None]:
    command = ["strace", "-f", "-p", str(node.process.pid), "-o", "/dev/null", "-e", "trace=fsync,fdatasync",
               "-e", f"inject=fsync,fdatasync:delay_exit={milliseconds}ms"]
    with subprocess.Popen(command, stderr=subprocess.PIPE, text=True) as tracer:
        try:
            assert tracer.stderr is not None
            if "attached" not in (said := tracer.stderr.readline()):
                raise AssertionError(f"strace cannot trace the node: {said}")
            yield
            if tracer.poll() is not None:
                raise AssertionError("strace has ended early")
        finally:
            tracer.kill()


def verdict(met: bool) -> str:
    return "met" if met else "**missed**"


def one_slow_disk(options: argparse.Namespace) -> bool:
    with balanced_cluster(options.on) as broker:
        requests = {"write, acks=all": writer(broker), "offset commit": committer(broker)}
        measure(requests, WARM_UP_SECONDS)
        before = measure(requests, options.seconds)
        with slow_syncs(broker.nodes[1], options.sync_ms):
            measure(requests, options.grace)
            after = measure(requests, options.seconds)
    ratios = {name: after[name] / before[name] for name in requests}
    print(f"| p99, ms | equal disks | one slow disk | ratio | target: at most {RATIO_TARGET} |\n|---|---|---|---|---|")
    for name, ratio in ratios.items():
        print(f"| {name} | {before[name]:.1f} | {after[name]:.1f} | {ratio:.2f} | {verdict(ratio <= RATIO_TARGET)} |", flush=True)
    return max(ratios.values()) <= RATIO_TARGET


def equal_disks(options: argparse.Namespace) -> bool:
    """Counts elections, because a hand-over is one, and so a leadership that leaves and returns is seen too."""
    def elections() -> float:
        return float(total(broker.nodes.values(), "chronik_raft_election_count"))

    with balanced_cluster(options.on) as broker:
        before = elections()
        load = bulk.generate(broker, "produce", "--topic", TOPIC, "--batches", 10**9, "--seconds", options.load_seconds)
        moved = elections() - before
    print(f"Equal disks at {load['mb_per_second']:.0f} MB/s: {moved:.0f} changes of leader; target: none, {verdict(moved == 0)}")
    return moved == 0


def main() -> int:
    parts = {"slow": one_slow_disk, "equal": equal_disks}
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.ArgumentDefaultsHelpFormatter)
    parser.add_argument("--on", default=tempfile.gettempdir(), metavar="DIR", help="where the nodes' data is")
    parser.add_argument("--only", nargs="+", choices=list(parts), default=list(parts), help="run only these parts")
    parser.add_argument("--sync-ms", type=int, default=200, help="added to each sync of the slow disk")
    parser.add_argument("--grace", type=float, default=15, help="seconds from the slowdown until it is measured")
    parser.add_argument("--seconds", type=float, default=15, help="measured, before and after")
    parser.add_argument("--load-seconds", type=float, default=30, help="of full load on equal disks")
    options = parser.parse_args()
    brokers.end_on_sigterm()
    met = [parts[name](options) for name in options.only]
    return 0 if all(met) else 1


if __name__ == "__main__":
    sys.exit(main())
