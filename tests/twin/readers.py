# SPDX-License-Identifier: Apache-2.0
"""Consumers of librdkafka and of kafka-python behind one interface. Settings have the names of the Java client."""

import collections
import zlib

import confluent_kafka
import kafka
from control import LATEST
from waiting import DEADLINE, FULL_WAIT_MS, until
from writers import settings_of

Record = collections.namedtuple("Record", "partition offset key value")
OUT_OF_RANGE = "OFFSET_OUT_OF_RANGE"


def digest(values):
    return f"{zlib.crc32(repr(list(values)).encode()):08x}"


def summary(records):
    """The records of one partition in a few words."""
    if not records:
        return "no records"
    return f"{len(records)} records, offsets {records[0].offset} to {records[-1].offset}, digest {digest(records)}"


class Reader:
    """A subclass has `assign`, `poll`, `has_reached`, `pause` and `close`."""

    def __init__(self, stage, topic):
        self.stage, self.topic, self.records, self.errors = stage, topic, [], []

    def read_until(self, condition, what):
        """Returns the new records. An error ends the reading, as it ends most applications."""
        first, errors = len(self.records), len(self.errors)

        def done():
            if not condition():
                self.poll()
            return condition() or len(self.errors) > errors
        until(done, what, 0)
        return self.records[first:]

    def read(self, count, what="records"):
        """Returns at least `count` records."""
        total = len(self.records) + count
        return self.read_until(lambda: len(self.records) >= total, what)

    def read_to_end(self, partitions=(0,)):
        ends = {partition: self.stage.control.offset(self.topic, LATEST, partition) for partition in partitions}
        return self.read_until(lambda: all(self.has_reached(*end) for end in ends.items()), "the end of the log")

    def __enter__(self):
        return self

    def __exit__(self, kind, *_):
        if kind is None:
            self.close()


class Librdkafka(Reader):
    def __init__(self, stage, topic, settings=()):
        super().__init__(stage, topic)
        usual = {"group.id": stage.name("group"), "enable.auto.commit": False, "enable.partition.eof": True,
                 "socket.timeout.ms": FULL_WAIT_MS}
        settings = settings_of(stage) | usual | dict(settings)
        settings["fetch.wait.max.ms"] = settings.pop("fetch.max.wait.ms", 500)
        if settings.get("auto.offset.reset") == "none":
            settings["auto.offset.reset"] = "error"
        self.consumer, self.ends = confluent_kafka.Consumer(settings), {}

    def assign(self, offsets):
        """`offsets`: by partition; None stands for the committed one."""
        self.ends = {}
        self.consumer.assign([
            confluent_kafka.TopicPartition(self.topic, partition, confluent_kafka.OFFSET_STORED if at is None else at)
            for partition, at in offsets.items()])
        return self

    def poll(self, seconds=0.2):
        message = self.consumer.poll(seconds)
        while message is not None:
            if not message.error():
                self.records.append(Record(message.partition(), message.offset(), message.key(), message.value()))
            elif message.error().name() == "_PARTITION_EOF":
                self.ends[message.partition()] = message.offset()
            else:
                self.errors.append(message.error().name().replace("_AUTO_OFFSET_RESET", OUT_OF_RANGE))
            message = self.consumer.poll(0)

    def has_reached(self, partition, offset):
        return self.ends.get(partition, -1) >= offset

    def commit(self, offsets):
        partitions = [confluent_kafka.TopicPartition(self.topic, *each) for each in offsets.items()]

        def attempt():
            try:
                return not any(each.error for each in self.consumer.commit(offsets=partitions, asynchronous=False))
            except confluent_kafka.KafkaException:
                return False
        until(attempt, "a commit")

    def pause(self, partitions, paused=True):
        chosen = [confluent_kafka.TopicPartition(self.topic, partition) for partition in partitions]
        (self.consumer.pause if paused else self.consumer.resume)(chosen)

    def watermarks(self):
        return self.consumer.get_watermark_offsets(confluent_kafka.TopicPartition(self.topic, 0), DEADLINE)

    def committed(self, partitions):
        asked = [confluent_kafka.TopicPartition(self.topic, partition) for partition in partitions]
        return [each.offset for each in self.consumer.committed(asked, DEADLINE)]

    def close(self):
        self.consumer.close()


class KafkaPython(Reader):
    def __init__(self, stage, topic, settings=()):
        super().__init__(stage, topic)
        # Checksums in pure Python are slow, and the digests cover the records.
        usual = {"bootstrap_servers": stage.bootstrap, "group_id": stage.name("group"), "enable_auto_commit": False,
                 "request_timeout_ms": FULL_WAIT_MS + 5000, "check_crcs": False, "max_poll_records": 100_000,
                 "reconnect_backoff_max_ms": 500}
        self.consumer = kafka.KafkaConsumer(**usual | {key.replace(".", "_"): v for key, v in dict(settings).items()})

    def partition(self, index=0):
        return kafka.TopicPartition(self.topic, index)

    def assign(self, offsets):
        self.consumer.assign([self.partition(index) for index in offsets])
        for index, offset in offsets.items():
            if offset is not None:
                self.consumer.seek(self.partition(index), offset)
        return self

    def poll(self, seconds=0.2):
        try:
            for messages in self.consumer.poll(seconds * 1000).values():
                self.records += [Record(each.partition, each.offset, each.key, each.value) for each in messages]
        except kafka.errors.OffsetOutOfRangeError:
            self.errors.append(OUT_OF_RANGE)

    def has_reached(self, partition, offset):
        return (self.consumer.position(self.partition(partition)) or 0) >= offset

    def pause(self, partitions, paused=True):
        (self.consumer.pause if paused else self.consumer.resume)(*map(self.partition, partitions))

    def close(self):
        self.consumer.close()


def draw_reader(stage):
    return {"librdkafka": Librdkafka, "kafka-python": KafkaPython}[stage.draw("consumer", "librdkafka", "kafka-python")]


def reset_group(stage, topic, offset):
    """Sets the group's offset in partition 0, as an operator's tool does."""
    with Librdkafka(stage, topic) as tool:
        tool.commit({0: offset})


def resume_group(stage, topic, kind, settings=()):
    """Returns what a new consumer of the group gets from partition 0. By default a lost place skips to the end."""
    with kind(stage, topic, settings).assign({0: None}) as reader:
        records = reader.read_to_end()
        assert not reader.errors, reader.errors
        return records


def read_all(stage, topic, partitions=1, settings=()):
    """Returns the records by partition and offset."""
    everything = dict.fromkeys(range(partitions), confluent_kafka.OFFSET_BEGINNING)
    with Librdkafka(stage, topic, {"auto.offset.reset": "earliest"} | dict(settings)).assign(everything) as reader:
        records = reader.read_to_end(everything)
        assert not reader.errors, reader.errors
        return sorted(records, key=lambda record: record[:2])
