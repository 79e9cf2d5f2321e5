# SPDX-License-Identifier: Apache-2.0
"""The workload of a compacted topic, which is compared with a model of its last values."""

from confluent_kafka import OFFSET_BEGINNING

from soak.workload import Workload, check_delivery, new_consumer, new_producer, read_through, value_of

TOPIC, KEYS = "soak.compacted", 40
QUICK_COMPACTION = {"segment.ms": 5000, "max.compaction.lag.ms": 5000, "delete.retention.ms": 30000}


class Compacted(Workload):
    """Cold keys must outlive every pass. Brief keys are never used again, so tombstones that stay show as growth."""

    def __init__(self, cluster):
        super().__init__(cluster)
        cluster.create_topic(TOPIC, 1, QUICK_COMPACTION | {"cleanup.policy": "compact", "storage.class": "fast"})
        self.producer, self.model, self.last = new_producer(cluster.client(), {"on_delivery": self.delivered}), {}, 0
        for number in range(KEYS):
            self.put(f"cold-{number}", value_of(number))

    def delivered(self, error, record):
        check_delivery(error, record)
        self.last = record.offset()

    def put(self, key, value):
        self.producer.produce(TOPIC, value, key)
        self.model[key] = value
        if value is None:
            del self.model[key]

    def write(self):
        self.put(f"brief-{self.steps - KEYS}", None)
        self.put(f"hot-{self.steps % KEYS}", value_of(self.steps) if self.steps % 7 else None)
        self.put(f"brief-{self.steps}", value_of(self.steps))
        self.producer.flush()
        if self.steps % 20 == 0:
            self.compare()

    def compare(self):
        records = read_through(new_consumer(self.cluster.client(), TOPIC, offset=OFFSET_BEGINNING), self.last)
        found = {record.key().decode(): record.value() for record in records}
        wrong = sorted(key for key in found | self.model if found.get(key) != self.model.get(key))
        assert not wrong, f"{TOPIC} has wrong last values of {wrong}"
        self.confirm()

    def finish(self):
        self.compare()
