# SPDX-License-Identifier: Apache-2.0
"""Goal: chronikctl alone takes a locked broker from no users to producing and consuming, and explains each refusal.

Method: real brokers, one with only a sasl_ssl listener and one with every protocol; every command as a process.
"""

import http.client
import json
import os
import pathlib
import tempfile
import unittest

from chronik_process import Chronikd, deadline_for, free_ports, wait_until
from cli.ctl_test import CtlTest, ctl
from counting_relay import CountingRelay
from secure_nodes import Authority, SecureNode

PASSWORD = "s3cret =,pässword "
PATIENT = ("--timeout", 50)  # a slow machine must not turn a refusal into a timeout


class LockedNode(Chronikd):
    """A broker with ACLs on, whose only listener is sasl_ssl. Its certificate is not valid for 127.0.0.2."""

    def __init__(self, host="127.0.0.1"):
        root = pathlib.Path(tempfile.mkdtemp(prefix="chronik-locked-"))
        self.authority, self.audit_log = Authority(root), root / "audit.log"
        cert, key = self.authority.issue("broker")
        self.listener = f"{host}:{free_ports(1)[0]}"
        super().__init__(data_dir=root, config=f"""
            [[broker.listeners]]
            name = "SASL_SSL"
            listen = "{self.listener}"
            tls_cert_file = "{cert}"
            tls_key_file = "{key}"
            [security]
            authorization = true
            audit_log = "{self.audit_log}"
            [groups]
            offsets_topic_partitions = 1
            """)
        self.own_dir = True

    def command(self):
        return [word for word in super().command() if word not in ("--listen", self.address)]


class RecordingRelay(CountingRelay):
    seen = b""

    def note(self, data):
        self.seen += data


class SecurityCtlTest(CtlTest):
    def start(self, node):
        self.node = self.enterContext(node)
        self.there = ("--data-dir", node.data_dir, *PATIENT)

    def client(self, protocol="sasl_ssl", mechanism="SCRAM-SHA-512", user="alice", password=PASSWORD, **more):
        """The option that names a new client config. In `more`, '_' stands for '.'."""
        properties = {"security_protocol": protocol}
        if protocol.endswith("ssl"):
            properties["ssl_ca_location"] = self.node.authority.cert
        if protocol.startswith("sasl"):
            properties |= {"sasl_mechanism": mechanism, "sasl_username": user, "sasl_password": password}
        with tempfile.NamedTemporaryFile("w", encoding="utf-8", dir=self.node.root, delete=False) as file:
            file.writelines(f"{key.replace('_', '.')}={value}\n" for key, value in (properties | more).items())
        return "--client-config", file.name

    def create_user(self, name="alice"):
        self.ok(*self.there, "user", "create", name, "--password-stdin", stdin=PASSWORD + "\r\n")

    def refused(self, code, reason, *args, stdin=""):
        answer = ctl(*args, stdin=stdin)
        self.assertEqual(answer.code, code, f"{args}: {answer.out}{answer.err}")
        self.assertRegex(answer.err, reason)
        self.assertNotIn("s3cret", answer.out + answer.err)

    def refused_on_both_paths(self, reason, *options):
        self.refused(1, reason, *options, "topic", "list")  # librdkafka
        self.refused(1, reason, *options, "group", "list")  # chronikctl's own requests


