# SPDX-License-Identifier: Apache-2.0
"""The nodes of one run, and the probes that count what they store, read and send."""

import collections
import contextlib
import os
import pathlib
import re

from age.client import LATEST, TOPIC, Client
from broker_metrics import total
from chronik_process import deadline_for, wait_until
from cluster_nodes import STEADY_ELECTION_TIMEOUT_MS, Cluster, admin

DEAD = b"<obsolete>"  # part of every value that retention or compaction must remove
SETTINGS = """replication_factor = 1
min_insync_replicas = 1
[broker]
shards = {shards}
memory_budget = "4GiB"
log_cleaner_backoff = "200ms"
log_retention_check_interval = "200ms"
log_scrub_bytes_per_second = 0
[plugins.log_store]
journal_file_size = "1MiB"
erase_delay = "1s"
[groups]
offsets_topic_partitions = 1
[transactions]
state_topic_partitions = 1
[raft]
heartbeat_interval_ms = 300
snapshot_max_log_size_mb = {chunk_mib}
snapshot_compression = "none"
[archive]
max_delay = "2s"
delete_delay = "500ms"
"""
# A brief start runs no compaction, whose reads would count as the start's, and does not wait long for its own election.
BRIEF = {"CHRONIK_BROKER_LOG_CLEANER_BACKOFF": "24h", "CHRONIK_RAFT_ELECTION_TIMEOUT_MS": "150",
         "CHRONIK_RAFT_HEARTBEAT_INTERVAL_MS": "50"}
# /proc/PID/io misses mapped files, and cannot tell a log from the journal or from a plugin's file.
STRACE = ["strace", "-D", "-ff", "--seccomp-bpf", "-qq", "-y", "-s0", "-e", "trace=pread64,preadv,preadv2,mmap", "-o"]
READS = [re.compile(r"^pread\w+\(\d+<(?P<path>[^>]+)>.* = (?P<bytes>\d+)$", re.MULTILINE),
         re.compile(r"^mmap\(\w+, (?P<bytes>\d+), .*<(?P<path>/[^>]+)>.* = 0x", re.MULTILINE)]


def files_in(directory):
    """Maps the files below a directory to their status. The broker may remove files meanwhile."""
    found = {}
    for folder, _, names in os.walk(directory):
        for name in set(names) - {"admin.sock"}:
            with contextlib.suppress(FileNotFoundError):
                found[f"{folder}/{name}"] = os.stat(f"{folder}/{name}")
    return found


