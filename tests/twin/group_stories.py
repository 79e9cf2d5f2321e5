# SPDX-License-Identifier: Apache-2.0
"""Consumer groups whose members come and go, and the tools that watch them."""

import functools
import struct

import confluent_kafka
from brokers import COORDINATOR_PARTITIONS
from catalog import story
from control import COORDINATOR_NOT_READY, GROUP, LATEST
from members import CLASSIC, KIP_848, Group
from readers import Librdkafka, digest, reset_group, resume_group, summary
from waiting import until
from writers import Writer

OFFSETS = "__consumer_offsets"


def scale(s, settings):
    """Members join and leave between bursts of records. Each record is received once."""
    partitions = s.draw("partitions", 4, 7)
    topic, writer = s.topic("orders", partitions), Writer(s)
    group = Group(s, topic, partitions, settings)
    for step, size in enumerate(s.draw("members", [1, 2, 3, 2], [2, 1, 3, 1], [3, 2, 4, 3])):
        while len(group.members) < size:
            group.join()
        while len(group.members) > size:
            group.leave(s.random.randrange(len(group.members)))
        s.note(f"shares at step {step}", group.await_balance())
        group.await_values(writer.fill(topic, partitions, s.random.randint(1, 30)))
        group.commit()
    s.note("received", digest(sorted(group.received)))
    s.note("duplicates", len(group.received) - writer.sent)
    s.note("committed", group.members[0].committed(range(partitions)))
    s.note("errors", group.errors)
    return group


@story(share=2)
def rebalance(s):
    """A group on the classic protocol scales up and down. A console then lists the group and its members."""
    assignor = s.draw("assignor", "range", "roundrobin", "cooperative-sticky")
    scale(s, CLASSIC | {"partition.assignment.strategy": assignor})
    name = s.name("group")
    [listed] = s.control.ask(s.control.coordinator(name), "DescribeGroups", 5, groups=[name])["groups"]
    s.note("described", [listed["group_state"], listed["protocol_data"], len(listed["members"])])
    s.note("listed", sum(group["group_id"] == name for node in s.nodes
                         for group in s.control.ask(node, "ListGroups", 4)["groups"]))


@story()
def rebalance_kip_848(s):
    """A group on the protocol of KIP-848, with a heartbeat interval of its own, scales up and down."""
    s.control.configure(s.name("group"), {"consumer.heartbeat.interval.ms": 500}, GROUP)
    scale(s, KIP_848 | {"group.remote.assignor": s.draw("assignor", "uniform", "range")})


@story()
def pattern_subscription(s):
    """A consumer subscribes to a pattern, which the broker resolves. It gets the matching topics, and no other."""
    s.control.configure(s.name("group"), {"consumer.heartbeat.interval.ms": 500}, GROUP)
    writer, topics = Writer(s), [s.topic(suffix) for suffix in ("in-a", "in-b", "out")]
    values = [writer.fill(topic, 1, s.random.randint(1, 20)) for topic in topics]
    group = Group(s, None, 0, KIP_848)
    group.join(f"^{s.name('in')}-.*")
    group.await_values(values[0] + values[1])
    s.note("topics", sorted(each.topic for each in group.members[0].consumer.assignment()))
    s.note("received", digest(sorted(record.value for record in group.received)))


@story()
def deleted_offsets(s):
    """An operator deletes the only offset of a group that never had members, and names a topic without partitions too.
    The reset policy then applies."""
    topic, name = s.topic("orders"), s.name("group")
    Writer(s).fill(topic, 1, 20)
    reset_group(s, topic, s.random.randint(1, 19))
    s.note("before", summary(resume_group(s, topic, Librdkafka)))
    topics = [{"name": s.topic("idle")}, {"name": topic, "partitions": [{"partition_index": 0}]}]
    response = s.control.ask(s.control.coordinator(name), "OffsetDelete", 0, group_id=name, topics=topics)
    s.note("error", response["error_code"])
    policy = s.draw("auto.offset.reset", "earliest", "latest")
    s.note("after", summary(resume_group(s, topic, Librdkafka, {"auto.offset.reset": policy})))


@story()
def eager_committer(s):
    """A consumer commits after each record without waiting, and then rewinds. The last commit holds."""
    topic, results, count = s.topic("orders"), [], s.random.randint(50, 200)
    with Librdkafka(s, topic, {"on_commit": lambda error, _: results.append(error and error.name())}) as reader:
        reader.committed([0])  # commits that wait for a coordinator would be retried in any order
        for offset in [*range(1, count), s.random.randrange(count)]:
            reader.consumer.commit(offsets=[confluent_kafka.TopicPartition(topic, 0, offset)], asynchronous=True)
        reader.read_until(lambda: len(results) == count, "the results of the commits")
        s.note("errors", sorted(set(filter(None, results))))
        s.note("committed", reader.committed([0]))


def offsets_partition(group):
    """The partition of a group in the offsets topic, by Java's hash of its name."""
    code = functools.reduce(lambda code, letter: (31 * code + letter) % 2**32, group.encode(), 0)
    return abs(code - (code >> 31 << 32)) % COORDINATOR_PARTITIONS


def commit_much(s, topic, partitions, offset):
    """Writes about 4 kB for each partition into the offsets topic."""
    name = s.name("busy")
    offsets = [{"partition_index": i, "committed_offset": offset, "committed_metadata": "m" * 4000} for i in partitions]

    def committed():
        response = s.control.ask(s.control.coordinator(name), "OffsetCommit", 8, group_id=name,
                                 topics=[{"name": topic, "partitions": offsets}])
        return response["topics"][0]["partitions"][0]["error_code"] not in COORDINATOR_NOT_READY
    until(committed, "a commit")


@story()
def lag_monitor(s):
    """A monitor reads the offsets topic, and is about a megabyte behind a group that commits 20 MB. Burrow gives up a
    partition at OFFSET_OUT_OF_RANGE."""
    partitions, commits = range(10), s.draw("commits between reads", 20, 40)
    topic, name = s.place("orders", [[1]] * len(partitions)), s.name("busy")
    partition, key = offsets_partition(name), struct.pack(">h", len(name)) + name.encode()
    place, seen = s.control.offset(OFFSETS, LATEST, partition), set()
    with Librdkafka(s, OFFSETS, {"auto.offset.reset": "none", "fetch.max.wait.ms": 100}) as monitor:
        for first in range(0, 520, commits):
            for offset in range(first, first + commits):
                commit_much(s, topic, partitions, offset)
            records = monitor.assign({partition: place}).read_to_end([partition])
            if monitor.errors:
                break
            seen |= {struct.unpack_from(">q", each.value, 2)[0] for each in records
                     if each.key[:2] == b"\0\1" and each.key[2:].startswith(key) and each.value}
            place = monitor.ends[partition]
            monitor.assign({}).records.clear()  # it would otherwise read ahead
        s.note("errors", sorted(set(monitor.errors)))
    s.note("last offset seen", max(seen, default=None))
