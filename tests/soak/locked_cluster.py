# SPDX-License-Identifier: Apache-2.0
"""Three locked nodes with short timers, which begin on a release, and the manual's procedures to restart and upgrade them."""

import secrets
import subprocess
import tempfile
import threading
import time

from archive_sinks import DirectorySink
from chronik_process import BUILD, Chronikd, deadline_for, plugins_with, wait_until
from cluster_nodes import Cluster, admin
from links import SMALL
from secure_nodes import Authority

UPLOAD_SECONDS = 5
WAL = 'journal_file_size = "1MiB"\nsegment_size = "1MiB"\ntail_memory = "1MiB"\nerase_delay = "10s"\n'
# Caches and journals are small, and the timers short, so that the levels settle during the warm-up.
SETTINGS = f"""[broker]
shards = 2
memory_budget = "256MiB"
auto_create_topics = false
log_cleaner_backoff = "1s"
log_retention_check_interval = "2s"
log_scrub_interval = "1m"
producer_id_expiration = "1m"
[groups]
offsets_topic_partitions = 1
offsets_retention = "1m"
initial_rebalance_delay = "0s"
[transactions]
state_topic_partitions = 1
id_expiration = "1m"
[raft]
election_timeout_ms = 3000
heartbeat_interval_ms = 300
snapshot_max_log_size_mb = 1
snapshot_min_interval_entries = 200
[balancer]
delay = "1s"
[archive]
max_delay = "{UPLOAD_SECONDS}s"
delete_delay = "5s"
keep_deleted = "20s"
"""
NODE = """[[broker.listeners]]
name = "SASL_SSL"
listen = "{node.address}"
tls_cert_file = "{cert}"
tls_key_file = "{key}"
[security]
authorization = true
super_users = ["User:admin"]
audit_log = "{node.root}/audit.log"
[plugins.transport]
tls = "required"
secret_file = "{root}/cluster.secret"
[plugins.log_store]
{wal}
[[stores]]
name = "second"
class = "fast"
directory = "{node.root}/second"
{wal}
"""
ADDED_BY_UPGRADE = """[[validators]]
name = "traced"
plugin = "validator_header"
[plugins.topic_policy]
plugin = "policy_rules"
rules_file = "{root}/rules.toml"
"""


class LockedNode(Chronikd):
    """Has no plain listener: `address` is that of SASL_SSL."""

    def command(self):
        return [word for word in super().command() if word not in ("--listen", self.address)]


