# SPDX-License-Identifier: Apache-2.0
"""Goal: a change whose response is lost is made once, and chronikctl reports it as made.

Method: a broker behind a proxy on loopback, which closes the connection in place of one response.
"""

import contextlib
import socket
import socketserver
import threading
import unittest

import confluent_kafka
from chronik_process import Chronikd
from cli.ctl_test import CtlTest

OFFSET_COMMIT, DELETE_RECORDS, DELETE_GROUPS = 8, 21, 42


def read_frame(stream):
    size = stream.read(4)
    return size + stream.read(int.from_bytes(size))


class Proxy(socketserver.ThreadingTCPServer):
    daemon_threads = True
    node = None
    loses = None  # an API key, until its response is lost

    def finish_request(self, client, _):
        with contextlib.suppress(OSError), socket.create_connection((self.node.host, self.node.port)) as broker, \
                client.makefile("rb") as requests, broker.makefile("rb") as responses:
            while request := read_frame(requests):
                broker.sendall(request)
                response = read_frame(responses)
                if int.from_bytes(request[4:6]) == self.loses:
                    self.loses = None
                    return
                client.sendall(self.forwarded(request, response))

    def forwarded(self, _request, response):
        return response


class LostResponses(CtlTest):
    def setUp(self):
        self.proxy = self.enterContext(Proxy(("127.0.0.1", 0), None))
        self.address = f"127.0.0.1:{self.proxy.server_address[1]}"
        self.proxy.node = self.enterContext(Chronikd(args=["--advertised-listener", self.address]))
        threading.Thread(target=self.proxy.serve_forever, args=(0.01,), daemon=True).start()
        self.addCleanup(self.proxy.shutdown)
        self.command("topic create t --partitions 1")
        producer = confluent_kafka.Producer({"bootstrap.servers": self.address, "log_level": 0})
        for _ in range(10):
            producer.produce("t", b"value")
        self.assertEqual(producer.flush(60), 0)
        self.command("group reset-offsets g --topic t --to 2 --execute")

    def command(self, line, loses=None):
        self.proxy.loses = loses
        answer = self.ok("--bootstrap", self.address, "--format", "json", *line.split()).json
        self.assertIsNone(self.proxy.loses)
        return answer

    def test_offsets_are_shifted_once(self):
        self.command("group reset-offsets g --shift-by 3 --execute", OFFSET_COMMIT)
        self.assertEqual(self.command("group describe g")["partitions"][0]["committed_offset"], 5)

    def test_a_group_is_deleted(self):
        self.assertTrue(self.command("group delete g", DELETE_GROUPS)["deleted"])
        self.assertEqual(self.command("group list")["groups"], [])

    def test_records_are_deleted(self):
        answer = self.command("topic delete-records t --before 4 --execute", DELETE_RECORDS)
        self.assertEqual(answer["partitions"], [{"partition": 0, "log_start_offset": 0, "new_log_start_offset": 4}])


if __name__ == "__main__":
    unittest.main()
