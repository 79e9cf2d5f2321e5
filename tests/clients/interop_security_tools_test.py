# SPDX-License-Identifier: Apache-2.0
"""Goal: kafka-acls, kafka-configs and MirrorMaker 2 behave as against Apache Kafka.

Method: the commands of interop/security_tools.txt go to a node of each broker, and their output is compared. MirrorMaker 2 runs
between two nodes of chronik. Skips where a peer is missing (tests/peers/install_java_clients.sh, install_kafka_broker.sh).
"""

import difflib
import re
import unittest

import interop_test
import kafka_process
from chronik_process import free_ports, wait_until
from cluster_nodes import Writer, read_all
from interop_security_test import PASSWORD, Node, java_login, write_properties
from interop_test import PATIENCE_S, PEERS
from interop_tools_test import KAFKA_AS_SMALL, Shell, comparable, script
from secure_nodes import ALL, ALLOW, CLUSTER, GROUP, LITERAL, READ, TOPIC, WRITE, allow, set_password

needs_java = unittest.skipUnless(interop_test.Java.needs.exists(), "not installed: tests/peers/install_java_clients.sh")
needs_kafka = unittest.skipUnless(kafka_process.JARS.exists(), "not installed: tests/peers/install_kafka_broker.sh")


class AuthorizingKafka(kafka_process.Kafka):
    """One node with SCRAM on `sasl_address`; as with Node, the clients of the plain listener are super users."""

    def __init__(self):
        super().__init__(more=[*KAFKA_AS_SMALL, "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
                               "super.users=User:ANONYMOUS", "sasl.enabled.mechanisms=SCRAM-SHA-256",
                               "listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,SASL_PLAINTEXT:SASL_PLAINTEXT",
                               "listener.name.sasl_plaintext.scram-sha-256.sasl.jaas.config="
                               + java_login("SCRAM-SHA-256")["sasl.jaas.config"]])
        self.sasl_address = f"127.0.0.1:{free_ports(1)[0]}"
        config, listener = self.config(1), f"SASL_PLAINTEXT://{self.sasl_address}"
        config.write_text(re.sub(r"(?m)^(advertised\.)?listeners=.*", rf"\g<0>,{listener}", config.read_text()))


def write_login(path, user, password=PASSWORD):
    return write_properties(path, {"security.protocol": "SASL_PLAINTEXT"} | java_login("SCRAM-SHA-256", user, password))


@needs_java
class Tools(unittest.TestCase):
    @staticmethod
    def answer(shell, sasl_address, command):
        status, output, errors = shell.run(command.lstrip("~"), brokers=sasl_address if "--command-config" in command else None)
        # ACLs and SCRAM mechanisms come in the order of a hash table, and the first ACL of a list is indented differently.
        output = re.sub(r"(?m)^[ \t]+", "", output)
        output = re.sub(r"(SCRAM-SHA-512=\S+), (SCRAM-SHA-256=\S+)", r"\2, \1", output)
        return comparable((status, output, errors), command.startswith("~"))

    @needs_kafka
    def test_commands_print_what_they_print_with_apache_kafka(self):
        with Node() as node, AuthorizingKafka() as kafka, Shell(node.address) as ours, Shell(kafka.addresses) as theirs:
            login = write_login(node.root / "alice", "alice", "secret").read_text()
            ours.file("alice", login), theirs.file("alice", login)
            for command, _ in script("security_tools.txt"):
                with self.subTest(command):
                    got = self.answer(ours, node.address_of("SASL_PLAINTEXT"), command)
                    want = self.answer(theirs, kafka.sasl_address, command)
                    if got != want and re.search("--describe|--list", command):  # Kafka may answer before a change applies
                        want = self.answer(theirs, kafka.sasl_address, command)
                    if got != want:
                        self.fail("\n" + "\n".join(difflib.unified_diff(want, got, "Apache Kafka", "chronik", lineterm="", n=1)))

    def test_the_level_of_a_logger_is_described_changed_and_reset(self):
        with Node() as node, Shell(node.address) as shell:
            def configure(arguments):
                status, output, errors = shell.run(f"ConfigCommand --broker-logger 1 {arguments}")
                self.assertEqual(status, 0, output + errors)
                return dict(re.findall(r"(\S+)=([A-Z]+) sensitive=false", output))
            before = configure("--describe")
            self.assertEqual(before["root"], "INFO")
            configure("--alter --add-config root=DEBUG")
            self.assertEqual(configure("--describe")["root"], "DEBUG")
            _, _, errors = shell.run("ConfigCommand --broker-logger 1 --alter --add-config root=LOUD")
            self.assertIn("InvalidConfigurationException", errors)
            configure("--alter --add-config root=INFO")
            self.assertEqual(configure("--describe"), before)


