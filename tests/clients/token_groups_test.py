# SPDX-License-Identifier: Apache-2.0
"""Goal: the ACLs of a client's groups apply on every path, and follow its latest login.

Method: tokens in the shapes of Keycloak and Entra ID, single requests and librdkafka; the example plugin for passwords.
"""

import json
import pathlib
import tempfile
import time
import unittest
import uuid

from chronik_process import BUILD, plugins_with, wait_until
from clients.security_test import AUTHENTICATION_FAILED, TOPIC_DENIED, bearer, produce, topic_error
from cluster.client_access_test import PASSWORDS, LockedCluster, produce_error
from cluster_nodes import ctl
from secure_nodes import (ALL, AUDIENCE, DENY, GROUP, ISSUER, READ, TOPIC, IdentityProvider, SecureNode, allow, authenticate,
                          connect, login)
from share_members import ShareMember, acquired, configure, partitions_of

UNKNOWN_TOPIC, GROUP_DENIED = 3, 30
OVERAGE = {"_claim_names": {"groups": "src1"}, "_claim_sources": {"src1": {"endpoint": "https://graph.example/groups"}}}


def present(connection, token):
    """Logs in, or does so again, and returns the error code."""
    response = authenticate(connection, "OAUTHBEARER", bearer(token))
    if response["auth_bytes"]:  # the reason of a failure, which the client acknowledges
        response = connection.ask("SaslAuthenticate", 2, auth_bytes=b"\x01")
    return response["error_code"]


class GroupsTest(unittest.TestCase):
    OAUTH = ""

    @classmethod
    def setUpClass(cls):
        cls.node = cls.enterClassContext(SecureNode(True, more=cls.OAUTH + "\n[groups]\noffsets_topic_partitions = 1"))
        cls.sasl = cls.node.address_of("SASL_PLAINTEXT")
        cls.admin = connect(cls.node.address)
        cls.addClassCleanup(cls.admin.close)

    def create(self, topic):
        new = {"name": topic, "num_partitions": 1, "replication_factor": 1}
        self.assertEqual(self.admin.ask("CreateTopics", 7, topics=[new], timeout_ms=60000)["topics"][0]["error_code"], 0)

    def log_in(self, connection=None, expected=0, **claims):
        connection = connection or connect(self.sasl)
        self.addCleanup(connection.close)
        self.assertEqual(present(connection, self.node.provider.token("alice", **claims)), expected)
        return connection

    def await_audit(self, detail, **fields):
        wait_until(lambda: any(fields.items() <= event.items() and detail in event["detail"] for event in self.node.audit()),
                   10, f"audit event {detail} {fields}")

    def apply(self, text, *options):
        path = self.node.root / "cluster.toml"
        path.write_text(text)
        answer = ctl(self.node, "apply", path, *options)
        self.assertEqual(answer.returncode, 0, answer.stderr)
        return answer.stdout + answer.stderr

    def warnings_about(self, principal):
        created = ctl(self.node, "acl", "create", "--allow-principal", principal, "--operation", "read", "--topic", "warned")
        self.assertEqual(created.returncode, 0, created.stderr)
        return created.stderr, self.apply(f'[[acls]]\nprincipal = "{principal}"\noperations = ["read"]\ntopic = "planned"\n')


class WithoutAClaim(GroupsTest):
    def test_groups_in_a_token_mean_nothing_and_their_acls_are_warned_of(self):
        allow(self.admin, "Group:shop", ALL, TOPIC, "t")
        self.assertEqual(topic_error(self.log_in(groups=["shop"], hasgroups=True), "t"), TOPIC_DENIED)
        for output in self.warnings_about("Group:shop"):
            self.assertIn("security.oauth.groups_claim is not set", output)
        denied = ctl(self.node, "acl", "create", "--deny-principal", "Group:shop", "--operation", "read", "--topic", "t")
        self.assertEqual(denied.returncode, 2)
        self.assertIn("security.oauth.groups_claim is not set", denied.stderr)


