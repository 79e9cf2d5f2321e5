# SPDX-License-Identifier: Apache-2.0
"""A cluster of real brokers on loopback, and clients that write to it and read everything back.

CHRONIK_TEST_TRANSPORT: the plugin that carries the messages between the nodes.
"""

import concurrent.futures
import contextlib
import http.client
import json
import os
import pathlib
import shutil
import socket
import struct
import subprocess
import tempfile
import threading
import time
import unittest

import confluent_kafka
import confluent_kafka.admin

from chronik_process import BUILD, LONG, Chronikd, deadline_for, free_ports, wait_until
from differential.wire import frame_request
from timing import BENCHMARK

TRANSPORT = os.environ.get("CHRONIK_TEST_TRANSPORT", "transport_tcp")
STEADY_ELECTION_TIMEOUT_MS = 5000


def default_directory():
    """Where a cluster's data goes: into memory if there is room, as its nodes would otherwise wait for each other's syncs and
    for those of all other tests. Long runs and the benchmark use the disk."""
    memory = pathlib.Path("/dev/shm")
    fits = os.access(memory, os.W_OK) and shutil.disk_usage(memory).free > 4 << 30
    return memory if fits and not LONG and not BENCHMARK else None


class Cluster:
    """Nodes 1 to `size`, which share one configuration file. `directory`: where their data is.

    The balancer is off unless a subclass says otherwise, because most tests rely on where leaders and replicas are.
    """

    BALANCER_MODE = "off"
    NODE_CLASS = Chronikd

    def __init__(self, size=3, more="", racks=False, directory=None):
        self.root = pathlib.Path(tempfile.mkdtemp(prefix="chronik-cluster-", dir=directory or default_directory()))
        self.more, self.racks, self.peers, self.nodes = more, racks, [], {}
        addresses = self.free_addresses(range(1, size + 1))
        for number, (client, rpc) in addresses.items():
            self.peers.append(self.peer(number, client, rpc))
        self.config = self.write_config("cluster.toml")
        for number, (client, _) in addresses.items():
            self.nodes[number] = self.make_node(number, client, self.config)

    def free_addresses(self, numbers):
        """By node: where clients and where the other nodes are to reach it."""
        ports = free_ports(2 * len(numbers))
        return {number: (f"127.0.0.1:{ports.pop()}", f"127.0.0.1:{ports.pop()}") for number in numbers}

    def peer(self, number, client, rpc):
        rack = f', rack = "r{number}"' if self.racks else ""
        return f'{{ id = {number}, addr = "{client}", rpc_addr = "{rpc}"{rack} }}'

    def write_config(self, name):
        config = self.root / name
        config.write_text("[cluster]\nenabled = true\n" + self.more +
                          "[cluster.peers]\nnodes = [\n  " + ",\n  ".join(self.peers) + "\n]\n" +
                          f'[plugins.transport]\nplugin = "{TRANSPORT}"\n')
        return config

    def make_node(self, number, client, config):
        (self.root / str(number)).mkdir()
        node = self.NODE_CLASS(args=["--cluster-config", str(config), "--node-id", str(number)], data_dir=self.root / str(number))
        node.env["CHRONIK_BALANCER_MODE"] = self.BALANCER_MODE
        node.env["CHRONIK_BALANCER_DISK_HIGH_PERCENT"] = "100"  # the machine's disk may be full of other things
        node.host, port = client.split(":")
        node.port = int(port)
        return node

    def add_node(self):
        """One more, not started yet, that knows the others; they are not told of it."""
        number = len(self.nodes) + 1
        client, rpc = self.free_addresses([number])[number]
        self.peers.append(self.peer(number, client, rpc))
        self.nodes[number] = self.make_node(number, client, self.write_config(f"cluster-{number}.toml"))
        return number

    @property
    def addresses(self):
        return ",".join(node.address for node in self.nodes.values())

    def start(self, order=None):
        order = order or list(self.nodes)
        with concurrent.futures.ThreadPoolExecutor(len(order)) as pool:
            for started in [pool.submit(self.nodes[i].start, 30) for i in order]:
                started.result()

    def create(self, topic, partitions=1, through=None, replicas=-1):
        admin = confluent_kafka.admin.AdminClient(
            {"bootstrap.servers": self.nodes[through].address if through else self.addresses, "log_level": 0})
        new = confluent_kafka.admin.NewTopic(topic, partitions, replicas)
        admin.create_topics([new], operation_timeout=deadline_for(20))[topic].result(deadline_for(30))

    def partitions(self, topic, through):
        """By number: what one node's metadata says of them (leader, replicas, isrs)."""
        admin = confluent_kafka.admin.AdminClient({"bootstrap.servers": self.nodes[through].address, "log_level": 0})
        return admin.list_topics(topic, timeout=deadline_for(10)).topics[topic].partitions

    def leaders(self, topic, through):
        """By partition, as one node tells it; -1 where there is none."""
        found = self.partitions(topic, through)
        return {p: found[p].leader for p in sorted(found)}

    def await_formed(self):
        """Waits until every node is connected to all others, and a majority of the metadata group outlives any one of them.
        A founder that starts late serves before it votes."""
        def formed(node):
            told = admin(node, "GET", "/v1/cluster")[1]
            alive = {member["id"] for member in told["members"] if member["registered"] and member["alive"]}
            reasons = admin(node, "GET", "/v1/broker/safe-to-stop")[1]["reasons"]
            safe = len(self.nodes) < 3 or all(reason["kind"] != "metadata_loses_majority" for reason in reasons)
            return alive == set(self.nodes) and "next_voters" not in told["metadata"] and safe
        for number, node in self.nodes.items():
            node.await_event(lambda node=node: formed(node), 30, f"node {number} sees the whole cluster")

    def __enter__(self):
        with contextlib.ExitStack() as on_failure:
            on_failure.push(self)
            self.start()
            self.await_formed()
            on_failure.pop_all()
        return self

    def __exit__(self, exc_type, exc, trace):
        for i, node in self.nodes.items():
            if exc_type is not None:
                print(f"--- node {i}, last lines of its log\n" + "\n".join(node.log.splitlines()[-25:]))
            if node.process is not None and node.process.poll() is None:
                node.kill()
        shutil.rmtree(self.root, ignore_errors=True)


