# SPDX-License-Identifier: Apache-2.0
"""The access matrix: a user with drawn ACLs sends every API. The super user then reads the state, which shows whether a
denied request had an effect."""

import acl_sets
import admin_scenarios
from access_fixture import Fixture
from chronik_process import wait_until
from log_scenarios import BASE_TIME, batch
from secured_target import SUPER_USER, USER, credential
from security_scenarios import BROKER, GROUP, LOGGER, TOPIC, names_and_values
from share_scenarios import share_access
from streams_scenarios import streams_access


def one_entry_per_topic(response):
    """Both brokers put the partitions that failed at once last in a Fetch response, and repeat their topics there."""
    merged = {}
    for topic in response["responses"]:
        merged.setdefault(topic.get("topic") or topic["topic_id"], topic | {"partitions": []})["partitions"] += topic[
            "partitions"
        ]
    response["responses"] = list(merged.values())


class Requests:
    def __init__(self, s, fixture):
        self.s, self.f = s, fixture
        self.all = fixture.existing + fixture.missing

    def names(self, among=None):
        among = among or self.all
        return self.s.random.sample(among, min(len(among), self.s.pick(1, 1, 2, 3, 5)))

    def name(self):
        return self.s.usually(self.s.pick(*self.f.existing), *self.f.missing)

    def partitions(self):
        return self.s.usually([0], [0, 7], [7])

    def own(self, field, key):
        """Reduces a list to the resources of this sequence."""

        def keep(response):
            response[field] = [entry for entry in response[field] if entry[key] in self.all]

        return keep


class LogRequests(Requests):
    def produce(self):
        s, who = self.s, self.f.producers[self.s.pick(*self.f.open)]
        plain, transactional = (
            batch(1, 5, BASE_TIME),
            batch(1, 5, BASE_TIME, (who["producer_id"], who["producer_epoch"], 1), True),
        )
        own = who["transactional_id"]
        records, name = s.usually(s.pick((plain, None), (transactional, own)), (plain, own), (transactional, None))
        data = [
            {
                "name": n,
                "topic_id": self.f.ids[n],
                "partition_data": [{"index": p, "records": records} for p in self.partitions()],
            }
            for n in self.names()
        ]
        s.ask("Produce", transactional_id=name, acks=-1, timeout_ms=30000, topic_data=data)

    def fetch(self):
        topics = [
            {
                "topic": name,
                "topic_id": self.f.ids[name],
                "partitions": [{"partition": p, "partition_max_bytes": 1 << 20} for p in self.partitions()],
            }
            for name in self.names()
        ]
        version = self.s.version("Fetch")
        self.s.ask("Fetch", version, keep=one_entry_per_topic, replica_id=-1, topics=topics)
        if self.s.usually(False, True) and version <= 14:  # later versions have the replica id in a tagged field
            self.s.ask("Fetch", version, keep=one_entry_per_topic, replica_id=5, topics=topics)

    def list_offsets(self):
        topics = [
            {"name": name, "partitions": [{"partition_index": p, "timestamp": -1} for p in self.partitions()]}
            for name in self.names()
        ]
        self.s.ask("ListOffsets", replica_id=-1, timeout_ms=30000, topics=topics)

    def delete_records(self):
        topics = [{"name": name, "partitions": [{"partition_index": p} for p in self.partitions()]} for name in self.names()]
        self.s.ask("DeleteRecords", timeout_ms=30000, topics=topics)

    def end_of_epoch(self):
        topics = [{"topic": name, "partitions": [{"partition": 0, "leader_epoch": -1}]} for name in self.names()]
        self.s.ask("OffsetForLeaderEpoch", replica_id=-1, topics=topics)

    def describe_producers(self):
        def count(response):
            for partition in (p for topic in response["topics"] for p in topic["partitions"]):
                partition["active_producers"] = len(partition["active_producers"])

        topics = [{"name": name, "partition_indexes": self.partitions()} for name in self.names()]
        self.s.ask("DescribeProducers", keep=count, topics=topics)

    def write_markers(self):
        topics = [{"name": name, "partition_indexes": [0]} for name in self.names(self.f.missing)]
        self.s.ask("WriteTxnMarkers", markers=[{"producer_id": 1, "topics": topics}])

    def steps(self):
        return [self.produce, self.fetch, self.list_offsets, self.delete_records, self.end_of_epoch, self.describe_producers,
                self.write_markers]


