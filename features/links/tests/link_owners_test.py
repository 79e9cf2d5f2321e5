# SPDX-License-Identifier: Apache-2.0
"""Goal: each topic name, config, group offset and ACL belongs to the link or to this cluster, never to both. (B23)

Method: two real brokers. `link status --wait` proves that the link has read its source again before a test looks.
"""

import contextlib
import unittest

import confluent_kafka

from chronik_process import deadline_for
from cluster_nodes import admin
from link_pair import EARLIEST, PairTest, ask, bound, commit, committed
from links import QUICK, create, delete_records
from secure_nodes import SecureNode
from share_members import ACCEPT, REJECT, ShareMember

BROKER_RESOURCE = 4


class Topics(PairTest):
    def test_a_copy_is_read_only_until_it_is_promoted(self):
        # With this, the two clusters have different defaults.
        change = {"name": "log.message.timestamp.after.max.ms", "value": "60000"}
        resource = {"resource_type": BROKER_RESOURCE, "resource_name": "", "configs": [change]}
        self.assertEqual(ask(self.node, "IncrementalAlterConfigs", 1, resources=[resource])["responses"][0]["error_code"], 0)
        topic = self.topic("t", config={"retention.ms": "77777777"})
        self.start_link()
        changes = [("config", "delete", topic, "retention.ms"), ("config", "set", topic, "retention.ms=88888888"),
                   ("delete-records", topic, "--before", "end", "--execute")]
        for command in changes:
            self.refused("topic", *command)
        self.run_ctl(self.node, "topic", "config", "set", topic, "deletion.protection=true")
        self.promote()
        self.assertEqual(bound(self.node, topic, EARLIEST), 0)
        configs = self.run_ctl(self.node, "topic", "config", "get", topic)
        for pattern in (r"retention.ms\W+77777777", r"deletion.protection\W+true", r"timestamp.after.max.ms\W+3600000"):
            self.assertRegex(configs, pattern)
        for command in [("config", "delete", topic, "deletion.protection"), *changes]:
            self.run_ctl(self.node, "topic", *command)

    def test_a_protected_copy_keeps_what_the_source_deletes(self):
        topic = self.topic("t", config={"retention.ms": "-1"})
        self.start_link()
        self.run_ctl(self.node, "topic", "config", "set", topic, "deletion.protection=true")
        self.catch_up()
        delete_records(self.source.address, topic, 8)
        self.node.await_event(lambda: "link_keeps_records" in self.health(), 30, "a warning")
        self.link("resume", "--accept-loss")
        self.assertIn("deletion.protection", self.catch_up())
        self.assertEqual(bound(self.node, topic, EARLIEST), 0)
        self.assertRegex(self.run_ctl(self.node, "link", "list"), rf"{self.name} +active +{self.source.address} +1 ")

    def test_a_client_does_not_create_a_name_that_the_link_selects(self):
        topic = self.topic("early")
        self.start_link()
        response = ask(self.node, "Metadata", 4, topics=[{"name": topic + "-later"}], allow_auto_topic_creation=True)
        self.assertEqual(response["topics"][0]["error_code"], confluent_kafka.KafkaError.LEADER_NOT_AVAILABLE)
        self.assertNotIn(topic + "-later", self.run_ctl(self.node, "topic", "list"))

    def test_a_deleted_copy_comes_back_and_a_deleted_promoted_topic_does_not(self):
        copy, promoted = self.topic("copy", partitions=2), self.topic("promoted")
        self.start_link()
        self.promote("--topic", promoted, "--accept-loss")
        self.link("pause")
        for topic in (copy, promoted):
            self.run_ctl(self.node, "topic", "delete", "--force", topic)
        self.node.restart()
        self.refused("topic", "create", copy)
        ask(self.node, "Metadata", 12, topics=[{"name": copy}], allow_auto_topic_creation=True)
        self.link("resume")
        self.catch_up()
        self.assertEqual((self.phases(), bound(self.node, copy)), ({copy: "copying"}, 10))
        self.link("verify")

        create(self.node.address, promoted)
        self.write(self.node, promoted, 1)
        self.catch_up()
        self.run_ctl(self.node, "topic", "delete", "--force", promoted)
        self.link("resume", "--topic", promoted)
        self.catch_up()
        self.assertEqual((self.phases()[promoted], bound(self.node, promoted)), ("copying", 10))


