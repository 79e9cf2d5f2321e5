#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Measures the CPU time that validator_schema takes for a record of about 1 KiB, alone and in a broker.

The time in a broker is what a validated topic costs more than a plain one. Prints a Markdown table of medians. Use a quiet
machine; TMPDIR says where the data goes.
"""

import argparse
import contextlib
import json
import pathlib
import statistics
import sys

import confluent_kafka

sys.path.insert(0, str(pathlib.Path(__file__).parents[2] / "tests"))
from chronik_process import Chronikd
from rules.mock_registry import MockRegistry
from rules.probe import Probe
from rules.schema_broker_test import broker_with, create_topic
from rules.schema_case import PLUGIN, avro_record, varint

BATCH = 500
NAME = b"green tea, loose, 250 g"


def register_orders(registry: MockRegistry) -> dict[str, bytes]:
    """Returns a record for each format: a list of items with a name, a count and a price."""
    fields = {"name": {"type": "string", "maxLength": 80}, "count": {"type": "integer", "minimum": 1},
              "price": {"type": "number"}}
    item = {"type": "object", "properties": fields, "required": list(fields), "additionalProperties": False}
    proto = b"\x0a" + varint(len(NAME)) + NAME + b"\x10\2\x19" + bytes(8)
    formats = {
        "JSON": ({"type": "array", "items": item},
                 json.dumps([{"name": NAME.decode(), "count": 2, "price": 4.95}] * 16).encode()),
        "AVRO": ({"type": "array", "items": avro_record("Item", name="string", count="int", price="double")},
                 varint(2 * 31) + (varint(2 * len(NAME)) + NAME + b"\4" + bytes(8)) * 31 + b"\0"),
        "PROTOBUF": ('syntax = "proto3"; message Order { repeated Item items = 1; }'
                     "message Item { string name = 1; int32 count = 2; double price = 3; }",
                     b"\0" + (b"\x0a" + varint(len(proto)) + proto) * 27)}
    return {kind: registry.register(kind, schema, f"{kind}-value") + payload for kind, (schema, payload) in formats.items()}


def seconds_alone(probe: Probe, topic: str, record: bytes, batches: int) -> float:
    assert probe.reasons(record, topic=topic) == [""]
    return float(probe.validate(*[record] * BATCH, topic=topic, times=batches)["cpu_seconds"])


def seconds_in(broker: Chronikd, topic: str, record: bytes, batches: int) -> float:
    def cpu_seconds() -> float:
        threads = pathlib.Path(f"/proc/{broker.process.pid}/task").glob("*/schedstat")
        return sum(int(path.read_text().split()[0]) for path in threads) / 1e9

    errors: list[confluent_kafka.KafkaError] = []
    producer = confluent_kafka.Producer({"bootstrap.servers": broker.address, "linger.ms": 100, "batch.num.messages": BATCH,
                                         "delivery.report.only.error": True,
                                         "on_delivery": lambda error, _: errors.append(error)})
    producer.list_topics(topic)
    before = cpu_seconds()
    for _ in range(batches):
        for _ in range(BATCH):
            producer.produce(topic, record)
        producer.flush()
    assert not errors, errors[0]
    return cpu_seconds() - before


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--batches", type=int, default=20, help=f"of {BATCH} records, in each round")
    parser.add_argument("--rounds", type=int, default=25)
    parser.add_argument("--alone", action="store_true", help="start no broker")
    arguments = parser.parse_args()
    batches = arguments.batches
    with MockRegistry() as registry, Probe(PLUGIN, registry_url=registry.url) as probe, contextlib.ExitStack() as brokers:
        records = register_orders(registry)
        columns = ["µs a record", "plugin alone"]
        if not arguments.alone:
            bare = brokers.enter_context(broker_with("--check-plugins", "off"))
            checking = brokers.enter_context(broker_with("--check-plugins", "off", schemas=registry.url))
            create_topic(bare, "plain")
            create_topic(checking, "plain")
            for kind in records:
                create_topic(checking, kind, "validator=schemas")
            columns += ["broker without validators", "plain topic", "validated topic", "in a broker / alone"]
        print("| " + " | ".join(columns) + " |\n" + "|---" * len(columns) + "|")
        for kind, record in records.items():
            targets = [] if arguments.alone else [(bare, "plain"), (checking, "plain"), (checking, kind)]
            rounds = [[seconds_alone(probe, kind, record, batches), *(seconds_in(*target, record, batches) for target in targets)]
                      for _ in range(arguments.rounds)]
            row = [statistics.median(column) / (batches * BATCH) * 1e6 for column in zip(*rounds, strict=True)]
            if targets:
                alone, _, plain, validated = row
                row.append((validated - plain) / alone)
            print(f"| {kind}, {len(record)} bytes | " + " | ".join(f"{figure:.2f}" for figure in row) + " |")


if __name__ == "__main__":
    main()
