# SPDX-License-Identifier: Apache-2.0
"""Goal: a topic that asks for two replicas tolerates a stopped node.

Method: each way to ask for a replication factor, on clusters of real nodes.
"""

import contextlib
import unittest

import confluent_kafka

from chronik_process import deadline_for, wait_until
from cluster_nodes import Cluster, ClusterTest, SteadyCluster, await_healthy, ctl
from differential.wire import Connection
from single_requests import create, new_topic

PARTITIONS = 6


class TwoReplicasTest(ClusterTest):
    def start(self, size: int, more: str = "") -> None:
        self.cluster: Cluster = self.enterContext(SteadyCluster(size, more))
        await_healthy(self.cluster.nodes.values())
        self.node = self.cluster.nodes[1]
        self.client = self.enterContext(contextlib.closing(Connection(self.node.address, deadline_for(90))))

    def create(self, topic: dict, **request: bool) -> int:
        """The replication factor of the response."""
        response = create(self.client, topic, **request)[0]
        self.assertEqual(response["error_code"], 0, response["error_message"])
        return response["replication_factor"]

    def await_three_replicas(self, name: str, partitions: int = 1) -> None:
        """An unknown topic is created automatically."""
        def factors() -> list[int]:
            topic = self.client.ask("Metadata", 12, topics=[{"name": name}], allow_auto_topic_creation=True)["topics"][0]
            return [len(partition["replica_nodes"]) for partition in topic["partitions"]]
        wait_until(lambda: factors() == [3] * partitions, 60, f"each partition of '{name}' has three replicas")


class Raised(TwoReplicasTest):
    def test_every_partition_takes_writes_while_a_node_is_stopped(self) -> None:
        self.start(3)
        self.assertEqual(self.create(new_topic("before", {"min.insync.replicas": "2"}, PARTITIONS, replicas=2)), 3)
        self.await_in_sync(self.cluster, "before", 1, [1, 2, 3])
        await_healthy(self.cluster.nodes.values())
        self.cluster.nodes[3].terminate()
        wait_until(lambda: len(self.client.ask("Metadata", 12, topics=[])["brokers"]) == 2, 60, "node 3 is gone")
        self.assertEqual(self.create(new_topic("meanwhile", replicas=2), validate_only=True), 3)

        producer = confluent_kafka.Producer({"bootstrap.servers": self.node.address, "enable.idempotence": True, "log_level": 0})
        outcomes = {}
        for partition in range(PARTITIONS):
            producer.produce("before", b"record", partition=partition,
                             on_delivery=lambda error, message: outcomes.update({message.partition(): error}))
        producer.flush(deadline_for(120))
        self.assertEqual(outcomes, dict.fromkeys(range(PARTITIONS)))

    def test_each_way_to_ask_for_two_gives_three(self) -> None:
        self.start(3, "replication_factor = 2\n")
        self.assertEqual(self.create(new_topic("default", replicas=-1)), 3)
        self.await_three_replicas("automatic")
        self.run_ctl(self.node, "topic", "add-partitions", "default", "--partitions", 2)
        self.await_three_replicas("default", partitions=2)

        self.assertEqual(self.create(new_topic("single", replicas=1)), 1)
        for _ in range(2):
            said = self.run_ctl(self.node, "topic", "add-replicas", "single", "--replication-factor", 2, "--wait")
            self.assertEqual(said, "the replication factor of topic single is 3\n")
            self.await_three_replicas("single")
        self.assertIn("has 3 replicas", ctl(self.node, "topic", "add-replicas", "single", "--replication-factor", 1).stderr)

        self.assertIn("with 3 replicas", self.run_ctl(self.node, "topic", "create", "typed", "--replication-factor", 2))

        named = new_topic("named", partitions=-1, replicas=-1) | {"assignments": [{"partition_index": 0, "broker_ids": [1, 2]}]}
        self.assertEqual(self.create(named), 2)

        file = self.cluster.root / "topics.toml"
        file.write_text('[[topics]]\nname = "declared"\nreplication_factor = 2\n')
        self.assertIn("replication_factor 2 (the cluster gives it 3)", self.run_ctl(self.node, "apply", file, "--execute"))
        self.await_three_replicas("declared")
        self.assertNotIn("partitions move", self.run_ctl(self.node, "apply", file))


class NotRaised(TwoReplicasTest):
    def test_if_that_is_turned_off(self) -> None:
        self.start(3, "raise_two_replicas = false\n")
        self.assertEqual(self.create(new_topic("t", replicas=2)), 2)

    def test_on_two_nodes(self) -> None:
        self.start(2)
        self.assertEqual(self.create(new_topic("t", replicas=2)), 2)


if __name__ == "__main__":
    unittest.main(verbosity=2)
