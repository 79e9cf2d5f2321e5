# SPDX-License-Identifier: Apache-2.0
"""Workloads of compare.py on brokers that are started for them: how fast they serve, what they cost at rest, and how a cluster
bears that a node goes. Each is a function of a report and measures one pair.
"""

import contextlib
import time

import brokers
import figures
from brokers import bench
from chronik_process import wait_until
from cluster_nodes import Writer

BULK_PARTITIONS = 6


@contextlib.contextmanager
def serving(size, options, kind):
    with brokers.running(size, options.on, [kind]) as (broker,):
        with brokers.awake(broker):
            yield broker


def one_node(options, report):
    """A node that has nothing to do; from exec on its data directory to the first ack; then with 1,000 partitions."""
    for kind in options.brokers:
        with serving(1, options, kind) as broker:
            if "start" in options.only:
                report.add("Memory, MiB", "idle", broker.name, broker.rss_mib())
                start(report, broker)
            if "partitions" in options.only:
                bench(broker, "produce", "--partitions", 1000, "--messages", 1000, "--topic", "many")
                report.add("CPU at rest, % of a core", "1,000 partitions", broker.name, max(0.01, broker.at_rest()))  # 0 has no ratio
                report.add("Memory, MiB", "1,000 partitions", broker.name, broker.rss_mib())


def start(report, broker):
    bench(broker, "produce", "--messages", 1000, "--topic", "first")
    broker.terminate(1)
    begin = time.monotonic()
    broker.launch(1)
    port = int(broker.addresses.rsplit(":", 1)[1])
    request = figures.produce_request("first")
    while not figures.acked(port, request, "first"):
        assert time.monotonic() < begin + 120, f"{broker.name}: no message was acked"
        time.sleep(0.0005)
    report.add("Start to first ack, ms", "one node", broker.name, (time.monotonic() - begin) * 1e3)


def three_nodes(options, report):
    for kind in options.brokers:
        with serving(3, options, kind) as broker:
            if "catchup" in options.only:
                catch_up(options, report, broker)
            if "failover" in options.only:
                failover(report, broker)


def catch_up(options, report, broker):
    """A follower is stopped, misses what is produced, and starts again: until it is in sync for all partitions."""
    mib, node = 128 if options.short else 1024, 3
    flags = ["--topic", "bulk", "--partitions", BULK_PARTITIONS, "--replication_factor", 3, "--size", 16384, "--distinct"]
    admin = broker.admin()

    def in_sync():
        partitions = admin.list_topics("bulk", timeout=10).topics["bulk"].partitions.values()
        return [node in partition.isrs for partition in partitions]
    bench(broker, "produce", *flags, "--messages", 1000)
    wait_until(lambda: all(in_sync()), 60, "all are in sync")
    broker.terminate(node)
    bench(broker, "produce", *flags, "--messages", mib * 64)
    wait_until(lambda: not any(in_sync()), 60, "the follower is known to be behind")
    begin = time.monotonic()
    broker.launch(node)
    wait_until(lambda: all(in_sync()), 300, "the follower is in sync again")
    report.add("Start until in sync again, s", f"{mib:,} MiB missed, {BULK_PARTITIONS} partitions, RF 3", broker.name,
               time.monotonic() - begin)


def failover(report, broker):
    """The gap between acks at a steady load when the node that leads is killed."""
    bench(broker, "produce", "--messages", 10000, "--topic", "gap", "--replication_factor", 3)
    brokers.await_in_sync(broker)
    writer = Writer(broker.addresses, "gap")
    wait_until(lambda: len(writer.acked) > 500, 60, "a steady load")
    leader = broker.admin().list_topics("gap", timeout=10).topics["gap"].partitions[0].leader
    killed, acked = time.monotonic(), len(writer.acked)
    broker.kill(leader)
    wait_until(lambda: len(writer.acked) > acked + 2000, 120, "acks again")
    writer.stop()
    report.add("Gap between acks after kill -9, s", "leader of 3 nodes", broker.name, writer.longest_gap(killed))
