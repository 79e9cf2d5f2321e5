# SPDX-License-Identifier: Apache-2.0
"""A connection for single requests that follows a group's coordinator through restarts."""

import contextlib
import itertools
import time

from secure_nodes import login
from streams_members import COORDINATOR_IS_MOVING


def group_error(response):
    """OffsetCommit has no error code of its own, and reports the group's error for each partition."""
    return response["error_code"] if "error_code" in response else response["topics"][0]["partitions"][0]["error_code"]


class CoordinatorConnection:
    """Asks the nodes in turn until the coordinator answers. Without one, the caller's workload fails as stalled."""

    def __init__(self, cluster):
        self.cluster, self.nodes, self.connection = cluster, itertools.cycle(cluster.nodes.values()), None

    def ask(self, name, version, **request):
        while True:
            with contextlib.suppress(OSError, AssertionError):  # the node may be restarting, also during the login
                cluster = self.cluster
                self.connection = self.connection or login(next(self.nodes).address, "app", cluster.password, cluster.authority)
                response = self.connection.ask(name, version, **request)
                if response and group_error(response) not in COORDINATOR_IS_MOVING:
                    return response
            self.close()
            time.sleep(0.2)  # logins are expensive, and an election takes seconds

    def close(self):
        if self.connection:
            self.connection.close()
        self.connection = None
