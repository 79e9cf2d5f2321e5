# SPDX-License-Identifier: Apache-2.0
"""The axes along which a node ages, and the growth that each count may show."""

import dataclasses
from collections.abc import Callable

from age import loads, visitors

KIB, MIB = 1 << 10, 1 << 20


@dataclasses.dataclass(frozen=True)
class Growth:
    """Limits a count at 10 N to `factor` times that at N, plus `each` for every further step, plus `allowance`."""

    allowance: int
    factor: float = 1.5
    each: int = 0

    def limit(self, young, steps):
        return int(self.factor * young) + self.each * steps + self.allowance


def at_most(bound):
    return Growth(bound, factor=0)


# The limits for ten times the history with the same live data. Counts are bytes of the topic unless their name says otherwise.
# An allowance without a comment covers the rounding to blocks and the moments at which segments happen to roll.
LIMITS = {
    "dead values in files": at_most(0),
    "disk": Growth(32 * KIB),
    "disk, follower": Growth(32 * KIB),
    "disk, new replica": Growth(32 * KIB),
    "disk, metadata": Growth(32 * KIB),
    "disk, coordinator": at_most(32 * MIB),  # truncated above 16 MiB; with its index and a partly deleted segment
    "disk, journal": at_most(32 * MIB),  # up to eight files for each shard that has one of the four logs
    "number of files": Growth(8),
    "reported size below the disk": at_most(32 * KIB),
    "reported size above the disk": at_most(32 * KIB),
    "archive": Growth(32 * KIB),
    "checkpoint": Growth(KIB),
    "sent to a consumer": Growth(4 * KIB),
    "sent to a new replica": Growth(32 * KIB),  # heartbeats and metadata share the connection
    "read after a stop": Growth(64 * KIB),
    "read after a kill": Growth(4 * MIB),  # up to 1 MiB follows the checkpoint, and is read twice with its index
    "read at a start, metadata": Growth(64 * KIB),
    "read at a start, coordinator": at_most(64 * MIB),  # twice its size
    "read at a start, journal": at_most(64 * MIB),  # twice its size
    "memory": Growth(64 * MIB),  # the caches fill, and the allocator keeps free memory
    "memory after a start": Growth(8 * MIB),  # the journal's buffers come in blocks of 2 MiB
}
STORED = ["disk", "disk, follower", "disk, new replica"]
SENT = ["sent to a consumer", "sent to a new replica"]
STARTS = ["read after a stop", "read after a kill"]


def changed(names, **fields):
    return {name: dataclasses.replace(LIMITS[name], **fields) for name in names}


def more_data(bytes_each):
    """Returns the limits for ten times the live data. None means that a count is only shown."""
    return changed(STORED + SENT, factor=1, each=bytes_each) | changed(STARTS, factor=2) | {"number of files": None}


# Chunks are rewritten when they exceed twice the log and a quarter of the chunk size, which is 1 MiB here. Until then
# the checkpoint lists them all.
LAZY_ARCHIVE = {"archive": Growth(384 * KIB), "checkpoint": Growth(4 * KIB)}
# In a topic that is only compacted, each election and each chunk leaves an entry.
ENTRY_EACH = changed([*STORED, *SENT, *STARTS, "checkpoint"], factor=1, each=512) | {"archive": Growth(384 * KIB, 1, 512)}
# Without a short segment.ms, deleted records may stay in the first segment and in the journal.
WHOLE_SEGMENTS = changed(STORED, allowance=3 * MIB) | {"dead values in files": None}

COMPACTED = {"cleanup.policy": "compact", "segment.ms": 1000, "max.compaction.lag.ms": 1000, "delete.retention.ms": 500,
             "min.cleanable.dirty.ratio": 0.01}
TABLE = {"cleanup.policy": "compact", "segment.ms": 1000, "delete.retention.ms": 500}
RETAINED = {"retention.bytes": 4 * KIB, "retention.exact": "true", "segment.ms": 1000}
MANY_CHUNKS = {"CHRONIK_ARCHIVE_MAX_DELAY": "100ms"}


@dataclasses.dataclass(frozen=True)
class Axis:
    load: Callable
    steps: int  # N
    topic: dict
    limits: dict = dataclasses.field(default_factory=dict)  # override LIMITS
    environment: dict = dataclasses.field(default_factory=dict)
    archived: bool = False
    replicated: bool = False  # the topic has a follower while it ages
    check: Callable | None = None  # checks live state other than records
    equip: Callable | None = None  # gives a new node further plugins
    small_steps: int = 0  # N in the small form; 0 leaves the axis out


AXES = {
    "batches": Axis(loads.batches, 20_000, {"segment.bytes": MIB}, more_data(400), small_steps=1000),
    "bytes": Axis(loads.mebibytes, 5, {"retention.bytes": MIB, "segment.bytes": MIB}, WHOLE_SEGMENTS),
    "trickle": Axis(loads.trickle, 50, {"retention.ms": 1000, "segment.ms": 1000}, small_steps=50),
    "keys": Axis(loads.keys, 100_000, COMPACTED, more_data(100) | {"read by compaction": Growth(MIB, 15),
                                                                   "memory": Growth(128 * MIB)}),  # the cleaner's buffer
    "deletions": Axis(loads.deletions, 30, TABLE, {"read by compaction": Growth(MIB)}),
    "updates": Axis(loads.updates, 10_000, COMPACTED),
    "updates-replicated": Axis(loads.updates, 5000, COMPACTED, LAZY_ARCHIVE, archived=True, replicated=True),
    # N gives each of the 50 producers more than the five batches that a partition remembers.
    "committed": Axis(loads.committed, 500, COMPACTED, LAZY_ARCHIVE, archived=True),
    "aborted": Axis(loads.aborted, 500, COMPACTED, small_steps=300),
    "producers": Axis(loads.producers, 1000, COMPACTED, environment={"CHRONIK_BROKER_PRODUCER_ID_EXPIRATION": "1s"}),
    "acknowledgements": Axis(loads.acknowledgements, 300, RETAINED),
    "commits": Axis(loads.commits, 2000, RETAINED, environment={"CHRONIK_PLUGINS_LOG_STORE_SEGMENT_SIZE": "4MiB"},
                    check=loads.check_commits),
    "applications": Axis(loads.applications, 1000, RETAINED, environment={"CHRONIK_PLUGINS_LOG_STORE_SEGMENT_SIZE": "4MiB",
                                                                          "CHRONIK_STREAMS_INITIAL_REBALANCE_DELAY": "0s"}),
    "chunks": Axis(loads.chunks, 15, RETAINED, environment=MANY_CHUNKS, archived=True),
    "chunks-compacted": Axis(loads.chunks, 15, COMPACTED, ENTRY_EACH, environment=MANY_CHUNKS, archived=True),
    "elections": Axis(loads.elections, 100, RETAINED, replicated=True),
    "elections-compacted": Axis(loads.elections, 100, COMPACTED, ENTRY_EACH, replicated=True),
    "visitors": Axis(visitors.visit, 3000, RETAINED, {"memory": Growth(8 * MIB, 1)}, equip=visitors.equip,
                     environment={"CHRONIK_BROKER_MEMORY_BUDGET": "256MiB"}),
    "restarts": Axis(loads.restarts, 4, RETAINED),
}
