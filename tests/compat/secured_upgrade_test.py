# SPDX-License-Identifier: Apache-2.0
"""Goal: a secured cluster of the last release is upgraded under load by the changelog's steps alone, and loses nothing.

Method: the release's `cluster init` makes three nodes with SASL_SSL, users and ACLs. They listen on addresses other than
loopback, in a network namespace of this test's own. An application writes throughout the rolling restarts.
"""

import base64
import contextlib
import http.client
import pathlib
import re
import signal
import subprocess
import tempfile
import unittest

import faulty_network
from chronik_process import BUILD, Chronikd, deadline_for, free_ports, wait_until
from cluster_nodes import Writer, admin, await_healthy, read_all
from programs import json_values, run
from releases import CLUSTER_VERSIONS, LAST, build_of

HOSTS = ("192.0.2.1", "192.0.2.2", "192.0.2.3")
TRANSPORT_TABLE = re.compile(r"(?ms)^\[plugins\.transport\]\n.*?(?=^\[|\Z)")
PASSWORD = "not-a-real-password"
RECORDS_PER_RESTART = 100


class InstalledNode(Chronikd):
    """Runs with the files that its installer has written. HTTP is on loopback, as in the package, unless it is exposed."""

    def __init__(self, installer, folder, programs, host):
        subprocess.run(["sh", "-s", folder], input=installer.read_bytes(), check=True, capture_output=True)
        super().__init__(data_dir=folder)
        self.programs, self.config = programs, folder / "chronik.toml"
        self.config.write_text(self.config.read_text().replace("0.0.0.0", host))  # the nodes share a machine
        self.secret_line = re.search(r"(?m)^secret_file = .*\n", self.config.read_text())[0]

    def command(self):
        return [str(self.programs / "bin/chronikd"), "--config", str(self.config), "--data-dir", str(self.data_dir),
                "--http-listen", f"{self.host}:{self.http_port}", *self.args]

    def set_transport(self, lines):
        others = TRANSPORT_TABLE.sub("", self.config.read_text())
        self.config.write_text(others + (f"\n[plugins.transport]\n{lines}" if lines else ""))

    def set_tls(self, mode):
        self.set_transport(f'tls = "{mode}"\n' + ("" if mode == "off" else self.secret_line))

    def set_http_password(self):
        file = self.root / "http.password"
        file.touch(0o600)
        file.write_text(PASSWORD + "\n")
        self.config.write_text(self.config.read_text() + f'\n[plugins.metrics_exporter]\npassword_file = "{file}"\n')

    def scrape(self, password):
        """Returns the status."""
        with contextlib.closing(http.client.HTTPConnection(self.host, self.http_port, timeout=deadline_for(30))) as connection:
            connection.request("GET", "/metrics",
                               headers={"Authorization": "Basic " + base64.b64encode(f"chronik:{password}".encode()).decode()})
            return connection.getresponse().status


