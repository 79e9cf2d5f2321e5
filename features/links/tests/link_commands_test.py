# SPDX-License-Identifier: Apache-2.0
"""Goal: the exit codes and figures of `chronikctl link` are true, nothing is lost without a word, and links can change. (B23)

Method: two real brokers. A pause lets the source get ahead by a known amount.
"""

import contextlib
import json
import re
import unittest

import confluent_kafka

from chronik_process import deadline_for, free_ports
from cluster_nodes import read_records
from link_pair import EARLIEST, PairTest, bound, commit, committed, produce_json
from links import QUICK, create, delete_records
from secure_nodes import SecureNode, connect, set_password


class Reports(PairTest):
    def test_a_paused_link_is_behind_in_every_report(self):
        gone, topic = self.topic("gone"), self.topic("t")
        commit(self.source, self.group, topic, 1)
        self.start_link()
        self.assertIn("group offsets: 1 equal, 0 different", self.link("verify").stdout)
        self.pause()
        commit(self.source, self.group, topic, 7)
        self.assertIn(f"{topic}-0: 7 at the source, 1 here", self.link("verify", code=11).stdout)
        self.write(self.source, topic, 5)
        self.run_ctl(self.source, "topic", "add-partitions", topic, "--partitions", 2)
        new = self.topic("new")
        copied = json.loads(self.link("verify", "--copied", "--format", "json").stdout)["partitions"]
        self.assertEqual([(row["topic"], row["equal_records"]) for row in copied], [(gone, 10), (topic, 10)])
        self.assertIn(f"has not copied topic '{new}'", self.link("verify", "--copied", "--topic", new, code=4).stderr)
        self.run_ctl(self.source, "topic", "delete", "--force", gone)
        self.assertIn("the source lacks the topic", self.link("verify", "--copied", code=11).stdout)
        rows = json.loads(self.link("verify", "--format", "json", code=11).stdout)["partitions"]
        self.assertEqual([(row["topic"], row["equal_records"], row["difference"]) for row in rows], [
            (gone, 0, "the source lacks the topic"), (new, 0, "the link has not copied the topic"),
            (topic, 10, "the copy ends at offset 10, the source at 15"), (topic, 0, "the link has not copied the partition")])
        self.assertIn("of unknown age", self.link("status", "--wait", "--within", 1, code=5).stdout)
        self.assertIsNone(self.status()["lag"])
        for gauge in ("lag_seconds", "lag_offsets", "group_lag_seconds"):
            line = f'chronik_link_{gauge}{{link="{self.name}"}} +Inf'
            self.node.await_event(lambda line=line: line in self.node.http("/metrics")[1], 30, line)

        self.link("resume")
        self.link("verify", "--topic", topic, "--topic", new, "--within", 100)
        self.assertIn(f"stuck and not promoted: {gone}.", self.promote(code=1).stderr)
        self.assertEqual([name for name, phase in self.phases().items() if phase != "promoted"], [gone])
        self.promote("--accept-loss")
        self.assertEqual(bound(self.node, gone), 10)

    def test_a_taken_name_holds_up_no_other_topic(self):
        topic = self.topic("t")
        self.start_link()
        create(self.node.address, f"{self.name}-taken")
        taken = self.topic("taken")
        self.assertIn(f"topic '{taken}' exists here already", self.promote(code=1).stderr)
        self.assertEqual(self.phases(), {topic: "promoted"})

    def test_waiting_covers_what_came_just_before(self):
        topic = self.topic("t")
        self.start_link()
        new = self.topic("new")
        self.write(self.source, topic, 5)
        for each in (topic, new):
            commit(self.source, self.group, each, bound(self.source, each))
        self.catch_up()
        self.assertEqual([(bound(self.node, each), committed(self.node, self.group, each)) for each in (topic, new)],
                         [(15, 15), (10, 10)])

    def test_records_that_the_source_deleted_unseen_are_kept(self):
        topic = self.topic("t", 2)
        self.start_link()
        self.pause()
        self.write(self.source, topic, 3)
        delete_records(self.source.address, topic, 5)
        self.write(self.source, topic, 1)
        self.link("resume")
        self.catch_up()
        self.node.restart()
        self.catch_up()
        self.assertEqual([offset for offset, *_ in read_records(self.node.address, topic)], [0, 1, 5])
        self.node.await_event(lambda: "link_keeps_records" in self.health(), 30, "a warning")
        self.assertIn("link_missed_records", self.health())
        self.assertIn("the source deleted 3 offsets before they were copied", self.link("verify").stdout)
        self.accept_loss(self.node, "link", "resume", self.name, announced=f"{topic}: ")
        self.node.await_event(lambda: bound(self.node, topic, EARLIEST) == 5, 30, "the log start follows")
        self.node.await_event(lambda: not re.search("link_(keeps|missed)_records", self.health()), 30, "the warnings end")

    def test_groups_are_copied_unless_none_are_wanted_and_compared_in_any_case(self):
        topic = self.topic("t")
        commit(self.source, self.group, topic, 4)
        self.link("create", "--source", self.source.address, "--topics", topic)
        self.catch_up()
        self.assertEqual(committed(self.node, self.group, topic), 4)
        self.link("update", "--groups", "")
        commit(self.source, f"{self.name}-late", topic, 5)
        self.assertIn("the link copies no groups", self.link("verify", code=11).stdout)
        self.link("verify", "--no-groups")


