# SPDX-License-Identifier: Apache-2.0
"""Goal: chronik answers the calls that ksqlDB and Schema Registry make at their start, with and without ACLs.

Method: interop/java/PlatformStart.java replays the calls on one node and on three. Apache Kafka must give the same answers, which
validates the program and the expectations. Neither product itself is run.
"""

import contextlib
import subprocess
import unittest

import interop_test
from chronik_process import deadline_for, free_ports, wait_until
from cluster_nodes import SteadyCluster
from interop_security_test import PASSWORD, Node
from interop_security_tools_test import AuthorizingKafka, needs_java, needs_kafka, write_login
from secure_nodes import (ALL, CLUSTER, CREATE, DESCRIBE, GROUP, PREFIXED, READ, TOPIC, TRANSACTIONAL_ID, WRITE, allow, connect,
                          set_password)

DESCRIBE_CONFIGS = 10
COMMANDS = "_confluent-ksql-default__command_topic"
ACLS = {"ksqldb": [(DESCRIBE_CONFIGS, CLUSTER, "kafka-cluster"), (ALL, TOPIC, "_confluent-ksql-default_", PREFIXED),
                   (WRITE, TRANSACTIONAL_ID, "default_")],
        "registry": [*((operation, TOPIC, "_schemas") for operation in (CREATE, READ, WRITE, DESCRIBE, DESCRIBE_CONFIGS)),
                     (READ, GROUP, "schema-registry", PREFIXED)]}
EVERY_CLUSTER_OPERATION = "CREATE, ALTER, DESCRIBE, CLUSTER_ACTION, DESCRIBE_CONFIGS, ALTER_CONFIGS, IDEMPOTENT_WRITE"


def expected(nodes, authorization):
    return ["cluster-id true", f"nodes {nodes}", f"cluster-operations [{'' if authorization else EVERY_CLUSTER_OPERATION}]",
            "default-replicas true", "deletes true", f"authorizer {str(authorization).lower()}", "listed-after-validation false",
            f"shape {COMMANDS} 1 {nodes}",
            "topic-operations [READ, WRITE, CREATE, DELETE, ALTER, DESCRIBE, DESCRIBE_CONFIGS, ALTER_CONFIGS]",
            "null-configs []", "differing-configs []", "empty-end 0", "commands [statement=first, statement=last]",
            f"registry-sees [{'' if authorization else COMMANDS}]", "schemas [NOOP=null]", f"shape _schemas 1 {nodes}",
            "policy compact", "elected v0 host:8081"]


class SaslCluster(SteadyCluster):
    """Three nodes, each with a SASL listener beside the plain one."""

    def __init__(self, authorization):
        self.sasl_addresses = []
        security = '[security]\nauthorization = true\nsuper_users = ["User:ANONYMOUS"]\n' if authorization else ""
        super().__init__(more=f"{interop_test.GROUPS}[transactions]\nstate_topic_partitions = 5\n{security}")

    def make_node(self, number, client, config):
        node = super().make_node(number, client, config)
        self.sasl_addresses.append(f"127.0.0.1:{free_ports(1)[0]}")
        node.env["CHRONIK_BROKER_LISTENERS"] = f"SASL_PLAINTEXT@{self.sasl_addresses[-1]}"
        return node


def knows(address, user):
    with contextlib.closing(connect(address)) as connection:
        return connection.ask("DescribeUserScramCredentials", 0, users=[{"name": user}])["results"][0]["error_code"] == 0


@needs_java
class Start(unittest.TestCase):
    maxDiff = None

    def replay(self, folder, plain_addresses, sasl_addresses, authorization):
        with contextlib.closing(connect(plain_addresses[0])) as admin:
            for user, acls in ACLS.items():
                for acl in acls if authorization else ():
                    allow(admin, f"User:{user}", *acl)
                set_password(admin, user, PASSWORD)
        wait_until(lambda: all(knows(address, "registry") for address in plain_addresses), 10, "every node has the last change")
        ran = subprocess.run([*interop_test.Java.command[:-1], "PlatformStart", ",".join(sasl_addresses),
                              str(len(sasl_addresses)), *(write_login(folder / user, user) for user in ACLS)],
                             capture_output=True, text=True, timeout=deadline_for(60), check=False)
        self.assertEqual(ran.returncode, 0, ran.stdout + ran.stderr)
        self.assertEqual(ran.stdout.splitlines(), expected(len(sasl_addresses), authorization))

    def test_on_one_node(self):
        for authorization in (False, True):
            with self.subTest(authorization=authorization), Node(authorization) as node:
                self.replay(node.root, [node.address], [node.address_of("SASL_PLAINTEXT")], authorization)

    def test_on_three_nodes(self):
        for authorization in (False, True):
            with self.subTest(authorization=authorization), SaslCluster(authorization) as cluster:
                self.replay(cluster.root, cluster.addresses.split(","), cluster.sasl_addresses, authorization)

    @needs_kafka
    def test_apache_kafka_gives_the_same_answers(self):
        with AuthorizingKafka() as kafka:
            self.replay(kafka.root, [kafka.addresses], [kafka.sasl_address], authorization=True)


if __name__ == "__main__":
    unittest.main(verbosity=2)