class WithRelease(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        if faulty_network.why_not:
            raise unittest.SkipTest(f"no network namespace of its own: {faulty_network.why_not}")
        cls.release = build_of(LAST.name)
        for host in HOSTS:
            faulty_network.ip(f"address add {host}/32 dev lo")

    def setUp(self):
        self.root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="chronik-compat-")))
        self.programs, (port, rpc_port) = self.release, free_ports(2)
        self.addresses = ",".join(f"{host}:{port}" for host in HOSTS)
        self.ctl("cluster", "init", self.root / "prod", *HOSTS, "--port", port, "--rpc-port", rpc_port)
        self.nodes = [InstalledNode(self.root / f"prod/node-{n}.sh", self.root / str(n), self.release, host)
                      for n, host in enumerate(HOSTS, 1)]
        self.login = {"security.protocol": "SASL_SSL", "ssl.ca.location": str(self.root / "prod/ca.pem"),
                      "sasl.mechanism": "SCRAM-SHA-512", "sasl.username": "shop", "sasl.password": PASSWORD}
        properties = {"bootstrap.servers": self.addresses} | self.login
        (self.root / "chronik/shop.properties").write_text("".join(f"{key}={value}\n" for key, value in properties.items()))

    def try_ctl(self, *arguments, stdin=""):
        return run(self.programs / "bin/chronikctl", "--timeout", 120, *arguments, stdin=stdin,
                   variables={"XDG_CONFIG_HOME": str(self.root)})

    def ctl(self, *arguments, stdin=""):
        result = self.try_ctl(*arguments, stdin=stdin)
        self.assertEqual(result.returncode, 0, f"{arguments}: {result.stdout}{result.stderr}")
        return result.stdout

    def as_admin(self, *arguments, stdin=""):
        return self.ctl("--profile", "prod", *arguments, stdin=stdin)

    def rights(self):
        return [list(json_values(self.as_admin("--format", "json", kind, "list"))) for kind in ("user", "acl")]

    def start_under_load(self):
        for node in self.nodes:
            node.launch()
            self.addCleanup(node.kill)
        self.as_admin("cluster", "check", "--wait", "--within", 200)
        await_healthy(self.nodes)
        self.as_admin("topic", "create", "orders", "--partitions", 3)
        self.as_admin("topic", "create", "salaries")
        self.as_admin("produce", "salaries", stdin="private\n")
        self.as_admin("user", "create", "shop", "--password-stdin", stdin=PASSWORD)
        self.as_admin("acl", "create", "--allow-principal", "User:shop", "--producer", "--consumer", "--topic", "orders",
                      "--group", "unused")
        for node in self.nodes:  # a node knows the user once it has the ACLs
            node.await_event(lambda node=node: "User:shop" in self.ctl("--data-dir", node.data_dir, "acl", "list"), 60,
                             "the node has the ACLs")
        self.rights_before = self.rights()
        self.writers = [Writer(self.addresses, "orders", partition, 200, self.login) for partition in range(3)]
        self.await_progress()

    def await_progress(self):
        goals = {writer: len(writer.acked) + RECORDS_PER_RESTART for writer in self.writers}
        wait_until(lambda: all(writer.failed or len(writer.acked) >= goal for writer, goal in goals.items()), 60,
                   "every partition takes records")

    def roll(self, change=lambda node: None):
        """Changes each node's config, and restarts it with the new programs, as docs/operations.md says."""
        for node in self.nodes:
            node.await_event(lambda node=node: admin(node, "GET", "/v1/broker/safe-to-stop")[0] == 200, 60, "safe to stop")
            self.assertEqual(node.terminate(120), 0)
            change(node)
            node.programs = BUILD
            node.start(120)
            await_healthy(self.nodes)
            self.await_progress()

    def finalize_and_check(self):
        self.programs = BUILD
        self.as_admin("cluster", "upgrade", "finalize")
        for node in self.nodes:
            node.await_event(lambda node=node: admin(node, "GET", "/v1/cluster/upgrade")[1]["cluster_version"] >
                             CLUSTER_VERSIONS[LAST.name], 30, "the new cluster version")
        self.await_progress()
        for writer in self.writers:
            writer.stop()
        for writer in self.writers:
            self.assertEqual(writer.failed, [])
            self.assertTrue(read_all(self.addresses, "orders", writer.partition, self.login) == writer.acked, writer.partition)
        self.assertEqual(self.rights(), self.rights_before)
        self.assertEqual(self.as_admin("consume", "salaries"), "private\n")
        self.assertRegex(self.try_ctl("--profile", "shop", "consume", "salaries").stderr, "(?i)authorization")
        await_healthy(self.nodes)

    def test_a_cluster_as_init_made_it_needs_only_restarts(self):
        self.start_under_load()
        self.roll()
        self.finalize_and_check()

    def test_an_open_port_between_nodes_and_an_exposed_http_listener_are_closed(self):
        def first_step(node):
            node.set_tls("accept")
            node.set_http_password()

        for node, host in zip(self.nodes, HOSTS, strict=True):
            node.set_transport("")
            node.host = host
        self.start_under_load()
        self.assertEqual([node.scrape("guessed") for node in self.nodes], [200] * 3)
        self.roll(first_step)
        self.roll(lambda node: node.set_tls("prefer"))
        self.roll(lambda node: node.set_tls("required"))
        self.finalize_and_check()
        self.assertEqual([(node.scrape("guessed"), node.scrape(PASSWORD)) for node in self.nodes], [(401, 200)] * 3)

    def test_the_port_between_nodes_stays_open_if_that_is_written(self):
        for node in self.nodes:
            node.set_transport("")
        self.start_under_load()
        self.roll(lambda node: node.set_tls("off"))
        self.finalize_and_check()


if __name__ == "__main__":
    faulty_network.enter()
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # the brokers must not outlive this process
    unittest.main()
