# SPDX-License-Identifier: Apache-2.0
"""Producers with the settings that tuning guides advise."""

import kafka
from brokers import RACKS
from catalog import story
from control import LATEST
from readers import digest, draw_reader, read_all, summary
from waiting import DEADLINE, until
from writers import Writer, numbered

CODECS = ("none", "gzip", "snappy", "lz4", "zstd")


def send_with_librdkafka(s, topic, records, codec, linger, batch_size):
    acks = s.draw("acks", "all", "all", 1)
    writer = Writer(s, {"compression.type": codec, "linger.ms": linger, "batch.size": batch_size, "acks": acks,
                        "enable.idempotence": acks == "all", "max.in.flight": 5})
    for partition, key, value in records:
        writer.send(topic, value, key, partition)
    writer.flush()
    return writer.errors


def send_with_kafka_python(s, topic, records, codec, linger, batch_size):
    producer = kafka.KafkaProducer(bootstrap_servers=s.bootstrap, compression_type=None if codec == "none" else codec,
                                   linger_ms=linger, batch_size=batch_size, request_timeout_ms=DEADLINE * 1000)
    results = [producer.send(topic, value, key, partition=partition) for partition, key, value in records]
    producer.flush(DEADLINE)
    return [repr(result.exception) for result in results if result.failed()]


@story(share=3)
def tuned_producer(s):
    """A producer lingers, compresses and has five requests in flight. The topic may have a codec of its own."""
    stored = s.draw("compression.type of the topic", "producer", "producer", "uncompressed", *CODECS[1:])
    topic = s.topic("events", 3, {"compression.type": stored})
    records = [(s.random.randrange(3), b"key%d" % i, numbered(i, s.random.randrange(600))) for i in range(800)]
    client = s.draw("producer", "librdkafka", "librdkafka", "kafka-python")
    send = send_with_librdkafka if client == "librdkafka" else send_with_kafka_python
    s.note("errors", send(s, topic, records, s.draw("compression", *CODECS), s.draw("linger.ms", 0, 5, 100),
                          s.draw("batch.size", 2000, 16384, 1_000_000)))
    with draw_reader(s)(s, topic).assign(dict.fromkeys(range(3), 0)) as reader:
        s.note("read", digest(sorted(reader.read(len(records)))))


@story()
def compressible_record(s):
    """A record far above max.message.bytes fits once it is compressed. One that does not fit is rejected."""
    topic, size = s.topic("documents"), s.draw("size", 2_000_000, 12_000_000)
    codec = s.draw("compression", "gzip", "lz4", "zstd")
    writer = Writer(s, {"compression.type": codec, "message.max.bytes": 2 * size})
    writer.fill(topic, 1, 1, size)
    writer.send(topic, s.random.randbytes(1_100_000))
    writer.flush()
    s.note("errors", writer.errors)
    s.note("sizes", [len(record.value) for record in read_all(s, topic)])


@story()
def new_topic(s):
    """A producer writes at once to a topic that its first request creates, or that needs all replicas in sync."""
    topic, writer = s.name("events"), Writer(s)
    s.topics.append(topic)
    if s.draw("created", "automatically", "by the application") == "by the application":
        new = {"name": topic, "num_partitions": 4, "replication_factor": len(s.nodes),
               "configs": [{"name": "min.insync.replicas", "value": str(len(s.nodes))}]}
        s.note("error", s.control.ask(1, "CreateTopics", 7, topics=[new], timeout_ms=60000)["topics"][0]["error_code"])
    writer.fill(topic, 1, s.random.randint(1, 50))
    s.control.await_in_sync(topic)
    until(lambda: s.control.offset(topic, LATEST) == writer.sent, "the high watermark")
    s.note("replicas", [len(set(partition["replica_nodes"])) for partition in s.control.partitions(topic)])
    s.note("read", summary(read_all(s, topic)))


@story(nodes=(3,))
def racked_topic(s):
    """The brokers place a topic on racks of different sizes, and it then grows. Each partition spans both racks."""
    topic, count = s.name("events"), s.draw("partitions", 4, 9, 18)
    s.topics.append(topic)
    new = {"name": topic, "num_partitions": count, "replication_factor": 2}
    s.note("creation", s.control.ask(1, "CreateTopics", 7, topics=[new], timeout_ms=60000)["topics"][0]["error_code"])
    s.control.await_in_sync(topic)
    more = {"name": topic, "count": 2 * count, "assignments": None}
    s.note("growth", s.control.ask(1, "CreatePartitions", 3, topics=[more], timeout_ms=60000)["results"][0]["error_code"])
    for node in s.nodes:
        until(lambda node=node: len(s.control.partitions(topic, node)) == 2 * count, "the new partitions")
    s.control.await_in_sync(topic)
    s.note("racks", ["".join(sorted(RACKS[node] for node in each["replica_nodes"])) for each in s.control.partitions(topic)])
    Writer(s).fill(topic, 2 * count, 3)
    s.note("read", digest(read_all(s, topic, 2 * count)))
