# SPDX-License-Identifier: Apache-2.0
"""Goal: chronikctl, the status page and the metrics agree on a group's lag, give its age and its cause, and never show an
unknown lag as 0. (B36)

Method: one broker, and a group in each state.
"""

import contextlib
import re
import time
import unittest

import confluent_kafka

from chronik_process import Chronikd, deadline_for, wait_until
from cli.ctl_test import CtlTest
from link_pair import commit
from secure_nodes import connect
from single_requests import batch_of, create, new_topic, produce

CONFIG = """[broker]
log_cleaner_backoff = "100ms"
[groups]
offsets_topic_partitions = 1
initial_rebalance_delay = "0s"
[transactions]
state_topic_partitions = 1
"""
DAY_S = 86400


class GroupLag(CtlTest):
    def setUp(self):
        self.node = self.enterContext(Chronikd(config=CONFIG))
        client = self.enterContext(contextlib.closing(connect(self.node.address)))
        create(client, new_topic("t", {"retention.ms": "-1"}))
        for days in range(100, 0, -10):  # offset 0 is 100 days old, and offset 9 ten
            produce(client, "t", batch_of([[]], timestamp=int(time.time() - days * DAY_S - 1800) * 1000))

    def commit(self, offset):
        self.ask(self.node, "group", "reset-offsets", "g", "--topic", "t", "--to", offset, "--execute")

    def begin_transaction(self):
        producer = confluent_kafka.Producer({"bootstrap.servers": self.node.address, "transactional.id": "x",
                                             "transaction.timeout.ms": 600000, "log_level": 0})
        producer.init_transactions(deadline_for(30))
        producer.begin_transaction()
        producer.produce("t", b"open")
        producer.flush(deadline_for(30))
        return producer

    def resume(self, count, reset):
        """Reads and commits so many records, and returns their offsets."""
        consumer = confluent_kafka.Consumer({"bootstrap.servers": self.node.address, "group.id": "g",
                                             "auto.offset.reset": reset, "log_level": 0})
        with contextlib.closing(consumer):
            consumer.subscribe(["t"])
            return [record.offset() for record in consumer.consume(count, deadline_for(30))]

    def check(self, lag, remark, on_the_page, gauges):
        """Returns the partition's row of `group describe`."""
        described = self.ask(self.node, "group", "describe", "g")
        self.assertEqual((described["lag"], self.ask(self.node, "group", "list")["groups"][0]["lag"]), (lag, lag))
        self.assertEqual(described["missed_records"].get("t"), gauges.get("missed_records"))
        self.assertRegex(described["partitions"][0].get("remark", ""), remark)

        def shown():
            text = re.sub("<[^>]*>", " ", self.node.http("/groups/g")[1])
            found = re.findall(r"(?m)^chronik_consumer_group_(\w+){.*} (\d+)$", self.node.http("/metrics")[1])
            return re.search(on_the_page, " ".join(text.split())) and {name: int(value) for name, value in found} == gauges
        wait_until(shown, 30, f"the page shows '{on_the_page}', and the metrics {gauges}")
        return described["partitions"][0]

    def test_lag_has_the_age_of_the_oldest_record_that_waits(self):
        for offset, days in ((0, 100), (4, 60), (9, 10)):
            self.commit(offset)
            row = self.check(10 - offset, "^$", f"t 0 {offset} 10 {10 - offset} {days}d0h", {"lag": 10 - offset})
            self.assertAlmostEqual(row["lag_seconds"] / (days * DAY_S), 1, delta=0.01)
        self.commit(10)
        self.assertIsNone(self.check(0, "^$", "t 0 10 10 0", {"lag": 0})["lag_seconds"])

    def test_a_record_that_compaction_has_removed_has_no_age(self):
        self.ask(self.node, "topic", "create", "table", "--config", "cleanup.policy=compact", "--config",
                 "max.compaction.lag.ms=1000")
        self.ask(self.node, "group", "reset-offsets", "g", "--topic", "table", "--to", "earliest", "--execute")
        producer = confluent_kafka.Producer({"bootstrap.servers": self.node.address})
        for days in (20, 10):
            producer.produce("table", b"value", b"key", timestamp=int(time.time() - days * DAY_S) * 1000)
        self.assertEqual(producer.flush(deadline_for(30)), 0)
        wait_until(lambda: 9.9 < self.ask(self.node, "group", "describe", "g")["partitions"][0]["lag_seconds"] / DAY_S < 10.1,
                   60, "the age of the remaining record")

    def test_deleted_records_are_no_lag(self):
        self.commit(1)
        self.ask(self.node, "topic", "delete-records", "t", "--before", 8, "--execute")
        self.check(2, "begins at 8$", "t 0 1 10 2 20d0h .* 7 records of t were deleted", {"lag": 2, "missed_records": 7})

    def test_deleted_records_that_a_group_skips_stay_on_record(self):
        self.commit(1)
        self.ask(self.node, "topic", "delete-records", "t", "--before", 8, "--execute")
        self.assertEqual(self.resume(2, "earliest"), [8, 9])
        self.assertIn("7 records of t-0 were deleted", str(self.ask(self.node, "event", "list")))
        self.node.restart()
        self.check(0, "^$", "7 records of t were deleted", {"lag": 0, "missed_records": 7})

    def test_a_deleted_marker_is_no_missed_record_and_resets_nobody(self):
        self.begin_transaction().commit_transaction(deadline_for(30))
        self.commit(11)
        wait_until(lambda: self.ask(self.node, "group", "describe", "g")["lag"] == 1, 30, "the marker")
        self.ok("--data-dir", self.node.data_dir, "produce", "t", stdin="a\n")
        self.ask(self.node, "topic", "delete-records", "t", "--before", 12, "--execute")
        self.node.restart()
        self.check(1, "begins at 12$", "t 0 11 13 1", {"lag": 1})
        self.assertEqual(self.resume(1, "latest"), [12])

    def test_a_transaction_that_holds_records_back_is_named(self):
        self.commit(10)
        self.begin_transaction()
        self.check(1, "open transaction .* offset 10", "open transaction holds back offset 10", {"lag": 1})

    def test_an_added_partition_waits_for_the_group_from_its_first_record(self):
        self.commit(10)
        self.ask(self.node, "topic", "add-partitions", "t", "--partitions", 3)
        self.ok("--data-dir", self.node.data_dir, "produce", "t", "-p", 1, stdin="a\nb\n")
        self.node.restart()
        self.check(2, "^$", "t 1 0 2 2", {"lag": 2})
        self.assertEqual(self.resume(2, "latest"), [0, 1])

    def test_records_in_a_partition_that_a_stopped_group_has_not_read(self):
        self.ask(self.node, "topic", "add-partitions", "t", "--partitions", 3)
        commit(self.node, "g", "t", 10)
        self.assertEqual(len(self.ask(self.node, "group", "describe", "g")["partitions"]), 1)
        self.ok("--data-dir", self.node.data_dir, "produce", "t", "-p", 1, stdin="a\nb\n")
        self.check(None, "^$", "t 1 none 2 unknown", {"uncommitted_records": 2})
        self.assertIn("up to 2 records wait", self.ask(self.node, "group", "describe", "g")["partitions"][1]["remark"])

    def test_without_a_commit_the_lag_is_unknown(self):
        consumer = confluent_kafka.Consumer({"bootstrap.servers": self.node.address, "group.id": "g",
                                             "enable.auto.commit": False, "log_level": 0})
        self.addCleanup(consumer.close)
        consumer.subscribe(["t"])
        wait_until(lambda: consumer.poll(0.1) or consumer.assignment(), 30, "the assignment")
        self.check(None, "up to 10 records wait", "t 0 none 10 unknown no commit", {"uncommitted_records": 10})
        self.assertRegex(self.node.http("/")[1], "groups/g.*unknown")


if __name__ == "__main__":
    unittest.main(verbosity=2)
