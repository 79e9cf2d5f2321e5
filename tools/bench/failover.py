#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Kills a partition's leader again and again, and prints the gaps in acknowledgements that librdkafka sees with its defaults."""

import argparse
import contextlib
import itertools
import random
import tempfile
import time
from typing import Any

import brokers
from cluster_nodes import confluent_kafka

ACKS_AFTER_KILL = 100


def gap_after_kill(broker: Any, delay: float) -> float:
    acks: list[float] = []
    producer = confluent_kafka.Producer({"bootstrap.servers": broker.addresses, "log_level": 0})

    def send() -> None:
        producer.produce("gap", b"x", on_delivery=lambda error, _: None if error else acks.append(time.monotonic()))
        producer.poll(0)
        time.sleep(0.002)
    brokers.await_in_sync(broker)
    leader = broker.admin().list_topics("gap", timeout=10).topics["gap"].partitions[0].leader
    while not acks or time.monotonic() < acks[0] + delay:
        send()
    del acks[:-1]
    broker.kill(leader)
    while len(acks) < ACKS_AFTER_KILL:
        send()
    producer.flush()
    broker.nodes[leader].start()
    return max(later - earlier for earlier, later in itertools.pairwise(acks))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--kills", type=int, default=30)
    kills = parser.parse_args().kills
    brokers.end_on_sigterm()
    with contextlib.closing(brokers.Chronik(3, tempfile.gettempdir())) as broker:
        broker.start()
        broker.create("gap", 1)
        # The client has timers with a period of one second.
        gaps = [gap_after_kill(broker, random.uniform(1, 2)) for _ in range(kills)]
    print("seconds:", *(f"{gap:.2f}" for gap in sorted(gaps)))


if __name__ == "__main__":
    main()
