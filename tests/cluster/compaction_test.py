# SPDX-License-Identifier: Apache-2.0
"""Goal: a compacted topic ends with exactly the newest record of each key on every replica, also on one that was rebuilt, while
it is written to and nodes die. (B5)

Method: three brokers that compact all the time, a producer of many versions of few keys, kill -9, a disk that is lost; then
each node leads in turn and is read.
"""

import random
import shutil
import threading
import unittest

import confluent_kafka
import confluent_kafka.admin

from chronik_process import wait_until
from cluster_nodes import Cluster, ClusterTest, admin

OPTIONS = ('replication_factor = 3\n[broker]\nlog_cleaner_backoff = "100ms"\n[raft.advanced]\nreplica_lag_max_ms = 2000\n')
CONFIGS = {"cleanup.policy": "compact", "segment.ms": "300", "segment.bytes": "1048576", "min.cleanable.dirty.ratio": "0.01"}
KEYS = 300
OUTSTANDING = 2000  # messages that are not acked yet


class Versions:
    """Writes new versions and tombstones of random keys until it is stopped; knows the newest of each."""

    def __init__(self, addresses, codec):
        self.producer = confluent_kafka.Producer({
            "bootstrap.servers": addresses, "acks": "all", "enable.idempotence": True, "linger.ms": 2, "retry.backoff.ms": 20,
            "message.timeout.ms": 60000, "reconnect.backoff.ms": 20, "reconnect.backoff.max.ms": 100, "log_level": 0,
            "compression.type": codec})
        self.newest, self.written, self.failed = {}, 0, []
        self.stopping = False
        self.thread = threading.Thread(target=self.run, daemon=True)
        self.thread.start()

    def run(self):
        numbers = random.Random(7)
        while not self.stopping:
            key = b"key %d" % numbers.randrange(KEYS)
            value = None if numbers.random() < 0.1 else b"%d " % self.written * numbers.randrange(1, 60)
            self.producer.produce("t", value, key, 0,
                                  on_delivery=lambda error, m, v=value: self.delivered(error, m, v))
            self.written += 1
            while len(self.producer) > OUTSTANDING:
                self.producer.poll(0.01)
            self.producer.poll(0)
        self.producer.flush(60)

    def delivered(self, error, message, value):
        if error:
            self.failed.append(str(error))
        elif self.newest.get(message.key(), (-1,))[0] < message.offset():
            self.newest[message.key()] = (message.offset(), value)

    def stop(self):
        self.stopping = True
        self.thread.join()


def read_keyed(address):
    """Every record of the partition: key, offset, value."""
    consumer = confluent_kafka.Consumer({"bootstrap.servers": address, "group.id": "unused", "enable.auto.commit": False,
                                         "enable.partition.eof": True, "log_level": 0})
    consumer.assign([confluent_kafka.TopicPartition("t", 0, confluent_kafka.OFFSET_BEGINNING)])
    records = []
    while True:
        message = consumer.poll(30)
        assert message is not None, "silence"
        if message.error():
            assert message.error().code() == confluent_kafka.KafkaError._PARTITION_EOF, message.error()
            consumer.close()
            return records
        records.append((message.key(), message.offset(), message.value()))


class Compaction(ClusterTest):
    def test_every_replica_ends_with_exactly_the_newest_of_each_key(self):
        with Cluster(more=OPTIONS) as cluster:
            client = confluent_kafka.admin.AdminClient({"bootstrap.servers": cluster.addresses, "log_level": 0})
            client.create_topics([confluent_kafka.admin.NewTopic("t", 1, 3, config=CONFIGS)],
                                 operation_timeout=20)["t"].result(30)
            writer = Versions(cluster.addresses, "lz4")
            wait_until(lambda: writer.written > 5000 and len(writer.newest) == KEYS, 60, "messages flow")
            for lost_disk in (False, True):
                node = wait_until(lambda: self.settled(cluster.leaders("t", 1)), 20, "a leader")[0]
                cluster.nodes[node].kill()
                before = writer.written
                wait_until(lambda b=before: writer.written > b + 3000, 60, f"messages flow without node {node}")
                self.await_in_sync(cluster, "t", node % 3 + 1, [n for n in cluster.nodes if n != node])
                if lost_disk:
                    shutil.rmtree(cluster.nodes[node].root / "data")
                cluster.nodes[node].start(30)
                self.await_in_sync(cluster, "t", node, [1, 2, 3])
                cluster.await_formed()
            writer.stop()
            self.assertEqual(writer.failed, [])
            expected = sorted((key, offset, value) for key, (offset, value) in writer.newest.items())
            for node in cluster.nodes:
                wait_until(lambda to=node: admin(cluster.nodes[to], "POST", "/v1/partitions/t/0/transfer", {"to": to})[0] == 200,
                           30, f"node {node} leads")
                found = []

                def compacted(at=node):
                    found[:] = read_keyed(cluster.nodes[at].address)
                    return len(found) <= KEYS
                wait_until(compacted, 60, f"node {node} has compacted everything")
                self.assertEqual(sorted(found), expected, f"on node {node}")
            print(f"{writer.written} records of {KEYS} keys")


if __name__ == "__main__":
    unittest.main(verbosity=2)
