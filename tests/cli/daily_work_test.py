# SPDX-License-Identifier: Apache-2.0
"""Goal: chronikctl does an operator's daily work on groups, topics and partitions, and shows clients' text as text."""

import os
import pty
import re
import subprocess
import unittest

import confluent_kafka

from chronik_process import Chronikd, wait_until
from cli.ctl_test import CTL, ENVIRONMENT, CtlTest, ctl
from cluster.registry_test import RegistryCluster, dead_port
from cluster_nodes import SteadyCluster

SMALL_OFFSETS_TOPIC = "[groups]\noffsets_topic_partitions = 3\ninitial_rebalance_delay = '0s'\n"


class OneNode(CtlTest):
    def setUp(self):
        self.node = self.enterContext(Chronikd(config=SMALL_OFFSETS_TOPIC))
        self.there = ("--data-dir", self.node.data_dir)
        self.ok(*self.there, "topic", "create", "t", "--config", "retention.ms=5000000000000")

    def test_topics_take_configs_and_partitions_and_show_watermarks(self):
        self.ok(*self.there, "produce", "t", stdin="a\nb\n")
        self.ok(*self.there, "topic", "add-partitions", "t", "--partitions", 2)
        described = self.ask(self.node, "topic", "describe", "t")
        self.assertEqual(described["configs"], {"retention.ms": "5000000000000"})
        self.assertEqual([(p["log_start_offset"], p["high_watermark"]) for p in described["partitions"]], [(0, 2), (0, 0)])
        self.assertEqual(ctl(*self.there, "topic", "add-partitions", "t", "--partitions", 1).code, 1)
        self.assertEqual(ctl(*self.there, "topic", "add-partitions", "none", "--partitions", 2).code, 4)

    def test_reading_creates_no_topic(self):
        self.ok(*self.there, "consume", "t")
        self.assertEqual(self.ask(self.node, "group", "list"), {"complete": True, "groups": []})
        self.assertEqual(ctl(*self.there, "group", "describe", "none").code, 4)
        self.assertEqual([topic["name"] for topic in self.ask(self.node, "topic", "list")["topics"]], ["t"])

    def test_offsets_are_reset_within_the_log(self):
        producer = confluent_kafka.Producer({"bootstrap.servers": self.node.address})
        for day in range(10):
            producer.produce("t", b"x", timestamp=1_577_836_800_000 + day * 86_400_000)  # from the first of January 2020
        producer.flush()
        for how, offset in ((("--to", "latest"), 10), (("--shift-by", -3), 7), (("--to", 10), 10), (("--to", "2020-01-03"), 2),
                            (("--to", "2020-01-04T01:00:00+02:00"), 3), (("--to", "2021-01-01T00:00:00Z"), 10),
                            (("--shift-by", -99), 0), (("--to", 4), 4)):
            self.ok(*self.there, "group", "reset-offsets", "g", "--topic", "t", *how, "--execute")
            self.assertEqual(self.ask(self.node, "group", "describe", "g")["partitions"][0]["committed_offset"], offset, how)
        self.assertIn("nothing was changed", self.ok(*self.there, "group", "reset-offsets", "g", "--to", "earliest").out)
        self.assertEqual(self.ask(self.node, "group", "list")["groups"][0]["lag"], 6)
        self.assertEqual(ctl(*self.there, "group", "reset-offsets", "g", "--to", "soon").code, 2)

    def test_a_group_with_members_is_described_and_not_changed(self):
        name, client = "g\x1b[2J\u009b", "c\x07"
        self.ok(*self.there, "group", "reset-offsets", name, "--topic", "t", "--to", "earliest", "--execute")
        consumer = confluent_kafka.Consumer({"bootstrap.servers": self.node.address, "group.id": name, "client.id": client})
        consumer.subscribe(["t"])
        wait_until(lambda: consumer.poll(0.1) or consumer.assignment(), 30, "the consumer has the partition")
        described = self.ask(self.node, "group", "describe", name)
        self.assertEqual((described["group"], described["state"], described["members"][0]["client_id"]), (name, "Stable", client))
        self.assertEqual(described["partitions"][0]["member_id"], described["members"][0]["member_id"])
        answers = [ctl(*self.there, "group", *command) for command in (
            ["delete", name], ["reset-offsets", name, "--to", "latest", "--execute"], ["list"], ["describe", name],
            ["list", "--format", "json"])]
        self.assertEqual([("has members" in answer.err, answer.code) for answer in answers], [(True, 1)] * 2 + [(False, 0)] * 3)
        for answer in answers:
            self.assertNotRegex(answer.out + answer.err, "[\x07\x1b\u009b]")
        consumer.close()
        self.ok(*self.there, "group", "delete", name)
        self.assertEqual(self.ask(self.node, "group", "list"), {"complete": True, "groups": []})

    def test_records_are_escaped_on_a_terminal_only(self):
        self.ok(*self.there, "produce", "t", stdin="\x1b[2J\n")
        self.assertEqual(self.ok(*self.there, "consume", "t").out, "\x1b[2J\n")
        screen, terminal = pty.openpty()
        self.addCleanup(os.close, screen)
        self.addCleanup(os.close, terminal)
        subprocess.run([CTL, *self.there, "consume", "t"], stdout=terminal, env=ENVIRONMENT, check=True)
        self.assertEqual(os.read(screen, 7), rb"\x1b[2J")

    def test_bootstrap_is_not_ignored(self):
        with Chronikd() as other:
            answer = ctl(*self.there, "--bootstrap", other.address, "cluster", "health")
            self.assertEqual((answer.code, "another cluster" in answer.err), (2, True), answer.err)
            self.ok(*self.there, "--bootstrap", self.node.address, "cluster", "health")
            (self.node.root / "chronik-data").symlink_to("data")
            for address, code in ((other.address, 1), (self.node.address, 0)):
                result = subprocess.run([CTL, "--bootstrap", address, "cluster", "health"], cwd=self.node.root, env=ENVIRONMENT,
                                        capture_output=True, check=False)
                self.assertEqual(result.returncode, code, result.stderr)

    def test_without_options_topics_go_to_the_broker_of_the_working_directory(self):
        with Chronikd() as node:
            (node.root / "chronik-data").symlink_to("data")
            subprocess.run([CTL, "topic", "create", "here"], cwd=node.root, env=ENVIRONMENT, check=True)
            self.assertIn("here", ctl("--data-dir", node.data_dir, "topic", "list").out)

    def test_columns_line_up_for_any_script(self):
        with Chronikd() as node:
            for user in ("jörg", "名前", "karl"):
                self.ok("--data-dir", node.data_dir, "quota", "set", "--user", user, "producer_byte_rate=1000000")
            rows = ctl("--data-dir", node.data_dir, "quota", "list").out.splitlines()[1:]
            self.assertEqual(len(rows), 3)
            self.assertEqual(len({re.sub("jörg|名前", "karl", row) for row in rows}), 1, rows)

    def test_the_running_config_and_a_support_bundle(self):
        settings = self.ask(self.node, "config", "show")["settings"]
        listen = {"key": "broker.listen", "value": f'"{self.node.address}"', "origin": "--listen", "default": False}
        self.assertIn(listen | {"scope": "node"}, settings)
        self.assertGreater(len(self.ask(self.node, "config", "show", "--all")["settings"]), len(settings))
        self.assertEqual(ctl(*self.there, "support-bundle", "--out", self.node.root / "chronik.toml").code, 1, "it exists")

    def test_an_unknown_command_names_the_nearest(self):
        for words, meant in ((["topics", "list"], "topic"), (["group", "descibe", "g"], "describe"),
                             (["--format", "json", "topic", "config", "sett"], "set")):
            answer = ctl(*words)
            self.assertEqual((answer.code, f"did you mean '{meant}'" in answer.err), (2, True), answer.err)


