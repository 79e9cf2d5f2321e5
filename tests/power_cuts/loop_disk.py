# SPDX-License-Identifier: Apache-2.0
"""A real file system in an image file, whose power can be cut."""

import contextlib
import ctypes
import fcntl
import os
import pathlib
import shutil
import signal
import struct
import subprocess
import tempfile

CLONE_NEWNS = 0x20000
FS_IOC_SHUTDOWN = 0x8004587D  # the same for ext4 and XFS
WITHOUT_LOG_FLUSH = struct.pack("I", 2)
IMAGE_BYTES = 2 << 30  # sparse
# mke2fs would give a small image blocks of 1 KiB.
MKFS = {"ext4": ["mkfs.ext4", "-q", "-b", "4096"], "xfs": ["mkfs.xfs", "-q"]}


class UnavailableError(Exception):
    """This machine cannot make such disks."""


def run(*command):
    subprocess.run(command, check=True, stdout=subprocess.DEVNULL)


def enter_namespace():
    """Gives this thread and all that it starts mounts of their own, which end with them. Then tries each file system."""
    if os.geteuid() != 0:
        raise UnavailableError("needs root")
    for program, *_ in MKFS.values():
        if not shutil.which(program):
            raise UnavailableError(f"needs {program}")
    if ctypes.CDLL(None, use_errno=True).unshare(CLONE_NEWNS) != 0:
        raise UnavailableError(f"needs a mount namespace: {os.strerror(ctypes.get_errno())}")
    run("mount", "--make-rprivate", "/")
    for file_system in MKFS:
        with tempfile.TemporaryDirectory() as root:
            disk = LoopDisk(file_system, pathlib.Path(root, "probe"))
            if subprocess.run(disk.mount_command, capture_output=True, check=False).returncode != 0:
                raise UnavailableError(f"needs loop devices, and a kernel that mounts {file_system}")
            disk.unmount()


def cut_power(disks, processes):
    """Drops the dirty pages and the unwritten part of each file system's log. All calls fail until it is mounted again.

    The process groups are killed first, because ext4 can report success for a sync that its shutdown has interrupted.
    The shutdown follows at once, because a killed process still completes the sync that it is in.
    """
    with contextlib.ExitStack() as stack:
        directories = [stack.enter_context(disk.opened()) for disk in disks]
        for process in processes:
            os.killpg(process.pid, signal.SIGKILL)
        for directory in directories:
            fcntl.ioctl(directory, FS_IOC_SHUTDOWN, WITHOUT_LOG_FLUSH)
    for process in processes:
        process.wait()


class LoopDisk:
    """Mounted at `path` while it is entered. The image lies beside that directory."""

    def __init__(self, file_system, path):
        self.path, self.image = path, path.with_suffix(".image")
        self.mount_command = ["mount", "-t", file_system, "-o", "loop", self.image, path]
        path.mkdir()
        self.image.touch()
        os.truncate(self.image, IMAGE_BYTES)
        run(*MKFS[file_system], self.image)

    def mount(self):
        run(*self.mount_command)

    def unmount(self):
        run("umount", self.path)

    def sync(self):
        run("sync", "--file-system", self.path)

    @contextlib.contextmanager
    def opened(self):
        """Yields a descriptor of the file system's root."""
        directory = os.open(self.path, os.O_RDONLY | os.O_DIRECTORY)
        try:
            # On a directory that is not mounted, a power cut would shut down the machine's own file system.
            if not self.is_device(os.fstat(directory).st_dev):
                raise RuntimeError(f"{self.path} is not the mount of {self.image}")
            yield directory
        finally:
            os.close(directory)

    def is_device(self, number):
        backing_file = pathlib.Path(f"/sys/dev/block/{os.major(number)}:{os.minor(number)}/loop/backing_file")
        return backing_file.exists() and self.image.samefile(backing_file.read_text().rstrip("\n"))

    def __enter__(self):
        self.mount()
        self.path.chmod(0o700)
        self.sync()
        return self

    def __exit__(self, *_):
        subprocess.run(["umount", "--quiet", self.path], check=False)  # a failed recovery leaves it unmounted
