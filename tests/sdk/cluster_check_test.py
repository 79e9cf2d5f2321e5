# SPDX-License-Identifier: Apache-2.0
"""Goal: chronik-cluster-conformance passes a sound store, and names what is wrong with another."""

import os
import runpy
import subprocess
import tempfile
import unittest

from chronik_process import BUILD

CHECK = BUILD / "bin/chronik-cluster-conformance"


class ClusterCheck(unittest.TestCase):
    def run_check(self, plugin):
        with tempfile.TemporaryDirectory() as scratch:
            return subprocess.run([CHECK, BUILD / "lib/chronik" / plugin, "--kills", "2"], capture_output=True, text=True,
                                  env=os.environ | {"TMPDIR": scratch}, check=False)

    def test_the_example_passes(self):
        run = self.run_check("examples/store_c.so")
        self.assertEqual(run.returncode, 0, run.stdout + run.stderr)
        self.assertIn("kill -9 of node 1 2 3", run.stdout)

    def test_a_volatile_store_is_refused_with_the_reason(self):
        run = self.run_check("plugins/log_memory.so")
        self.assertEqual(run.returncode, 1)
        self.assertIn("volatile", run.stderr)

    def test_loss_repetition_and_disorder_are_noticed(self):
        check = runpy.run_path(str(CHECK))
        first, unacked, last = ([f"{batch} {key} x" for key in range(check["KEYS"])] for batch in range(3))
        for topic, lines, sound in (("plain", first + unacked[:5] + last, True), ("plain", first[1:] + last, False),
                                    ("plain", first + last + last[-1:], False), ("plain", last + first, False),
                                    ("compacted", last, True), ("compacted", first + last[1:], False)):
            self.assertEqual(not check["verify"](topic, [0, 2], lines), sound, (topic, len(lines)))


if __name__ == "__main__":
    unittest.main()
