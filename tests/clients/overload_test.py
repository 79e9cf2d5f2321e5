# SPDX-License-Identifier: Apache-2.0
"""Goal: overload slows clients down and loses nothing, and a broker takes what its topics allow.

Method: real clients and raw connections against real brokers with a small memory budget.
"""

import os
import pathlib
import socket
import sys
import unittest

import confluent_kafka
import confluent_kafka.admin

from broker_metrics import total
from chronik_process import Chronikd, deadline_for, wait_until
from cluster_nodes import Cluster, read_all
from secure_nodes import SecureNode, connect

sys.path.insert(0, str(pathlib.Path(__file__).parents[1] / "differential"))

from log_scenarios import BASE_TIME, batch
from wire import Connection

SMALL_BUDGET = '[broker]\nmemory_budget = "64MiB"\n'
PATIENCE = deadline_for(60)


def create(address, topic, config=None):
    admin = confluent_kafka.admin.AdminClient({"bootstrap.servers": address, "log_level": 0})
    new = confluent_kafka.admin.NewTopic(topic, 1, -1, config=config or {})
    admin.create_topics([new], operation_timeout=PATIENCE)[topic].result(PATIENCE)


def produce_request(records, acks):
    return {
        "acks": acks,
        "timeout_ms": 30000,
        "topic_data": [{"name": "t", "partition_data": [{"index": 0, "records": records}]}],
    }


class OneNode(unittest.TestCase):
    def setUp(self):
        self.broker = self.enterContext(Chronikd(config=SMALL_BUDGET))

    def connect(self):
        connection = Connection(self.broker.address, PATIENCE)
        self.addCleanup(connection.close)
        return connection

    def end_offset(self):
        response = self.connect().ask(
            "ListOffsets", 5, replica_id=-1, topics=[{"name": "t", "partitions": [{"partition_index": 0, "timestamp": -1}]}]
        )
        return response["topics"][0]["partitions"][0]["offset"]

    def test_a_producer_without_idempotence_keeps_its_order_with_every_acks_value(self):
        create(self.broker.address, "t")
        sent = []
        for acks in (0, 1, -1):
            producer = confluent_kafka.Producer(
                {
                    "bootstrap.servers": self.broker.address,
                    "acks": acks,
                    "log_level": 0,
                    "request.timeout.ms": int(PATIENCE * 1000),
                    "socket.timeout.ms": min(300000, int(PATIENCE * 1000)),
                }
            )
            for _ in range(100):
                sent.append(len(sent))
                producer.produce("t", (b"%d" % sent[-1]).ljust(500_000), partition=0)
            self.assertEqual(producer.flush(PATIENCE), 0)
            wait_until(lambda: self.end_offset() >= len(sent), 30, "all records are in the log")
        self.assertEqual([int(value) for value in read_all(self.broker.address, "t")], sent)

    def test_a_request_sees_the_effect_of_those_sent_before_it(self):
        connection = self.connect()
        connection.send("CreateTopics", 7, {"topics": [{"name": "t", "num_partitions": 1, "replication_factor": 1}]})
        connection.send("Metadata", 12, {"topics": [{"name": "t"}], "allow_auto_topic_creation": False})
        for acks in (0, 1):
            connection.send("Produce", 9, produce_request(batch(1, 10, BASE_TIME), acks))
        connection.send("ListOffsets", 5, {"topics": [{"name": "t", "partitions": [{"partition_index": 0, "timestamp": -1}]}]})
        connection.receive("CreateTopics", 7)
        self.assertEqual(connection.receive("Metadata", 12)["topics"][0]["error_code"], 0)
        connection.receive("Produce", 9)
        self.assertEqual(connection.receive("ListOffsets", 5)["topics"][0]["partitions"][0]["offset"], 2)

    def test_stalled_consumers_are_evicted_from_memory_and_get_their_records_later(self):
        create(self.broker.address, "t", {"retention.ms": "-1"})
        records = batch(1, 900_000, BASE_TIME)
        for _ in range(2):
            self.connect().ask("Produce", 9, **produce_request(records, 1))
        fetch = {"max_wait_ms": 0, "topics": [{"topic": "t", "partitions": [{"partition": 0, "partition_max_bytes": 2 << 20}]}]}
        stalled = [self.connect() for _ in range(10)]
        for connection in stalled:
            connection.ask("ApiVersions", 0)
            connection.socket.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 65536)
            for _ in range(8):  # more than the sockets' buffers take
                connection.send("Fetch", 11, fetch)
        wait_until(lambda: total([self.broker], "chronik_fetch_responses_evicted_total") > 0, 30, "a response is evicted")
        expected = self.connect().ask("Fetch", 11, **fetch)
        self.assertEqual(len(expected["responses"][0]["partitions"][0]["records"]), 2 * len(records))
        for connection in stalled:
            for _ in range(8):
                self.assertTrue(connection.receive("Fetch", 11) == expected)

    def test_an_idempotent_producer_goes_on_when_its_topic_is_created_again(self):
        create(self.broker.address, "t")
        producer = confluent_kafka.Producer(
            {"bootstrap.servers": self.broker.address, "enable.idempotence": True, "log_level": 0}
        )
        for value in (b"old", b"new"):
            if value == b"new":
                self.connect().ask("DeleteTopics", 5, topic_names=["t"], timeout_ms=30000)
                create(self.broker.address, "t")
            for _ in range(3):
                producer.produce("t", value, partition=0)
                self.assertEqual(producer.flush(PATIENCE), 0)
        self.assertEqual(read_all(self.broker.address, "t"), [b"new"] * 3)


class UnderTls(unittest.TestCase):
    def setUp(self):
        self.broker = self.enterContext(SecureNode(more=SMALL_BUDGET))
        self.certificate = self.broker.authority.issue("client")

    def connect(self):
        connection = connect(self.broker.address_of("SSL"), self.broker.authority, self.certificate)
        self.addCleanup(connection.close)
        return connection

    test_stalled_consumers = OneNode.test_stalled_consumers_are_evicted_from_memory_and_get_their_records_later


class LargeMessages(unittest.TestCase):
    def test_a_message_larger_than_a_frame_reaches_every_replica(self):
        with Cluster() as cluster:
            create(cluster.addresses, "t", {"max.message.bytes": str(50 << 20), "min.insync.replicas": "3"})
            wait_until(lambda: len(cluster.partitions("t", 1)[0].isrs) == 3, 30, "all replicas are in sync")
            producer = confluent_kafka.Producer(
                {
                    "bootstrap.servers": cluster.addresses,
                    "message.max.bytes": 50 << 20,
                    "enable.idempotence": True,
                    "log_level": 0,
                }
            )
            values, errors = [os.urandom(40 << 20), b"small"], []
            for value in values:
                producer.produce("t", value, partition=0, on_delivery=lambda error, _: errors.append(error))
            producer.flush(PATIENCE)
            self.assertEqual(errors, [None, None])
            self.assertTrue(read_all(cluster.addresses, "t") == values)


if __name__ == "__main__":
    unittest.main(verbosity=2)
