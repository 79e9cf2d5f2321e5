# SPDX-License-Identifier: Apache-2.0
"""Goal: until an upgrade is finalized every node can go back, and afterwards the old software changes nothing. (S21)

Method: three nodes go up, back and up again under load, while topics are created and moved. The old software is this build with
--version-compat=v5.x, or the last release's own programs.
"""

import contextlib
import itertools
import json
import struct
import unittest

import confluent_kafka

from chronik_process import BUILD, deadline_for, free_ports, wait_until
from cluster_nodes import ClusterTest, Writer, admin, await_healthy, ctl, read_all, request
from releases import LAST, build_of
from secure_nodes import ALL, TOPIC, Authority, allow, connect, set_password
from stored_nodes import StoredNodes, contents

NEEDS_OPERATOR = 78
INVALID_UPDATE_VERSION = 95
CEILING = "--version-compat=v5.x"


def update_features(node, level):
    """The error code of the UpdateFeatures request that `kafka-features.sh upgrade` sends."""
    name = b"cluster.version"
    body = b"\0" + struct.pack(">i", 60000) + bytes([2, len(name) + 1]) + name + struct.pack(">hb", level, 1) + b"\0\0\0"
    return struct.unpack_from(">h", request(node, 57, 1, body), 9)[0]


class Upgrade(ClusterTest):
    """A subclass says what the old software is."""

    def install_old(self, node):
        raise NotImplementedError

    def install_new(self, node):
        node.programs = BUILD
        node.args = [argument for argument in node.args if argument != CEILING]

    def roll(self, cluster, install, numbers):
        for number in numbers:
            node = cluster.nodes[number]
            wait_until(lambda node=node: admin(node, "GET", "/v1/broker/safe-to-stop")[0] == 200, 60, "safe to stop")
            self.assertEqual(node.terminate(120), 0)
            install(node)
            node.start(120)
            await_healthy(cluster.nodes.values())
            topic = f"t{next(self.topics)}"
            cluster.client.create_topic(topic)
            self.run_ctl(node, "partitions", "move", "--topic", topic, "--replicas", "3,2", "--wait")
            self.run_ctl(node, "partitions", "move", "--topic", topic, "--replicas", "1,2,3", "--wait")

    def check_refuses(self, node):
        self.assertEqual(node.terminate(120), 0)
        before = contents(node.data_dir)
        self.install_old(node)
        node.launch()
        self.assertEqual(node.process.wait(deadline_for(30)), NEEDS_OPERATOR)
        self.assertEqual(contents(node.data_dir), before)
        self.install_new(node)
        node.start(120)

    def write_large(self, node, written):
        producer = confluent_kafka.Producer({"bootstrap.servers": node.address, "enable.idempotence": True})
        for _ in range(3):
            written.append(b"%06d" % len(written) * 100_000)
            producer.produce("large", written[-1], partition=0)
            self.assertEqual(producer.flush(deadline_for(60)), 0)

    def check_large_appends(self):
        """Each side recovers the appends that bypassed the other's journal."""
        with StoredNodes(1) as cluster:
            node, written = cluster.nodes[1], []
            self.install_old(node)
            cluster.start()
            cluster.client.create_topic("large")
            for install in (self.install_new, self.install_old, self.install_new):
                self.write_large(node, written)
                node.kill()
                install(node)
                node.start(120)
            self.run_ctl(node, "cluster", "upgrade", "finalize")
            self.write_large(node, written)
            node.kill()
            self.run_ctl(node, "log", "verify")
            node.start(120)
            self.check_refuses(node)
            self.assertTrue(read_all(node.address, "large") == written)

    def check_up_back_up_finalize(self):
        self.topics = itertools.count()
        with StoredNodes(3) as cluster:
            one, two, _ = cluster.nodes.values()
            addresses = ",".join(node.address for node in cluster.nodes.values())
            for node in cluster.nodes.values():
                self.install_old(node)
            cluster.start()
            await_healthy(cluster.nodes.values())
            cluster.client.create_topic("load", 2)
            writers = [Writer(addresses, "load", partition, 100) for partition in (0, 1)]
            self.roll(cluster, self.install_new, (1, 2))
            self.assertIn("node 3 supports only version 5", ctl(one, "cluster", "upgrade", "finalize").stderr)
            self.assertEqual(update_features(two, 6), INVALID_UPDATE_VERSION)
            self.roll(cluster, self.install_new, (3,))
            self.await_warning(one, "upgrade_pending")
            self.roll(cluster, self.install_old, (3, 1, 2))
            self.roll(cluster, self.install_new, (2, 3, 1))
            self.assertEqual(update_features(two, 6), 0)
            self.assertIn("cluster version 6", self.run_ctl(one, "cluster", "upgrade", "finalize"))
            for node in cluster.nodes.values():
                wait_until(lambda node=node: json.loads((node.data_dir / "identity.json").read_text())["version"] == 6, 30,
                           "the version is stored")
            self.check_refuses(one)
            self.check_written(addresses, writers)