class LockedCluster(Cluster):
    """`source` is the open node that the link reads. `survivor` runs from its upgrade to the end."""

    BALANCER_MODE = "full"
    NODE_CLASS = LockedNode

    def __init__(self, release):
        super().__init__(3, SETTINGS, directory=tempfile.gettempdir())
        self.programs, self.survivor, self.restarting = release, self.nodes[1], None
        self.upgraded, self.password = threading.Event(), secrets.token_hex(16)
        self.authority, self.sink = Authority(self.root), DirectorySink(self.root)
        (self.root / "cluster.secret").touch(0o600)
        (self.root / "cluster.secret").write_text(secrets.token_hex(32))
        (self.root / "rules.toml").write_text('[[rules]]\nprefix = "soak."\npartitions = { max = 3 }\n')
        self.write_properties("admin", self.client("admin"))
        (self.root / "source").mkdir()
        self.source = Chronikd(config=f'[broker]\nshards = 1\nlog_retention_check_interval = "2s"\n{SMALL}',
                               data_dir=self.root / "source")
        for node in self.nodes.values():
            (node.root / "second").mkdir()
            node.program = release / "bin/chronikd"
            node.args[node.args.index("--check-plugins") + 1] = "off"  # the checks would count as the broker's memory
            node.args += ["--config", str(node.root / "node.toml")]
            self.configure(node)

    def configure(self, node, more=""):
        cert, key = self.authority.issue(f"node-{node.root.name}")
        own = NODE.format(node=node, cert=cert, key=key, root=self.root, wal=WAL)
        (node.root / "node.toml").write_text(own + self.sink.config + more)

    def client(self, user="app"):
        """Returns librdkafka's settings for a user."""
        return {"bootstrap.servers": self.addresses, "security.protocol": "SASL_SSL", "sasl.mechanism": "SCRAM-SHA-512",
                "ssl.ca.location": str(self.authority.cert), "sasl.username": user, "sasl.password": self.password}

    def write_properties(self, name, settings):
        path = self.root / f"{name}.properties"
        path.write_text("".join(f"{key}={value}\n" for key, value in settings.items()))
        return path

    def ctl(self, *arguments, login=True, text=""):
        """Runs the chronikctl of the cluster's release, which must succeed."""
        profile = ["--client-config", self.root / "admin.properties"] if login else []
        command = [self.programs / "bin/chronikctl", "--data-dir", self.survivor.data_dir, "--timeout", "120", *profile]
        result = subprocess.run([*command, *map(str, arguments)], input=text, env=self.survivor.env, capture_output=True,
                                text=True, timeout=deadline_for(180), check=False)
        assert result.returncode == 0, f"chronikctl {arguments}: {result.stdout}{result.stderr}"

    def create_topic(self, name, partitions, configs):
        options = [f"--topic-config={key}={value}" for key, value in configs.items()]
        self.ctl("topic", "create", name, "--partitions", partitions, *options)

    def found(self):
        self.source.start()
        self.start()
        self.await_formed()
        for user in "admin", "app":
            self.ctl("user", "create", user, "--password-stdin", login=False, text=self.password)
        self.ctl("acl", "create", "--allow-principal", "User:app", "--operation", "all", "--prefixed", "--topic", "soak.",
                 "--topic", "jobs", "--group", "soak.", "--group", "workers", "--transactional-id", "soak.", login=False)
        self.await_health()

    def await_no_reasons(self, node, path):
        end = time.monotonic() + deadline_for(90)
        while (answer := admin(node, "GET", path)[1]).get("reasons") != []:
            assert time.monotonic() < end, f"node {node.root.name}, {path}: {answer}"
            time.sleep(0.5)

    def await_health(self):
        for node in self.nodes.values():
            self.await_no_reasons(node, "/v1/cluster/health")

    def restart(self, node, kill=False):
        """Returns the seconds from the launch until the node is ready."""
        self.await_no_reasons(node, "/v1/broker/safe-to-stop")
        self.check_alive()
        self.restarting = node
        if kill:
            node.kill()
        else:
            assert node.terminate() == 0, f"node {node.root.name} stopped with {node.process.returncode}"
        seconds = node.start(60)
        self.restarting = None
        return seconds

    def versions(self):
        return {admin(node, "GET", "/v1/cluster/upgrade")[1]["cluster_version"] for node in self.nodes.values()}

    def upgrade(self, collector):
        [before] = self.versions()
        for node in self.nodes.values():
            node.program = None
            node.args += ["--plugin-dir", str(plugins_with(BUILD / "lib/chronik/examples/validator_header.so"))]
            self.configure(node, ADDED_BY_UPGRADE.format(root=self.root) + collector.config())
            self.restart(node)
            self.await_health()
            time.sleep(UPLOAD_SECONDS)  # each mix of releases serves and uploads
        self.programs = BUILD
        self.ctl("cluster", "upgrade", "finalize", login=False)
        wait_until(lambda: min(self.versions()) > before, 30, "the new cluster version")
        print(f"upgraded from cluster version {before} to {min(self.versions())}")

    def replicas(self):
        """Returns the survivor's replicas by topic and partition."""
        listed = admin(self.survivor, "GET", "/v1/partitions")[1]["partitions"]
        return {(each["topic"], each["partition"]): each["local"] for each in listed if "local" in each}

    def launched(self):
        return [node for node in (*self.nodes.values(), self.source) if node.process]

    def check_alive(self):
        for node in self.launched():
            process = node.process
            died = process.poll() is not None and node is not self.restarting and process is node.process
            assert not died, f"node {node.root.name} died with {process.returncode}"

    def close(self):
        for node in self.launched():
            node.prefix = ["false"]  # a restart that is under way in another thread must not leave a broker behind
            if node.process.poll() is None:
                node.kill()
