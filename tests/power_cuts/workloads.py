# SPDX-License-Identifier: Apache-2.0
"""Clients that remember what was acknowledged, and compare it with what the brokers serve.

A client repeats a request that a power cut has interrupted until it has its answer. So nothing is in doubt, and the
comparisons are exact.
"""

import itertools
import random
import threading
import zlib

import confluent_kafka
import confluent_kafka.admin
from chronik_process import deadline_for, wait_until

DEADLINE = deadline_for(30)
CLIENT = {"log_level": 0, "reconnect.backoff.ms": 20, "reconnect.backoff.max.ms": 100, "enable.sparse.connections": False,
          "retry.backoff.ms": 20, "topic.metadata.refresh.fast.interval.ms": 20}
SMALL_SEGMENTS = {"segment.bytes": 1 << 20}
BULK_BYTES = 300_000  # log_wal writes so large an append to its segment, and not to the journal


def label_of(value):
    """Stands for a value in memory and in messages: its number and its checksum."""
    return value and f"{int(value.split(b' ', 1)[0])}/{zlib.crc32(value):08x}"


def differences(what, acknowledged, found):
    """Yields the first place at which two lists differ, if there is one."""
    for place, (wanted, seen) in enumerate(itertools.zip_longest(acknowledged, found, fillvalue="nothing")):
        if wanted != seen:
            yield f"{what}: {len(found)} found, {len(acknowledged)} acknowledged; place {place} has {seen} instead of {wanted}"
            return


class Workload:
    """Owns the topic of its name. A subclass has `step`, which makes a few requests, and `problems`, which yields texts."""

    PARTITIONS = 1
    TOPIC_CONFIG = SMALL_SEGMENTS

    def __init__(self, addresses, seed):
        self.topic = type(self).__name__.lower()
        self.client_config = CLIENT | {"bootstrap.servers": addresses}
        self.random = random.Random(seed)
        self.numbers = itertools.count()
        self.steps = 0
        self.pausing, self.thread, self.failure = threading.Event(), None, None
        admin = confluent_kafka.admin.AdminClient(self.client_config)
        topic = confluent_kafka.admin.NewTopic(self.topic, self.PARTITIONS, -1, config=self.TOPIC_CONFIG)
        admin.create_topics([topic], operation_timeout=DEADLINE)[self.topic].result(DEADLINE)

    def set_config(self, name, value):
        kafka = confluent_kafka.admin
        admin = kafka.AdminClient(self.client_config)
        resource = kafka.ConfigResource("topic", self.topic, self.TOPIC_CONFIG | {name: value})
        admin.alter_configs([resource])[resource].result(DEADLINE)

    def resume(self):
        self.pausing.clear()
        self.thread = threading.Thread(target=self.run, daemon=True)  # a test that fails does not wait for it
        self.thread.start()

    def run(self):
        try:
            while not self.pausing.wait(self.random.uniform(0, 0.005)):
                self.step()
                self.steps += 1
        except Exception as failure:
            self.failure = failure

    def raise_failure(self):
        if self.failure:
            raise AssertionError(f"the client of {self.topic} has failed") from self.failure

    def await_steps(self, count):
        goal = self.steps + count
        wait_until(lambda: self.steps >= goal or self.failure, 30, f"the client of {self.topic} gets answers")
        self.raise_failure()

    def pause(self):
        """Lets it finish its step, and begin no other."""
        self.pausing.set()

    def await_paused(self):
        wait_until(lambda: not self.thread.is_alive(), 30, f"the client of {self.topic} has its last answer")
        self.raise_failure()

    def new_consumer(self, group):
        return confluent_kafka.Consumer(self.client_config | {
            "group.id": group, "enable.auto.commit": False, "enable.partition.eof": True, "auto.offset.reset": "error",
            "isolation.level": "read_committed", "check.crcs": True, "fetch.wait.max.ms": 10})


