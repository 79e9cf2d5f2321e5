# SPDX-License-Identifier: Apache-2.0
"""chronik-launch, `chronikctl config from-kafka`, and the image's stand-ins for Kafka's commands, with real brokers."""

import contextlib
import json
import os
import pathlib
import socket
import subprocess
import tempfile
import unittest

from chronik_process import BUILD, Chronikd, deadline_for, free_ports

SCRIPTS = pathlib.Path(__file__).parents[2] / "packaging/container/kafka"
READY = "Transitioning from RECOVERY to RUNNING"
CLEAN = {name: value for name, value in os.environ.items() if not name.startswith(("KAFKA_", "CHRONIK", "NOTIFY_"))}


def run(*command: object, env: dict[str, str] | None = None) -> subprocess.CompletedProcess[str]:
    variables = CLEAN | {"PATH": f"{BUILD / 'bin'}:{os.environ['PATH']}"} | (env or {})
    return subprocess.run(list(map(str, command)), env=variables, capture_output=True, text=True, check=False,
                          timeout=deadline_for(60))


class Launched(Chronikd):
    """A broker that has only Kafka's variables, and two listeners."""

    def __init__(self, **settings: str) -> None:
        super().__init__()
        self.outside = f"127.0.0.1:{free_ports(1)[0]}"
        self.env = CLEAN | {f"KAFKA_{name}": value for name, value in {
            "LISTENERS": f"IN://{self.address},OUT://{self.outside}",
            "ADVERTISED_LISTENERS": f"IN://{self.address},OUT://{self.outside.replace('127.0.0.1', 'localhost')}",
            "LISTENER_SECURITY_PROTOCOL_MAP": "IN:PLAINTEXT,OUT:PLAINTEXT", "LOG_DIRS": str(self.data_dir), **settings}.items()}

    def command(self) -> list[str]:
        return [str(BUILD / "bin/chronik-launch"), "--", "--http-listen", f"{self.host}:{self.http_port}", *self.args]


