# SPDX-License-Identifier: Apache-2.0
"""Goal: a profile or a client config reaches the cluster that it names, or is refused. Where that is unknown, it warns."""

import itertools
import socket
import unittest
from unittest import mock

from chronik_process import Chronikd
from cli.ctl_test import ENVIRONMENT, CtlTest, ctl
from secure_nodes import SecureNode

LOGIN = "security.protocol=sasl_plaintext\nsasl.mechanism=PLAIN\nsasl.username=unknown\nsasl.password=wrong\n"


class Profiles(CtlTest):
    def setUp(self):
        self.local = self.enterContext(SecureNode())
        self.enterContext(mock.patch.dict(ENVIRONMENT, XDG_CONFIG_HOME=str(self.local.root),
                                          CHRONIK_BROKER_DATA_DIR=str(self.local.data_dir)))
        self.file = self.local.root / "chronik/p.properties"
        self.file.parent.mkdir()

    def refused(self, message, *options):
        answer = ctl(*options, "user", "list")
        self.assertEqual(answer.code, 2, options)
        self.assertIn(message, answer.err)

    def test_a_missing_address_is_refused(self):
        for line in ("bootstrap.server={}", "BOOTSTRAP_SERVERS={}", "boostrap.server={}", "bootstrap.servers {}",
                     "bootstrap.servers=", "spring.kafka.bootstrap-servers={}", "Security.Protocol=ssl"):
            self.file.write_text("acks=all\n" + line.format(self.local.address))
            self.refused("p.properties:2: ", "--profile", "p")
            self.refused("p.properties:2: ", "--client-config", self.file)
        for option in ("--profile", "--client-config", "--bootstrap", "--admin", "--data-dir"):
            self.refused("must not be empty", option, "")
        self.refused("has no settings", "--client-config", "/dev/null")
        self.file.write_text("acks=all\n")
        self.refused("names no cluster", "--profile", "p")
        self.ok("--profile", "p", "--data-dir", self.local.data_dir, "user", "list")
        self.ok("--client-config", self.file, "user", "list")
        self.file.write_text("bootstrap.servers=local\n")
        self.ok("--profile", "p", "user", "list")

    def test_other_options_do_not_turn_a_profile_to_the_local_broker(self):
        other = self.enterContext(Chronikd())
        self.file.write_text(f"bootstrap.servers=PLAINTEXT://{other.address} , {other.address}\n")
        self.refused("another cluster", "--profile", "p", "--data-dir", self.local.data_dir)
        self.file.with_name("login").write_text("security.protocol=plaintext")
        with mock.patch.dict(ENVIRONMENT, CHRONIKCTL_PROFILE="p"):
            self.refused("replaces CHRONIKCTL_PROFILE", "--client-config", self.file.with_name("login"))
        self.ok("--profile", "p", "topic", "create", "t", "--config", "retention.ms=77ms")
        self.assertIn("77", self.ok("--profile", "p", "--data-dir", other.data_dir, "topic", "config", "get", "t").out)

    def warned(self, message, *options):
        self.assertRegex(self.ok(*options, "user", "list").err, f"warning: .*{message}")

    def test_the_admin_socket_needs_neither_the_address_nor_the_login_of_a_profile(self):
        silent, closed = self.enterContext(socket.create_server(("127.0.0.1", 0))), self.enterContext(socket.socket())
        closed.bind(("127.0.0.1", 0))
        login = self.file.with_name("login")
        login.write_text(LOGIN)
        dead = [f"127.0.0.1:{one.getsockname()[1]}" for one in (silent, closed)]
        for address in (*dead, self.local.address_of("SASL_PLAINTEXT")):
            self.file.write_text(f"bootstrap.servers={address}\n{LOGIN}")
            for broker in (("--data-dir", self.local.data_dir), ("--admin", self.local.data_dir / "admin.sock")):
                self.warned("may not be in the cluster of profile 'p'", "--profile", "p", *broker)
            with mock.patch.dict(ENVIRONMENT, CHRONIKCTL_PROFILE="p"):
                self.warned("may not be in the cluster of profile 'p'", "--client-config", login)

    def test_a_profile_with_only_a_login_does_not_mean_the_local_broker(self):
        self.file.write_text(LOGIN + "metadata.recovery.rebootstrap.trigger.ms=1000\n")
        self.refused("names no cluster", "--profile", "p")
        with mock.patch.dict(ENVIRONMENT, CHRONIKCTL_PROFILE="p"):
            self.refused("names no cluster")
            self.ok("--client-config", self.file, "user", "list")
        self.refused("must not be empty", "--profile", "p", "--bootstrap", "")

    def test_an_empty_option_is_ignored_if_another_names_the_broker(self):
        self.file.write_text(f"bootstrap.servers={self.local.address}\n")
        options = {"--bootstrap": self.local.address, "--data-dir": self.local.data_dir, "--profile": "p",
                   "--admin": self.local.data_dir / "admin.sock", "--client-config": self.file}
        for named, empty in itertools.permutations(options, 2):
            if {named, empty} != {"--profile", "--client-config"}:  # they exclude each other
                self.ok(named, options[named], empty, "", "topic", "list")
        with mock.patch.dict(ENVIRONMENT, CHRONIKCTL_PROFILE="p"):
            self.refused("must not be empty", "--bootstrap", "")
        self.assertIn("must not be empty", ctl("--bootstrap", self.local.address, "--data-dir", "", "log", "verify").err)

    def test_spellings_of_a_password(self):
        self.ok("user", "create", "u", "--password-stdin", stdin="ü€😀")
        head = (f"bootstrap.servers={self.local.address_of('SASL_PLAINTEXT')}\nsecurity.protocol=sasl_plaintext\n"
                "sasl.mechanism=PLAIN\nsasl.username=u\n")
        for line in ("sasl.password = ü€😀", "sasl.password: ü€😀",
                     r'sasl.jaas.config=M required username="u" password="\u00fc\u20AC\ud83d\ude00";'):
            self.file.write_text(head + line)
            self.ok("--profile", "p", "group", "list")
        self.file.write_text(head + "sasl.password=ü€😀 ")
        self.assertIn("ends with a space", ctl("--profile", "p", "group", "list").err)


if __name__ == "__main__":
    unittest.main()
