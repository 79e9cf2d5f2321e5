# SPDX-License-Identifier: Apache-2.0
"""A ZooKeeper that creates and lists znodes. An ephemeral one goes with its connection."""

import contextlib
import socketserver
import struct
import threading

CREATE, GET_CHILDREN = 1, 8
NO_NODE, NODE_EXISTS = -101, -110


def sized(data: bytes) -> bytes:
    return struct.pack(">i", len(data)) + data


class Session(socketserver.StreamRequestHandler):
    def frame(self) -> bytes:
        return self.rfile.read(int.from_bytes(self.rfile.read(4)))

    def answer(self, request: bytes) -> tuple[int, bytes]:
        operation, length = struct.unpack_from(">ii", request, 4)
        path, znodes = request[12:12 + length], self.server.znodes
        if operation == GET_CHILDREN:
            children = [sized(name[len(path) + 1:]) for name in list(znodes) if name.startswith(path + b"/")]
            return 0, struct.pack(">i", len(children)) + b"".join(children)
        assert operation == CREATE
        if path in znodes:
            return NODE_EXISTS, b""
        if path.rpartition(b"/")[0] not in znodes:
            return NO_NODE, b""
        znodes[path] = self if request[-1] else None
        return 0, sized(path)

    def handle(self) -> None:
        with contextlib.suppress(ConnectionError):
            self.frame()
            self.wfile.write(sized(struct.pack(">iiq", 0, 6000, 1) + sized(bytes(16))))
            while request := self.frame():
                error, body = self.answer(request)
                self.wfile.write(sized(request[:4] + struct.pack(">qi", 0, error) + body))
        for path in [path for path, owner in list(self.server.znodes.items()) if owner is self]:
            del self.server.znodes[path]


class MockZooKeeper(socketserver.ThreadingTCPServer):
    daemon_threads = True

    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), Session)
        self.znodes: dict[bytes, Session | None] = {b"": None}
        self.address = f"127.0.0.1:{self.server_address[1]}"
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def __exit__(self, *_: object) -> None:
        self.shutdown()
        self.server_close()
