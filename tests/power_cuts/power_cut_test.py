# SPDX-License-Identifier: Apache-2.0
"""Goal: a power cut on ext4 or XFS loses nothing that was acknowledged, and brings back nothing that was aborted. (B16, B33, B40)

Method: the clients of workloads.py write to one broker or three, until all disks and the sink's lose power at a random moment.
"""

import contextlib
import os
import pathlib
import subprocess
import sys
import tempfile
import time
import unittest

import loop_disk
from chronik_process import LONG, seeded_random, wait_until
from cluster_nodes import admin
from rack import ROCKSDB, Rack, Store
from workloads import Compacted, Offsets, Records, Tiered, Transactions

CUTS = 8 if LONG else 2
STEPS_BEFORE_A_CUT = 10
CUTS_OF_A_PLAIN_WRITER = 200
# Prints "w" after it has appended a byte to its file, and "s" after it has synced that.
PLAIN_WRITER = """import os, sys
file = os.open(sys.argv[1], os.O_CREAT | os.O_TRUNC | os.O_WRONLY)
os.fsync(file)
while True:
    os.write(file, b"x"), os.write(1, b"w"), os.fdatasync(file), os.write(1, b"s")
"""


def setUpModule():
    try:
        loop_disk.enter_namespace()
    except loop_disk.UnavailableError as reason:
        raise unittest.SkipTest(f"power cuts are NOT covered: {reason}") from None


class RackTest(unittest.TestCase):
    @contextlib.contextmanager
    def set_up(self, size, file_system, store):
        if store.plugin == ROCKSDB.stem and not ROCKSDB.exists():
            self.skipTest("log_rocksdb is not built")
        self.random = seeded_random()
        with Rack(size, file_system, store) as self.rack:
            self.workloads = [kind(self.rack.addresses, self.random.getrandbits(32))
                              for kind in (Tiered, Compacted, Records, Transactions, Offsets)]
            self.tiered, self.compacted, *_ = self.workloads
            self.addCleanup(self.pause)
            yield

    def work(self):
        """Leaves the clients running, once each has had answers and more records have moved to the sink."""
        local_start = self.rack.local_start(self.tiered.topic)
        for workload in self.workloads:
            workload.resume()
        for workload in self.workloads:
            workload.await_steps(STEPS_BEFORE_A_CUT)
        wait_until(lambda: self.rack.local_start(self.tiered.topic) > local_start, 60, "records leave the brokers' disks")

    def pause(self):
        for workload in self.workloads:
            workload.pause()

    def await_paused(self):
        self.pause()
        for workload in self.workloads:
            workload.await_paused()

    def problems(self):
        """By topic, for those that have any."""
        return {workload.topic: found for workload in self.workloads if (found := list(workload.problems()))}


class Cuts:
    """The tests of each file system and number of nodes."""

    def cut_and_recover(self):
        time.sleep(self.random.uniform(0, 1))
        self.rack.cut_power(self.random)
        self.pause()  # newer values would hide the loss of older ones
        self.rack.remount()
        if self.random.random() < 0.3:
            self.rack.launch()
            time.sleep(self.random.uniform(0, 0.4))  # about as long as a recovery takes
            self.rack.cut_power(self.random)
            self.rack.remount()
        self.assertEqual(self.rack.archive_problems(), [])  # before a broker can repair it
        self.rack.start()
        self.await_paused()

    def survives(self, store):
        with self.set_up(self.NODES, self.FILE_SYSTEM, store):
            for cut in range(1, CUTS + 1):
                self.work()
                self.assertEqual(self.rack.uses_direct_io(), store.direct_io)
                self.cut_and_recover()
                self.assertEqual(self.problems(), {}, f"after cut {cut}")
            self.assertGreater(self.compacted.removed(), 0, "nothing was compacted")
            print("steps:", {workload.topic: workload.steps for workload in self.workloads})

    def test_log_wal(self):
        self.survives(Store("log_wal", direct_io=True))

    def test_log_wal_without_direct_io(self):
        """A loop device keeps a direct write that was never synced, where a real disk may lose it."""
        self.survives(Store("log_wal"))

    def test_log_rocksdb(self):
        self.survives(Store("log_rocksdb"))


class Ext4OneNode(Cuts, RackTest):
    FILE_SYSTEM, NODES = "ext4", 1


class CutsOfThree(Cuts):
    def test_two_nodes_go_on_without_the_third(self):
        with self.set_up(3, self.FILE_SYSTEM, Store("log_wal")):
            for cut in range(1, CUTS + 1):
                self.work()
                time.sleep(self.random.uniform(0, 1))
                self.rack.cut_power(self.random)
                self.pause()
                self.rack.remount()
                away, *back = self.random.sample(list(self.rack.nodes), 3)
                self.rack.start(back)
                self.await_paused()
                self.assertEqual(self.problems(), {}, f"after cut {cut}")
                self.rack.start([away])


class Ext4ThreeNodes(CutsOfThree, RackTest):
    FILE_SYSTEM, NODES = "ext4", 3


class XfsOneNode(Cuts, RackTest):
    FILE_SYSTEM, NODES = "xfs", 1


class XfsThreeNodes(CutsOfThree, RackTest):
    FILE_SYSTEM, NODES = "xfs", 3


