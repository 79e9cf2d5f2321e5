#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Runs three brokers on a log store plugin, on loopback, and kills one or all of them again and again under load. Then each
replica must hold every acknowledged record, once and in order. Needs the broker and chronikctl beside this program.

Exit code: 0 if that holds, 1 if not, 2 for a wrong command line.
"""

import argparse
import concurrent.futures
import contextlib
import itertools
import json
import os
import pathlib
import random
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import threading
import time
from collections.abc import Callable

PREFIX = pathlib.Path(__file__).resolve().parents[1]
ENVIRONMENT = {key: value for key, value in os.environ.items() if not key.startswith("CHRONIK_")}
NODES = (1, 2, 3)
PATIENCE_SECONDS = 120
KEYS = 200
PADDING = "x" * 500
COMPACTED = ("cleanup.policy=compact", "segment.ms=100", "min.cleanable.dirty.ratio=0.01")


class CheckError(Exception):
    pass


def free_addresses(count: int) -> list[str]:
    """Below the ephemeral ports, which a client could take while a broker is down."""
    found = []
    for port in random.sample(range(2000, 9000), 1000):
        with contextlib.suppress(OSError), socket.create_server(("127.0.0.1", port)):
            found.append(f"127.0.0.1:{port}")
        if len(found) == count:
            return found
    raise CheckError("there are no free ports")


class Cluster:
    def __init__(self, root: pathlib.Path, plugin: pathlib.Path, options: list[str]) -> None:
        self.root = root
        self.processes: dict[int, subprocess.Popen[bytes]] = {}
        (root / "plugins").mkdir(0o700)
        for path in (*(PREFIX / "lib/chronik/plugins").glob("*.so"), plugin):
            pathlib.Path(shutil.copyfile(path, root / "plugins" / path.name)).chmod(0o700)
        addresses = free_addresses(2 * len(NODES))
        self.bootstrap = ",".join(addresses[:len(NODES)])
        peers = [{"id": node, "addr": addresses[node - 1], "rpc_addr": addresses[-node]} for node in NODES]
        (root / "chronik.json").write_text(json.dumps({
            "broker": {"plugin_dir": str(root / "plugins"), "log_cleaner_backoff": "200ms", "http_listen": "127.0.0.1:0"},
            "cluster": {"enabled": True, "peers": {"nodes": peers}},
            "balancer": {"mode": "off", "disk_high_percent": 100},
            "plugins": {"checks": "full", "log_store": {"plugin": plugin.stem}}}))
        pairs = (option.split("=", 1) for option in options)
        self.environment = ENVIRONMENT | {f"CHRONIK_PLUGINS_LOG_STORE_{key.upper()}": value for key, value in pairs}

    def start(self, nodes: tuple[int, ...]) -> None:
        for node in nodes:
            with (self.root / f"{node}.log").open("ab") as log:
                self.processes[node] = subprocess.Popen(
                    [PREFIX / "bin/chronikd", "--config", self.root / "chronik.json", "--node-id", str(node), "--data-dir",
                     self.root / str(node)], stdout=log, stderr=log, env=self.environment)
        for node in NODES:
            self.insist(node, "cluster", "health")

    def kill(self, nodes: tuple[int, ...]) -> None:
        for node in nodes:
            self.processes[node].kill()
        for node in nodes:
            self.processes.pop(node).wait()

    def ctl(self, node: int, *words: str, text: str = "") -> subprocess.CompletedProcess[str]:
        """Node 0 stands for the whole cluster."""
        where = ["--data-dir", str(self.root / str(node))] if node else ["--bootstrap", self.bootstrap]
        return subprocess.run([PREFIX / "bin/chronikctl", *where, *words], input=text, capture_output=True, text=True,
                              env=ENVIRONMENT, timeout=PATIENCE_SECONDS, check=False)

    def wait_until(self, condition: Callable[[], bool], why_not: Callable[[], str]) -> None:
        deadline = time.monotonic() + PATIENCE_SECONDS
        while not condition():
            for node, process in self.processes.items():
                if process.poll() is not None:
                    log = (self.root / f"{node}.log").read_text(errors="replace")
                    raise CheckError(f"node {node} ended with {process.returncode}:\n{log[-2000:]}")
            if time.monotonic() > deadline:
                raise CheckError(why_not())
            time.sleep(0.1)

    def insist(self, node: int, *words: str) -> str:
        """Repeats a command until it succeeds, and returns its output."""
        runs = []

        def succeeds() -> bool:
            runs.append(self.ctl(node, *words))
            return runs[-1].returncode == 0
        self.wait_until(succeeds, lambda: f"chronikctl {' '.join(words)}: {runs[-1].stdout[-2000:]}{runs[-1].stderr}")
        return runs[-1].stdout


def write(cluster: Cluster, topic: str, acked: list[int], stop: threading.Event) -> None:
    """Each batch has its number as the value of every key."""
    for batch in itertools.takewhile(lambda _: not stop.is_set(), itertools.count()):
        lines = "".join(f"{key}:{batch} {key} {PADDING}\n" for key in range(KEYS))
        if cluster.ctl(0, "produce", topic, "--key-separator", ":", text=lines).returncode == 0:
            acked.append(batch)
        stop.wait(0.05)


def kill_under_load(cluster: Cluster, kills: int) -> dict[str, list[int]]:
    """Returns the acknowledged batches of each topic."""
    acked: dict[str, list[int]] = {"plain": [], "compacted": []}

    def await_acks() -> None:
        before = {topic: len(batches) for topic, batches in acked.items()}
        cluster.wait_until(lambda: all(len(acked[topic]) > count + 2 for topic, count in before.items()),
                           lambda: "no record is acknowledged")
    stop = threading.Event()
    with concurrent.futures.ThreadPoolExecutor() as pool:
        writers = [pool.submit(write, cluster, topic, batches, stop) for topic, batches in acked.items()]
        try:
            for victims in itertools.islice(itertools.cycle([(1,), NODES, (2,), (3,)]), kills):
                await_acks()
                print("kill -9 of node", *victims, flush=True)
                cluster.kill(victims)
                if victims != NODES:
                    await_acks()
                cluster.start(victims)
            await_acks()
        finally:
            stop.set()
    for writer in writers:
        writer.result()
    return acked


def verify(topic: str, acked: list[int], lines: list[str]) -> str:
    """Returns what is wrong, or nothing. A batch that was not acknowledged may be there."""
    records = [(int(batch), int(key)) for batch, key, _ in map(str.split, lines)]
    if topic == "compacted":
        latest = {key: batch for batch, key in records}
        return "a key has lost its latest value" * any(latest.get(key, -1) < acked[-1] for key in range(KEYS))
    known = set(acked)
    found = [record for record in records if record[0] in known]
    wanted = list(itertools.product(acked, range(KEYS)))
    return f"{len(wanted)} records were acknowledged; {len(found)} were read, which differ" * (found != wanted)


def check(cluster: Cluster, kills: int) -> None:
    cluster.start(NODES)
    for topic, configs in (("plain", ()), ("compacted", COMPACTED)):
        cluster.insist(0, "topic", "create", topic, "--partitions=1", "--replication-factor=3", "--if-not-exists",
                       *(f"--topic-config={config}" for config in configs))
    for (topic, acked), node in itertools.product(kill_under_load(cluster, kills).items(), NODES):
        cluster.insist(node, "partitions", "transfer", "--topic", topic, "--partition", "0", "--to", str(node))
        lines = cluster.insist(0, "consume", topic).splitlines()
        if wrong := verify(topic, acked, lines):
            raise CheckError(f"node {node}, topic {topic}: {wrong}")
        print(f"node {node}, topic {topic}: {len(acked) * KEYS} records acknowledged, {len(lines)} kept")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("plugin", type=pathlib.Path, help="the .so of a durable log store")
    parser.add_argument("--option", action="append", default=[], metavar="KEY=VALUE", help="of the plugin; may be repeated")
    parser.add_argument("--kills", type=int, default=12)
    arguments = parser.parse_args()
    for path in (arguments.plugin, PREFIX / "bin/chronikd", PREFIX / "bin/chronikctl"):
        if not path.is_file():
            parser.error(f"there is no file {path}")
    if arguments.kills < 1 or not all("=" in option for option in arguments.option):
        parser.error("--kills is at least 1, and --option is KEY=VALUE")
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    root = pathlib.Path(tempfile.mkdtemp(prefix="chronik-cluster-check-"))
    cluster = Cluster(root, arguments.plugin, arguments.option)
    try:
        check(cluster, arguments.kills)
    except (CheckError, subprocess.TimeoutExpired) as error:
        sys.exit(f"{error}\nThe logs and the data are in {root}.")
    finally:
        cluster.kill(tuple(cluster.processes))
    shutil.rmtree(root)
    print(f"{arguments.plugin}: no acknowledged record was lost")


if __name__ == "__main__":
    main()
