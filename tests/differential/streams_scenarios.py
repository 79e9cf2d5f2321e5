# SPDX-License-Identifier: Apache-2.0
"""Streams groups: a member joins with a good or a faulty topology, sends heartbeats, commits and leaves.

The group has one member at a time, because the brokers may break the ties of an assignment differently.
"""

from share_members import configure
from streams_members import counting

NO_TASKS = {"active_tasks": [], "standby_tasks": [], "warmup_tasks": []}


def join_request(group, topology):
    return {"group_id": group, "member_id": "me", "rebalance_timeout_ms": 60000, "process_id": "p", "topology": topology,
            **NO_TASKS}


def faulty_join(s, join):
    [part] = join["topology"]["subtopologies"]
    changes = s.pick({"source_topic_regex": ["a.*"]}, {"source_topics": ["__consumer_offsets"]}, {"source_topics": ["a b"]},
                     {"state_changelog_topics": [{"name": "fixed", "partitions": 3}]},
                     {"repartition_source_topics": [{"name": "unwritten"}]})
    wrong = s.pick({"member_id": ""}, {"instance_id": ""}, {"rebalance_timeout_ms": -1}, {"warmup_tasks": None},
                   {"topology": None}, {"member_epoch": 1}, *[{"topology": {"subtopologies": [part | changes]}}] * 4)
    s.ask("StreamsGroupHeartbeat", **join | wrong)


def streams_group(s):
    group = s.name + "app"
    configure(s.target.ask, group, {"streams.initial.rebalance.delay.ms": 0, "streams.assignment.interval.ms": 0})
    source = s.target.create(group + "-in", 2)["name"]
    changelog = s.target.create(group + "-log", s.usually(2, 1))["name"]
    join = join_request(group, counting(s.usually(source, group + "-missing"), changelog))
    faulty_join(s, join)
    epoch = s.ask("StreamsGroupHeartbeat", **join)["member_epoch"]
    who = {"group_id": group, "member_id": "me", "member_epoch": epoch}
    for _ in range(4):
        wrong = s.pick({}, {"member_epoch": epoch + 1}, {"member_epoch": -2}, {"member_id": "nobody"}, {"active_tasks": []})
        s.ask("StreamsGroupHeartbeat", **who | wrong)
        s.ask("OffsetCommit", s.pick(8, 9), group_id=group, member_id=s.usually("me", "nobody"),
              generation_id_or_member_epoch=epoch + s.pick(-1, 0, 0, 1),
              topics=[{"name": source, "partitions": [{"committed_offset": 1}]}])
    for member_epoch in epoch, -1:
        s.ask("StreamsGroupHeartbeat", **who | {"member_epoch": member_epoch})
        s.ask("StreamsGroupDescribe", group_ids=[group, group + "none"], include_authorized_operations=s.pick(True, False),
              include_topology_description=s.pick(True, False))
        s.ask("DeleteGroups", groups_names=[group])
    s.target.ask("DeleteTopics", 5, topic_names=[source, changelog], timeout_ms=30000)


def streams_access(s, group, source):
    """For the access matrix. `group` has members of another type, so a join that is allowed fails too."""
    s.ask("StreamsGroupHeartbeat", **join_request(group, {"subtopologies": [{"subtopology_id": "0", "source_topics": [source]}]}))
    s.ask("StreamsGroupDescribe", group_ids=[group])
