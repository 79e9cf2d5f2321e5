# SPDX-License-Identifier: Apache-2.0
"""The clock, disk and sink of one broker, which faulty_machine.cc implements inside its process."""

import ctypes
import mmap
import os
import pathlib
import shutil
import struct
import unittest

from chronik_process import BUILD

LIBRARY = BUILD / "histories/libfaulty_machine.so"
TMPFS = pathlib.Path("/dev/shm")
needs_machine = unittest.skipUnless(
    LIBRARY.exists() and os.access(TMPFS, os.W_OK) and shutil.disk_usage(TMPFS).free > 1 << 30,
    f"needs a build without sanitizers, and 1 GiB in {TMPFS} (docker run --shm-size)")
UNDO = struct.Struct("4q")


class Fault(ctypes.Structure):
    _fields_ = (("setting", ctypes.c_int64), ("hits", ctypes.c_int64))


class Control(ctypes.Structure):
    _fields_ = (("clock", Fault), ("full_disk", Fault), ("sink", Fault), ("hanging_syncs", Fault), ("failing_syncs", Fault))


class Machine:
    """`root`: an existing directory below TMPFS; the broker's data goes into root/data."""

    def __init__(self, root, sink):
        self.data, self.state = root / "data", root / "state"
        # LD_PRELOAD cannot hold a path with a space.
        self.environment = {"LD_PRELOAD": LIBRARY.name, "LD_LIBRARY_PATH": str(LIBRARY.parent),
                            "FAULTY_DATA": str(self.data), "FAULTY_SINK": str(sink),
                            "FAULTY_STATE": str(self.state)}
        self.data.mkdir(0o700)
        self.state.mkdir()
        with open(self.state / "control", "w+b") as file:
            file.truncate(ctypes.sizeof(Control))
            self.control = Control.from_buffer(mmap.mmap(file.fileno(), 0))

    def wipe(self):
        """Replaces the disk of a dead process with an empty one."""
        shutil.rmtree(self.data)
        self.data.mkdir(0o700)

    def cut_power(self, random):
        """Takes the disk of a dead process back to its synced state, and returns the numbers of dropped bytes and of names
        that changed. With `random`, some files keep their first unsynced changes."""
        before = {path.relative_to(self.data) for path in self.data.rglob("*") if not path.is_socket()}
        inode = self.data.stat().st_ino
        self.take_apart(self.data)
        dropped = self.restore_directory(inode, self.data, random)
        for unsynced in self.state.glob("*.empty"):
            unsynced.rmdir()
        return dropped, len(before ^ {path.relative_to(self.data) for path in self.data.rglob("*")})

    def take_apart(self, directory):
        """Empties it. The directories in it are put aside, because a broker takes one with a new inode for a copy."""
        for path in list(directory.iterdir()):
            if path.is_dir():
                self.take_apart(path)
                path.rename(self.state / f"{path.stat().st_ino}.empty")
            else:
                path.unlink()

    def restore_directory(self, inode, path, random):
        listing = self.state / f"{inode}.dir"
        dropped, synced = 0, ""
        for line in listing.read_text().splitlines() if listing.exists() else ():
            kind, entry, name = line.split(" ", 2)
            if kind == "d":
                empty = self.state / f"{entry}.empty"
                empty.mkdir(0o700, exist_ok=True)
                empty.rename(path / name)
                dropped += self.restore_directory(entry, path / name, random)
            else:
                dropped += self.restore_file(entry, random)
                os.link(self.state / entry, path / name)
            synced += f"{kind} {(path / name).stat().st_ino} {name}\n"
        (self.state / f"{path.stat().st_ino}.dir").write_text(synced)
        return dropped

    def restore_file(self, inode, random):
        log = self.state / f"{inode}.undo"
        if not log.exists():
            return 0
        changes = list(read_changes(log.read_bytes()))
        kept = random.randrange(len(changes) + 1) if random and random.random() < 0.3 else 0
        with open(self.state / inode, "r+b") as file:
            for position, overwritten, _, file_bytes in reversed(changes[kept:]):
                os.pwrite(file.fileno(), overwritten, position)
                file.truncate(file_bytes)
        log.unlink()
        return sum(changed_bytes for _, _, changed_bytes, _ in changes[kept:])


def read_changes(log):
    """Leaves out an incomplete last record: the process died before it made that change."""
    at = 0
    while at + UNDO.size <= len(log):
        position, overwritten_bytes, changed_bytes, file_bytes = UNDO.unpack_from(log, at)
        at += UNDO.size + overwritten_bytes
        if at <= len(log):
            yield position, log[at - overwritten_bytes:at], changed_bytes, file_bytes
