# SPDX-License-Identifier: Apache-2.0
"""Share groups: two members fetch and acknowledge, and an operator reads, resets and deletes the offsets."""

from chronik_process import wait_until
from log_scenarios import BASE_TIME, batch
from sequence import UNKNOWN_ID
from share_members import ACCEPT, REJECT, RELEASE, configure, partitions_of


def only_news(response):
    """Brokers may divide the same records into other ranges, and add partitions and batches that mean nothing to the client."""
    for partition in partitions_of(response):
        del partition["records"]
        partition["acquired_records"] = [[offset, found["delivery_count"]] for found in partition["acquired_records"]
                                         for offset in range(found["first_offset"], found["last_offset"] + 1)]
    response["responses"] = [topic | {"partitions": news} for topic in response["responses"] if (
        news := [p for p in topic["partitions"] if p["error_code"] or p["acknowledge_error_code"] or p["acquired_records"]])]


def only_error(response):
    """The rest of a heartbeat's response depends on how soon the partitions start."""
    for field in set(response) - {"error_code"}:
        del response[field]


class Member:
    def __init__(self, s, topic, name):
        self.s, self.topic, self.who = s, topic, {"group_id": s.name, "member_id": name}
        self.epoch, self.held = 0, []

    def join(self):
        request = self.who | {"subscribed_topic_names": [self.topic["name"]]}
        self.s.ask("ShareGroupHeartbeat", keep=only_error, **request)
        wait_until(lambda: self.s.target.ask("ShareGroupHeartbeat", 1, **request)["assignment"]["topic_partitions"],
                   60, "a start")

    def send(self, api, version, batches=(), **request):
        topics = [{"topic_id": self.topic["topic_id"], "partitions": [{"acknowledgement_batches": list(batches)}]}]
        request = self.who | {"share_session_epoch": self.epoch, "topics": topics} | request
        response = self.s.ask(api, version, keep=only_news if api == "ShareFetch" else None, **request)
        self.epoch += response["error_code"] == 0
        return response

    def fetch(self):
        response = self.send("ShareFetch", 2, max_wait_ms=5000, min_bytes=1, max_records=self.s.pick(1, 3, 4), batch_size=9,
                             share_acquire_mode=1)
        self.held += [found for partition in partitions_of(response) for found in partition["acquired_records"]]

    def acknowledge(self):
        verdicts = [self.s.pick(ACCEPT, ACCEPT, REJECT, RELEASE) for _ in range(3)]
        batches = [{"first_offset": offset, "last_offset": offset, "acknowledge_types": [verdict if count == 1 else ACCEPT]}
                   for (offset, count), verdict in zip(sorted(self.held), verdicts, strict=False)]
        self.held = sorted(self.held)[len(batches):]
        if batches:
            self.send("ShareAcknowledge", None, batches)

    def err(self):
        s = self.s
        first, last, types = s.pick((3, 2, [1]), (0, 2, [1, 1]), (0, 0, []), (0, 0, [9]), (0, 0, [4]))
        batches = [{"first_offset": first, "last_offset": last, "acknowledge_types": types}]
        unknown = [{"topic_id": UNKNOWN_ID, "partitions": [{}]}]
        wrong = s.pick({}, {}, {"share_session_epoch": 0}, {"share_session_epoch": 99}, {"member_id": "nobody"},
                       {"topics": unknown})
        self.send("ShareAcknowledge", None, batches, **wrong)
        wrong = s.pick({"member_epoch": 999}, {"member_epoch": -2}, {"member_epoch": 1, "member_id": "nobody"},
                       {"member_id": ""}, {})
        s.ask("ShareGroupHeartbeat", **self.who | wrong)


def describe(s, names):
    topics = s.pick(None, [{"topic_name": name, "partitions": [0]} for name in names])
    s.ask("DescribeShareGroupOffsets", groups=[{"group_id": s.name, "topics": topics}])
    s.ask("ShareGroupDescribe", group_ids=[s.name, s.name + "none"], include_authorized_operations=s.pick(True, False))


def administer(s, names):
    partitions = [{"start_offset": s.pick(0, 7)}]
    s.ask("AlterShareGroupOffsets", group_id=s.name, topics=[{"topic_name": name, "partitions": partitions} for name in names])
    describe(s, names)
    s.ask("DeleteShareGroupOffsets", group_id=s.usually(s.name, s.name + "none"), topics=[{"topic_name": name} for name in names])
    s.ask("DeleteGroups", groups_names=[s.name])


def share_group(s):
    configure(s.target.ask, s.name, {"share.auto.offset.reset": "earliest"})
    topic = s.target.create(s.name + "queue", 1)
    data = [{"name": topic["name"], "partition_data": [{"records": batch(80, 1, BASE_TIME)}]}]
    s.target.ask("Produce", 9, acks=-1, topic_data=data)
    members = [Member(s, topic, name) for name in "ab"]
    for member in members:
        member.join()
        member.fetch()
    for _ in range(16):
        s.pick(Member.fetch, Member.acknowledge, Member.acknowledge, Member.err)(s.pick(*members))
    administer(s, [topic["name"]])
    for member in members:
        member.send("ShareAcknowledge", None, share_session_epoch=-1, topics=[])
        s.ask("ShareGroupHeartbeat", **member.who, member_epoch=-1)
    administer(s, [topic["name"], *s.some("missing")])
    s.target.ask("DeleteTopics", 5, topic_names=[topic["name"]], timeout_ms=30000)


def share_access(s, group, topics):
    """For the access matrix. `group` is no share group; `topics` are ids by name."""
    who = {"group_id": group, "member_id": "me"}
    named = [{"topic_name": name} for name in topics]
    by_id = [{"topic_id": topic_id, "partitions": [{"partition_index": 7}]} for topic_id in topics.values()]
    s.ask("ShareGroupHeartbeat", **who, subscribed_topic_names=list(topics))
    s.ask("ShareGroupDescribe", group_ids=[group])
    s.ask("ShareFetch", keep=only_news, **who, max_records=1, batch_size=1, topics=by_id)
    s.ask("ShareAcknowledge", **who, share_session_epoch=-1, topics=by_id)
    s.ask("DescribeShareGroupOffsets", groups=[{"group_id": group, "topics": None}])
    s.ask("AlterShareGroupOffsets", group_id=group, topics=[topic | {"partitions": [{}]} for topic in named])
    s.ask("DeleteShareGroupOffsets", group_id=group, topics=named)
