# SPDX-License-Identifier: Apache-2.0
"""Loads that run on a node of 2 shards and on one of 32, and how much more each of their counts may be on the larger."""

import contextlib
import dataclasses
import os
import pathlib
import time
from collections.abc import Callable

from age.client import LATEST, TOPIC, Client, batch, batches_in, produce_request
from archive_sinks import DirectorySink
from broker_metrics import total
from chronik_process import Chronikd, deadline_for
from cluster_nodes import admin, default_directory

FEW, MANY = 2, 32
SETTINGS = """[broker]
shards = {shards}
memory_budget = "4GiB"
log_retention_check_interval = "{retention_check}"
"""


@contextlib.contextmanager
def node_with_topic(shards, partitions, topic_configs=None, settings="", retention_check="5m"):
    """Yields a node that serves TOPIC, and a client of it."""
    config = SETTINGS.format(shards=shards, retention_check=retention_check) + settings
    with Chronikd(["--check-plugins", "off"], config) as node, contextlib.closing(Client(node.address)) as client:
        configs = [{"name": name, "value": value} for name, value in (topic_configs or {}).items()]
        topic = {"name": TOPIC, "num_partitions": partitions, "replication_factor": 1, "configs": configs}
        client.call("CreateTopics", 2, topics=[topic], timeout_ms=deadline_for(30) * 1000)
        client.offsets(LATEST, partitions)
        yield node, client


def scheduled(node):
    """Returns the microseconds of CPU that the node's threads have had, and how often they were put on a core."""
    rows = [path.read_text().split() for path in pathlib.Path(f"/proc/{node.process.pid}/task").glob("*/schedstat")]
    return sum(int(row[0]) for row in rows) // 1000, sum(int(row[2]) for row in rows)


def tiered_read(shards):
    """One consumer reads 64 MiB that are only in the archive."""
    batches = 1024
    tiered = {"remote.storage.enable": "true", "local.retention.ms": "1"}
    with (DirectorySink(default_directory()) as sink,
          node_with_topic(shards, 1, tiered, '[archive]\nmax_delay = "4s"\n' + sink.config, "200ms") as (node, client)):
        def has_left_the_disk():
            return admin(node, "GET", f"/v1/partitions?topic={TOPIC}")[1]["partitions"][0]["local"]["local_bytes"] < 1 << 20

        def requests():
            return int(total([node], "chronik_raft_snapshot_sink_latency_ms_count"))
        client.repeat(batch(None, os.urandom(64 << 10)), batches)
        node.await_event(has_left_the_disk, 60, "the records have left the disk")
        before = requests()
        read = sum(records for part in client.scan() for _, records in batches_in(part["records"]))
        assert read == batches, f"the consumer got {read} of {batches} records"
        return {"requests to the sink": requests() - before}


def waiting_fetch(shards):
    """Single records go to 64 partitions in turn, while a consumer waits on all of them."""
    partitions, records = 64, 512
    with node_with_topic(shards, partitions) as (node, producer), contextlib.closing(Client(node.address)) as consumer:
        wanted = [{"partition": index, "fetch_offset": 0, "partition_max_bytes": 1 << 20} for index in range(partitions)]

        def deliver(index):
            # The wait outlasts the client's timeout, so a lost wake-up fails the run.
            consumer.send("Fetch", 4, {"replica_id": -1, "max_wait_ms": deadline_for(60) * 1000, "min_bytes": 1,
                                       "max_bytes": 1 << 20, "topics": [{"topic": TOPIC, "partitions": wanted}]})
            time.sleep(0.002)  # no event shows that the Fetch waits; one that does not yet only lowers the counts
            request = produce_request(batch(None, b"value"))
            request["topic_data"][0]["partition_data"][0]["index"] = index
            producer.call("Produce", 3, **request)
            parts = consumer.receive("Fetch", 4)["responses"][0]["partitions"]
            served = [part["partition_index"] for part in parts if part["records"]]
            assert served == [index], f"a record for partition {index} came from {served}"
            wanted[index]["fetch_offset"] += 1
        for index in range(partitions):  # a partition's first record creates its files
            deliver(index)
        before = scheduled(node)
        for number in range(records):
            deliver(number % partitions)
        cpu, runs = ((after - begin) // records for after, begin in zip(scheduled(node), before, strict=True))
        return {"thread runs for a record": runs, "CPU for a record, µs": cpu}


def spread_writes(shards):
    """Each request has a small batch for each of 64 partitions.

    One request is in flight, so that both nodes get the same load: a faster node would merge more requests into a sync.
    """
    partitions = 64
    with node_with_topic(shards, partitions) as (node, client):
        def syncs():
            return int(total([node], "chronik_log_wal_syncs_total"))
        before = syncs()
        request = produce_request(batch(None, os.urandom(1000)), partitions)
        for _ in range(500):
            client.call("Produce", 3, **request)
        return {"syncs of the journals": syncs() - before}


@dataclasses.dataclass(frozen=True)
class Comparison:
    """`load` takes the number of shards and returns counts by name. A count without a factor is only printed."""

    load: Callable[[int], dict[str, int]]
    factors: dict[str, float]


COMPARISONS = {
    "tiered-read": Comparison(tiered_read, {"requests to the sink": 2}),
    "spread-writes": Comparison(spread_writes, {"syncs of the journals": 1.5}),
    "waiting-fetch": Comparison(waiting_fetch, {"thread runs for a record": 2}),
}
