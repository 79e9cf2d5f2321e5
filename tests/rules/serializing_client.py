# SPDX-License-Identifier: Apache-2.0
"""Produces with confluent-kafka's three serializers, and checks the broker's verdicts; see interop_schemas_test.py.

usage: serializing_client.py BROKER REGISTRY_URL, in an empty directory
"""

import json
import pathlib
import subprocess
import sys

from confluent_kafka import KafkaError, Producer
from confluent_kafka.schema_registry import Schema, SchemaReference, SchemaRegistryClient
from confluent_kafka.schema_registry.avro import AvroSerializer
from confluent_kafka.schema_registry.json_schema import JSONSerializer
from confluent_kafka.schema_registry.protobuf import ProtobufSerializer
from confluent_kafka.serialization import SerializationContext
from google.protobuf import descriptor_pb2, message_factory

from rules.schema_case import avro_record

CONFIG = {"subject.name.strategy.type": "TOPIC"}
ORDERS = ({"item": {"name": "tea"}}, {"item": {"name": "tea"}, "counts": {"cups": 2}})  # one for each version of a schema


def avro_versions(registry):
    registry.register_schema("avro-item", Schema(json.dumps(avro_record("shop.Item", name="string")), "AVRO"))
    for order, added in zip(ORDERS, ({}, {"counts": ["null", {"type": "map", "values": "int"}]}), strict=True):
        text = json.dumps(avro_record("shop.Order", item="shop.Item", **added))
        yield AvroSerializer(registry, Schema(text, "AVRO", [SchemaReference("shop.Item", "avro-item", 1)]), conf=CONFIG), order


def json_versions(registry):
    def text(**properties):
        return json.dumps({"$schema": "http://json-schema.org/draft-07/schema#", "title": "T", "type": "object",
                           "properties": properties, "additionalProperties": False})
    registry.register_schema("json-item", Schema(text(name={"type": "string"}), "JSON"))
    for order, added in zip(ORDERS, ({}, {"counts": {"type": "object"}}), strict=True):
        schema = Schema(text(item={"$ref": "item.json"}, **added), "JSON", [SchemaReference("item.json", "json-item", 1)])
        yield JSONSerializer(schema, registry, conf=CONFIG), order


def protobuf_versions(registry):
    pathlib.Path("item.proto").write_text('syntax = "proto3"; message Item { string name = 1; }')
    for order, added in zip(ORDERS, ("", "map<string, int32> counts = 3;"), strict=True):
        pathlib.Path("order.proto").write_text(
            'syntax = "proto3"; import "item.proto"; import "google/protobuf/timestamp.proto"; message First {}'
            f"message Order {{ Item item = 1; google.protobuf.Timestamp at = 2; {added} }}")
        subprocess.run([sys.executable, "-m", "grpc_tools.protoc", "-I.", "--include_imports", "-ofiles", "order.proto"],
                       check=True)
        files = descriptor_pb2.FileDescriptorSet.FromString(pathlib.Path("files").read_bytes()).file
        message = message_factory.GetMessages(files)["Order"]
        yield ProtobufSerializer(message, registry, CONFIG), message(at={"seconds": 1}, **order)


def send(producer, topic, value):
    """Returns the record's offset, or None if it is invalid."""
    reports = []
    producer.produce(topic, value, on_delivery=lambda *report: reports.append(report))
    producer.flush()
    error, message = reports[0]
    assert error is None or error.code() == KafkaError.INVALID_RECORD, error
    return None if error else message.offset()


def main(broker, url):
    producer, registry = Producer({"bootstrap.servers": broker, "enable.idempotence": True}), SchemaRegistryClient({"url": url})
    for topic, versions in (("avro", avro_versions), ("json", json_versions), ("protobuf", protobuf_versions)):
        values = []
        for offset, (serializer, order) in enumerate(versions(registry)):
            values.append(serializer(order, SerializationContext(topic, "value")))
            assert send(producer, topic, values[-1]) == offset, values
        old, new = values
        for bad in (old[:5] + new[5:], new[:-1], (999).to_bytes(5) + new[5:], b"text"):
            assert send(producer, topic, bad) is None, bad
        assert send(producer, "other", new) is None
        assert [send(producer, topic, value) for value in (old, None)] == [2, 3]


if __name__ == "__main__":
    main(*sys.argv[1:])
