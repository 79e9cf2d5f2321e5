#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Measures a link from a large and distant Apache Kafka with a quota: the share of the quota that arrives as records, and
the time that a committed offset takes to arrive. A relay delays Kafka's responses."""

import argparse
import contextlib
import os
import statistics
import time
from typing import Any

import brokers
import confluent_kafka
import kafka_process
from chronik_process import wait_until
from cluster_nodes import admin, ctl
from differential.wire import Connection
from source_relay import Relay

RECORD_BYTES = 1000
TOPIC_PARTITIONS = 20
QUOTA_WINDOW = 11  # seconds; Kafka admits that much at once in the beginning
WATCHED_GROUPS = 10
KAFKA_SETTINGS = ["offsets.topic.num.partitions=4", "log.index.size.max.bytes=65536"]


def fill(kafka: Connection, address: str, topics: list[str], size: int, batch_bytes: int) -> None:
    created = kafka.ask("CreateTopics", 5, timeout_ms=120_000,
                        topics=[{"name": name, "num_partitions": TOPIC_PARTITIONS, "replication_factor": 1} for name in topics])
    assert not any(topic["error_code"] for topic in created["topics"]), created
    producer = confluent_kafka.Producer({"bootstrap.servers": address, "batch.size": batch_bytes, "log_level": 0,
                                         "queue.buffering.max.messages": 10_000_000})
    value = os.urandom(RECORD_BYTES)
    for topic in topics:
        for partition in range(TOPIC_PARTITIONS):
            for _ in range(size // RECORD_BYTES // TOPIC_PARTITIONS // len(topics) + 1):
                producer.produce(topic, value, partition=partition)
        while len(producer) > 100_000:
            producer.poll(0.05)
    assert producer.flush(300) == 0


def commit(kafka: Connection, groups: range, topics: list[str]) -> bool:
    """Each offset has the time of its commit as its metadata. It is 0, so that it does not wait for the backlog."""
    partitions = [{"committed_offset": 0, "committed_metadata": str(time.monotonic())}]
    for group in groups:
        kafka.send("OffsetCommit", 8,
                   {"group_id": f"g{group}", "topics": [{"name": topics[group % len(topics)], "partitions": partitions}]})
    codes = [kafka.receive("OffsetCommit", 8)["topics"][0]["partitions"][0]["error_code"] for _ in groups]
    return not any(codes)


def commit_times(target: Connection, groups: range) -> list[float]:
    found = target.ask("OffsetFetch", 8, groups=[{"group_id": f"g{group}"} for group in groups])["groups"]
    return [float(topic["partitions"][0]["metadata"]) for group in found for topic in group["topics"]]


def copied_bytes(node: Any) -> int:
    return RECORD_BYTES * int(sum(topic["offsets"] for topic in admin(node, "GET", "/v1/links")[1]["links"][0]["topics"]))


def measure(kafka: Connection, node: Any, topics: list[str], options: argparse.Namespace) -> tuple[int, float, list[float]]:
    """Returns the bytes copied in all, the bytes a second, and samples of the age of the oldest watched offset."""
    target, groups = Connection(node.address, 60), range(options.groups)
    watched = groups[::max(options.groups // WATCHED_GROUPS, 1)]
    wait_until(lambda: copied_bytes(node) > 0, 120, "the copy begins")
    begins = time.monotonic() + 2 * QUOTA_WINDOW
    times, sizes, ages = [], [], []
    turn = 0
    while (now := time.monotonic()) < begins + options.seconds:
        # Every group commits each five seconds, as consumers do. The watched ones do each turn, for the resolution.
        turn += 1
        assert commit(kafka, groups[turn % 10::10], topics)
        assert commit(kafka, watched, topics)
        if now >= begins:
            arrived = commit_times(target, watched)
            ages.append(time.monotonic() - min(arrived) if len(arrived) == len(watched) else float("inf"))
            sizes.append(copied_bytes(node))
            times.append(time.monotonic())
        time.sleep(max(0.0, now + 0.5 - time.monotonic()))
    assert len(commit_times(target, groups)) == len(groups), "some groups were not copied"
    return sizes[-1], statistics.linear_regression(times, sizes).slope, ages


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--partitions", type=int, default=2000)
    parser.add_argument("--groups", type=int, default=1000)
    parser.add_argument("--delay-ms", type=int, default=40)
    parser.add_argument("--quota", type=int, default=2_000_000, help="bytes a second")
    parser.add_argument("--batch-bytes", type=int, default=16384)
    parser.add_argument("--seconds", type=int, default=4 * QUOTA_WINDOW, help="measured after two windows of the quota")
    options = parser.parse_args()
    brokers.end_on_sigterm()
    topics = [f"t{number}" for number in range(max(options.partitions // TOPIC_PARTITIONS, 1))]
    backlog = options.quota * (options.seconds + 6 * QUOTA_WINDOW)
    with (Relay() as relay, contextlib.closing(brokers.Chronik(1, None)) as target, contextlib.closing(
            kafka_process.Kafka(1, [*KAFKA_SETTINGS, f"advertised.listeners=PLAINTEXT://{relay.address}"])) as source):
        relay.target = source.addresses
        source.start()
        kafka = Connection(source.addresses, 180)
        wait_until(lambda: kafka.ask("FindCoordinator", 1, key="g")["error_code"] == 0, 120, "Kafka has a coordinator")
        fill(kafka, source.addresses, topics, backlog, options.batch_bytes)
        quota = {"entity": [{"entity_type": "client-id", "entity_name": "chronik-link"}],
                 "ops": [{"key": "consumer_byte_rate", "value": options.quota}]}
        assert kafka.ask("AlterClientQuotas", 1, entries=[quota])["entries"][0]["error_code"] == 0
        wait_until(lambda: commit(kafka, range(options.groups), topics), 120, "the groups have offsets")
        relay.delay = options.delay_ms / 1000
        target.start()
        created = ctl(target.nodes[1], "link", "create", "bench", "--source", relay.address, "--topics", ".*", "--groups", ".*")
        assert created.returncode == 0, created.stdout + created.stderr
        copied, rate, ages = measure(kafka, target.nodes[1], topics, options)
    assert copied < backlog, "the backlog ran out during the measurement"
    print("| partitions | groups | quota, MB/s | share of it copied | age of offsets, median | maximum |\n" + "|---" * 6 + "|")
    print(f"| {len(topics) * TOPIC_PARTITIONS} | {options.groups} | {options.quota / 1e6:g} | {rate / options.quota * 100:.0f} % "
          f"| {statistics.median(ages):.1f} s | {max(ages):.1f} s |")


if __name__ == "__main__":
    main()
