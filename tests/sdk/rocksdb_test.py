# SPDX-License-Identifier: Apache-2.0
"""Goal: log_rocksdb frees the space of deleted and compacted records, also on a full disk and beside a damaged payload.
Freeing stops no producer, and a start does not read the entries.

Method: one broker on CHRONIK_TEST_LOG_STORE; tests/sdk/rocksdb.sh runs this.
"""

import contextlib
import os
import pathlib
import random
import re
import shutil
import subprocess
import tempfile
import unittest

import confluent_kafka.admin
from chronik_process import Chronikd, deadline_for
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
        for command in ("topic delete --force gone", "topic delete-records gone --before end --execute"):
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
            ctl(node, "topic", "delete", "--force", "gone")
            node.await_log("cannot be freed now")
            self.assertEqual(produce(node, ["new"], 10), 0)
            ctl(node, "topic", "delete", "--force", "damaged")
            node.await_event(lambda: stored_mib(node) < 10, 60, "the space is free")

    def small_disk(self):
        disk = self.enterContext(tempfile.TemporaryDirectory())
        if subprocess.run(["mount", "-t", "tmpfs", "-o", "size=128M", "small", disk], check=False).returncode:
            self.skipTest("cannot mount a small disk")
        self.addCleanup(subprocess.run, ["umount", disk], check=True)
        return disk

    def test_a_deletion_ends_a_full_disk(self):
        disk = self.small_disk()
        with Chronikd(data_dir=disk) as node:
            self.assertGreater(produce(node, ["kept"] + ["gone"] * 3, 2000, seconds=5), 0)
            self.assertEqual(ctl(node, "topic", "delete", "--force", "gone").returncode, 0)
            node.await_event(lambda: shutil.disk_usage(disk).free > 70 * MIB, 60, "the space is free")
            self.assertEqual(produce(node, ["kept"], 100), 0)

    def test_a_deletion_ends_a_full_disk_whose_oldest_files_are_live(self):
        disk = self.small_disk()
        with Chronikd(data_dir=disk, env={"CHRONIK_PLUGINS_LOG_STORE_MEMTABLE_SIZE": "4MiB"}) as node:
            self.assertEqual(produce(node, ["kept"], 300), 0)
            self.assertGreater(produce(node, ["trickle"] + ["gone"] * 19, 2000, seconds=5), 0)
            self.assertEqual(ctl(node, "topic", "delete", "--force", "gone").returncode, 0)
            node.await_event(lambda: shutil.disk_usage(disk).free > 70 * MIB, 60, "the space is free")
            self.assertEqual(produce(node, ["new"], 300), 0)
            self.assertTrue(contents(node, "kept") == b"".join(map(value_of, range(300))))

    def test_the_store_recovers_from_a_flush_that_found_no_space(self):
        disk = self.small_disk()
        filler = pathlib.Path(disk, "filler")
        with Chronikd(data_dir=disk) as node:
            self.assertEqual(produce(node, ["kept"], 50), 0)
            with filler.open("wb") as file:
                os.posix_fallocate(file.fileno(), 0, shutil.disk_usage(disk).free - 2 * MIB)
            node.await_log("cannot be freed now")
            filler.unlink()
            self.assertEqual(produce(node, ["kept"], 400, seconds=deadline_for(30)), 0)
            node.restart()
            self.assertTrue(contents(node, "kept") == b"".join(map(value_of, [*range(50), *range(400)])))


class HangingDisk(unittest.TestCase):
    """Each store takes far more than the 36 flushes after which RocksDB, by default, waits for a compaction."""

    def setUp(self):
        self.root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.node = self.enterContext(Chronikd(config="".join(
            f'[[stores]]\nname = "{name}"\nclass = "{name}"\nplugin = "log_rocksdb"\ndirectory = "{self.root / name}"\n'
            'memtable_size = "1MiB"\n' for name in ("a", "b", "c", "d"))))

    def fill(self, store, topics, count):
        names = [f"{store}_{topic}" for topic in topics]
        self.assertEqual(produce(self.node, names, count, {"storage.class": store}, deadline_for(10)), 0)

    @contextlib.contextmanager
    def copies_hang_in(self, stores):
        """Deletes a topic in each store, and holds the first read of the copy that follows."""
        for store in stores:
            self.fill(store, ["kept", "gone"], 120)
        trace = self.root / "trace"
        paths = [f"--trace-path={path}" for path in self.root.rglob("*.blob")]
        with trace.open("w") as output, subprocess.Popen(
                ["strace", "-fy", "-p", str(self.node.process.pid), *paths, "-e", "trace=pread64",
                 "-e", "inject=pread64:delay_enter=600s"], stderr=output) as tracer:
            try:
                self.node.await_event(lambda: "attached" in trace.read_text() or tracer.poll() is not None, 20, "strace runs")
                if tracer.poll() is not None:
                    self.skipTest("strace may not trace a broker here: disks that hang are NOT covered")
                for store in stores:
                    self.assertEqual(ctl(self.node, "topic", "delete", "--force", f"{store}_gone").returncode, 0)
                self.node.await_event(lambda: all(f"<{self.root / store}/" in trace.read_text() for store in stores), 20,
                                      "each copy has begun")
                yield
            finally:
                tracer.kill()

    def test_a_store_takes_records_during_its_own_copy(self):
        with self.copies_hang_in(["a"]):
            self.fill("a", ["kept"], 1200)

    def test_a_store_takes_records_and_frees_space_while_others_hang(self):
        with self.copies_hang_in(["a", "b", "c"]):
            self.fill("d", ["gone"], 1200)
            self.assertEqual(ctl(self.node, "topic", "delete", "--force", "d_gone").returncode, 0)
            self.node.await_event(lambda: len(list((self.root / "d").rglob("*.blob"))) < 5, 60, "the space is free")


class Start(unittest.TestCase):
    def test_reads_no_more_after_ten_times_the_batches(self):
        read = []
        with Chronikd() as node:
            for batches in (3_000, 27_000):
                subprocess.run(["kcat", "-b", node.address, "-t", "t", "-P", "-X", "batch.num.messages=1"],
                               input=b"record\n" * batches, check=True, timeout=deadline_for(60))
                self.assertEqual(node.terminate(), 0)
                node.start()
                read.append(int(re.search(r"rchar: (\d+)", pathlib.Path(f"/proc/{node.process.pid}/io").read_text())[1]))
        print(f"bytes read by a start: {read}")
        self.assertLess(read[1] - read[0], 27_000 * 4)


if __name__ == "__main__":
    unittest.main()
