# SPDX-License-Identifier: Apache-2.0
"""Producers of librdkafka."""

import logging

import confluent_kafka
from waiting import DEADLINE, FULL_WAIT_MS, Stalled, until

# librdkafka logs a fatal error at any level, and some stories expect one.
SILENT = logging.getLogger("librdkafka")
SILENT.addHandler(logging.NullHandler())


def settings_of(stage):
    """The settings of every librdkafka client. Its default back-off would stretch each restart by up to 10 s."""
    return {"bootstrap.servers": stage.bootstrap, "log_level": 0, "logger": SILENT, "reconnect.backoff.max.ms": 500}


def numbered(number, size=0):
    return (b"%d" % number).ljust(size, b".")


class Writer:
    """An idempotent producer, unless the settings say otherwise."""

    def __init__(self, stage, settings=()):
        self.producer = confluent_kafka.Producer(settings_of(stage) | {"enable.idempotence": True} | dict(settings))
        self.sent, self.acknowledged, self.errors = 0, [], []

    def delivered(self, error, message):
        if error:
            self.errors.append(error.name())
        else:
            self.acknowledged.append(message.value())

    def send(self, topic, value, key=None, partition=0, **fields):
        self.producer.produce(topic, value, key, partition, on_delivery=self.delivered, **fields)
        self.sent += 1

    def flush(self):
        if self.producer.flush(DEADLINE):
            raise Stalled("the delivery of records")

    def write(self, topic, records, **fields):
        """Delivers pairs of a key and a value."""
        for key, value in records:
            self.send(topic, value, key, **fields)
        self.flush()
        assert not self.errors, self.errors

    def fill(self, topic, partitions, count, size=0):
        """Delivers `count` numbered records to each partition, and returns their values."""
        first = self.sent
        for partition in range(partitions):
            for _ in range(count):
                self.send(topic, numbered(self.sent, size), partition=partition)
        self.write(topic, [])
        return [numbered(number, size) for number in range(first, self.sent)]


class BatchWriter(Writer):
    """Writes the same batches whatever the timing, because segments end at batches. Only a full batch is sent."""

    def __init__(self, stage, count, size):
        super().__init__(stage, {"batch.num.messages": count, "linger.ms": FULL_WAIT_MS - 1000})
        self.count, self.size = count, size

    def batch(self, topic, timestamp):
        for _ in range(self.count):
            self.send(topic, numbered(self.sent, self.size), timestamp=timestamp)

        def done():
            self.producer.poll(0.5)
            return self.errors or len(self.acknowledged) == self.sent
        until(done, "the delivery of a batch", 0)
        assert not self.errors, self.errors


class TransactionalWriter(Writer):
    def __init__(self, stage, name="writer"):
        super().__init__(stage, {"transactional.id": stage.name(name), "transaction.timeout.ms": 900_000})
        self.producer.init_transactions(DEADLINE)

    def begin(self, topic, records, **fields):
        """Leaves the transaction open, with its records in the log."""
        self.producer.begin_transaction()
        self.write(topic, records, **fields)

    def end(self, commit):
        (self.producer.commit_transaction if commit else self.producer.abort_transaction)(DEADLINE)