class Launcher(unittest.TestCase):
    def output(self, *command: object) -> str:
        done = run(*command)
        self.assertEqual(done.returncode, 0, done.stderr)
        return done.stdout

    def brokers(self, address: str) -> dict[int, str]:
        metadata = json.loads(self.output("kcat", "-LJ", "-m", 60, "-b", address))
        return {broker["id"]: broker["name"] for broker in metadata["brokers"]}

    def test_node_zero_serves_two_listeners_and_kafkas_commands(self) -> None:
        with Launched(CFG_NODE_ID="0", NUM_PARTITIONS="2") as broker:
            broker.await_log(READY)
            self.assertIn("clients see node 0 as broker 1", broker.log)
            self.assertNotIn("ignores Kafka's settings", broker.log)
            self.assertEqual(self.brokers(broker.address), {1: broker.address})
            self.assertEqual(self.brokers(broker.outside), {1: broker.env["KAFKA_ADVERTISED_LISTENERS"].split("//")[2]})
            topics = [SCRIPTS / "kafka-topics", f"--bootstrap-server={broker.address}"]
            self.assertEqual(self.output(*topics, "--describe"), "")
            self.assertEqual(self.output(*topics, "--list"), "")
            for _ in range(2):
                self.output(*topics, "--create", "--if-not-exists", "--topic", "a", "--config", "retention.ms=5")
            self.assertEqual(self.output(*topics, "--list"), "a\n")
            self.output("chronikctl", "--bootstrap", broker.address, "group", "reset-offsets", "g", "--topic", "a", "--to", "0",
                        "--execute")
            self.assertIn("__consumer_offsets", self.output(*topics, "--list"))
            self.assertEqual(self.output(*topics, "--list", "--exclude-internal"), "a\n")
            self.assertIn("Topic: a\tPartitionCount: 2\tReplicationFactor: 1\tConfigs: retention.ms=5\n\tTopic: a\t",
                          self.output(*topics, "--describe"))
            self.assertNotEqual(run(*topics, "--describe", "--topic", "b").returncode, 0)
            self.assertIn("'--alter' is not supported", run(*topics, "--alter").stderr)
            self.output(*topics, "--delete", "--topic", "a")
            self.output(SCRIPTS / "kafka-broker-api-versions", "--bootstrap-server", broker.address)
            self.assertEqual(broker.terminate(), 0)
            self.assertNotIn("cannot notify", broker.log)

    def test_three_voters_form_one_cluster(self) -> None:
        voters = ",".join(f"{node}@127.0.0.1:{port}" for node, port in enumerate(free_ports(3)))
        with contextlib.ExitStack() as stack:
            nodes = [Launched(NODE_ID=str(node), CONTROLLER_QUORUM_VOTERS=voters) for node in range(3)]
            for node, voter in zip(nodes, voters.split(","), strict=True):
                node.env["KAFKA_LISTENERS"] += f",CONTROLLER://{voter[2:]}"
                node.launch()
                stack.push(node)
            for node in nodes:
                node.await_log(READY, 60)
            expected = {3: nodes[0].address, 1: nodes[1].address, 2: nodes[2].address}
            nodes[1].await_event(lambda: self.brokers(nodes[1].address) == expected, 60, "all three brokers")

    def test_a_keystore_is_opened_with_its_password(self) -> None:
        with tempfile.TemporaryDirectory() as folder:
            self.output("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes", "-subj",
                        "/CN=localhost", "-addext", "subjectAltName=DNS:localhost",
                        "-keyout", f"{folder}/key", "-out", f"{folder}/crt")
            self.output("openssl", "pkcs12", "-export", "-inkey", f"{folder}/key", "-in", f"{folder}/crt",
                        "-passout", "pass:hunter2", "-out", f"{folder}/p12")
            with Launched(LISTENER_SECURITY_PROTOCOL_MAP="IN:PLAINTEXT,OUT:SSL", SSL_KEYSTORE_LOCATION=f"{folder}/p12",
                          SSL_KEYSTORE_PASSWORD="hunter2") as broker:
                self.output("kcat", "-L", "-m", 60, "-b", broker.outside.replace("127.0.0.1", "localhost"),
                            "-X", "security.protocol=ssl", "-X", f"ssl.ca.location={folder}/crt")
                self.assertNotIn("hunter2", broker.log)

    def test_kafkas_data_and_unmet_security_stop_the_start(self) -> None:
        with tempfile.TemporaryDirectory() as folder:
            refused = run("chronik-launch", env={"KAFKA_LOG_DIRS": folder, "KAFKA_LISTENERS": "SASL_PLAINTEXT://127.0.0.1:1"})
            self.assertEqual((refused.returncode, os.listdir(folder)), (78, []))
            self.assertIn("error: listener SASL_PLAINTEXT", refused.stderr)
            pathlib.Path(folder, "meta.properties").write_text("version=1\n")
            refused = run("chronik-launch", "--default-data-dir", folder, env={"KAFKA_LISTENERS": "PLAINTEXT://127.0.0.1:1"})
            self.assertEqual((refused.returncode, os.listdir(folder)), (78, ["meta.properties"]))
            self.assertIn("Apache Kafka's data", refused.stderr)

    def test_a_name_with_both_families_serves_ipv4_too(self) -> None:
        with tempfile.NamedTemporaryFile("w") as hosts:
            hosts.write("::1 localhost\n127.0.0.1 localhost\n")  # as in a container
            hosts.flush()
            prefix = ["unshare", "-Urm", "sh", "-c", f'mount --bind {hosts.name} /etc/hosts && exec "$@"', "sh"]
            if not run(*prefix, "getent", "ahosts", "localhost").stdout.startswith("::1"):
                self.skipTest("needs user namespaces and IPv6")
            command = [*prefix, BUILD / "bin/chronikd", "--dev", "--listen", f"localhost:{(port := free_ports(1)[0])}"]
            broker = self.enterContext(subprocess.Popen(command, env=CLEAN, stdout=subprocess.PIPE, text=True))
            self.addCleanup(broker.terminate)
            self.assertTrue(broker.stdout.readline())
            for address in ("127.0.0.1", "::1"):
                socket.create_connection((address, port)).close()

    def test_a_node_stays_with_its_data(self) -> None:
        with tempfile.TemporaryDirectory() as own, tempfile.TemporaryDirectory() as named:
            for node_in, expected in ((None, named), (own, own), (named, named)):
                if node_in:
                    pathlib.Path(node_in, "identity.json").touch()
                printed = run("chronik-launch", "--default-data-dir", own, "--", "--trust-environment", "--print-config",
                              env={"KAFKA_LOG_DIRS": named})
                self.assertIn(f'data_dir = "{expected}"', printed.stdout, printed.stderr)
                self.assertEqual("warning: log.dirs" in printed.stderr, expected == own)

    def test_chronikctl_prints_a_valid_configuration_and_a_plain_broker_warns(self) -> None:
        with tempfile.TemporaryDirectory() as folder:
            pathlib.Path(folder, "server.properties").write_text("listeners=PLAINTEXT://localhost:1\nlog.retention.hours=1\n")
            toml = self.output("chronikctl", "config", "from-kafka", f"{folder}/server.properties")
            self.assertIn("log_retention_ms = 3600000\n", toml)
            pathlib.Path(folder, "chronik.toml").write_text(toml)
            checked = run("chronik-launch", "--default-config", f"{folder}/chronik.toml",
                          "--", "--trust-environment", "--print-config", env={"KAFKA_PORT": "tcp://127.0.0.1:1"})
            self.assertIn("3600000", checked.stdout, checked.stderr)
        warned = run("chronikd", "--trust-environment", "--check-config", env={"KAFKA_CFG_LISTENERS": "x", "KAFKA_TOPIC": "y"})
        self.assertIn("warning: KAFKA_CFG_LISTENERS: chronikd ignores Kafka's settings", warned.stderr)
        refused = run("chronikd", "--check-config", env={"KAFKA_LOG_RETENTION_HOURS": "-1"})
        self.assertEqual(refused.returncode, 78)
        self.assertIn("KAFKA_LOG_RETENTION_HOURS: chronikd ignores Kafka's settings", refused.stderr)


if __name__ == "__main__":
    unittest.main(verbosity=2)
