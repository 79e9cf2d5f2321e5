# SPDX-License-Identifier: Apache-2.0
"""The workloads whose records must each be read once and in order."""

import collections
import contextlib
import time

from confluent_kafka import KafkaException, TopicPartition

import links
from soak.workload import (BY_SIZE, MAX_UNREAD, VALUE_BYTES, OffsetGone, Workload, label_of, new_consumer, new_producer, poll,
                           read_through, retried, value_of)

# Internal topics have no timer to shorten, and are compacted after 1 MiB at the earliest. A group and a transactional id of this
# length write that much in about three minutes.
LONG_NAME = "soak.".ljust(1000, "x")


class Stream(Workload):
    """An idempotent producer and a consumer. `unread` has the labels that each partition must deliver next."""

    PARTITIONS, BATCH, CONFIGS = 1, 8, BY_SIZE

    def __init__(self, cluster):
        super().__init__(cluster)
        self.topic, self.sent = f"soak.{self.name}", 0
        self.unread = [collections.deque() for _ in range(self.PARTITIONS)]
        self.create_topic()
        self.producer, self.consumer = self.open_producer(), self.open_consumer()

    def create_topic(self):
        self.cluster.create_topic(self.topic, self.PARTITIONS, self.CONFIGS)

    def open_producer(self):
        return new_producer(self.cluster.client())

    def open_consumer(self):
        return new_consumer(self.cluster.client(), self.topic, self.PARTITIONS)

    def send(self):
        """Returns the labels of the records, which are acknowledged."""
        labels = range(self.sent, self.sent + self.BATCH * self.PARTITIONS)
        self.sent = labels.stop
        for label in labels:
            self.producer.produce(self.topic, value_of(label), partition=label % self.PARTITIONS, headers={"trace": b"1"})
        self.producer.flush()
        return labels

    def write(self):
        if max(map(len, self.unread)) < MAX_UNREAD:
            for label in self.send():
                self.unread[label % self.PARTITIONS].append(label)

    def read(self):
        for record in poll(self.consumer):
            self.check(record)

    def check(self, record):
        unread = self.unread[record.partition()]
        expected = unread.popleft() if unread else "none"
        assert record.value() == value_of(expected), (
            f"{self.topic}-{record.partition()}@{record.offset()} has record {label_of(record.value())}, expected {expected}")
        self.confirm()

    def outstanding(self):
        return [label for unread in self.unread for label in list(unread)]


class Grouped(Stream):
    """The group's member is replaced regularly. After an assignment, only records beyond the last commit may come again."""

    PARTITIONS = 3

    def __init__(self, cluster):
        self.committed, self.position, self.end = ([0] * self.PARTITIONS for _ in range(3))
        super().__init__(cluster)

    def open_consumer(self):
        settings = {"group.id": LONG_NAME, "auto.offset.reset": "earliest", "session.timeout.ms": 15000}
        consumer = new_consumer(self.cluster.client(), more=settings)
        consumer.subscribe([self.topic], on_assign=self.rewind)
        return consumer

    def rewind(self, *_):
        self.position = list(self.committed)

    def check(self, record):
        partition, offset = record.partition(), record.offset()
        assert offset >= self.position[partition], f"the group went back to {partition}@{offset} from {self.position}"
        self.position[partition] = offset + 1
        if offset >= self.end[partition]:
            self.end[partition] = offset + 1
            super().check(record)

    def read(self):
        super().read()
        if self.position != self.committed:
            offsets = [TopicPartition(self.topic, *each) for each in enumerate(self.position)]
            with contextlib.suppress(KafkaException):  # the coordinator is moving
                for result in self.consumer.commit(offsets=offsets, asynchronous=False):
                    if not result.error:
                        self.committed[result.partition] = result.offset

    def write(self):
        super().write()
        if self.steps % 60 == 0:
            self.consumer.close()
            self.consumer = self.open_consumer()

    def finish(self):
        assert min(self.committed) > max(self.end) / 2, f"the group has committed only {self.committed} of {self.end}"


class Transactional(Stream):
    """Every third transaction aborts. The producer is replaced regularly."""

    PARTITIONS, CONFIGS = 2, BY_SIZE | {"storage.class": "fast"}

    def open_producer(self):
        # The commit reports a failed delivery.
        settings = {"transactional.id": LONG_NAME, "transaction.timeout.ms": 300000, "compression.type": "zstd",
                    "on_delivery": lambda *_: None}
        producer = new_producer(self.cluster.client(), settings)
        retried(producer.init_transactions)
        return producer

    def send(self):
        if self.steps % 40 == 0:
            self.producer = self.open_producer()
        self.producer.begin_transaction()
        labels = super().send()
        try:
            if self.steps % 3:
                retried(self.producer.commit_transaction)
                return labels
        except KafkaException as failure:
            if not failure.args[0].txn_requires_abort():
                raise
            print(f"a commit became an abort: {failure}")
        retried(self.producer.abort_transaction)
        return []


class Tiered(Stream):
    """Also rereads records that have left the disks. A record's label is its offset."""

    RETENTION_SECONDS, REREAD_SECONDS = 75, 50
    CONFIGS = BY_SIZE | {"remote.storage.enable": "true", "local.retention.ms": 5000, "retention.bytes": -1,
                         "retention.ms": RETENTION_SECONDS * 1000}

    def __init__(self, cluster):
        super().__init__(cluster)
        self.recent, self.rereads_from_sink = collections.deque(), 0

    def send(self):
        self.recent.append((time.time(), self.sent))
        while self.recent[0][0] < time.time() - self.REREAD_SECONDS:
            self.recent.popleft()
        return super().send()

    def write(self):
        super().write()
        if self.steps % 20 == 0:
            self.reread(*self.recent[0])

    def reread(self, written, first):
        try:
            records = read_through(new_consumer(self.cluster.client(), self.topic, offset=first), self.sent - 1)
        except OffsetGone:
            if time.time() - written < self.RETENTION_SECONDS:
                raise
            return
        expected = [(label, value_of(label)) for label in range(first, self.sent)]
        assert [(each.offset(), each.value()) for each in records] == expected, f"{self.topic} differs when reread from {first}"
        if self.cluster.upgraded.is_set():
            local = self.cluster.replicas().get((self.topic, 0))
            self.rereads_from_sink += bool(local) and local["local_bytes"] < len(records) * VALUE_BYTES


class Linked(Stream):
    """Writes to the source, and reads the link's copy."""

    def create_topic(self):
        source = self.cluster.source.address
        links.create(source, self.topic, config=self.CONFIGS)
        self.cluster.ctl("link", "create", "soak", "--source", source, "--topics", self.topic, login=False)
        self.cluster.survivor.await_event(lambda: (self.topic, 0) in self.cluster.replicas(), 60, "the link's topic")

    def open_producer(self):
        return new_producer({"bootstrap.servers": self.cluster.source.address})

    def check(self, record):
        super().check(record)
        assert label_of(record.value()) == str(record.offset()), f"the link has moved a record to offset {record.offset()}"


class Throttled(Stream):
    """Writes faster than its quota allows."""

    BATCH = 16

    def open_producer(self):
        self.cluster.ctl("quota", "set", "--client-id", self.name, "producer_byte_rate=8192")
        return new_producer(self.cluster.client(), {"client.id": self.name})
