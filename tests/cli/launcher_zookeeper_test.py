# SPDX-License-Identifier: Apache-2.0
"""Brokers that have only a ZooKeeper in common. CHRONIK_TEST_ZOOKEEPER=HOST:PORT takes a real one instead of the mock."""

import json
import os
import signal
import unittest
import uuid

from chronik_process import free_ports
from launched import READY, WITH_PROGRAMS, Launched, image_scripts, run
from mock_zookeeper import MockZooKeeper


class Meeting(unittest.TestCase):
    def setUp(self) -> None:
        server = os.environ.get("CHRONIK_TEST_ZOOKEEPER") or self.enterContext(MockZooKeeper()).address
        self.connect = f"{server}/{uuid.uuid4()}"

    def broker(self, **settings: str) -> Launched:
        """Each has a host of its own, so that the port between nodes is free."""
        node = Launched(ZOOKEEPER_CONNECT=self.connect, **settings)
        node.host = f"127.{node.port // 256}.{node.port % 256}.1"
        node.env["KAFKA_LISTENERS"] = node.env["KAFKA_ADVERTISED_LISTENERS"] = f"IN://{node.address}"
        return node

    def launch(self, *nodes: Launched) -> None:
        for node in nodes:
            node.launch()
            self.addCleanup(node.__exit__, None, None, None)
        for node in nodes:
            node.await_log(READY, 60)

    def await_one_cluster(self, nodes: list[Launched]) -> None:
        def brokers_of(node: Launched) -> set[str]:
            return {broker["name"] for broker in json.loads(run("kcat", "-LJ", "-m", 60, "-b", node.address).stdout)["brokers"]}

        addresses = {node.address for node in nodes}
        nodes[0].await_event(lambda: all(brokers_of(node) == addresses for node in nodes), 60, "each knows all brokers")

    def test_brokers_form_one_cluster_that_a_late_one_joins_and_that_restarts_without_zookeeper(self) -> None:
        two = {"OFFSETS_TOPIC_REPLICATION_FACTOR": "2", "ZOOKEEPER_CONNECTION_TIMEOUT_MS": "300000"}
        nodes = [self.broker(BROKER_ID="0", **two), self.broker(**two)]
        self.launch(*nodes)
        self.await_one_cluster(nodes)
        nodes.append(self.broker(BROKER_ID="7", **two))
        self.launch(nodes[-1])
        self.await_one_cluster(nodes)
        nodes[1].env["KAFKA_ZOOKEEPER_CONNECT"] = f"127.0.0.1:{free_ports(1)[0]}"
        nodes[1].restart()
        self.await_one_cluster(nodes)

    def test_a_second_broker_does_not_become_a_second_cluster(self) -> None:
        first = self.broker()
        self.launch(first)
        second = self.broker(ZOOKEEPER_CONNECTION_TIMEOUT_MS="1000")
        refused = run(*second.command(), env=second.env)
        self.assertEqual(refused.returncode, 78, refused.stderr)
        self.assertIn("has already started as a cluster of its own", refused.stderr)
        self.assertFalse(second.data_dir.exists())

    def test_a_broker_says_that_it_waits_and_can_be_stopped(self) -> None:
        node = self.broker(DEFAULT_REPLICATION_FACTOR="3", ZOOKEEPER_CONNECTION_TIMEOUT_MS="300000")
        entrypoint = image_scripts(node.root) / "entrypoint"
        node.command, node.env = lambda: [entrypoint], node.env | WITH_PROGRAMS
        node.launch()
        self.addCleanup(node.__exit__, None, None, None)
        node.await_log("looking for other brokers")
        self.assertEqual(node.terminate(), 128 + signal.SIGTERM)


if __name__ == "__main__":
    unittest.main()
