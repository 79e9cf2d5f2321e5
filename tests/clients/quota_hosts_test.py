# SPDX-License-Identifier: Apache-2.0
"""Goal: a quota for a host name keeps that name, and limits the connections from the host's address."""

import contextlib
import unittest

from chronik_process import Chronikd, deadline_for, wait_until
from differential.wire import Connection

LOCALHOST = [{"entity_type": "ip", "entity_name": "localhost"}]


class QuotaHosts(unittest.TestCase):
    def start(self, *arguments):
        self.node = self.enterContext(Chronikd(list(arguments)))
        self.operator = self.connect()
        self.operator.ask("ApiVersions", 0)

    def connect(self):
        return self.enterContext(contextlib.closing(Connection(self.node.address, deadline_for(30))))

    def alter(self, remove=False):
        entry = {"entity": LOCALHOST, "ops": [{"key": "connection_creation_rate", "value": 1.0, "remove": remove}]}
        return self.operator.ask("AlterClientQuotas", 1, entries=[entry])["entries"][0]

    def a_burst_is_served(self):
        with contextlib.ExitStack() as stack, contextlib.suppress(ConnectionError):
            burst = [stack.enter_context(contextlib.closing(Connection(self.node.address, deadline_for(30)))) for _ in range(10)]
            for connection in burst:
                connection.send("ApiVersions", 0, {})
            return all(connection.receive("ApiVersions", 0) is not None for connection in burst)
        return False

    def test_the_quota_applies_until_it_is_deleted(self):
        self.start()
        self.assertTrue(self.a_burst_is_served())
        self.assertEqual(self.alter()["error_code"], 0)
        self.assertEqual([entry["entity"] for entry in self.operator.ask("DescribeClientQuotas", 1)["entries"]], [LOCALHOST])
        wait_until(lambda: not self.a_burst_is_served(), 30, "a connection is closed")
        self.assertEqual(self.alter(remove=True)["error_code"], 0)
        wait_until(self.a_burst_is_served, 30, "all connections are served")


if __name__ == "__main__":
    unittest.main(verbosity=2)
