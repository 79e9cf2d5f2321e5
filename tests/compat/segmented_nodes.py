# SPDX-License-Identifier: Apache-2.0
"""Stored nodes with what cluster version 5 adds: segments, deferred syncs, streams groups, key order, owners and freezes."""

import contextlib

from aged_nodes import AgedNodes
from chronik_process import BUILD
from secure_nodes import connect
from share_members import ShareMember
from stored_content import EPOCH_MS
from streams_members import NO_DELAYS, StreamsMember, counting

SEGMENTED = "segmented_killed.tar.xz"
# A stored member keeps its tasks for longer than a test takes.
CONFIG = NO_DELAYS + 'session_timeout = "30m"\n'
BATCH_DISTANCE_MS = 10 * 24 * 3600 * 1000
# The topic "segments" has a shorter segment.ms in its second half, so the earlier bounds follow from no current config.
SEGMENT_BOUNDS = (3, 6, 8, 10)


def timestamp_at(offset):
    """The time of a record of the topic "segments", each of which is a batch."""
    return EPOCH_MS + offset * BATCH_DISTANCE_MS


class SegmentedNodes(AgedNodes):
    def __init__(self, programs=BUILD, host="127.0.0.1", ports=None):
        super().__init__(programs, host, ports)
        for node in self.nodes.values():
            node.env["CHRONIK_BROKER_LOG_RETENTION_CHECK_INTERVAL"] = "200ms"  # no stored topic has a retention limit
            with (node.root / "chronik.toml").open("a") as config:
                config.write(CONFIG)

    def owners(self):
        return {entry["key"]: entry["owner"] for entry in self.get("/v1/owners")["owners"]}

    def worker(self, group, number):
        """A share consumer of "jobs" that reads the replica of node `number`."""
        self.client_of(number)
        return contextlib.closing(ShareMember(self.nodes[number].address, "jobs", group, "worker"))

    @contextlib.contextmanager
    def streams_member(self, group, number):
        """The member of a streams group, with node `number` as its coordinator."""
        self.client_of(number)
        with contextlib.closing(connect(self.nodes[number].address)) as connection:
            yield StreamsMember(connection, group, "instance", counting("words", f"{group}-counts"))
