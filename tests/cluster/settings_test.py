# SPDX-License-Identifier: Apache-2.0
"""Goal: settings have the effect on running brokers that the manual states."""

import contextlib
import struct
import subprocess
import unittest

from broker_metrics import total
from chronik_process import CHRONIKD, Chronikd, wait_until
from cluster_nodes import ClusterTest, SteadyCluster, Writer, admin, read_all, request


class WithoutListen(Chronikd):
    def command(self):
        command = super().command()
        at = command.index("--listen")
        return [*command[:at], "--advertised-listener", *command[at + 1:]]


class OneNode(unittest.TestCase):
    def test_a_node_listens_where_it_is_advertised(self):
        with WithoutListen() as node:
            listed = subprocess.run(["kcat", "-b", node.address, "-L", "-m", "100"], capture_output=True, text=True, check=True)
            self.assertIn(f"broker 1 at {node.address}", listed.stdout)

    def test_a_node_behind_a_proxy_falls_back_to_the_default_address(self):
        own_network = ["unshare", "-Urn", "sh", "-c", 'ip link set lo up && exec "$@"', "sh"]
        if subprocess.run([*own_network, "true"], capture_output=True, check=False).returncode:
            self.skipTest("needs a network namespace, for the default port")
        node = Chronikd()
        node.command = lambda: [*own_network, CHRONIKD, "--data-dir", node.data_dir, "--advertised-listener", "192.0.2.1:9092",
                                "--trust-environment"]  # in the namespace, / may belong to nobody
        with contextlib.ExitStack() as stack:
            stack.push(node)
            node.launch()
            node.await_log("Kafka: 127.0.0.1:9092")
            self.assertRegex(node.log, r"(?m)^W.*cannot listen on 192.0.2.1:9092.*Set broker.listen")

    def test_a_risky_config_starts_with_a_warning(self):
        with Chronikd(config="[cluster]\nenabled = false\npeers.nodes = [{ id = 1, addr = '127.0.0.1:1' }]\n") as node:
            self.assertRegex(node.log, r"(?m)^W.*cluster.enabled is false")
            checked = subprocess.run([CHRONIKD, "--check-config", *node.args], capture_output=True, text=True, env=node.env,
                                     check=True)
            self.assertRegex(checked.stderr, "warning: .*cluster.enabled is false")


class ThreeNodes(ClusterTest):
    def test_a_request_to_a_frozen_node_ends_with_the_rpc_timeout(self):
        with SteadyCluster(more="[raft]\nrpc_timeout_ms = '300ms'\n") as cluster:
            leader = admin(cluster.nodes[1], "GET", "/v1/cluster")[1]["metadata"]["leader"]
            asked = cluster.nodes[leader % 3 + 1]
            cluster.nodes[leader].freeze()
            # DescribeQuorum v0, which the node forwards to the leader of the metadata.
            topic = b"__cluster_metadata"
            request(asked, 55, 0, b"\0\2" + bytes([len(topic) + 1]) + topic + b"\2" + struct.pack(">i", 0) + b"\0\0\0")
            self.assertEqual(total([asked], "chronik_raft_rpc_errors_total", rpc="describe_quorum", error="timed out"), 1)

    def test_a_follower_catches_up_without_batching(self):
        with SteadyCluster(more="[raft.advanced]\nbatch_append_entries = false\n") as cluster:
            cluster.create("t")
            self.await_in_sync(cluster, "t", 1, [1, 2, 3])
            leader = cluster.leaders("t", 1)[0]
            follower = cluster.nodes[leader % 3 + 1]
            follower.kill()
            writer = Writer(cluster.addresses, "t")
            wait_until(lambda: len(writer.acked) > 200, 30, "messages flow")
            writer.stop()
            follower.start()

            def log_end():
                return admin(follower, "GET", "/v1/partitions")[1]["partitions"][0].get("local", {}).get("log_end_offset")
            wait_until(lambda: log_end() == len(writer.acked), 30, "the follower has everything")
            self.check_exactly(writer.acked, read_all(cluster.addresses, "t"))


if __name__ == "__main__":
    unittest.main(verbosity=2)
