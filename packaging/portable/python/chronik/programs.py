# SPDX-License-Identifier: Apache-2.0
"""The native programs in this package, and the commands that pip installs for them."""

import os
import pathlib
import signal
import sys
from typing import NoReturn


def path_of(name: str) -> str:
    return str(pathlib.Path(__file__).parent / "tree/bin" / name)


def execute(name: str) -> NoReturn:
    # Python ignores these signals, and the program would inherit that.
    for number in (signal.SIGPIPE, signal.SIGXFSZ):
        signal.signal(number, signal.SIG_DFL)
    os.execv(path_of(name), [name, *sys.argv[1:]])


def chronikd() -> NoReturn:
    execute("chronikd")


def chronikctl() -> NoReturn:
    execute("chronikctl")
