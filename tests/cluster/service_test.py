# SPDX-License-Identifier: Apache-2.0
"""Goal: chronikd behaves as systemd and container platforms expect: it reports its state, and takes volumes as they come."""

import contextlib
import json
import os
import pathlib
import shutil
import socket
import subprocess
import tempfile
import unittest

import confluent_kafka

from chronik_process import Chronikd, deadline_for
from cluster_nodes import read_all


def produce(node, value):
    producer = confluent_kafka.Producer({"bootstrap.servers": node.address, "log_level": 0})
    producer.produce("t", value)
    assert producer.flush(deadline_for(30)) == 0


class Notify(unittest.TestCase):
    def follow(self, address):
        with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as manager:
            manager.bind(address.replace("@", "\0"))
            manager.settimeout(deadline_for(30))

            def await_state(state):
                while state not in (lines := manager.recv(4096).decode().splitlines()):
                    self.assertNotIn("READY=1", lines)
                return lines

            node = Chronikd(env={"NOTIFY_SOCKET": address, "WATCHDOG_USEC": "300000"})
            with contextlib.ExitStack() as stack:
                stack.push(node)
                node.launch()
                await_state("STATUS=Recovering the logs")
                self.assertIn(f"STATUS=Serving Kafka clients at {node.address}", await_state("READY=1"))
                self.assertEqual(node.http("/readyz")[0], 200)
                await_state("WATCHDOG=1")
                await_state("WATCHDOG=1")
                node.process.terminate()
                await_state("STOPPING=1")
                self.assertEqual(node.process.wait(deadline_for(30)), 0)

    def test_a_socket_in_the_file_system(self):
        with tempfile.TemporaryDirectory() as directory:
            self.follow(f"{directory}/notify")

    def test_an_abstract_socket(self):
        self.follow(f"@chronik-test-notify-{os.getpid()}")


class Volumes(unittest.TestCase):
    def setUp(self):
        self.root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.root.chmod(0o755)
        self.data = self.root / "data"
        with Chronikd(data_dir=self.root) as node:
            produce(node, b"kept")

    def as_user(self, uid, gid):
        prefix = ["setpriv", f"--reuid={uid}", f"--regid={gid}", "--clear-groups"]
        node = Chronikd(data_dir=self.root, prefix=prefix)
        if os.geteuid() != 0 or subprocess.run([*node.command(), "--check-config"], env=node.env, capture_output=True,
                                               check=False).returncode:
            self.skipTest("needs to be root, and a build that everybody can read")
        return node

    def test_a_volume_of_another_user_is_used_through_its_group(self):
        node = self.as_user(1000740001, 1000740000)
        for path in (self.data, *self.data.rglob("*")):  # as the kubelet applies fsGroup
            os.chown(path, 1000, 1000740000)
            path.chmod(path.stat().st_mode | (0o2770 if path.is_dir() else 0o660))
        (self.data / "lost+found").mkdir(0o700)
        with node:
            produce(node, b"more")
            self.assertEqual(read_all(node.address, "t"), [b"kept", b"more"])

    def test_a_read_only_restore_is_made_writable(self):
        node = self.as_user(1000740001, 1000740000)
        for path in (self.data, *self.data.rglob("*")):
            os.chown(path, 1000740001, 1000740000)
            path.chmod(0o555 if path.is_dir() else 0o444)
        with node:
            produce(node, b"more")
            self.assertEqual(read_all(node.address, "t"), [b"kept", b"more"])

    def test_a_volume_that_cannot_be_read_names_the_remedy(self):
        node = self.as_user(1000740001, 1000740000)
        result = subprocess.run(node.command(), env=node.env, capture_output=True, text=True, check=False)
        self.assertEqual(result.returncode, 78)
        self.assertIn(f"chown -R 1000740001 {self.data}", result.stderr)

    def test_a_restore_in_another_place_with_other_modes_is_served(self):
        (self.data / "admin.sock").unlink()
        (self.data / "admin.sock").touch()
        shutil.copytree(self.data, self.root / "moved/data", copy_function=shutil.copyfile)
        shutil.rmtree(self.data)
        with Chronikd(data_dir=self.root / "moved") as node:
            self.assertEqual(read_all(node.address, "t"), [b"kept"])

    def test_another_store_is_told_which_one_wrote_the_data(self):
        identity = json.loads((self.data / "identity.json").read_text())
        self.assertEqual(identity.pop("log_store"), "chronik.log.wal")
        (self.data / "identity.json").write_text(json.dumps(identity))  # as release 0.1.0 wrote it
        memory = {"CHRONIK_PLUGINS_LOG_STORE_PLUGIN": "log_memory", "CHRONIK_PLUGINS_ALLOW_VOLATILE_LOG_STORE": "yes"}
        with Chronikd(data_dir=self.root, env=memory) as node:
            self.assertIn("was written by the log store chronik.log.wal", node.log)
        with Chronikd(data_dir=self.root) as node:
            self.assertEqual(read_all(node.address, "t"), [b"kept"])


class OpenFiles(unittest.TestCase):
    def test_the_soft_limit_is_raised_before_the_shards_and_the_store_start(self):
        with Chronikd(config="[broker]\nshards = 16\n", prefix=["prlimit", "--nofile=40:4096"]) as node:
            node.await_log("may open 4096 files (ulimit -n): 1920 clients can be connected")
            produce(node, b"value")
            self.assertEqual(read_all(node.address, "t"), [b"value"])


if __name__ == "__main__":
    unittest.main(verbosity=2)
