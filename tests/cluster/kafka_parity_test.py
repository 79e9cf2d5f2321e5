# SPDX-License-Identifier: Apache-2.0
"""Goal: what Kafka's tools and applications rely on beyond single requests to one node.

Method: requests to a real node, and to each node of a cluster of three.
"""

import contextlib
import struct
import unittest

import confluent_kafka
from chronik_process import Chronikd, deadline_for, wait_until
from cluster_nodes import Cluster, admin, read_all
from differential.wire import Connection

CONFIG = """
[broker]
shards = 2
max_connections = 500
log_cleaner_backoff = "24h"
[security]
sasl_mechanisms = ["SCRAM-SHA-512"]
[transactions]
state_topic_partitions = 1
[groups]
offsets_topic_partitions = 1
initial_rebalance_delay = "0s"
"""
INVALID_CONFIG, INVALID_REQUEST, GROUP_ID_NOT_FOUND, REBOOTSTRAP_REQUIRED = 40, 42, 69, 129
POLICY_VIOLATION, TOPIC_DELETION_DISABLED = 44, 73


def beat(connection, member, **more):
    fields = {"rebalance_timeout_ms": 60000, "subscribed_topic_names": [], "topic_partitions": []} | more
    return connection.ask("ConsumerGroupHeartbeat", 1, group_id="g", member_id=member, **fields)


def create(connection, name, configs):
    topic = {"name": name, "num_partitions": 1, "replication_factor": 1,
             "configs": [{"name": key, "value": value} for key, value in configs.items()]}
    return connection.ask("CreateTopics", 7, topics=[topic])["topics"][0]["error_code"]


class ParityTest(unittest.TestCase):
    def connect(self, node):
        return self.enterContext(contextlib.closing(Connection(node.address, deadline_for(30))))


