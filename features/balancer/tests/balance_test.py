# SPDX-License-Identifier: Apache-2.0
"""Goal: a cluster places leaders and replicas by itself while messages flow, and does what its operator says. (S20)

Method: real clusters, chronikctl and idempotent producers. The benchmark keeps the balancer's default delay.
"""

import collections
import json
import time
import unittest

import confluent_kafka
import confluent_kafka.admin
import timing
from chronik_process import deadline_for, wait_until
from cluster_nodes import ClusterTest, SteadyCluster, Writer, admin, await_healthy, ctl, read_all


class BalancedCluster(SteadyCluster):
    BALANCER_MODE = "full"

    def make_node(self, number, client, config):
        node = super().make_node(number, client, config)
        if not timing.BENCHMARK:
            node.env["CHRONIK_BALANCER_DELAY"] = "500ms"
        return node


def balance(node):
    return admin(node, "GET", "/v1/balance")[1]


def counts(node, field):
    return [row[field] for row in balance(node)["nodes"]]


def partitions(node, topic):
    return admin(node, "GET", f"/v1/partitions?topic={topic}")[1]["partitions"]


def await_even(node, replicas, leaders):
    def is_even():
        report = balance(node)
        rows = [(row["replicas"], row["leaders"]) for row in report["nodes"]]
        return report["state"] == "balanced" and rows == [(replicas, leaders)] * len(rows)
    node.await_event(is_even, 60, f"each node has {replicas} replicas and leads {leaders}")


class Leaders(ClusterTest):
    def test_six_busy_partitions_of_one_node_end_as_two_on_each(self):
        with BalancedCluster(more='[balancer]\ntraffic_window = "2s"\ntraffic_floor = "1KiB"\n') as cluster:
            node = cluster.nodes[1]
            cluster.create("t", 18)
            await_even(node, 18, 6)
            busy = [row["partition"] for row in partitions(node, "t") if row["leader"] == 1]
            producer = confluent_kafka.Producer({"bootstrap.servers": cluster.addresses, "log_level": 0})

            def is_spread():
                for partition in busy:
                    producer.produce("t", b"x" * 10_000, partition=partition)
                producer.flush()
                leaders = [row["leader"] or 0 for row in partitions(node, "t") if row["partition"] in busy]
                return sorted(leaders) == [1, 1, 2, 2, 3, 3]
            node.await_event(is_spread, 60, "each node leads two busy partitions")
            await_even(node, 18, 6)

    def test_leadership_returns_after_a_rolling_restart(self):
        with BalancedCluster() as cluster:
            cluster.create("t", 12)
            writer = Writer(cluster.addresses, "t")
            for node in cluster.nodes.values():
                self.assertEqual(node.terminate(), 0)
                node.start()
                await_healthy(cluster.nodes.values())
            in_sync = time.monotonic()
            await_even(cluster.nodes[1], 12, 4)
            timing.report("leaders are even after a rolling restart", time.monotonic() - in_sync, target=15)
            self.check_written(cluster.addresses, [writer])

    def test_a_transfer_stays_and_maintenance_outlives_a_restart(self):
        with BalancedCluster() as cluster:
            one, two = cluster.nodes[1], cluster.nodes[2]
            cluster.create("t", 6)
            await_even(one, 6, 2)
            kept = next(p["partition"] for p in partitions(one, "t") if p["replicas"][0] == 1)
            wait_until(lambda: ctl(one, "partitions", "transfer", "--topic", "t", "--partition", kept, "--to", 3).returncode == 0,
                       30, "node 3 takes over")
            self.run_ctl(one, "cluster", "maintenance", "begin", 2, "--wait")
            refused = ctl(one, "partitions", "transfer", "--topic", "t", "--partition", 0, "--to", 2)
            self.assertIn("in maintenance", refused.stderr)
            wait_until(lambda: admin(one, "GET", "/v1/cluster")[1]["metadata"]["leader"] in (1, 3), 30, "node 2 leads nothing")
            two.restart()
            await_healthy(cluster.nodes.values())
            self.await_warning(two, "maintenance  node 2")
            self.assertEqual(counts(one, "leaders")[1], 0)
            self.run_ctl(one, "cluster", "maintenance", "end", 2)
            wait_until(lambda: counts(one, "leaders") == [1, 2, 3], 60, "all but the transferred partition have returned")


