# SPDX-License-Identifier: Apache-2.0
"""Goal: a broker that cannot start ends by itself with a non-zero exit code and one line that says what is wrong.

Method: the real binary, one obstacle each. What concerns plugin files is in plugins_test.py.
"""

import contextlib
import fcntl
import os
import pathlib
import re
import shutil
import signal
import socket
import subprocess
import tempfile
import unittest

from chronik_process import CHRONIKD, Chronikd, wait_until
from cluster_nodes import Cluster

EX_USAGE = 64
EX_IOERR = 74
EX_TEMPFAIL = 75
EX_CONFIG = 78


class Startup(unittest.TestCase):
    def setUp(self):
        self.root = pathlib.Path(tempfile.mkdtemp(prefix="chronik-startup-"))
        self.addCleanup(shutil.rmtree, self.root, ignore_errors=True)

    def taken_port(self):
        s = socket.socket()
        self.addCleanup(s.close)
        s.bind(("127.0.0.1", 0))
        s.listen()
        return s.getsockname()[1]

    def refused(self, *args, code=EX_CONFIG, words, **flags):
        """Runs chronikd with these arguments; the one error line holds all the words."""
        flags = {"data_dir": self.root / "data", "listen": "127.0.0.1:0", "http_listen": "127.0.0.1:0"} | flags
        command = [CHRONIKD, *args, *(f"--{name.replace('_', '-')}={value}" for name, value in flags.items())]
        env = {k: v for k, v in os.environ.items() if not k.startswith("CHRONIK_")}
        result = subprocess.run(command, capture_output=True, text=True, timeout=60, env=env)
        self.assertEqual(result.returncode, code, result.stderr)
        errors = [line for line in result.stderr.splitlines() if re.match(r"chronikd: |[EF]\d{8} ", line)]
        self.assertEqual(len(errors), 1, result.stderr)
        for word in words:
            self.assertIn(word, errors[0])

    def config(self, text):
        (self.root / "chronik.toml").write_text(text)
        return f"--config={self.root / 'chronik.toml'}"

    def test_the_kafka_port_is_in_use(self):
        port = self.taken_port()
        self.refused(listen=f"127.0.0.1:{port}", code=EX_TEMPFAIL, words=[f"127.0.0.1:{port}", "another program has this port"])

    def test_the_http_port_is_in_use(self):
        port = self.taken_port()
        self.refused(http_listen=f"127.0.0.1:{port}", code=EX_TEMPFAIL,
                     words=["chronik.metrics.prometheus", f"127.0.0.1:{port}", "in use"])

    def test_an_address_that_is_not_this_machines(self):
        self.refused(listen="192.0.2.1:9092", code=EX_TEMPFAIL, words=["192.0.2.1:9092", "Cannot assign requested address"])

    def test_the_data_directory_cannot_be_made(self):
        (self.root / "file").write_text("")
        self.refused(data_dir=self.root / "file", words=[str(self.root / "file"), "Not a directory", "broker.data_dir"])
        self.refused(data_dir="/proc/chronik", words=["/proc/chronik", "No such file or directory", "broker.data_dir"])

    def test_the_data_directory_is_in_use(self):
        with Chronikd() as running:
            self.refused(data_dir=running.data_dir, code=EX_TEMPFAIL, words=[str(running.data_dir), "in use by another process"])
            self.assertEqual(running.http("/readyz")[0], 200)

    def test_the_data_directory_is_damaged(self):
        (self.root / "data").mkdir()
        (self.root / "data/identity.json").write_text("{")
        self.refused(code=EX_IOERR, words=["identity.json is damaged"])

    def test_the_store_forgets_and_nobody_said_that_it_may(self):
        self.refused(self.config('[plugins.log_store]\nplugin = "log_memory"\n'),
                     words=["log_memory", "plugins.allow_volatile_log_store = true"])

    def test_a_plugin_that_is_not_there(self):
        self.refused(self.config('[plugins.log_store]\nplugin = "log_vault"\n'), words=["chronik.toml:2", "log_vault", "log_wal"])

    def test_a_configuration_that_is_not_there_or_wrong(self):
        self.refused("--config=/nonexistent.toml", words=["/nonexistent.toml", "No such file"])
        self.refused(self.config("[broker]\nlissten = 1\n"), words=["chronik.toml:2", "lissten", "'listen'"])

    def test_wrong_flags(self):
        self.refused("--lisen=x", code=EX_USAGE, words=["--lisen"])
        self.refused(listen="nonsense", words=["--listen", "nonsense", "host:port"])

    def test_the_check_refuses_what_a_start_would(self):
        alone = '[cluster]\nenabled = true\nnode_id = 1\n[cluster.peers]\nnodes = [{id = 1, addr = "127.0.0.1:1", rpc_addr = "127.0.0.1:2"}]\n'
        volatile = '[plugins]\nallow_volatile_log_store = true\n[plugins.log_store]\nplugin = "log_memory"\n'
        for config, words in (('[plugins.log_store]\nplugin = "log_memory"\n', ["plugins.allow_volatile_log_store = true"]),
                              ('[broker]\nadvertised_listener = "example.org:0"\n', ["chronik.toml:2", "port 0"]),
                              (alone + '[plugins.transport]\ntls = "required"\n', ["chronik.transport.tcp", "tls"]),
                              (volatile + 'max_entry_bytes = "4KiB"\n', ["log_memory", "message_max_bytes"])):
            with self.subTest(words):
                self.refused(self.config(config), "--check-config", words=words)
        self.assertEqual([path.name for path in self.root.iterdir()], ["chronik.toml"], "it makes nothing")

    def test_a_log_directory_is_made_or_refused(self):
        (self.root / "file").write_text("")
        self.refused(self.config(f'[log]\ndirectory = "{self.root}/file/log"\n'), words=["log.directory", "Not a directory"])
        with Chronikd(config=f'[log]\ndirectory = "{self.root}/a/log"\n'):
            said = "".join(path.read_text() for path in (self.root / "a/log").iterdir())
            self.assertIn("Kafka: ", said)

    def test_the_log_has_the_addresses_before_the_node_is_ready(self):
        # This pipe holds a single write, so the node cannot log more than one line ahead of the test.
        reader, writer = os.pipe2(os.O_DIRECT)
        fcntl.fcntl(writer, fcntl.F_SETPIPE_SZ, 1)
        with contextlib.ExitStack() as stack:
            stack.callback(os.close, reader)
            node = stack.push(Chronikd())
            node.process = subprocess.Popen(node.command(), stderr=writer, env=node.env, start_new_session=True)
            os.close(writer)

            def read_until(text):
                while text not in (line := os.read(reader, 65536).decode()):
                    self.assertTrue(line, f"the log ended without '{text}'")

            read_until(f"process {node.process.pid}")
            self.assertEqual(node.http("/readyz"), (503, '{"status":"starting"}\n'))
            fcntl.fcntl(reader, fcntl.F_SETPIPE_SZ, 256 << 10)  # later lines, which nobody reads, must not block the node
            read_until(f"Kafka: {node.address}")
            node.await_event(lambda: node.http("/readyz")[0] == 200, 20, "it is ready")

    def test_a_node_stops_when_told_while_it_waits_for_its_cluster(self):
        with Cluster() as cluster:
            number = cluster.add_node()
            founded = cluster.nodes[1]
            for node in cluster.nodes.values():
                if node.process:
                    self.assertEqual(node.terminate(), 0)
            for node, how in ((founded, signal.SIGTERM), (founded, signal.SIGHUP), (cluster.nodes[number], signal.SIGINT)):
                with self.subTest(node=node.address, how=how.name):
                    socket_file = node.data_dir / "admin.sock"
                    socket_file.unlink(missing_ok=True)
                    with open(node.root / "chronikd.log", "ab") as log:
                        node.process = subprocess.Popen(node.command(), stdout=log, stderr=log, env=node.env, start_new_session=True)
                    wait_until(socket_file.exists, 30, "it starts")
                    node.process.send_signal(how)
                    self.assertEqual(node.process.wait(20), 0)
                    self.assertIn("] stopped", node.log.splitlines()[-1])

    def test_under_nohup_it_stays_when_its_terminal_goes(self):
        def ignores_hangup(node):
            status = pathlib.Path(f"/proc/{node.process.pid}/status").read_text()
            return int(re.search(r"SigIgn:\s*(\w+)", status)[1], 16) >> (signal.SIGHUP - 1) & 1 == 1

        for prefix in ([], ["nohup"]):
            with Chronikd(prefix=prefix) as node:
                self.assertEqual(ignores_hangup(node), bool(prefix))

    def test_what_is_printed_and_lost_is_a_failure(self):
        with open("/dev/full", "w", encoding="utf-8") as full:
            self.assertEqual(subprocess.run([CHRONIKD, "--version"], stdout=full, timeout=60, check=False).returncode, EX_IOERR)

    def test_no_file_takes_the_place_of_a_closed_standard_error(self):
        with Chronikd(prefix=["sh", "-c", 'exec "$@" 2>&-', "sh"]) as node:
            self.assertEqual(os.readlink(f"/proc/{node.process.pid}/fd/2"), "/dev/null")
            self.assertEqual(node.terminate(), 0)

    def test_after_a_failed_start_the_next_one_works(self):
        port = self.taken_port()
        self.refused(listen=f"127.0.0.1:{port}", code=EX_TEMPFAIL, words=["another program has this port"])
        with Chronikd(data_dir=self.root) as broker:
            self.assertEqual(broker.terminate(), 0)


if __name__ == "__main__":
    unittest.main(verbosity=2)
