# SPDX-License-Identifier: Apache-2.0
"""Goal: the code that shares memory between threads runs in one short test, which `.ci/run sanitize` has sanitizers watch.

Method: a stretched cluster with TLS between its nodes, SASL over TLS, ACLs and an archive takes large batches, serves them
cold, goes quiet, loses a leader and then a datacenter. It needs only chronikd and its plugins.
"""

import contextlib
import random
import resource
import time
import unittest

from archive_test import create, new_producer, replicas

from archive_sinks import DirectorySink
from broker_metrics import total
from chronik_process import LOG_STORE, deadline_for, free_ports, wait_until
from cluster_nodes import Cluster, ClusterTest, Writer, admin, await_healthy, default_directory, read_all
from secure_nodes import ALL, GROUP, TOPIC, Authority, allow, authenticate, connect, set_password

DATACENTERS = {1: "east", 2: "east", 3: "west", 4: "west"}
LARGE = [random.Random(seed).randbytes(400_000) for seed in range(24)]
IDLE_PARTITIONS = 40
QUIET_AFTER_SECONDS = 7  # more than two election timeouts
SETTINGS = """
[cluster.datacenters]
primary = "east"
replication_mode = "async"
max_round_trip = "300ms"
[groups]
offsets_topic_partitions = 2
[archive]
max_delay = "500ms"
delete_delay = "1s"
[balancer]
delay = "500ms"
[security]
authorization = true
super_users = ["User:ANONYMOUS"]
"""


class FullCluster(Cluster):
    def __init__(self, sink):
        self.authority, self.secured = Authority(sink.root), {}
        super().__init__(len(DATACENTERS), SETTINGS + sink.config)

    def peer(self, number, client, rpc):
        return f'{{ id = {number}, addr = "{client}", rpc_addr = "{rpc}", datacenter = "{DATACENTERS[number]}" }}'

    def make_node(self, number, client, config):
        node = super().make_node(number, client, config)
        self.secured[number] = f"127.0.0.1:{free_ports(1)[0]}"
        files = 'tls_cert_file = "{}"\ntls_key_file = "{}"\n'.format(*self.authority.issue(f"node-{number}"))
        own = node.root / "own.toml"
        own.write_text(f'[broker]\nshards = 2\n[[broker.listeners]]\nname = "SASL_SSL"\nlisten = "{self.secured[number]}"\n'
                       f'{files}[plugins.transport]\ntls = "required"\ntls_ca_file = "{self.authority.cert}"\n{files}')
        node.args += ["--config", str(own)]
        return node

    def await_formed(self):
        for node in self.nodes.values():
            node.await_event(lambda node=node: admin(node, "GET", "/v1/datacenters")[1]["state"] == "steady", 60, "stretched")
        await_healthy(self.nodes.values())


class AllFeatures(ClusterTest):
    def add_user(self, cluster):
        def may_log_in(address):
            with contextlib.closing(connect(address, cluster.authority)) as connection:
                return authenticate(connection, "PLAIN", b"\0alice\0secret")["error_code"] == 0

        with contextlib.closing(connect(cluster.nodes[1].address)) as connection:
            for resource_type in (TOPIC, GROUP):
                allow(connection, "User:alice", ALL, resource_type, "*")
            set_password(connection, "alice", "secret")
        wait_until(lambda: all(map(may_log_in, cluster.secured.values())), 30, "every node knows the user")
        self.addresses = ",".join(cluster.secured.values())
        self.login = {"security.protocol": "sasl_ssl", "ssl.ca.location": str(cluster.authority.cert),
                      "sasl.mechanism": "SCRAM-SHA-256", "sasl.username": "alice", "sasl.password": "secret"}

    def write_large_batches(self, cluster):
        create(cluster.addresses, "large")
        create(cluster.addresses, "tiered", config={"remote.storage.enable": "true", "local.retention.bytes": 0})
        producer = new_producer(self.addresses, self.login)
        for value in LARGE:
            for topic in ("large", "tiered"):
                producer.produce(topic, value, partition=0)
        self.assertEqual(producer.flush(deadline_for(60)), 0)
        if not LOG_STORE:
            self.assertGreater(total(cluster.nodes.values(), "chronik_log_wal_bulk_bytes_total"), 0)
        for node in cluster.nodes.values():
            node.await_event(lambda node=node: all(row["local_start_offset"] == len(LARGE) for row in replicas(node, "tiered")),
                             60, "the tiered records have left the disk")

    def check_large_batches(self, addresses, login=()):
        for topic in ("large", "tiered"):
            self.assertTrue(read_all(addresses, topic, more=login) == LARGE, topic)

    def read_cold(self, cluster):
        self.stop(cluster.nodes.values())
        cluster.start()
        cluster.await_formed()
        self.check_large_batches(cluster.addresses)
        self.check_large_batches(self.addresses, self.login)
        if not LOG_STORE and not 0 <= resource.getrlimit(resource.RLIMIT_MEMLOCK)[0] < 4 << 20:
            self.assertGreater(total(cluster.nodes.values(), "chronik_fetch_sendfile_bytes_total"), 0)

    def lose_the_leader_of_quiet_groups(self, cluster):
        """Returns the records that were written meanwhile."""
        create(cluster.addresses, "idle", IDLE_PARTITIONS)
        cluster.await_formed()
        time.sleep(QUIET_AFTER_SECONDS)
        writer = Writer(self.addresses, "idle", more=self.login)
        wait_until(lambda: len(writer.acked) > 20, 60, "a quiet group wakes up")
        leader = cluster.nodes[wait_until(lambda: self.settled(cluster.leaders("idle", 3)), 60, "there are leaders")[0]]
        self.kill([leader])
        before = len(writer.acked)
        wait_until(lambda: len(writer.acked) > before + 100, 60, "another node leads")
        leader.start(60)
        self.check_written(cluster.addresses, [writer])
        cluster.await_formed()
        return writer.acked

    def lose_the_primary(self, cluster, acked):
        west = [cluster.nodes[3], cluster.nodes[4]]
        wait_until(lambda: all(row["high_watermark"] == len(acked) for node in west for row in replicas(node, "idle")
                               if row["partition"] == 0), 60, "the other datacenter has every record")
        self.kill([cluster.nodes[1], cluster.nodes[2]])
        west[0].await_event(lambda: admin(west[0], "POST", "/v1/datacenters/failover", {"accept_loss": True})[0] == 200, 120,
                            "the failover is done")
        self.check_large_batches(cluster.secured[3], self.login)
        self.assertEqual(read_all(west[0].address, "idle"), acked)
        self.stop(west)

    def kill(self, nodes):
        for node in nodes:
            self.assertIsNone(node.process.poll(), node.log)
            node.kill()

    def stop(self, nodes):
        """A clean exit is where leaks are reported."""
        for node in nodes:
            self.assertEqual(node.terminate(), 0, node.log)

    def test_together(self):
        with DirectorySink(default_directory()) as sink, FullCluster(sink) as cluster:
            self.add_user(cluster)
            self.write_large_batches(cluster)
            self.read_cold(cluster)
            acked = self.lose_the_leader_of_quiet_groups(cluster)
            self.lose_the_primary(cluster, acked)


if __name__ == "__main__":
    unittest.main(verbosity=2)
