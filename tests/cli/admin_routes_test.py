# SPDX-License-Identifier: Apache-2.0
"""Goal: each admin route needs the right that the manual names, and refuses a malformed request before it acts.

Method: one table of all routes, asked through a Kafka listener by a client with one right at a time.
"""

import json
import pathlib
import re
import socket
import struct
import unittest

from chronik_process import deadline_for
from cli.ctl_test import CtlTest
from differential.wire import frame_request
from secure_nodes import SecureNode

MANUAL = pathlib.Path(__file__).parents[2] / "docs/admin-api.md"
ADMIN_API_KEY = 17000
DESCRIBE, DESCRIBE_CONFIGS, ALTER = "describe", "describe_configs", "alter"

REPORTS = ["cluster", "cluster/health", "cluster/upgrade", "partitions", "balance", "partitions/{topic}/{partition}/placement",
           "datacenters", "stores", "users", "acls", "archive", "deleted-topics", "broker/safe-to-stop", "groups", "listings",
           "version", "links", "queues", "queues/held", "clients", "connections", "events", "transactions", "validators",
           "policies", "policies/violations", "metrics", "owners", "cluster/listeners", "archive/ends"]
CONFIGURATION = ["plugins", "config", "config/dynamic", "config/telemetry"]
PASSWORD_CHECKS = ["users/salts", "users/compare"]
COMMANDS = ["cluster/upgrade/finalize", "partitions/{topic}/{partition}/transfer", "partitions/{topic}/{partition}/recover",
            "cluster/metadata/recover", "brokers/{id}/decommission", "brokers/{id}/recommission",
            "brokers/{id}/maintenance/begin", "brokers/{id}/maintenance/end", "balance/pause", "balance/resume",
            "balance/unpin", "topics/{topic}/add-replicas", "datacenters/switch", "datacenters/failover", "stores/drain",
            "stores/replace", "stores/purge", "users/create", "users/set-password", "users/delete", "acls/create",
            "acls/delete", "archive/flush", "archive/take-over", "deleted-topics/restore", "deleted-topics/purge",
            "links/check", "links/create", "links/pause", "links/update", "links/resume", "links/promote", "links/delete",
            "owners/set", "deleted-topics/accept-loss"]
ROUTES = {f"/v1/{path}": (method, right)
          for paths, method, right in ((REPORTS, "GET", DESCRIBE), (CONFIGURATION, "GET", DESCRIBE_CONFIGS),
                                       (PASSWORD_CHECKS, "GET", ALTER), (COMMANDS, "POST", ALTER))
          for path in paths}
# The other routes ignore parameters, and scripts may rely on that.
CHECK_THEIR_PARAMETERS = {"/v1/partitions", "/v1/balance/unpin", "/v1/users", "/v1/acls", "/v1/queues/held", "/v1/clients",
                          "/v1/connections", "/v1/events", "/v1/owners", "/v1/cluster/listeners", "/v1/users/salts",
                          "/v1/users/compare"}
# A single node is never safe to stop, and the other routes need parameters.
NOT_OK = {"/v1/broker/safe-to-stop": 409, "/v1/queues/held": 400, "/v1/users/compare": 400}


def target(pattern, **names):
    return pattern.format(**{"topic": "t", "partition": 0, "id": 1, **names})


class AdminRoutes(CtlTest):
    def setUp(self):
        self.node = self.enterContext(SecureNode(security="authorization = true"))

    def allow(self, operation, command="create"):
        principal = "--allow-principal" if command == "create" else "--principal"
        resource = ["--operation", operation, "--cluster"] if command == "create" else []
        self.ok("--data-dir", self.node.data_dir, "acl", command, principal, "User:ANONYMOUS", *resource)

    def request(self, method, path, body=b""):
        """Returns the status and the JSON."""
        fields = b"".join(struct.pack(size, len(field)) + field
                          for size, field in ((">h", method.encode()), (">h", path.encode()), (">i", body)))
        with socket.create_connection(("127.0.0.1", self.node.port), deadline_for(30)) as connection:
            connection.sendall(frame_request(ADMIN_API_KEY, 0, fields))
            stream = connection.makefile("rb")
            status, size = struct.unpack(">hi", stream.read(14)[8:])
            return status, json.loads(stream.read(size))

    def test_the_table_has_the_routes_of_the_manual(self):
        documented = set(re.findall(r"/v1/[a-z{}/-]+[a-z]", MANUAL.read_text()))
        self.assertEqual(set(ROUTES) ^ documented, {"/v1/brokers/{id}/maintenance/end"}, "the manual abbreviates that one")

    def test_each_route_needs_its_right(self):
        implied = {"create": set(), DESCRIBE: {DESCRIBE}, DESCRIBE_CONFIGS: {DESCRIBE_CONFIGS}, ALTER: {ALTER, DESCRIBE}}
        for granted, rights in implied.items():
            self.allow(granted)
            for pattern, (method, right) in ROUTES.items():
                with self.subTest(pattern, granted=granted):
                    # A command refuses this body, and so changes nothing.
                    status, answer = self.request(method, target(pattern), b"x" if method == "POST" else b"")
                    self.assertEqual(status == 403, right not in rights, answer)
                    if status == 403:
                        self.assertIn(f"'{right}'", answer["message"])
            self.allow(granted, "delete")

    def test_each_route_refuses_a_malformed_request(self):
        self.allow("all")
        self.ok("--data-dir", self.node.data_dir, "acl", "create", "--allow-principal", "User:ANONYMOUS", "--operation", "all",
                "--topic", "t")
        self.ok("--bootstrap", self.node.address, "topic", "create", "t")
        for pattern, (method, _) in ROUTES.items():
            with self.subTest(pattern):
                self.check_errors(pattern, method)

    def check_errors(self, pattern, method):
        def expect(status, error, *request):
            got, answer = self.request(*request)
            self.assertEqual((got, answer.get("error")), (status, error), (request, answer))

        expect(405, "method_not_allowed", "GET" if method == "POST" else "POST", target(pattern))
        expect(404, "not_found", method, target(pattern) + "/more")
        for name in {"partition", "id"} & set(re.findall(r"{(\w+)}", pattern)):
            for number in ("x", "-1", "1x", "2147483648"):
                expect(400, "bad_request", method, target(pattern, **{name: number}))
        if method == "POST":
            for body in (b"x", b"[]", b'{"nonesuch": 1}'):
                self.assertEqual(self.request(method, target(pattern), body)[0], 400, body)
        else:
            self.assertEqual(self.request(method, target(pattern))[0], NOT_OK.get(pattern, 200))
        if pattern in CHECK_THEIR_PARAMETERS:
            self.assertEqual(self.request(method, target(pattern) + "?nonesuch=1")[0], 400)
        elif method == "GET":
            self.assertEqual(self.request(method, target(pattern) + "?nonesuch=1")[0], NOT_OK.get(pattern, 200))


if __name__ == "__main__":
    unittest.main()
