# SPDX-License-Identifier: Apache-2.0
"""Goal: a waiting Fetch is answered by the append that satisfies it, not by a timer.

Method: raw sockets against the real broker, one producer and one consumer at the end of the log, many samples. A Fetch
may wait much longer than the test does, so no timer can have answered it. The delay after the append's ack is reported.
"""

import select
import socket
import statistics
import struct
import time
import unittest

import timing
from chronik_process import STALL_SECONDS, Chronikd
from differential.wire import frame_request

SAMPLES = 200 if timing.BENCHMARK else 50
PROMISED_MS = 5
MAX_WAIT_MS = 3_600_000
DELAYED_ACKNOWLEDGEMENT_MS = 40
CRC32C = []
for byte in range(256):
    for _ in range(8):
        byte = (byte >> 1) ^ (0x82F63B78 if byte & 1 else 0)
    CRC32C.append(byte)


def crc32c(data):
    crc = 0xFFFFFFFF
    for byte in data:
        crc = CRC32C[(crc ^ byte) & 0xFF] ^ (crc >> 8)
    return crc ^ 0xFFFFFFFF


def text(value):
    return struct.pack(">h", len(value)) + value.encode()


def batch(value):
    """A record batch v2 of one record; its lengths are below 64, so a varint is one byte, twice the number."""
    record = bytes([0, 0, 0, 1, 2 * len(value)]) + value + b"\0"  # attributes, deltas, no key, value, no headers
    record = bytes([2 * len(record)]) + record
    checked = struct.pack(">hiqqqhii", 0, 0, 0, 0, -1, -1, -1, 1) + record
    rest = struct.pack(">ibI", -1, 2, crc32c(checked)) + checked
    return struct.pack(">qi", 0, len(rest)) + rest


class Connection:
    def __init__(self, port):
        self.socket = socket.create_connection(("127.0.0.1", port), timeout=STALL_SECONDS)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.asked = 0

    def ask(self, key, version, body):
        self.asked += 1
        self.socket.sendall(frame_request(key, version, body, self.asked))

    def frame(self):
        """Correlation id and body."""
        size = struct.unpack(">i", self.socket.recv(4, socket.MSG_WAITALL))[0]
        frame = self.socket.recv(size, socket.MSG_WAITALL)
        return struct.unpack(">i", frame[:4])[0], frame[4:]

    def answer(self):
        correlation, body = self.frame()
        assert correlation == self.asked
        return body

    def round_trip(self):
        self.ask(18, 0, b"")
        self.answer()


class LongPoll(unittest.TestCase):
    TOPIC = "polled"

    def produce(self, connection, value):  # v3, acks=all
        records = batch(value)
        connection.ask(0, 3, struct.pack(">hhi", -1, -1, STALL_SECONDS * 1000) + struct.pack(">i", 1) + text(self.TOPIC) +
                       struct.pack(">iii", 1, 0, len(records)) + records)

    def fetch(self, connection, offset):  # v4
        connection.ask(1, 4, struct.pack(">iiiib", -1, MAX_WAIT_MS, 1, 1 << 20, 0) + struct.pack(">i", 1) + text(self.TOPIC) +
                       struct.pack(">iiqi", 1, 0, offset, 1 << 20))

    def sample(self, producer, consumer, others, offset):
        """Milliseconds from the ack to the answer of the Fetch that waited; negative: the Fetch was first."""
        self.fetch(consumer, offset)
        for _ in range(2):  # each shard goes round its loop: the Fetch has been read, and waits
            for connection in others:
                connection.round_trip()
        value = b"value-%d" % offset
        self.assertEqual(select.select([consumer.socket], [], [], 0)[0], [], "answered before there was anything")
        self.produce(producer, value)
        at = {}
        while len(at) < 2:
            waiting = [c.socket for c in (producer, consumer) if c not in at]
            ready = select.select(waiting, [], [], STALL_SECONDS)[0]
            self.assertTrue(ready, "neither ack nor data")
            for connection in (producer, consumer):
                if connection.socket in ready:
                    at[connection] = time.monotonic()
        self.assertIn(struct.pack(">hq", 0, offset), producer.answer(), "no error, and the offset")
        self.assertIn(value, consumer.answer())
        return (at[consumer] - at[producer]) * 1000

    def connect(self, port):
        connection = Connection(port)
        self.addCleanup(connection.socket.close)
        return connection

    def measure(self, shards):
        with Chronikd(config=f"[broker]\nshards = {shards}\n") as broker:
            # They are dealt out to the shards in turn.
            others = [self.connect(broker.port) for _ in range(shards)]
            producer, consumer = self.connect(broker.port), self.connect(broker.port)
            producer.ask(3, 1, struct.pack(">i", 1) + text(self.TOPIC))  # Metadata creates the topic
            producer.answer()
            self.produce(producer, b"first")
            producer.answer()
            delays = [self.sample(producer, consumer, others, offset) for offset in range(1, SAMPLES + 1)]
        median = statistics.median(delays)
        print(f"{shards} shards: data after ack, ms: median {median:.3f}, p90 {statistics.quantiles(delays, n=10)[-1]:.3f}, "
              f"max {max(delays):.3f}", flush=True)
        timing.report(f"median delay of a waiting Fetch after the ack, {shards} shards", median, target=PROMISED_MS, unit="ms")

    def test_a_fetch_on_the_partitions_own_shard(self):
        self.measure(1)

    def test_a_fetch_from_another_shard(self):
        self.measure(2)

    def test_a_fetch_that_waits_does_not_keep_back_what_was_asked_behind_it(self):
        with Chronikd() as broker:
            client = self.connect(broker.port)
            client.ask(3, 1, struct.pack(">i", 1) + text(self.TOPIC))
            client.answer()
            self.fetch(client, 0)
            client.ask(18, 0, b"")
            self.fetch(client, 0)
            client.ask(18, 0, b"")
            self.assertEqual([client.frame()[0] for _ in range(4)], [2, 3, 4, 5])

    def test_nor_does_it_when_the_client_waits_for_acknowledgements_of_tcp(self):
        """As librdkafka does unless it is told otherwise: it has Nagle's algorithm, and Linux acknowledges after 40 ms."""
        delays = []
        with Chronikd() as broker:
            client = self.connect(broker.port)
            client.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 0)
            client.ask(3, 1, struct.pack(">i", 1) + text(self.TOPIC))
            client.answer()
            for _ in range(SAMPLES // 10):
                begin = time.monotonic()
                self.fetch(client, 0)
                client.ask(18, 0, b"")
                self.assertEqual([client.frame()[0] for _ in range(2)], [client.asked - 1, client.asked])
                delays.append((time.monotonic() - begin) * 1000)
        timing.report("median delay of a request behind a Fetch, with Nagle's algorithm", statistics.median(delays),
                      target=DELAYED_ACKNOWLEDGEMENT_MS / 2, unit="ms")


if __name__ == "__main__":
    unittest.main(verbosity=2)
