# SPDX-License-Identifier: Apache-2.0
"""The base of all workloads: a paced loop, with clients that outlast restarts."""

import random
import time

import confluent_kafka
from confluent_kafka import KafkaException, TopicPartition

from chronik_process import deadline_for

PATIENCE = deadline_for(90)
CLIENT = {"log_level": 0, "reconnect.backoff.max.ms": 500, "topic.metadata.refresh.interval.ms": 10000}
VALUE_BYTES = 500
# A writer pauses while so many records of a partition are unread. That is far below the retention by size, so a stalled
# reader loses nothing, and the oracles' memory is bounded.
MAX_UNREAD = 100
BY_SIZE = {"retention.bytes": 256 << 10, "segment.ms": 10000}


def value_of(label):
    """The padding is random, so that compression hides no growth."""
    return f"{label} ".encode() + random.Random(label).randbytes(VALUE_BYTES)


def label_of(value):
    return value.split(b" ")[0].decode(errors="replace")


def check_delivery(error, message):
    assert not error, f"a write to {message.topic()} failed: {error}"


def new_producer(client, more=()):
    return confluent_kafka.Producer({**client, **CLIENT, "enable.idempotence": True, "on_delivery": check_delivery, **dict(more)})


def new_consumer(client, topic=None, partitions=1, offset=0, more=()):
    """With a topic, the consumer assigns itself its partitions. An offset that is gone is an error."""
    consumer = confluent_kafka.Consumer({**client, **CLIENT, "group.id": "soak.unused", "enable.auto.commit": False,
                                         "auto.offset.reset": "error", "isolation.level": "read_committed", "check.crcs": True,
                                         **dict(more)})
    if topic:
        consumer.assign([TopicPartition(topic, partition, offset) for partition in range(partitions)])
    return consumer


class OffsetGone(AssertionError):
    pass


def poll(consumer, seconds=0):
    """Yields the records that have arrived. The client recovers from other errors, or the workload fails as stalled."""
    while (message := consumer.poll(seconds)) is not None:
        seconds = 0
        if not message.error():
            yield message
        elif message.error().name() == "_AUTO_OFFSET_RESET":
            raise OffsetGone(f"records of {message.topic()} are lost: {message.error()}")
        else:
            print(f"a consumer of {message.topic()}: {message.error()}")


def read_through(consumer, last):
    """Returns the records up to the offset `last`, and closes the consumer."""
    records = []
    try:
        while not records or records[-1].offset() < last:
            records += poll(consumer, 1)
    finally:
        consumer.close()
    return records


def retried(call):
    """Repeats a transactional call as librdkafka demands."""
    end = time.monotonic() + PATIENCE
    while True:
        try:
            return call(PATIENCE)
        except KafkaException as failure:
            if not failure.args[0].retriable() or time.monotonic() > end:
                raise
            time.sleep(0.5)


class Workload:
    """A subclass has `write()`. `checked` counts what its oracle has confirmed, and must keep growing."""

    PAUSE = 0.5

    def __init__(self, cluster):
        self.cluster, self.name = cluster, type(self).__name__.lower()
        self.steps, self.checked, self.progressed = 0, 0, time.monotonic()

    def confirm(self):
        self.checked += 1
        self.progressed = time.monotonic()

    def read(self):
        pass

    def outstanding(self):
        """Returns the labels of the records that are written and not confirmed yet."""
        return []

    def finish(self):
        pass

    def run(self, ending):
        while not ending.wait(self.PAUSE):
            self.steps += 1
            self.write()
            self.read()
        while self.outstanding():
            time.sleep(self.PAUSE)
            self.read()
        self.finish()

    def check_progress(self):
        stalled = time.monotonic() - self.progressed > PATIENCE
        assert not stalled, f"{self.name} confirmed nothing for {PATIENCE} s; it waits for {self.outstanding()[:10]}"
