# SPDX-License-Identifier: Apache-2.0
"""Keeps kafka-python 2.0.2 alive when a connection closes between queueing a request and sending it.

The client then raises ValueError from whichever call polls next: a fetch, a commit or a close. The closed connection has already
failed its requests, so the client can go on with the others.
"""

import contextlib

from kafka.client_async import KafkaClient


def skip_closed_connections():
    register = KafkaClient._register_send_sockets

    def register_open(client):
        while client._sending:
            with contextlib.suppress(ValueError):  # the connection has been taken off the set
                register(client)
    KafkaClient._register_send_sockets = register_open
