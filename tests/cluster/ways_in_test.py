# SPDX-License-Identifier: Apache-2.0
"""Goal: with any one protection, a client without credentials learns no name and no record, or the node does not start. (B40)

Method: each way in, and each configuration that ships, meets each protection. A node that accepts the pair gets a topic, and
stranger.py then tries all its ports. The test has a network of its own, with an address that does not count as loopback.
helm_test.py sends the same stranger to the chart's pods.
"""

import contextlib
import itertools
import os
import pathlib
import re
import stat
import subprocess
import tempfile
import unittest

import faulty_network
import stranger
from chronik_process import BUILD, CHRONIKD, Chronikd, deadline_for, wait_until
from cluster_nodes import ctl
from secure_nodes import Authority
from stranger import GROUP, RECORD, TOPIC

SOURCE = pathlib.Path(__file__).parents[2]
OUTSIDE = "192.0.2.1"
LISTENERS = "BROKER_LISTENERS"
CLUSTER = {"CLUSTER_ENABLED": "true", "CLUSTER_PEERS": f"{OUTSIDE}:9092", "BROKER_LISTEN": "127.0.0.1:9092",
           "BROKER_RPC_LISTEN": "127.0.0.1:19092", "CLUSTER_REPLICATION_FACTOR": "1", "CLUSTER_MIN_INSYNC_REPLICAS": "1"}
# The variables that open a way in, and what a stranger finds there without a protection.
WAYS = {
    "default listener": ({"BROKER_LISTEN": f"{OUTSIDE}:9092"}, {"Kafka at 9092"}),
    "advertised listener": ({"BROKER_ADVERTISED_LISTENER": f"{OUTSIDE}:9092"}, {"Kafka at 9092"}),
    "named listener": ({LISTENERS: f"INSIDE@{OUTSIDE}:9094;protocol=plaintext"}, {"Kafka at 9094"}),
    "admin API": ({"BROKER_LISTEN": f"{OUTSIDE}:9092", "ADMIN_REMOTE": "open"}, {"Kafka at 9092", "admin API at 9092"}),
    "HTTP": ({"BROKER_HTTP_LISTEN": "0.0.0.0:9644"}, {"HTTP"}),
    "port between nodes": (CLUSTER | {"BROKER_RPC_LISTEN": f"{OUTSIDE}:19092"}, {"port between nodes"}),
}


def combine(*parts):
    variables = {}
    for part in parts:
        both = {LISTENERS: f"{variables[LISTENERS]},{part[LISTENERS]}"} if LISTENERS in variables and LISTENERS in part else {}
        variables |= part | both
    return variables


class Node(Chronikd):
    """Has the ports of an installed node, and no flag that names one."""

    def __init__(self, root, variables, start=(CHRONIKD,)):
        own = {"BROKER_SHARDS": "1", "GROUPS_OFFSETS_TOPIC_PARTITIONS": "1", "BROKER_DATA_DIR": str(root / "data")}
        super().__init__(data_dir=root, env={f"CHRONIK_{name}": value for name, value in (own | variables).items()})
        self.env["PATH"] = f"{BUILD / 'bin'}:{os.environ['PATH']}"
        self.start_with, self.http_port = list(map(str, start)), stranger.HTTP_PORT

    def command(self):
        return self.start_with

    def _ready(self):
        return any(stranger.get(self.host, "/readyz", tls)[0] == 200 for tls in (False, True))

    def run(self, *flags):
        return subprocess.run([*self.command(), *flags], env=self.env, capture_output=True, text=True, check=False,
                              timeout=deadline_for(30))


