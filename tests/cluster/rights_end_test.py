# SPDX-License-Identifier: Apache-2.0
"""Goal: a right has ended on every node once its command succeeds, and no ACL is stored and then ignored unasked.

Method: real brokers. A node is cut off by stopping its process, and then those of the others.
"""

import contextlib
import signal
import unittest

from chronik_process import Chronikd, deadline_for, wait_until
from cluster.client_access_test import LockedCluster
from cluster_nodes import SteadyCluster, admin, ctl
from secure_nodes import SecureNode, connect, set_password

NOT_IN_TIME, NEEDS_OPERATOR = 5, 78
DENY_INTERN = ("acl", "create", "--deny-principal", "User:intern", "--operation", "read", "--topic", "t")


def is_served(connection):
    with contextlib.suppress(OSError):
        return connection.ask("Metadata", 12, topics=[]) is not None
    return False


def faults(node):
    return {reason["kind"] for reason in admin(node, "GET", "/v1/cluster/health")[1]["reasons"]}


class ShortLease(LockedCluster):
    def make_node(self, number, client, config):
        node = super().make_node(number, client, config)
        node.env |= {"CHRONIK_SECURITY_MAX_METADATA_AGE": "3s", "CHRONIK_SECURITY_AUDIT_LOG": str(node.root / "audit.log")}
        return node


class CutOff(unittest.TestCase):
    def log_in(self, number, user):
        """Returns the connection, and the error code of the login; None if the broker closed the connection."""
        connection = connect(self.cluster.sasl[number])
        self.addCleanup(connection.close)
        self.assertEqual(connection.ask("SaslHandshake", 1, mechanism="PLAIN")["error_code"], 0)
        response = connection.ask("SaslAuthenticate", 2, auth_bytes=f"\0{user}\0secret".encode())
        return connection, response and response["error_code"]

    def await_login(self, number, user):
        def attempt():
            self.connection, error = self.log_in(number, user)
            return error == 0 and is_served(self.connection)
        wait_until(attempt, 60, f"node {number} serves {user}")
        return self.connection

    def test_a_node_that_misses_a_change_serves_nobody_whom_it_may_concern(self):
        cluster = self.cluster = self.enterContext(ShortLease())
        leader = admin(cluster.nodes[1], "GET", "/v1/cluster")[1]["metadata"]["leader"]
        number = next(number for number in cluster.nodes if number != leader)
        first, alone = cluster.nodes[leader], cluster.nodes[number]
        others = [node for node in cluster.nodes.values() if node is not alone]
        with contextlib.closing(connect(first.address)) as root:
            for user in ("leaver", "stayer"):
                set_password(root, user, "secret")
        session = self.await_login(number, "leaver")

        alone.freeze()
        deleted = ctl(first, "user", "delete", "leaver")
        self.assertEqual(deleted.returncode, 0, deleted.stderr)
        self.assertRegex(deleted.stderr, f"has not reached nodes? [0-9, ]*{number}.*end there within")
        for node in others:
            node.freeze()
        alone.process.send_signal(signal.SIGCONT)
        self.assertFalse(is_served(session), "an open connection")
        wait_until(lambda: "unconfirmed_rights" in faults(alone), 60, "health names the cause")
        for user in ("leaver", "stayer", "unknown"):
            self.assertIsNone(self.log_in(number, user)[1], "clients retry only a closed connection")
        wait_until(lambda: "max_metadata_age" in (alone.root / "audit.log").read_text(), 30, "the audit log names the cause")
        with contextlib.closing(connect(alone.address)) as root:
            self.assertIsNotNone(root.ask("DescribeCluster", 0), "no metadata can end the rights of this super user")

        for node in others:
            node.process.send_signal(signal.SIGCONT)
        self.await_login(number, "stayer")
        self.assertNotEqual(self.log_in(number, "leaver")[1], 0)
        wait_until(lambda: "unconfirmed_rights" not in faults(alone), 60, "the fault ends")

    def test_each_command_that_ends_a_right_names_a_node_that_is_down(self):
        cluster = LockedCluster()
        for node in cluster.nodes.values():
            node.env["CHRONIK_SECURITY_MAX_METADATA_AGE"] = "1h"
        first = self.enterContext(cluster).nodes[1]
        (first.root / "password").write_text("secret")
        file = first.root / "cluster.toml"
        file.write_text('[[users]]\nname = "a"\npassword_file = "password"\n')
        cluster.nodes[3].kill()
        wait_until(lambda: ctl(first, "apply", file, "--execute").returncode == 0, 60, "a new user needs no other node")
        (first.root / "password").write_text("another")
        for command in (DENY_INTERN, ("acl", "delete", "--all"), ("apply", file, "--execute"), ("user", "delete", "a")):
            answer = ctl(first, *command)
            self.assertEqual(answer.returncode, NOT_IN_TIME, command)
            self.assertRegex(answer.stderr, r"has not reached nodes? (2, )?3; the former rights end there within 3\d{3} s")


class UnsetAuthorization(unittest.TestCase):
    def test_an_acl_is_refused_on_every_path(self):
        node = self.enterContext(SecureNode())
        file = node.root / "cluster.toml"
        file.write_text('[[topics]]\nname = "t"\n[[acls]]\nprincipal = "User:a"\ntopic = "t"\noperations = ["read"]\n')
        link = ("link", "create", "l", "--source", node.address, "--topics", "t", "--acls")
        for command in (DENY_INTERN, ("apply", file, "--execute"), link):
            answer = ctl(node, *command)
            self.assertEqual(answer.returncode, 1, command)
            self.assertIn("write `authorization = true`", answer.stderr)
        self.assertEqual(admin(node, "GET", "/v1/acls")[1]["acls"], [])
        self.assertNotIn("[[topics]]", ctl(node, "export").stdout)

    def test_a_node_with_stored_acls_starts_only_once_it_is_told_what_to_do(self):
        node = self.enterContext(Chronikd(env={"CHRONIK_SECURITY_AUTHORIZATION": "false"}))
        self.assertEqual(ctl(node, *DENY_INTERN).returncode, 0)
        node.terminate()
        del node.env["CHRONIK_SECURITY_AUTHORIZATION"]
        node.launch()
        self.assertEqual(node.process.wait(deadline_for(60)), NEEDS_OPERATOR)
        self.assertIn("write `authorization = true`", node.log)
        node.env["CHRONIK_SECURITY_AUTHORIZATION"] = "false"
        node.start()
        self.assertEqual(len(admin(node, "GET", "/v1/acls")[1]["acls"]), 1)

    def test_a_running_node_that_ignores_an_acl_is_a_fault_but_keeps_its_clients(self):
        def serves():
            with contextlib.closing(connect(unset.address)) as connection:
                return is_served(connection)

        cluster = SteadyCluster(2)
        written, unset = cluster.nodes.values()
        written.env["CHRONIK_SECURITY_AUTHORIZATION"] = "true"
        self.enterContext(cluster)
        self.assertEqual(ctl(written, *DENY_INTERN).returncode, 0)
        wait_until(lambda: "ignored_acls" in faults(written), 60, "health names the cause")
        self.assertTrue(serves())
        self.assertEqual(ctl(written, "acl", "delete", "--all").returncode, 0)
        wait_until(lambda: "ignored_acls" not in faults(written), 60, "the fault ends")


if __name__ == "__main__":
    unittest.main()
