# SPDX-License-Identifier: Apache-2.0
"""Brokers and their sink on one power supply, each with a disk of its own."""

import contextlib
import dataclasses
import json
import os
import pathlib
import subprocess
import tempfile

import without
from chronik_process import BUILD, deadline_for, plugins_with
from cluster_nodes import Cluster, admin
from loop_disk import LoopDisk, cut_power, run

ROCKSDB = BUILD / "lib/chronik/optional/log_rocksdb.so"
# Short timers and small files, so that a cut is likely to meet an upload, a compaction, or the change to a new file.
SETTINGS = """
[broker]
log_cleaner_backoff = "100ms"
log_retention_check_interval = "100ms"
[archive]
max_delay = "200ms"
delete_delay = "1s"
[groups]
offsets_topic_partitions = 2
[transactions]
state_topic_partitions = 2
"""
STORE_SETTINGS = {"log_wal": 'journal_file_size = "1MiB"\ntail_memory = "1MiB"\nerase_delay = "1s"\n',
                  "log_rocksdb": 'memtable_size = "1MiB"\nerase_delay = "1s"\n'}


@dataclasses.dataclass(frozen=True)
class Store:
    plugin: str
    direct_io: bool = False


class Rack(Cluster):
    def __init__(self, size, file_system, store):
        super().__init__(size, f"replication_factor = {size}\nmin_insync_replicas = {size // 2 + 1}\n",
                         directory=tempfile.gettempdir())
        self.file_system, self.disks, self.mounts = file_system, [], contextlib.ExitStack()
        with self.config.open("a") as config:
            config.write(f'{SETTINGS}[plugins.log_store]\nplugin = "{store.plugin}"\n{STORE_SETTINGS[store.plugin]}'
                         f'[plugins.snapshot_sink]\nplugin = "snapshot_local"\ndirectory = "{self.root}/sink/archive"\n')
        for node in self.nodes.values():
            if store.plugin == ROCKSDB.stem:
                node.env["CHRONIK_BROKER_PLUGIN_DIR"] = str(plugins_with(ROCKSDB))
            if not store.direct_io:
                node.prefix += without.prefix("direct-io")

    def start(self, order=None):
        if not self.disks:
            for path in [*(node.data_dir for node in self.nodes.values()), self.root / "sink"]:
                self.disks.append(self.mounts.enter_context(LoopDisk(self.file_system, path)))
        super().start(order)

    def cut_power(self, random):
        """The disks fail in any order."""
        cut_power(random.sample(self.disks, len(self.disks)), self.running())

    def cut_power_of(self, number):
        """The other nodes are killed, so that it may return before them."""
        cut_power([self.disks[number - 1]], self.running())
        self.remount([self.disks[number - 1]])

    def remount(self, disks=None):
        for disk in disks or self.disks:
            disk.unmount()
            disk.mount()

    def launch(self):
        for node in self.nodes.values():
            node.launch()

    def running(self):
        return [node.process for node in self.nodes.values() if node.process is not None and node.process.poll() is None]

    def kill(self):
        for node in self.nodes.values():
            if node.process is not None and node.process.poll() is None:
                node.kill()

    def crash(self):
        """No node sees another one die."""
        for node in self.nodes.values():
            node.freeze()
        self.kill()

    def stop_syncing(self):
        """Restarts the brokers. All that they have written so far is safe."""
        self.kill()
        for disk in self.disks:
            disk.sync()
        for node in self.nodes.values():
            node.prefix += without.prefix("syncs")
        self.start()

    @contextlib.contextmanager
    def rolled_back(self):
        """Afterwards the brokers run on the disks as they were before."""
        self.restart_after(lambda image: run("cp", image, f"{image}.old"))
        yield
        self.restart_after(lambda image: run("mv", f"{image}.old", image))

    def restart_after(self, change_image):
        self.kill()
        for disk in self.disks:
            disk.unmount()
            change_image(disk.image)
            disk.mount()
        self.start()

    def uses_direct_io(self):
        def flags(path):
            with contextlib.suppress(FileNotFoundError):  # closed meanwhile
                return int(path.read_text().split("flags:")[1].split()[0], 8)
            return 0
        return any(flags(path) & os.O_DIRECT
                   for node in self.nodes.values() for path in pathlib.Path(f"/proc/{node.process.pid}/fdinfo").iterdir())

    def local_start(self, topic):
        """The offset below which no broker has the records of the topic's only partition."""
        return min(next((row["local_start_offset"] for row in admin(node, "GET", "/v1/archive")[1]["partitions"]
                         if row["topic"] == topic), 0) for node in self.nodes.values())

    def archive_problems(self):
        """Reads the whole sink, and needs no broker."""
        command = [BUILD / "bin/chronikctl", "--config", self.config, "--format", "json", "archive", "verify"]
        verified = subprocess.run(command, env=self.nodes[1].env, capture_output=True, text=True, timeout=deadline_for(60),
                                  check=False)
        assert verified.stdout, verified.stderr
        return json.loads(verified.stdout)["problems"]

    def __exit__(self, *failure):
        self.kill()
        self.mounts.close()
        super().__exit__(*failure)
