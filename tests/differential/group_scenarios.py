# SPDX-License-Identifier: Apache-2.0
"""Scenarios about consumer groups and their offsets. A group has one member at a time, so that no request waits."""

import struct

from sequence import UNKNOWN_ID

SUBSCRIPTION = struct.pack(">hih", 0, 1, 5) + b"fixed" + struct.pack(">i", -1)


class Group:
    """Requests that apply to any kind of group."""

    def __init__(self, s):
        self.s, self.id, self.member, self.generation, self.instance = s, s.name + "group", "", -1, None

    def group(self):
        return self.id if self.s.random.random() < 0.93 else self.s.name + "none"

    def who(self):
        """Member id and generation."""
        own = self.member, self.generation
        return self.s.usually(own, ("", -1), ("stranger", self.generation), (self.member, self.generation + 5))

    def topics(self):
        return [
            {"name": name, "topic_id": topic_id}
            for name, topic_id in self.s.usually([("fixed", self.s.target.fixed["topic_id"])], [("missing", UNKNOWN_ID)], [])
        ]

    def partitions(self):
        return self.s.usually(self.s.some(0, 1), [2], [0, 2], [-1])

    def commit(self):
        s, (member, generation) = self.s, self.who()
        s.ask(
            "OffsetCommit",
            group_id=self.group(),
            member_id=member,
            generation_id_or_member_epoch=generation,
            group_instance_id=self.instance,
            topics=[
                topic
                | {
                    "partitions": [
                        {
                            "partition_index": p,
                            "committed_offset": s.usually(5, 0, -1, -5, 2**63 - 1),
                            "committed_leader_epoch": s.pick(-1, 0, 3),
                            "committed_metadata": s.usually("m", None, "", "m" * 4096, "m" * 4097),
                        }
                        for p in self.partitions()
                    ]
                }
                for topic in self.topics()
            ],
        )

    def fetch(self):
        s, group = self.s, self.group()
        topics = s.usually([topic | {"partition_indexes": self.partitions()} for topic in self.topics()], None)
        s.ask(
            "OffsetFetch",
            group_id=group,
            groups=[{"group_id": group, "topics": topics}],
            topics=topics and [{"name": t["name"], "partition_indexes": t["partition_indexes"]} for t in topics],
        )

    def delete_offsets(self):
        self.s.ask(
            "OffsetDelete",
            group_id=self.group(),
            topics=[
                {"name": t["name"], "partitions": [{"partition_index": p} for p in self.partitions()]} for t in self.topics()
            ],
        )

    def delete(self):
        self.s.ask("DeleteGroups", groups_names=self.s.some(self.id, self.id + "-none"))

    def describe(self):
        s = self.s
        groups, operations = s.usually([self.id], [], [self.id + "-none"]), s.pick(False, True)
        if s.pick(False, True):
            s.ask("DescribeGroups", groups=groups, include_authorized_operations=operations)
        else:
            s.ask("ConsumerGroupDescribe", group_ids=groups, include_authorized_operations=operations)

    def any_request(self):
        self.s.pick(
            self.commit, self.commit, self.commit, self.fetch, self.fetch, self.delete_offsets, self.delete, self.describe
        )()

    def list(self):
        def own(response):
            response["groups"] = [group for group in response["groups"] if group["group_id"] == self.id]

        self.s.ask(
            "ListGroups",
            keep=own,
            states_filter=self.s.some("Stable", "empty", "Nonsense"),
            types_filter=self.s.some("classic", "Consumer", "nonsense"),
        )

    def clean_up(self):
        """Keeps the list of all groups short."""
        self.s.target.ask("DeleteGroups", 2, groups_names=[self.id, self.s.name + "none"])


