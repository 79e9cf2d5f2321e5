# SPDX-License-Identifier: Apache-2.0
"""Goal: a broker makes the calls and lends the things that interfaces/ABI.md promises to a discovery and an exporter, and goes
on without one that fails for good.

Method: the real binary, its plugins held to their contracts, with a discovery that knows only who announced itself and an
exporter that pushes.
"""

import json
import stat
import unittest

from chronik_process import Chronikd, free_ports, wait_until
from cluster_nodes import admin
from misbehaving_test import plugin_directory


class Broker(Chronikd):
    """An exporter that pushes answers nobody who asks whether its broker is ready: the log tells."""

    def _ready(self):
        return "] Kafka: " in self.log


def plugins(node):
    """{kind: what the broker says of its plugin}"""
    return {plugin["kind"]: plugin for plugin in admin(node, "GET", "/v1/plugins")[1]["plugins"]}


class Calls(unittest.TestCase):
    def broker(self, config, *args):
        broker = Broker(args=["--plugin-dir", str(plugin_directory()), *args], config=config)
        self.addCleanup(broker.__exit__, None, None, None)
        return broker

    def with_gateway(self, **options):
        lines = ['[plugins.metrics_exporter]', 'plugin = "fixture_gateway"', *(f"{k} = {json.dumps(v)}" for k, v in options.items())]
        return self.broker("\n".join(lines))

    def with_registry(self, **options):
        self.rpc = free_ports(1)[0]
        lines = ["[cluster]", "enabled = true", "[cluster.discovery]", 'mode = "dns"', 'dns_service = "_nobody.test"',
                 "founders = 1", "[plugins.discovery]", 'plugin = "fixture_registry"', *(f"{k} = {json.dumps(v)}" for k, v in options.items())]
        return self.broker("\n".join(lines), "--rpc-listen", f"127.0.0.1:{self.rpc}")

    def expect_directory(self, broker, kind):
        directory = broker.data_dir / kind
        self.assertIn(f"[{kind}] its data directory is '{directory}'", broker.log)
        self.assertEqual(stat.S_IMODE(directory.stat().st_mode), 0o700)

    def test_an_exporter_is_flushed_before_it_stops(self):
        broker = self.with_gateway()
        broker.start()
        self.expect_directory(broker, "metrics_exporter")
        self.assertIsNone(plugins(broker)["metrics_exporter"]["failed"])
        self.assertEqual(broker.terminate(), 0, broker.log)
        self.assertRegex(broker.log, r"(?s)\[metrics_exporter\] pushed the last figures.*\[metrics_exporter\] stops")

    def test_an_exporter_that_fails_for_good_is_marked_and_done_without(self):
        broker = self.with_gateway(unreachable=True)
        broker.start()
        wait_until(lambda: plugins(broker)["metrics_exporter"]["failed"] == "connection refused", 10, "it is marked")
        self.assertIsNone(plugins(broker)["log_store"]["failed"])
        self.assertEqual(broker.terminate(), 0, broker.log)
        self.assertNotIn("pushed the last figures", broker.log, "it is not used any more")

    def test_a_node_announces_itself_and_is_found_by_it(self):
        broker = self.with_registry()
        broker.start()
        self.expect_directory(broker, "discovery")
        self.assertEqual(broker.log.count(f"[discovery] announced: node 1 at 127.0.0.1:{self.rpc}"), 1, broker.log)
        self.assertEqual(broker.terminate(), 0, broker.log)

    def test_a_discovery_that_fails_for_good_does_not_end_its_node(self):
        broker = self.with_registry(broken=True)
        broker.start()
        wait_until(lambda: plugins(broker)["discovery"]["failed"] == "the registry is gone", 10, "it is marked")
        self.assertEqual(broker.terminate(), 0, broker.log)

    def test_a_node_that_greets_while_the_transport_starts_is_dialled(self):
        client, rpc = free_ports(2)
        broker = self.broker(f"""
            [cluster]
            enabled = true
            [cluster.peers]
            nodes = [{{ id = 1, addr = "127.0.0.1:{client}", rpc_addr = "127.0.0.1:{rpc}" }}]
            [plugins.transport]
            plugin = "fixture_slow_start"
            """)
        broker.start()
        self.assertNotIn("HOST_MISBEHAVING", broker.log)
        broker.await_log("[transport] dials node 7")
        self.assertEqual(broker.terminate(), 0, broker.log)


if __name__ == "__main__":
    unittest.main(verbosity=2)