class Offsets(PairTest):
    def test_a_commit_here_takes_the_offset_and_a_deletion_hands_it_back(self):
        topic, moved, trial = self.topic("t"), self.group, f"{self.name}-trial"
        for group in (moved, trial):
            commit(self.source, group, topic, 1)
        self.start_link()
        self.assertEqual(committed(self.node, moved, topic), 1)
        commit(self.node, moved, topic, 10)
        commit(self.node, trial, topic, 2)
        self.node.restart()
        for group in (moved, trial):
            commit(self.source, group, topic, 5)
        shown = self.catch_up()
        self.assertIn(f"moved groups: {self.name}: {moved},{trial}", shown)
        self.assertRegex(shown, f"note: .*{trial}")
        self.assertEqual([committed(self.node, group, topic) for group in (moved, trial)], [10, 2])
        self.assertIn(f"not compared: {moved},{trial}", self.link("verify").stdout)
        self.run_ctl(self.node, "group", "delete", trial)
        self.promote()
        self.assertEqual([committed(self.node, group, topic) for group in (moved, trial)], [10, 5])

    def test_a_group_that_leaves_the_source_is_named(self):
        topic = self.topic("t")
        commit(self.source, self.group, topic, 1)
        self.start_link()
        self.run_ctl(self.source, "group", "delete", self.group)
        self.assertIn(f"deleted group '{self.group}', or hides it", self.catch_up())
        self.assertEqual(committed(self.node, self.group, topic), 1)

    def test_a_group_moves_one_topic_at_a_time(self):
        first, second = self.topic("first"), self.topic("second")
        for topic in (first, second):
            commit(self.source, self.group, topic, 5)
        self.start_link()
        member = confluent_kafka.Consumer({"bootstrap.servers": self.node.address, "group.id": self.group,
                                           "enable.auto.commit": False, **QUICK})
        self.addCleanup(member.close)
        member.subscribe([first])
        record = member.poll(deadline_for(60))
        self.assertEqual(record.offset(), 5)
        commit(self.source, self.group, first, 2)
        self.catch_up()
        self.assertEqual(committed(self.node, self.group, first), 5, "the link has set a running member back")
        member.commit(record, asynchronous=False)
        commit(self.source, self.group, second, 9)
        self.promote("--topic", second)
        self.assertEqual([committed(self.node, self.group, topic) for topic in (first, second)], [6, 9])

    def test_a_rehearsal_that_is_ahead_of_the_running_group_is_named(self):
        topic = self.topic("t")
        commit(self.source, self.group, topic, 1)
        self.start_link()
        commit(self.node, self.group, topic, 10)
        self.assertNotIn("note:", self.catch_up())
        commit(self.source, self.group, topic, 4)
        self.assertRegex(self.catch_up(), f"note: .*'{self.group}'.*still commits at the source")

    def test_a_queue_moves_with_its_configs(self):
        topic = self.topic("jobs")
        self.run_ctl(self.source, "queue", "create", self.group, "--topic", topic, "--dead-letters", f"{self.name}-dead")
        self.start_link()
        self.run_ctl(self.source, "queue", "config", "set", self.group, "share.delivery.count.limit=7")
        self.promote()
        source, here = (self.run_ctl(node, "queue", "config", "get", self.group) for node in (self.source, self.node))
        self.assertEqual(here, source)
        with contextlib.closing(ShareMember(self.node.address, topic, self.group, "worker").join()) as worker:
            worker.fetch()
            self.assertEqual(worker.acknowledge((0, 0, REJECT)), 0)
        self.node.await_event(lambda: bound(self.node, f"{self.name}-dead") == 1, 30, "a dead letter")

    def test_a_share_group_starts_where_it_was_until_a_worker_subscribes(self):
        topic = self.topic("jobs")

        def start_here():
            groups = [{"group_id": self.group, "topics": [{"topic_name": topic, "partitions": [0]}]}]
            return ask(self.node, "DescribeShareGroupOffsets", 0, groups=groups)["groups"][0]["topics"][0]["partitions"][0]

        def reset_at_source(offset):
            self.run_ctl(self.source, "group", "reset-offsets", self.group, "--topic", topic, "--to", offset, "--execute")

        self.run_ctl(self.source, "queue", "create", self.group, "--topic", topic, "--from", 2)
        self.start_link()
        self.assertEqual(start_here()["start_offset"], 2)
        reset_at_source(4)
        self.assertIn("group offsets: 1 equal, 0 different", self.link("verify", "--within", 100).stdout)
        with contextlib.closing(ShareMember(self.node.address, topic, self.group, "worker").join()) as worker:
            self.assertEqual(worker.fetch()[0][0], 4)
            self.assertEqual(worker.acknowledge((4, 4, ACCEPT)), 0)
            worker.beat(-1)
        reset_at_source(8)
        self.promote()
        self.assertEqual(start_here()["start_offset"], 5)


class Acls(PairTest):
    @staticmethod
    def make_node():
        return SecureNode(authorization=True)

    def allow(self, user, topic):
        self.run_ctl(self.source, "acl", "create", "--allow-principal", f"User:{user}", "--operation", "read", "--topic", topic)

    def users(self):
        return sorted(acl["principal"].removeprefix("User:") for acl in admin(self.node, "GET", "/v1/acls")[1]["acls"])

    def test_an_acl_is_the_links_until_it_passes_to_this_cluster(self):
        def deletion(user):
            return "acl", "delete", "--principal", f"User:{user}"

        copy, promoted = self.topic("copy"), self.topic("promoted")
        for user, topic in (("dropped", copy), ("kept", copy), ("moved", promoted)):
            self.allow(user, topic)
        self.start_link("--acls")
        for user in ("dropped", "kept", "moved"):
            self.refused(*deletion(user))
        self.run_ctl(self.source, *deletion("dropped"))
        self.promote("--topic", promoted, "--accept-loss")
        self.allow("late", promoted)
        self.catch_up()
        self.assertEqual(self.users(), ["dropped", "kept", "moved"])
        for user in ("dropped", "moved"):
            self.run_ctl(self.node, *deletion(user))
        self.refused(*deletion("kept"))
        self.catch_up()
        self.assertEqual(self.users(), ["kept"])
        self.link("update", "--no-acls")
        self.run_ctl(self.node, *deletion("kept"))


if __name__ == "__main__":
    unittest.main(verbosity=2)
