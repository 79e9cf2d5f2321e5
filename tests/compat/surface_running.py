# SPDX-License-Identifier: Apache-2.0
"""The surface that only running brokers show: admin routes, chronikctl's JSON, metrics, Kafka APIs and config names.

Fields and metrics that exist only after an event are provoked and waited for. Those that cannot be provoked are left out.
"""

import contextlib
import re
import socket

import wire_client
from aged_nodes import AGED
from chronik_process import free_ports, wait_until
from cluster_nodes import admin
from linked_nodes import LINKED
from releases import Broker, releases_since
from stored_content import EPOCH_MS
from stored_nodes import StoredNodes
from stretched_nodes import STRETCHED
from surface import json_items, json_values
from surface_aged import observe_aged
from surface_linked import observe_linked
from surface_offline import run
from surface_stretched import observe_stretched
from record_batches import Record, make_batch

# Items that depend on timing: health reasons while an election runs, and counters of stalls and plugin misbehavior. A support
# bundle consists of other responses and of the machine's files, so only its outline counts.
BY_CHANCE = re.compile(r"reasons\[\]\.kind = (?!dead_broker|offline|loses_majority)|^metric chronik_(plugin|shard)_|"
                       r"\.(stuck|previous|next_voters)\b|(warnings|obstacles)\[\]\.kind = (?!few_replicas|paused)|"
                       r"warnings\[\]\.node|\.elected\[|support-bundle \.[\w-]+\.|\.last_error|"
                       r"queue describe \.members\[|link update \.links\[\]\.")
USAGE_ERROR = 2

OTHER_PLUGINS = """
[plugins]
allow_volatile_log_store = true
[plugins.log_store]
plugin = "log_memory"
[plugins.transport]
plugin = "transport_thrift"
[plugins.discovery]
servers = "127.0.0.1:{dns}"
timeout = "10ms"
[cluster]
enabled = true
replication_factor = 1
min_insync_replicas = 1
[cluster.discovery]
mode = "dns"
dns_service = "_chronik._tcp.test"
[cluster.peers]
nodes = [{{ id = 1, addr = "127.0.0.1:{client}", rpc_addr = "127.0.0.1:{rpc}" }}]
"""


class Observer:
    def __init__(self, programs):
        self.programs, self.items = programs, set()

    def collect(self, name, attempt, awaited=()):
        """Repeats `attempt` until it returns items, and among them one that contains each text of `awaited`."""
        def complete():
            items = attempt()
            if items and all(any(text in item for item in items) for text in awaited):
                self.items.update(item for item in items if not BY_CHANCE.search(item))
                return True
            return False
        wait_until(complete, 60, f"{name} succeeds" + (f" and shows {', '.join(awaited)}" if awaited else ""))

    def route(self, nodes, method, template, *parameters, body=None, status=200, awaited=()):
        name = f"admin {method} {template} {status}"

        def attempt():
            answers = [admin(node, method, template.format(*parameters), body) for node in nodes]
            return [item for code, answer in answers if code == status for item in json_items(name, answer)]
        self.collect(name, attempt, awaited)

    def command(self, nodes, command, *arguments, status=0, awaited=(), stdin=""):
        name = f"json chronikctl {command}"

        def attempt():
            items = []
            for node in nodes:
                result = run(self.programs / "bin/chronikctl", "--data-dir", node.data_dir, "--format", "json", "--timeout", 120,
                             *command.split(), *arguments, stdin=stdin)
                assert result.returncode != USAGE_ERROR, f"chronikctl {command} {arguments}: {result.stderr}"
                if result.returncode == status:
                    items.append(f"exit code {status} of chronikctl {command}")
                    items += [item for value in json_values(result.stdout) for item in json_items(name, value)]
            return items
        self.collect(name, attempt, awaited)

    def metrics(self, nodes, awaited=()):
        self.collect("/metrics", lambda: [item for node in nodes for item in metric_items(node.http("/metrics")[1])], awaited)


def metric_items(text):
    types = dict(re.findall(r"(?m)^# TYPE (\S+) (\S+)$", text))
    yield from (f"metric {name}: {kind}" for name, kind in types.items())
    for sample, labels in re.findall(r"(?m)^(\w+)\{(.*)\} \S+$", text):
        name = sample if sample in types else sample.rpartition("_")[0]
        yield from (f"metric {name} label {label}" for label in re.findall(r'(\w+)="[^"]*"', labels) if label != "le")


def observe_kafka(observer, client):
    for key, low, high in client.call(wire_client.API_VERSIONS):
        observer.items.add(f"kafka api {key:02} versions: {low}..{high}")
    for kind, resource, name in (("topic", wire_client.TOPIC_RESOURCE, "plain"), ("broker", wire_client.BROKER_RESOURCE, "1")):
        observer.items.update(f"kafka {kind} config {key}" for key, _, _ in client.describe_configs(resource, name))


