# SPDX-License-Identifier: Apache-2.0
"""Goal: every online command of chronikctl works through a Kafka listener, and only for those whom the ACLs allow.

Method: profiles of a super user, a reader and a user without rights; a table of commands that must cover the manual.
"""

import concurrent.futures
import re
import socket
import struct
import unittest
import unittest.mock

from chronik_process import Chronikd, deadline_for, wait_until
from cli.ctl_test import ENVIRONMENT, CtlTest, ctl
from cluster_nodes import SteadyCluster
from differential.wire import frame_request
from secure_nodes import SecureNode

LOCAL = {"log dump", "log verify", "log salvage", "archive list", "archive verify", "archive set-aside", "cluster rejoin",
         "plugin inspect", "profile list", "config from-kafka", "cluster init", "help"}
READS = ["cluster status", "cluster health", "cluster members", "cluster upgrade status", "partitions list", "balance status",
         "balance plan", "balance explain t 0", "archive status", "topic stats", "user list", "acl list",
         "client list", "client connections", "event list", "validator list", "policy status", "broker list",
         "cluster check --listener SASL_SSL", "recover"]
OTHERS = ["config show", "plugin list", "cluster upgrade finalize", "balance pause", "balance resume", "balance unpin",
          "support-bundle",
          "cluster maintenance end 1", "partitions transfer --topic t --partition 0 --to 1",
          "partitions move --topic t --replicas 1", "partitions elect --topic t", "topic create u", "topic describe u",
          "topic add-partitions u --partitions 2", "topic config set u retention.ms=1ms", "topic config get u",
          "topic config delete u retention.ms", "topic delete u", "produce t", "consume t",
          "topic delete-records t --before end --execute", "group reset-offsets g --topic t --to latest --execute",
          "group config set g consumer.session.timeout.ms=50000", "group config get g",
          "group config delete g consumer.session.timeout.ms", "broker config set max.connections=99", "broker config get",
          "broker config delete max.connections", "broker log-level info", "export",
          "group describe g", "group delete g", "user create v --password-stdin", "user set-password v --password-stdin",
          "telemetry set s --metrics *", "telemetry list", "telemetry delete s",
          "user delete v", "acl create --allow-principal User:v --producer --topic t", "acl delete --principal User:v",
          "quota set --user v producer_byte_rate=1MiB", "quota list", "quota delete --user v producer_byte_rate",
          "queue create q --topic t --dead-letters dlq.t", "queue describe q", "queue config set q share.delivery.count.limit=3",
          "queue config get q", "queue config delete q share.delivery.count.limit", "queue dead-letters q",
          "queue redrive q --execute", "group delete-offsets q --topic t", "queue delete q"]
# A single node declines most of these, and must give the reason that its socket gives.
AS_ON_THE_SOCKET = ["cluster safe-to-stop", "group queues", "store list", "store drain default", "store replace default",
                    "store move absent --topic t --partition 0",
                    "store purge default", "topic deleted", "topic restore t", "topic purge t",
                    "cluster add 2 --addr 127.0.0.1:1", "cluster decommission 1", "cluster recommission 1",
                    "cluster maintenance begin 2", "cluster recover-metadata", "partitions recover", "datacenter status",
                    "datacenter switch b", "datacenter failover", "archive take-over", "topic add-replicas t",
                    "link check l --source nowhere --topics t", "link create l --source nowhere --topics t", "link status",
                    "link pause l", "link resume l", "link verify l", "link promote l", "link delete l",
                    "link update l --rate 1", "link export l", "link list", "policy check", "archive flush"]
# As in Kafka, these list only what the client may see.
FILTERED = ["topic list", "group list", "queue list"]
# These need a file or a transaction; apply_test.py and operator_tasks_test.py run them under ACLs.
ELSEWHERE = ["apply", "transaction list", "transaction describe", "transaction abort"]