class AgedCluster(Cluster):
    """Node 1 ages, and node 2 joins when a second replica is needed. `live` has the offsets and values that must remain."""

    def __init__(self, axis, shards, sink):
        settings = SETTINGS.format(shards=shards, chunk_mib=1 if axis.archived else 64)
        self.axis, self.sink, self.live, self.groups = axis, sink, [], {}
        super().__init__(1, settings + (sink.config if axis.archived else ""))
        self.node = self.nodes[1]
        self.node.prefix = [*STRACE, str(self.root / "trace")]
        self.client = Client(self.node.address)
        self.traced, self.read = collections.Counter(), collections.Counter()

    def make_node(self, number, client, config):
        node = super().make_node(number, client, config)
        node.args[node.args.index("--check-plugins") + 1] = "off"  # the checks would count as the broker's memory
        node.env |= self.axis.environment
        if self.axis.equip:
            self.axis.equip(node)
        if self.axis.replicated:
            node.env["CHRONIK_RAFT_ELECTION_TIMEOUT_MS"] = str(STEADY_ELECTION_TIMEOUT_MS)
        return node

    def create_topic(self):
        configs = [{"name": name, "value": str(value)} for name, value in self.axis.topic.items()]
        topic = {"name": TOPIC, "num_partitions": 1, "replication_factor": 1, "configs": configs}
        self.client.call("CreateTopics", 2, topics=[topic], timeout_ms=deadline_for(30) * 1000)
        self.client.offsets(LATEST)

    def partition(self, number=1):
        return admin(self.nodes[number], "GET", f"/v1/partitions?topic={TOPIC}")[1]["partitions"][0]

    def restart(self, kill=False, brief=True):
        """Returns the bytes that the node has read, by kind of file, until it serves the topic."""
        self.client.close()
        if kill:
            self.node.kill()
        else:
            status = self.node.terminate()
            assert status == 0, f"the node stopped with status {status}"
        before, usual = self.bytes_read(), self.node.env
        self.node.env = usual | BRIEF if brief else usual
        self.node.start()
        self.node.env = usual
        self.client.offsets(LATEST)
        read = self.bytes_read() - before
        assert read, "strace saw no read of the data directory during a start"
        return read

    def lead(self, number):
        path = f"/v1/partitions/{TOPIC}/0/transfer"
        wait_until(lambda: admin(self.node, "POST", path, {"to": number})[0] == 200, 30, f"node {number} leads")

    def reassign(self, replicas):
        def is_complete():
            row = self.partition()
            return "previous" not in row and row["replicas"] == sorted(row["isr"]) == replicas
        self.client.call("AlterPartitionReassignments", 0, timeout_ms=deadline_for(30) * 1000,
                         topics=[{"name": TOPIC, "partitions": [{"replicas": replicas}]}])
        self.node.await_event(is_complete, 60, f"the replicas are {replicas}")

    def add_replica(self):
        """Returns the bytes that the new replica has received, from its leader and from the archive."""
        def received():
            names = "chronik_transport_tcp_received_bytes", "chronik_raft_snapshot_bootstrap_bytes_total"
            return int(sum(total([self.nodes[2]], name) for name in names))
        if 2 not in self.nodes:
            self.nodes[self.add_node()].start()
        self.await_formed()
        before = received()
        self.reassign([1, 2])
        return received() - before

    def remove_replica(self):
        self.reassign([1])
        self.nodes[2].await_event(lambda: not self.files("topic", 2), 30, "the removed replica's files are gone")
        self.client.offsets(LATEST)

    def learn_groups(self):
        rows = admin(self.node, "GET", "/v1/partitions")[1]["partitions"]
        self.groups = {str(row["group"]): "topic" if row["topic"] == TOPIC else "coordinator" for row in rows}

    def kind_of(self, path):
        if "/log_store/journal/" in path:
            return "journal"
        return self.groups.get(path.partition("/log_store/groups/")[2].partition("-")[0], "metadata")

    def files(self, kind, number=1):
        return {path: status for path, status in files_in(self.nodes[number].data_dir).items() if self.kind_of(path) == kind}

    def disk_bytes(self, kind, number=1):
        return sum(status.st_blocks * 512 for status in self.files(kind, number).values())

    def checkpoint_bytes(self):
        return sum(status.st_size for path, status in self.files("topic").items() if path.endswith("/checkpoint"))

    def underreported_bytes(self):
        """The hole that erasing leaves in a file takes no space."""
        stored = sum(min(status.st_size, status.st_blocks * 512) for status in self.files("topic").values())
        return max(0, stored - self.client.reported_bytes())

    def overreported_bytes(self):
        """Is exact only after a start, because the newest entries of a running node are only in the journal."""
        return max(0, self.client.reported_bytes() - self.disk_bytes("topic"))

    def dead_values(self):
        count = 0
        for node in self.nodes.values():
            for path in files_in(node.data_dir):
                with contextlib.suppress(FileNotFoundError):
                    count += pathlib.Path(path).read_bytes().count(DEAD)
        return count

    def archive_bytes(self):
        [folder] = (path for path in self.sink.bucket.glob("*/*/partitions/*") if self.groups.get(path.name) == "topic")
        return sum(status.st_size for status in files_in(folder).values())

    def await_archived(self):
        def is_archived():
            rows = admin(self.node, "GET", "/v1/archive")[1]["partitions"]
            return any(row["topic"] == TOPIC and row["archived_offset"] == row["high_watermark"] for row in rows)
        self.node.await_event(is_archived, 30, "the topic is archived")

    def consumer_bytes(self):
        """Returns the bytes of batches and of aborted ranges that a new consumer gets."""
        return sum(len(part["records"]) + 16 * len(part["aborted_transactions"] or []) for part in self.client.scan())

    def memory_bytes(self):
        status = pathlib.Path(f"/proc/{self.node.process.pid}/status").read_text()
        return int(status.split("RssAnon:")[1].split()[0]) << 10

    def bytes_read(self):
        """Returns the bytes that node 1 has read or mapped since its first start, by kind of file."""
        directory = str(self.node.data_dir.resolve())
        for trace in self.root.glob("trace.*"):
            with trace.open("rb") as file:
                file.seek(self.traced[trace])
                lines = file.read().rpartition(b"\n")[0]  # strace may be writing the last line
            self.traced[trace] += len(lines)
            for pattern in READS:
                for call in pattern.finditer(lines.decode()):
                    if call["path"].startswith(directory):
                        self.read[self.kind_of(call["path"])] += int(call["bytes"])
        return self.read.copy()