class WaysIn(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        if faulty_network.why_not:
            raise unittest.SkipTest(f"no network of its own: {faulty_network.why_not}")
        faulty_network.ip(f"address add {OUTSIDE}/32 dev lo")
        cls.files = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        authority = Authority(cls.files)
        cls.cert, cls.key = map(str, authority.issue("broker"))
        secret = cls.files / "secret"
        secret.write_text(os.urandom(24).hex())
        tls = f"@0.0.0.0:9093;advertised={OUTSIDE}:9093;tls_cert_file={cls.cert};tls_key_file={cls.key}"
        cls.protections = {
            "SASL": {LISTENERS: f"SASL_SSL{tls}"},
            "SASL without TLS": {LISTENERS: f"SASL_PLAINTEXT@{OUTSIDE}:9093", "SECURITY_SASL_MECHANISMS": "SCRAM-SHA-512"},
            "TLS": {LISTENERS: f"SSL{tls}"},
            "client certificates": {LISTENERS: f"SSL{tls};tls_ca_file={authority.cert}"},
            "optional certificates": {LISTENERS: f"SSL{tls};tls_ca_file={authority.cert};tls_client_auth=requested"},
            "ACLs": {"SECURITY_AUTHORIZATION": "true"},
            "cluster secret": {"PLUGINS_TRANSPORT_TLS": "required", "PLUGINS_TRANSPORT_SECRET_FILE": str(secret)},
            "HTTP password": {"PLUGINS_METRICS_EXPORTER_PASSWORD_FILE": str(secret)},
            "HTTPS": {"PLUGINS_METRICS_EXPORTER_TLS_CERT_FILE": cls.cert, "PLUGINS_METRICS_EXPORTER_TLS_KEY_FILE": cls.key},
        }

    def folder(self):
        return pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    def fill(self, root, variables):
        """Stores the topic and the group through loopback, before the node is protected."""
        local = CLUSTER | {"BROKER_ADVERTISED_LISTENER": "127.0.0.1:9092"} if "CLUSTER_ENABLED" in variables else {}
        with Node(root, local) as node:
            for command in (["topic", "create", TOPIC], ["produce", TOPIC],
                            ["group", "reset-offsets", GROUP, "--topic", TOPIC, "--to", "0", "--execute"]):
                done = subprocess.run([BUILD / "bin/chronikctl", "--bootstrap", "127.0.0.1:9092", "--timeout", "90", *command],
                                      input=RECORD, text=True, capture_output=True, check=False)
                self.assertEqual(done.returncode, 0, done.stderr)
            self.assertEqual(node.terminate(), 0)

    def admits_as_a_node(self, node):
        """Starts an ordinary chronikd that knows the node's address, and nothing else."""
        variables = CLUSTER | {"CLUSTER_NODE_ID": "2", "CLUSTER_PEERS": f"{OUTSIDE}:9092,127.0.0.2:9095",
                               "BROKER_LISTEN": "127.0.0.2:9095", "BROKER_RPC_LISTEN": "127.0.0.2:19095",
                               "BROKER_HTTP_LISTEN": "127.0.0.2:9645"}
        other = Node(self.folder(), variables)
        other.launch()
        try:
            other.await_event(lambda: "does not use TLS" in node.log or TOPIC in ctl(other, "partitions", "list").stdout, 30,
                              "the other node has joined, or is refused")
            return "does not use TLS" not in node.log
        finally:
            other.kill()

    @contextlib.contextmanager
    def running(self, variables, start=(CHRONIKD,)):
        root = self.folder()
        self.fill(root, variables)
        with Node(root, variables, start) as node:
            wait_until(lambda: ctl(node, "cluster", "health").returncode == 0, 30, "the node is healthy")
            yield node

    def leaks(self, variables, start=(CHRONIKD,)):
        with self.running(variables, start) as node:
            found = stranger.leaks(OUTSIDE)
            exposed = variables.get("BROKER_RPC_LISTEN", "").startswith(OUTSIDE)
            return found | ({"port between nodes"} if exposed and self.admits_as_a_node(node) else set())

    def assert_whole(self, variables, start=(CHRONIKD,)):
        node = Node(self.folder(), variables, start)
        checked = node.run("--check-config")
        if checked.returncode == 0:
            self.assertEqual(self.leaks(variables, start), set())
            return
        started = node.run()
        self.assertEqual((checked.returncode, started.returncode, started.stderr), (78, 78, checked.stderr))
        self.assertRegex(checked.stderr, r"\A(chronikd: .*[Ww]rite \w+ = .* in \[.*\n)+\Z")
        self.assertFalse(node.data_dir.exists())

    def test_without_a_protection_the_node_starts_and_each_way_is_open(self):
        for way, (variables, expected) in WAYS.items():
            with self.subTest(way):
                self.assertEqual(self.leaks(variables), expected)

    def test_each_way_with_each_protection(self):
        for (way, (opened, _)), (name, protection) in itertools.product(WAYS.items(), self.protections.items()):
            with self.subTest(way=way, protection=name):
                # Only a cluster has a transport. Its default listener would hide the advertised one.
                cluster = CLUSTER if name == "cluster secret" else {}
                if way == "advertised listener":
                    cluster = {key: value for key, value in cluster.items() if key != "BROKER_LISTEN"}
                self.assert_whole(combine(cluster, opened, protection))

    def test_all_ways_with_all_that_the_refusals_ask_for(self):
        ways = [WAYS[way][0] for way in ("port between nodes", "admin API", "named listener", "HTTP")]
        protections = [self.protections[name] for name in ("SASL", "ACLs", "cluster secret", "HTTP password")]
        self.assertEqual(self.leaks(combine(*ways, *protections)), set())

    def image(self):
        """The command that runs the image's entry point with the image's configuration, in a folder of the test."""
        root = self.folder()
        config = re.search(r"chronik.toml <<END\n(.*?)END\n", (SOURCE / "packaging/container/set-up").read_text(), re.DOTALL)[1]
        (root / "chronik.toml").write_text(config)
        script = (SOURCE / "packaging/container/kafka/entrypoint").read_text()
        script = re.sub(r"/etc/chronik/chronik.toml|/usr/share/chronik/image.toml", str(root / "chronik.toml"), script)
        (root / "entrypoint").write_text(script.replace("/var/lib/chronik", str(root)).replace("/mnt/shared/config", str(root)))
        return "bash", root / "entrypoint"

    def test_each_shipped_configuration_with_each_protection(self):
        starts = {"image": self.image(), "container.toml": (CHRONIKD, "--config", SOURCE / "configs/container.toml"),
                  "package": (CHRONIKD, "--config", SOURCE / "packaging/systemd/chronik.toml")}
        for (config, start), (name, protection) in itertools.product(starts.items(), self.protections.items()):
            if name != "cluster secret":
                with self.subTest(config=config, protection=name):
                    self.assert_whole(protection, start)

    def test_the_blocks_that_the_packaged_file_suggests(self):
        own, logins, cluster, secret = re.findall(r"(?ms)^(?:# )?\[(?:broker\]|\[broker|cluster\]|plugins).*?(?=^# [A-Z]|\Z)",
                                                  (SOURCE / "packaging/systemd/chronik.toml").read_text())
        for blocks, expected in (([logins], 0), ([cluster], 0), ([logins, cluster], 78), ([logins, cluster, secret], 0)):
            root = self.folder()
            (root / "chronik.toml").write_text(own + re.sub(r"(?m)^# ?", "", "".join(blocks)))
            checked = Node(root, {}).run("--config", root / "chronik.toml", "--check-config")
            self.assertEqual(checked.returncode, expected, checked.stderr)

    def test_the_image_opens_no_port_beside_a_login(self):
        with self.running(self.protections["SASL"], self.image()):
            self.assertEqual(stranger.ask_kafka(OUTSIDE, 9092, False, "ApiVersions", 0), "")
            self.assertEqual(stranger.get(OUTSIDE, "/livez")[0], 0)

    def test_the_image_does_not_ignore_kafkas_settings(self):
        start = self.image()
        node = Node(self.folder(), {"BROKER_ADVERTISED_LISTENER": f"{OUTSIDE}:9092"}, start)
        node.env["KAFKA_SASL_ENABLED_MECHANISMS"] = "SCRAM-SHA-512"
        refused = node.run()
        self.assertEqual(refused.returncode, 78)
        self.assertIn("KAFKA_SASL_ENABLED_MECHANISMS", refused.stderr)
        del node.env["KAFKA_SASL_ENABLED_MECHANISMS"]
        start[1].with_name("server.properties").write_text("listeners=SASL_SSL://:9092\n")
        refused = node.run()
        self.assertEqual(refused.returncode, 78)
        self.assertIn("server.properties would be ignored", refused.stderr)

    def test_a_web_page_cannot_read_the_loopback_listener(self):
        with self.running({}):
            for headers, expected in (({}, 200), ({"Host": "localhost:1"}, 200), ({"Host": "[::1]:1"}, 200),
                                      ({"Host": "rebound.example:9644"}, 403), ({"Host": "127.0.0.1.example"}, 403),
                                      ({"Origin": "https://page.example"}, 403)):
                for path in ("/", "/metrics"):
                    self.assertEqual(stranger.get("127.0.0.1", path, headers=headers)[0], expected, headers)
                self.assertEqual(stranger.get("127.0.0.1", "/livez", headers=headers)[0], 200)

    def test_other_users_of_the_machine_get_no_file(self):
        root = self.folder()
        variables = {"LOG_DIRECTORY": str(root / "log"), "SECURITY_AUDIT_LOG": str(root / "data/audit.log"),
                     "PLUGINS_SNAPSHOT_SINK_PLUGIN": "snapshot_local", "PLUGINS_SNAPSHOT_SINK_DIRECTORY": str(root / "sink")}
        with Node(root, variables, ("sh", "-c", f"umask 0; exec {CHRONIKD}")) as node:
            self.assertEqual(ctl(node, "topic", "create", TOPIC).returncode, 0)
            self.assertEqual(node.terminate(), 0)
        written = [path for path in root.rglob("*") if path.name != "chronikd.log" and not path.is_symlink()]
        self.assertLessEqual({"log", "sink", "data", "audit.log"}, {path.name for path in written})
        self.assertEqual([path for path in written if path.stat().st_mode & stat.S_IRWXO], [])


if __name__ == "__main__":
    faulty_network.enter()
    unittest.main(verbosity=2)
