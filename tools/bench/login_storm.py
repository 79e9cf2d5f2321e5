#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Measures how long an established producer waits while 3,000 clients begin TLS (RSA 2048) and SASL at once on its leader.

Fails after an election, or above 250 ms.
"""

import argparse
import concurrent.futures
import pathlib
import resource
import selectors
import socket
import ssl
import sys
import time
from collections.abc import Callable, Generator
from typing import Any

sys.path.insert(0, str(pathlib.Path(__file__).parents[2] / "tests"))
from broker_metrics import total
from chronik_process import free_ports
from cluster_nodes import Cluster, await_healthy
from differential.wire import Connection, encode_request
from memory_limits import batch, produce_request
from secure_nodes import connect, openssl, set_password

CLIENTS, ATTEMPTS, WAIT_MAX = 3000, 2, 0.25
LOGIN = (encode_request("SaslHandshake", 1, {"mechanism": "PLAIN"}),
         encode_request("SaslAuthenticate", 1, {"auth_bytes": b"\0fleet\0secret"}))


def when_readable(call: Callable[..., Any], *arguments: Any) -> Generator[None, None, Any]:
    while True:
        try:
            return call(*arguments)
        except ssl.SSLWantReadError:
            yield


def log_in(connection: ssl.SSLSocket) -> Generator[None, None, bool]:
    """Yields while it waits for the broker. asyncio would take more CPU than the broker does."""
    yield from when_readable(connection.do_handshake)
    for frame in LOGIN:
        connection.send(frame)
        answer = yield from when_readable(connection.recv, 4096)
    return bool(answer[8:10] == b"\0\0")


def wave(port: int, cert: pathlib.Path, clients: int) -> int:
    """Returns how many have logged in."""
    context, selector, logins = ssl.create_default_context(cafile=cert), selectors.DefaultSelector(), 0
    for _ in range(clients):
        connection = context.wrap_socket(socket.create_connection(("127.0.0.1", port)), server_hostname="localhost",
                                         do_handshake_on_connect=False)
        connection.setblocking(False)
        selector.register(connection, selectors.EVENT_READ, log_in(connection))
    ready = list(selector.get_map().values())
    while ready:
        for key in ready:
            try:
                next(key.data)
            except (StopIteration, OSError) as end:
                logins += getattr(end, "value", False)
                selector.unregister(key.fileobj)
        ready = [key for key, _ in selector.select(None if selector.get_map() else 0)]
    return logins


def storm(port: int, cert: pathlib.Path) -> list[int]:
    """Returns the logins of each attempt. This one thread is so slow that the broker closes some connections; they try again."""
    logins: list[int] = []
    while sum(logins) < CLIENTS and len(logins) < ATTEMPTS:
        logins.append(wave(port, cert, CLIENTS - sum(logins)))
    return logins


def produce(connection: Connection) -> bool:
    response = connection.ask("Produce", 9, **produce_request(batch(b"x"), 1))
    return not response["responses"][0]["partition_responses"][0]["error_code"]


def main() -> int:
    argparse.ArgumentParser(description=__doc__).parse_args()
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    cluster = Cluster(directory="/var/tmp")
    cert, key = cluster.root / "tls.crt", cluster.root / "tls.key"
    openssl("req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", "/CN=localhost", "-keyout", key, "-out", cert)
    ports = dict(zip(cluster.nodes.values(), free_ports(3), strict=True))
    for node, port in ports.items():
        node.args[node.args.index("--check-plugins") + 1] = "off"
        node.env["CHRONIK_BROKER_LISTENERS"] = f"SASL_SSL@127.0.0.1:{port};tls_cert_file={cert};tls_key_file={key}"
    with cluster, concurrent.futures.ProcessPoolExecutor(1) as clients:
        cluster.create("t", 6)
        await_healthy(ports)
        leader = next(node for node in ports if produce(connect(node.address)))
        producer, longest = connect(leader.address), 0.0
        set_password(producer, "fleet", "secret")
        elections, start = total(ports, "chronik_raft_election_count"), time.monotonic()
        logins = clients.submit(storm, ports[leader], cert)
        while not logins.done():
            began = time.monotonic()
            assert produce(producer)
            longest = max(longest, time.monotonic() - began)
            time.sleep(0.01)
        elections = total(ports, "chronik_raft_election_count") - elections
        print(f"logins by attempt: {logins.result()} in {time.monotonic() - start:.1f} s; {elections:.0f} elections; "
              f"the producer waited up to {1000 * longest:.0f} ms")
        return elections > 0 or longest > WAIT_MAX or sum(logins.result()) < CLIENTS


if __name__ == "__main__":
    sys.exit(main())
