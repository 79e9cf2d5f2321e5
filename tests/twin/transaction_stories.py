# SPDX-License-Identifier: Apache-2.0
"""Transactional producers, and readers with read_committed."""

import confluent_kafka
from admin_stories import admin_client, result_of
from catalog import story
from control import LATEST
from readers import Librdkafka, digest, read_all, summary
from waiting import DEADLINE
from writers import TransactionalWriter, Writer, numbered

MAX_TIMESTAMP = -3


def values(records):
    """Without offsets, which depend on the markers of each version of the protocol."""
    return f"{len(records)} records, digest {digest(record.value for record in records)}"


@story(share=2)
def pipeline(s):
    """A job copies records exactly once, and repeats the transactions that it aborts."""
    source, sink = s.topic("source"), s.topic("sink")
    Writer(s).fill(source, 1, 60, 200)
    inputs, writer, done = read_all(s, source), TransactionalWriter(s), 0
    with Librdkafka(s, source) as consumer:
        while done < len(inputs):
            portion = inputs[done:done + s.random.randint(5, 25)]
            writer.begin(sink, [(None, record.value) for record in portion])
            position = [confluent_kafka.TopicPartition(source, 0, done + len(portion))]
            writer.producer.send_offsets_to_transaction(position, consumer.consumer.consumer_group_metadata(), DEADLINE)
            writer.end(commit := s.random.random() < 0.6)
            done += len(portion) * commit
        s.note("committed offset", consumer.committed([0]))
    small = {"max.partition.fetch.bytes": s.draw("max.partition.fetch.bytes", 1000, 1 << 20)}
    s.note("read_committed", values(read_all(s, sink, settings=small)))
    s.note("read_uncommitted", values(read_all(s, sink, settings={"isolation.level": "read_uncommitted"})))


@story()
def zombie(s):
    """An open transaction holds a reader back. A new instance fences its producer, whose records are never read."""
    topic, plain, old = s.topic("events"), Writer(s), TransactionalWriter(s)
    before = plain.fill(topic, 1, s.random.randint(1, 9))
    old.begin(topic, [(None, b"zombie")] * s.random.randint(1, 9))
    plain.fill(topic, 1, s.random.randint(1, 9))
    with Librdkafka(s, topic).assign({0: 0}) as reader:
        reader.read_until(lambda: reader.has_reached(0, len(before)), "the last stable offset")
        s.note("while it is open", values(reader.records))
        new = TransactionalWriter(s)
        try:
            old.end(commit=True)
        except confluent_kafka.KafkaException as error:
            s.note("commit of the old instance", [error.args[0].name(), error.args[0].fatal()])
        new.begin(topic, [(None, b"new")])
        new.end(commit=True)
        s.note("afterwards", values(reader.read_to_end()))


@story()
def purged_topic(s):
    """An application deletes the records that it has processed, as Kafka Streams does, while a transaction is open.
    An operator then deletes records of that transaction, which goes on, and commits or aborts."""
    topic, plain, writer = s.topic("repartition"), Writer(s), TransactionalWriter(s)
    for number, age in enumerate([1, *range(20, 1, -1)]):
        plain.write(topic, [(None, numbered(number))], timestamp=s.hours_ago(age))
    writer.begin(topic, [(None, b"open")] * 3, timestamp=s.hours_ago(30))
    s.note("purge", s.control.delete_records(topic, s.random.randint(2, 15)))
    # The record with the largest timestamp is gone. Kafka still names it, and the consumer then resets to the start.
    with Librdkafka(s, topic, {"auto.offset.reset": "earliest", "isolation.level": "read_uncommitted"}) as reader:
        records = reader.assign({0: s.control.offset(topic, MAX_TIMESTAMP)}).read_to_end()
        s.note("the largest timestamp leads to the newest record", numbered(19) in [each.value for each in records])
    s.note("read", summary(read_all(s, topic, settings={"isolation.level": "read_uncommitted"})))
    offset = s.control.offset(topic, LATEST) - s.draw("records of the transaction that stay", 0, 2)
    tool = admin_client(s)
    deletion = result_of(tool.delete_records([confluent_kafka.TopicPartition(topic, 0, offset)],
                                             request_timeout=DEADLINE, operation_timeout=DEADLINE / 3))
    s.note("deletion into the transaction", getattr(deletion, "low_watermark", deletion))
    writer.write(topic, [(None, b"still open")])
    writer.end(s.draw("commit", True, False))
    writer.begin(topic, [(None, b"later")])
    writer.end(commit=True)
    s.note("read afterwards", values(read_all(s, topic)))
