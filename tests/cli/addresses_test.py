# SPDX-License-Identifier: Apache-2.0
"""Goal: a wrong advertised address or certificate is reported, and never leads a command to another cluster. (B36)

Method: real brokers that advertise the address of another one, or a port on which nobody listens.
"""

import pathlib
import tempfile
import unittest

from chronik_process import Chronikd, free_ports, wait_until
from cli.ctl_test import CtlTest, ctl
from cluster_nodes import SteadyCluster, admin
from secure_nodes import Authority

CONFIG = '[admin]\nremote = "open"\n[groups]\noffsets_topic_partitions = 1\n'
# Each of these goes on from the bootstrap server to an advertised address.
FOLLOWERS = ["topic delete t", "topic create u", "topic add-partitions t --partitions 2", "topic config set t retention.ms=1ms",
             "topic delete-records t --before end --execute", "topic describe t", "produce t", "consume t",
             "group reset-offsets g --topic t --to end --execute", "--broker 1 balance pause"]


def advertising(address):
    return Chronikd(config=CONFIG + f'[broker]\nadvertised_listener = "{address}"\n')


def kinds_of_warnings(node):
    return {warning["kind"] for warning in admin(node, "GET", "/v1/cluster/health")[1]["warnings"]}


class Addresses(CtlTest):
    def check(self, *way):
        answer = ctl(*way, "--format", "json", "cluster", "check")
        return answer.code, {row["node"]: (row["result"], row["detail"]) for row in answer.json["listeners"]}

    def state_of(self, node):
        commands = ("topic list", "topic describe t", "consume t", "group list", "balance status")
        answers = [self.ok("--data-dir", node.data_dir, "--format", "json", *command.split()) for command in commands]
        return [answer.out for answer in answers[:-1]], answers[-1].json["state"]

    def test_no_command_acts_on_the_cluster_that_an_address_leads_to(self):
        with Chronikd(config=CONFIG) as other, advertising(other.address) as node:
            self.ok("--bootstrap", other.address, "topic", "create", "t")
            self.ok("--bootstrap", other.address, "produce", "t", stdin="a\n")
            self.ok("--bootstrap", node.address, "apply", self.file_with_topic(node), "--execute")
            before = self.state_of(other)
            for way in (["--bootstrap", node.address], ["--data-dir", node.data_dir]):
                for command in FOLLOWERS[:-1] if way[0] == "--data-dir" else FOLLOWERS:
                    answer = ctl(*way, "--timeout", 1, *command.split(), stdin="b\n")
                    self.assertEqual(self.state_of(other), before, f"{way} {command}: {answer.err}")
            code, rows = self.check("--data-dir", node.data_dir)
            self.assertEqual((code, rows[1][0]), (10, "failed"))
            self.assertIn("leads to another cluster", rows[1][1])

    @staticmethod
    def file_with_topic(node):
        (node.root / "t.toml").write_text('[[topics]]\nname = "t"\n')
        return node.root / "t.toml"

    def test_commands_name_the_address_that_they_cannot_reach(self):
        silent = f"127.0.0.1:{free_ports(1)[0]}"
        with advertising(silent) as node:
            self.ok("--bootstrap", node.address, "apply", self.file_with_topic(node), "--execute")
            for command in ("produce t", "consume t", "topic describe t", "topic delete-records t --before end --execute"):
                answer = ctl("--bootstrap", node.address, "--timeout", 3, *command.split(), stdin="b\n")
                self.assertNotEqual(answer.code, 0, command)
                self.assertIn(silent, answer.err, command)
            self.assertEqual(self.check("--data-dir", node.data_dir)[0], 10)

    def test_two_nodes_with_one_address(self):
        with SteadyCluster(more='[admin]\nremote = "open"\n') as cluster:
            first, last = cluster.nodes[1], cluster.nodes[3]
            self.assertEqual(self.check("--bootstrap", first.address), (0, dict.fromkeys((1, 2, 3), ("ok", ""))))
            last.terminate()
            last.env["CHRONIK_BROKER_ADVERTISED_LISTENER"] = first.address
            last.start()
            wait_until(lambda: "shared_address" in kinds_of_warnings(first), 60, "the warning")
            code, rows = self.check("--data-dir", first.data_dir)
            self.assertEqual((code, rows[1][0], rows[3][0]), (10, "ok", "failed"))
            self.assertIn("leads to node 1", rows[3][1])

    def test_the_certificate_of_another_host(self):
        root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        authority = Authority(root)
        certificate, key = authority.issue("node")
        (root / "client.properties").write_text(f"security.protocol=ssl\nssl.ca.location={authority.cert}\n")
        for host, fits in (("127.0.0.1", True), ("127.0.0.4", False)):
            config = (f'[[broker.listeners]]\nname = "SSL"\nlisten = "{host}:{free_ports(1)[0]}"\n'
                      f'tls_cert_file = "{certificate}"\ntls_key_file = "{key}"\n')
            with self.subTest(host), Chronikd(config=config) as node:
                answer = ctl("--data-dir", node.data_dir, "-F", root / "client.properties", "cluster", "check")
                self.assertEqual((answer.code, "does not name the host" in answer.out), (0 if fits else 10, not fits), answer.out)
                if not fits:
                    wait_until(lambda node=node: "certificate_mismatch" in kinds_of_warnings(node), 30, "the warning")


if __name__ == "__main__":
    unittest.main()
