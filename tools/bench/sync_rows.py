# SPDX-License-Identifier: Apache-2.0
"""The workloads of slow_syncs.py. Each measures one figure on a broker that has an empty TOPIC."""

import concurrent.futures
import functools
import pathlib
import re
import subprocess
from collections.abc import Callable
from typing import Any, NamedTuple

import backlog
import brokers
import bulk
import loads

TOPIC = "load"
QUIET_TOPIC = "quiet"
JAVA_CLIENTS = pathlib.Path(__file__).parents[2] / "build/peers/java/lib"
BYTES_MAX = 2 * 10**9  # of a run, so that it fits the memory that kept_memory holds
BACKLOG_BATCHES = 1500


class Row(NamedTuple):
    label: str
    measure: Callable[[Any, int], float]  # takes the broker and the seconds
    partitions: int = 1
    nodes: int = 1
    less_is_better: bool = False
    reads: bool = False  # neither the durability nor the time of a sync matters
    needs_java: bool = False


def send(broker: Any, batch_bytes: int, *flags: object, batches: int = 0) -> dict[str, float]:
    return bulk.generate(broker, "produce", "--topic", TOPIC, "--size", 100, "--batch_bytes", batch_bytes,
                         "--batches", batches or BYTES_MAX // batch_bytes, *flags)


def throughput(batch_bytes: int, in_flight: int, broker: Any, seconds: int) -> float:
    return send(broker, batch_bytes, "--in_flight", in_flight, "--seconds", seconds)["mb_per_second"]


def synchronous(broker: Any, seconds: int) -> float:
    run = send(broker, 1000, "--in_flight", 1, "--seconds", seconds)
    return run["batches"] / run["seconds"]


def kafka_perf_test(broker: Any, seconds: int) -> float:
    """The tool reports every `seconds`. The second report counts, because the client's JVM compiles during the first."""
    command = ["java", "-cp", f"{JAVA_CLIENTS}/*", "org.apache.kafka.tools.ProducerPerformance", "--topic", TOPIC,
               "--num-records", str(10**9), "--record-size", "1024", "--throughput", "-1",
               "--reporting-interval", str(seconds * 1000), "--bootstrap-server", broker.addresses]
    with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True) as tool:
        try:
            reports = (found for line in tool.stdout or [] if (found := re.search(r"([0-9.]+) records/sec", line)))
            next(reports)
            return float(next(reports)[1]) * 1024 / 1e6
        finally:
            tool.kill()


def librdkafka(broker: Any, seconds: int) -> float:
    run = brokers.bench(broker, "produce", "--topic", TOPIC, "--size", 1024, "--distinct", "--messages", 250_000 * seconds)
    return float(run["messages_per_second"]) * 1024 / 1e6


def latency(broker: Any, rate: int, seconds: int) -> dict[str, float]:
    run = brokers.bench(broker, "latency", "--rate", rate, "--seconds", seconds, "--topic", QUIET_TOPIC,
                        "--config", loads.FEW_IN_FLIGHT)
    return dict(run["ack_from_due"])


def quiet_p99(broker: Any, seconds: int) -> float:
    with concurrent.futures.ThreadPoolExecutor() as pool:
        bursts = pool.submit(send, broker, 310_000, "--round_ms", 100, "--seconds", seconds + 1)
        quiet = latency(broker, 200, seconds)
        bursts.result()
    return quiet["p99_ms"]


def read_all(broker: Any) -> dict[str, float]:
    return bulk.generate(broker, "consume", "--topic", TOPIC)


def cached_replay(batch_bytes: int, batches: int, broker: Any, seconds: int) -> float:
    send(broker, batch_bytes, batches=batches)
    broker.await_quiet()
    read_all(broker)
    runs = [read_all(broker)]
    while sum(run["seconds"] for run in runs) < seconds / 2:
        runs.append(read_all(broker))
    return sum(run["bytes"] for run in runs) / sum(run["seconds"] for run in runs) / 1e6


def write_backlog(broker: Any) -> None:
    send(broker, bulk.BATCH_BYTES, batches=BACKLOG_BATCHES)
    broker.await_quiet()


def read_from_disk(broker: Any) -> float:
    backlog.evict(broker.root)
    return read_all(broker)["mb_per_second"]


def backlog_rate(broker: Any, _seconds: int) -> float:
    write_backlog(broker)
    return read_from_disk(broker)


def beside_backlog(broker: Any, seconds: int) -> float:
    write_backlog(broker)
    backlog.evict(broker.root)
    brokers.await_still()  # the writes have taken huge pages, which kept_memory cannot hold
    with concurrent.futures.ThreadPoolExecutor() as pool:
        live = pool.submit(latency, broker, 1000, seconds)
        while not live.done():
            read_from_disk(broker)
    return live.result()["p99_9_ms"]


ROWS = [
    Row("`kafka-producer-perf-test`, MB/s", kafka_perf_test, needs_java=True),
    Row("librdkafka, one partition, MB/s", librdkafka),
    Row("synchronous requests of 1 KB, per second", synchronous),
    Row("five requests of 16 KiB in flight, MB/s", functools.partial(throughput, 16384, 5)),
    Row("five of 16 KiB with RF 3, MB/s", functools.partial(throughput, 16384, 5), nodes=3),
    Row("five of 310 KB over 32 partitions, MB/s", functools.partial(throughput, 310_000, 5), partitions=32),
    Row("p99 of a quiet topic beside 100 MB/s, ms", quiet_p99, partitions=32, less_is_better=True),
    Row("cached replay, batches of 200 B, MB/s", functools.partial(cached_replay, 200, 150_000), reads=True),
    Row("cached replay, batches of 1 MB, MB/s", functools.partial(cached_replay, 10**6, 1000), reads=True),
    Row("backlog from disk, MB/s", backlog_rate, reads=True),
    Row("p99.9 of writes beside that backlog, ms", beside_backlog, less_is_better=True),
]
