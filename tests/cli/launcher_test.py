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
from cluster_nodes import ctl, read_records
from differential.wire import Connection
from launched import CLEAN, READY, SCRIPTS, Launched, run
from single_requests import batch_of, create, new_topic, produce
from topic_configs import described_configs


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

    def test_a_listener_without_a_host_serves_both_families_under_the_machines_full_name(self) -> None:
        broker = Launched()
        (broker.root / "hosts").write_text("127.0.0.1 localhost\n127.0.0.2 kafka-0.shop.example kafka-0\n")
        broker.prefix = ["unshare", "-Urmun", "sh", "-ec", (f"ip link set lo up; hostname kafka-0; "
                                                           f'mount --bind {broker.root}/hosts /etc/hosts; exec "$@"'), "sh"]
        if "::1" not in run(*broker.prefix, "ip", "address").stdout:
            self.skipTest("needs user namespaces and IPv6")
        broker.env |= {"KAFKA_LISTENERS": "IN://:9092", "KAFKA_ADVERTISED_LISTENERS": ""}
        broker.args.append("--trust-environment")
        broker.launch()
        with contextlib.ExitStack() as stack:
            stack.push(broker)
            broker.await_log(READY)
            inside = ["nsenter", "-t", broker.process.pid, "-U", "-n", "--preserve-credentials"]
            for address in ("127.0.0.1:9092", "[::1]:9092"):
                self.assertIn("kafka-0.shop.example:9092", self.output(*inside, "kcat", "-L", "-m", 60, "-b", address))

    def test_the_defaults_of_topics_and_the_clusters_id_apply(self) -> None:
        broker = Launched(LOG_MESSAGE_TIMESTAMP_TYPE="LogAppendTime", LOG_SEGMENT_BYTES="1048576",
                          ZOOKEEPER_CONNECT=f"127.0.0.1:{free_ports(1)[0]}",
                          CREATE_TOPICS="orders:2:1,state:1:1:compact", MESSAGE_MAX_BYTES="2147483647",
                          SOCKET_REQUEST_MAX_BYTES="2147483647", CONNECTIONS_MAX_IDLE_MS="-1")
        broker.env |= {"CLUSTER_ID": "MkU3OEVBNTcwNTJENDM2Qk", "KAFKA_LOG_DIRS": f"{broker.data_dir},{broker.root}/second"}
        with broker, contextlib.closing(Connection(broker.address, deadline_for(30))) as client:
            metadata = client.ask("Metadata", 9, topics=None)
            self.assertEqual(metadata["cluster_id"], "MkU3OEVBNTcwNTJENDM2Qk")
            self.assertEqual({topic["name"]: len(topic["partitions"]) for topic in metadata["topics"]}, {"orders": 2, "state": 1})
            self.assertEqual(described_configs(client, "state")["cleanup.policy"]["value"], "compact")
            self.assertEqual(described_configs(client, "orders")["segment.bytes"]["value"], "1048576")
            create(client, new_topic("late"))
            self.assertEqual(produce(client, "late", batch_of([[]], timestamp=1))["error_code"], 0)
            self.assertGreater(read_records(broker.address, "late")[0][1][1], 1)
            self.assertIn("disk2", ctl(broker, "store", "list").stdout)
            local = {"CHRONIK_BROKER_DATA_DIR": str(broker.data_dir)}
            identified = run(SCRIPTS / "kafka-cluster", "cluster-id", "--bootstrap-server", broker.address, env=local)
            self.assertEqual(identified.stdout, "Cluster ID: MkU3OEVBNTcwNTJENDM2Qk\n", identified.stderr)
            self.assertIn("LeaderId:", run(SCRIPTS / "kafka-metadata-quorum", "describe", "--status", env=local).stdout)
            self.output(SCRIPTS / "cub", "kafka-ready", "-b", broker.address, 1, 60)
            self.assertIn("fewer than 2", run(SCRIPTS / "cub", "kafka-ready", "-b", broker.address, 2, 0).stderr)
            broker.env["CLUSTER_ID"] = "another"
            broker.restart()
            self.assertIn("this one keeps its id, MkU3OEVBNTcwNTJENDM2Qk.", broker.log)

    def test_the_files_of_a_cluster_with_zookeeper_give_one_cluster_beside_kafkas_data(self) -> None:
        nodes = [Chronikd() for _ in range(3)]
        with contextlib.ExitStack() as stack:
            for number, node in enumerate(nodes, 1):
                (node.root / "kafka").mkdir()
                (node.root / "kafka/meta.properties").touch()
                # Each has a host of its own, so that the port between nodes is free.
                node.host = f"127.{node.port // 256}.{node.port % 256}.1"
                (node.root / "server.properties").write_text(f"broker.id={number}\nzookeeper.connect=z:2181\n"
                                                             f"listeners=PLAINTEXT://{node.address}\nlog.dirs={node.root}/kafka\n")
            out = nodes[0].root / "out"
            translate = ["chronikctl", "config", "from-kafka", *(node.root / "server.properties" for node in nodes), "--out", out]
            self.output(*translate)
            self.assertIn("is not empty", run(*translate).stderr)
            for number, node in enumerate(nodes, 1):
                node.command = lambda node=node, number=number: [
                    BUILD / "bin/chronikd", "--config", out / f"node-{number}/chronik.toml", "--http-listen",
                    f"{node.host}:{node.http_port}", *node.args]
                node.launch()
                stack.push(node)
            expected = {number: node.address for number, node in enumerate(nodes, 1)}
            nodes[0].await_event(lambda: nodes[0].http("/readyz")[0] == 200, 60, "the first node is ready")
            nodes[0].await_event(lambda: self.brokers(nodes[0].address) == expected, 60, "all three brokers")
            self.assertEqual(os.listdir(nodes[0].root / "kafka"), ["meta.properties"])

    def test_no_setting_puts_a_file_into_kafkas_directory(self) -> None:
        with tempfile.TemporaryDirectory() as folder:
            kafka = pathlib.Path(folder, "kafka")
            kafka.mkdir()
            (kafka / "meta.properties").touch()
            for variables in ({"CHRONIK_BROKER_DATA_DIR": str(kafka)}, {"CHRONIK_BROKER_DATA_DIR": f"{kafka}/below/it"},
                              {"CHRONIK_BROKER_DATA_DIR": f"{folder}/own", "CHRONIK_LOG_DIRECTORY": f"{kafka}/log"}):
                refused = run("chronikd", "--trust-environment", "--listen", "127.0.0.1:0", env=variables)
                self.assertEqual((refused.returncode, os.listdir(kafka)), (78, ["meta.properties"]))
                self.assertIn("is a log directory of Apache Kafka", refused.stderr)

    def test_a_node_stays_with_its_data(self) -> None:
        with tempfile.TemporaryDirectory() as own, tempfile.TemporaryDirectory() as named:
            for node_in, expected in ((None, named), (own, own), (named, named)):
                if node_in:
                    pathlib.Path(node_in, "identity.json").touch()
                printed = run("chronik-launch", "--default-data-dir", own, "--", "--trust-environment", "--print-config",
                              env={"KAFKA_LOG_DIRS": named})
                self.assertIn(f'data_dir = "{expected}"', printed.stdout, printed.stderr)
                self.assertEqual("broker.data_dir stays" in printed.stderr, expected == own)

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
