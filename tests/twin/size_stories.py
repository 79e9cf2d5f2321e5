# SPDX-License-Identifier: Apache-2.0
"""Records and batches that are very large once decompressed, and the longest topic name."""

from catalog import story
from readers import Librdkafka, read_all, summary
from waiting import FULL_WAIT_MS
from writers import Writer, numbered

LARGE_RESPONSES = {"receive.message.max.bytes": 200_000_000}


@story()
def limited_records(s):
    """An operator limits records to 128 KiB against decompression bombs. The producer's batches are far larger."""
    topic = s.topic("events", configs={"max.decompressed.message.bytes": 131_072})
    writer = Writer(s, {"compression.type": s.draw("compression", "gzip", "snappy", "lz4", "zstd"),
                        "batch.num.messages": 9, "linger.ms": FULL_WAIT_MS - 1000})
    for sizes in ([100_000] * 9, [10, 140_000, 10], [131_000]):
        for size in sizes:
            writer.send(topic, numbered(writer.sent, size))
        writer.flush()
    s.note("errors", writer.errors)
    s.note("sizes", [len(record.value) for record in read_all(s, topic)])


@story()
def huge_batch(s):
    """A topic allows records of 100 MB. A batch of 70 MB fits into max.message.bytes once it is compressed. A replay
    then begins at its last timestamp."""
    stored = s.draw("compression.type of the topic", "producer", "producer", "zstd")
    topic = s.topic("documents", configs={"compression.type": stored, "max.decompressed.message.bytes": 100_000_000})
    count = s.draw("records", 1, 70)
    writer = Writer(s, {"compression.type": s.draw("compression", "gzip", "lz4", "zstd"), "message.max.bytes": 100_000_000,
                        "batch.size": 100_000_000, "linger.ms": FULL_WAIT_MS - 1000})
    for number in range(count):
        writer.send(topic, numbered(number, 70_000_000 // count), timestamp=s.began + number)
    writer.flush()
    if s.note("errors", writer.errors):
        return
    start = s.note("offset of the last timestamp", s.control.offset(topic, s.began + count - 1))
    with Librdkafka(s, topic, LARGE_RESPONSES).assign({0: start}) as reader:
        s.note("read", [[record.value[:4].decode(), len(record.value)] for record in reader.read_to_end()])


@story()
def longest_topic_name(s):
    """An operator asks to move a topic of 249 characters to a log directory. Kafka leaves it where it is, because the name
    of its copy would be too long. The application goes on without retries."""
    topic = s.topic("x" * (249 - len(s.name(""))))
    writer, leader = Writer(s, {"enable.idempotence": False, "retries": 0}), s.control.leader(topic)
    writer.fill(topic, 1, 20)
    directory = s.control.ask(leader, "DescribeLogDirs", 2, topics=[])["results"][0]["log_dir"]
    s.control.ask(leader, "AlterReplicaLogDirs", 2, dirs=[{"path": directory, "topics": [{"name": topic, "partitions": [0]}]}])
    writer.fill(topic, 1, 20)
    s.note("read", summary(read_all(s, topic)))