class Replicas(ClusterTest):
    def test_three_nodes_become_four_although_the_metadata_leader_is_killed(self):
        with BalancedCluster(more="[balancer]\nmax_moves = 2\n") as cluster:
            cluster.create("t", 16)
            writers = [Writer(cluster.addresses, "t", partition, 200) for partition in (0, 5, 10, 15)]
            wait_until(lambda: all(len(writer.acked) > 50 for writer in writers), 30, "messages flow")
            fourth = cluster.nodes[cluster.add_node()]
            began = time.monotonic()
            fourth.start()
            wait_until(lambda: counts(fourth, "replicas")[3] > 0, 60, "the first move")
            timing.report("the balancer starts after a node has joined", time.monotonic() - began, target=15)
            wait_until(lambda: counts(fourth, "replicas")[3] >= 6, 60, "half of the moves")
            leader = wait_until(lambda: admin(fourth, "GET", "/v1/cluster")[1]["metadata"]["leader"], 30, "a leader")
            cluster.nodes[leader].restart()
            await_even(fourth, 12, 4)
            self.check_written(cluster.addresses, writers)
            timing.report("longest gap while three nodes become four", max(w.longest_gap(began) for w in writers), target=0.5)

    def test_an_operators_moves_stay_and_a_pause_holds_the_rest(self):
        with BalancedCluster() as cluster:
            one = cluster.nodes[1]
            cluster.create("t", 6, replicas=1)
            self.run_ctl(one, "partitions", "move", "--topic", "t", "--replicas", 1, "--wait")
            wait_until(lambda: balance(one)["state"] == "blocked", 30, "the balancer gives up")
            self.assertIn("pinned: an operator", self.run_ctl(one, "balance", "explain", "t", 0))
            self.assertEqual(ctl(one, "balance", "explain", "t", 6).returncode, 4)
            self.run_ctl(one, "balance", "pause")
            self.run_ctl(one, "balance", "unpin", "--topic", "t")

            # The balancer leaves out nodes and partitions that have not settled yet, which "blocked" does not imply.
            def plan_with_moves():
                plan = json.loads(self.run_ctl(one, "--format", "json", "balance", "plan"))
                return plan if len(plan["planned"]) >= 4 else None
            plan = wait_until(plan_with_moves, 30, "the balancer has a plan")
            self.assertEqual(plan["state"], "paused")
            self.assertEqual(collections.Counter(move["to"][0] for move in plan["planned"]), {2: 2, 3: 2})
            self.assertEqual(counts(one, "replicas"), [6, 0, 0])
            self.run_ctl(one, "balance", "resume")
            self.run_ctl(one, "balance", "status", "--wait")
            await_even(one, 2, 2)

    def test_a_dead_node_is_replaced(self):
        with BalancedCluster(4, more='[balancer]\ndead_node_timeout = "2s"\n') as cluster:
            cluster.create("t", 4)
            writer = Writer(cluster.addresses, "t")
            cluster.nodes[4].kill()
            wait_until(lambda: all(p["isr"] == [1, 2, 3] and "previous" not in p for p in partitions(cluster.nodes[1], "t")), 60,
                       "every partition has three live replicas")
            self.check_written(cluster.addresses, [writer])

    def test_health_names_a_topic_with_few_replicas_and_one_command_raises_it(self):
        with BalancedCluster() as cluster:
            one = cluster.nodes[1]
            cluster.create("t", 3, through=1, replicas=1)
            self.await_warning(one, "chronikctl topic add-replicas t")
            self.assertIn("only 3 nodes", ctl(one, "topic", "add-replicas", "t", "--replication-factor", 4).stderr)
            self.run_ctl(one, "topic", "add-replicas", "t", "--wait")
            self.assertEqual([sorted(p["replicas"]) for p in partitions(one, "t")], [[1, 2, 3]] * 3)
            warnings = admin(one, "GET", "/v1/cluster/health")[1]["warnings"]
            self.assertEqual([warning for warning in warnings if warning["kind"] != "disk_almost_full"], [])  # the machine's


class Throttles(ClusterTest):
    def set_configs(self, cluster, kind, name, configs):
        client = confluent_kafka.admin.AdminClient({"bootstrap.servers": cluster.addresses, "log_level": 0})
        for outcome in client.alter_configs([confluent_kafka.admin.ConfigResource(kind, name, configs)]).values():
            outcome.result(deadline_for(30))

    def test_a_move_waits_for_kafkas_throttle_until_it_is_lifted(self):
        with BalancedCluster() as cluster:
            one, two = cluster.nodes[1], cluster.nodes[2]
            cluster.create("t", replicas=1)
            self.run_ctl(one, "partitions", "move", "--topic", "t", "--replicas", 1, "--wait")
            producer = confluent_kafka.Producer({"bootstrap.servers": cluster.addresses, "log_level": 0})
            for _ in range(60):
                producer.produce("t", bytes(100_000))
            self.assertEqual(producer.flush(deadline_for(30)), 0)
            self.set_configs(cluster, "broker", "2", {"follower.replication.throttled.rate": "1000"})
            self.set_configs(cluster, "topic", "t", {"follower.replication.throttled.replicas": "0:2"})
            self.run_ctl(one, "partitions", "move", "--topic", "t", "--replicas", 2)

            def copied():
                return partitions(two, "t")[0].get("local", {}).get("log_end_offset", 0)
            wait_until(copied, 30, "the first message of the move")
            # A move without a throttle begins later, copies as much, and ends first.
            cluster.create("other", replicas=1)
            for _ in range(60):
                producer.produce("other", bytes(100_000))
            self.assertEqual(producer.flush(deadline_for(30)), 0)
            self.run_ctl(one, "partitions", "move", "--topic", "other", "--replicas", "1,2,3", "--wait")
            self.assertLess(copied(), 60)
            self.set_configs(cluster, "broker", "2", {})
            wait_until(lambda: "previous" not in partitions(two, "t")[0], 30, "the move ends")
            self.assertEqual(len(read_all(cluster.addresses, "t")), 60)


if __name__ == "__main__":
    unittest.main()
