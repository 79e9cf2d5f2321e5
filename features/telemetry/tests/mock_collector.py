# SPDX-License-Identifier: Apache-2.0
"""An OTLP/HTTP server on loopback, which records its requests."""

import collections
import contextlib
import http.server
import queue
import ssl
import threading

from chronik_process import deadline_for, free_ports

Post = collections.namedtuple("Post", "path headers body")
HANG, DISCONNECT = "hang", "disconnect"


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def handle(self):
        with contextlib.suppress(OSError):
            super().handle()

    def do_POST(self):
        body = self.rfile.read(int(self.headers["Content-Length"]))
        status = self.server.respond(body)
        self.server.posts.put(Post(self.path, self.headers, body))
        if status == HANG:
            self.rfile.read()
        self.close_connection = status in (HANG, DISCONNECT)
        if not self.close_connection:
            echo = b"" if status == 200 else bytes(self.headers)
            self.wfile.write(b"HTTP/1.1 %d -\r\nLocation: /moved\r\nContent-Length: %d\r\n\r\n%s" % (status, len(echo), echo))


class Collector(http.server.ThreadingHTTPServer):
    """Listens only as a context manager. `respond` maps a body to an HTTP status, HANG or DISCONNECT."""

    def __init__(self, certificate=None):
        [port] = free_ports(1)
        super().__init__(("127.0.0.1", port), Handler, bind_and_activate=False)
        self.url = f"{'https' if certificate else 'http'}://127.0.0.1:{port}"
        self.posts, self.respond = queue.Queue(), lambda _: 200
        if certificate:
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(*certificate)
            self.socket = context.wrap_socket(self.socket, server_side=True)

    def config(self, **options):
        options = {"plugin": "telemetry_otlp", "endpoint": self.url, "timeout": "10m"} | options
        return "[plugins.client_metrics]\n" + "".join(f'{key} = "{value}"\n' for key, value in options.items() if value)

    def take(self):
        return self.posts.get(timeout=deadline_for(30))

    def __enter__(self):
        self.server_bind()
        self.server_activate()
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()
        return self

    def __exit__(self, *_):
        self.shutdown()
        self.server_close()
