# SPDX-License-Identifier: Apache-2.0
"""Goal: `chronikd --dev` needs no file, runs beside others, and leaves nothing behind, however it ends."""

import os
import pathlib
import signal
import subprocess
import tempfile
import unittest

from chronik_process import CHRONIKD, wait_until
from cli.ctl_test import ENVIRONMENT, CtlTest


class DevBroker(CtlTest):
    def setUp(self):
        self.root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    def start(self, *flags, **variables):
        process = self.enterContext(subprocess.Popen(
            [CHRONIKD, "--dev", "--listen", "127.0.0.1:0", *flags], cwd=self.root, stdout=subprocess.PIPE, stderr=subprocess.PIPE,
            env=ENVIRONMENT | {"TMPDIR": str(self.root)} | variables, text=True, start_new_session=True))
        self.addCleanup(process.kill)
        return process

    def test_several_serve_and_leave_nothing(self):
        brokers = {end: self.start(CHRONIK_BROKER_DATA_DIR="unused") for end in (signal.SIGTERM, signal.SIGINT, signal.SIGKILL)}
        for end, broker in brokers.items():
            there = ("--timeout", 50, "--bootstrap", broker.stdout.readline().strip())
            self.ok(*there, "topic", "create", "t")
            self.ok(*there, "produce", "t", stdin=end.name)
            self.assertEqual(self.ok(*there, "consume", "t").out.strip(), end.name)
            self.assertRegex(self.ok(*there, "config", "show", "--all").out, 'initial_rebalance_delay .* "0s"')
        self.assertEqual(len(list(self.root.iterdir())), 3)
        for end, broker in brokers.items():
            os.killpg(broker.pid, end)
            self.assertEqual((broker.communicate()[0], broker.returncode), ("", -end if end == signal.SIGKILL else 0))
        wait_until(lambda: not list(self.root.iterdir()), 30, "nothing is left")

    def test_it_keeps_away_from_real_data(self):
        member = {"CHRONIK_CLUSTER_ENABLED": "true", "CHRONIK_CLUSTER_PEERS": "127.0.0.1:1,127.0.0.1:2,127.0.0.1:3",
                  "CHRONIK_NODE_ID": "1"}
        for broker, code in ((self.start("--data-dir", "kept"), 64), (self.start(**member), 78), (self.start(TMPDIR="none"), 74)):
            self.assertIn("--dev", broker.communicate()[1])
            self.assertEqual(broker.returncode, code)
        self.assertEqual(list(self.root.iterdir()), [])


if __name__ == "__main__":
    unittest.main()
