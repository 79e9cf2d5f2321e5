# SPDX-License-Identifier: Apache-2.0
"""Stored nodes with what cluster version 2 adds: datacenters, an archive, a SASL listener and authorization."""

import contextlib

from chronik_process import BUILD, free_ports, wait_until
from cluster_nodes import admin
from secure_nodes import ANY_ACL, connect
from stored_content import read_groups, read_topics
from stored_nodes import StoredNodes

STRETCHED = "stretched_killed.tar.xz"
# In async mode, this gives each partition of the primary a remote voter and a learner.
DATACENTERS = {1: "east", 2: "east", 3: "west", 4: "south"}
CONFIG = """
[[broker.listeners]]
name = "SASL_PLAINTEXT"
listen = "{sasl}"
[security]
authorization = true
super_users = ["User:ANONYMOUS"]
[archive]
max_delay = "500ms"
delete_delay = "1s"
[balancer]
delay = "500ms"
disk_high_percent = 100
[plugins.snapshot_sink]
plugin = "snapshot_local"
directory = "{sink}"
"""
STRETCH = '[cluster.datacenters]\nprimary = "east"\nreplication_mode = "async"\nmax_round_trip = "300ms"\n'
BROKER, GROUP = 4, 32  # resource types of configs
DYNAMIC_CONFIGS = [(BROKER, "", "max.connections", "5000"), (GROUP, "consumer-0", "consumer.session.timeout.ms", "50000")]


class StretchedNodes(StoredNodes):
    """Four nodes, or the single one that a restore begins with. `ports`: three for each node."""

    def __init__(self, programs=BUILD, host="127.0.0.1", ports=None, single=False):
        size = 1 if single else len(DATACENTERS)
        ports = ports or free_ports(3 * size)
        super().__init__(size, programs, host, ports, DATACENTERS)
        self.sasl = {number: f"{host}:{ports[-number]}" for number in self.nodes}
        for number, node in self.nodes.items():
            with (node.root / "chronik.toml").open("a") as config:
                config.write(CONFIG.format(sasl=self.sasl[number], sink=self.sink) + ("" if single else STRETCH))

    def ask(self, api, version, **request):
        with contextlib.closing(connect(self.nodes[1].address)) as connection:
            return connection.ask(api, version, **request)

    def get(self, path):
        return admin(self.nodes[1], "GET", path)[1]

    def post(self, path, body=None):
        wait_until(lambda: admin(self.nodes[1], "POST", path, body)[0] == 200, 60, f"POST {path} succeeds")

    def await_steady(self, primary="east"):
        def steady(node):
            status = admin(node, "GET", "/v1/datacenters")[1]
            return (status["state"], status["primary"], status["led_away"]) == ("steady", primary, 0)
        for node in self.nodes.values():
            node.await_event(lambda node=node: steady(node), 120, f"every partition is led at home, with the primary {primary}")

    def content(self):
        """All that clients can read, wherever it is placed."""
        topics = read_topics(self.client, self.nodes[1])
        quotas = self.ask("DescribeClientQuotas", 1, components=[], strict=False)["entries"]
        acls = self.ask("DescribeAcls", 3, **ANY_ACL)["resources"]
        return {"topics": {name: {"configs": topic["configs"], "partitions": topic["partitions"]}
                           for name, topic in topics.items() if not name.startswith("__")},
                "groups": read_groups(self.client),
                "users": self.ask("DescribeUserScramCredentials", 0, users=None)["results"],
                "acls": sorted(acls, key=str), "quotas": sorted(quotas, key=str),
                "configs": {key: value for kind, name, wanted, _ in DYNAMIC_CONFIGS
                            for key, value, _ in self.client.describe_configs(kind, name) if key == wanted}}

    def placement(self):
        datacenters = self.get("/v1/datacenters")
        return {"cluster_id": self.get("/v1/cluster")["cluster_id"], "balancer": self.get("/v1/balance")["state"],
                "mode": datacenters["replication_mode"], "nodes": {d["name"]: d["nodes"] for d in datacenters["datacenters"]},
                "replicas": {f"{p['topic']}-{p['partition']}": [p["topic_id"], p["replicas"], p.get("learners")]
                             for p in self.get("/v1/partitions").get("partitions", [])}}