class Locked(SecurityCtlTest):
    def setUp(self):
        self.start(LockedNode())

    def acl(self, *args):
        return self.ask(self.node, "acl", *args)["acls"]

    def test_from_no_users_to_producing_and_consuming(self):
        self.assertEqual(self.ask(self.node, "user", "list"), {"users": []})
        self.create_user()
        alice = (*self.there, *self.client())
        self.refused(1, "(?i)authoriz", *alice, "topic", "create", "t")
        self.acl("create", "--allow-principal", "User:alice", "--producer", "--consumer", "--topic", "t", "--group", "g")
        self.ok(*alice, "topic", "create", "t")
        mechanisms = ["PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512"]
        for count, mechanism in enumerate(mechanisms, 1):
            options = (*self.there, *self.client(mechanism=mechanism))
            self.ok(*options, "produce", "t", stdin=mechanism + "\n")
            reset = ("group", "reset-offsets", "g", "--topic", "t", "--to", "latest", "--execute")
            self.ok(*options, *reset)
            described = self.ok(*options, "--format", "json", "group", "describe", "g").json
            self.assertEqual(described["partitions"][0]["committed_offset"], count)
        from_file = ("--config", self.node.root / "chronik.toml", *PATIENT)
        self.assertEqual(self.ok(*from_file, *self.client(), "consume", "t").out.split(), mechanisms)
        self.refused(2, "no plaintext listener.*--client-config", *from_file, "topic", "list")

        self.acl("create", "--deny-principal", "User:alice", "--operation", "read", "--operation", "write", "--topic", "t")
        self.refused(1, "(?i)authoriz", *alice, "produce", "t", stdin="x\n")
        self.refused(1, "(?i)authoriz", *alice, "consume", "t")
        self.acl("delete", "--principal", "User:alice")
        for command in (["consume", "t"], ["group", "reset-offsets", "g", "--topic", "t", "--to", "latest"]):
            self.refused(1, "(?i)authoriz", *alice, *command)

    def test_passwords_change_and_stay_out_of_the_logs(self):
        name = "CN=a/b,O=\x1b[2J"
        self.create_user(name)
        self.assertIn("CN=a/b,O=\\x1b[2J", self.ok(*self.there, "user", "list").out)
        self.refused(1, "already exists", *self.there, "user", "create", name, "--password-stdin", stdin="s3cret2")
        self.ok(*self.there, *self.client(user=name), "group", "list")
        self.ok(*self.there, "user", "set-password", name, "--password-stdin", stdin="s3cret2\n")
        self.ok(*self.there, *self.client(user=name, password="s3cret2"), "group", "list")
        self.refused_on_both_paths("authentication of user .* failed", *self.there, *self.client(user=name))
        self.ok(*self.there, "user", "delete", name)
        self.refused(4, "there is no user", *self.there, "user", "delete", name)
        for password, reason in (("\n", "empty"), ("s3cret\0", "NUL"), ("x" * 5000, "more than")):
            self.refused(2, reason, *self.there, "user", "create", "b", "--password-stdin", stdin=password)
        self.refused(2, "--password-stdin", *self.there, "user", "create", "b")

        def changes():
            events = map(json.loads, self.node.audit_log.read_text().split("\n")[:-1])
            return [(e["principal"], e["request"], e["result"]) for e in events if e.get("listener") == "admin"]
        wait_until(lambda: len(changes()) >= 5, 10, "the audit log has the changes")
        self.assertEqual(changes(), [(f"uid:{os.geteuid()}", f"POST /v1/users/{action}", result) for action, result in (
            ("create", "ok"), ("create", "user_exists"), ("set-password", "ok"), ("delete", "ok"), ("delete", "not_found"))])
        self.assertNotIn("s3cret", self.node.audit_log.read_text() + self.node.log)

    def test_acls_are_filtered_and_not_deleted_by_accident(self):
        self.assertEqual(len(self.acl("create", "--allow-principal", "User:a&b", "--producer", "--topic", "t.", "--prefixed")), 3)
        denied = self.acl("create", "--deny-principal", "User:b", "--cluster", "--operation", "Alter", "--host", "10.0.0.1")
        self.assertEqual(denied, [{"principal": "User:b", "host": "10.0.0.1", "permission": "deny", "operation": "alter",
                                   "resource_type": "cluster", "pattern_type": "literal", "resource_name": "kafka-cluster"}])
        self.assertEqual(self.acl("list", "--cluster"), denied)
        self.assertEqual(len(self.acl("list", "--principal", "User:a&b")), 3)
        for code, reason, args in (
                (2, "--all", "delete"), (2, "--all", "delete --operation write"), (4, "no ACL", "delete --topic t."),
                (2, "User:b", "create --allow-principal b --topic t --operation read"),
                (2, "'fly'", "list --operation fly"), (2, "--operation", "create --allow-principal User:b --topic t"),
                (2, "--group", "create --allow-principal User:b --topic t --consumer")):
            self.refused(code, reason, *self.there, "acl", *args.split())
        self.assertIn("1 ACL deleted", self.ok(*self.there, "acl", "delete", "--topic", "t.", "--prefixed",
                                               "--operation", "write").out)
        self.assertEqual(len(self.acl("delete", "--all")), 3)
        self.assertEqual(self.acl("list"), [])

    def test_admin_commands_need_no_credentials(self):
        self.create_user()
        self.acl("create", "--allow-principal", "User:alice", "--producer", "--topic", "t")
        self.ok(*self.there, *self.client(), "topic", "create", "t")
        wait_until(lambda: ctl(*self.there, "cluster", "health").code == 0, 10, "the cluster is healthy")
        for command in ("cluster status", "cluster members", "cluster upgrade status", "cluster upgrade finalize",
                        "partitions list", "balance status", "balance plan", "balance pause", "balance resume",
                        "balance unpin", "balance explain t 0", "config show", "plugin list", "support-bundle"):
            self.ok(*self.there, *command.split())
        self.assertIn("not checked", self.ok(*self.there, "--bootstrap", self.node.listener, "user", "list").err)
        self.refused(2, "SASL_SSL.*--client-config", *self.there, "partitions", "elect")