class KeycloakRoles(GroupsTest):
    OAUTH = 'groups_claim = "realm_access.roles"'

    def test_nested_roles_count_and_a_token_without_them_is_refused(self):
        allow(self.admin, "Group:shop", ALL, TOPIC, "t")
        roles = {"roles": ["offline_access", "shop"]}
        self.assertEqual(topic_error(self.log_in(realm_access=roles), "t"), UNKNOWN_TOPIC)
        self.assertEqual(topic_error(self.log_in(realm_access={"roles": []}, resource_access={"kafka": roles}), "t"),
                         TOPIC_DENIED)
        self.log_in(expected=AUTHENTICATION_FAILED, groups=["shop"])
        self.await_audit("User:alice: the token's claim 'realm_access.roles' is missing", event="authentication_failed")


class Cognito(GroupsTest):
    OAUTH = 'audience_claim = "client_id"\ngroups_claim = "cognito:groups"'

    def test_the_audience_is_in_the_named_claim_only(self):
        groups = {"cognito:groups": ["shop"]}
        allow(self.admin, "Group:shop", ALL, TOPIC, "t")
        self.assertEqual(topic_error(self.log_in(aud=None, client_id=AUDIENCE, **groups), "t"), UNKNOWN_TOPIC)
        self.log_in(expected=AUTHENTICATION_FAILED, client_id="another", **groups)
        self.log_in(expected=AUTHENTICATION_FAILED, **groups)
        self.await_audit("no audience in the claim 'client_id'", event="authentication_failed")