class GroupRequests(Requests):
    def member(self):
        group = self.s.usually(self.f.classic, self.f.existing[0], *self.f.missing)
        return {"group_id": group, "member_id": self.f.member}

    def join(self):
        response = self.s.ask("JoinGroup", **self.member(), **self.f.join)
        if response["error_code"] == 0:
            self.f.generation = response["generation_id"]
        self.s.ask("SyncGroup", **self.member(), generation_id=self.f.generation, protocol_type="consumer", protocol_name="range")

    def heartbeat(self):
        self.s.ask("Heartbeat", **self.member(), generation_id=self.f.generation)

    def consumer_heartbeat(self):
        subscribed = self.s.usually(None, self.f.existing[1:])
        self.s.ask(
            "ConsumerGroupHeartbeat",
            group_id=self.s.usually(self.f.consumer, *self.f.missing),
            member_id="me",
            member_epoch=self.f.epoch,
            subscribed_topic_names=subscribed,
        )

    def subscribe(self):
        """Joins a new group, and leaves it."""
        s, member = self.s, {"group_id": self.s.pick(*self.f.missing), "member_id": "new"}
        request = {"rebalance_timeout_ms": 600000, "subscribed_topic_names": self.names(), "topic_partitions": []}
        s.ask("ConsumerGroupHeartbeat", **member, **request)
        s.target.ask("ConsumerGroupHeartbeat", 1, **member, member_epoch=-1)

    def commit(self):
        topics = [
            {
                "name": name,
                "topic_id": self.f.ids[name],
                "partitions": [{"partition_index": p, "committed_offset": 2} for p in self.partitions()],
            }
            for name in self.names()
        ]
        group = self.s.usually(self.f.existing[0], *self.f.existing)
        self.s.ask("OffsetCommit", group_id=group, generation_id_or_member_epoch=-1, topics=topics)

    def fetch(self):
        version = self.s.version("OffsetFetch")
        topics = [{"name": name, "partition_indexes": self.partitions()} for name in self.names()]
        topics = self.s.pick(topics, topics, None if version >= 2 else topics)
        with_ids = topics and [topic | {"topic_id": self.f.ids[topic["name"]]} for topic in topics]
        groups = [{"group_id": name, "topics": with_ids} for name in self.names()]
        self.s.ask("OffsetFetch", version, group_id=self.name(), topics=topics, groups=groups)

    def delete_offsets(self):
        topics = [{"name": name, "partitions": [{"partition_index": p} for p in self.partitions()]} for name in self.names()]
        self.s.ask("OffsetDelete", group_id=self.s.usually(self.f.classic, self.f.consumer, *self.f.missing), topics=topics)

    def describe(self):
        self.s.ask("DescribeGroups", groups=self.names(), include_authorized_operations=self.s.usually(True, False))
        self.s.ask("ConsumerGroupDescribe", group_ids=self.names(), include_authorized_operations=self.s.usually(True, False))

    def list(self):
        self.s.ask("ListGroups", keep=self.own("groups", "group_id"))

    def find_coordinator(self):
        self.s.ask("FindCoordinator", key=self.name(), coordinator_keys=self.names(), key_type=self.s.pick(0, 1))

    def steps(self):
        offsets = [self.commit, self.fetch, self.delete_offsets]
        return [self.join, self.heartbeat, self.consumer_heartbeat, self.describe, self.list, self.find_coordinator, *offsets]

    def end(self):
        member = self.member()
        self.s.ask("LeaveGroup", **member, members=[{"member_id": member["member_id"]}])
        self.s.ask("DeleteGroups", groups_names=self.names())
        self.subscribe()


class TransactionRequests(Requests):
    def who(self):
        who = self.f.producers[self.s.pick(*self.f.open)]
        return who | {"transactional_id": self.s.usually(who["transactional_id"], *self.f.missing)}

    def add_partitions(self):
        topics = [{"name": name, "partitions": self.partitions()} for name in self.names()]
        transaction = self.who() | {"topics": topics}
        old = {f"v3_and_below_{key}": value for key, value in transaction.items()}
        self.s.ask("AddPartitionsToTxn", transactions=[transaction], **old)

    def add_offsets(self):
        self.s.ask("AddOffsetsToTxn", group_id=self.name(), **self.who())

    def commit_offsets(self):
        topics = [
            {
                "name": name,
                "topic_id": self.f.ids[name],
                "partitions": [{"partition_index": p, "committed_offset": 3} for p in self.partitions()],
            }
            for name in self.names()
        ]
        self.s.ask("TxnOffsetCommit", group_id=self.f.existing[0], topics=topics, **self.who())

    def describe(self):
        def without_internal_partitions(response):
            for topic in (t for state in response["transaction_states"] for t in state["topics"]):
                topic["partitions"] = [] if topic["topic"].startswith("__") else topic["partitions"]

        self.s.ask("DescribeTransactions", keep=without_internal_partitions, transactional_ids=self.names())

    def list(self):
        own = self.own("transaction_states", "transactional_id")
        self.s.ask("ListTransactions", keep=own, producer_id_filters=[who["producer_id"] for who in self.f.producers.values()])

    def init_idempotent(self):
        self.s.ask("InitProducerId", transaction_timeout_ms=60000)

    def steps(self):
        return [self.add_partitions, self.add_offsets, self.commit_offsets, self.describe, self.list, self.init_idempotent]

    def end(self):
        self.s.ask("EndTxn", committed=self.s.pick(False, True), **self.who())
        self.f.await_markers()
        self.s.ask("InitProducerId", transactional_id=self.s.pick(self.f.classic, *self.f.missing), transaction_timeout_ms=60000)


