# SPDX-License-Identifier: Apache-2.0
"""Apache Kafka and chronik with the same settings: their defaults, but for shorter periods of background work.

A single node also has a SASL listener and authorization. The clients of the plain listener are super users.
Tiered brokers share a directory as their tier.
"""

import contextlib
import pathlib
import tempfile

from control import Control

from chronik_process import Chronikd, free_ports
from cluster_nodes import SteadyCluster, await_healthy, ctl, default_directory
from kafka_process import JARS, Kafka

COORDINATOR_PARTITIONS = 6
RACKS = {1: "a", 2: "a", 3: "b"}  # of three nodes
# The stories are short, so the optimizing compiler would cost more than it saves.
JAVA = ["java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Xmx600m",
        f"-Dlog4j2.configurationFile={pathlib.Path(__file__).with_name('log4j2.properties')}"]

CHRONIK = f"""
[broker]
log_retention_check_interval = "500ms"
log_cleaner_backoff = "500ms"
[groups]
initial_rebalance_delay = "0s"
offsets_topic_partitions = {COORDINATOR_PARTITIONS}
[transactions]
state_topic_partitions = {COORDINATOR_PARTITIONS}
"""
CHRONIK_SECURITY = """
[[broker.listeners]]
name = "SASL_PLAINTEXT"
listen = "{}"
[security]
authorization = true
super_users = ["User:ANONYMOUS"]
"""
CHRONIK_TIER = """
[plugins.snapshot_sink]
plugin = "snapshot_local"
directory = "{}"
[archive]
max_delay = "200ms"
"""
KAFKA = (
    "log.retention.check.interval.ms=500",
    "log.initial.task.delay.ms=0",
    "log.cleaner.backoff.ms=500",
    "log.cleaner.dedupe.buffer.size=2097152",
    "log.segment.delete.delay.ms=1000",
    "leader.imbalance.check.interval.seconds=2",
    "group.initial.rebalance.delay.ms=0",
    "group.consumer.min.heartbeat.interval.ms=500",
    "group.consumer.min.session.timeout.ms=10000",
    "group.share.min.heartbeat.interval.ms=500",
    "group.streams.min.heartbeat.interval.ms=500",
    "group.streams.min.session.timeout.ms=10000",
    f"offsets.topic.num.partitions={COORDINATOR_PARTITIONS}",
    f"transaction.state.log.num.partitions={COORDINATOR_PARTITIONS}",
    "share.coordinator.state.topic.num.partitions=1",
    # A busy machine must cause no failover.
    "broker.session.timeout.ms=30000",
    "controller.quorum.fetch.timeout.ms=10000",
)
KAFKA_SECURITY = (
    "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    "super.users=User:ANONYMOUS",
    "sasl.enabled.mechanisms=PLAIN,SCRAM-SHA-256,SCRAM-SHA-512",
    "listener.name.sasl_plaintext.plain.sasl.jaas.config="
    'org.apache.kafka.common.security.plain.PlainLoginModule required user_guest="secret";',
    *(f"listener.name.sasl_plaintext.scram-sha-{bits}.sasl.jaas.config="
      "org.apache.kafka.common.security.scram.ScramLoginModule required;" for bits in (256, 512)),
)
KAFKA_TIER = (
    "remote.log.storage.system.enable=true",
    "remote.log.storage.manager.class.name=org.apache.kafka.server.log.remote.storage.LocalTieredStorage",
    "remote.log.metadata.manager.listener.name=PLAINTEXT",
    "remote.log.manager.task.interval.ms=300",
    "rsm.config.dir={tier}",
    "rlmm.config.remote.log.metadata.topic.num.partitions=1",
    "rlmm.config.remote.log.metadata.topic.replication.factor={size}",
    "rlmm.config.remote.log.metadata.topic.min.isr=1",
)


class Brokers(contextlib.ExitStack):
    """A subclass has `start`, and for one node `stop`, `kill` and `launch`. It sets `addresses`, by node id."""

    secure_address = None

    def __init__(self, size, tiered=False):
        super().__init__()
        self.size, self.tiered = size, tiered

    def directory(self, prefix):
        return self.enter_context(tempfile.TemporaryDirectory(prefix=prefix, dir=default_directory()))

    def __enter__(self):
        with contextlib.ExitStack() as on_failure:
            on_failure.push(self)
            self.start()
            self.await_ready()
            on_failure.pop_all()
        return self

    def await_ready(self):
        with contextlib.closing(Control(self.addresses)) as control:
            control.await_coordinators(COORDINATOR_PARTITIONS)
            for topic in control.ask(1, "Metadata", 12, topics=None)["topics"]:
                control.await_in_sync(topic["name"])

    def rolling_restart(self):
        for node in self.addresses:
            self.stop(node)
            self.bring_back(node)

    def bring_back(self, node):
        self.launch(node)
        self.await_ready()

    def hold_placement(self):
        """Keeps the replicas where the following stories put them."""


class KafkaBrokers(Brokers):
    def start(self):
        secure = self.size == 1
        settings = (*KAFKA, f"default.replication.factor={self.size}", *(KAFKA_SECURITY if secure else ()))
        if self.tiered:
            tier = self.directory("tier-")
            settings += tuple(line.format(tier=tier, size=self.size) for line in KAFKA_TIER)
        self.kafka = Kafka(self.size, settings, default_directory(), secure, [*JAVA, "-cp", f"{JARS}/*"])
        self.callback(self.kafka.close)
        for node, rack in RACKS.items() if self.size > 1 else ():
            self.kafka.config(node).write_text(f"{self.kafka.config(node).read_text()}broker.rack={rack}\n")
        self.kafka.start()
        self.addresses, self.secure_address = self.kafka.clients, self.kafka.sasl_clients.get(1)

    def stop(self, node):
        self.kafka.terminate(node)

    def kill(self, node):
        self.kafka.kill(node)

    def launch(self, node):
        self.kafka.launch(node)
        self.kafka.await_serving(node)


class BalancedCluster(SteadyCluster):
    BALANCER_MODE = "full"

    def peer(self, number, client, rpc):
        return f'{{ id = {number}, addr = "{client}", rpc_addr = "{rpc}", rack = "{RACKS[number]}" }}'


class ChronikBrokers(Brokers):
    def start(self):
        config = CHRONIK + (CHRONIK_TIER.format(self.directory("tier-")) if self.tiered else "")
        if self.size == 1:
            self.secure_address = f"127.0.0.1:{free_ports(1)[0]}"
            config += CHRONIK_SECURITY.format(self.secure_address)
            self.nodes = {1: self.enter_context(Chronikd(config=config, data_dir=self.directory("chronik-")))}
        else:
            config = "raise_two_replicas = false\n" + config  # the stories compare placements
            self.nodes = self.enter_context(BalancedCluster(self.size, config + '[balancer]\ndelay = "2s"\n')).nodes
        self.addresses = {number: node.address for number, node in self.nodes.items()}
        self.callback(self.check_running)

    def check_running(self):
        """A failure here makes the nodes print their logs."""
        ended = [number for number, node in self.nodes.items() if node.process.poll() is not None]
        assert not ended, f"nodes {ended} have exited"

    def stop(self, node):
        status = self.nodes[node].terminate()
        assert status == 0, f"node {node} has exited with {status}"

    def kill(self, node):
        self.nodes[node].kill()

    def launch(self, node):
        self.nodes[node].start()
        await_healthy(self.nodes.values())

    def hold_placement(self):
        if self.size > 1:
            ctl(self.nodes[1], "balance", "pause").check_returncode()
