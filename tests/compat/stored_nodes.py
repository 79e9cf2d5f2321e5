# SPDX-License-Identifier: Apache-2.0
"""Nodes whose data directories are packed into an archive, or unpacked from one."""

import concurrent.futures
import contextlib
import hashlib
import io
import json
import pathlib
import shutil
import tarfile
import tempfile

from chronik_process import BUILD, free_ports, wait_until
from cluster_nodes import admin
from programs import Broker
from releases import RELEASES
from wire_client import Client

MIGRATE = "CHRONIK_BROKER_MIGRATE"
SIZES = {"one_node_stopped": 1, "three_nodes_killed": 3}

# Stored record timestamps and open transactions are overdue from the day they are recorded. Nothing may act on that during a
# test, so that its result is the same in any year: the periodic checks come later than a test ends, and offsets last a century.
CONFIG = """
[broker]
shards = 2
auto_create_topics = false
log_retention_ms = -1
log_retention_check_interval = "24h"
log_cleaner_backoff = "100ms"
[groups]
offsets_topic_partitions = 2
offsets_retention = "876000h"
initial_rebalance_delay = "0s"
max_session_timeout = "24h"
[transactions]
state_topic_partitions = 2
id_expiration = "876000h"
timeout_check_interval = "1h"
[raft]
snapshot_max_log_size_mb = 1
snapshot_min_interval_entries = 10
[plugins.log_store]
journal_file_size = "1MiB"
segment_size = "1MiB"
"""


def contents(directory):
    return {path: hashlib.sha256(path.read_bytes()).digest() if path.is_file() else None for path in directory.rglob("*")}


def anonymous(member):
    """Clears the owner and time of a member of an archive."""
    member.uid = member.gid = member.mtime = 0
    member.uname = member.gname = ""
    return member


class StoredNodes:
    """Nodes 1 to `size`, not started yet. `ports`: two for each node, on `host`. A context manager that kills them."""

    def __init__(self, size, programs=BUILD, host="127.0.0.1", ports=None, datacenters=None):
        self.root = pathlib.Path(tempfile.mkdtemp(prefix="chronik-compat-"))
        self.sink = self.root / "sink"
        ports = ports or free_ports(2 * size)
        peers = ", ".join(f'{{ id = {i + 1}, addr = "{host}:{ports[i]}", rpc_addr = "{host}:{ports[size + i]}"' +
                          (f', datacenter = "{datacenters[i + 1]}" }}' if datacenters else " }") for i in range(size))
        config = CONFIG + (f"[cluster]\nenabled = true\n[cluster.peers]\nnodes = [{peers}]\n" if size > 1 else "")
        self.nodes = {}
        for number in range(1, size + 1):
            (self.root / str(number)).mkdir()
            node = Broker(programs, args=["--node-id", str(number)], config=config, data_dir=self.root / str(number))
            node.host, node.port = host, ports[number - 1]
            self.nodes[number] = node
        self.client = Client(self.nodes.values())

    def __enter__(self):
        return self

    def __exit__(self, exc_type, exc, trace):
        self.kill()
        for number, node in self.nodes.items() if exc_type else ():
            print(f"--- node {number}, last lines of its log\n" + "\n".join(node.log.splitlines()[-25:]))
        shutil.rmtree(self.root, ignore_errors=True)

    def stop_balancing(self):
        """Keeps leaders and replicas where a test puts them."""
        for node in self.nodes.values():
            node.env["CHRONIK_BALANCER_MODE"] = "off"

    def install(self, node, programs, *more_plugins):
        """Gives a node these programs, with their bundled and optional plugins in one directory."""
        plugins = self.root / "plugins" / programs.name
        if not plugins.exists():
            for folder in ("plugins", "optional"):
                shutil.copytree(programs / "lib/chronik" / folder, plugins, dirs_exist_ok=True)
            for plugin in more_plugins:
                shutil.copy(plugin, plugins)
            plugins.parent.chmod(0o755)
        node.programs = programs
        node.env["CHRONIK_BROKER_PLUGIN_DIR"] = str(plugins)

    def start(self):
        with concurrent.futures.ThreadPoolExecutor(len(self.nodes)) as pool:
            list(pool.map(lambda node: node.start(120), self.nodes.values()))

    def stop(self):
        for number, node in self.nodes.items():
            status = node.terminate(120)
            assert status == 0, f"node {number} exited with {status}"

    def kill(self):
        for node in self.nodes.values():
            if node.process is not None and node.process.poll() is None:
                node.kill()

    def client_of(self, number):
        """Makes a node the leader of every partition, and returns a client that therefore reads only that node's replicas."""
        node = self.nodes[number]

        def transfer(partition):
            path = f"/v1/partitions/{partition['topic']}/{partition['partition']}/transfer"
            return admin(node, "POST", path, {"to": number, "timeout_ms": 2000})[0] == 200

        def lead_everything():
            status, body = admin(node, "GET", "/v1/partitions")
            with concurrent.futures.ThreadPoolExecutor(16) as pool:
                return status == 200 and all(list(pool.map(transfer, [p for p in body["partitions"] if p["leader"] != number])))

        def lead_if_responsive():
            with contextlib.suppress(TimeoutError):
                return lead_everything()

        wait_until(lead_if_responsive, 120, f"node {number} leads every partition")
        return Client([node], before_retry=lead_if_responsive)

    def pack(self, archive, expected, folders=()):
        """Writes the data directories of the stopped nodes, their sink, further folders, and `expected` as expected.json."""
        text = json.dumps(expected, indent=1).encode()
        with tarfile.open(archive, "w:xz") as tar:
            member = tarfile.TarInfo("expected.json")
            member.size = len(text)
            tar.addfile(member, io.BytesIO(text))
            for number, node in self.nodes.items():
                tar.add(node.data_dir, f"{number}/data", filter=anonymous)  # leaves out the admin socket
            for folder in filter(pathlib.Path.exists, (self.sink, *folders)):
                tar.add(folder, folder.relative_to(self.root), filter=anonymous)

    def unpack(self, archive):
        """Gives the nodes the data directories of an archive, and returns its expected.json. Older ones get to migrate."""
        for node in self.nodes.values() if archive.parent in RELEASES[:-1] else ():
            node.env[MIGRATE] = "true"
        with tarfile.open(archive) as tar:
            tar.extractall(self.root)
        return json.loads((self.root / "expected.json").read_text())