class TopicRequests(Requests):
    def metadata(self):
        s, version = self.s, self.s.version("Metadata")
        names = self.names(self.f.existing if version < 4 else None)  # older versions create what is missing
        by_id = version >= 12 and s.pick(False, True)
        topics = [{"name": None, "topic_id": self.f.ids[name]} if by_id else {"name": name} for name in names]
        topics = s.usually(topics, None)
        s.ask(
            "Metadata",
            version,
            keep=None if topics else self.own("topics", "name"),
            topics=topics,
            allow_auto_topic_creation=False,
            include_topic_authorized_operations=s.usually(True, False),
            include_cluster_authorized_operations=s.usually(True, False),
        )

    def describe_partitions(self):
        topics = self.s.usually([{"name": name} for name in self.names()], [])
        self.s.ask("DescribeTopicPartitions", keep=None if topics else self.own("topics", "name"), topics=topics)

    def resources(self, keys):
        """`keys`: a config for each type of resource."""
        every = [(kind, name) for kind in (TOPIC, GROUP) for name in self.all] + [(BROKER, "1"), (LOGGER, "1")] * 2
        return [({"resource_type": kind, "resource_name": name}, keys[kind]) for kind, name in dict.fromkeys(self.names(every))]

    def describe_configs(self):
        keys = {TOPIC: "retention.bytes", GROUP: "consumer.session.timeout.ms", BROKER: "node.id", LOGGER: "root"}
        resources = [resource | {"configuration_keys": [key]} for resource, key in self.resources(keys)]
        self.s.ask("DescribeConfigs", keep=names_and_values, resources=resources)

    def alter_configs(self):
        keys = {
            TOPIC: {"name": "retention.bytes", "value": "1000000"},
            GROUP: {"name": "consumer.session.timeout.ms", "value": "50000"},
            BROKER: {"name": "leader.replication.throttled.rate", "value": "1000000"},
            LOGGER: {"name": "root", "value": "WARN"},
        }
        for api in ("AlterConfigs", "IncrementalAlterConfigs"):
            resources = [resource | {"configs": [config]} for resource, config in self.resources(keys)]
            self.s.ask(api, resources=resources, validate_only=True)

    def steps(self):
        return [self.metadata, self.metadata, self.describe_partitions, self.describe_configs, self.alter_configs]

    def create_automatically(self):
        """Kafka creates the topic after its response, so only the decision is compared."""

        def decision(response):
            response["topics"] = [{"error_code": 0 if t["error_code"] in (3, 5) else t["error_code"]} for t in response["topics"]]

        def exists():
            return self.s.target.ask("Metadata", 9, topics=topics, allow_auto_topic_creation=False)["topics"][0]["partitions"]

        topics = [{"name": self.s.pick(*self.f.missing)}]
        if self.s.ask("Metadata", keep=decision, topics=topics, allow_auto_topic_creation=True)["topics"][0]["error_code"] == 0:
            wait_until(exists, 30, "the topic is created")

    def create(self):
        topics = [{"name": name, "num_partitions": 1, "replication_factor": 1} for name in self.names()]
        self.s.ask("CreateTopics", keep=admin_scenarios.only_described, topics=topics + self.s.usually([], topics[:1]))

    def grow(self):
        topics = [{"name": name, "count": 2} for name in self.names()]
        self.s.ask("CreatePartitions", timeout_ms=30000, topics=topics + self.s.usually([], topics[:1]))

    def delete(self):
        names = self.names()
        topics = [self.s.pick({"name": name}, {"name": None, "topic_id": self.f.ids[name]}) for name in names]
        self.s.ask(
            "DeleteTopics", self.s.pick(6, self.s.version("DeleteTopics")), timeout_ms=30000, topics=topics, topic_names=names
        )

    def end(self):
        for change in (self.s.pick(self.create, self.create, self.create_automatically), self.grow, self.delete):
            change()
            self.s.target.settle()


