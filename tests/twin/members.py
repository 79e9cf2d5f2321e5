# SPDX-License-Identifier: Apache-2.0
"""The members of a consumer group, polled in turn by the story's thread."""

from readers import Librdkafka
from waiting import FULL_WAIT_MS, until

CLASSIC = {"session.timeout.ms": FULL_WAIT_MS, "heartbeat.interval.ms": 300}
KIP_848 = {"group.protocol": "consumer"}


class Group:
    def __init__(self, stage, topic, partitions, settings):
        self.stage, self.topic, self.partitions = stage, topic, partitions
        self.settings = {"auto.offset.reset": "earliest"} | settings
        self.members, self.received, self.errors = [], [], []

    def join(self, subscription=None):
        member = Librdkafka(self.stage, self.topic, self.settings)
        member.consumer.subscribe([subscription or self.topic])
        self.members.append(member)

    def leave(self, index=0):
        self.members.pop(index).close()

    def poll(self):
        """Returns the new records."""
        first = len(self.received)
        for member in self.members:
            member.poll(0.05)
            self.received += member.records
            self.errors += member.errors
            member.records, member.errors = [], []
        return self.received[first:]

    def await_balance(self):
        """Waits until each partition has one owner and the shares are even, and returns their sizes."""
        def balanced():
            self.poll()
            shares = [[each.partition for each in member.consumer.assignment()] for member in self.members]
            sizes = sorted(map(len, shares))
            owned = sorted(partition for share in shares for partition in share)
            return owned == list(range(self.partitions)) and sizes[0] >= max(sizes[-1] - 1, 1) and sizes
        return until(balanced, "a balanced assignment", 0)

    def await_values(self, values):
        def received():
            self.poll()
            return {record.value for record in self.received} >= set(values)
        until(received, "the group's records", 0)

    def commit(self):
        """Each member commits all that the group has received from its partitions."""
        ends = {record.partition: record.offset + 1 for record in self.received}
        for member in self.members:
            member.commit({each.partition: ends[each.partition] for each in member.consumer.assignment()})
