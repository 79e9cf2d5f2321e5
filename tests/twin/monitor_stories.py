# SPDX-License-Identifier: Apache-2.0
"""Lag monitors that read the offsets topic, as Burrow and kminion do."""

import itertools
import struct

from catalog import story
from control import COORDINATOR_NOT_READY, EARLIEST, LATEST
from group_stories import OFFSETS, commit_much, offsets_partition
from readers import Librdkafka
from waiting import until


def watched_groups(records, names):
    """Returns those of the groups that have an offset once the records are applied."""
    last = {record.key: record.value for record in records}
    return [name for name in names
            if any(value and key.startswith(struct.pack(">hh", 1, len(name)) + name.encode()) for key, value in last.items())]


def delete_group(s, name):
    def error():
        code = s.control.ask(s.control.coordinator(name), "DeleteGroups", 2, groups_names=[name])["results"][0]["error_code"]
        return code not in COORDINATOR_NOT_READY and [code]
    return until(error, "the deletion of a group")[0]


@story()
def paused_monitor(s):
    """A monitor pauses. Meanwhile a group is deleted, another is deleted and comes back, and a third commits 20 MB, which
    makes chronik cut the log. The monitor must then stop alerting on the first group, and only on that."""
    partitions, partition = range(10), offsets_partition(s.name("busy"))
    topic = s.place("orders", [[1]] * len(partitions))
    neighbours = (name for number in itertools.count() if offsets_partition(name := s.name(f"g{number}")) == partition)
    names = deleted, returned, _ = list(itertools.islice(neighbours, 3))

    def commit(name):
        with Librdkafka(s, topic, {"group.id": name}) as member:
            member.commit({0: 0, 1: 0})

    with Librdkafka(s, OFFSETS, {"auto.offset.reset": "none", "fetch.max.wait.ms": 100}) as monitor:
        place = s.control.offset(OFFSETS, LATEST, partition)
        for name in names:
            commit(name)
        s.note("before", watched_groups(monitor.assign({partition: place}).read_to_end([partition]), names))
        place = monitor.ends[partition]
        monitor.assign({})
        s.note("deletions", [delete_group(s, deleted), delete_group(s, returned)])
        commit(returned)
        end = s.control.offset(OFFSETS, LATEST, partition)
        for offset in range(520):
            commit_much(s, topic, partitions, offset)
        if s.of_kafka:  # Kafka's log start stays
            until(lambda: s.control.offset(OFFSETS, EARLIEST, partition) >= end, "the cut", 0.5)
        monitor.assign({partition: place}).read_to_end([partition])
        s.note("errors", monitor.errors)
        s.note("after", watched_groups(monitor.records, names))
