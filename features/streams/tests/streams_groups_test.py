# SPDX-License-Identifier: Apache-2.0
"""Goal: streams groups work with ACLs, the operator's commands, links and restores. (B39)

Method: single requests to real brokers. The swarm covers faults, and `.ci/run twin` real applications.
"""

import contextlib
import re
import unittest

from archive_sinks import DirectorySink
from broker_metrics import total
from chronik_process import Chronikd, wait_until
from cluster.archive_test import settings
from cluster_nodes import ClusterTest, ctl
from link_pair import CONFIG, PairTest, bound, committed, produce_json
from links import send
from secure_nodes import CREATE, DESCRIBE, GROUP, READ, TOPIC, SecureNode, allow, connect, login, set_password
from streams_members import NO_DELAYS, StreamsMember, counting, details

UNKNOWN_MEMBER, TOPIC_DENIED, GROUP_DENIED, UNSUPPORTED_VERSION, INVALID_TOPOLOGY = 25, 29, 30, 35, 130
KEYED = '{"key": "k", "value": "v"}\n'


class Members(ClusterTest):
    def member(self, name="m", group="app", source="in", changelog="app-log", node=None):
        connection = self.enterContext(contextlib.closing(connect((node or self.node).address)))
        return StreamsMember(connection, group, name, counting(source, changelog))

    def start(self, config, partitions=1):
        self.node = self.enterContext(Chronikd(config=config))
        self.run_ctl(self.node, "topic", "create", "in", "--partitions", partitions)


class OneNode(Members):
    def test_the_operator_sees_members_lag_and_internal_topics_also_after_a_restart(self):
        self.start(CONFIG + NO_DELAYS, partitions=2)
        self.assertEqual(send(self.node.address, "in", [b"1", b"2", b"3"]), [])
        member = self.member().await_tasks()
        self.assertEqual(member.commit("in", 1), 0)
        self.assertIn("cleanup.policy=compact", self.run_ctl(self.node, "topic", "describe", "app-log"))
        self.node.restart()
        member.connection = self.member().connection
        self.assertEqual((member.beat()["error_code"], member.partitions()), (0, [0, 1]))
        self.assertRegex(self.run_ctl(self.node, "group", "list"), r"app +streams +Stable")
        self.assertRegex(self.run_ctl(self.node, "group", "describe", "app"), r"in +0 +1 +3 +2 +test\b")
        wait_until(lambda: total([self.node], "chronik_consumer_group_lag") == 2, 30, "the lag is a metric")
        member.leave()
        self.run_ctl(self.node, "group", "reset-offsets", "app", "--topic", "in", "--to", "latest", "--execute")
        self.assertEqual(committed(self.node, "app", "in"), 3)
        self.run_ctl(self.node, "group", "delete", "app")
        self.assertNotIn("app", self.run_ctl(self.node, "group", "list"))

    def test_a_groups_configs_override_the_settings(self):
        self.start(CONFIG + NO_DELAYS + 'heartbeat_interval = "2s"\nstandby_replicas = 1\n')
        self.assertRegex(self.run_ctl(self.node, "group", "config", "get", "app", "--all"), r"streams.num.standby.replicas +1\b")
        first, second = self.member("a").await_tasks(), self.member("b")
        self.assertEqual((second.beat()["heartbeat_interval_ms"], second.partitions("standby_tasks")), (2000, [0]))
        self.run_ctl(self.node, "group", "config", "set", "app", "streams.num.standby.replicas=0",
                     "streams.heartbeat.interval.ms=700")
        self.assertEqual((second.beat()["heartbeat_interval_ms"], second.partitions("standby_tasks")), (700, []))
        self.assertEqual(first.partitions(), [0])

    def test_they_can_be_turned_off(self):
        self.start(CONFIG + "[streams]\nenabled = false\n")
        response = self.member().beat()
        self.assertEqual(response["error_code"], UNSUPPORTED_VERSION)
        self.assertIn("streams.enabled", response["error_message"])

    def test_unusable_topics_are_named(self):
        self.start(CONFIG + NO_DELAYS)
        for name in "__consumer_offsets", "with space":
            response = self.member(changelog=name).beat()
            self.assertEqual(response["error_code"], INVALID_TOPOLOGY)
            self.assertIn(name, response["error_message"])
        member = self.member()
        member.topology = counting("in", "app-log", {"retention.ms": "soon"})
        self.assertRegex(details(member.beat()), r"Creation failed: app-log \(.*retention.ms")

    def test_the_operator_hears_why_a_group_does_not_run(self):
        self.start(CONFIG + NO_DELAYS)
        self.assertEqual(send(self.node.address, "in", [b"1"]), [])
        member = self.member()
        member.topology = counting("in", "app-log", {"retention.ms": "soon"})
        member.beat()
        self.member("changed").beat()
        described = ctl(self.node, "group", "describe", "app")
        self.assertRegex(described.stdout + described.stderr, "(?s)NotReady.*event list.*up to 1 records wait")
        for event in "not_ready .*Creation failed: app-log .*retention.ms", "member_refused .*the topology differs":
            wait_until(lambda event=event: re.search(event, self.run_ctl(self.node, "event", "list", "--about", "group")), 10,
                       event)

    def test_each_step_needs_the_members_own_right(self):
        node = self.enterContext(SecureNode(True, more=CONFIG.replace("[broker]\nshards = 1\n", "") + NO_DELAYS))
        self.run_ctl(node, "topic", "create", "in")
        admin = self.enterContext(contextlib.closing(connect(node.address)))
        set_password(admin, "alice", "secret")
        alice = self.enterContext(contextlib.closing(login(node.address_of("SASL_PLAINTEXT"), "alice", "secret")))
        member = StreamsMember(alice, "app", "m", counting("in", "app-log"))
        self.assertEqual(member.beat()["error_code"], GROUP_DENIED)
        allow(admin, "User:alice", READ, GROUP, "app")
        allow(admin, "User:alice", READ, TOPIC, "in")
        self.assertEqual(member.beat()["error_code"], TOPIC_DENIED)
        allow(admin, "User:alice", DESCRIBE, TOPIC, "app-log")
        self.assertIn("app-log (the client lacks the right to create it)", details(member.beat()))
        allow(admin, "User:alice", CREATE, TOPIC, "app-log")
        member.await_tasks()
        wait_until(lambda: any("create topic 'app-log'" in event["detail"] and event["principal"] == "User:alice"
                               for event in node.audit()), 10, "the audit log has the creation")
        StreamsMember(admin, "secret", "m", counting("in", "secret-log")).beat()
        allow(admin, "User:alice", DESCRIBE, GROUP, "secret")
        groups = alice.ask("StreamsGroupDescribe", 1, group_ids=["app", "secret", "other"])["groups"]
        self.assertEqual({group["group_id"]: group["error_code"] for group in groups},
                         {"app": 0, "secret": TOPIC_DENIED, "other": GROUP_DENIED})


