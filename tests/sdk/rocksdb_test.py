# SPDX-License-Identifier: Apache-2.0
"""Goal: log_rocksdb frees the space of deleted and compacted records, also on a full disk and beside a damaged payload.

Method: one broker on CHRONIK_TEST_LOG_STORE; tests/sdk/rocksdb.sh runs this.
"""

import random
import shutil
import subprocess
import tempfile
import unittest

import confluent_kafka.admin
from chronik_process import Chronikd
from cluster_nodes import ctl

MIB = 1 << 20
CONFIG = '[broker]\nlog_cleaner_backoff = "100ms"\n'


def value_of(number):
    return random.Random(number).randbytes(100_000)


def produce(node, topics, count, config=None, seconds=60):
    """Record n goes to the topics in turn, so that they share blob files. Returns how many failed."""
    admin = confluent_kafka.admin.AdminClient({"bootstrap.servers": node.address})
    for made in admin.create_topics([confluent_kafka.admin.NewTopic(name, 1, 1, config=config or {})
                                     for name in set(topics)]).values():
        made.exception()  # it may exist
    producer = confluent_kafka.Producer({"bootstrap.servers": node.address, "enable.idempotence": True, "log_level": 0,
                                         "message.timeout.ms": seconds * 1000})
    errors = []
    for number in range(count):
        producer.produce(topics[number % len(topics)], value_of(number), b"key", on_delivery=lambda e, _: errors.append(e))
        if number % 20 == 19:
            producer.flush()
        if any(errors):
            break
    producer.flush()
    return sum(map(bool, errors))


def stored_mib(node):
    usage = subprocess.run(["du", "-sm", node.data_dir / "log_store"], capture_output=True, text=True, check=False)
    return int(usage.stdout.split()[0])


def contents(node, topic):
    return subprocess.run(["kcat", "-b", node.address, "-t", topic, "-C", "-e", "-q", "-D", ""], capture_output=True,
                          check=True, timeout=60).stdout


class Space(unittest.TestCase):
    def test_deleted_records_are_freed_and_their_neighbours_stay(self):
        for command in ("topic delete gone", "topic delete-records gone --before end --execute"):
            with self.subTest(command), Chronikd() as node:
                self.assertEqual(produce(node, ["kept"] + ["gone"] * 9, 1500), 0)
                self.assertGreater(stored_mib(node), 140)
                self.assertEqual(ctl(node, *command.split()).returncode, 0)
                node.await_event(lambda node=node: stored_mib(node) < 25, 60, "the space is free")
                node.restart()
                self.assertTrue(contents(node, "kept") == b"".join(map(value_of, range(0, 1500, 10))))

    def test_compacted_records_are_freed(self):
        with Chronikd(config=CONFIG) as node:
            config = {"cleanup.policy": "compact", "segment.ms": "100", "min.cleanable.dirty.ratio": "0"}
            self.assertEqual(produce(node, ["t"], 500, config), 0)
            node.await_event(lambda: stored_mib(node) < 15 and contents(node, "t") == value_of(499), 60, "one record is left")

    def test_a_damaged_payload_delays_freeing_and_stops_nothing(self):
        with Chronikd() as node:
            self.assertEqual(produce(node, ["damaged"] + ["gone"] * 9, 300), 0)
            node.restart()
            for path in node.data_dir.rglob("*.blob"):
                if (at := path.read_bytes().find(value_of(10))) >= 0:
                    with path.open("r+b") as file:
                        file.seek(at)
                        file.write(bytes(8))
            ctl(node, "topic", "delete", "gone")
            node.await_log("cannot be freed now")
            self.assertEqual(produce(node, ["new"], 10), 0)
            ctl(node, "topic", "delete", "damaged")
            node.await_event(lambda: stored_mib(node) < 10, 60, "the space is free")

    def test_a_deletion_ends_a_full_disk(self):
        disk = self.enterContext(tempfile.TemporaryDirectory())
        if subprocess.run(["mount", "-t", "tmpfs", "-o", "size=128M", "small", disk], check=False).returncode:
            self.skipTest("cannot mount a small disk")
        self.addCleanup(subprocess.run, ["umount", disk], check=True)
        with Chronikd(data_dir=disk) as node:
            self.assertGreater(produce(node, ["kept"] + ["gone"] * 3, 2000, seconds=5), 0)
            self.assertEqual(ctl(node, "topic", "delete", "gone").returncode, 0)
            node.await_event(lambda: shutil.disk_usage(disk).free > 70 * MIB, 60, "the space is free")
            self.assertEqual(produce(node, ["kept"], 100), 0)


if __name__ == "__main__":
    unittest.main()
