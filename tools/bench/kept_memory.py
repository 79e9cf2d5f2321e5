# SPDX-License-Identifier: Apache-2.0
"""Keeps a virtual machine from returning its free memory to the host during a benchmark.

Such a machine reports free blocks of 2 MiB after two seconds. Whoever uses one next waits for the host, and the disk stalls while
blocks are returned. That can halve the rate of a read from disk, and decides every high percentile.
"""

import contextlib
import mmap
import os
from collections.abc import Iterator

KEPT_EVERY_BYTES = 1 << 20


@contextlib.contextmanager
def kept(wanted_bytes: int = 12 << 30) -> Iterator[None]:
    """Touches that much memory, and frees all but one page of each block. Processes and the page cache then use these first."""
    size = min(wanted_bytes, os.sysconf("SC_PHYS_PAGES") * mmap.PAGESIZE // 2) // KEPT_EVERY_BYTES * KEPT_EVERY_BYTES
    with mmap.mmap(-1, size, flags=mmap.MAP_PRIVATE | mmap.MAP_ANONYMOUS) as memory:
        with contextlib.suppress(OSError):
            memory.madvise(mmap.MADV_NOHUGEPAGE)  # a huge page is freed only as a whole
        memory[::mmap.PAGESIZE] = bytes(size // mmap.PAGESIZE)
        for start in range(0, size, KEPT_EVERY_BYTES):
            memory.madvise(mmap.MADV_DONTNEED, start + mmap.PAGESIZE, KEPT_EVERY_BYTES - mmap.PAGESIZE)
        yield
