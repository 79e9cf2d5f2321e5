# SPDX-License-Identifier: Apache-2.0
"""Goal: a backlog is sent with sendfile, and damage in it still reaches no consumer. Method: one broker, restarted so that its
caches are empty, and a consumer that checks no checksum of its own."""

import contextlib
import pathlib
import random
import resource
import socket
import struct
import unittest

import broker_metrics
from chronik_process import Chronikd, wait_until
from cluster_nodes import confluent_kafka, read_all
from differential.wire import frame_request

CONFIG = '[plugins.log_store]\nplugin = "log_wal"\n'
VALUES = [random.Random(seed).randbytes(400_000) for seed in range(40)]
UNCHECKED = {"check.crcs": False}


def write_backlog(node):
    producer = confluent_kafka.Producer({"bootstrap.servers": node.address, "acks": "all", "log_level": 0})
    for value in VALUES:
        producer.produce("t", value, partition=0)
        assert producer.flush(60) == 0
    assert node.terminate() == 0


def open_segments(node):
    count = 0
    for descriptor in pathlib.Path(f"/proc/{node.process.pid}/fd").iterdir():
        with contextlib.suppress(FileNotFoundError):
            count += descriptor.readlink().match("groups/*/*.log")
    return count


class ColdRead(unittest.TestCase):
    @unittest.skipIf(0 <= resource.getrlimit(resource.RLIMIT_MEMLOCK)[0] < 4 << 20, "RLIMIT_MEMLOCK is too low")
    def test_a_backlog_is_sent_without_a_copy(self):
        with Chronikd(config=CONFIG) as node:
            write_backlog(node)
            node.start()
            self.assertTrue(read_all(node.address, "t", more=UNCHECKED) == VALUES)
            self.assertGreater(broker_metrics.total([node], "chronik_fetch_sendfile_bytes_total"), sum(map(len, VALUES)) / 2)

    def test_a_backlog_is_read_ahead_unless_that_is_off(self):
        for setting, reads_ahead in (("", True), ("read_ahead = 0\n", False)):
            with self.subTest(setting), Chronikd(config=CONFIG + setting) as node:
                write_backlog(node)
                node.start()
                self.assertTrue(read_all(node.address, "t") == VALUES)
                self.assertEqual(broker_metrics.total([node], "chronik_log_wal_read_ahead_hits_total") > 0, reads_ahead)

    def test_consumers_that_leave_in_the_middle_of_a_response_leave_no_descriptor_behind(self):
        fetch = struct.pack(">iiiib" "ih1s" "iiqi", -1, 0, 1, 8 << 20, 0, 1, 1, b"t", 1, 0, 0, 8 << 20)
        with Chronikd(config=CONFIG) as node:
            write_backlog(node)
            node.start()
            self.assertTrue(read_all(node.address, "t") == VALUES)
            before = open_segments(node)
            for _ in range(20):
                with socket.socket() as consumer:
                    consumer.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
                    consumer.connect((node.host, node.port))
                    consumer.sendall(frame_request(1, 4, fetch))
                    self.assertGreater(*struct.unpack(">i", consumer.recv(4, socket.MSG_WAITALL)), len(VALUES[0]))
            node.await_event(lambda: open_segments(node) <= before, 30, "the segments are closed")
            self.assertTrue(read_all(node.address, "t") == VALUES)
            self.assertEqual(node.terminate(), 0)

    def test_a_flipped_bit_is_not_sent(self):
        damaged = 10
        with Chronikd(config=CONFIG) as node:
            write_backlog(node)
            (segment,) = (file for file in node.data_dir.rglob("*.log") if VALUES[damaged] in file.read_bytes())
            content = bytearray(segment.read_bytes())
            content[content.index(VALUES[damaged]) + 1000] ^= 1
            segment.write_bytes(content)
            node.start()

            consumer = confluent_kafka.Consumer({"bootstrap.servers": node.address, "group.id": "unused", "log_level": 0,
                                                 "enable.auto.commit": False, **UNCHECKED})
            self.addCleanup(consumer.close)
            consumer.assign([confluent_kafka.TopicPartition("t", 0, 0)])
            seen = []

            def damage_is_reported():
                seen.extend(message.value() for message in consumer.consume(len(VALUES), 0.1) if not message.error())
                return "fails its checksum" in node.log
            wait_until(damage_is_reported, 60, "the broker reports the damage")
            self.assertLessEqual(len(seen), damaged)
            self.assertTrue(seen == VALUES[:len(seen)])


if __name__ == "__main__":
    unittest.main()