class GroupsClaim(GroupsTest):
    OAUTH = 'groups_claim = "groups"\ngroups_required = false'

    def write(self, topic, groups):
        token = self.node.provider.token("alice", groups=groups)
        return produce({"bootstrap.servers": self.sasl, "security.protocol": "SASL_PLAINTEXT", "sasl.mechanism": "OAUTHBEARER",
                        "oauth_cb": lambda _: (token, time.time() + 3600)}, topic, [b"value"])

    def test_an_idempotent_producer_writes_through_a_group_unless_another_is_denied(self):
        self.create("orders")
        allow(self.admin, "Group:/shop/eu", ALL, TOPIC, "orders")
        allow(self.admin, "Group:/shop/eu", ALL, TOPIC, "returns")
        allow(self.admin, "Group:/guests", ALL, TOPIC, "orders", permission=DENY)
        self.assertEqual(self.write("orders", ["/shop/eu"]), [])
        self.assertEqual(self.write("orders", ["/shop/eu", "/guests"]), [TOPIC_DENIED])
        self.await_audit("topic 'orders'", event="denied", principal="User:alice", groups=["Group:/guests"])

    def test_entras_200_groups_fit_and_a_token_with_fewer_than_all_is_refused(self):
        groups = [str(uuid.UUID(int=number)) for number in range(200)]
        allow(self.admin, "User:alice", ALL, TOPIC, "payroll")
        allow(self.admin, f"Group:{groups[-1]}", ALL, TOPIC, "payroll", permission=DENY)
        self.assertEqual(topic_error(self.log_in(groups=groups), "payroll"), TOPIC_DENIED)
        self.assertEqual(topic_error(self.log_in(), "payroll"), UNKNOWN_TOPIC)
        for marker, claims in (("_claim_names", OVERAGE), ("hasgroups", {"hasgroups": True})):
            self.log_in(expected=AUTHENTICATION_FAILED, **claims)
            self.await_audit(f"is incomplete, as '{marker}' shows", event="authentication_failed")
        connection = self.log_in(self.log_in(groups=groups), AUTHENTICATION_FAILED, **OVERAGE)
        self.assertEqual(connection.stream.read(1), b"", "a refused re-authentication ends the connection")

    def test_a_fetch_session_follows_the_groups_of_the_latest_token(self):
        def fetch(connection, epoch, session=0, topics=()):
            response = connection.ask("Fetch", 11, max_wait_ms=0, session_id=session, session_epoch=epoch, topics=list(topics))
            partition = response["responses"][0]["partitions"][0]
            return response["session_id"], partition["error_code"], bool(partition["records"])

        self.create("fetched")
        allow(self.admin, "Group:readers", ALL, TOPIC, "fetched")
        allow(self.admin, "Group:suspended", READ, TOPIC, "fetched", permission=DENY)
        self.assertEqual(self.write("fetched", ["readers"]), [])
        reader = self.log_in(groups=["readers"])
        session, *first = fetch(reader, 0, topics=[{"topic": "fetched", "partitions": [{"partition_max_bytes": 1000}]}])
        self.assertEqual((session != 0, first), (True, [0, True]))
        steps = (([], TOPIC_DENIED), (["readers"], 0), (["readers", "suspended"], TOPIC_DENIED), (["readers"], 0))
        for epoch, (groups, error) in enumerate(steps, 1):
            self.assertEqual(fetch(self.log_in(reader, groups=groups), epoch, session), (session, error, not error), groups)
        self.assertEqual(fetch(self.log_in(), len(steps) + 1, session), (session, TOPIC_DENIED, False), "another connection")

    def test_a_share_session_follows_the_groups_of_the_latest_token(self):
        self.create("jobs")
        allow(self.admin, "Group:workers", ALL, TOPIC, "jobs")
        allow(self.admin, "Group:workers", READ, GROUP, "q")
        allow(self.admin, "Group:paused", READ, TOPIC, "jobs", permission=DENY)
        member = ShareMember(self.node.address, "jobs", "q", "worker")
        self.addCleanup(member.close)
        configure(self.admin.ask, "q", {"share.auto.offset.reset": "earliest"})
        member.join()
        worker = self.log_in(groups=["workers"])

        def fetch(groups):
            response = self.log_in(worker, groups=groups).ask("ShareFetch", 2, **member.request(()), max_wait_ms=20000,
                                                              min_bytes=1, max_records=500, batch_size=500)
            return response["error_code"] or partitions_of(response)[0]["error_code"], acquired(response)

        self.assertEqual(self.write("jobs", ["workers"]), [])
        self.assertEqual(fetch(["workers"]), (0, [(0, 0, 1)]))
        self.assertEqual(self.write("jobs", ["workers"]), [])
        self.assertEqual(fetch(["workers", "paused"]), (TOPIC_DENIED, []))
        self.assertEqual(fetch(["workers"]), (0, [(1, 1, 1)]))
        self.assertEqual(fetch([]), (GROUP_DENIED, []))

    def test_connections_show_their_groups(self):
        member = self.log_in(groups=[f"team-{number:02}" for number in range(30)])
        topic_error(member, "t")

        def listed():
            answer = ctl(self.node, "--format", "json", "client", "connections", "--principal", "Group:team-29")
            return [(row["principal"], row["group_count"], row["groups"][0]) for row in json.loads(answer.stdout)["connections"]]

        wait_until(lambda: listed() == [("User:alice", 30, "Group:team-00")], 10, "the connection is listed")

    def test_the_acl_of_a_group_draws_no_warning_and_is_not_pruned_as_unused(self):
        for output in self.warnings_about("Group:shop"):
            self.assertNotIn("matches", output)
        allow(self.admin, "Group:interns", READ, TOPIC, "hr.salaries", permission=DENY)
        self.assertRegex(self.apply('prefixes = ["hr."]\nacls = []\n', "--prune", "--execute"), "Group:interns.* is spared")
        self.assertIn("hr.salaries", ctl(self.node, "acl", "list", "--principal", "Group:interns").stdout)


