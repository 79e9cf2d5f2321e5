# SPDX-License-Identifier: Apache-2.0
"""A client without credentials, which asks each port of a test's own node for a topic's name, a group's name and a record."""

import contextlib
import http.client
import socket
import ssl
import subprocess

from chronik_process import BUILD, deadline_for
from differential.wire import Connection

TOPIC, GROUP, RECORD = "private-topic", "private-group", "private-record"
KAFKA_PORTS, HTTP_PORT = (9092, 9093, 9094), 9644


def trusting_anybody() -> ssl.SSLContext:
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    return context


def ask_kafka(host: str, port: int, tls: bool, api: str, version: int, **request: object) -> str:
    """The response as text; empty if the port is closed, or the broker ends the connection."""
    connection = Connection(f"{host}:{port}", deadline_for(10))
    with (contextlib.suppress(OSError), socket.create_connection(connection.address, connection.timeout) as plain,
          trusting_anybody().wrap_socket(plain) if tls else plain as stream, stream.makefile("rb") as reader):
        connection.socket, connection.stream = stream, reader
        return repr(connection.ask(api, version, **request))
    return ""


def learns_from_kafka(host: str, port: int, tls: bool) -> bool:
    wanted = [{"topic": TOPIC, "partitions": [{"partition": 0, "fetch_offset": 0, "partition_max_bytes": 1 << 20}]}]
    return (TOPIC in ask_kafka(host, port, tls, "Metadata", 1, topics=None)
            or GROUP in ask_kafka(host, port, tls, "ListGroups", 0)
            or RECORD in ask_kafka(host, port, tls, "Fetch", 4, replica_id=-1, topics=wanted))


def learns_from_admin_api(host: str, port: int) -> bool:
    if "brokers" not in ask_kafka(host, port, False, "Metadata", 1, topics=[]):
        return False
    command = [str(BUILD / "bin/chronikctl"), "--bootstrap", f"{host}:{port}", "partitions", "list"]
    return TOPIC in subprocess.run(command, capture_output=True, text=True, timeout=deadline_for(60), check=False).stdout


def get(host: str, path: str, tls: bool = False, headers: dict[str, str] | None = None) -> tuple[int, str]:
    """Status and body; status 0 if nobody answers."""
    timeout = deadline_for(10)
    connection = (http.client.HTTPSConnection(host, HTTP_PORT, timeout=timeout, context=trusting_anybody()) if tls
                  else http.client.HTTPConnection(host, HTTP_PORT, timeout=timeout))
    with contextlib.closing(connection), contextlib.suppress(OSError, http.client.HTTPException):
        connection.request("GET", path, headers=headers or {})
        response = connection.getresponse()
        return response.status, response.read().decode()
    return 0, ""


def leaks(host: str) -> set[str]:
    """The ways in that have told a name or the record."""
    found = {f"Kafka at {port}" for port in KAFKA_PORTS for tls in (False, True) if learns_from_kafka(host, port, tls)}
    found |= {f"admin API at {port}" for port in KAFKA_PORTS if learns_from_admin_api(host, port)}
    pages = [get(host, path, tls)[1] for path in ("/", "/metrics", "/livez", "/readyz") for tls in (False, True)]
    if any(TOPIC in page or GROUP in page for page in pages):
        found.add("HTTP")
    return found
