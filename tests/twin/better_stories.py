# SPDX-License-Identifier: Apache-2.0
"""Faults of Apache Kafka 4.4.0 that chronik does not copy. Each story states the outcome on either broker."""

import struct

from catalog import story
from control import GROUP
from members import CLASSIC, KIP_848, Group
from request_stories import ask_coordinator
from waiting import FULL_WAIT_MS, until
from writers import Writer

INVALID_REQUEST = 42


def embedded(topic, partitions=None):
    """A list of one topic in the consumer's embedded protocol, with its partitions if any are given."""
    name = struct.pack(">ih", 1, len(topic)) + topic.encode()
    return name if partitions is None else name + struct.pack(f">{1 + len(partitions)}i", len(partitions), *partitions)


@story()
def added_partitions(s):
    """A topic grows, and a producer uses the new partition before the running group has heard of it."""
    topic, settings = s.topic("orders"), s.draw("protocol", CLASSIC, KIP_848)
    group = Group(s, topic, 1, settings | {"auto.offset.reset": "latest"})

    def await_reading(partition):
        def received():
            marker.write(topic, [(None, b"marker")], partition=partition)
            return any(record.partition == partition and record.value == b"marker" for record in group.poll())
        marker = Writer(s)
        until(received, "the group's first record")
    group.join()
    await_reading(0)
    group.commit()
    group.leave()
    s.control.ask(1, "CreatePartitions", 3, topics=[{"name": topic, "count": 2, "assignments": None}], timeout_ms=60000)
    until(lambda: all(len(s.control.partitions(topic, node)) == 2 for node in s.nodes), "the new partition")
    Writer(s).write(topic, [(None, b"early")] * 10, partition=1)
    group.join()
    await_reading(1)
    s.differs("early records", sum(record.value == b"early" for record in group.received), kafka=0, chronik=10)


@story()
def upgrade_in_a_rebalance(s):
    """A cooperative member has yet to give up half of its partitions when a KIP-848 consumer joins (KAFKA-21684)."""
    topic, name, version, no_data = s.topic("orders", 6), s.name("group"), struct.pack(">h", 1), struct.pack(">i", -1)
    subscription = version + embedded(topic) + no_data + embedded(topic, range(6))
    joined = ask_coordinator(s, name, 0, "JoinGroup", 3, group_id=name, session_timeout_ms=FULL_WAIT_MS,
                             rebalance_timeout_ms=FULL_WAIT_MS, protocol_type="consumer",
                             protocols=[{"name": "cooperative-sticky", "metadata": subscription}])
    assignment = {"member_id": joined["member_id"], "assignment": version + embedded(topic, range(3)) + no_data}
    ask_coordinator(s, name, 0, "SyncGroup", 3, group_id=name, member_id=joined["member_id"],
                    generation_id=joined["generation_id"], assignments=[assignment])
    response = {"member_epoch": 0}

    def taken():
        return sum(len(each["partitions"]) for each in (response["assignment"] or {}).get("topic_partitions", []))

    def is_assigned():
        response.update(ask_coordinator(s, name, 0, "ConsumerGroupHeartbeat", 1, group_id=name, member_id="new",
                                        member_epoch=response["member_epoch"], rebalance_timeout_ms=FULL_WAIT_MS,
                                        subscribed_topic_names=[topic], topic_partitions=[]))
        assert response["error_code"] == 0, response
        # Kafka may raise the epoch before its assignor has run.
        return response["member_epoch"] > joined["generation_id"] and (s.of_kafka or taken() > 0)
    until(is_assigned, "the new member's first assignment")
    s.differs("partitions with two owners", taken(), kafka=3, chronik=0)


@story()
def reordered_join(s):
    """Two instances of a Streams application list the topics of a join in different orders (KAFKA-21302)."""
    topics, name = [s.topic("orders", 2), s.topic("payments", 2)], s.name("group")

    def join(member, order):
        part = {"subtopology_id": "0", "source_topics": topics, "copartition_groups": [{"source_topics": order}]}
        return ask_coordinator(s, name, 0, "StreamsGroupHeartbeat", 0, group_id=name, member_id=member, process_id=member,
                               rebalance_timeout_ms=FULL_WAIT_MS, topology={"subtopologies": [part]}, active_tasks=[],
                               standby_tasks=[], warmup_tasks=[])["error_code"]
    s.note("error of the first instance", join("first", [0, 1]))
    s.differs("error of the second instance", join("second", [1, 0]), kafka=INVALID_REQUEST, chronik=0)


class StreamsInstance:
    """The heartbeats of an application whose subtopology 0 has no state, and whose subtopology 1 has a store."""

    def __init__(self, s, topics, name):
        self.s, self.name, self.epoch, self.tasks = s, name, 0, []
        self.parts = [{"subtopology_id": "0", "source_topics": topics[:1]},
                      {"subtopology_id": "1", "source_topics": topics[1:],
                       "state_changelog_topics": [{"name": s.name("store-changelog"), "replication_factor": 1}]}]

    def beat(self):
        """Returns the number of its tasks."""
        group = self.s.name("group")
        joining = {"topology": {"subtopologies": self.parts}, "rebalance_timeout_ms": FULL_WAIT_MS}
        response = ask_coordinator(self.s, group, 0, "StreamsGroupHeartbeat", 0, group_id=group, member_id=self.name,
                                   member_epoch=self.epoch, process_id=self.name, active_tasks=self.tasks,
                                   standby_tasks=[], warmup_tasks=[], **({} if self.epoch else joining))
        assert response["error_code"] == 0, response
        self.epoch = response["member_epoch"]
        if response["active_tasks"] is not None:
            self.tasks = response["active_tasks"]
        return sum(len(each["partitions"]) for each in self.tasks)

    def stateful_tasks(self):
        return sum(len(each["partitions"]) for each in self.tasks if each["subtopology_id"] == "1")


@story()
def stateful_tasks(s):
    """A Streams application with six stateless and six stateful tasks grows from one instance to four."""
    topics, instances = [s.topic("clicks", 6), s.topic("orders", 6)], []
    s.control.configure(s.name("group"), {"streams.initial.rebalance.delay.ms": 0}, GROUP)
    for size in (1, 2, 3, 4):
        instances.append(StreamsInstance(s, topics, f"instance{size}"))
        until(lambda size=size: [each.beat() for each in instances] == [12 // size] * size, "an even assignment", 0.3)
    s.differs("most stateful tasks of an instance", max(each.stateful_tasks() for each in instances), kafka=3, chronik=2)
