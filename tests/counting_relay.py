# SPDX-License-Identifier: Apache-2.0
"""A TCP relay on loopback that counts the bytes of both directions. A subclass may look at them."""

import contextlib
import select
import socket
import socketserver
import threading


class CountingRelay(socketserver.ThreadingTCPServer):
    daemon_threads = True
    request_queue_size = 64

    def __init__(self, port):
        super().__init__(("127.0.0.1", 0), socketserver.BaseRequestHandler)
        self.port, self.bytes, self.lock = port, 0, threading.Lock()
        self.address = f"127.0.0.1:{self.server_address[1]}"
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def __exit__(self, *exception):
        self.shutdown()
        self.server_close()

    def finish_request(self, client, _):
        with contextlib.suppress(OSError), socket.create_connection(("127.0.0.1", self.port)) as server:
            others = {client: server, server: client}
            while True:
                for end in select.select(others, [], [])[0]:
                    if not (data := end.recv(1 << 20)):
                        return
                    with self.lock:
                        self.note(data)
                    others[end].sendall(data)

    def note(self, data):
        self.bytes += len(data)
