# SPDX-License-Identifier: Apache-2.0
"""A relay on loopback in front of a broker. It records Kafka's requests, and can delay or change the responses."""

import collections
import contextlib
import io
import queue
import socket
import socketserver
import struct
import threading
import time

from differential.wire import APIS, Codec

BY_KEY = {api.key: api for api in APIS.values()}


def frames(connection):
    with contextlib.suppress(OSError), connection.makefile("rb") as stream:
        while size := stream.read(4):
            yield stream.read(int.from_bytes(size, "big"))


def send_frames(connection, source):
    """Shuts the connection down after the last frame."""
    with contextlib.suppress(OSError):
        connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        for frame in source:
            connection.sendall(struct.pack(">i", len(frame)) + frame)
        connection.shutdown(socket.SHUT_RDWR)


class Request:
    def __init__(self, frame):
        key, version, _, client_bytes = struct.unpack_from(">hhih", frame)
        self.name = BY_KEY[key].name if key in BY_KEY else None  # chronik's own API passes unread
        if self.name is None:
            return
        self.api = BY_KEY[key]
        self.codec = Codec(self.api, version)
        self.body = frame[10 + max(client_bytes, 0) + self.codec.flexible:]

    def fields(self):
        return self.codec.decode(self.api.request.root, io.BytesIO(self.body))

    def edited_response(self, frame, edit):
        header = 5 if self.codec.flexible and self.api.name != "ApiVersions" else 4
        response = self.codec.decode(self.api.response.root, io.BytesIO(frame[header:]))
        edit(self.fields(), response)
        return frame[:header] + self.codec.encode(self.api.response.root, response)


class Relay(socketserver.ThreadingTCPServer):
    """The broker at `target` has to advertise `address`. `edits` has, by the name of an API, a function that takes a request
    and changes its response."""

    daemon_threads = True

    def __init__(self):
        super().__init__(("127.0.0.1", 0), socketserver.BaseRequestHandler)
        self.address, self.target, self.delay = f"127.0.0.1:{self.server_address[1]}", "", 0.0
        self.edits, self.requests, self.clients = {}, [], []
        threading.Thread(target=self.serve_forever, args=(0.02,), daemon=True).start()

    def server_close(self):
        self.shutdown()
        self.cut()
        super().server_close()

    def seen(self, name):
        return [request.fields() for request in self.requests if request.name == name]

    def cut(self):
        for client in self.clients:
            with contextlib.suppress(OSError):
                client.shutdown(socket.SHUT_RDWR)

    def finish_request(self, client, _):
        self.clients.append(client)
        unanswered, delayed = collections.deque[Request](), queue.Queue[tuple[float, bytes] | None]()

        def requests():
            for frame in frames(client):
                request = Request(frame)
                unanswered.append(request)
                if request.name != "Produce":  # they would fill the memory of a benchmark
                    self.requests.append(request)
                yield frame

        def receive(broker):
            for frame in frames(broker):
                delayed.put((time.monotonic() + self.delay, frame))
            delayed.put(None)

        def responses():
            for due, frame in iter(delayed.get, None):
                time.sleep(max(0, due - time.monotonic()))
                request = unanswered.popleft()
                edit = self.edits.get(request.name)
                yield request.edited_response(frame, edit) if edit else frame

        host, port = self.target.split(":")
        with contextlib.suppress(OSError), socket.create_connection((host, int(port))) as broker:
            threading.Thread(target=send_frames, args=(broker, requests()), daemon=True).start()
            threading.Thread(target=receive, args=(broker,), daemon=True).start()
            send_frames(client, responses())
