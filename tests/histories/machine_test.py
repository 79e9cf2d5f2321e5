# SPDX-License-Identifier: Apache-2.0
"""Goal: the faults of a machine are real, and a power cut keeps exactly what was synced.

Method: a Python process with the preloaded library calls the functions of libc that the broker calls.
"""

import errno
import os
import pathlib
import subprocess
import sys
import tempfile
import time
import unittest

from machine import TMPFS, Machine

# Python's own os module calls the variants of these functions for large files, which the broker does not.
PRELUDE = """
import ctypes, os, time
c = ctypes.CDLL(None, use_errno=True)
data, sink = os.environb[b"FAULTY_DATA"], os.environb[b"FAULTY_SINK"]
def create(name, flags=0): return c.open(data + b"/" + name, os.O_WRONLY | os.O_CREAT | flags, 0o600)
def put(fd, text, at): return c.pwritev(fd, (ctypes.c_char_p * 2)(text, len(text)), 1, ctypes.c_long(at))
def sync_directory(name=b""): c.fsync(c.open(data + b"/" + name, os.O_RDONLY, 0))
def durable(name, text): fd = create(name); c.write(fd, text, len(text)); c.fsync(fd); sync_directory(); return fd
"""


class MachineTest(unittest.TestCase):
    def setUp(self):
        self.root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(dir=TMPFS)))
        self.machine = Machine(self.root, self.root / "sink")

    def execute(self, code):
        return subprocess.run([sys.executable, "-c", PRELUDE + code], env=os.environ | self.machine.environment, check=True,
                              stdout=subprocess.PIPE, text=True).stdout.strip()

    def files(self):
        data = self.machine.data
        return {str(path.relative_to(data)): path.is_file() and path.read_bytes() for path in data.rglob("*")}

    def test_a_power_cut_drops_unsynced_changes_of_files(self):
        self.execute("fd = durable(b'a', b'123456'); put(fd, b'x', 0); c.fdatasync(fd); put(fd, b'yyyy', 4); put(fd, b'z', 4)\n"
                     "c.ftruncate(durable(b'b', b'123456'), ctypes.c_long(2))\n"
                     "durable(b'c', b'123456'); create(b'c', os.O_TRUNC)\n"
                     "c.fallocate(durable(b'd', b'1'), 0, ctypes.c_long(0), ctypes.c_long(3))")
        self.assertEqual(self.files(), {"a": b"x234zyyy", "b": b"12", "c": b"", "d": b"1\0\0"})
        self.assertEqual(self.machine.cut_power(None), (5 + 4 + 6, 0))
        self.assertEqual(self.files(), {"a": b"x23456", "b": b"123456", "c": b"123456", "d": b"1"})

    def test_a_power_cut_drops_unsynced_names(self):
        self.execute("c.mkdir(data + b'/d', 0o700); durable(b'removed', b'1'); durable(b'old', b'2')\n"
                     "create(b'd/kept'); sync_directory(b'd'); c.fsync(create(b'd/unnamed'))\n"
                     "os.unlink(data + b'/removed'); os.rename(data + b'/old', data + b'/new')")
        synced = {"d": False, "d/kept": b"", "removed": b"1", "old": b"2"}
        inode = (self.machine.data / "d").stat().st_ino
        for changed_names in (4, 0):
            self.assertEqual(self.machine.cut_power(None), (0, changed_names))
            self.assertEqual(self.files(), synced)
            self.assertEqual((self.machine.data / "d").stat().st_ino, inode)

    def test_unsynced_changes_outlive_a_process_and_the_next_one_can_sync_them(self):
        self.execute("put(durable(b'a', b'1'), b'x', 0); put(durable(b'b', b'1'), b'x', 0)")
        self.execute("c.fsync(create(b'a'))")
        self.machine.cut_power(None)
        self.assertEqual(self.files(), {"a": b"x", "b": b"1"})

    def test_a_full_disk_allows_only_overwrites(self):
        self.execute("durable(b'a', b'12')")
        self.machine.control.full_disk.setting = 1
        self.assertEqual(self.execute("fd = create(b'a'); print(put(fd, b'x', 1), put(fd, b'x', 2), create(b'b'), "
                                      "c.mkdir(data + b'/d', 0o700), ctypes.get_errno())"), f"1 -1 -1 -1 {errno.ENOSPC}")
        self.assertEqual(self.machine.control.full_disk.hits, 3)

    def test_a_sink_fails(self):
        (self.root / "sink").mkdir()
        code = "print(c.openat(os.open(sink, os.O_RDONLY), b'.', os.O_RDONLY, 0) < 0 and ctypes.get_errno())"
        self.assertEqual(self.execute(code), "False")
        self.machine.control.sink.setting = 1
        self.assertEqual(self.execute(code), str(errno.EIO))

    def test_only_the_wall_clock_jumps(self):
        self.machine.control.clock.setting = -86400
        wall, monotonic = time.time(), time.monotonic()
        its_wall, its_monotonic = map(float, self.execute("print(time.time(), time.monotonic())").split())
        self.assertTrue(wall <= its_wall + 86400 <= time.time())
        self.assertTrue(monotonic <= its_monotonic <= time.monotonic())


if __name__ == "__main__":
    unittest.main()
