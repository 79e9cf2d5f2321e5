#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Compares a node's peak resident memory with its budget of 256 MiB, under loads that aim at it. Fails above 1.25 times.

    tools/bench/memory_limits.py [requests|groups|sessions|handshakes|producers|uneven|restarts|together|churn]...

`churn` runs only if it is named, for CHURN_MINUTES (60).
"""

import argparse
import concurrent.futures
import contextlib
import itertools
import os
import pathlib
import re
import resource
import socket
import struct
import sys
import time
from collections.abc import Callable, Iterator
from typing import Any

sys.path.insert(0, str(pathlib.Path(__file__).parents[2] / "tests"))
from chronik_process import BUILD, Chronikd
from compat.releases import RELEASES, build_of
from differential.wire import Connection, encode_request
from large_requests import EXISTING, all_lists, exchange
from record_batches import Record, make_batch
from secure_nodes import SecureNode, connect, login, set_password

BUDGET_MIB, CHURN_BUDGET_MIB, RATIO_MAX = 256, 64, 1.25
OPTIONS = {"args": ["--check-plugins", "off"], "env": {"CHRONIK_BROKER_MEMORY_BUDGET": f"{BUDGET_MIB}MiB"}}

Peaks = Iterator[tuple[str, float]]  # a description of the load, and the MiB that it took


def memory_mib(node: Chronikd, field: str = "VmHWM") -> float:
    status = pathlib.Path(f"/proc/{node.process.pid}/status").read_text()
    return int(re.findall(field + r":\s*(\d+)", status)[0]) / 1024


def create(connection: Connection, partitions: int, name: str = EXISTING) -> None:
    connection.ask("CreateTopics", 7, topics=[{"name": name, "num_partitions": partitions, "replication_factor": 1}],
                   timeout_ms=60000)


def batch(value: bytes, producer: int = -1) -> bytes:
    first = 0 if producer >= 0 else -1
    return bytes(make_batch([Record(value=value)], (producer, first), first))


def produce_request(records: bytes, partitions: int, name: str = EXISTING) -> dict[str, Any]:
    return {"acks": -1, "timeout_ms": 60000,
            "topic_data": [{"name": name, "partition_data": [{"index": i, "records": records} for i in range(partitions)]}]}


def pipeline(connection: Connection, frames: list[bytes], partitions: int) -> None:
    """Sends Produce requests of version 3 for EXISTING, and checks that every batch is acknowledged."""
    connection.socket.sendall(b"".join(frames))
    for _ in frames:
        answer = connection.stream.read(struct.unpack(">i", connection.stream.read(4))[0])
        assert not any(error for _, error, _, _ in struct.iter_unpack(">ihqq", answer[-4 - 22 * partitions:-4]))


def largest_served(client: Callable[[], Connection], each: Any, **form: Any) -> bytes:
    """Returns the request, after shrinking it until it is answered."""
    count = (BUDGET_MIB << 20) // 4 // 520
    while count > 1 and exchange(client(), each.frame(count, **form)) is None:
        count = count * 3 // 4
    return bytes(each.frame(count, **form))


def requests() -> Peaks:
    with SecureNode(True, **OPTIONS) as node, concurrent.futures.ThreadPoolExecutor(4) as pool:
        admin = connect(node.address)
        set_password(admin, "guest", "guest")
        clients: list[Callable[[], Connection]] = [lambda: login(node.address_of("SASL_PLAINTEXT"), "guest", "guest"),
                                                   lambda: connect(node.address)]
        for each in all_lists(admin):
            create(admin, 50)
            if each.api == "DescribeConfigs":  # only topics that exist have large answers
                admin.ask("CreateTopics", 4, timeout_ms=60000,
                          topics=[{"name": f"{i:08}", "num_partitions": 1, "replication_factor": 1} for i in range(3000)])
            pathlib.Path(f"/proc/{node.process.pid}/clear_refs").write_text("5")
            longest = 0.0
            forms: list[dict[str, Any]] = [{}, {"distinct": True}, {"distinct": True, "text": "x" * 30000}]
            for client, form in itertools.product(clients, forms):
                frame, began = largest_served(client, each, **form), time.monotonic()
                list(pool.map(exchange, [client() for _ in range(4)], itertools.repeat(frame)))
                longest = max(longest, time.monotonic() - began)
            yield f"{each}, four at once in {longest:.1f} s", memory_mib(node)


def groups() -> Peaks:
    with Chronikd(config='[groups]\ninitial_rebalance_delay = "0s"\n', **OPTIONS) as node:
        connection = connect(node.address)
        create(connection, 500)
        connection.ask("FindCoordinator", 3, key=EXISTING)
        time.sleep(1)
        offsets = [{"partition_index": i, "committed_metadata": "x" * 4000} for i in range(500)]
        for i in range(300):
            connection.ask("OffsetCommit", 8, group_id=str(i), topics=[{"name": EXISTING, "partitions": offsets}])
        yield "600 MB of offset metadata", memory_mib(node)
        connection.ask("DeleteGroups", 2, groups_names=[str(i) for i in range(300)])
        members = [connect(node.address) for _ in range(100)]
        for i, member in enumerate(members):
            member.send("JoinGroup", 3, {"group_id": str(i), "session_timeout_ms": 60000, "rebalance_timeout_ms": 100,
                                         "protocol_type": "x", "protocols": [{"name": "x", "metadata": bytes(6_000_000)}]})
            member.receive("JoinGroup", 3)
        yield "600 MB of members' metadata", memory_mib(node)


def sessions() -> Peaks:
    with Chronikd(**OPTIONS) as node:
        frame = encode_request("Fetch", 11, {"replica_id": -1, "session_epoch": 0, "topics": [
            {"topic": "x" * 249, "partitions": [{"partition": i} for i in range(500)]}]})
        assert all(exchange(connect(node.address), frame) for _ in range(2000))
        yield "2,000 fetch sessions of 500 partitions", memory_mib(node)


def handshakes() -> Peaks:
    hello = b"\1" + struct.pack(">i", 130100)[1:] + b"\3\3" + b"x" * 16000
    with SecureNode(**OPTIONS) as node, contextlib.ExitStack() as stack:
        for _ in range(10000):
            stranger = stack.enter_context(socket.create_connection(("127.0.0.1", node.ports["SASL_SSL"])))
            stranger.send(b"\x16\3\1" + struct.pack(">h", len(hello)) + hello)
        time.sleep(8)
        yield "10,000 unfinished handshakes", memory_mib(node)


def producers() -> Peaks:
    with Chronikd(**OPTIONS) as node:
        connection = connect(node.address)
        create(connection, 100)
        time.sleep(1)
        template = batch(b"x")
        frame = encode_request("Produce", 3, produce_request(template, 100))
        for _ in range(50000 // 20):
            ids = [connection.ask("InitProducerId", 0)["producer_id"] for _ in range(20)]
            pipeline(connection, [frame.replace(template, batch(b"x", each)) for each in ids], 100)
        yield "50,000 producers on 100 partitions", memory_mib(node)
        node.restart()
        yield "a start after them", memory_mib(node)


def uneven() -> Peaks:
    """A shard that gets little of each request keeps its batches for many more requests than the other one."""
    request = produce_request(batch(os.urandom(10000)), 200)
    topic = request["topic_data"][0]
    topic["partition_data"] = topic["partition_data"][:2] + topic["partition_data"][2::2]
    frame = encode_request("Produce", 3, request)
    with Chronikd(config="[broker]\nshards = 2\n", **OPTIONS) as node:
        connection = connect(node.address)
        create(connection, 200)
        time.sleep(1)
        for _ in range(250):
            pipeline(connection, [frame] * 4, 101)
        yield "requests with 100 batches for one shard and one for the other", memory_mib(node)


def restarts() -> Peaks:
    frame = encode_request("Produce", 3, produce_request(batch(os.urandom(10000)), 96))
    writers = {"this build": BUILD, RELEASES[-1].name: build_of(RELEASES[-1].name)}
    for (name, programs), shards in itertools.product(writers.items(), (2, 8, 48)):
        node = Chronikd(config=f"[broker]\nshards = {shards}\n", **OPTIONS)
        node.command = lambda usual=node.command, programs=programs: [str(programs / "bin/chronikd"), *usual()[1:]]
        with node:
            connection = connect(node.address)
            create(connection, 96)
            time.sleep(1)
            for _ in range(125):
                pipeline(connection, [frame] * 4, 96)
            node.kill()
            del node.command
            began = time.monotonic()
            node.start(120)
            took = time.monotonic() - began
            time.sleep(3)
            yield f"a start in {took:.1f} s with {shards} shards, on journals of {name}", memory_mib(node)


def fill_tables(node: Chronikd, connection: Connection, idle_partitions: int) -> None:
    """Fills the shares that stay full without traffic."""
    connection.ask("FindCoordinator", 3, key=EXISTING)
    create(connection, 100)
    create(connection, idle_partitions, "idle")
    offsets = [{"partition_index": i, "committed_metadata": "x" * 4000} for i in range(14)]
    for i in range(2500):
        last = connection.ask("OffsetCommit", 8, group_id=str(i), topics=[{"name": EXISTING, "partitions": offsets}])
    assert last["topics"][0]["partitions"][0]["error_code"], "the groups' share is not full"
    session = encode_request("Fetch", 11, {"replica_id": -1, "session_epoch": 0, "topics": [
        {"topic": "x" * 249, "partitions": [{"partition": i} for i in range(500)]}]})
    assert all(exchange(connect(node.address), session) for _ in range(300))
    template = batch(b"x")
    frame = encode_request("Produce", 3, produce_request(template, 100))
    for _ in range(1500):
        pipeline(connection, [frame.replace(template, batch(b"x", connection.ask("InitProducerId", 0)["producer_id"]))], 100)


def together() -> Peaks:
    """One node, so without the shares of peers, links and the archive; nor are queues and compaction loaded."""
    def repeat(address: str, frame: bytes, until: float) -> None:
        with contextlib.closing(connect(address)) as connection:
            connection.ask("ApiVersions", 0)
            while time.monotonic() < until:
                connection.socket.sendall(frame)
                connection.stream.read(struct.unpack(">i", connection.stream.read(4))[0])

    hello = b"\1" + struct.pack(">i", 130100)[1:] + b"\3\3" + b"x" * 16000
    write = encode_request("Produce", 3, produce_request(batch(os.urandom(100_000)), 10))
    read = encode_request("Fetch", 11, {"replica_id": -1, "session_epoch": -1, "topics": [
        {"topic": EXISTING, "partitions": [{"partition": i, "partition_max_bytes": 1 << 20} for i in range(10)]}]})
    heavy = encode_request("DescribeConfigs", 4, {"resources": [
        {"resource_type": 2, "resource_name": str(i)} for i in range(5000)]})
    frames = [write] * 40 + [read] * 8 + [heavy] * 4
    for idle_partitions in 100, 10_000:
        with SecureNode(**OPTIONS) as node, contextlib.ExitStack() as stack:
            fill_tables(node, connect(node.address), idle_partitions)
            yield f"{idle_partitions} idle partitions, with groups, sessions and producers at their limits", memory_mib(node)
            pool = stack.enter_context(concurrent.futures.ThreadPoolExecutor(len(frames)))
            busy = pool.map(repeat, itertools.repeat(node.address), frames, itertools.repeat(time.monotonic() + 10))
            for _ in range(500):
                stranger = stack.enter_context(socket.create_connection(("127.0.0.1", node.ports["SASL_SSL"])))
                stranger.send(b"\x16\3\1" + struct.pack(">h", len(hello)) + hello)
                stack.enter_context(socket.create_connection((node.host, node.port))).sendall(3 * read)
            list(busy)
            yield "and producers, lagging and stalled consumers, heavy requests and handshakes", memory_mib(node)


def come_and_go(connection: Connection, name: str) -> None:
    """A topic, a producer and a group."""
    create(connection, 2, name)
    producer = connection.ask("InitProducerId", 0)["producer_id"]
    connection.ask("Produce", 9, **produce_request(batch(b"x", producer), 2, name))
    connection.ask("FindCoordinator", 3, key=name)
    connection.ask("OffsetCommit", 8, group_id=name, topics=[{"name": name, "partitions": [{}]}])
    connection.ask("DeleteGroups", 2, groups_names=[name])
    assert connection.ask("DeleteTopics", 5, topic_names=[name], timeout_ms=60000)["responses"][0]["error_code"] == 0


def churn() -> Peaks:
    """With a small budget the caches are full early, and any growth after that is a leak."""
    with SecureNode(**OPTIONS | {"env": {"CHRONIK_BROKER_MEMORY_BUDGET": f"{CHURN_BUDGET_MIB}MiB"}}) as node:
        set_password(connect(node.address), "guest", "guest")
        topics = 0
        for _ in range(int(os.environ.get("CHURN_MINUTES", "60"))):
            end = time.monotonic() + 60
            while time.monotonic() < end:
                with contextlib.closing(login(node.address_of("SASL_SSL"), "guest", "guest", node.authority)) as connection:
                    for _ in range(20):
                        topics += 1
                        come_and_go(connection, f"name-{topics}")
                time.sleep(0.7)
            yield f"anonymous memory after {topics} topics", memory_mib(node, "RssAnon")


def main() -> int:
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    loads = {load.__name__: load for load in (requests, groups, sessions, handshakes, producers, uneven, restarts, together,
                                              churn)}
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("loads", nargs="*", metavar="LOAD")
    names = parser.parse_args().loads or list(loads)[:-1]
    if unknown := [name for name in names if name not in loads]:
        parser.error(f"no load is called {unknown[0]}")
    worst = 0.0
    for name in names:
        for what, mib in loads[name]():
            ratio = mib / (CHURN_BUDGET_MIB if name == "churn" else BUDGET_MIB)
            print(f"{ratio:.2f} of the budget, {mib:.0f} MiB: {what}", flush=True)
            worst = max(worst, ratio)
    return worst > RATIO_MAX


if __name__ == "__main__":
    sys.exit(main())