class WithCeiling(Upgrade):
    def install_old(self, node):
        node.args.append(CEILING)

    def test_up_back_up_finalize(self):
        self.check_up_back_up_finalize()

    def test_large_appends(self):
        self.check_large_appends()

    def test_an_empty_node_with_a_ceiling_cannot_join_a_newer_cluster(self):
        with StoredNodes(3) as cluster:
            cluster.start()
            node = cluster.nodes[3]
            node.kill()
            node.data_dir.rename(node.root / "lost")
            self.install_old(node)
            node.launch()
            self.assertEqual(node.process.wait(deadline_for(30)), NEEDS_OPERATOR)
            self.assertIn("the cluster runs cluster version 6", node.log)


class WithRelease(Upgrade):
    def install_old(self, node):
        node.programs = build_of(LAST.name)

    def test_up_back_up_finalize(self):
        self.check_up_back_up_finalize()

    def test_large_appends(self):
        self.check_large_appends()

    def test_an_empty_node_does_not_raise_a_cluster_that_is_too_old(self):
        with StoredNodes(3, build_of(LAST.name)) as cluster:
            for node in cluster.nodes.values():
                node.args.append("--version-compat=4")
            cluster.start()
            for node in cluster.nodes.values():
                node.args.pop()
                node.restart()
            await_healthy(cluster.nodes.values())
            node.kill()
            node.data_dir.rename(node.root / "lost")
            node.programs, node.env["CHRONIK_CLUSTER_JOIN_TIMEOUT"] = BUILD, "5s"
            node.launch()
            node.process.wait(deadline_for(30))
            self.assertRegex(node.log, r"(?m)^W.* node \d: its cluster version is too old.*0\.5\.0")
            self.assertEqual(admin(cluster.nodes[1], "GET", "/v1/cluster/upgrade")[1]["cluster_version"], 4)

    def test_up_and_back_with_large_appends(self):
        self.topics, old = itertools.count(), build_of(LAST.name)
        with StoredNodes(3, old) as cluster:
            addresses = ",".join(node.address for node in cluster.nodes.values())
            cluster.start()
            await_healthy(cluster.nodes.values())
            cluster.client.create_topic("large")
            cluster.client.create_topic("load")
            writer, written = Writer(addresses, "load", 0, 100), []
            for programs, number in itertools.product((BUILD, old), cluster.nodes):
                self.roll(cluster, lambda node, programs=programs: setattr(node, "programs", programs), [number])
                self.write_large(cluster.nodes[number], written)
            self.check_written(addresses, [writer])
            self.assertTrue(read_all(addresses, "large") == written)

    def test_up_back_up_finalize_with_the_archive_and_security(self):
        self.topics, old = itertools.count(), build_of(LAST.name)
        with StoredNodes(3, old) as cluster:
            one, authority, secret = cluster.nodes[1], Authority(cluster.root), cluster.root / "secret"
            cert, key = authority.issue("broker")
            secret.write_text("the-secret-of-this-whole-cluster\n")
            secured = [f"127.0.0.1:{port}" for port in free_ports(3)]
            sink = f'[plugins.snapshot_sink]\nplugin = "snapshot_local"\ndirectory = "{cluster.sink}"\n'
            cluster.sink.mkdir()
            for node, address in zip(cluster.nodes.values(), secured, strict=True):
                config = node.root / "chronik.toml"
                config.write_text(
                    config.read_text() +
                    f'[[broker.listeners]]\nname = "SASL_SSL"\nlisten = "{address}"\n'
                    f'tls_cert_file = "{cert}"\ntls_key_file = "{key}"\n'
                    f'[security]\nauthorization = true\nsuper_users = ["User:ANONYMOUS"]\n{sink}[archive]\nmax_delay = "1s"\n'
                    f'[plugins.transport]\ntls = "required"\nsecret_file = "{secret}"\n')
            cluster.start()
            await_healthy(cluster.nodes.values())
            with contextlib.closing(connect(one.address)) as connection:
                set_password(connection, "shop", "password")
                allow(connection, "User:shop", ALL, TOPIC, "load")
            self.run_ctl(one, "topic", "create", "load", "--config", "remote.storage.enable=true",
                         "--config", "local.retention.bytes=1")
            writer = Writer(",".join(secured), "load", 0, 1000, {
                "security.protocol": "SASL_SSL", "ssl.ca.location": str(authority.cert), "sasl.mechanism": "SCRAM-SHA-512",
                "sasl.username": "shop", "sasl.password": "password"})

            def await_tiered():
                goal = len(writer.acked)
                wait_until(lambda: any(p["topic"] == "load" and p["local_start_offset"] > goal
                                       for p in admin(one, "GET", "/v1/archive")[1]["partitions"]), 120, "records leave the disk")

            for programs in (BUILD, old, BUILD):
                await_tiered()
                self.roll(cluster, lambda node, programs=programs: setattr(node, "programs", programs), cluster.nodes)
            self.assertIn("cluster version 6", self.run_ctl(one, "cluster", "upgrade", "finalize"))
            await_tiered()
            self.check_written(one.address, [writer])
            await_healthy(cluster.nodes.values())
            cluster.stop()
            self.run_ctl(one, "--config", one.root / "chronik.toml", "archive", "verify")


if __name__ == "__main__":
    unittest.main()
