# SPDX-License-Identifier: Apache-2.0
"""The cluster under test: each node has a network namespace and a machine that can fail."""

import concurrent.futures
import contextlib
import ctypes
import os
import select
import socket
import time

from archive_sinks import Minio
from chronik_process import BUILD, plugins_with, wait_until
from cluster_nodes import Cluster, admin
from faulty_network import CLONE_NEWNET, Network, NetworkCluster
from machine import TMPFS, Machine
from secure_nodes import ALL, GROUP, TOPIC, TRANSACTIONAL_ID, Authority, allow, connect, set_password

PLANTED = BUILD / "histories"

# Small files and short delays make a round of a minute recycle journals, upload chunks and balance. The last release
# knows these keys too.
CONFIG = """
[broker]
shards = 2
auto_create_topics = false
log_retention_check_interval = "1s"
log_cleaner_backoff = "1s"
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
"""
# The stores lie in the data directory, so that the faults of the machine's disk reach them too.
STORE_CONFIG = """[[stores]]
name = "{name}"
class = "default"
directory = "{directory}"
journal_file_size = "1MiB"
segment_size = "1MiB"
"""
SECURED_PORT = 9093
# The plain listener stays open for the nemesis itself.
SECURED_CONFIG = """[[broker.listeners]]
name = "SASL_SSL"
listen = "{address}"
{files}
[plugins.transport]
tls = "required"
tls_ca_file = "{authority}"
{files}
[security]
authorization = true
super_users = ["User:ANONYMOUS"]
"""
# The datacenter of each node, by replication mode. Both give a partition three voters, so that a disk may be lost.
STRETCHED = {"async": "aaabb", "sync": "aabc"}


class Node:
    """A Chronikd that starts the program which is installed on its machine."""

    def __init__(self, broker, number, sink):
        self.broker, self.number = broker, number
        self.security_config = ""
        self.disks = {}  # by store: the name of its directory
        self.sink_config = f'[plugins.snapshot_sink]\nplugin = "snapshot_local"\ndirectory = "{sink}"\n'
        self.machine = Machine(broker.root, sink)
        self.config = broker.root / "chronik.toml"
        self.program, self.more_arguments, self.old = None, [], False
        self.log_at_launch = 0  # the length of the log when the present process started
        broker.env |= self.machine.environment
        broker.env = {name: value for name, value in broker.env.items() if not name.startswith("CHRONIK_BALANCER_")}
        broker.args += ["--config", str(self.config)]
        usual, skip = broker.command, len(broker.prefix) + 1
        broker.command = lambda: [*broker.prefix, str(self.program), *usual()[skip:], *self.more_arguments]

    def check_plugins(self, level):
        self.broker.args[self.broker.args.index("--check-plugins") + 1] = level

    def install_release(self, programs):
        self.program, self.more_arguments, self.old = programs / "bin/chronikd", [], True
        self.config.write_text(CONFIG)
        self.check_plugins("off")  # a release may send to its stopped transport

    def install_build(self, planted_bug=None):
        self.program, self.more_arguments, self.old = BUILD / "bin/chronikd", [], False
        self.check_plugins("full")
        self.write_config()
        if planted_bug:
            self.program = PLANTED / "chronikd_with_bugs"
            self.more_arguments = ["--plugin-dir", str(plugins_with(PLANTED / "log_wal.so"))]
            self.broker.env["PLANTED_BUG"] = planted_bug

    def write_config(self):
        new_config = NEW_CONFIG.format(bulk_size="1KiB" if self.number % 2 else "1MiB")
        stores = "".join(STORE_CONFIG.format(name=name, directory=self.machine.data / disk) for name, disk in self.disks.items())
        self.config.write_text(CONFIG + new_config + self.sink_config + self.security_config + stores)

    def mount(self, store, disk):
        """Takes effect at the next start. A disk with a new name is empty."""
        self.disks[store] = disk
        self.write_config()

    def store(self, name):
        """What the node reports of one store; empty without a response."""
        return next((store for store in (self.ask("/v1/stores") or {}).get("stores", ()) if store["name"] == name), {})

    def ask(self, path, method="GET", request=None):
        """The body of a successful response of the admin API, or None."""
        try:
            status, body = admin(self.broker, method, path, request)
        except OSError:
            return None
        return body if status == 200 else None


class Target(NetworkCluster):
    """Its nodes are in `members`. They are not started yet, and have no program."""

    def __init__(self, size, replication_mode=None):
        self.network, self.s3, self.authority = Network(), None, None
        self.datacenters = dict(enumerate(STRETCHED.get(replication_mode, ""), 1))
        more = f'[cluster.datacenters]\nprimary = "a"\nreplication_mode = "{replication_mode}"\n' if replication_mode else ""
        Cluster.__init__(self, len(self.datacenters) or size, more, directory=TMPFS)  # NetworkCluster takes no directory
        self.network.start()
        self.members = [Node(broker, number, self.root / "sink") for number, broker in self.nodes.items()]
        self.sockets = {}
        for number in self.nodes:
            with concurrent.futures.ThreadPoolExecutor(1) as thread:  # it stays in the namespace, so it is used once
                self.sockets[number] = thread.submit(self.socket_of, number).result()

    def peer(self, number, client, rpc):
        entry = super().peer(number, client, rpc)
        return entry.replace(" }", f', datacenter = "{self.datacenters[number]}" }}') if self.datacenters else entry

    def use_s3(self):
        """MinIO listens on all addresses of the test's own namespace, because each node has another link to it."""
        self.s3 = Minio("0.0.0.0")
        self.s3.start()
        for node in self.members:
            node.sink_config = self.s3.config.replace("127.0.0.1", self.network.gateway(node.number))

    def add_stores(self):
        for node in self.members:
            node.disks = {"a": "disk-a", "b": "disk-b"}

    def secure(self):
        self.authority = Authority(self.root)
        for node, address in zip(self.members, self.client_addresses(), strict=True):
            files = 'tls_cert_file = "{}"\ntls_key_file = "{}"'.format(*self.authority.issue(f"node-{node.number}"))
            node.security_config = SECURED_CONFIG.format(address=address, files=files, authority=self.authority.cert)

    def client_addresses(self):
        return [f"{broker.host}:{SECURED_PORT if self.authority else broker.port}" for broker in self.nodes.values()]

    def open_for_clients(self):
        self.start()
        if self.datacenters:
            wait_until(lambda: self.members[0].ask("/v1/datacenters")["state"] == "steady", 60, "the cluster is stretched")
        if self.authority:
            with contextlib.closing(connect(self.nodes[1].address)) as connection:
                for resource_type in (TOPIC, GROUP, TRANSACTIONAL_ID):
                    allow(connection, "User:clients", ALL, resource_type, "*")
                set_password(connection, "clients", "secret")

    def draw_replicas(self, random):
        """A list that the cluster accepts for a partition."""
        numbers = random.sample(list(self.nodes), len(self.nodes))
        if not self.datacenters:
            return numbers[:3]
        home = [number for number in numbers if self.datacenters[number] == "a"]
        remote = {self.datacenters[number]: number for number in numbers if number not in home}
        return [*home[:3 if len(remote) == 1 else 1], *remote.values()]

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
        if self.s3:
            self.s3.__exit__()