class SteadyCluster(Cluster):
    """A cluster for tests that rely on who leads. Its election timeout is so long that a busy machine causes no election;
    a killed node is still noticed at once, by its closed connections. The benchmark keeps the default timeout."""

    def make_node(self, number, client, config):
        node = super().make_node(number, client, config)
        if not BENCHMARK:
            node.env["CHRONIK_RAFT_ELECTION_TIMEOUT_MS"] = str(STEADY_ELECTION_TIMEOUT_MS)
        return node


class UnixConnection(http.client.HTTPConnection):
    def __init__(self, path):
        super().__init__("localhost", timeout=deadline_for(30))
        self.path = path

    def connect(self):
        self.sock = socket.socket(socket.AF_UNIX)
        self.sock.connect(str(self.path))


def admin(node, method, path, body=None):
    """What the admin endpoint of a node answers: status, JSON."""
    connection = UnixConnection(node.root / "data" / "admin.sock")
    try:
        connection.request(method, path, json.dumps(body) if body else None)
        answer = connection.getresponse()
        return answer.status, json.loads(answer.read())
    finally:
        connection.close()


def ctl(node, *arguments):
    """Runs chronikctl for a node, and returns the completed process."""
    command = [BUILD / "bin/chronikctl", "--data-dir", node.data_dir, "--timeout", "60", *map(str, arguments)]
    return subprocess.run(command, env=node.env, capture_output=True, text=True, timeout=deadline_for(120), check=False)


def await_healthy(nodes):
    for node in nodes:
        node.await_event(lambda node=node: admin(node, "GET", "/v1/cluster/health")[1]["healthy"], 60, "the cluster is healthy")


def request(node, key, version, body):
    """Sends one Kafka request and returns the response. In a flexible version, `body` begins with the header's tagged fields."""
    with socket.create_connection((node.host, node.port), deadline_for(30)) as connection, connection.makefile("rb") as reader:
        connection.sendall(frame_request(key, version, body, 1))
        return reader.read(*struct.unpack(">i", reader.read(4)))