class Locked(CtlTest):
    def setUp(self):
        self.node = self.enterContext(SecureNode(security='authorization = true\nsuper_users = ["User:root"]',
                                                 more="[groups]\noffsets_topic_partitions = 1"))
        self.local = ("--data-dir", self.node.data_dir)
        self.enterContext(unittest.mock.patch.dict(ENVIRONMENT, XDG_CONFIG_HOME=str(self.node.root),
                                                   CHRONIKCTL_PASSWORD="s3cret"))
        (self.node.root / "chronik").mkdir()
        for user in ("root", "reader", "nobody"):
            self.ok(*self.local, "user", "create", user, "--password-stdin", stdin="s3cret")
            (self.node.root / f"chronik/{user}.properties").write_text(
                f"bootstrap.servers={self.node.address_of('SASL_SSL')}\nsecurity.protocol=sasl_ssl\nsasl.username={user}\n"
                f"ssl.ca.location={self.node.authority.cert}\nsasl.mechanism=SCRAM-SHA-256\n")
        self.ok(*self.local, "acl", "create", "--allow-principal", "User:reader", "--allow-principal", "User:ANONYMOUS",
                "--operation", "describe", "--cluster")
        self.works("root", "topic create t")

    def run_as(self, user, command):
        return ctl("--timeout", 50, "--profile", user, *command.split(), stdin="n3w\n")

    def works(self, user, command):
        answer = self.run_as(user, command)
        self.assertEqual(answer.code, 0, f"{command}: {answer.err}")
        return answer

    def refused(self, user, command):
        answer = self.run_as(user, command)
        # A group is found by a listing, which leaves it out unless the user may describe the cluster.
        hidden = user == "nobody" and command.startswith(("group de", "queue describe", "queue redrive"))
        self.assertEqual(answer.code, 4 if hidden else 1, f"{command}: {answer.err}")
        self.assertRegex(answer.err, "that this client may describe" if hidden else "(?i)authorization.failed", command)

    def test_each_command_works_for_a_super_user_and_is_refused_without_rights(self):
        listed = [*LOCAL, *READS, *OTHERS, *AS_ON_THE_SOCKET, *FILTERED, *ELSEWHERE]
        for name in re.findall(r"(?m)^## ([a-z].*)", self.ok("generate-docs").out):
            self.assertTrue(any(f"{command} ".startswith(f"{name} ") for command in listed), name)
        wait_until(lambda: self.run_as("root", "cluster health").code == 0, 60, "healthy")
        for command in READS + OTHERS:
            with self.subTest(command):
                self.refused("nobody", command)
                (self.works if command in READS else self.refused)("reader", command)
                self.works("root", command)
        for command in AS_ON_THE_SOCKET:
            with self.subTest(command):
                self.refused("nobody", "--broker 1 " + command)
                here, there = ctl(*self.local, *command.split()), self.run_as("root", "--broker 1 " + command)
                self.assertEqual((there.code, there.err), (here.code, here.err))
        self.works("root", "group reset-offsets g --topic t --to latest --execute")
        self.works("root", "queue create t --topic t")
        for command in FILTERED:
            self.assertRegex(self.works("root", command).out, r"(?m)^[tg] ")
            self.assertNotRegex(self.works("nobody", command).out, r"(?m)^[tg] ")
        self.refused("reader", "group list")
        self.assertRegex(self.run_as("reader", "group list").out, r"(?m)^g .* -$", "the lag is hidden")
        self.assertIn("cluster_id", self.run_as("reader", "support-bundle").json["cluster"], "the rest is printed")

    def test_changes_and_denials_are_audited_without_passwords(self):
        self.works("root", "user create v --password-stdin")
        self.refused("reader", "balance pause")
        expected = {("change", "User:root", "POST /v1/users/create"), ("denied", "User:reader", "ChronikAdmin")}
        wait_until(lambda: expected <= {(event["event"], event["principal"], event["request"]) for event in self.node.audit()
                                        if event["listener"] == "SASL_SSL"}, 20, "the audit log")
        self.assertNotIn("n3w", self.node.audit_log.read_text())
        self.assertIn("for POST /v1/balance/pause", self.node.audit_log.read_text())

    def status_of(self, port, method, target, body=b""):
        fields = b"".join(struct.pack(size, len(field)) + field for size, field in ((">h", method), (">h", target), (">i", body)))
        with socket.create_connection(("127.0.0.1", port), deadline_for(30)) as connection:
            connection.sendall(frame_request(17000, 0, fields))
            head = connection.makefile("rb").read(10)
        return struct.unpack(">h", head[8:])[0] if head else "closed"

    def test_other_spellings_need_the_same_rights(self):
        for request, status in (((b"GET", b"/v1/cluster"), 200),
                                ((b"GET", b"/v1/%63onfig"), 403), ((b"GET", b"/v1/config/"), 403),
                                ((b"get", b"/v1/cluster"), 403), ((b"GET", b"/v1/balance/pause"), 405), ((b"GET", b"%"), 400),
                                ((b"GET", b"/v1/cluster", bytes(70000)), 413)):
            self.assertEqual(self.status_of(self.node.port, *request), status, request[:2])
        self.assertEqual(self.status_of(self.node.ports["SASL_PLAINTEXT"], b"GET", b"/v1/cluster"), "closed", "before a login")

    def test_profiles(self):
        self.assertIn("did you mean 'root'", self.run_as("roto", "topic list").err)
        self.assertIn("reader.properties", self.ok("profile", "list").out)
        with unittest.mock.patch.dict(ENVIRONMENT, CHRONIKCTL_PROFILE="root"), concurrent.futures.ThreadPoolExecutor(12) as pool:
            list(pool.map(lambda _: self.ok("--timeout", 50, "user", "list"), range(12)))


