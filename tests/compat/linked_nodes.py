# SPDX-License-Identifier: Apache-2.0
"""Stored nodes with what cluster version 3 adds: several stores, queues, and links to a source that is stored with them."""

import contextlib
import fcntl

from chronik_process import BUILD, wait_until
from cluster_nodes import admin
from programs import Broker
from share_members import ShareMember
from stored_nodes import CONFIG, MIGRATE, StoredNodes
from wire_client import Client

# The recordings, by the plugin of their store "fast".
LINKED = {"log_wal": "linked_killed.tar.xz", "log_rocksdb": "linked_rocksdb_killed.tar.xz"}
CLASSES = {"second": "default", "drained": "default", "fast": "fast"}
SOURCE_PORT = 9720


def pick(row, *keys):
    return {key: row[key] for key in keys}


class LinkedNodes(StoredNodes):
    """Three nodes of four stores each. `source` is a single node, which a test starts by itself."""

    def __init__(self, plugin, programs=BUILD, host="127.0.0.1", ports=None):
        super().__init__(3, programs, host, ports)
        self.stop_balancing()
        self.stores = self.root / "stores"
        for number, node in self.nodes.items():
            self.install(node, programs)
            with (node.root / "chronik.toml").open("a") as config:
                for name, storage_class in CLASSES.items():
                    config.write(f'[[stores]]\nname = "{name}"\nclass = "{storage_class}"\n'
                                 f'directory = "{self.stores}/{number}/{name}"\n')
                    is_wal = name != "fast" or plugin == "log_wal"
                    config.write('journal_file_size = "1MiB"\n' if is_wal else f'plugin = "{plugin}"\n')
        (self.root / "source").mkdir()
        self.source = Broker(programs, config=CONFIG, data_dir=self.root / "source")
        self.source.host, self.source.port = host, SOURCE_PORT
        self.source_client = Client([self.source])
        self.resources = contextlib.ExitStack()

    def __exit__(self, *exception):
        if self.source.process is not None and self.source.process.poll() is None:
            self.source.kill()
        super().__exit__(*exception)
        self.resources.close()

    def pack(self, archive, expected):
        super().pack(archive, expected | {"source_host": self.source.host}, [self.stores, self.source.data_dir])

    def unpack(self, archive):
        # The links store their source's address, so the tests of one release take turns.
        fcntl.flock(self.resources.enter_context((archive.parent / LINKED["log_wal"]).open()), fcntl.LOCK_EX)
        expected = super().unpack(archive)
        self.source.host = expected["source_host"]
        self.source.env |= {MIGRATE: "true"} if MIGRATE in self.nodes[1].env else {}
        return expected

    def get(self, name, number=1):
        return admin(self.nodes[number], "GET", f"/v1/{name}")[1].get(name, [])

    def post(self, path, number=1, **body):
        wait_until(lambda: admin(self.nodes[number], "POST", path, body)[0] == 200, 60, f"POST {path} {body} succeeds")

    def member(self, group, number):
        """A share consumer of "jobs" that reads the replica of node `number`."""
        self.client_of(number)
        return contextlib.closing(ShareMember(self.nodes[number].address, "jobs", group, "worker"))

    def state(self):
        """The stored state of stores, queues and links, as the admin API shows it."""
        return {"stores": {f"{number}/{store['name']}": pick(store, "class", "state", "draining", "replicas")
                           for number in self.nodes for store in self.get("stores", number)},
                "queues": {queue["group"]: pick(queue, "topic", "lag", "given_up") for queue in self.get("queues")},
                "links": {link["name"]: pick(link, "state", "source", "source_cluster", "patterns", "rate") |
                          {"topics": {topic["name"]: topic["phase"] for topic in link["topics"]}} for link in self.get("links")}}
