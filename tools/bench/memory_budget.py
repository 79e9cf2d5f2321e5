#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Measures one node's peak memory against broker.memory_budget, under three loads at once: producers at full speed, consumers
that never read, and idle partitions. Exits with 1 if the peak exceeds 1.25 times the budget, a record is out of order, or a
consumer that does read is not served.

    tools/bench/memory_budget.py [--budget MIB] [--producers N] [--stalled N] [--partitions N] [--seconds S]
"""

import argparse
import concurrent.futures
import pathlib
import resource
import socket
import struct
import sys
import time
from typing import Any

TESTS = pathlib.Path(__file__).parents[2] / "tests"
sys.path[:0] = [str(TESTS), str(TESTS / "differential")]

from chronik_process import Chronikd  # noqa: E402
from log_scenarios import BASE_TIME, batch  # noqa: E402
from wire import Connection, encode_request  # noqa: E402

PEAK_BY_BUDGET_MAX = 1.25
IN_FLIGHT = 20  # requests of each producer
TIMEOUT_S = 120


def create(address: str, topic: str, partitions: int) -> None:
    response = Connection(address, TIMEOUT_S).ask(
        "CreateTopics",
        7,
        topics=[
            {
                "name": topic,
                "num_partitions": partitions,
                "replication_factor": 1,
                "configs": [{"name": "retention.ms", "value": "-1"}],
            }
        ],
    )
    assert response["topics"][0]["error_code"] == 0, response


def produce(address: str, partition: int, records: bytes, until: float) -> tuple[int, int]:
    """Returns how many batches were acknowledged, and how many of them failed or have another offset than their number."""
    connection = Connection(address, TIMEOUT_S)
    request = {
        "acks": 1,
        "timeout_ms": TIMEOUT_S * 1000,
        "topic_data": [{"name": "busy", "partition_data": [{"index": partition, "records": records}]}],
    }
    frame = encode_request("Produce", 9, request)
    connection.ask("ApiVersions", 0)
    sent = answered = wrong = 0
    while answered < sent or time.monotonic() < until:
        if sent - answered < IN_FLIGHT and time.monotonic() < until:
            connection.socket.sendall(frame)
            sent += 1
            continue
        wrong += connection.receive("Produce", 9)["responses"][0]["partition_responses"][0]["base_offset"] != answered
        answered += 1
    return answered, wrong


def fetch_request(partition: int, offset: int) -> dict[str, Any]:
    return {
        "max_wait_ms": 500,
        "min_bytes": 1,
        "topics": [
            {"topic": "busy", "partitions": [{"partition": partition, "fetch_offset": offset, "partition_max_bytes": 50 << 20}]}
        ],
    }


def connect_with_small_buffer(address: str) -> Any:
    connection = Connection(address, TIMEOUT_S)
    connection.ask("ApiVersions", 0)
    connection.socket.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 65536)
    return connection


def consume(address: str, until: float) -> tuple[int, float]:
    """Reads partition 0 from its start. Returns the number of batches and the longest wait for a response."""
    connection = Connection(address, TIMEOUT_S)
    offset, longest = 0, 0.0
    while (begin := time.monotonic()) < until:
        records = connection.ask("Fetch", 11, **fetch_request(0, offset))["responses"][0]["partitions"][0]["records"]
        longest = max(longest, time.monotonic() - begin)
        position = 0
        while position < len(records):
            base_offset, size = struct.unpack_from(">qi", records, position)
            assert base_offset == offset, (base_offset, offset)
            offset, position = offset + 1, position + 12 + size
    return offset, longest


def peak_mib(pid: int) -> float:
    return int(pathlib.Path(f"/proc/{pid}/status").read_text().split("VmHWM:")[1].split()[0]) / 1024


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    for name, default in (("budget", 256), ("producers", 50), ("stalled", 3000), ("partitions", 10000), ("seconds", 20)):
        parser.add_argument(f"--{name}", type=int, default=default)
    options = parser.parse_args()
    files = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (files, files))
    records = batch(1, 500_000, BASE_TIME)
    config = f'[broker]\nmemory_budget = "{options.budget}MiB"\n'
    with (
        Chronikd(args=["--check-plugins", "off"], config=config) as node,
        concurrent.futures.ThreadPoolExecutor(options.producers + 1) as pool,
    ):
        create(node.address, "idle", options.partitions - options.producers)
        create(node.address, "busy", options.producers)
        idle = peak_mib(node.process.pid)
        stalled = [connect_with_small_buffer(node.address) for _ in range(options.stalled)]
        # More than a socket takes.
        fetches = [3 * encode_request("Fetch", 11, fetch_request(p, 0)) for p in range(options.producers)]
        until = time.monotonic() + options.seconds
        producers = [pool.submit(produce, node.address, p, records, until) for p in range(options.producers)]
        time.sleep(options.seconds / 10)  # lets the stalled consumers find records
        consumer = pool.submit(consume, node.address, until)
        for i, connection in enumerate(stalled):
            connection.socket.sendall(fetches[i % len(fetches)])
        stalled_for = until - time.monotonic()
        batches, wrong = map(sum, zip(*(producer.result() for producer in producers), strict=True))
        took = time.monotonic() - until + options.seconds
        read, longest = consumer.result()
        peak = peak_mib(node.process.pid)
    print(f"peak memory {peak:.0f} MiB, {peak / options.budget:.2f} times the budget; {idle:.0f} MiB with the partitions alone")
    print(f"{batches} batches of 500 kB written in {took:.0f} s, {wrong} out of order")
    print(f"all {len(stalled)} consumers stalled for {stalled_for:.0f} s")
    print(f"a consumer that reads got {read} batches and waited at most {longest:.1f} s")
    return 0 if peak <= PEAK_BY_BUDGET_MAX * options.budget and wrong == 0 and read > 0 and stalled_for > 0 else 1


if __name__ == "__main__":
    sys.exit(main())
