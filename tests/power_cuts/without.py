# SPDX-License-Identifier: Apache-2.0
"""Runs a program without direct I/O or without syncs. A seccomp filter does that for every library, at no cost in time.

usage: without.py direct-io|syncs PROGRAM [ARGUMENT...]
"""

import ctypes
import errno
import os
import platform
import signal
import struct
import sys

CALLS = {"x86_64": {"openat": 257, "fsync": 74, "fdatasync": 75}, "aarch64": {"openat": 56, "fsync": 82, "fdatasync": 83}}
PR_SET_SECCOMP, SECCOMP_MODE_FILTER = 22, 2
LOAD, JUMP_IF_EQUAL, JUMP_IF_SET, RETURN = 0x20, 0x15, 0x45, 0x06
CALL_NUMBER, THIRD_ARGUMENT = 0, 32  # offsets in struct seccomp_data
ALLOW, SKIP_WITH_ERRNO = 0x7FFF0000, 0x50000


def instruction(code, operand, skip_if_true=0, skip_if_false=0):
    return struct.pack("HBBI", code, skip_if_true, skip_if_false, operand)


def refuse_direct_io(calls):
    """As a file system does that has none."""
    return [instruction(LOAD, CALL_NUMBER),
            instruction(JUMP_IF_EQUAL, calls["openat"], skip_if_false=3),
            instruction(LOAD, THIRD_ARGUMENT),
            instruction(JUMP_IF_SET, os.O_DIRECT, skip_if_false=1),
            instruction(RETURN, SKIP_WITH_ERRNO | errno.EINVAL),
            instruction(RETURN, ALLOW)]


def skip_syncs(calls):
    """They report success."""
    return [instruction(LOAD, CALL_NUMBER),
            instruction(JUMP_IF_EQUAL, calls["fsync"], skip_if_true=1),
            instruction(JUMP_IF_EQUAL, calls["fdatasync"], skip_if_false=1),
            instruction(RETURN, SKIP_WITH_ERRNO),
            instruction(RETURN, ALLOW)]


FILTERS = {"direct-io": refuse_direct_io, "syncs": skip_syncs}


def install(instructions):
    code = ctypes.create_string_buffer(b"".join(instructions))
    program = struct.pack("HP", len(instructions), ctypes.addressof(code))
    if ctypes.CDLL(None, use_errno=True).prctl(PR_SET_SECCOMP, ctypes.c_ulong(SECCOMP_MODE_FILTER), program) != 0:
        raise OSError(ctypes.get_errno(), "the seccomp filter is refused")


def prefix(feature):
    """What goes before a command."""
    return [sys.executable, "-B", __file__, feature]


def main(feature, *command):
    install(FILTERS[feature](CALLS[platform.machine()]))
    for ignored_by_python in (signal.SIGPIPE, signal.SIGXFSZ):
        signal.signal(ignored_by_python, signal.SIG_DFL)
    os.execv(command[0], command)


if __name__ == "__main__":
    main(*sys.argv[1:])