class ThreeNodes(CtlTest):
    def test_partitions_are_moved_and_preferred_leaders_elected(self):
        with SteadyCluster() as cluster:
            node = cluster.nodes[1]
            there = ("--data-dir", node.data_dir, "--timeout", 50)
            cluster.create("t", 2, replicas=1)
            self.ok(*there, "partitions", "move", "--topic", "t", "--replicas", "3,2", "--wait")
            self.assertEqual([p["replicas"] for p in self.ask(node, "topic", "describe", "t")["partitions"]], [[3, 2]] * 2)
            wait_until(lambda: ctl(*there, "partitions", "transfer", "--topic", "t", "--partition", 0, "--to", 2).code == 0, 30,
                       "node 2 leads")
            wait_until(lambda: ctl(*there, "partitions", "elect").code == 0, 30, "the election")
            wait_until(lambda: cluster.leaders("t", 1) == {0: 3, 1: 3}, 30, "the preferred replicas lead")
            self.assertEqual(ctl(*there, "partitions", "move", "--topic", "t", "--replicas", "9").code, 1)
            self.assertEqual(ctl(*there, "partitions", "move", "--topic", "t", "--partition", 2, "--cancel").code, 4)

    def test_a_support_bundle_has_no_secrets_and_no_records(self):
        with dead_port(False) as port, RegistryCluster("consul", [port], {"token": "planted-token"}, listed=True) as cluster:
            cluster.create("t")
            there = ("--data-dir", cluster.nodes[1].data_dir)
            self.ok(*there, "produce", "t", stdin="planted-record\n")
            bundle = self.ok(*there, "support-bundle")
            self.assertNotIn("planted", bundle.out)
            self.assertEqual(bundle.json["partitions"]["partitions"][0]["topic"], "t")
            self.assertIn("chronik_cluster_brokers 3", bundle.json["metrics"])
            self.assertIn("plugins.discovery.token", [setting["key"] for setting in bundle.json["config"]["settings"]])

    def test_the_status_of_a_broken_cluster_fits_a_screen(self):
        with SteadyCluster() as cluster:
            cluster.create("t", 60)
            cluster.nodes[3].kill()
            status = ("--data-dir", cluster.nodes[1].data_dir, "cluster", "status")
            lines = wait_until(lambda: "under_replicated" in (out := self.ok(*status).out) and out.splitlines(), 30, "unhealthy")
            self.assertLess(len(lines), 24)


if __name__ == "__main__":
    unittest.main(verbosity=2)
