# SPDX-License-Identifier: Apache-2.0
"""Goal: both transports keep their promises on a network that somebody else's program makes bad.
Method: the tests Faults.* of the conformance kit, plain and under TLS, through Toxiproxy: latency, bandwidth, slow close,
limited data, resets, silence and refused connections. Skips where Toxiproxy is not installed;
tests/peers/install_toxiproxy.sh does that."""

import http.client
import os
import pathlib
import subprocess
import tempfile
import unittest

import chronik_process

PEERS = pathlib.Path(os.environ.get("CHRONIK_PEERS", pathlib.Path.home() / ".cache/chronik-peers"))
SOURCE = pathlib.Path(os.environ.get("CHRONIK_SOURCE", pathlib.Path(__file__).parents[2]))
KIT = chronik_process.BUILD / "bin/chronik-transport-conformance"
OPTIONS = ["reconnect_backoff_min=10ms", "reconnect_backoff_max=200ms", "max_queued_bytes=4MiB"]
TIMED = "*OneWaySilence*:Faults.FlippedBits*"  # these wait for a timeout; no other test may meet one
PARTS = {TIMED: ["idle_timeout=3s", "connect_timeout=3s"], f"*Faults*-{TIMED}": ["idle_timeout=10m", "connect_timeout=5m"]}
# Toxiproxy 2.12 deadlocks if a toxic is added or removed just when a write to one of its connections fails: the change
# holds the lock that the writer needs to remove the link. Its API then answers with this status for good.
DEADLOCKED = "HTTP/1.1 503 Service Unavailable"
ATTEMPTS = 3


class ToxiproxyTest(unittest.TestCase):
    def setUp(self):
        programs = sorted(PEERS.glob("toxiproxy-v*"))
        if not programs:
            self.skipTest(f"no toxiproxy in {PEERS}; tests/peers/install_toxiproxy.sh builds it")
        self.program = programs[0]
        self.start_toxiproxy()

    def start_toxiproxy(self):
        [port] = chronik_process.free_ports(1)
        self.api = f"127.0.0.1:{port}"
        server = subprocess.Popen([self.program, "-host", "127.0.0.1", "-port", str(port)], stdout=subprocess.DEVNULL,
                                  stderr=subprocess.DEVNULL)
        self.addCleanup(server.wait)
        self.addCleanup(server.kill)

        def answers():
            connection = http.client.HTTPConnection(self.api, timeout=5)
            try:
                connection.request("GET", "/version")
                return connection.getresponse().status == 200
            except OSError:
                return False
            finally:
                connection.close()
        chronik_process.wait_until(answers, 30, f"{self.program.name} answers")

    def expect_pass(self, plugin, *more):
        for tests, timeouts in PARTS.items():
            options = [word for option in [*OPTIONS, *timeouts, *more] for word in ("--option", option)]
            for _ in range(ATTEMPTS):
                run = subprocess.run([KIT, "--plugin", chronik_process.BUILD / f"lib/chronik/plugins/{plugin}.so", *options,
                                      "--toxiproxy", self.api, f"--gtest_filter={tests}", "--gtest_fail_fast"],
                                     capture_output=True, text=True, timeout=300, check=False)
                failures = run.stdout.split(": Failure\n")[1:]
                if not failures or DEADLOCKED not in failures[0]:
                    break
                print(f"Toxiproxy has deadlocked; repeating {tests} with a new one")
                self.start_toxiproxy()
            self.assertEqual(run.returncode, 0, (run.stdout + run.stderr)[-5000:])

    def expect_pass_under_tls(self, plugin):
        with tempfile.TemporaryDirectory() as folder:
            subprocess.run([SOURCE / "sdk/conformance/transport/make_certificates.sh", folder], check=True)
            self.expect_pass(plugin, "tls=required", f"tls_ca_file={folder}/ca.pem", f"tls_cert_file={folder}/node.pem",
                             f"tls_key_file={folder}/node.key")

    def test_transport_tcp(self):
        self.expect_pass("transport_tcp")

    def test_transport_tcp_under_tls(self):
        self.expect_pass_under_tls("transport_tcp")

    def test_transport_thrift(self):
        self.expect_pass("transport_thrift")

    def test_transport_thrift_under_tls(self):
        self.expect_pass_under_tls("transport_thrift")


if __name__ == "__main__":
    unittest.main()
