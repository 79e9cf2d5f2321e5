# SPDX-License-Identifier: Apache-2.0
"""Goal: each option of snapshot_local takes effect, and a failing lock ends a put with its cause.

Method: the conformance kit under strace, which records and fails the calls of flock.
"""

import re
import unittest

from kit_case import MANY, KitCase


class LocalOptions(KitCase):
    plugin = "snapshot_local"

    def setUp(self):
        super().setUp()
        self.options.update(directory=self.root / "sink", threads=1)
        self.wrapper = ["strace", "-f", "-qq", "-o", self.root / "calls", "-e", "trace=flock"]

    def locking_threads(self):
        return re.findall(r"(\d+) +flock\(", (self.root / "calls").read_text())

    def test_directory_threads_and_open_puts(self):
        self.passes(MANY, open_puts=7)
        self.assertTrue((self.root / "sink/objects").is_dir())
        self.assertEqual(len(self.locking_threads()), 7)
        self.assertEqual(len(set(self.locking_threads())), 1)

    def test_a_mount_without_locks_is_named(self):
        self.wrapper += ["-e", "inject=flock:error=ENOLCK"]
        self.fails("unfinished: No locks available")
        self.assertLessEqual(len(self.locking_threads()), 2)
        self.assertEqual(list((self.root / "sink/unfinished").iterdir()), [])

    def test_a_lost_race_is_retried(self):
        self.wrapper += ["-e", "inject=flock:error=EAGAIN:when=1..3"]
        self.passes()

    def test_retries_end(self):
        self.wrapper += ["-e", "inject=flock:error=EAGAIN"]
        self.fails("cannot lock a file in")


if __name__ == "__main__":
    unittest.main()
