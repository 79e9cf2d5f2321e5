# SPDX-License-Identifier: Apache-2.0
"""Measures how long an established producer waits while 3,000 clients begin TLS (RSA 2048) and SASL at once on its leader.

Fails after an election, or above 250 ms.
"""

import asyncio
import concurrent.futures
import resource
import socket
import ssl
import struct
import sys
import time

from bench.budget_bench import batch, produce_request
from broker_metrics import total
from chronik_process import free_ports
from cluster_nodes import Cluster, await_healthy
from differential.wire import encode_request
from secure_nodes import connect, openssl, set_password

CLIENTS, WAIT_MAX = 3000, 0.25
LOGIN = (encode_request("SaslHandshake", 1, {"mechanism": "PLAIN"}),
         encode_request("SaslAuthenticate", 1, {"auth_bytes": b"\0fleet\0secret"}))


async def log_in(connection, context):
    reader, writer = await asyncio.open_connection(sock=connection, ssl=context, server_hostname="localhost")
    for frame in LOGIN:
        writer.write(frame)
        answer = await reader.readexactly(struct.unpack(">i", await reader.readexactly(4))[0])
    return answer[4:6] == b"\0\0"


def storm(port, cert):
    """Returns how many have logged in."""
    async def all_at_once():
        context = ssl.create_default_context(cafile=cert)
        connections = [socket.create_connection(("127.0.0.1", port)) for _ in range(CLIENTS)]
        return await asyncio.gather(*(log_in(each, context) for each in connections), return_exceptions=True)
    return asyncio.run(all_at_once()).count(True)


def produce(connection):
    response = connection.ask("Produce", 9, **produce_request(batch(b"x"), 1))
    return response["responses"][0]["partition_responses"][0]["error_code"] == 0


def main():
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
        producer, longest = connect(leader.address), 0
        set_password(producer, "fleet", "secret")
        elections, start = total(ports, "chronik_raft_election_count"), time.monotonic()
        logins = clients.submit(storm, ports[leader], cert)
        while not logins.done():
            began = time.monotonic()
            assert produce(producer)
            longest = max(longest, time.monotonic() - began)
            time.sleep(0.01)
        elections = total(ports, "chronik_raft_election_count") - elections
        print(f"{logins.result()} logins in {time.monotonic() - start:.1f} s; {elections:.0f} elections; "
              f"the producer waited up to {1000 * longest:.0f} ms")
        return elections > 0 or longest > WAIT_MAX or logins.result() < CLIENTS


if __name__ == "__main__":
    sys.exit(main())
