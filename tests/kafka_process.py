# SPDX-License-Identifier: Apache-2.0
"""Apache Kafka's own broker, one node or a cluster of them, as tests/peers/install_kafka_broker.sh puts it into build/peers:
what chronik is measured beside and compared with."""

import base64
import concurrent.futures
import contextlib
import pathlib
import shutil
import subprocess
import tempfile
import uuid

import confluent_kafka
import confluent_kafka.admin

from chronik_process import free_ports, wait_until

JARS = pathlib.Path(__file__).parents[1] / "build/peers/kafka-broker"
# As Apache Kafka's own start script has them.
JVM = ["java", "-Xmx1G", "-Xms1G", "-server", "-XX:+UseG1GC", "-XX:MaxGCPauseMillis=20",
       "-XX:InitiatingHeapOccupancyPercent=35", "-XX:+ExplicitGCInvokesConcurrent", "-Djava.awt.headless=true",
       "-cp", f"{JARS}/*"]


class Kafka:
    """Nodes 1 to `size`. `more`: further lines of their server.properties; `directory`: where their data is.
    `sasl`: each node also has a SASL_PLAINTEXT listener, at its address in `sasl_clients`.
    `jvm`: the command that starts Java."""

    def __init__(self, size=1, more=(), directory=None, sasl=False, jvm=JVM):
        self.jvm = jvm
        self.root = pathlib.Path(tempfile.mkdtemp(prefix="kafka-", dir=directory))
        self.running = {}
        ports = free_ports(2 * size)
        self.clients = {i: f"127.0.0.1:{ports.pop()}" for i in range(1, size + 1)}
        controllers = {i: f"127.0.0.1:{ports.pop()}" for i in self.clients}
        self.sasl_clients = {i: f"127.0.0.1:{free_ports(1)[0]}" for i in self.clients if sasl}
        self.addresses = ",".join(self.clients.values())
        # Not at random by its first character: one that begins with a dash is an option to Kafka's tool.
        cluster = "k" + base64.urlsafe_b64encode(uuid.uuid4().bytes).decode()[1:].rstrip("=")
        for i in self.clients:
            (self.root / str(i)).mkdir()
            listeners = f"PLAINTEXT://{self.clients[i]}" + (f",SASL_PLAINTEXT://{self.sasl_clients[i]}" if sasl else "")
            self.config(i).write_text("\n".join([
                "process.roles=broker,controller", f"node.id={i}", "controller.listener.names=CONTROLLER",
                f"listeners={listeners},CONTROLLER://{controllers[i]}", f"advertised.listeners={listeners}",
                "listener.security.protocol.map=PLAINTEXT:PLAINTEXT,SASL_PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT",
                "controller.quorum.voters=" + ",".join(f"{n}@{a}" for n, a in controllers.items()),
                f"log.dirs={self.root / str(i) / 'data'}", f"offsets.topic.replication.factor={size}",
                f"share.coordinator.state.topic.replication.factor={size}",
                f"share.coordinator.state.topic.min.isr={size // 2 + 1}",
                f"transaction.state.log.replication.factor={size}", f"transaction.state.log.min.isr={size // 2 + 1}",
                *([f"min.insync.replicas={size // 2 + 1}"] if size > 1 else []), *more, ""]))
            # Without KIP-966: it sets min.insync.replicas for all brokers, and chronik elects nobody who lacks a record.
            subprocess.run([*jvm, "kafka.tools.StorageTool", "format", "-t", cluster, "-c", str(self.config(i)),
                            "--feature", "eligible.leader.replicas.version=0"], check=True,
                           stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)

    def config(self, number):
        return self.root / str(number) / "server.properties"

    def processes(self):
        return self.running

    def start(self):
        for i in self.clients:
            self.launch(i)
        with concurrent.futures.ThreadPoolExecutor() as pool:
            list(pool.map(self.await_serving, self.clients))

    def await_serving(self, number):
        admin = confluent_kafka.admin.AdminClient(
            {"bootstrap.servers": self.clients[number], "log_level": 0, "reconnect.backoff.max.ms": 200})

        def serves():
            with contextlib.suppress(confluent_kafka.KafkaException):
                return len(admin.list_topics(timeout=2).brokers) == len(self.clients)
        wait_until(serves, 120, f"Apache Kafka's node {number} serves")

    def launch(self, number):
        with open(self.root / str(number) / "log", "ab") as log:
            self.running[number] = subprocess.Popen([*self.jvm, "kafka.Kafka", str(self.config(number))], stdout=log,
                                                    stderr=log, stdin=subprocess.DEVNULL, start_new_session=True)

    def kill(self, number):
        self.running[number].kill()
        self.running[number].wait()

    def terminate(self, number):
        self.running[number].terminate()
        self.running[number].wait(120)

    def close(self):
        for process in self.running.values():
            process.kill()
            process.wait()
        shutil.rmtree(self.root, ignore_errors=True)

    def __enter__(self):
        self.start()
        return self

    def __exit__(self, *_):
        self.close()