class Rights(PairTest):
    @staticmethod
    def make_node():
        return SecureNode(authorization=True)

    def test_verify_fails_if_it_may_not_compare_the_groups(self):
        commit(self.source, self.group, self.topic("t"), 1)
        self.start_link()
        login = self.node.root / "login.properties"
        login.write_text("security.protocol=sasl_plaintext\nsasl.mechanism=PLAIN\nsasl.username=u\nsasl.password=p\n")
        with contextlib.closing(connect(self.node.address)) as connection:
            set_password(connection, "u", "p")
        # With the second right, the broker lists the group, and then denies its offsets.
        for right in (("read", "--topic", "*"), ("describe", "--cluster")):
            self.run_ctl(self.node, "acl", "create", "--allow-principal", "User:u", "--operation", *right)
            options = ("--client-config", login, "--within", 0)
            self.assertIn("group offsets are not compared", self.link("verify", *options, code=1).stdout)
            self.link("verify", *options, "--no-groups")


class Export(PairTest):
    def producer(self, more=()):
        return confluent_kafka.Producer({"bootstrap.servers": self.source.address, **QUICK, **dict(more)})

    def records(self, node, topic, start):
        lines = self.run_ctl(node, "--format", "json", "consume", topic, "--partition", 0, "--from", start).splitlines()
        return [json.loads(line) | {"offset": None} for line in lines]

    def test_records_behind_the_cut_are_shown_and_come_back_whole(self):
        topic = self.topic("t", partitions=2, config={"max.message.bytes": "2000000"})
        self.start_link()
        self.link("export", code=4)
        self.assertIn(f"cuts: {topic}: 10,0", self.promote("--accept-loss").stdout)
        self.write(self.node, topic, 1)
        self.link("verify")
        self.assertEqual(self.link("export").stdout, "")

        producer = self.producer({"message.max.bytes": 2000000})
        for key, value in ((None, bytes(range(256))), (b"\xff", None), (b"", b""), (b"k", "\0ä\n😀".encode()),
                           (b"large", b"x" * 1100000)):
            producer.produce(topic, value, key, 0, headers=[("a", b"\xfe"), ("a", None), ("b", b"")])
        self.assertEqual(producer.flush(deadline_for(60)), 0)
        self.topic("never-copied", 2)
        self.assertIn("the cut at offset 10 left 5 records behind", self.link("verify", code=11).stdout)
        result = produce_json(self.node, topic, self.link("export").stdout)
        self.assertEqual(result.returncode, 1)
        self.assertRegex(result.stderr, "2 records of other topics are not stored.*never-copied")
        self.assertEqual(self.records(self.node, topic, 11), self.records(self.source, topic, 10))
        delete_records(self.source.address, topic, "end")
        self.assertIn("has deleted offsets 10 to 14", self.link("export", code=1).stderr)

    def test_a_transaction_across_the_cut_is_exported_whole(self):
        topic, producer = self.topic("t"), self.producer({"transactional.id": "t", "transaction.timeout.ms": 600000})
        producer.init_transactions()
        producer.begin_transaction()
        producer.produce(topic, b"before")
        producer.flush()
        self.write(self.source, topic, 1)
        self.start_link()
        self.promote("--accept-loss")
        self.assertIn("an open transaction", self.link("export", code=1).stderr)
        producer.produce(topic, b"after")
        producer.commit_transaction()
        self.source.await_event(lambda: bound(self.source, topic) == 14, 30, "the marker")
        self.assertEqual([json.loads(line)["value"] for line in self.link("export").stdout.splitlines()], ["before", "after"])

    def test_every_reason_for_unread_records_is_given(self):
        topic, producer = self.topic("t"), self.producer({"transactional.id": "u", "transaction.timeout.ms": 600000})
        self.start_link()
        self.promote("--accept-loss")
        self.write(self.source, topic, 2)
        self.run_ctl(self.source, "topic", "delete-records", topic, "--before", 11, "--execute")
        producer.init_transactions()
        producer.begin_transaction()
        producer.produce(topic, b"open")
        producer.flush()
        self.assertRegex(self.link("export", code=1).stderr, "deleted offsets 10 to 10; an open transaction")
        self.assertIn("records from offset 12 may not be compared", self.link("verify", code=11).stderr)
        producer.abort_transaction()

    def test_produce_names_a_line_that_is_no_record(self):
        create(self.node.address, "plain")
        for line, said in (("[]", "not a JSON object"), ('{"id": 1}', '"value" is missing'), ('{"value": 1}', "not a string"),
                           ('{"value_base64": "!"}', "not Base64"), ('{"value": "", "headers": [1]}', 'no "key"')):
            result = produce_json(self.node, "plain", line)
            self.assertEqual(result.returncode, 2, result)
            self.assertRegex(result.stderr, f"line 1: .*{said}")


