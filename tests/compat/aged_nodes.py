# SPDX-License-Identifier: Apache-2.0
"""Stored nodes with what cluster version 4 adds: gaps, merged chunks, kept topics, rules, and the files that operators write."""

import contextlib
import shutil

from chronik_process import BUILD, free_ports, wait_until
from cluster_nodes import admin
from programs import json_values, run
from stored_content import read_partition
from stored_nodes import StoredNodes

AGED = "aged_killed.tar.xz"
# The upgrade step of 0.6.0, for the queue of operator_files/cluster.toml.
SAFER_QUEUE = {"action": "change", "object": "queue 'shop.packers'",
               "detail": "errors.deadletterqueue.copy.record.enable (default) -> true, "
                         "errors.deadletterqueue.wait (default) -> true, share.auto.offset.reset (default) -> earliest, "
                         "share.isolation.level (default) -> read_committed"}
CONFIG = """
[security]
authorization = true
super_users = ["User:ANONYMOUS"]
[archive]
max_delay = "100ms"
delete_delay = "1s"
keep_deleted = "36500d"
[plugins.snapshot_sink]
plugin = "snapshot_local"
directory = "{sink}"
[plugins.topic_policy]
plugin = "policy_rules"
rules_file = "{files}/rules.toml"
[plugins.client_metrics]
plugin = "telemetry_otlp"
endpoint = "http://127.0.0.1:{collector}"
[[validators]]
name = "header"
plugin = "validator_header"
"""


class AgedNodes(StoredNodes):
    """Three nodes, or the single one that a restore begins with. `files` has their rules and cluster files."""

    def __init__(self, programs=BUILD, host="127.0.0.1", ports=None, size=3):
        super().__init__(size, programs, host, ports)
        self.stop_balancing()
        self.files = self.root / "files"
        for node in self.nodes.values():
            self.install(node, programs, BUILD / "lib/chronik/examples/validator_header.so")
            with (node.root / "chronik.toml").open("a") as config:
                config.write(CONFIG.format(sink=self.sink, files=self.files, collector=free_ports(1)[0]))

    def ctl(self, *arguments, number=1):
        """The JSON values that a command prints. It must succeed."""
        node = self.nodes[number]
        result = run(node.programs / "bin/chronikctl", "--config", node.root / "chronik.toml", "--data-dir", node.data_dir,
                     "--format", "json", "--timeout", 120, *arguments, variables=node.env)
        assert result.returncode == 0, f"chronikctl {arguments}: {result.stdout}{result.stderr}"
        return list(json_values(result.stdout))

    def get(self, path):
        def answered():
            status, body = admin(self.nodes[1], "GET", path)
            return status == 200 and body
        return wait_until(answered, 60, f"GET {path} succeeds")

    def state(self):
        return {"kept": {topic["name"]: topic["incomplete"] for topic in self.get("/v1/deleted-topics")["topics"]},
                "subscriptions": [one["name"] for one in self.get("/v1/config/telemetry")["subscriptions"]]}

    def committed(self, topic):
        return read_partition(self.client, topic, 0)["read_committed"]

    @contextlib.contextmanager
    def restored(self, programs):
        """A single node that has restored a copy of the sink."""
        with AgedNodes(programs, size=1) as single:
            shutil.copytree(self.sink, single.sink)
            shutil.copytree(self.files, single.files)
            single.nodes[1].args.append("--restore")
            single.start()
            yield single
