#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Measures, in one run, what archiving costs a producer and how fast a tiered topic is read, and prints the tables of
docs/benchmarks.md. Use a quiet machine.

One node, incompressible records, default settings. A round has a producer run with each sink and one without, and the table has
medians. The cold reader sends bare Fetch requests, so that it costs no more than curl, which reads the same chunks.
The bare copy is the limit for any archive: the broker has no sink, and dd or curl stores as many bytes beside the producer.
"""

import argparse
import concurrent.futures
import contextlib
import json
import os
import pathlib
import socket
import statistics
import struct
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from typing import Any

sys.path.insert(0, str(pathlib.Path(__file__).parents[2] / "tests"))
import confluent_kafka.admin
from archive_sinks import ACCESS_KEY, SECRET_KEY, DirectorySink, Minio
from chronik_process import BUILD, Chronikd
from cluster_nodes import admin
from differential.wire import frame_request

RECORD_BYTES = 16 << 10
PARTITIONS = 2
CHUNK_BYTES = 256 << 20
TIERED = {"remote.storage.enable": "true", "local.retention.bytes": "0"}
CURL = ["curl", "-sS", "--fail", "--aws-sigv4", "aws:amz:us-east-1:s3", "--user", f"{ACCESS_KEY}:{SECRET_KEY}",
        "-H", "x-amz-content-sha256: UNSIGNED-PAYLOAD"]


class Broker(Chronikd):  # type: ignore[misc]
    """Runs in the benchmark's session. Linux shares the cores between sessions equally, whatever their threads' priorities."""

    def __init__(self, config: str) -> None:
        super().__init__(args=["--check-plugins", "off"], config=config)

    def launch(self) -> None:
        with open(self.root / "chronikd.log", "ab") as log:
            self.process = subprocess.Popen(self.command(), stdout=log, stderr=log, env=self.env, process_group=0)


def produce(node: Broker, mib: int, partitions: int, config: dict[str, str] | None = None) -> float:
    """Returns MB/s."""
    client = confluent_kafka.admin.AdminClient({"bootstrap.servers": node.address})
    client.create_topics([confluent_kafka.admin.NewTopic("t", partitions, 1, config=config or {})])["t"].result()
    run = subprocess.run([BUILD / "bin/chronik-bench", "produce", f"--brokers={node.address}", "--topic=t", "--distinct",
                          f"--partitions={partitions}", f"--size={RECORD_BYTES}", f"--messages={(mib << 20) // RECORD_BYTES}"],
                         capture_output=True, text=True, check=True)
    return float(json.loads(run.stdout)["mb_per_second"])


def has_kept_up(node: Broker) -> bool:
    """No partition has a whole chunk left to upload."""
    rows = admin(node, "GET", "/v1/archive")[1]["partitions"]
    return all((row["high_watermark"] - row["archived_offset"]) * RECORD_BYTES < CHUNK_BYTES for row in rows)


def producer_run(make_sink: Callable[[], Any], mib: int) -> tuple[float, float]:
    """Returns MB/s, and the seconds that the archive then needed to catch up. The rate includes them."""
    os.sync()
    with make_sink() as sink, Broker(sink.config if sink else "") as node:
        megabytes = (mib << 20) / 1e6
        seconds = megabytes / produce(node, mib, PARTITIONS)
        ended = time.monotonic()
        node.await_event(lambda: not sink or has_kept_up(node), 600, "the archive catches up")
        behind = time.monotonic() - ended
        return megabytes / (seconds + behind), behind


def copy_chunks(source: str, sink: Any, count: int) -> None:
    for i in range(count):
        if isinstance(sink, Minio):
            command = [*CURL, "-T", source, f"http://127.0.0.1:{sink.port}/chronik/{i}"]
        else:
            command = ["dd", f"if={source}", f"of={sink.root}/{i}", "bs=1M", "conv=fsync", "status=none"]
        subprocess.run(command, check=True)


def bare_copy_run(make_sink: Callable[[], Any], mib: int) -> float:
    """Returns MB/s, including the time that the copy needs after the producer has ended."""
    with make_sink() as sink, Broker("") as node, tempfile.NamedTemporaryFile() as source:
        source.write(os.urandom(CHUNK_BYTES))
        os.sync()
        megabytes = (mib << 20) / 1e6
        with concurrent.futures.ThreadPoolExecutor() as pool:
            copy = pool.submit(copy_chunks, source.name, sink, (mib << 20) // PARTITIONS // CHUNK_BYTES * PARTITIONS)
            seconds = megabytes / produce(node, mib, PARTITIONS)
            ended = time.monotonic()
            copy.result()
        return megabytes / (seconds + time.monotonic() - ended)


def print_producer_cost(mib: int, rounds: int) -> None:
    sinks: dict[str, Callable[[], Any]] = {
        "none": contextlib.nullcontext, "directory in memory": lambda: DirectorySink("/dev/shm"),
        "directory on the broker's disk": DirectorySink, "MinIO on the broker's disk": Minio}
    runs = []
    bare_costs: dict[str, list[str]] = {name: [] for name in sinks}
    for _ in range(rounds):
        run = {}
        for name, make_sink in sinks.items():
            run[name] = producer_run(make_sink, mib)
            if name != "none":
                bare_costs[name].append(f"{1 - bare_copy_run(make_sink, mib) / run['none'][0]:.0%}")
        runs.append(run)
    print("| sink | MB/s | cost in each round | seconds to catch up | cost of the bare copy |\n|---|---|---|---|---|")
    for name in sinks:
        rate, behind = map(statistics.median, zip(*(run[name] for run in runs), strict=True))
        costs = ", ".join(f"{1 - run[name][0] / run['none'][0]:.0%}" for run in runs)
        print(f"| {name} | {rate:.0f} | {costs} | {behind:.1f} | {', '.join(bare_costs[name])} |", flush=True)


def fetch_all(node: Broker, end: int) -> int:
    """Reads partition 0 up to offset `end` with Fetch version 4, and returns the bytes of records."""
    buffer = memoryview(bytearray(8 << 20))
    offset = total = 0
    with socket.create_connection((node.host, node.port)) as connection:
        while offset < end:
            request = struct.pack(">iiiibih1siiqi", -1, 500, 1, 4 << 20, 0, 1, 1, b"t", 1, 0, offset, 1 << 20)
            connection.sendall(frame_request(1, 4, request))
            [size] = struct.unpack(">i", connection.recv(4, socket.MSG_WAITALL))
            connection.recv_into(buffer, size, socket.MSG_WAITALL)
            error, length = struct.unpack_from(">h20xi", buffer, 23)
            assert error == 0, error
            total += length
            position = 49
            while position < size:
                base, batch_bytes, last_delta = struct.unpack_from(">qi11xi", buffer, position)
                offset, position = base + last_delta + 1, position + 12 + batch_bytes
    return total


def curl_all(sink: Minio) -> int:
    """Downloads every chunk over one connection, and returns their bytes."""
    urls = [f"http://127.0.0.1:{sink.port}/chronik/{path.relative_to(sink.bucket)}" for path in sink.bucket.rglob("chunk-*")]
    run = subprocess.run([*CURL, "-w", "%{size_download}\\n",
                          *(word for url in urls for word in ("-o", os.devnull, url))],
                         capture_output=True, text=True, check=True)
    return sum(map(int, run.stdout.split()))


def rate_of(read: Callable[[], int]) -> float:
    began = time.monotonic()
    return read() / (time.monotonic() - began) / 1e6


def print_cold_read(mib: int, rounds: int) -> None:
    with Minio() as sink, Broker("[archive]\nmax_delay = '2s'\n" + sink.config) as node:
        produce(node, mib, 1, TIERED)
        end = (mib << 20) // RECORD_BYTES
        node.await_event(lambda: admin(node, "GET", "/v1/archive")[1]["partitions"][0]["local_start_offset"] == end, 600,
                         "the records have left the disk")
        os.sync()
        runs = [(rate_of(lambda: curl_all(sink)), rate_of(lambda: fetch_all(node, end))) for _ in range(rounds)]
    curl, cold = map(statistics.median, zip(*runs, strict=True))
    print(f"\n| server | curl | Fetch from the tier | ratio |\n|---|---|---|---|\n"
          f"| MinIO | {curl:.0f} MB/s | {cold:.0f} MB/s | {cold / curl:.2f} |")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--mib", type=int, default=2000, help="written in each run; best a little less than whole chunks")
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--only", choices=["produce", "read"])
    arguments = parser.parse_args()
    if arguments.only != "read":
        print_producer_cost(arguments.mib, arguments.rounds)
    if arguments.only != "produce":
        print_cold_read(arguments.mib, arguments.rounds)


if __name__ == "__main__":
    main()
