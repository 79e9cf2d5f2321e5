# SPDX-License-Identifier: Apache-2.0
"""A cluster with traffic and a consumer group that lags, for the tests of metrics, the dashboard and the status page."""

import confluent_kafka

from chronik_process import deadline_for
from cluster_nodes import SteadyCluster

OFFSETS = "[groups]\noffsets_topic_partitions = 3\n"


class ObservedCluster(SteadyCluster):
    def __init__(self, more="", **options):
        super().__init__(more=OFFSETS + more, **options)

    def fill(self, topic, partitions, records):
        """Writes `records` to each partition."""
        producer = confluent_kafka.Producer({"bootstrap.servers": self.addresses, "enable.idempotence": True, "log_level": 0})
        for partition in range(partitions):
            for _ in range(records):
                producer.produce(topic, b"x" * 100, partition=partition)
        assert producer.flush(deadline_for(30)) == 0

    def commit(self, group, topic, offsets):
        consumer = confluent_kafka.Consumer({"bootstrap.servers": self.addresses, "group.id": group, "log_level": 0})
        consumer.committed([confluent_kafka.TopicPartition(topic, 0)], timeout=deadline_for(30))  # finds the coordinator
        consumer.commit(offsets=[confluent_kafka.TopicPartition(topic, p, offset) for p, offset in enumerate(offsets)],
                        asynchronous=False)
        consumer.close()
