#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Measures a follower that catches up from two leaders over one slow link, with real TCP in network namespaces.

Meanwhile a producer writes to a partition that needs this follower for every acknowledgement. Bytes include IP headers.
CHRONIK_TEST_TRANSPORT chooses the transport.
"""

import argparse
import os
import pathlib
import statistics
import subprocess
import sys
import threading
import time
from collections.abc import Callable
from typing import Any

import brokers
import faulty_network
from age.client import TOPIC, Client, batch, errors_in, produce_request
from chronik_process import wait_until
from cluster_nodes import TRANSPORT, admin

FAR = 3
LIVE = "live"
VALUE_BYTES = 50_000
PROBE_SECONDS = 0.02


def request_for(topic: str, partition: int, records: bytes) -> Any:
    request = produce_request(records)
    request["topic_data"][0]["name"] = topic
    request["topic_data"][0]["partition_data"][0]["index"] = partition
    return request


def connect_to_leader(cluster: Any, topic: str, partition: int) -> Any:
    def attempt() -> Any:
        clients = (Client(cluster.nodes[number].address) for number in (1, 2))
        request = request_for(topic, partition, batch(None, b"first"))
        return next((client for client in clients if not errors_in(client.ask("Produce", 3, **request))), None)
    return wait_until(attempt, 30, f"partition {partition} takes a record")


def live_p99(client: Any, goes_on: Callable[[], bool]) -> float:
    """Sends at a fixed rate without waiting for responses, and returns milliseconds."""
    sent: list[float] = []
    latencies: list[float] = []
    pending = threading.Semaphore(0)

    def receive() -> None:
        while pending.acquire() and len(latencies) < len(sent) and not errors_in(client.receive("Produce", 3)):
            latencies.append(time.monotonic() - sent[len(latencies)])
    receiver = threading.Thread(target=receive, daemon=True)
    receiver.start()
    while goes_on():
        sent.append(time.monotonic())
        client.send("Produce", 3, request_for(LIVE, 0, batch(None, b"live")))
        pending.release()
        time.sleep(PROBE_SECONDS)
    pending.release()
    receiver.join()
    if len(latencies) < len(sent):
        raise AssertionError("a live record was refused")
    return 1000 * statistics.quantiles(latencies, n=100)[-1]


def received_bytes(node: Any) -> int:
    return int(pathlib.Path(f"/proc/{node.process.pid}/net/dev").read_text().split("nodes:")[1].split()[0])


def create_topic(cluster: Any, name: str, replicas: list[list[int]]) -> None:
    assignments = [{"partition_index": i, "broker_ids": ids} for i, ids in enumerate(replicas)]
    Client(cluster.nodes[1].address).call("CreateTopics", 2, timeout_ms=30_000, topics=[
        {"name": name, "num_partitions": -1, "replication_factor": -1, "assignments": assignments}])


def measure(cluster: Any, round_trip_ms: int, options: argparse.Namespace) -> None:
    far, rate = cluster.nodes[FAR], options.mbit * 1e6 / 8
    create_topic(cluster, LIVE, [[1, FAR]])
    create_topic(cluster, TOPIC, [[1 + i % 2, 2 - i % 2, FAR] for i in range(options.partitions)])
    leaders = [connect_to_leader(cluster, TOPIC, partition) for partition in range(options.partitions)]
    for number in cluster.nodes:
        route = f"ip route replace 10.2.0.0/24 dev nodes congctl {options.congestion_control}"
        subprocess.run(cluster.network.prefix(number) + route.split(), check=True)
    far.terminate()
    records, count = batch(None, os.urandom(VALUE_BYTES)), options.megabytes * 10**6 // VALUE_BYTES // options.partitions
    for partition in range(options.partitions):
        leaders[partition].call_all("Produce", 3, [request_for(TOPIC, partition, records)] * count)
    cluster.network.set_all(FAR, delay=round_trip_ms / 2000, rate=rate)
    far.start(30)
    begin, deadline = time.monotonic(), time.monotonic() + 10 * options.megabytes * 1e6 / rate
    early, missed = received_bytes(far), len(records) * count * options.partitions

    def is_behind() -> bool:
        if time.monotonic() > deadline:
            raise AssertionError("the follower does not catch up")
        return received_bytes(far) < missed or any(
            row["local"]["log_end_offset"] <= count
            for row in admin(far, "GET", f"/v1/partitions?topic={TOPIC}")[1]["partitions"])
    live = connect_to_leader(cluster, LIVE, 0)
    during = live_p99(live, is_behind)
    end, carried = time.monotonic(), received_bytes(far)
    alone = live_p99(live, lambda: time.monotonic() < end + 3)
    print(f"| {TRANSPORT} | {round_trip_ms} | {carried / missed:.2f} | {(missed - early) / (end - begin) / rate:.0%} | "
          f"{alone:.0f} | {during:.0f} |", flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--round-trips", nargs="+", type=int, default=[1, 40, 140], metavar="MS")
    parser.add_argument("--mbit", type=int, default=100, help="the rate of the link")
    parser.add_argument("--megabytes", type=int, default=300, help="what the follower misses")
    parser.add_argument("--partitions", type=int, default=12)
    parser.add_argument("--congestion-control", default="cubic", help="of TCP; bbr pauses a busy connection every 10 s")
    options = parser.parse_args()
    faulty_network.enter()
    if faulty_network.why_not:
        sys.exit(f"cannot make network namespaces: {faulty_network.why_not}")
    brokers.end_on_sigterm()
    print("| transport | round trip, ms | bytes for a byte | share of the link | live p99 alone, ms | during catch-up, ms |")
    print("|---|---|---|---|---|---|")
    for round_trip_ms in options.round_trips:
        with faulty_network.SteadyNetworkCluster() as cluster:
            measure(cluster, round_trip_ms, options)


if __name__ == "__main__":
    main()