class Listeners(SecurityCtlTest):
    def test_each_protocol_finds_its_listener_and_a_mismatch_is_explained(self):
        self.start(SecureNode())
        self.create_user()
        cert, key = self.node.authority.issue("client")
        mutual = self.client("ssl", ssl_certificate_location=cert, ssl_key_location=key)
        self.ok(*self.there, "topic", "create", "t")
        for client in (mutual, self.client("sasl_plaintext"), ()):
            self.ok(*self.there, *client, "topic", "describe", "t")  # uses both paths

        def at(listener):
            return "--bootstrap", self.node.address_of(listener), *PATIENT
        self.refused_on_both_paths("needs SASL.*--client-config", *at("SASL_PLAINTEXT"))
        stranger = Authority(self.node.root, "stranger")
        for reason, options in (
                ("needs TLS.*--client-config", at("SASL_SSL")), ("needs SASL", (*at("SASL_SSL"), *self.client("ssl"))),
                ("client certificate", (*at("SSL"), *self.client("ssl"))),
                ("has no SASL", ("--bootstrap", self.node.address, *PATIENT, *self.client("sasl_plaintext"))),
                ("TLS handshake", (*at("SASL_PLAINTEXT"), *self.client())),
                ("certificate of .* is rejected", (*at("SASL_SSL"), *self.client(ssl_ca_location=stranger.cert)))):
            self.refused(1, reason, *options, "group", "list")

    def test_no_new_password_crosses_a_listener_without_tls(self):
        relay = self.enterContext(RecordingRelay(0))
        self.start(SecureNode(authorization=True, args=["--advertised-listener", relay.address]))
        relay.port = self.node.port
        remote = ("--bootstrap", relay.address, *PATIENT)
        file = self.node.root / "cluster.toml"
        file.write_text('[[users]]\nname = "alice"\npassword_file = "password"\n')
        (self.node.root / "password").write_text("s3cret3")
        for command, password in ((("user", "create", "alice", "--password-stdin"), "s3cret1"),
                                  (("user", "set-password", "alice", "--password-stdin"), "s3cret2"),
                                  (("apply", file, "--execute"), "s3cret3"), (("apply", file, "--check"), "s3cret3")):
            self.ok(*remote, *command, stdin=password)
            for mechanism in ("PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512"):
                self.ok(*self.there, *self.client(mechanism=mechanism, password=password), "group", "list")
        self.assertIn(b"/v1/users/compare", relay.seen)
        self.assertNotIn(b"s3cret", relay.seen)

    def test_a_certificate_for_another_host_is_rejected(self):
        self.start(LockedNode("127.0.0.2"))
        self.create_user()
        self.refused_on_both_paths("certificate of 127.0.0.2.* is rejected", *self.there, *self.client())

    def test_an_invalid_client_config_is_named(self):
        path = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory())) / "client.properties"
        command = ("--data-dir", path.parent, "--client-config", path, "topic", "list")
        self.refused(2, "cannot read .*client.properties", *command)
        for text, reason in (("# comment\ns3cret", ":2: .*KEY=VALUE"), ("sasl.pasword=s3cret", "sasl.password"),
                             ("security.protocol=tls", "'tls'"), ("sasl.password=s3cret", "no effect"),
                             ("security.protocol=SASL_SSL\nsasl.mechanisms=GSSAPI", "'GSSAPI'"),
                             (f"security.protocol=ssl\nssl.ca.location={path}.pem", "cannot read")):
            path.write_text(text)
            self.refused(2, reason, *command)

    def test_a_web_page_cannot_create_a_user(self):
        address = f"127.0.0.1:{free_ports(1)[0]}"
        self.enterContext(Chronikd(config=f'[admin]\nlisten = "{address}"\n'))
        for headers, status in (({"Origin": "null", "Content-Type": "text/plain"}, 403), ({"Host": "page.example"}, 403),
                                ({}, 200)):
            connection = http.client.HTTPConnection(address, timeout=deadline_for(10))
            self.addCleanup(connection.close)
            connection.request("POST", "/v1/users/create", json.dumps({"name": "a", "password": PASSWORD}), headers)
            self.assertEqual(connection.getresponse().status, status, headers)


if __name__ == "__main__":
    unittest.main()
