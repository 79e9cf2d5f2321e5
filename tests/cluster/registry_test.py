# SPDX-License-Identifier: Apache-2.0
"""Goal: discovery_etcd and discovery_consul keep the discovery contract, form clusters, and outlast their registry. (B14)

Method: the conformance kit and real brokers. The class Unreachable needs no server; the others run real ones on loopback.
"""

import contextlib
import socket
import subprocess
import unittest

from chronik_process import BUILD, free_ports, wait_until
from cluster_nodes import ClusterTest, SteadyCluster, Writer, admin, read_all
from registries import SECRET, Consul, Etcd


def run_kit(test, mode, port, *options):
    arguments = [word for option in (f"endpoints=http://127.0.0.1:{port}", *options) for word in ("--option", option)]
    kit = subprocess.run([BUILD / "bin/chronik-discovery-conformance", "--plugin",
                          BUILD / f"lib/chronik/plugins/discovery_{mode}.so", *arguments], capture_output=True, text=True,
                         check=False)
    test.assertEqual(kit.returncode, 0, kit.stdout + kit.stderr)


class RegistryCluster(SteadyCluster):
    """Nodes that register at `ports`; `listed`: cluster.peers names them too."""

    def __init__(self, mode, ports, credentials, listed=False):
        self.listed = listed
        self.options = {"endpoints": ",".join(f"127.0.0.1:{port}" for port in ports), "ttl": "3s", **credentials}
        super().__init__(more=f'[cluster.discovery]\nmode = "{mode}"\n' + ("" if listed else "founders = 3\n"))

    def write_config(self, name):
        if self.listed:
            return super().write_config(name)
        (self.root / name).write_text("[cluster]\nenabled = true\n" + self.more)
        return self.root / name

    def make_node(self, number, client, config):
        node = super().make_node(number, client, config)
        node.env |= {f"CHRONIK_PLUGINS_DISCOVERY_{key.upper()}": value for key, value in self.options.items()}
        if not self.listed:
            node.args += ["--rpc-listen", f"127.0.0.1:{free_ports(1)[0]}"]
        return node


@contextlib.contextmanager
def dead_port(silent):
    """A port of this test that refuses connections, or takes them and never answers."""
    with socket.socket() as held:
        held.bind(("127.0.0.1", 0))
        if silent:
            held.listen(1000)
        yield held.getsockname()[1]


class Unreachable(ClusterTest):
    def test_the_kit_passes(self):
        for mode, silent in (("etcd", False), ("consul", True)):
            with dead_port(silent) as port:
                run_kit(self, mode, port, "timeout=50ms")

    def test_a_cluster_forms_from_its_peer_list_and_shows_no_secret(self):
        with dead_port(False) as port, RegistryCluster("consul", [port], {"token": SECRET}, listed=True) as cluster:
            node = cluster.nodes[1]
            node.await_log("falls back to the nodes of the configuration")
            node.await_log("cannot register in consul")
            settings = {setting["key"]: setting["value"] for setting in admin(node, "GET", "/v1/config")[1]["settings"]}
            self.assertEqual(settings["plugins.discovery.token"], '"***"')
            self.assertNotIn(SECRET, node.log)


class RealServers(ClusterTest):
    def check(self, registry):
        run_kit(self, registry.mode, registry.port)
        registry.require_credentials()
        with dead_port(False) as dead, RegistryCluster(registry.mode, [dead, registry.port], registry.credentials) as cluster:
            cluster.create("t")
            writer = Writer(cluster.addresses, "t")
            self.assertEqual(registry.registered(), {1, 2, 3})

            # The others learn of a node's new address by their watch, and its registration expires when it is killed.
            moved = cluster.nodes[3]
            moved.kill()
            wait_until(lambda: registry.registered() == {1, 2}, 30, "the lease expires")
            moved.args[-1] = f"127.0.0.1:{free_ports(1)[0]}"
            moved.start()
            cluster.nodes[1].await_log(f"3 at {moved.args[-1]}")

            registry.kill()
            cluster.nodes[1].await_log("the last answer is kept")
            acked = len(writer.acked)
            wait_until(lambda: len(writer.acked) > acked + 100, 30, "messages flow without the registry")
            registry.lose_data()
            wait_until(lambda: registry.registered() == {1, 2, 3}, 30, "the nodes register again")

            cluster.nodes[cluster.add_node()].start()
            cluster.await_formed()
            self.assertEqual(cluster.nodes[4].terminate(), 0)
            wait_until(lambda: registry.registered() == {1, 2, 3}, 30, "a stopped node is gone")
            writer.stop()
            self.assertEqual(writer.failed, [])
            self.check_exactly(writer.acked, read_all(cluster.nodes[1].address, "t"))

    def test_etcd(self):
        with Etcd() as etcd:
            self.check(etcd)

    def test_consul(self):
        with Consul() as consul:
            self.check(consul)


if __name__ == "__main__":
    unittest.main(verbosity=2)
