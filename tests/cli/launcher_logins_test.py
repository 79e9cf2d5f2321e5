# SPDX-License-Identifier: Apache-2.0
"""Goal: a broker that starts from Kafka's settings admits Kafka's users, and nobody else."""

import contextlib
import socket
import unittest

from chronik_process import deadline_for, free_ports
from cluster_nodes import ctl
from launched import READY, WITH_PROGRAMS, Launched, image_scripts, run
from secure_nodes import Authority, authenticate, connect, openssl

PLAIN = "org.apache.kafka.common.security.plain.PlainLoginModule required"
BOTH_SASL = "IN:SASL_PLAINTEXT,OUT:SASL_PLAINTEXT"
UNSUPPORTED_SASL_MECHANISM = 33


def admits(address, user, password):
    with contextlib.closing(connect(address)) as connection:
        return authenticate(connection, "PLAIN", f"\0{user}\0{password}".encode())["error_code"] == 0


def lists_with_scram(address, user, password):
    return run("kcat", "-L", "-m", deadline_for(5), "-b", address, "-X", "security.protocol=sasl_plaintext", "-X",
               "sasl.mechanism=SCRAM-SHA-512", "-X", f"sasl.username={user}", "-X", f"sasl.password={password}").returncode == 0


class LauncherLogins(unittest.TestCase):
    def test_the_users_of_plain_belong_to_their_listener_and_end_with_their_line(self):
        broker = Launched(LISTENER_SECURITY_PROTOCOL_MAP=BOTH_SASL, SASL_ENABLED_MECHANISMS="PLAIN",
                          SECURITY_PROTOCOL="SASL_PLAINTEXT",
                          LISTENER_NAME_OUT_SASL_ENABLED_MECHANISMS="PLAIN,SCRAM-SHA-512",
                          LISTENER_NAME_IN_PLAIN_SASL_JAAS_CONFIG=f'{PLAIN} \\\n user_node="node-word";')
        jaas = broker.root / "jaas.conf"
        jaas.write_text(f'KafkaServer {{\r\n {PLAIN}\r\n user_shop="shop-word"\r\n user_leaver="old";\r\n}};\r\n')
        broker.env["KAFKA_OPTS"] = f"-Djava.security.auth.login.config={jaas}"
        broker.env["STORAGE_FORMAT_ARGS"] = "--add-scram SCRAM-SHA-512=[name=stored,password=stored-word]"
        with broker:
            self.assertTrue(lists_with_scram(broker.outside, "stored", "stored-word"))
            self.assertFalse(admits(broker.address, "stored", "stored-word"))
            attempts = [(address, *login) for address in (broker.address, broker.outside)
                        for login in (("node", "node-word"), ("shop", "shop-word"), ("shop", "wrong"), ("leaver", "old"))]
            self.assertEqual([attempt for attempt in attempts if admits(*attempt)], [attempts[0], attempts[5], attempts[7]])
            with contextlib.closing(connect(broker.address)) as connection:
                refused = connection.ask("SaslHandshake", 1, mechanism="SCRAM-SHA-512")
            self.assertEqual((refused["error_code"], refused["mechanisms"]), (UNSUPPORTED_SASL_MECHANISM, ["PLAIN"]))
            jaas.write_text(f'KafkaServer {{ {PLAIN} user_shop="shop-word"; }};')
            broker.restart()
            self.assertEqual([admits(*attempts[5]), admits(*attempts[7])], [True, False])
            self.assertNotIn("-word", broker.log)

    def test_a_start_up_script_adds_scram_users_as_in_confluents_image(self):
        broker = Launched(LISTENER_SECURITY_PROTOCOL_MAP="IN:PLAINTEXT,OUT:SASL_PLAINTEXT",
                          SASL_ENABLED_MECHANISMS="SCRAM-SHA-512")
        scripts = image_scripts(broker.root)
        (scripts / "ensure").touch()
        (scripts / "configure").write_text(f"{scripts}/kafka-storage format --ignore-formatted -t chosen "
                                           "-c /etc/kafka/kafka.properties "
                                           "--add-scram 'SCRAM-SHA-512=[name=a,password=first-word]' "
                                           "--add-scram 'SCRAM-SHA-512=[name=b,password=second-word]'\n")
        broker.env |= WITH_PROGRAMS
        broker.command = lambda: [scripts / "confluent-run", "--http-listen", f"{broker.host}:{broker.http_port}", *broker.args]
        with broker:
            self.assertTrue(lists_with_scram(broker.outside, "a", "first-word"))
            self.assertTrue(lists_with_scram(broker.outside, "b", "second-word"))
            self.assertEqual(ctl(broker, "user", "delete", "b").returncode, 0)
            broker.restart()
            self.assertRegex(ctl(broker, "user", "list").stdout, r"\na +SCRAM-SHA-512\n$")
            self.assertIn("cluster      chosen.", ctl(broker, "cluster", "status").stdout)
            self.assertNotIn("-word", (broker.data_dir / "kafka-storage.args").read_text())

    def test_kafka_server_start_takes_a_file_and_overrides(self):
        broker = Launched()
        scripts = image_scripts(broker.root)
        (broker.root / "own.properties").write_text("num.partitions=2\nlog.retention.ms=5\n")
        broker.env |= WITH_PROGRAMS | {"CHRONIK_BROKER_HTTP_LISTEN": f"{broker.host}:{broker.http_port}"}
        broker.command = lambda: [scripts / "kafka-server-start", broker.root / "own.properties",
                                  "--override", "num.partitions=3"]
        with broker:
            self.assertRegex(ctl(broker, "config", "show").stdout, r"default_partitions .* 3\n.*log_retention_ms .* 5\n")
            self.assertEqual(run(scripts / "kafka-server-start", broker.root / "missing.properties").returncode, 78)

    def test_a_truststore_has_its_own_password(self):
        broker = Launched(LISTENER_SECURITY_PROTOCOL_MAP="IN:PLAINTEXT,OUT:SSL", SSL_CLIENT_AUTH="required",
                          SSL_KEYSTORE_TYPE="PEM",
                          SSL_TRUSTSTORE_PASSWORD="trust-word")
        authority = Authority(broker.root)
        certificate, key = authority.issue("broker")
        openssl("pkcs12", "-export", "-nokeys", "-in", authority.cert, "-passout", "pass:trust-word",
                "-out", broker.root / "trust")
        broker.env |= {"KAFKA_SSL_KEYSTORE_CERTIFICATE_CHAIN": certificate.read_text().replace("\n", " "),
                       "KAFKA_SSL_KEYSTORE_KEY": key.read_text().replace("\n", "\\n"),
                       "KAFKA_SSL_TRUSTSTORE_LOCATION": str(broker.root / "trust")}
        with broker, contextlib.closing(connect(broker.outside, authority, authority.issue("shop"))) as connection:
            self.assertEqual(len(connection.ask("Metadata", 9, topics=[])["brokers"]), 1)

    def test_brokers_that_log_in_to_each_other_keep_a_stranger_out(self):
        ports = free_ports(3)
        voters = ",".join(f"{node}@127.0.0.1:{port}" for node, port in enumerate(ports, 1))
        with contextlib.ExitStack() as stack:
            nodes = [Launched(NODE_ID=str(node), CONTROLLER_QUORUM_VOTERS=voters, LISTENER_SECURITY_PROTOCOL_MAP=BOTH_SASL,
                              INTER_BROKER_LISTENER_NAME="IN", SASL_ENABLED_MECHANISMS="PLAIN",
                              SASL_MECHANISM_INTER_BROKER_PROTOCOL="PLAIN",
                              LISTENER_NAME_IN_PLAIN_SASL_JAAS_CONFIG=f'{PLAIN} username="n" password="w" user_n="w";')
                     for node in (1, 2, 3)]
            for node, port in zip(nodes, ports, strict=True):
                node.env["KAFKA_LISTENERS"] += f",CONTROLLER://127.0.0.1:{port}"
                node.launch()
                stack.push(node)
            for node in nodes:
                node.await_log(READY, 60)
            with socket.create_connection(("127.0.0.1", ports[0]), deadline_for(30)) as stranger:
                stranger.sendall(b"CHRK" + bytes(60))
                nodes[0].await_log("the peer does not use TLS")


if __name__ == "__main__":
    unittest.main(verbosity=2)
