# SPDX-License-Identifier: Apache-2.0
"""Goal: when something that a node depends on breaks, another node's health names it, and clears after the repair. (B18)

Method: real brokers, idle and busy. Each fault is a context manager; the wider runs take them in turn, and the default run
all at once.
"""

import contextlib
import http.server
import json
import re
import select
import signal
import socket
import sys
import threading
import tomllib
import unittest

from chronik_process import free_ports
from cluster_nodes import LONG, ClusterTest, SteadyCluster, Writer, admin, await_healthy, ctl
from histories.machine import TMPFS, Machine, needs_machine
from peer_programs import SOURCE
from secure_nodes import Authority, IdentityProvider, openssl

sys.path.append(str(SOURCE / "tools/lint"))
import conditions

CONNECTIONS_MAX = 30


class Etcd(http.server.BaseHTTPRequestHandler):
    """Stores keys until its server is `broken`. Its authentication is off, and a watch ends at once."""

    def do_POST(self):
        request = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        if self.path.endswith("/put"):
            self.server.keys[request["key"]] = request
        if self.path.endswith("/watch"):
            self.server.closing.wait(0.3)
        status, body = 200, {"ID": "1", "result": {"TTL": "10"}, "keys": ["any"], "kvs": list(self.server.keys.values())}
        if self.path.endswith("/authenticate"):
            status, body = 400, {"error": "etcdserver: authentication is not enabled"}
        with contextlib.suppress(OSError):
            self.send_response(500 if self.server.broken else status)
            self.end_headers()
            self.wfile.write(json.dumps(body).encode())

    def log_message(self, *_):
        pass


@contextlib.contextmanager
def etcd(broken):
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Etcd) as server:
        server.broken, server.keys, server.closing = broken, {}, threading.Event()
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield server
        server.closing.set()
        server.shutdown()


@contextlib.contextmanager
def changed(owner, name, value):
    before = getattr(owner, name)
    setattr(owner, name, value)
    yield
    setattr(owner, name, before)


@contextlib.contextmanager
def replaced(path, content):
    before = path.read_bytes()
    path.write_bytes(content)
    yield
    path.write_bytes(before)


class DependentCluster(SteadyCluster):
    """Has a sink, TLS on both sides, token keys and discovery, whose first endpoint never works. Node 1 gets the faults."""

    def __init__(self, registries):
        self.registries = registries
        super().__init__(more='[cluster.discovery]\nmode = "etcd"\n[archive]\nmax_delay = "200ms"\n', directory=TMPFS)
        self.authority, self.jwks, self.victim = Authority(self.root), self.root / "jwks.json", self.nodes[1]
        self.jwks.write_text(IdentityProvider(self.root).jwks())
        machine = Machine(self.victim.root, self.root / "sink")
        self.victim.env |= machine.environment | {"CHRONIK_PLUGINS_ALLOW_LD_ENV": "true"}
        self.control = machine.control
        for number, node in self.nodes.items():
            self.configure(number, node)

    def configure(self, number, node):
        cert, key = self.authority.issue(f"chronik-node-{number}")
        outer_cert, outer_key = self.authority.issue(f"listener-{number}")
        settings = {
            "broker_listeners": f"SASL_SSL@127.0.0.1:{free_ports(1)[0]};tls_cert_file={outer_cert};tls_key_file={outer_key}",
            "broker_max_connections": CONNECTIONS_MAX, "plugins_log_store_journal_file_size": "1MiB",
            "plugins_discovery_endpoints": ",".join(f"127.0.0.1:{server.server_port}" for server in self.registries),
            "plugins_discovery_username": "chronik", "plugins_discovery_password": "hidden",
            "plugins_snapshot_sink_plugin": "snapshot_local", "plugins_snapshot_sink_directory": self.root / "sink",
            "plugins_transport_tls": "required", "plugins_transport_tls_ca_file": self.authority.cert,
            "plugins_transport_tls_cert_file": cert, "plugins_transport_tls_key_file": key,
            "security_oauth_jwks_url": f"file://{self.jwks}", "security_oauth_refresh_interval": "1s",
            "security_oauth_ca_file": Authority(self.root, f"provider-{number}").cert,
            "security_oauth_issuer": "issuer", "security_oauth_audience": "audience"}
        node.env |= {f"CHRONIK_{name.upper()}": str(value) for name, value in settings.items()}

    def expired(self, name):
        path = self.root / f"{name}.pem"
        return replaced(path, openssl("x509", "-in", path, "-key", path.with_suffix(".key"), "-days", "0"))

    @contextlib.contextmanager
    def crowded(self):
        """Takes all places for connections, also one that a client gives up later."""
        held, done = [], threading.Event()

        def replace_the_refused():
            while not done.wait(0.2):
                for refused in select.select(held, [], [], 0)[0]:
                    held.remove(refused)
                    refused.close()
                while len(held) < CONNECTIONS_MAX:
                    held.append(socket.create_connection((self.victim.host, self.victim.port)))

        thread = threading.Thread(target=replace_the_refused)
        thread.start()
        try:
            yield
        finally:
            done.set()
            thread.join()
            for connection in held:
                connection.close()

    @contextlib.contextmanager
    def frozen(self):
        self.victim.freeze()
        yield
        self.victim.process.send_signal(signal.SIGCONT)


