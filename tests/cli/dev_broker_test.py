# SPDX-License-Identifier: Apache-2.0
"""Goal: `chronikd --dev` needs no file, runs beside others, and leaves nothing behind, however it ends."""

import os
import pathlib
import re
import shutil
import signal
import subprocess
import tempfile
import unittest
from unittest import mock

from chronik_process import BUILD, CHRONIKD, UNDER_TSAN, wait_until
from cli.ctl_test import ENVIRONMENT, CtlTest
from peer_programs import SOURCE


class DevBroker(CtlTest):
    def setUp(self):
        self.root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    def start(self, *flags, mode="--dev", **variables):
        process = self.enterContext(subprocess.Popen(
            [CHRONIKD, mode, "--listen", "127.0.0.1:0", *flags], cwd=self.root, stdout=subprocess.PIPE, stderr=subprocess.PIPE,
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

    def plugins(self, change):
        """The variable for a copy of the plugins, after `change` was called with the path of log_wal.so."""
        folder = pathlib.Path(tempfile.mkdtemp(dir=self.root)) / "plugins"
        folder.mkdir(0o755)
        for name in ("log_wal.so", "metrics_prometheus.so"):
            shutil.copy(BUILD / "lib/chronik/plugins" / name, folder)
        change(folder / "log_wal.so")
        return {"CHRONIK_BROKER_PLUGIN_DIR": str(folder)}

    def test_it_serves_where_a_production_broker_refuses_to(self):
        rows = [("LD_LIBRARY_PATH is set", {"LD_LIBRARY_PATH": str(self.root)}),
                ("LD_PRELOAD is set", {"LD_PRELOAD": "libm.so.6", "ASAN_OPTIONS": "verify_asan_link_order=0"}),
                ("unknown environment variable", {"CHRONIK_VERSION": "1.2.3"}),
                ("allow_volatile_log_store", {"CHRONIK_PLUGINS_LOG_STORE_PLUGIN": "log_memory"}),
                ("log_wal.so is writable", self.plugins(lambda file: file.chmod(0o777))),
                ("plugins is writable", self.plugins(lambda file: file.parent.chmod(0o777))),
                ("is writable", self.plugins(lambda file: file.parents[1].chmod(0o777))),
                ("leads out", self.plugins(lambda file: file.symlink_to(file.rename(self.root / "cached.so"))))]
        if os.geteuid() == 0:
            rows.append(("belongs to user 1001", self.plugins(lambda file: os.chown(file, 1001, 1001))))
        for refusal, variables in rows:
            with self.subTest(refusal):
                production = self.start("--http-listen=127.0.0.1:0", mode="--data-dir=data", **variables)
                self.assertIn(refusal, production.communicate(timeout=120)[1])
                self.assertEqual(production.returncode, 78)
                trusting = self.start("--check-config", mode="--trust-environment", **variables)
                self.assertEqual(trusting.wait(120), 78 if refusal == "allow_volatile_log_store" else 0)
                broker = self.start(**variables)
                address = broker.stdout.readline().strip() or self.fail(broker.stderr.read())
                self.ok("--timeout", 50, "--bootstrap", address, "topic", "create", "t")
                broker.terminate()
                self.assertEqual("CHRONIK_VERSION: ignoring" in broker.communicate()[1], "CHRONIK_VERSION" in variables)

    def test_the_address_comes_first_whatever_glog_is_told(self):
        self.assertRegex(self.start(GLOG_logtostdout="1").stdout.readline(), r"^127\.0\.0\.1:\d+$")

    def test_it_prints_no_address_without_room_for_records(self):
        small = ["unshare", "--map-root-user", "--mount", "sh", "-c",
                 'mount -t tmpfs -o size=256k tmpfs "$0" && TMPDIR=$0 exec "$@"', self.root]
        if subprocess.run([*small, "true"], capture_output=True, check=False).returncode != 0:
            self.skipTest("no mount namespace of its own")
        broker = subprocess.run([*small, CHRONIKD, "--dev", "--listen", "127.0.0.1:0"], env=ENVIRONMENT | {"PATH": os.defpath},
                                capture_output=True, text=True, timeout=120, check=False)
        self.assertEqual((broker.returncode, broker.stdout), (74, ""))
        free = 0 if UNDER_TSAN else 262144  # ThreadSanitizer's runtime maps a larger file in TMPDIR
        self.assertIn(f"only {free} bytes are free; TMPDIR", broker.stderr)

    def test_the_fixture_of_the_manual_reports_a_failed_start(self):
        page, names = (SOURCE / "docs/application-tests.md").read_text(), {"subprocess": subprocess}
        exec(re.search(r"def bootstrap.*?\n\n", page, re.DOTALL)[0], names)
        with mock.patch.dict(os.environ, PATH=str(BUILD / "bin"), CHRONIK_BROKER_SHARDS="many"):
            self.assertRaisesRegex(AssertionError, "exited with 78", next, names["bootstrap"]())

    def test_it_keeps_away_from_real_data(self):
        member = {"CHRONIK_CLUSTER_ENABLED": "true", "CHRONIK_CLUSTER_PEERS": "127.0.0.1:1,127.0.0.1:2,127.0.0.1:3",
                  "CHRONIK_NODE_ID": "1"}
        for broker, code in ((self.start("--data-dir", "kept"), 64), (self.start(**member), 78), (self.start(TMPDIR="none"), 74)):
            self.assertIn("--dev", broker.communicate()[1])
            self.assertEqual(broker.returncode, code)
        self.assertEqual(list(self.root.iterdir()), [])


if __name__ == "__main__":
    unittest.main()