class ClusterTest(unittest.TestCase):
    """What tests of clusters check and wait for."""

    def check_exactly(self, acked, seen):
        self.assertEqual(len(seen), len(set(seen)), "a message is there twice")
        self.assertEqual(set(acked) - set(seen), set(), "an acked message is lost")

    def check_written(self, addresses, writers):
        """Stops the writers: none has had a failure, and each partition holds exactly what was acknowledged."""
        for writer in writers:
            writer.stop()
        for writer in writers:
            self.assertEqual(writer.failed, [])
            self.assertEqual(read_all(addresses, writer.topic, writer.partition), writer.acked)

    def run_ctl(self, node, *arguments):
        """The output of a command that must succeed."""
        result = ctl(node, *arguments)
        self.assertEqual(result.returncode, 0, f"{arguments}: {result.stdout}{result.stderr}")
        return result.stdout

    def accept_loss(self, node, *arguments, announced):
        """Runs a command with --accept-loss, which must succeed and announce a loss that matches the pattern."""
        result = ctl(node, *arguments, "--accept-loss")
        self.assertEqual(result.returncode, 0, f"{arguments}: {result.stdout}{result.stderr}")
        self.assertRegex(result.stderr, f"accepting this loss: .*{announced}")
        self.assertNotIn("accepting this loss", result.stdout)

    @staticmethod
    def await_warning(node, text):
        """Waits until `cluster health` succeeds and prints the text. A replica may lag for a moment in a healthy cluster."""
        def warns():
            result = ctl(node, "cluster", "health")
            return result.returncode == 0 and text in result.stdout
        node.await_event(warns, 60, f"the cluster is healthy, with the warning '{text}'")

    @staticmethod
    def await_in_sync(cluster, topic, through, nodes):
        return wait_until(lambda: all(sorted(p.isrs) == nodes for p in cluster.partitions(topic, through).values()), 60,
                          f"nodes {nodes} are in sync")

    @staticmethod
    def settled(leaders):
        return leaders if -1 not in leaders.values() else None


class Writer:
    """An idempotent producer that writes numbered messages to one partition until it is stopped."""

    def __init__(self, addresses, topic, partition=0, size=0, more=()):
        self.producer = confluent_kafka.Producer({
            "bootstrap.servers": addresses, "acks": "all", "enable.idempotence": True, "linger.ms": 0,
            "message.timeout.ms": 180000, "retry.backoff.ms": 20, "topic.metadata.refresh.fast.interval.ms": 20,
            # Its default is up to 10 s after some failures within 10 s: nodes that die again and again are known to it as bad.
            "reconnect.backoff.ms": 20, "reconnect.backoff.max.ms": 100,
            # A first connection to a new leader may wait for a timer of librdkafka's (2.0.2) for a whole second.
            "enable.sparse.connections": False, "log_level": 0, **dict(more)})
        self.topic, self.partition, self.size = topic, partition, size
        self.acked, self.times, self.failed = [], [], []
        self.stopping = False
        self.thread = threading.Thread(target=self.run, daemon=True)  # a test that fails does not stop it
        self.thread.start()

    def delivered(self, error, message):
        if error:
            self.failed.append(str(error))
        else:
            self.acked.append(message.value())
            self.times.append(time.monotonic())

    def run(self):
        number = 0
        while not self.stopping:
            value = b"%d" % number
            self.producer.produce(self.topic, value.ljust(self.size), partition=self.partition, on_delivery=self.delivered)
            number += 1
            self.producer.poll(0.002)
        self.producer.flush(180)

    def stop(self):
        self.stopping = True
        self.thread.join()

    def longest_gap(self, since):
        times = [since] + [t for t in self.times if t > since]
        return max(b - a for a, b in zip(times, times[1:]))


def read_records(addresses, topic, partition=0, more=()):
    """All of a partition: offset, timestamp, value."""
    consumer = confluent_kafka.Consumer({"bootstrap.servers": addresses, "group.id": "unused", "enable.auto.commit": False,
                                         "enable.auto.offset.store": False, "enable.partition.eof": True, "log_level": 0,
                                         **dict(more)})
    consumer.assign([confluent_kafka.TopicPartition(topic, partition, confluent_kafka.OFFSET_BEGINNING)])
    records = []
    while True:
        message = consumer.poll(deadline_for(30))
        if message is None:
            raise AssertionError("silence")
        if message.error():
            if message.error().code() == confluent_kafka.KafkaError._PARTITION_EOF:
                consumer.close()
                return records
            continue
        records.append((message.offset(), message.timestamp(), message.value()))


def read_all(addresses, topic, partition=0, more=()):
    return [value for _, _, value in read_records(addresses, topic, partition, more)]
