# SPDX-License-Identifier: Apache-2.0
"""The topics, groups, transactions and ACLs that the super user prepares for one sequence of the access matrix."""

import struct

from acl_sets import EVERY_ACL, EXISTING, MISSING
from chronik_process import wait_until
from log_scenarios import BASE_TIME, batch
from sequence import UNKNOWN_ID


def error_codes(value):
    if isinstance(value, dict):
        return {code for key, item in value.items() for code in ([item] if key.endswith("error_code") else error_codes(item))}
    return {code for item in value for code in error_codes(item)} if isinstance(value, list) else set()


class Fixture:
    """Of the names in `existing`, each is a topic, a group with offsets of all topics, and a transactional id.

    The group `classic` has a member, and so has `consumer`, a KIP-848 group. The transactions in `open` have written to
    all topics.
    """

    def __init__(self, s, acls):
        self.s = s
        self.existing, self.missing = [s.name + n for n in EXISTING], [s.name + n for n in MISSING]
        simple, self.classic, self.consumer = self.existing
        self.open = [simple, self.consumer]
        configs = [{"name": "retention.ms", "value": "-1"}]
        topics = [{"name": name, "num_partitions": 1, "replication_factor": 1, "configs": configs} for name in self.existing]
        self.ids = {topic["name"]: topic["topic_id"] for topic in self.do("CreateTopics", 7, topics=topics)["topics"]}
        self.ids |= {self.missing[0]: UNKNOWN_ID, self.missing[1]: UNKNOWN_ID[::-1]}
        s.aliases |= {topic_id: f"id of {name}" for name, topic_id in self.ids.items()}
        if acls:
            s.ask("CreateAcls", 3, creations=acls)
        s.target.settle()
        self.prepare_groups()
        self.producers = {name: self.prepare_transaction(name) for name in self.existing}

    def do(self, api, version, **request):
        response = self.s.target.ask(api, version, **request)
        assert error_codes(response) == {0}, (self.s.seed, api, response)
        return response

    def prepare_groups(self):
        offsets = [{"name": name, "partitions": [{"partition_index": 0, "committed_offset": 1}]} for name in self.existing]
        for name in self.existing:
            self.do("OffsetCommit", 8, group_id=name, generation_id_or_member_epoch=-1, topics=offsets)
        topic = self.existing[0].encode()
        self.join = {
            "session_timeout_ms": 600000,
            "rebalance_timeout_ms": 600000,
            "protocol_type": "consumer",
            "protocols": [{"name": "range", "metadata": struct.pack(">hih", 0, 1, len(topic)) + topic + struct.pack(">i", -1)}],
        }
        joined = self.do("JoinGroup", 3, group_id=self.classic, **self.join)
        self.member, self.generation = joined["member_id"], joined["generation_id"]
        self.s.aliases[self.member] = "member"
        self.do("SyncGroup", 3, group_id=self.classic, member_id=self.member, generation_id=self.generation)
        self.epoch = self.do(
            "ConsumerGroupHeartbeat",
            1,
            group_id=self.consumer,
            member_id="me",
            rebalance_timeout_ms=600000,
            subscribed_topic_names=self.existing[1:],
            topic_partitions=[],
        )["member_epoch"]

    def prepare_transaction(self, name):
        given = self.do("InitProducerId", 4, transactional_id=name, transaction_timeout_ms=600000)
        who = {"transactional_id": name, "producer_id": given["producer_id"], "producer_epoch": given["producer_epoch"]}
        if name in self.open:
            topics = [{"name": topic, "partitions": [0]} for topic in self.existing]
            self.do(
                "AddPartitionsToTxn", 3, **{f"v3_and_below_{key}": value for key, value in (who | {"topics": topics}).items()}
            )
            self.do("AddOffsetsToTxn", 3, group_id=self.existing[0], **who)
            records = batch(1, 5, BASE_TIME, (who["producer_id"], who["producer_epoch"], 0), True)
            data = [{"name": topic, "partition_data": [{"index": 0, "records": records}]} for topic in self.existing]
            self.do("Produce", 9, transactional_id=name, acks=-1, timeout_ms=30000, topic_data=data)
        return who

    def await_markers(self):
        def written():
            states = self.do("DescribeTransactions", 0, transactional_ids=self.open)["transaction_states"]
            return not any(state["transaction_state"].startswith("Prepare") for state in states)

        wait_until(written, 30, "the markers are written")

    def end_transactions(self):
        for name in self.open:
            self.s.target.ask("EndTxn", 3, committed=False, **self.producers[name])
        self.await_markers()

    def remove(self):
        ask, names = self.s.target.ask, self.existing + self.missing
        ask("LeaveGroup", 1, group_id=self.classic, member_id=self.member)
        ask("ConsumerGroupHeartbeat", 1, group_id=self.consumer, member_id="me", member_epoch=-1)
        ask("DeleteGroups", 2, groups_names=names)
        ask("DeleteTopics", 5, topic_names=names, timeout_ms=30000)
        self.do("DeleteAcls", 3, filters=[EVERY_ACL])
        self.s.target.settle()