class OneNode(ParityTest):
    def start(self, more=""):
        self.node = self.enterContext(Chronikd(config=CONFIG + more))
        connection = self.connect(self.node)
        connection.ask("FindCoordinator", 3, key="g")
        wait_until(lambda: connection.ask("OffsetFetch", 7, group_id="g")["error_code"] == 0, 30, "the coordinator")
        return connection

    def test_a_classic_group_is_converted_only_if_its_assignor_and_the_policy_allow_it(self):
        for policy, data, error in [("bidirectional", b"", 0), ("upgrade", b"", 0), ("upgrade", b"tasks", GROUP_ID_NOT_FOUND),
                                    ("downgrade", b"", GROUP_ID_NOT_FOUND), ("disabled", b"", GROUP_ID_NOT_FOUND)]:
            with self.subTest(policy=policy, data=data):
                connection = self.start(f'migration_policy = "{policy}"\n')
                no_topics = struct.pack(">hii", 0, 0, len(data)) + data
                member = connection.ask("JoinGroup", 2, group_id="g", session_timeout_ms=600000, rebalance_timeout_ms=60000,
                                        protocol_type="consumer", protocols=[{"name": "own", "metadata": no_topics}])["member_id"]
                connection.ask("SyncGroup", 1, group_id="g", generation_id=1, member_id=member,
                               assignments=[{"member_id": member, "assignment": no_topics}])
                self.assertEqual(beat(connection, "new")["error_code"], error)

    def test_the_consumer_protocol_can_be_turned_off(self):
        self.assertEqual(beat(self.start("consumer_protocol = false\n"), "new")["error_code"], 35)

    def test_an_administrator_removes_a_member_of_the_consumer_protocol(self):
        connection = self.start()
        beat(connection, "first", instance_id="pod")
        connection.ask("LeaveGroup", 3, group_id="g", members=[{"group_instance_id": "pod"}])
        self.assertEqual(beat(connection, "second", instance_id="pod")["error_code"], 0)

    def test_a_pattern_matches_internal_topics(self):
        self.assertEqual(len(beat(self.start(), "m", subscribed_topic_regex="__cons.*")["assignment"]["topic_partitions"]), 1)

    def test_a_fetch_session_continues_on_other_connections(self):
        session = self.start().ask("Fetch", 12, session_epoch=0, topics=[{"topic": "t", "partitions": [{}]}])["session_id"]
        self.assertGreater(session, 0)
        for epoch in range(1, 5):
            response = self.connect(self.node).ask("Fetch", 12, session_id=session, session_epoch=epoch)
            self.assertEqual((response["error_code"], response["session_id"]), (0, session))

    def test_a_client_that_expects_another_broker_has_to_bootstrap_again(self):
        connection = self.start()
        own = connection.ask("DescribeCluster", 0)["cluster_id"]
        for cluster, node, error in [(own, 1, 0), (None, -1, 0), (own, 2, REBOOTSTRAP_REQUIRED),
                                     ("other", 1, REBOOTSTRAP_REQUIRED), (None, 1, INVALID_REQUEST)]:
            response = connection.ask("ApiVersions", 5, client_software_name="a", client_software_version="1",
                                      cluster_id=cluster, node_id=node)
            self.assertEqual(response["error_code"], error, (cluster, node))

    def test_meaningless_topic_configs_are_refused(self):
        connection = self.start()
        for configs in ({"compression.gzip.level": "0"}, {"min.compaction.lag.ms": "10", "max.compaction.lag.ms": "5"}):
            self.assertEqual(create(connection, "t", configs), INVALID_CONFIG)

    def test_configs_keep_a_topic_from_being_deleted(self):
        connection = self.start()

        def alter(resource_type, resource, name, value):
            change = {"resource_type": resource_type, "resource_name": resource, "configs": [{"name": name, "value": value}]}
            return connection.ask("IncrementalAlterConfigs", 1, resources=[change])["responses"][0]["error_code"]

        def delete(version=5):
            records = connection.ask("DeleteRecords", 2, topics=[{"name": "t", "partitions": [{"offset": 0}]}])
            topic = connection.ask("DeleteTopics", version, topic_names=["t"], timeout_ms=30000)
            return records["topics"][0]["partitions"][0]["error_code"], topic["responses"][0]["error_code"]

        self.assertEqual(create(connection, "t", {"deletion.protection": "TRUE"}), 0)
        self.assertEqual(delete(), (POLICY_VIOLATION, POLICY_VIOLATION))
        self.assertEqual(alter(4, "1", "delete.topic.enable", "false"), INVALID_REQUEST)
        self.assertEqual(alter(4, "", "delete.topic.enable", "false"), 0)
        self.assertEqual(alter(2, "t", "deletion.protection", "false"), 0)
        wait_until(lambda: delete() == (0, TOPIC_DELETION_DISABLED), 30, "only the deletion of the topic is refused")
        self.assertEqual(delete(2), (0, INVALID_REQUEST))
        self.assertEqual(alter(4, "", "delete.topic.enable", "true"), 0)
        self.assertEqual(delete(), (0, 0))

    def test_a_broker_describes_its_settings_and_a_shorter_cleaner_backoff_takes_effect(self):
        connection, broker = self.start(), {"resource_type": 4, "resource_name": "1"}
        shown = {c["name"]: c["value"] for c in connection.ask("DescribeConfigs", 4, resources=[broker])["results"][0]["configs"]}
        self.assertEqual((shown["max.connections"], shown["log.cleaner.backoff.ms"]), ("500", "86400000"))
        self.assertEqual(shown["sasl.enabled.mechanisms"], "SCRAM-SHA-512")
        create(connection, "t", {"cleanup.policy": "compact", "max.compaction.lag.ms": "1"})
        producer = confluent_kafka.Producer({"bootstrap.servers": self.node.address, "log_level": 0})
        for value in (b"superseded", b"newest"):
            producer.produce("t", value, b"key")
            self.assertEqual(producer.flush(deadline_for(30)), 0)

        def records():
            response = connection.ask("Fetch", 12, topics=[{"topic": "t", "partitions": [{"partition_max_bytes": 1000}]}])
            return response["responses"][0]["partitions"][0]["records"]

        self.assertIn(b"superseded", records())
        change = {"configs": [{"name": "log.cleaner.backoff.ms", "value": "100"}]}
        connection.ask("IncrementalAlterConfigs", 1, resources=[broker | change])
        wait_until(lambda: b"superseded" not in records(), 30, "compaction")

    def test_delete_records_takes_the_records_of_an_open_transaction(self):
        connection = self.start()
        producer = open_transaction(self.node.address)
        response = connection.ask("DeleteRecords", 2, topics=[{"name": "t", "partitions": [{"offset": 1}]}], timeout_ms=60000)
        partition = response["topics"][0]["partitions"][0]
        self.assertEqual((partition["error_code"], partition["low_watermark"]), (0, 1))
        producer.produce("t", b"later")
        producer.commit_transaction(deadline_for(30))
        wait_until(lambda: read_all(self.node.address, "t") == [b"later"], 30, "the commit")


def open_transaction(addresses):
    producer = confluent_kafka.Producer({"bootstrap.servers": addresses, "transactional.id": "id", "log_level": 0})
    producer.init_transactions(deadline_for(30))
    producer.begin_transaction()
    producer.produce("t", b"x")
    assert producer.flush(deadline_for(30)) == 0
    return producer


class ThreeNodes(ParityTest):
    def setUp(self):
        self.cluster = self.enterContext(Cluster(more=CONFIG))

    def test_every_replica_describes_an_open_transaction(self):
        self.cluster.create("t", replicas=3)
        producer = open_transaction(self.cluster.addresses)

        def open_at(connection):
            response = connection.ask("DescribeProducers", 0, topics=[{"name": "t", "partition_indexes": [0]}])
            return [one["current_txn_start_offset"] for one in response["topics"][0]["partitions"][0]["active_producers"]]

        connections = [self.connect(node) for node in self.cluster.nodes.values()]
        wait_until(lambda: all(open_at(connection) == [0] for connection in connections), 30, "all replicas")
        producer.abort_transaction(deadline_for(30))

    def test_only_a_stopped_broker_is_unregistered(self):
        first = self.cluster.nodes[1]
        connection = self.connect(first)
        self.assertEqual(connection.ask("UnregisterBroker", 0, broker_id=1)["error_code"], INVALID_REQUEST)
        self.cluster.nodes[3].terminate()

        def is_gone():
            connection.ask("UnregisterBroker", 0, broker_id=3)
            return [member["id"] for member in admin(first, "GET", "/v1/cluster")[1]["members"] if member["registered"]] == [1, 2]

        wait_until(is_gone, 60, "the decommission")


if __name__ == "__main__":
    unittest.main()
