# SPDX-License-Identifier: Apache-2.0
"""Goal: a batch that librdkafka sends ahead of a failed one doubles no record, in that partition or in another.

Method: librdkafka counts a failed batch as no longer in flight before it queues it again, and logs in between. The test's log
callback holds that thread there, as a busy machine may. confluent_kafka calls loggers on another thread, so this uses the C API.
"""

import ctypes
import threading
import unittest

from confluent_kafka.admin import AdminClient, NewTopic

from chronik_process import deadline_for, wait_until
from cluster_nodes import Cluster, ClusterTest, admin, read_all

LOG_CALLBACK = ctypes.CFUNCTYPE(None, ctypes.c_void_p, ctypes.c_int, ctypes.c_char_p, ctypes.c_char_p)
COPY_PAYLOAD = 2
NO_BYTES = ctypes.c_size_t(0)


class HeldProducer:
    """An idempotent producer. A thread of it that logs a lost connection for a batch waits for `released`."""

    def __init__(self, addresses):
        self.log, self.released = [], threading.Event()
        self.api = ctypes.CDLL("librdkafka.so.1")
        for function in (self.api.rd_kafka_conf_new, self.api.rd_kafka_new, self.api.rd_kafka_topic_new):
            function.restype = ctypes.POINTER(ctypes.c_byte)
        config = self.api.rd_kafka_conf_new()
        for key, value in {"bootstrap.servers": addresses, "enable.idempotence": "true", "debug": "msg,eos",
                           "request.timeout.ms": "500", "topic.metadata.refresh.interval.ms": "200",
                           "enable.sparse.connections": "false", "reconnect.backoff.max.ms": "100"}.items():
            assert self.api.rd_kafka_conf_set(config, key.encode(), value.encode(), None, NO_BYTES) == 0, key
        self.callback = LOG_CALLBACK(self.on_log)
        self.api.rd_kafka_conf_set_log_cb(config, self.callback)
        self.handle, self.topics = self.api.rd_kafka_new(0, config, None, NO_BYTES), []

    def on_log(self, _handle, _level, _facility, line):
        self.log.append(line.decode())
        if b"encountered error: Local: Broker transport failure" in line:
            self.released.wait()

    def await_log(self, *parts, times=1):
        wait_until(lambda: sum(all(part in line for part in parts) for line in self.log) >= times, 60, parts)

    def produce(self, topic, value):
        self.topics.append(self.api.rd_kafka_topic_new(self.handle, topic.encode(), None))
        size = ctypes.c_size_t(len(value))
        assert self.api.rd_kafka_produce(self.topics[-1], 0, COPY_PAYLOAD, value, size, None, NO_BYTES, None) == 0

    def flush(self):
        assert self.api.rd_kafka_flush(self.handle, int(1000 * deadline_for(60))) == 0

    def close(self):
        self.released.set()
        for topic in self.topics:
            self.api.rd_kafka_topic_destroy(topic)
        self.api.rd_kafka_destroy(self.handle)


class OvertakenBatch(ClusterTest):
    def test_a_stored_batch_of_another_partition_is_not_doubled(self):
        with Cluster() as cluster:
            client = AdminClient({"bootstrap.servers": cluster.addresses, "log_level": 0})
            topics = [NewTopic("overtaken", 1, replica_assignment=[[1, 2, 3]]),
                      NewTopic("unanswered", 1, replica_assignment=[[2, 3, 1]], config={"min.insync.replicas": "3"})]
            for created in client.create_topics(topics, operation_timeout=deadline_for(20)).values():
                created.result()
            producer = HeldProducer(cluster.addresses)
            self.addCleanup(producer.close)
            for leader, topic in enumerate(("overtaken", "unanswered"), 1):
                transfer = (cluster.nodes[leader], "POST", f"/v1/partitions/{topic}/0/transfer", {"to": leader})
                wait_until(lambda transfer=transfer: admin(*transfer)[0] == 200, 60, f"node {leader} leads")
                producer.produce(topic, b"0")
            producer.flush()

            producer.log.clear()
            cluster.nodes[1].freeze()
            producer.produce("unanswered", b"1")  # committed, while its response waits for the third copy
            producer.produce("overtaken", b"1")
            producer.await_log("overtaken", "before producing to new leader")
            cluster.nodes[1].kill()
            producer.await_log("overtaken", "transport failure")
            producer.produce("overtaken", b"2")
            producer.await_log("overtaken", "BaseSeq 2) encountered error", times=2)
            producer.released.set()
            cluster.nodes[1].start(30)
            producer.flush()

            self.assertEqual(read_all(cluster.addresses, "overtaken"), [b"0", b"1", b"2"])
            self.assertEqual(read_all(cluster.addresses, "unanswered"), [b"0", b"1"])
            self.assertEqual([line for line in producer.log if "epoch bump" in line], [])


if __name__ == "__main__":
    unittest.main()