class Update(PairTest):
    def test_only_the_given_settings_change(self):
        first, second = self.topic("first"), self.topic("second")
        self.start_link("--exclude", second, "--rate", 1000000, "--failback")
        self.link("update", code=2)
        for *options, code in (("--source", self.node.address, 1), ("--topics", "(", 2), ("--topics", "", 2),
                               ("--source-config", self.node.root / "absent", 1)):
            self.link("update", *options, code=code)
        with self.make_node() as other:
            self.assertIn(self.status()["source_cluster"], self.link("update", "--source", other.address, code=1).stderr)

        self.source.terminate()
        self.source.port, = free_ports(1)
        self.source.start()
        self.write(self.source, first, 5)
        self.link("update", "--source", self.source.address, "--exclude", "", "--no-failback")
        self.catch_up()
        self.assertEqual([bound(self.node, topic) for topic in (first, second)], [15, 10])
        status = self.status()
        self.assertEqual((status["rate"], status["failback"], status["patterns"]["groups"]), (1000000, False, f"{self.name}-.*"))

        self.link("update", "--topics", first, "--rate", 0)
        self.node.await_event(lambda: "problem: " in self.link("status").stdout, 30, "the other copy is a problem")
        self.run_ctl(self.node, "topic", "delete", "--force", second)
        self.catch_up()
        self.assertEqual((self.phases(), self.status()["rate"]), ({first: "copying"}, 0))
        create(self.node.address, second)


if __name__ == "__main__":
    unittest.main(verbosity=2)