@needs_java
class MirrorMaker(unittest.TestCase):
    def start(self, authorization):
        """Mirrors the topic `orders` from one new node to another, over TLS and SCRAM."""
        self.source, self.target = (self.enterContext(Node(authorization)) for _ in range(2))
        self.source.create("orders", 1)
        properties = {"clusters": "a,b", "a->b.enabled": "true", "a->b.topics": "orders", "sync.topic.acls.interval.seconds": 1,
                      "emit.heartbeats.enabled": "false", "replication.factor": 1,
                      "offset.storage.partitions": 1, "status.storage.partitions": 1,
                      **{f"{kind}.topic.replication.factor": 1 for kind in ("offset-syncs", "heartbeats", "checkpoints")},
                      **{f"{kind}.storage.replication.factor": 1 for kind in ("config", "offset", "status")}}
        for name, node in (("a", self.source), ("b", self.target)):
            set_password(node.admin, "mirror", PASSWORD)
            for resource in ((TOPIC, "*"), (GROUP, "*"), (CLUSTER, "kafka-cluster")) if authorization else ():
                allow(node.admin, "User:mirror", ALL, *resource)
            own = node.java_tls() | java_login("SCRAM-SHA-512", "mirror", PASSWORD)
            own["bootstrap.servers"] = node.address_of("SASL_SSL")
            properties |= {f"{name}.{key}": value for key, value in own.items()}
        java = (*interop_test.Java.command[:-2], f"{PEERS}/java/connect/*", "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn",
                "-Dorg.slf4j.simpleLogger.log.org.apache.kafka.connect.mirror.MirrorSourceConnector=debug")
        self.mirror = interop_test.Program(java, "org.apache.kafka.connect.mirror.MirrorMaker",
                                           str(write_properties(self.source.root / "mirror.properties", properties)))
        self.addCleanup(self.mirror.kill)

    def wait(self, condition, what):
        try:
            wait_until(lambda: self.mirror.process.poll() is not None or condition(), PATIENCE_S, what)
        except AssertionError as late:
            raise AssertionError(f"{late}; {self.mirror.tail()}") from None
        self.assertIsNone(self.mirror.process.poll(), self.mirror.tail())

    def logged(self, pattern):
        return [line for line in list(self.mirror.errors) if re.search(pattern, line)]

    def mirrored_acls(self):
        resources = self.target.admin.ask("DescribeAcls", 3, resource_type_filter=TOPIC, resource_name_filter="a.orders",
                                          pattern_type_filter=LITERAL, principal_filter=None, host_filter=None, operation=1,
                                          permission_type=ALLOW)["resources"]
        return {(acl["principal"], acl["operation"]) for resource in resources for acl in resource["acls"]}

    def test_records_and_topic_acls_are_mirrored_without_the_right_to_write(self):
        self.start(authorization=True)
        for principal, operation in (("User:writer", WRITE), ("User:owner", ALL), ("User:reader", READ)):
            allow(self.source.admin, principal, operation, TOPIC, "orders")
        writer = Writer(self.source.address, "orders")
        wait_until(lambda: len(writer.acked) >= 100, 30, "records are written")
        writer.stop()
        self.wait(lambda: ("User:reader", READ) in self.mirrored_acls(), "the ACLs are mirrored")
        self.assertEqual(self.mirrored_acls(), {("User:owner", READ), ("User:reader", READ)})
        allow(self.source.admin, "User:late", READ, TOPIC, "orders")
        self.wait(lambda: ("User:late", READ) in self.mirrored_acls(), "a later ACL is mirrored")
        self.wait(lambda: self.target.admin.ask("Metadata", 12, topics=[{"name": "a.orders"}], allow_auto_topic_creation=False)
                  ["topics"][0]["error_code"] == 0, "the topic is mirrored")
        self.wait(lambda: read_all(self.target.address, "a.orders") == writer.acked, "the records are mirrored")
        self.assertEqual(self.logged(r"\] ERROR |Could not sync"), [])

    def test_without_authorization_the_sync_of_acls_is_skipped_without_an_error(self):
        self.start(authorization=False)
        self.wait(lambda: len(self.logged("skipping topic ACL sync|ERROR.*ACL")) >= 3, "three syncs are tried")
        self.assertEqual(self.logged(r"\] ERROR "), [])


if __name__ == "__main__":
    unittest.main(verbosity=2)