class Producing(Workload):
    def __init__(self, addresses, seed, more=()):
        super().__init__(addresses, seed)
        self.producer = confluent_kafka.Producer(self.client_config | {"enable.idempotence": True, "linger.ms": 1, **dict(more)})
        self.acknowledged = [[] for _ in range(self.PARTITIONS)]  # of (key, label)

    def new_value(self, size):
        return b"%d " % next(self.numbers) + self.random.randbytes(size)

    def write(self, records):
        """Takes (partition, key, value), and returns the messages once all are acknowledged."""
        reports = []
        for partition, key, value in records:
            self.producer.produce(self.topic, value, key, partition, on_delivery=lambda *report: reports.append(report))
        assert self.producer.flush(DEADLINE) == 0, "records got no answer"
        errors = [error for error, _ in reports if error]
        assert not errors, errors
        return [message for _, message in reports]

    def remember(self, messages):
        for message in messages:
            self.acknowledged[message.partition()].append((message.key(), label_of(message.value())))

    def read(self, partition):
        consumer = self.new_consumer("unused")
        consumer.assign([confluent_kafka.TopicPartition(self.topic, partition, 0)])
        records = []
        while (message := consumer.poll(DEADLINE)) is not None and not message.error():
            records.append((message.key(), label_of(message.value())))
        consumer.close()
        assert message is not None, f"{self.topic}-{partition} is not served"
        assert message.error().code() == confluent_kafka.KafkaError._PARTITION_EOF, message.error()
        return records

    def problems(self):
        for partition, acknowledged in enumerate(self.acknowledged):
            yield from differences(f"{self.topic}-{partition}", acknowledged, self.read(partition))


class Records(Producing):
    """Small records, and now and then a large one."""

    PARTITIONS = 3

    def step(self):
        sizes = [BULK_BYTES] if self.random.random() < 0.05 else self.random.choices(range(2000), k=self.random.randint(1, 10))
        self.remember(self.write([(self.random.randrange(self.PARTITIONS), None, self.new_value(size)) for size in sizes]))


class Tiered(Records):
    """Its records leave the brokers' disks as soon as they are archived, so the sink has the only copy."""

    PARTITIONS = 1
    TOPIC_CONFIG = SMALL_SEGMENTS | {"remote.storage.enable": "true", "local.retention.bytes": 1}


class Compacted(Producing):
    """Versions and tombstones of few keys."""

    KEYS = 200
    TOPIC_CONFIG = SMALL_SEGMENTS | {"cleanup.policy": "compact", "segment.ms": 200, "min.cleanable.dirty.ratio": 0.01,
                                     "delete.retention.ms": 500}

    def step(self):
        keys = self.random.choices(range(self.KEYS), k=10)
        values = [None if self.random.random() < 0.1 else self.new_value(200) for _ in keys]
        self.remember(self.write([(0, b"%d" % key, value) for key, value in zip(keys, values, strict=True)]))

    def removed(self):
        """How many records compaction has removed."""
        return len(self.acknowledged[0]) - len(self.read(0))

    def problems(self):
        def newest(records):
            return sorted((key, label) for key, label in dict(records).items() if label)
        found = self.read(0)
        yield from differences(f"{self.topic}, newest values", newest(self.acknowledged[0]), newest(found))
        rest = iter(self.acknowledged[0])
        if stray := next((record for record in found if record not in rest), None):
            yield f"{self.topic}: {stray} is out of order, there twice, or was never written"


class Transactions(Producing):
    """Each spans all partitions, and a third of them are aborted."""

    PARTITIONS = 3

    def __init__(self, addresses, seed):
        super().__init__(addresses, seed, {"transactional.id": "writer", "transaction.timeout.ms": 600_000})
        self.producer.init_transactions(DEADLINE)

    def step(self):
        self.producer.begin_transaction()
        messages = self.write([(partition, None, self.new_value(100)) for partition in [*range(self.PARTITIONS)] * 2])
        if self.random.random() < 1 / 3:
            self.producer.abort_transaction(DEADLINE)
        else:
            self.producer.commit_transaction(DEADLINE)
            self.remember(messages)


class Offsets(Workload):
    """Commits for the partitions in turn, so that the commit that is repeated after a cut hides the loss of no other."""

    PARTITIONS = 8

    def __init__(self, addresses, seed):
        super().__init__(addresses, seed)
        self.consumer = self.new_consumer("readers")
        self.acknowledged = [confluent_kafka.OFFSET_INVALID] * self.PARTITIONS

    def step(self):
        offset = next(self.numbers)
        position = confluent_kafka.TopicPartition(self.topic, offset % self.PARTITIONS, offset)
        wait_until(lambda: self.try_to_commit(position), 30, "a commit succeeds")
        self.acknowledged[position.partition] = offset

    def try_to_commit(self, position):
        try:
            return not self.consumer.commit(offsets=[position], asynchronous=False)[0].error
        except confluent_kafka.KafkaException:
            return False

    def problems(self):
        partitions = [confluent_kafka.TopicPartition(self.topic, partition) for partition in range(self.PARTITIONS)]
        found = [position.offset for position in self.consumer.committed(partitions, DEADLINE)]
        yield from differences(self.topic, self.acknowledged, found)