# A pattern for "kind: message", and the fault.
FAULTS = {
    "hung_disk: node 1": lambda c: changed(c.control.hanging_syncs, "setting", 1),
    "archive_failing: node 1": lambda c: changed(c.control.sink, "setting", 1),
    "token_keys_failing: node 1.*jwks_url": lambda c: replaced(c.jwks, b"{"),
    "discovery_failing: node 1.*500": lambda c: changed(c.registries[1], "broken", True),
    "listener_failing: node 1.*max_connections": DependentCluster.crowded,
    "certificate_expired: node 1.*transport.tls_cert_file": lambda c: c.expired("chronik-node-1"),
    "certificate_expired: node 1.*transport.tls_ca_file": lambda c: c.expired("ca"),
    "certificate_expired: node 1.*SASL_SSL.tls_cert_file": lambda c: c.expired("listener-1"),
    "unusable_credentials: node 1.*oauth.ca_file": lambda c: replaced(c.root / "provider-1.pem", b""),
}
SILENT_PEER = {"(stuck|dead_broker): node 1": DependentCluster.frozen}


def said(node, path="/v1/cluster/health", field="reasons"):
    return "\n".join(f"{one['kind']}: {one['message']}" for one in admin(node, "GET", path)[1][field])


@needs_machine
class Dependencies(ClusterTest):
    def setUp(self):
        self.cluster = self.enterContext(DependentCluster([self.enterContext(etcd(broken)) for broken in (True, False)]))
        self.observer = self.cluster.nodes[2]
        self.cluster.create("t", 3)
        await_healthy(self.cluster.nodes.values())

    def await_said(self, pattern, **where):
        self.observer.await_event(lambda: re.search(pattern, said(self.observer, **where)), 60, pattern)

    def break_and_repair(self):
        for faults in [[each] for each in (FAULTS | SILENT_PEER).items()] if LONG else [FAULTS.items()]:
            with contextlib.ExitStack() as stack:
                for _, fault in faults:
                    stack.enter_context(fault(self.cluster))
                for pattern, _ in faults:
                    self.await_said(pattern)
                self.assertEqual(self.observer.http("/readyz")[0], 200)
            await_healthy(self.cluster.nodes.values())

    def test_idle(self):
        self.break_and_repair()

    def test_busy(self):
        writer = Writer(self.cluster.addresses, "t")
        self.break_and_repair()
        self.check_written(self.cluster.addresses, [writer])

    def test_a_key_that_does_not_fit_the_certificate(self):
        with replaced(self.cluster.root / "listener-1.key", self.cluster.authority.key.read_bytes()):
            self.await_said("unusable_credentials: node 1.*tls_key_file")
        await_healthy(self.cluster.nodes.values())

    def test_safe_to_stop_asks_the_other_disks_and_its_own_certificate(self):
        path = "/v1/broker/safe-to-stop"
        self.await_said("^$", path=path)
        with changed(self.cluster.control.hanging_syncs, "setting", 1):
            self.assertEqual(admin(self.observer, "GET", path)[0], 409)
        with self.cluster.expired("chronik-node-2"):
            self.await_said("cannot_return", path=path)
        self.await_said("^$", path=path)

    def test_a_setting_that_differs_is_named_and_a_new_node_gets_the_others(self):
        self.assertEqual(said(self.observer, field="warnings"), "")
        self.cluster.victim.env |= {"CHRONIK_BROKER_DEFAULT_PARTITIONS": "7", "CHRONIK_BROKER_MAX_CONNECTIONS": "99"}
        self.cluster.victim.restart()
        self.await_said("^settings_differ: broker.default_partitions: node 2 differs from node 1$", field="warnings")
        await_healthy(self.cluster.nodes.values())
        added = ctl(self.observer, "cluster", "add", 4, "--addr", "127.0.0.4:9092")
        config = tomllib.loads(added.stdout)
        self.assertEqual(config["plugins"]["snapshot_sink"]["directory"], str(self.cluster.root / "sink"))
        self.assertNotIn("password", config["plugins"]["discovery"])
        self.assertEqual(config["broker"]["data_dir"], str(self.observer.data_dir))
        self.assertIn("plugins.discovery.password holds a secret", added.stderr)


class Table(unittest.TestCase):
    ROWS = tuple(row for row in conditions.read(SOURCE) if row.level != "Stop")

    def test_every_kind_of_plugin_has_a_condition(self):
        kinds = re.findall(r"(?m)^## \[plugins\.(\w+)\]", (SOURCE / "docs/configuration.md").read_text())
        self.assertEqual({row.plugin for row in self.ROWS} - {""}, {*kinds, "validator"})

    def test_every_condition_has_an_alert(self):
        alerts = dict(re.findall(r"alert: (\w+)\n +expr: (.*)", (SOURCE / "packaging/prometheus/alerts.yml").read_text()))
        for row in self.ROWS:
            self.assertIn(row.alert, alerts, row.kind)
            if "kind=~" in alerts[row.alert]:
                self.assertIn(row.kind, alerts[row.alert])


if __name__ == "__main__":
    unittest.main(verbosity=2)
