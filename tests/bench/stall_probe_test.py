# SPDX-License-Identifier: Apache-2.0
"""Goal: `chronik-bench latency --stall_dir` reports the probe's slow writes, and leaves out the messages that they overlap.

Method: a real broker, and thresholds that every write reaches or that none does.
"""

import json
import subprocess
import tempfile
import unittest

from chronik_process import BUILD, Chronikd, deadline_for
from cluster_nodes import default_directory

MESSAGES = 200


class StallProbe(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.directory = cls.enterClassContext(tempfile.TemporaryDirectory(dir=default_directory()))
        cls.node = cls.enterClassContext(Chronikd(data_dir=cls.directory))

    def bench(self, workload, *flags):
        command = [BUILD / "bin/chronik-bench", workload, "--brokers", self.node.address, *map(str, flags)]
        return subprocess.run(command, capture_output=True, text=True, timeout=deadline_for(60), check=False)

    def latency(self, stall_ms):
        run = self.bench("latency", "--rate", MESSAGES, "--seconds", 1, "--stall_dir", self.directory, "--stall_ms", stall_ms)
        self.assertEqual(run.returncode, 0, run.stderr)
        return json.loads(run.stdout)

    def test_without_a_stall_every_message_counts(self):
        run = self.latency(1e9)
        self.assertGreater(run["disk_probe"]["samples"], 0)
        self.assertEqual(run["disk_probe"]["stalls"], [])
        self.assertEqual(run["ack_from_due"]["samples"], MESSAGES)
        self.assertEqual(run["ack_outside_stalls"], run["ack_from_due"])

    def test_stalls_are_listed_in_order_and_their_messages_left_out(self):
        run = self.latency(0)
        times = [stall["at_seconds"] for stall in run["disk_probe"]["stalls"]]
        self.assertEqual(len(times), run["disk_probe"]["samples"])
        self.assertEqual(times, sorted(times))
        self.assertLess(run["ack_outside_stalls"].get("samples", 0), MESSAGES)

    def test_flags_that_would_have_no_effect_are_errors(self):
        for arguments, message in [(["produce", "--stall_dir", self.directory], "--stall_dir is for latency only"),
                                   (["latency", "--stall_ms", 5], "--stall_ms needs --stall_dir")]:
            run = self.bench(*arguments)
            self.assertEqual(run.returncode, 1)
            self.assertIn(message, run.stderr)


if __name__ == "__main__":
    unittest.main()