class ThroughGroups(CtlTest):
    """The same table for tokens. Every right comes from a group, and so does the denial of all of them to "nobody"."""

    run_as, works, refused = Locked.run_as, Locked.works, Locked.refused
    test_each_command = Locked.test_each_command_works_for_a_super_user_and_is_refused_without_rights

    def setUp(self):
        self.node = self.enterContext(SecureNode(security="authorization = true",
                                                 more='groups_claim = "groups"\n[groups]\noffsets_topic_partitions = 1'))
        self.local = ("--data-dir", self.node.data_dir)
        self.enterContext(unittest.mock.patch.dict(ENVIRONMENT, XDG_CONFIG_HOME=str(self.node.root)))
        (self.node.root / "chronik").mkdir()
        for user, groups in {"root": ["admins"], "reader": ["readers", "unused"], "nobody": ["admins", "suspended"]}.items():
            token = self.node.root / f"{user}.token"
            token.write_text(self.node.provider.token(user, groups=groups))
            (self.node.root / f"chronik/{user}.properties").write_text(
                f"bootstrap.servers={self.node.address_of('SASL_SSL')}\nsecurity.protocol=sasl_ssl\n"
                f"ssl.ca.location={self.node.authority.cert}\nsasl.mechanism=OAUTHBEARER\n"
                f"sasl.oauthbearer.token.endpoint.url=file://{token}\n")
        self.ok(*self.local, "acl", "create", "--allow-principal", "Group:readers", "--operation", "describe", "--cluster")
        self.ok(*self.local, "acl", "create", "--allow-principal", "Group:admins", "--deny-principal", "Group:suspended",
                "--operation", "all", "--cluster", "--topic", "*", "--group", "*", "--transactional-id", "*")
        self.works("root", "topic create t")

    def test_the_audit_log_names_the_deciding_group(self):
        self.works("root", "balance pause")
        self.refused("nobody", "balance pause")
        self.refused("reader", "balance pause")
        expected = {("change", "User:root", "CreateTopics", "Group:admins"),
                    ("change", "User:root", "POST /v1/balance/pause", "Group:admins"),
                    ("denied", "User:nobody", "ChronikAdmin", "Group:suspended"), ("denied", "User:reader", "ChronikAdmin")}
        wait_until(lambda: expected <= {(event["event"], event["principal"], event["request"], *event.get("groups", []))
                                        for event in self.node.audit()}, 20, "the audit log")


class Open(CtlTest):
    def test_without_authorization_the_operator_has_to_open_it(self):
        for config, code in (("", 1), ('remote = "off"', 1), ('remote = "open"\nlisten = "off"', 1), ('remote = "open"', 0)):
            with Chronikd(config=f"[admin]\n{config}") as node:
                answer = ctl("--bootstrap", node.address, "balance", "pause")
                self.assertEqual((answer.code, "admin.remote" in answer.err), (code, code == 1), answer.err)

    def test_a_node_leaves_and_rejoins(self):
        with SteadyCluster(4, more='[admin]\nremote = "open"\n') as cluster:
            there, last = ("--timeout", 50, "--format", "json", "--bootstrap", cluster.nodes[1].address), cluster.nodes[4]
            cluster.create("t", 4)
            self.assertIn("--broker", ctl(*there, "cluster", "safe-to-stop").err)
            self.assertEqual(self.ok(*there, "--broker", 3, "support-bundle").json["cluster"]["node_id"], 3)
            wait_until(lambda: self.ok(*there, "topic", "stats").json["topics"][0]["complete"], 60, "all replicas count")
            self.assertFalse(self.ask(last, "topic", "stats")["topics"][0]["complete"])
            self.ok(*there, "cluster", "decommission", 4, "--wait")
            wait_until(lambda: "retired" in (last.data_dir / "identity.json").read_text(), 60, "it knows")
            self.assertTrue(self.ask(last, "cluster", "safe-to-stop")["safe"])
            self.assertIn("stop it first", ctl("--data-dir", last.data_dir, "cluster", "rejoin").err)
            last.terminate()
            self.ask(last, "cluster", "rejoin")
            last.start()
            self.assertEqual(len(self.ask(last, "cluster", "members")["members"]), 4)


if __name__ == "__main__":
    unittest.main()