def observe_one_node(observer, archive):
    """Uses a recorded data directory: its logs have every kind of entry and record for chronikctl to print."""
    with StoredNodes(1, observer.programs) as stored:
        stored.unpack(archive)
        nodes = [stored.nodes[1]]
        observer.command(nodes, "log verify")
        observer.command(nodes, "log dump", "--group", 1)
        for topic in ("plain", "transactional", "append-time"):
            observer.command(nodes, "log dump", "--topic", topic, "--partition", 0, "--records")
        stored.start()
        observe_kafka(observer, stored.client)
        for path in ("/livez", "/readyz", "/metrics"):
            observer.collect(path, lambda path=path: [f"http GET {path}"] * (nodes[0].http(path)[0] == 200))
        observer.route(nodes, "GET", "/v1/version")
        observer.route(nodes, "GET", "/v1/plugins")
        observer.route(nodes, "GET", "/v1/partitions?topic={}", "unknown", status=404)
        observer.command(nodes, "log verify", status=12)
        observer.command(nodes, "plugin list")
        observer.command(nodes, "plugin inspect", observer.programs / "lib/chronik/plugins/log_wal.so")
        observer.command(nodes, "consume", "plain", "--partition", 0, "--count", 5)
        observer.command(nodes, "produce", "plain", "--acks", 1, stdin="line\n")
        observer.command(nodes, "topic create", "new")
        observer.command(nodes, "topic list")
        observer.command(nodes, "topic describe", "plain", awaited=[".leader: number"])
        observer.command(nodes, "topic describe", "unknown", status=4)
        observer.command(nodes, "topic config get", "plain", "--all")
        observer.command(nodes, "topic config set", "new", "retention.ms=1000")
        observer.command(nodes, "topic config delete", "new", "retention.ms")
        observer.command(nodes, "topic delete", "new")


def observe_healthy_cluster(observer, stored):
    nodes, first = list(stored.nodes.values()), [stored.nodes[1]]
    producer = stored.client.init_producer()
    stored.client.produce("spread", 0, make_batch([Record(EPOCH_MS, None, b"value", [])], producer, 0))
    observer.route(first, "POST", "/v1/partitions/{}/{}/transfer", "spread", 0, body={"to": 2, "timeout_ms": 2000})
    observer.command(first, "partitions transfer", "--topic", "spread", "--partition", 0, "--to", 1)
    of_cluster, of_partitions = [".leader: number", ".incarnation", ".voters[]"], [".leader: number", ".followers[].", ".isr[]"]
    observer.route(first, "GET", "/v1/cluster", awaited=of_cluster)
    observer.route(nodes, "GET", "/v1/partitions", awaited=of_partitions)
    observer.command(first, "cluster members", awaited=[".incarnation"])
    observer.command(nodes, "partitions list", awaited=of_partitions)
    observer.command(first, "cluster add", 4, "--addr", "127.0.0.4:1")  # only prints a config
    observer.route(first, "GET", "/v1/cluster/health", awaited=[".healthy"])
    observer.metrics(nodes, ["follower_lag_entries", "follower_lag_ms", "isr_size", "rpc_latency_ms"])


def observe_failing_cluster(observer, stored):
    first = [stored.nodes[1]]
    stored.nodes[3].kill()
    reasons = ["= dead_broker", "= offline", "reasons[].node", "reasons[].partition"]
    observer.route(first, "GET", "/v1/cluster/health", awaited=reasons)
    observer.command(first, "cluster health", status=10, awaited=reasons)
    observer.command(first, "cluster status", awaited=[*reasons, ".leader: number", ".incarnation"])
    observer.route(first, "GET", "/v1/broker/safe-to-stop", status=409, awaited=["= loses_majority"])
    observer.command(first, "cluster safe-to-stop", status=10, awaited=["= loses_majority"])
    # Node 3 cannot leave, as it holds the only replica of a partition. So there is a decommission to cancel.
    observer.route(first, "POST", "/v1/brokers/{}/decommission", 3)
    observer.command(first, "cluster decommission", 3)
    observer.route(first, "POST", "/v1/brokers/{}/recommission", 3)
    observer.command(first, "cluster recommission", 3)
    stored.nodes[2].kill()
    observer.route(first, "POST", "/v1/cluster/metadata/recover", body={"accept_loss": False}, status=400)
    observer.command(first, "cluster recover-metadata", "--accept-loss")
    observer.route(first, "POST", "/v1/partitions/{}/{}/recover", "spread", 0, body={"accept_loss": True})
    observer.command(first, "partitions recover", "--topic", "spread", "--partition", 1, "--accept-loss")


def observe_other_plugins(observer):
    """The metrics of the plugins that are not the default. The DNS server is a socket that never answers."""
    with contextlib.closing(socket.socket(type=socket.SOCK_DGRAM)) as dns:
        dns.bind(("127.0.0.1", 0))
        client, rpc = free_ports(2)
        node = Broker(observer.programs, config=OTHER_PLUGINS.format(dns=dns.getsockname()[1], client=client, rpc=rpc))
        node.port = client
        with contextlib.ExitStack() as stack:
            stack.push(node)
            node.start(120)
            observer.metrics([node])


def observe_running(programs, release):
    observer = Observer(programs)
    observe_one_node(observer, release / "one_node_stopped.tar.xz")
    if release in releases_since(2):
        observe_stretched(observer, release / STRETCHED)
    if release in releases_since(3):
        observe_linked(observer, release / LINKED["log_wal"])
    if release in releases_since(4):
        observe_aged(observer, release / AGED)
    with StoredNodes(3, programs) as stored:
        stored.stop_balancing()
        stored.start()
        stored.client.create_topic("spread", assignment=[[1, 2], [1, 2]])
        stored.client.create_topic("alone", assignment=[[3]])
        observe_healthy_cluster(observer, stored)
        observe_failing_cluster(observer, stored)
    observe_other_plugins(observer)
    return observer.items
