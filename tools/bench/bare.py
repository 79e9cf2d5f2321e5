# SPDX-License-Identifier: Apache-2.0
"""What it costs only to take bytes from a socket and have them on disk: no protocol, no checksum, no index, no answer. A broker's
CPU time is read beside that.
"""

import contextlib
import mmap
import os
import random
import socket
import subprocess
import sys
import tempfile
import time

BLOCK = 1 << 20  # about the largest batch of librdkafka
HUGE_PAGE = 2 << 20
DISTINCT_BLOCKS = 16
# With the flags of its file. The first one leaves the bytes in the page cache for consumers, as both brokers do.
LOOPS = {"bare loop": 0, "bare loop, O_DIRECT": os.O_DIRECT}
# With MSG_TRUNC, TCP drops the bytes without copying them, as it does for the load generator.
DISCARD = f"import socket\ns, b = socket.socket(fileno=0), bytearray({BLOCK})\nwhile s.recv_into(b, 0, socket.MSG_TRUNC): pass"
SEND_ON_REQUEST = """import os, socket
s, b = socket.socket(fileno=0), os.urandom({})
s.send(b[:1])
while s.recv(1): s.sendall(b)"""


def cpu_seconds_per_gib(directory: str | None, flags: int, blocks: int = 200) -> float:
    """Of a loop of recv, write and fdatasync; another process sends."""
    with contextlib.ExitStack() as stack:
        listener = stack.enter_context(socket.create_server(("127.0.0.1", 0)))
        with socket.create_connection(listener.getsockname()) as sending:
            stack.enter_context(subprocess.Popen(["dd", "if=/dev/zero", f"bs={BLOCK}", f"count={blocks}", "status=none"],
                                                 stdout=sending.fileno()))
        connection = stack.enter_context(listener.accept()[0])
        own = stack.enter_context(tempfile.TemporaryDirectory(dir=directory))
        file = os.open(f"{own}/log", os.O_WRONLY | os.O_CREAT | flags)
        stack.callback(os.close, file)
        memory = mmap.mmap(-1, HUGE_PAGE, flags=mmap.MAP_PRIVATE | mmap.MAP_ANONYMOUS)
        with contextlib.suppress(OSError):
            memory.madvise(mmap.MADV_HUGEPAGE)
        block = memoryview(memory)[:BLOCK]
        before = time.thread_time()
        for _ in range(blocks):
            if connection.recv_into(block, BLOCK, socket.MSG_WAITALL) != BLOCK or os.write(file, block) != BLOCK:
                raise OSError("the bare loop got or wrote less than a block")
            os.fdatasync(file)
        return (time.thread_time() - before) / (blocks * BLOCK / 2**30)


def cold_send_cpu_seconds_per_gib(directory: str | None, blocks: int) -> float:
    """Of a loop of sendfile from a file that is not in the page cache. It checks nothing; another process discards the bytes."""
    with contextlib.ExitStack() as stack:
        file = stack.enter_context(tempfile.TemporaryFile(dir=directory, buffering=0))
        block = random.Random(1).randbytes(BLOCK)
        for _ in range(blocks):
            file.write(block)
        os.fdatasync(file.fileno())
        os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)
        listener = stack.enter_context(socket.create_server(("127.0.0.1", 0)))
        with socket.create_connection(listener.getsockname()) as receiving:
            stack.enter_context(subprocess.Popen([sys.executable, "-c", DISCARD], stdin=receiving.fileno()))
        connection = stack.enter_context(listener.accept()[0])
        sent = 0
        before = time.thread_time()
        while step := os.sendfile(connection.fileno(), file.fileno(), sent, BLOCK):
            sent += step
        return (time.thread_time() - before) / (sent / 2**30)


def bytes_per_second(directory: str | None, block_bytes: int, blocks: int) -> float:
    """Of a loop that appends a block of random bytes to a new file and calls fdatasync."""
    pool = memoryview(random.Random(1).randbytes(DISTINCT_BLOCKS * block_bytes))
    with tempfile.TemporaryFile(dir=directory, buffering=0) as file:
        begin = time.monotonic()
        for number in range(blocks):
            start = number % DISTINCT_BLOCKS * block_bytes
            if file.write(pool[start:start + block_bytes]) != block_bytes:
                raise OSError("the bare loop wrote less than a block")
            os.fdatasync(file.fileno())
        return blocks * block_bytes / (time.monotonic() - begin)


def acknowledged_bytes_per_second(directory: str | None, block_bytes: int, blocks: int) -> float:
    """The same with blocks from another process, which sends each one when the one before is on disk."""
    block = bytearray(block_bytes)
    with contextlib.ExitStack() as stack:
        file = stack.enter_context(tempfile.TemporaryFile(dir=directory, buffering=0))
        listener = stack.enter_context(socket.create_server(("127.0.0.1", 0)))
        with socket.create_connection(listener.getsockname()) as sending:
            sending.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            stack.enter_context(subprocess.Popen([sys.executable, "-c", SEND_ON_REQUEST.format(block_bytes)],
                                                 stdin=sending.fileno()))
        connection = stack.enter_context(listener.accept()[0])
        connection.recv(1)  # the sender has started
        begin = time.monotonic()
        for _ in range(blocks):
            connection.send(b"!")
            if connection.recv_into(block, block_bytes, socket.MSG_WAITALL) != block_bytes or file.write(block) != block_bytes:
                raise OSError("the bare loop got or wrote less than a block")
            os.fdatasync(file.fileno())
        return blocks * block_bytes / (time.monotonic() - begin)