class ClusterRequests(Requests):
    def partitions_of_topics(self):
        s, names = self.s, self.names()
        s.ask("DescribeLogDirs", topics=[{"topic": name, "partitions": [0]} for name in names])
        s.ask("AlterReplicaLogDirs", dirs=[{"path": "/nowhere", "topics": [{"name": name, "partitions": [0]} for name in names]}])
        asked = s.usually([{"topic": name, "partitions": [0]} for name in names], None)
        s.ask("ElectLeaders", keep=self.own("replica_election_results", "topic"), topic_partitions=asked)
        s.ask("ListPartitionReassignments", topics=s.usually([{"name": name, "partition_indexes": [0]} for name in names], None))
        s.ask("AlterPartitionReassignments", topics=[{"name": name, "partitions": [{"replicas": None}]} for name in names])

    def cluster(self):
        s = self.s
        s.ask("DescribeCluster", include_cluster_authorized_operations=s.usually(True, False))
        s.ask("UpdateFeatures", feature_updates=[{"feature": "transaction.version", "max_version_level": 2, "upgrade_type": 1}])
        s.ask("UnregisterBroker", broker_id=99)
        s.ask("ListConfigResources", keep=self.own("config_resources", "resource_name"), resource_types=[TOPIC])
        admin_scenarios.describe_quorum(s)
        admin_scenarios.api_versions(s)

    def acls(self):
        s, principal = self.s, "User:bystander"
        s.ask("CreateAcls", creations=[acl_sets.acl(acl_sets.TOPIC, n, acl_sets.LITERAL, principal, 3) for n in self.names()])
        s.target.settle()
        s.ask("DescribeAcls", **acl_sets.EVERY_ACL, principal_filter=principal)
        filters = [acl_sets.EVERY_ACL | {"principal_filter": principal, "resource_name_filter": n} for n in self.names()]
        s.ask("DeleteAcls", filters=filters)

    def clients(self):
        s, entity = self.s, {"entity_type": "user", "entity_name": self.name()}
        entries = [{"entity": [entity], "ops": [{"key": "producer_byte_rate", "value": 1e9}]}]
        s.ask("AlterClientQuotas", entries=entries, validate_only=True)
        s.ask("DescribeClientQuotas", components=[{"entity_type": "user", "match": self.name()}])
        # Not null: Kafka never answers that when it denies the request.
        s.ask("DescribeUserScramCredentials", users=s.pick([], [{"name": USER}, {"name": self.name()}]))
        s.ask("AlterUserScramCredentials", upsertions=[credential(USER, 1)], deletions=[{"name": self.name(), "mechanism": 1}])

    def steps(self):
        return [self.partitions_of_topics, self.cluster, self.acls, self.clients]


def read_logs(s, names):
    s.ask("ListOffsets", 7, replica_id=-1, topics=[{"name": name, "partitions": [{"timestamp": -1}]} for name in names])
    s.ask("OffsetFetch", 8, groups=[{"group_id": name, "topics": None} for name in names])
    s.ask("DescribeAcls", 3, **acl_sets.EVERY_ACL, principal_filter="User:bystander")


def matrix(s):
    user = SUPER_USER if s.seed % 50 == 21 else USER
    fixture = Fixture(s, acl_sets.draw(s, user))
    parts = [kind(s, fixture) for kind in (LogRequests, GroupRequests, TransactionRequests, TopicRequests, ClusterRequests)]
    _, groups, transactions, topics, _ = parts
    steps = [step for part in parts for step in part.steps()]
    s.random.shuffle(steps)
    with s.sent_by(user):
        for step in steps:
            step()
        share_access(s, s.pick(*fixture.existing), {name: fixture.ids[name] for name in topics.names(fixture.existing)})
    read_logs(s, topics.all)
    with s.sent_by(user):
        transactions.end()
        fixture.end_transactions()
        groups.end()
    groups.list()
    with s.sent_by(user):
        topics.end()
        streams_access(s, fixture.consumer, s.pick(*fixture.existing))
    s.ask("Metadata", 9, topics=[{"name": name} for name in topics.all], allow_auto_topic_creation=False)
    fixture.remove()