class TokenCluster(LockedCluster):
    def __init__(self, directory):
        self.provider, self.jwks = IdentityProvider(directory), pathlib.Path(directory) / "jwks.json"
        self.jwks.write_text(self.provider.jwks())
        super().__init__()

    def make_node(self, number, client, config):
        node = super().make_node(number, client, config)
        with (node.root / "security.toml").open("a") as own:
            own.write(f'[security.oauth]\njwks_url = "file://{self.jwks}"\nissuer = "{ISSUER}"\naudience = ["{AUDIENCE}"]\n'
                      'groups_claim = "groups"\n')
        return node


class ThreeNodes(unittest.TestCase):
    def test_every_node_decides_by_groups_and_one_with_another_claim_is_named(self):
        def log_in(number, groups):
            connection = connect(cluster.sasl[number])
            self.addCleanup(connection.close)
            self.assertEqual(present(connection, cluster.provider.token("alice", groups=groups)), 0)
            return connection

        def create_error(connection, topic):
            new = {"name": topic, "num_partitions": 1, "replication_factor": 1}
            return connection.ask("CreateTopics", 7, topics=[new], timeout_ms=60000)["topics"][0]["error_code"]

        cluster = self.enterContext(TokenCluster(self.enterContext(tempfile.TemporaryDirectory())))
        admin = connect(cluster.nodes[1].address)
        self.addCleanup(admin.close)
        cluster.create("t", partitions=1)
        allow(admin, "Group:suspended", ALL, TOPIC, "*", permission=DENY)
        allow(admin, "Group:shop", ALL, TOPIC, "*")
        for number in cluster.nodes:
            member, suspended = log_in(number, ["shop"]), log_in(number, ["shop", "suspended"])
            wait_until(lambda c=member: topic_error(c, "t") != TOPIC_DENIED, 30, f"node {number} has the ACLs")
            self.assertEqual((create_error(suspended, f"t{number}"), produce_error(suspended, 0)), (TOPIC_DENIED, TOPIC_DENIED))
            self.assertEqual(create_error(member, f"t{number}"), 0)
        cluster.nodes[3].env |= {"CHRONIK_SECURITY_OAUTH_GROUPS_CLAIM": "roles"}
        cluster.nodes[3].restart()
        wait_until(lambda: "security.oauth.groups_claim: node 1 differs from node 3"
                   in ctl(cluster.nodes[1], "cluster", "health").stdout, 60, "the warning")


class Plugin(unittest.TestCase):
    def test_groups_from_the_authenticator_reach_the_authorizer_and_the_acls(self):
        root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        (root / "passwords").write_text(PASSWORDS.read_text().rstrip() + " Group:shop Group:guests Group:ruled\n")
        (root / "rules").write_text("allow Group:ruled describe topic by-rule\ndeny Group:ruled * topic denied-by-rule\n")
        more = (f'[plugins.authenticator]\nplugin = "auth_file"\npassword_file = "{root}/passwords"\n'
                f'[plugins.authorizer]\nplugin = "auth_file"\nrules_file = "{root}/rules"\n')
        directory = plugins_with(BUILD / "lib/chronik/examples/auth_file.so")
        node = self.enterContext(SecureNode(True, more=more, args=["--plugin-dir", str(directory)]))
        admin, alice = connect(node.address), login(node.address_of("SASL_PLAINTEXT"), "alice", "not-a-real-password")
        self.addCleanup(admin.close)
        self.addCleanup(alice.close)
        allow(admin, "Group:guests", ALL, TOPIC, "denied-by-acl", permission=DENY)
        for topic in ("by-acl", "denied-by-acl", "denied-by-rule"):
            allow(admin, "Group:shop", READ, TOPIC, topic)
        topics = ("by-acl", "by-rule", "denied-by-acl", "denied-by-rule", "other")
        self.assertEqual([topic for topic in topics if topic_error(alice, topic) != TOPIC_DENIED], ["by-acl", "by-rule"])


if __name__ == "__main__":
    unittest.main()
