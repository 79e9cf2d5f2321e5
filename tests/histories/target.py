# SPDX-License-Identifier: Apache-2.0
"""The cluster under test: each node has a network namespace and a machine that can fail."""

import concurrent.futures
import ctypes
import os
import select
import socket
import time

from chronik_process import BUILD, plugins_with
from cluster_nodes import Cluster, admin
from faulty_network import CLONE_NEWNET, Network, NetworkCluster
from machine import TMPFS, Machine

PLANTED = BUILD / "histories"

# Small files and short delays make a round of a minute recycle journals, upload chunks and balance. The last release
# knows these keys too.
CONFIG = """
[broker]
shards = 2
auto_create_topics = false
log_retention_check_interval = "1s"
[groups]
offsets_topic_partitions = 2
initial_rebalance_delay = "0s"
min_session_timeout = "1s"
[transactions]
state_topic_partitions = 2
timeout_check_interval = "1s"
[raft]
snapshot_max_log_size_mb = 1
snapshot_min_interval_entries = 100
[plugins]
allow_ld_env = true
[plugins.log_store]
journal_file_size = "1MiB"
segment_size = "1MiB"
"""
# Continues the last table. Odd nodes write nearly every record by reference, and even nodes through the journal.
NEW_CONFIG = """bulk_size = "{bulk_size}"
[balancer]
delay = "2s"
disk_high_percent = 100
[archive]
max_delay = "2s"
delete_delay = "2s"
[plugins.snapshot_sink]
plugin = "snapshot_local"
directory = "{sink}"
"""


class Node:
    """A Chronikd that starts the program which is installed on its machine."""

    def __init__(self, broker, number, sink):
        self.broker, self.number, self.sink = broker, number, sink
        self.machine = Machine(broker.root, sink)
        self.config = broker.root / "chronik.toml"
        self.program, self.more_arguments, self.old = None, [], False
        self.log_at_launch = 0  # the length of the log when the present process started
        broker.env |= self.machine.environment
        broker.env = {name: value for name, value in broker.env.items() if not name.startswith("CHRONIK_BALANCER_")}
        broker.args += ["--config", str(self.config)]
        usual, skip = broker.command, len(broker.prefix) + 1
        broker.command = lambda: [*broker.prefix, str(self.program), *usual()[skip:], *self.more_arguments]

    def install_release(self, programs):
        self.program, self.more_arguments, self.old = programs / "bin/chronikd", [], True
        self.config.write_text(CONFIG)

    def install_build(self, planted_bug=None):
        self.program, self.more_arguments, self.old = BUILD / "bin/chronikd", [], False
        self.config.write_text(CONFIG + NEW_CONFIG.format(sink=self.sink, bulk_size="1KiB" if self.number % 2 else "1MiB"))
        if planted_bug:
            self.program = PLANTED / "chronikd_with_bugs"
            self.more_arguments = ["--plugin-dir", str(plugins_with(PLANTED / "log_wal.so"))]
            self.broker.env["PLANTED_BUG"] = planted_bug

    def ask(self, path, method="GET"):
        """The body of a successful response of the admin API, or None."""
        try:
            status, body = admin(self.broker, method, path)
        except OSError:
            return None
        return body if status == 200 else None


class Target(NetworkCluster):
    """Its nodes are in `members`. They are not started yet, and have no program."""

    def __init__(self, size):
        self.network = Network()
        Cluster.__init__(self, size, directory=TMPFS)  # NetworkCluster takes no directory
        self.network.start()
        self.members = [Node(broker, number, self.root / "sink") for number, broker in self.nodes.items()]
        self.sockets = {}
        for number in self.nodes:
            with concurrent.futures.ThreadPoolExecutor(1) as thread:  # it stays in the namespace, so it is used once
                self.sockets[number] = thread.submit(self.socket_of, number).result()

    def socket_of(self, number):
        if ctypes.CDLL(None, use_errno=True).setns(self.network.namespaces[number], CLONE_NEWNET) != 0:
            raise OSError(ctypes.get_errno(), "setns")
        probe = socket.socket(type=socket.SOCK_DGRAM)
        probe.bind((self.network.rpc_host(number), 0))
        return probe

    def measure_path(self, source, target, timeout):
        """The seconds that a datagram takes from one node to another, or None if it does not arrive in time."""
        token, begin, receiver = os.urandom(8), time.monotonic(), self.sockets[target]
        self.sockets[source].sendto(token, receiver.getsockname())
        while select.select([receiver], [], [], max(0, begin + timeout - time.monotonic()))[0]:
            if receiver.recv(len(token)) == token:
                return time.monotonic() - begin
        return None

    def close(self):
        for probe in self.sockets.values():
            probe.close()
        self.__exit__(None, None, None)
