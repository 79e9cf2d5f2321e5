# SPDX-License-Identifier: Apache-2.0
"""Real etcd and Consul servers on loopback."""

import base64
import json
import shutil

from chronik_process import free_ports
from peer_programs import Server, call, program

SECRET = "planted-3c1f7a"


def encoded(text):
    return base64.b64encode(text.encode()).decode()


class Etcd(Server):
    mode = "etcd"

    def __init__(self):
        self.program = program("etcd")
        super().__init__()
        self.port, self.peer_port = free_ports(2)
        self.credentials = {}

    def command(self):
        clients, peers = f"http://127.0.0.1:{self.port}", f"http://127.0.0.1:{self.peer_port}"
        return [self.program, "--data-dir", "data", "--listen-client-urls", clients, "--advertise-client-urls", clients,
                "--listen-peer-urls", peers, "--initial-advertise-peer-urls", peers, "--initial-cluster", f"default={peers}",
                "--bcrypt-cost", 4]

    def ready(self):
        return call(self.port, "GET", "/health")[0] == 200

    def ask(self, method, body, **more):
        status, text = call(self.port, "POST", f"/v3/{method}", body, **more)
        assert status == 200, text
        return json.loads(text)

    def require_credentials(self):
        self.ask("auth/user/add", {"name": "root", "password": SECRET})
        self.ask("auth/user/grant", {"user": "root", "role": "root"})
        self.ask("auth/enable", {})
        self.credentials = {"username": "root", "password": SECRET}

    def lose_data(self):
        self.kill()
        shutil.rmtree(self.root / "data")
        self.start()
        self.require_credentials()

    def registered(self):
        token = self.ask("auth/authenticate", {"name": "root", "password": SECRET})["token"]
        found = self.ask("kv/range", {"key": encoded("/chronik/nodes/"), "range_end": encoded("/chronik/nodes0")},
                         headers={"Authorization": token})
        return {int(base64.b64decode(entry["key"]).split(b"/")[-1]) for entry in found.get("kvs", [])}


class Consul(Server):
    mode = "consul"

    def __init__(self):
        self.program = program("consul")
        super().__init__()
        self.port, self.server_port, self.gossip_port = free_ports(3)
        self.credentials = {}

    def command(self):
        config = {"ports": {"http": self.port, "server": self.server_port, "serf_lan": self.gossip_port, "serf_wan": -1,
                            "dns": -1, "grpc": -1},
                  "disable_update_check": True, "connect": {"enabled": False}, "primary_datacenter": "dc1"}
        if self.credentials:
            config["acl"] = {"enabled": True, "default_policy": "deny", "tokens": {"master": SECRET, "agent": SECRET}}
        (self.root / "config.json").write_text(json.dumps(config))
        return [self.program, "agent", "-dev", "-node", "test", "-bind", "127.0.0.1", "-client", "127.0.0.1", "-config-file",
                "config.json"]

    def ask(self, target):
        status, text = call(self.port, "GET", target, headers={"X-Consul-Token": SECRET})
        return json.loads(text) if status == 200 else []

    def ready(self):
        return self.ask("/v1/health/service/consul")

    def require_credentials(self):
        self.credentials = {"token": SECRET}
        self.lose_data()

    def lose_data(self):
        self.kill()
        self.start()  # in development mode it stores nothing

    def registered(self):
        return {int(entry["Service"]["Meta"]["node_id"]) for entry in self.ask("/v1/health/service/chronik?passing=true")}
