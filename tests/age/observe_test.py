# SPDX-License-Identifier: Apache-2.0
"""Goal: no admin route, page or Kafka API holds a shard for long or takes much memory, on a node with 100,000 partitions.

Method: runs each probe of probes.py, and reads the CPU time of its longest turn from the node's metrics. --small measures
nothing, and only counts: a response that grows with the partitions must have been built in slices, and be complete.
"""

import argparse
import concurrent.futures
import json
import pathlib
import sys

from age.client import Client, batch, errors_in
from age.probes import GROUP, Topic, api_probes, fill, page_probes, route_probes
from broker_metrics import scrape, total
from chronik_process import deadline_for, wait_until
from cluster_nodes import SteadyCluster, admin, await_healthy, ctl
from differential.wire import APIS, Connection

SETTINGS = """replication_factor = 1
min_insync_replicas = 1
[broker]
shards = 2
memory_budget = "4GiB"
[groups]
offsets_topic_partitions = 1
[transactions]
state_topic_partitions = 1
"""
FULL, SMALL = [20000] + [500] * 160, [2100] + [10] * 40
TURN_SECONDS_MAX = 0.1
BYTES_PER_PARTITION_MAX = 2048
# These walk all partitions for a short response.
SLICED = {"/v1/cluster/health", "/v1/broker/safe-to-stop", "/v1/balance", "/v1/partitions/{}/{}/placement", "/v1/stores",
          "ElectLeaders", "status"}
# These have long responses without slices: a fixed size, a page, or one step of a coordinator.
UNSLICED = {"/v1/config", "DescribeTopicPartitions", "OffsetFetch", "DescribeShareGroupOffsets"}


class LargeNode(SteadyCluster):
    def make_node(self, number, client, config):
        node = super().make_node(number, client, config)
        node.args[node.args.index("--check-plugins") + 1] = "off"  # the checks would count as the shards' time
        return node


def populate(node, client, sizes):
    """Creates the topics. GROUP has an offset in each partition, and lags by one record in the first topic's last."""
    topics = []
    for number, size in enumerate(sizes):
        asked = {"name": f"observed-topic-{number:03}", "num_partitions": size, "replication_factor": 1}
        [created] = client.ask("CreateTopics", 7, topics=[asked], timeout_ms=deadline_for(30) * 1000)["topics"]
        assert created["error_code"] == 0, created
        topics.append(Topic(asked["name"], created["topic_id"], size))
    client.call("FindCoordinator", 0, key=GROUP)
    await_healthy([node])
    for topic in topics:
        for first in range(0, topic.partitions, 500):
            partitions = [{"partition_index": index} for index in range(topic.partitions)[first:first + 500]]
            client.call("OffsetCommit", 2, group_id=GROUP, topics=[{"name": topic.name, "partitions": partitions}])
    data = [{"index": sizes[0] - 1, "records": batch(None, b"v")}]
    client.call("Produce", 3, acks=-1, timeout_ms=deadline_for(30) * 1000,
                topic_data=[{"name": topics[0].name, "partition_data": data}])
    return topics


def check_complete(node, client, topics):
    """No slice loses, repeats or misplaces a partition, also if several clients ask at once."""
    def names(rows):
        return sorted((row["name"], one["partition_index"]) for row in rows for one in row["partitions"])

    def from_metadata():
        connection = Connection(node.address, deadline_for(30))
        rows = connection.ask("Metadata", 1)["topics"]
        connection.close()
        return names(rows)

    def from_route():
        rows = admin(node, "GET", "/v1/partitions")[1]["partitions"]
        assert [(row["topic"], row["partition"]) for row in rows[1:] if row["local"]["high_watermark"]] == [written]
        return [(row["topic"], row["partition"]) for row in rows]
    written = topics[0].name, topics[0].partitions - 1
    expected = [("__consumer_offsets", 0)] + [(topic.name, index) for topic in topics for index in range(topic.partitions)]
    with concurrent.futures.ThreadPoolExecutor(6) as pool:
        for listed in [pool.submit(ask) for ask in (from_metadata, from_route) * 3]:
            assert listed.result() == expected
    assert names(client.ask("DescribeLogDirs", 1)["results"][0]["topics"]) == expected
    offsets = client.ask("ListOffsets", 1, **fill(APIS["ListOffsets"].request.root, topics))
    assert not errors_in(offsets)
    assert [one["offset"] for row in offsets["topics"] for one in row["partitions"]] == [at == written for at in expected[1:]]
    assert admin(node, "GET", "/v1/balance")[1]["nodes"][0]["leaders"] == len(expected)
    status = ctl(node, "--format", "json", "cluster", "status")
    assert json.loads(status.stdout)["partitions"] == {"count": len(expected), "with_leader": len(expected)}, status
    wait_until(lambda: total([node], "chronik_consumer_group_lag", topic=written[0]) == 1, 30, "the group's lag is exported")


def run_with_memory(node, probe):
    """Returns the size of the response, and by how much the node's resident memory rose meanwhile."""
    def peak():
        return int((process / "status").read_text().split("VmHWM:")[1].split()[0]) << 10
    process = pathlib.Path(f"/proc/{node.process.pid}")
    (process / "clear_refs").write_text("5")  # resets the peak
    before = peak()
    return len(probe.run()), peak() - before


def judge(results, metrics, partitions, small):
    """Prints a row for each probe that is large or fails, and returns whether all pass."""
    def values(name, activity):
        return [value for labels, value in metrics.get(name, []) if labels["activity"] == activity]
    passed = True
    print(f"{len(results)} probes, {partitions} partitions\n{'':44}  response   memory  longest turn")
    for name, activity, size, memory in results:
        turn = max(values("chronik_shard_longest_turn_cpu_seconds", activity), default=0)
        scans = activity in SLICED or (size > 4 * partitions and activity not in UNSLICED)
        faults = [text for text, found in (
            ("is not sliced", scans and not values("chronik_shard_slices_total", activity)),
            ("holds a shard", not small and turn > TURN_SECONDS_MAX),
            ("takes too much memory", not small and memory > BYTES_PER_PARTITION_MAX * partitions)) if found]
        passed = passed and not faults
        if faults or scans or turn:
            shown = f"{turn * 1000:.0f}" if turn else "< 10"
            print(f"{name:44}{size >> 10:6} KiB {memory >> 20:4} MiB {shown:>10} ms  {', '.join(faults)}")
    return passed


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--small", action="store_true", help="2,500 partitions, and no limits on time or memory")
    parser.add_argument("-v", action="store_true", help=argparse.SUPPRESS)  # ctest passes it to every Python test
    small = parser.parse_args().small
    sizes = SMALL if small else FULL
    with LargeNode(1, SETTINGS) as cluster:
        node = cluster.nodes[1]
        client = Client(node.address)
        topics = populate(node, client, sizes)
        if small:
            check_complete(node, client, topics)
        sources = route_probes(node, topics[0]), page_probes(node, topics[0]), api_probes(node, client, topics, topics[-1])
        results = [(probe.name, probe.activity, *run_with_memory(node, probe)) for source in sources for probe in source]
        return 0 if judge(results, scrape(node), sum(sizes), small) else 1


if __name__ == "__main__":
    sys.exit(main())
