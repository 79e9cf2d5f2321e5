# SPDX-License-Identifier: Apache-2.0
"""One seeded sequence of requests against one broker, and its transcript.

A scenario must draw the same random numbers whatever the broker answers, until the answers differ. The transcript leaves
out what two correct brokers need not agree on: texts, addresses, clocks, generated ids, and the order of sets.
"""

import contextlib
import json
import random
import struct

from wire import NO_ID

IGNORED = {
    "throttle_time_ms",
    "error_message",
    "status_detail",
    "batch_index_error_message",
    "host",
    "port",
    "client_host",
    "cluster_id",
    "documentation",
    "log_dir",
    "total_bytes",
    "usable_bytes",
    "partition_size",
    "last_fetch_timestamp",
    "last_caught_up_timestamp",
    "replica_directory_id",
}
# Only whether these are set counts.
COUNTERS = {
    "leader_epoch",
    "producer_id",
    "coordinator_epoch",
    "transaction_start_time_ms",
    "last_timestamp",
    "group_epoch",
    "assignment_epoch",
    "member_epoch",
}
UNKNOWN_ID = bytes(range(1, 17))


def batches_of(records):
    """Offset, size and attributes of each whole batch. Kafka may end with a partial one."""
    found = []
    while len(records) >= 23 and len(records) >= (size := 12 + struct.unpack_from(">i", records, 8)[0]):
        found.append(f"{struct.unpack_from('>q', records)[0]}:{size}:{struct.unpack_from('>h', records, 21)[0]}")
        records = records[size:]
    return " ".join(found)


class Sequence:
    def __init__(self, target, seed, versions):
        self.target, self.seed, self.versions = target, seed, versions
        self.random = random.Random(seed)
        self.name = f"s{seed}-"  # begins the names of its topics, groups and transactions
        self.aliases = {}  # stable names for generated ids
        self.user = None  # sends the requests; None is the super user of the plain listener
        self.steps = []  # API, version, request, response

    def pick(self, *values):
        return self.random.choice(values)

    def usually(self, value, *others):
        return value if self.random.random() < 0.8 else self.pick(*others)

    def some(self, *values):
        """Up to three of the values, usually one, without repetition."""
        return self.random.sample(values, min(len(values), self.pick(0, 1, 1, 1, 1, 2, 3)))

    def version(self, api, lowest=0, highest=None):
        low, high = self.versions[api]
        return self.random.randint(max(low, lowest), min(high, high if highest is None else highest))

    @contextlib.contextmanager
    def sent_by(self, user):
        self.user = user
        yield
        self.user = None

    def ask(self, api, version=None, keep=None, over=None, **request):
        """Sends and records a request. `keep` reduces the response to what concerns this sequence. `over` is a
        connection to use in place of the user's."""
        version = self.version(api) if version is None else version
        try:
            response = (over or self.target.connection_of(self.user)).ask(api, version, **request)
        except TimeoutError:
            raise AssertionError(f"seed {self.seed}: no response to {api} v{version} {self.plain(request, sort=False)}") from None
        if response is not None and keep is not None:
            keep(response)
        self.steps.append([api, version, request | ({"sent_by": self.user} if self.user else {}), response])
        return response or {}

    def transcript(self):
        return [
            [api, version, self.plain(request, sort=False), self.plain(response)]
            for api, version, request, response in self.steps
        ]

    def plain(self, value, key="", sort=True):
        if isinstance(value, dict):
            ignored = IGNORED - {"host"} if "principal" in value else IGNORED  # the host of an ACL counts
            return {k: self.plain(v, k, sort) for k, v in value.items() if k not in ignored}
        if isinstance(value, list):
            items = [self.plain(item, key, sort) for item in value]
            return sorted(items, key=lambda item: json.dumps(identity(item))) if sort else items
        if isinstance(value, bytes):
            if key == "records":
                return batches_of(value)
            names = {NO_ID: "no id", UNKNOWN_ID: "unknown id"} | self.aliases
            return value.hex() if len(value) != 16 else names.get(value, "id")
        if key in COUNTERS and sort:
            return "set" if value >= (1 if key == "member_epoch" else 0) else value
        if isinstance(value, str) and len(value) > 60 and value not in self.aliases:
            return f"{value[:12]}... ({len(value)})"
        return self.aliases.get(value, value) if isinstance(value, str) else value


def identity(item):
    """The key by which the items of two responses are paired."""
    if not isinstance(item, dict):
        return item
    if "principal" in item:
        return sorted(item.items())
    return [
        str(item[key])
        for key in (
            "name",
            "topic",
            "topic_id",
            "group_id",
            "key",
            "resource_type",
            "resource_name",
            "member_id",
            "transactional_id",
            "index",
            "partition",
            "partition_index",
            "partition_id",
            "pattern_type",
            "user",
            "mechanism",
            "entity",
            "entity_type",
            "topic_name",
        )
        if key in item
    ]