class Restores(Members):
    def setUp(self):
        self.config = settings(self.enterContext(DirectorySink()), "1h").replace("[archive]", "[archive]\nkeep_deleted = '7d'")
        self.config += NO_DELAYS
        self.start(self.config)
        self.running = self.member().await_tasks()
        for topic in "in", "app-log":
            self.assertEqual(produce_json(self.node, topic, KEYED).returncode, 0)
        self.assertEqual(self.running.commit("in", 1), 0)

    def test_a_changelog_that_is_deleted_under_the_application_waits_for_its_restore(self):
        self.run_ctl(self.node, "topic", "delete", "--force", "app-log")
        self.assertIn("deleted while in use", details(self.running.beat()))
        self.assertEqual(self.running.partitions(), [])
        self.running.leave()
        self.running = self.member("restarted")
        self.assertIn("deleted while in use", details(self.running.beat()))
        self.run_ctl(self.node, "topic", "restore", "app-log", "--wait")
        self.running.await_tasks()
        self.assertEqual(bound(self.node, "app-log"), 1)

    def test_an_application_that_was_reset_begins_with_an_empty_changelog(self):
        self.running.leave()
        self.run_ctl(self.node, "topic", "delete", "--force", "app-log")
        self.member("next").await_tasks()
        self.assertEqual(bound(self.node, "app-log"), 0)

    def test_a_restored_cluster_has_the_group(self):
        self.run_ctl(self.node, "archive", "flush", "--wait")
        self.node.kill()
        self.node = self.enterContext(Chronikd(["--restore"], self.config))
        self.running.connection = self.member().connection
        # Its position may be beyond the restored log.
        wait_until(lambda: self.running.beat()["error_code"] == UNKNOWN_MEMBER, 30, "the member has to join again")
        self.assertEqual(self.member("rejoined").await_tasks().partitions(), [0])
        self.assertEqual(committed(self.node, "app", "in"), 1)


class Links(Members, PairTest):
    @staticmethod
    def make_node():
        return Chronikd(config=CONFIG + NO_DELAYS)

    def test_an_application_moves_with_its_offsets_state_and_configs(self):
        names = {"group": self.group, "source": self.topic("in"), "changelog": f"{self.name}-log"}
        self.run_ctl(self.source, "group", "config", "set", self.group, "streams.heartbeat.interval.ms=700")
        there = self.member(node=self.source, **names).await_tasks()
        self.assertEqual(produce_json(self.source, names["changelog"], KEYED).returncode, 0)
        self.assertEqual(there.commit(names["source"], 4), 0)
        self.start_link()
        there.leave()
        self.promote()
        here = self.member(**names).await_tasks()
        self.assertEqual(here.beat()["heartbeat_interval_ms"], 700)
        self.assertEqual((committed(self.node, self.group, names["source"]), bound(self.node, names["changelog"])), (4, 1))


if __name__ == "__main__":
    unittest.main()