class Replicated:
    """The tests of each file system with durability=replicated."""

    @contextlib.contextmanager
    def set_up_replicated(self):
        with self.set_up(3, self.FILE_SYSTEM, Store("log_wal")):
            for workload in self.workloads:
                workload.set_config("durability", "replicated")
            yield

    def test_the_power_cut_of_one_node_loses_nothing(self):
        with self.set_up_replicated():
            for cut in range(1, CUTS + 1):
                self.work()
                self.rack.cut_power_of(self.random.randint(1, 3))
                self.pause()
                self.rack.start()
                self.await_paused()
                self.assertEqual(self.problems(), {}, f"after cut {cut}")

    def test_a_crash_of_all_loses_nothing_and_two_nodes_go_on(self):
        with self.set_up_replicated():
            self.work()
            self.rack.crash()
            self.pause()
            self.rack.start(self.random.sample(list(self.rack.nodes), 2))
            self.await_paused()
            self.assertEqual(self.problems(), {})

    def test_the_power_cut_of_all_leaves_a_prefix_and_every_transaction(self):
        with self.set_up_replicated():
            _, _, records, transactions, offsets = self.workloads
            self.work()
            self.await_paused()
            records.step()
            self.rack.cut_power(self.random)
            self.rack.remount()
            self.assertEqual(self.rack.archive_problems(), [])
            self.rack.start()
            for partition, acknowledged in enumerate(records.acknowledged):
                found = records.read(partition)
                self.assertEqual(found, acknowledged[:len(found)])
            self.assertEqual([*transactions.problems(), *offsets.problems()], [])
            wait_until(lambda: "possible_loss" in str(admin(self.rack.nodes[1], "GET", "/v1/cluster/health")), 30,
                       "health reports the possible loss")


class Ext4Replicated(Replicated, RackTest):
    FILE_SYSTEM = "ext4"


class XfsReplicated(Replicated, RackTest):
    FILE_SYSTEM = "xfs"


class Oracle(RackTest):
    def test_every_client_notices_an_older_state_of_the_disks(self):
        with self.set_up(1, "ext4", Store("log_wal")):
            self.work()
            self.await_paused()
            with self.rack.rolled_back():
                self.work()
                self.await_paused()
                self.assertEqual(self.problems(), {})
            self.assertEqual(list(self.problems()), [workload.topic for workload in self.workloads])


class PlainWriter(unittest.TestCase):
    """Shows that a cut is as hard as a real one and no harder: it interrupts syncs, and undoes none that has returned."""

    def cut_while_writing(self, disk, random):
        """Returns how many bytes were synced, found after the cut, and written."""
        file = disk.path / "file"
        with subprocess.Popen([sys.executable, "-S", "-c", PLAIN_WRITER, file], stdout=subprocess.PIPE,
                              start_new_session=True) as writer:
            steps = writer.stdout.read(2)
            time.sleep(random.uniform(0, 0.01))  # chooses the moment within a sync
            loop_disk.cut_power([disk], [writer])
            steps += writer.stdout.read()
        disk.unmount()
        disk.mount()
        return steps.count(b"s"), file.read_bytes().count(b"x"), steps.count(b"w")

    def test_a_cut_loses_only_the_write_that_is_being_synced(self):
        random = seeded_random()
        for file_system in loop_disk.MKFS:
            with (self.subTest(file_system), tempfile.TemporaryDirectory() as root,
                  loop_disk.LoopDisk(file_system, pathlib.Path(root, "disk")) as disk):
                cuts = [self.cut_while_writing(disk, random) for _ in range(CUTS_OF_A_PLAIN_WRITER)]
                self.assertEqual([(synced, found) for synced, found, _ in cuts if found < synced], [])
                interrupted = sum(found < written for _, found, written in cuts)
                print(f"{file_system}: {interrupted} of {len(cuts)} cuts interrupted a sync")
                self.assertGreater(interrupted, 0)


class WithoutSyncs(RackTest):
    """Shows that the cuts destroy what is not synced."""

    def damage_of_a_cut(self):
        self.work()
        self.await_paused()
        self.assertEqual(self.problems(), {})
        self.rack.cut_power(self.random)
        self.rack.remount()
        try:
            self.rack.start()
        except AssertionError:
            node = self.rack.nodes[1]
            if node.process.poll() != os.EX_IOERR:
                raise
            return node.log.splitlines()[-1]
        return self.problems()

    def loses(self, file_system, store):
        with self.set_up(1, file_system, store):
            self.work()
            self.await_paused()
            self.rack.stop_syncing()
            # The kernel may have written everything back just before one cut.
            damage = self.damage_of_a_cut() or self.damage_of_a_cut()
            print("damage:", damage)
            self.assertTrue(damage)

    def test_log_wal_on_ext4(self):
        self.loses("ext4", Store("log_wal"))

    def test_log_wal_on_xfs(self):
        self.loses("xfs", Store("log_wal"))

    def test_log_rocksdb_on_ext4(self):
        self.loses("ext4", Store("log_rocksdb"))

    def test_log_rocksdb_on_xfs(self):
        self.loses("xfs", Store("log_rocksdb"))


if __name__ == "__main__":
    unittest.main()