class ClassicGroup(Group):
    def join(self):
        s, version = self.s, self.s.version("JoinGroup")
        if not self.member:
            self.instance = s.pick(None, "instance") if version >= 5 else None
        request = {
            "group_id": s.usually(self.id, self.id, ""),
            "member_id": s.usually(self.member, self.member, "stranger"),
            "session_timeout_ms": s.usually(60000, 6000, 5999, 1800000, 1800001),
            "rebalance_timeout_ms": 60000,
            "group_instance_id": self.instance,
            "protocol_type": s.usually("consumer", "consumer", "", "connect"),
            "protocols": [{"name": name, "metadata": SUBSCRIPTION} for name in s.usually(["range"], [], ["sticky", "range"])],
        }
        response = s.ask("JoinGroup", version, **request)
        if response.get("member_id") not in (None, "", "stranger"):
            s.aliases[response["member_id"]] = "member"
        if response.get("error_code") == 79:  # MEMBER_ID_REQUIRED
            response = s.ask("JoinGroup", version, **request | {"member_id": response["member_id"]})
        if response.get("error_code") == 0:
            self.member, self.generation = response["member_id"], response["generation_id"]

    def sync(self):
        s, (member, generation) = self.s, self.who()
        s.ask(
            "SyncGroup",
            group_id=self.group(),
            member_id=member,
            generation_id=generation,
            group_instance_id=self.instance,
            protocol_type=s.usually(None, "consumer", "connect"),
            protocol_name=s.usually(None, "range", "sticky"),
            assignments=[{"member_id": name, "assignment": b"share"} for name in s.usually([self.member], [], ["stranger"])],
        )

    def heartbeat(self):
        member, generation = self.who()
        self.s.ask(
            "Heartbeat",
            group_id=self.group(),
            member_id=member,
            generation_id=generation,
            group_instance_id=self.s.usually(self.instance, None, "another"),
        )

    def leave(self, member=None):
        member = self.who()[0] if member is None else member
        response = self.s.ask(
            "LeaveGroup", group_id=self.id, member_id=member, members=[{"member_id": member, "group_instance_id": self.instance}]
        )
        if all(part["error_code"] == 0 for part in [response, *response.get("members", [])]):
            self.member, self.generation, self.instance = "", -1, None


class ConsumerGroup(Group):
    def beat(self, **request):
        response = self.s.ask("ConsumerGroupHeartbeat", **{"group_id": self.id, "member_id": "me"} | request)
        if response.get("error_code") == 0:
            self.member, self.generation = ("me", response["member_epoch"]) if response["member_epoch"] > 0 else ("", -1)

    def join(self):
        s = self.s
        self.beat(
            member_epoch=0,
            group_id=s.usually(self.id, self.id, ""),
            rebalance_timeout_ms=s.usually(60000, 60000, -1, 0),
            subscribed_topic_names=s.usually(["fixed"], [], None, ["missing"], ["fixed", "fixed"], [""]),
            subscribed_topic_regex=s.usually(None, None, None, "("),
            topic_partitions=s.usually([], [], None),
            server_assignor=s.usually(None, "range", "uniform", "nonsense"),
            rack_id=s.usually(None, "rack", ""),
            instance_id=s.usually(None, None, ""),
        )

    def heartbeat(self):
        s = self.s
        self.beat(member_id=s.usually("me", "me", "stranger", ""), member_epoch=s.usually(max(1, self.generation), 100, -3))

    def leave(self, member="me"):
        self.beat(member_id=member, member_epoch=-1)


def offsets(s):
    group = Group(s)
    for _ in range(7):
        group.any_request()
    group.list()
    group.clean_up()


def membership(s, group, *requests):
    group.join()
    for _ in range(8):
        s.pick(group.join, group.heartbeat, group.heartbeat, group.leave, group.list, *[group.any_request] * 4, *requests)()
    if group.member:
        group.leave(group.member)
    group.clean_up()


def classic_group(s):
    group = ClassicGroup(s)
    membership(s, group, group.sync, group.sync)


def consumer_group(s):
    membership(s, ConsumerGroup(s))
