# SPDX-License-Identifier: Apache-2.0
"""Toxiproxy on loopback, and a cluster whose nodes reach each other only through it."""

import subprocess
import unittest

from chronik_process import free_ports
from cluster_nodes import SteadyCluster
from peer_programs import SOURCE, Server, call


class Toxiproxy(Server):
    """Skips the test if the program is not to be had."""

    def __init__(self):
        installed = subprocess.run([SOURCE / "tests/peers/install_toxiproxy.sh"], capture_output=True, text=True, check=False)
        if installed.returncode:
            raise unittest.SkipTest(installed.stderr.strip())
        super().__init__()
        self.program = installed.stdout.strip()
        [self.port] = free_ports(1)

    def command(self):
        return [self.program, "-host", "127.0.0.1", "-port", self.port]

    def ready(self):
        return call(self.port, "GET", "/version")[0] == 200

    def ask(self, method, target, body=None):
        status, answer = call(self.port, method, target, body)
        assert 200 <= status < 300, f"{method} {target}: {status} {answer}"


class ProxiedCluster(SteadyCluster):
    """Each node dials each other one through a proxy of its own, so that a fault can hit one direction of one link."""

    def __init__(self, toxiproxy, more=""):
        super().__init__(more=more)
        self.toxiproxy = toxiproxy
        self.links = [(source, target) for source in self.nodes for target in self.nodes if source != target]
        ports = free_ports(len(self.nodes) * (len(self.nodes) + 1))
        self.listeners = {number: f"127.0.0.1:{ports.pop()}" for number in self.nodes}
        # A node also tries the address that a peer has registered. That would bypass the faults, so it opens only at `heal`.
        self.dialled = {(source, target): f"127.0.0.1:{ports.pop()}" for source in self.nodes for target in self.nodes}
        for number, node in self.nodes.items():
            self.peers = [self.peer(other, self.nodes[other].address, self.dialled[number, other]) for other in self.nodes]
            node.args[node.args.index("--cluster-config") + 1] = str(self.write_config(f"cluster-{number}.toml"))
            node.args += ["--rpc-listen", self.listeners[number]]
        self.connect(self.links)

    def links_of(self, node):
        return [link for link in self.links if node in link]

    @staticmethod
    def name(link):
        return "{}-{}".format(*link)

    def connect(self, links):
        for link in links:
            self.toxiproxy.ask("POST", "/proxies",
                               {"name": self.name(link), "listen": self.dialled[link], "upstream": self.listeners[link[1]]})

    def poison(self, links, kind, **attributes):
        """In both directions of their connections."""
        for link in links:
            for stream in ("upstream", "downstream"):
                self.toxiproxy.ask("POST", f"/proxies/{self.name(link)}/toxics",
                                   {"type": kind, "stream": stream, "attributes": attributes})

    def heal(self):
        """With a new Toxiproxy, because 2.12 deadlocks if a toxic is removed just when one of its connections fails."""
        self.toxiproxy.kill()
        self.toxiproxy.start()
        self.connect(self.dialled)
