# SPDX-License-Identifier: Apache-2.0
"""A broker on loopback that leads the one partition of topic "t" and sends chronik-load what a test prescribes."""

import contextlib
import socketserver
import struct
import threading

PRODUCE, FETCH, LIST_OFFSETS, METADATA, INIT_PRODUCER_ID = 0, 1, 2, 3, 22


def string(text):
    return struct.pack(">h", len(text)) + text.encode()


ONE_PARTITION = struct.pack(">i", 1) + string("t") + struct.pack(">i", 1)


def produce_response(base_offset):
    return ONE_PARTITION + struct.pack(">ihqqqihi", 0, 0, base_offset, -1, 0, 0, -1, 0)


def fetch_response(records, error=0):
    partition = struct.pack(">ihqqqiii", 0, error, 0, 0, 0, -1, -1, len(records))
    return struct.pack(">ihi", 0, 0, 0) + ONE_PARTITION + partition + records


class ScriptedBroker(socketserver.ThreadingTCPServer):
    """Answers Produce and Fetch with the bodies in `script`, in order, and closes the connection when none is left.
    It holds back these responses until `hold` requests wait for one."""

    daemon_threads = True

    def __init__(self, script, end_offset=0, hold=1):
        super().__init__(("127.0.0.1", 0), None)
        self.script, self.end_offset, self.hold = list(script), end_offset, hold
        self.address = f"127.0.0.1:{self.server_address[1]}"
        self.requests = []  # of Produce and Fetch

    def __enter__(self):
        threading.Thread(target=self.serve_forever, args=(0.01,), daemon=True).start()
        return self

    def __exit__(self, *_):
        self.shutdown()
        self.server_close()

    def setup_response(self, key, request):
        if key == METADATA:
            brokers = struct.pack(">iii", 0, 1, 1) + string("127.0.0.1") + struct.pack(">ihhi", self.server_address[1], -1, -1, 1)
            return brokers + struct.pack(">ih", 1, 0) + string("t") + struct.pack(">bi hiii iii ii", 0, 1, 0, 0, 1, 0, *[0] * 5)
        if key == LIST_OFFSETS:
            latest = struct.unpack(">q", request[-8:]) == (-1,)
            return bytes(4) + ONE_PARTITION + struct.pack(">ihqqi", 0, 0, -1, self.end_offset if latest else 0, 0)
        assert key == INIT_PRODUCER_ID, key
        return struct.pack(">ihqh", 0, 0, 7, 0)

    def finish_request(self, connection, _):
        def respond(request, body):
            connection.sendall(struct.pack(">i", 4 + len(body)) + request[4:8] + body)
        waiting = []
        with connection.makefile("rb") as stream, contextlib.suppress(ConnectionError):
            while size := stream.read(4):
                request = stream.read(int.from_bytes(size))
                key = int.from_bytes(request[:2])
                if key not in (PRODUCE, FETCH):
                    respond(request, self.setup_response(key, request))
                    continue
                self.requests.append(request)
                waiting.append(request)
                if not self.script:
                    return
                if len(waiting) == self.hold:
                    while waiting:
                        respond(waiting.pop(0), self.script.pop(0))
