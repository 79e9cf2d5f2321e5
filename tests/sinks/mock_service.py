# SPDX-License-Identifier: Apache-2.0
"""An HTTP server on loopback that records its requests and passes them to a function."""

import collections
import http.server
import threading
import urllib.parse

Request = collections.namedtuple("Request", "method path query headers body")
Response = collections.namedtuple("Response", "status body headers", defaults=(b"", {}))


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def respond(self):
        size = int(self.headers.get("Content-Length", 0))
        path, _, query = self.path.partition("?")
        request = Request(self.command, path, dict(urllib.parse.parse_qsl(query, keep_blank_values=True)),
                          {name.lower(): value for name, value in self.headers.items()}, self.rfile.read(size))
        if len(request.body) < size:
            raise ConnectionResetError
        self.server.requests.append(request)
        status, body, headers = self.server.intercept(request) or self.server.serve(request)
        body = body.encode() if isinstance(body, str) else body
        self.send_response(status)
        for name, value in {"Content-Length": len(body), **headers}.items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(body)

    do_GET = do_PUT = do_POST = do_DELETE = respond

    def log_message(self, *_):
        pass


class MockService(http.server.ThreadingHTTPServer):
    request_queue_size = 128

    def __init__(self, serve):
        super().__init__(("127.0.0.1", 0), Handler)
        self.serve = serve
        self.intercept = lambda request: None  # may return a response in place of `serve`
        self.wrap = lambda connection: connection  # for TLS
        self.requests = []
        self.authority = f"127.0.0.1:{self.server_port}"
        self.url = f"http://{self.authority}"
        threading.Thread(target=self.serve_forever, args=(0.02,), daemon=True).start()

    def finish_request(self, request, client_address):
        try:
            with self.wrap(request) as connection:
                super().finish_request(connection, client_address)
        except OSError:
            pass  # a client that gives up resets its connection

    def __exit__(self, *_):
        self.shutdown()
        self.server_close()
