# SPDX-License-Identifier: Apache-2.0
"""Goal: the metrics and the status page that an outage is diagnosed with are true on every node."""

import concurrent.futures
import contextlib
import json
import struct
import unittest

from broker_metrics import scrape, total
from chronik_process import deadline_for, wait_until
from cli.ctl_test import ctl as run_ctl
from cluster.observed_cluster import ObservedCluster
from cluster_nodes import await_healthy, ctl, read_all, request
from confluent_kafka import Consumer, TopicPartition
from confluent_kafka.admin import AdminClient


class Outage(unittest.TestCase):
    def await_total(self, nodes, name, value, **labels):
        wait_until(lambda: total(nodes, name, **labels) == value, 30, f"{name} {labels} is {value}")

    def test_commands_follow_a_failover(self):
        with ObservedCluster() as cluster, concurrent.futures.ThreadPoolExecutor(4) as pool:
            cluster.create("t", 3)
            cluster.commit("g", "t", [0, 0, 0])
            await_healthy(cluster.nodes.values())
            coordinator = json.loads(ctl(cluster.nodes[1], "--format", "json", "group", "describe", "g").stdout)["coordinator"]
            survivor = cluster.nodes[coordinator % 3 + 1]
            cluster.nodes[coordinator].kill()
            commands = ["group describe g", "group list", "group reset-offsets g --to latest --execute",
                        "topic delete-records t --before end"]
            for done in pool.map(lambda command: ctl(survivor, *command.split()), commands):
                self.assertEqual(done.returncode, 0, done)

    def test_every_node_tells_what_a_group_has_skipped_on_any_leader(self):
        with ObservedCluster() as cluster:
            cluster.create("t", 3, replicas=1)
            cluster.fill("t", 3, 10)
            cluster.commit("g", "t", [1, 2, 3])
            self.assertEqual(ctl(cluster.nodes[1], "topic", "delete-records", "t", "--before", 8, "--execute").returncode, 0)
            consumer = Consumer({"bootstrap.servers": cluster.addresses, "group.id": "g", "auto.offset.reset": "earliest",
                                 "log_level": 0})
            with contextlib.closing(consumer):
                consumer.assign([TopicPartition("t", partition) for partition in range(3)])
                self.assertEqual(len(consumer.consume(6, deadline_for(30))), 6)

            def described(node):
                group = json.loads(ctl(node, "--format", "json", "group", "describe", "g").stdout)
                return [row["committed_offset"] for row in group["partitions"]], group["missed_records"]
            for node in cluster.nodes.values():
                wait_until(lambda node=node: described(node) == ([10, 10, 10], {"t": 18}), 30, "the count is kept")

    def test_traffic_lag_and_errors(self):
        with ObservedCluster() as cluster:
            nodes = list(cluster.nodes.values())
            cluster.create("t", 3, replicas=1)  # the coordinator has to ask the other nodes for two high watermarks
            cluster.fill("t", 3, 10)
            cluster.commit("<g>", "t", [1, 2, 99])
            self.assertEqual(total(nodes, "chronik_topic_produced_records_total", topic="t"), 30)
            for partition in range(3):
                read_all(cluster.addresses, "t", partition)
            produced = total(nodes, "chronik_topic_produced_bytes_total", topic="t")
            self.assertGreater(produced, 3000)
            self.assertEqual(total(nodes, "chronik_topic_fetched_bytes_total", topic="t"), produced)
            self.assertGreater(total(nodes, "chronik_request_seconds_count", api="Produce"), 0)
            self.assertEqual(total(nodes, "chronik_raft_election_count", topic="t", partition="2"), 1)
            self.await_total(nodes, "chronik_consumer_group_lag", 17, group="<g>", topic="t")
            for node in nodes:
                wait_until(lambda node=node: "t</a></td><td>17</td>" in node.http("/")[1], 30, "the page shows the lag")
                self.assertIn('groups/%3Cg%3E">&#60;g&#62;</a></td>', node.http("/")[1])
            self.assertEqual([nodes[0].http(path)[0] for path in ("/topics/t", "/topics/none", "/none")], [200, 404, 404])

            two_partitions = struct.pack(">iih4siiqiq", -1, 1, 4, b"none", 2, 0, -1, 1, -1)
            request(nodes[0], 2, 1, two_partitions)
            errors = total(nodes, "chronik_request_errors_total", api="ListOffsets", error="UNKNOWN_TOPIC_OR_PARTITION")
            self.assertEqual(errors, 1)

    def test_a_deleted_topic_leaves_no_series(self):
        with ObservedCluster() as cluster:
            nodes = list(cluster.nodes.values())
            cluster.create("t", 3)
            cluster.fill("t", 3, 1)
            self.assertGreaterEqual(total(nodes, "chronik_raft_election_count", topic="t"), 3)
            client = AdminClient({"bootstrap.servers": nodes[0].address})
            client.delete_topics(["t"], operation_timeout=60)["t"].result()
            wait_until(lambda: not any('topic="t"' in node.http("/metrics")[1] for node in nodes), 60, "its series are gone")
            self.assertEqual(total(nodes, "chronik_raft_election_count"), 0, "rate() would show its elections again")

    def test_nodes_go_down_one_after_the_other(self):
        with ObservedCluster() as cluster:
            cluster.create("t", 4)
            watched = [cluster.nodes[1]]
            self.await_total(watched, "chronik_cluster_partitions", 4)
            self.await_total(watched, "chronik_cluster_healthy", 1)
            found = scrape(watched[0])
            self.assertGreaterEqual(found["chronik_disk_total_bytes"][0][1], found["chronik_disk_available_bytes"][0][1])
            cluster.nodes[3].kill()
            self.await_total(watched, "chronik_cluster_live_brokers", 2)
            self.await_total(watched, "chronik_cluster_under_replicated_partitions", 4)
            self.assertEqual(total(watched, "chronik_cluster_health_reasons", kind="dead_broker"), 1)
            cluster.nodes[2].kill()
            self.await_total(watched, "chronik_cluster_offline_partitions", 4)
            self.await_total(watched, "chronik_cluster_metadata_has_leader", 0)
            self.assertIn("no_metadata_leader", watched[0].http("/")[1])

    def test_groups_whose_coordinators_are_down_are_not_called_absent(self):
        with ObservedCluster() as cluster:
            cluster.create("t")
            cluster.commit("g", "t", [0])
            node = cluster.nodes[1]
            cluster.nodes[2].kill()
            cluster.nodes[3].kill()
            wait_until(lambda: "the list is partial" in ctl(node, "group", "list").stderr, 30, "the command says so")
            wait_until(lambda: "some are missing" in node.http("/")[1], 30, "the page says so")
            outcome = run_ctl("--data-dir", node.data_dir, "--timeout", 5, "group", "describe", "other")
            self.assertIn("a coordinator is down", outcome.err)


if __name__ == "__main__":
    unittest.main(verbosity=2)
