# SPDX-License-Identifier: Apache-2.0
"""Tests of the options that snapshot_s3 and snapshot_azure share. Mixed into a KitCase whose `store` is a MockStore."""

import inspect
import json
import re
import ssl
import subprocess
import threading
import time

from chronik_process import BUILD, deadline_for
from kit_case import LARGE, MANY, PLUGINS
from mock_store import error
from secure_nodes import Authority

MIB, TRAILER_BYTES = 1 << 20, 24


class CommonOptions:
    def parts(self):
        return [put for put in self.store.puts() if len(put.body) > MIB]

    def require_overlap(self, count, smallest):
        """Holds uploads of at least `smallest` bytes until there are `count` of them."""
        barrier = threading.Barrier(count, timeout=deadline_for(20))

        def hold(request):
            if len(request.body) >= smallest:
                barrier.wait()
        self.store.intercept = hold

    def forbid_overlap(self):
        busy = threading.Lock()

        def check(request):
            if request.method == "PUT":
                if not busy.acquire(blocking=False):
                    return error(400, "Overlap")
                time.sleep(0.2)
                busy.release()
            return None
        self.store.intercept = check

    def serve_tls(self):
        """Returns the certificate of the authority."""
        authority, context = Authority(self.root), ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(*authority.issue("store"))
        self.store.wrap = lambda connection: context.wrap_socket(connection, server_side=True)
        self.options.update(endpoint=f"https://{self.store.authority}", retry_timeout="0s")
        return authority.cert

    def test_every_option_has_a_test(self):
        environment = {name: value for name, value in self.environment.items() if not name.startswith("CHRONIK_")}
        listed = subprocess.check_output([BUILD / "bin/chronikctl", "--format", "json", "plugin", "list", "--dir", PLUGINS],
                                         env=environment)
        [plugin] = [each for each in json.loads(listed)["plugins"] if each["id"] == "chronik." + self.plugin.replace("_", ".")]
        used = re.findall(r"(\w+)=", inspect.getsource(type(self)) + inspect.getsource(CommonOptions))
        self.assertEqual([option["key"] for option in plugin["options"] if option["key"] not in used], [])

    def test_the_contract_holds(self):
        self.passes("Contract.*:Stop.*:Keys.*:Get.Ranges:Get.AnOffset*:Put.AnAborted*:Put.Two*-*Thousands*")

    def test_prefix(self):
        self.passes(LARGE, prefix="eu/prod-")
        self.assertEqual({put.path.partition("kit/")[0] for put in self.store.puts()}, {"/chronik/eu/prod-"})
        self.is_rejected("prefix: 'a b'", prefix="a b")

    def test_parts_have_their_size_and_overlap(self):
        self.require_overlap(3, MIB)
        self.passes(LARGE, part_bytes="5MiB")
        self.assertEqual(sorted(len(part.body) for part in self.parts()), [2 * MIB + TRAILER_BYTES, 5 * MIB, 5 * MIB])

    def test_parts_go_in_sequence_without_memory(self):
        self.forbid_overlap()
        self.passes(LARGE, upload_memory="7MiB")

    def test_read_bytes(self):
        self.passes(LARGE, read_bytes="3MiB")
        self.assertEqual({request.headers["range"] for request in self.store.requests if request.path.endswith("/object")
                          and request.method == "GET"},
                         {f"bytes={at * MIB}-{(at + 3) * MIB + TRAILER_BYTES - 1}" for at in (0, 3, 6, 9)})

    def test_threads_and_open_puts(self):
        self.require_overlap(20, 1000)
        self.passes(MANY, threads=20, open_puts=20)
        self.assertEqual(len(self.store.puts()), 20)
        self.forbid_overlap()
        self.passes(MANY, threads=1, open_puts=2)

    def test_checksum(self):
        for kind in ("md5", "none"):
            self.store.requests.clear()
            self.passes(LARGE, checksum=kind)
            self.assertEqual({"content-md5" in put.headers for put in self.store.puts()}, {kind == "md5"})

    def test_ca_file(self):
        certificate = self.serve_tls()
        self.fails("certificate")
        self.assertEqual(self.store.requests, [])
        self.passes(ca_file=certificate)

    def test_connect_timeout_can_exceed_its_default(self):
        certificate, handshake = self.serve_tls(), self.store.wrap

        def late_handshake(connection):
            if not self.store.requests:
                time.sleep(5.5)
            return handshake(connection)
        self.store.wrap = late_handshake
        self.passes(ca_file=certificate, connect_timeout="2m")

    def test_stall_timeout(self):
        ended = threading.Event()
        self.addCleanup(ended.set)
        self.store.intercept = lambda request: "range" in request.headers and ended.wait() and None
        self.fails("the last 1 seconds", stall_timeout="1s", retry_timeout="0s")

    def test_retry_timeout(self):
        self.store.intercept = lambda request: request.method == "PUT" and len(self.store.puts()) < 4 and error(503, "Busy")
        self.fails("HTTP 503 Busy", retry_timeout="0s")
        self.passes(retry_timeout="1m")
        self.assertEqual(len(self.store.puts()), 4)
