#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Measures throughput under TLS beside Apache Kafka, and what 10,000 ACLs cost. The brokers take turns in each round.

    tools/bench/security.py [--rounds N] [--directory DIR] [tls|acls]
"""

import argparse
import contextlib
import json
import math
import pathlib
import statistics
import subprocess
import sys
import tempfile
from typing import Any

sys.path.insert(0, str(pathlib.Path(__file__).parents[2] / "tests"))
from chronik_process import BUILD, Chronikd, free_ports
from kafka_process import JARS, Kafka
from secure_nodes import ALL, ALLOW, LITERAL, PREFIXED, READ, TOPIC, WRITE, Authority, connect

SIZE, MESSAGES, PARTITIONS = 1024, 500_000, 6
SINGLE_MESSAGES = 20_000
ACLS = 10_000
SHORT_RUNS = 10  # in each round of the ACLs, as a difference of a few per cent needs many pairs


def bench(workload: str, address: str, pid: int, *flags: object) -> Any:
    command = [BUILD / "bin/chronik-bench", workload, "--brokers", address, "--broker_pid", pid, *flags]
    return json.loads(subprocess.run(list(map(str, command)), capture_output=True, check=True, timeout=600).stdout)


def ask(address: str, name: str, version: int, **request: object) -> Any:
    with contextlib.closing(connect(address)) as connection:
        return connection.ask(name, version, **request)


def start_chronik(stack: contextlib.ExitStack, root: pathlib.Path, config: str) -> Chronikd:
    directory = pathlib.Path(tempfile.mkdtemp(dir=root))
    return stack.enter_context(Chronikd(args=["--check-plugins", "off"], config=config, data_dir=directory))


def start_tls_brokers(stack: contextlib.ExitStack, root: pathlib.Path, authority: Authority) -> dict[str, tuple[str, str, int]]:
    """By name: the plain address, the TLS address and the process id."""
    cert, key = authority.issue("broker")
    keystore = root / "keystore.pem"
    keystore.write_text(key.read_text() + cert.read_text())
    address = f"127.0.0.1:{free_ports(1)[0]}"
    listener = f'name = "SSL", listen = "{address}", tls_cert_file = "{cert}", tls_key_file = "{key}"'
    node = start_chronik(stack, root, f"[broker]\nlisteners = [{{ {listener} }}]\n")
    brokers = {"chronik": (node.address, address, node.process.pid)}
    for name, more in (("Kafka", []), ("Kafka with fsync", ["log.flush.interval.messages=1"])):
        address = f"127.0.0.1:{free_ports(1)[0]}"
        kafka = Kafka(directory=root, more=[*more, "ssl.keystore.type=PEM", f"ssl.keystore.location={keystore}",
                                            "listener.security.protocol.map=PLAINTEXT:PLAINTEXT,SSL:SSL,CONTROLLER:PLAINTEXT",
                                            "log.segment.delete.delay.ms=0"])
        kafka.config(1).write_text(kafka.config(1).read_text().replace("listeners=", f"listeners=SSL://{address},"))
        stack.enter_context(kafka)
        brokers[name] = (kafka.addresses, address, kafka.running[1].pid)
    return brokers


def measure_tls(root: pathlib.Path, rounds: int) -> None:
    authority = Authority(root)
    runs: dict[tuple[str, str], list[Any]] = {}
    with contextlib.ExitStack() as stack:
        brokers = start_tls_brokers(stack, root, authority)
        for number in range(rounds + 1):  # the first warms the JVMs up
            for name, (plain, secure, pid) in brokers.items():
                flags = ["--topic", f"t{number}", "--partitions", PARTITIONS, "--size", SIZE, "--messages", MESSAGES,
                         "--config", f"security.protocol=ssl,ssl.ca.location={authority.cert}"]
                for workload in ("produce", "consume"):
                    run = bench(workload, secure, pid, *flags)
                    runs.setdefault((workload, name), []).append(run)
                    subprocess.run(["sync"], check=True)
                ask(plain, "DeleteTopics", 5, topic_names=[f"t{number}"], timeout_ms=60000)
    print("| workload | broker | MB/s | CPU s/GiB |\n|---|---|---|---|")
    for (workload, name), found in sorted(runs.items(), key=lambda item: item[0][0], reverse=True):
        speed = statistics.median(run["messages_per_second"] for run in found[1:]) * SIZE / 1e6
        cpu = statistics.median(run["broker_cpu_seconds"] for run in found[1:]) / (MESSAGES * SIZE / 2**30)
        print(f"| {workload} | {name} | {speed:.0f} | {cpu:.2f} |")


def start_with_acls(stack: contextlib.ExitStack, root: pathlib.Path) -> Chronikd:
    """All ACLs are the client's own, and half are prefixes, which is the worst case for the index."""
    node = start_chronik(stack, root, '[security]\nauthorization = true\nsuper_users = ["User:ANONYMOUS"]\n')
    grants = [(f"load-{i}", (LITERAL, PREFIXED)[i % 2], (READ, WRITE)[i // 2 % 2]) for i in range(ACLS - 1)]
    creations = [{"resource_type": TOPIC, "resource_name": name, "resource_pattern_type": pattern, "host": "*",
                  "principal": "User:ANONYMOUS", "operation": operation, "permission_type": ALLOW}
                 for name, pattern, operation in [*grants, ("load-5555x", LITERAL, ALL)]]
    assert not any(result["error_code"] for result in ask(node.address, "CreateAcls", 3, creations=creations)["results"])
    node.env["CHRONIK_SECURITY_SUPER_USERS"] = "User:admin"
    node.restart()
    return node


def mean_and_error(ratios: list[float]) -> str:
    """The geometric mean, and two standard errors."""
    logs = [math.log(ratio) for ratio in ratios]
    return f"{math.exp(statistics.mean(logs)):.3f} \u00b1 {2 * statistics.stdev(logs) / math.sqrt(len(logs)):.3f}"


def measure_acls(root: pathlib.Path, rounds: int) -> None:
    loads = {"1 KiB in batches": ["--size", SIZE, "--messages", MESSAGES // 5],
             "100 B, one a request": ["--size", 100, "--messages", SINGLE_MESSAGES, "--config",
                                      "batch.num.messages=1,linger.ms=0"]}
    print("| produce | throughput | CPU of the broker |\n|---|---|---|")
    with contextlib.ExitStack() as stack:
        nodes = [start_chronik(stack, root, ""), start_with_acls(stack, root)]
        nodes[0].restart()  # like the other
        for label, flags in loads.items():
            pairs = []
            for number in range(rounds * SHORT_RUNS):
                runs = {}
                for node in nodes[::(-1) ** number]:
                    runs[node] = bench("produce", node.address, node.process.pid, "--topic", "load-5555x", *flags)
                    ask(node.address, "DeleteTopics", 5, topic_names=["load-5555x"], timeout_ms=60000)
                pairs.append([runs[node] for node in nodes])
            ratios = [mean_and_error([acls[key] / without[key] for without, acls in pairs])
                      for key in ("messages_per_second", "broker_cpu_seconds")]
            print(f"| {label} | {' | '.join(ratios)} |")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("part", nargs="?", choices=("tls", "acls"))
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--directory", help="where the data goes")
    options = parser.parse_args()
    with tempfile.TemporaryDirectory(prefix="chronik-bench-", dir=options.directory) as root:
        if options.part != "acls" and not JARS.exists():
            print("skipped the comparison under TLS: run tests/peers/install_kafka_broker.sh")
        elif options.part != "acls":
            measure_tls(pathlib.Path(root), options.rounds)
        if options.part != "tls":
            measure_acls(pathlib.Path(root), options.rounds)


if __name__ == "__main__":
    main()
