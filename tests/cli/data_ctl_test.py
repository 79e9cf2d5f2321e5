# SPDX-License-Identifier: Apache-2.0
"""Goal: chronikctl, the metrics and the status page show records, sizes, rates and quotas as they are."""

import re
import unittest

import confluent_kafka

from chronik_process import Chronikd, deadline_for, wait_until
from cli.ctl_test import CtlTest, ctl
from cluster_nodes import Writer

BILLION_SECONDS_MS = 10**12  # 2001-09-09T01:46:40Z


class Data(CtlTest):
    def setUp(self):
        self.node = self.enterContext(Chronikd(config="[transactions]\nstate_topic_partitions = 1"))
        self.there = ("--timeout", 50, "--data-dir", self.node.data_dir)
        self.ok(*self.there, "topic", "create", "t", "--topic-config", "retention.ms=-1")

    def produce(self, *records):
        producer = confluent_kafka.Producer({"bootstrap.servers": self.node.address, "enable.idempotence": True})
        for number, record in enumerate(records):
            producer.produce("t", timestamp=BILLION_SECONDS_MS + 500 * number, **record)
        self.assertEqual(producer.flush(deadline_for(30)), 0)

    def consume(self, *options):
        return self.ok(*self.there, "consume", "t", *options).out.replace("\n", "")

    def test_whole_records(self):
        self.produce({"value": b"\xff\n", "headers": [("h", b"1"), ("h", None)]})
        self.assertEqual(self.ask(self.node, "consume", "t")["headers"],
                         [{"key": "h", "value": "1"}, {"key": "h", "value": None}])
        self.assertEqual(self.consume("--full"), "partition 0, offset 0, 2001-09-09T01:46:40.000Z  header  h=1  header  h=(null)"
                         r"  key     (null)  value   \xff\x0a")

    def test_where_consume_begins(self):
        self.produce(*({"value": letter} for letter in "abcd"))
        for option, expected in (("--last=2", "cd"), ("--last=9", "abcd"), ("--from=3", "d"), ("--from=10m", ""),
                                 ("--from=2001-09-09", "abcd"), ("--from=2001-09-09T01:46:40.5Z", "bcd"),
                                 ("--from=2001-09-09T03:46:41+02:00", "cd")):
            self.assertEqual(self.consume(option), expected, option)
        self.assertIn("--from 'soon' is not", ctl(*self.there, "consume", "t", "--from", "soon").err)

    def test_last_counts_messages_and_not_offsets(self):
        self.produce(*({"value": letter} for letter in "abcdefghijklmnopqrst"))
        producer = confluent_kafka.Producer({"bootstrap.servers": self.node.address, "transactional.id": "x"})
        producer.init_transactions()
        producer.begin_transaction()
        producer.produce("t", "aborted")
        producer.flush()
        producer.abort_transaction()
        self.assertEqual(self.consume("--last", 2), "st")

    def test_delete_records(self):
        self.produce(*({"value": letter} for letter in "abcd"))
        for options, code, left in (("2", 0, "abcd"), ("5 --execute", 1, "abcd"), ("1 --execute", 0, "bcd"),
                                    ("2001-09-09T01:46:41Z --execute", 0, "cd"), ("7d --execute", 0, "")):
            self.assertEqual(ctl(*self.there, "topic", "delete-records", "t", "--before", *options.split()).code, code, options)
            self.assertEqual(self.consume(), left, options)

    def test_creating_and_deleting_can_be_repeated(self):
        for command, flag in (("create", "--if-not-exists"), ("delete", "--if-exists")):
            self.assertEqual([self.ask(self.node, "topic", command, "u", flag)[f"{command}d"] for _ in range(2)], [True, False])
            self.assertNotEqual(ctl(*self.there, "topic", command, "u").code, 0)

    def test_quotas(self):
        entity = ("--user", "shop", "--default-client-id")
        self.ask(self.node, "quota", "set", *entity, "producer_byte_rate=1MiB", "request_percentage=12.5")
        self.assertEqual(self.ask(self.node, "quota", "list")["quotas"], [{
            "entity": {"user": "shop", "client-id": None},
            "values": {"producer_byte_rate": 1 << 20, "request_percentage": 12.5}}])
        for wrong in ("speed=1", "request_percentage=much", "request_percentage"):
            self.assertIn(wrong.split("=")[0], ctl(*self.there, "quota", "set", *entity, wrong).err)
        self.ask(self.node, "quota", "delete", *entity, "producer_byte_rate", "request_percentage")
        self.assertEqual(self.ask(self.node, "quota", "list")["quotas"], [])

    def test_a_record_is_one_line_of_a_dump(self):
        self.produce({"key": b"k\nFORGED", "value": b"v\nFORGED"})
        self.node.terminate()
        self.assertIn(r"k\x0aFORGED  v\x0aFORGED",
                      self.ok(*self.there, "log", "dump", "--topic", "t", "--partition", 0, "--records").out)

    def metric(self, series):
        return float(re.search(f"(?m)^{re.escape(series)} (.*)", self.node.http("/metrics")[1])[1])

    def test_sizes_and_rates(self):
        self.produce({"value": bytes(500 << 10)})
        [stats] = self.ask(self.node, "topic", "stats", "t")["topics"]
        self.assertEqual((stats["local_bytes"] >> 10, stats["produced_bytes_per_second"], stats["complete"]), (500, 0, True))
        wait_until(lambda: re.search(r"(?s)% of .*500\.\d KiB.*0 B/s", self.node.http("/")[1]), 30, "the page")
        wait_until(lambda: "chronik_topic_local_bytes" in self.node.http("/metrics")[1], 30, "the metrics")
        self.assertEqual(self.metric('chronik_topic_local_bytes{topic="t"}'), stats["local_bytes"])
        self.assertGreater(self.metric("process_resident_memory_bytes"), 1 << 20)
        self.assertLess(self.metric("process_open_fds"), self.metric("process_max_fds"))
        self.addCleanup(Writer(self.node.address, "t").stop)
        wait_until(lambda: self.ask(self.node, "topic", "stats")["topics"][0]["produced_bytes_per_second"] > 0, 60, "a rate")


if __name__ == "__main__":
    unittest.main()
