# SPDX-License-Identifier: Apache-2.0
"""Requests that a client library sends only after a fault, and not on demand. The story sends them, and reacts as a
library does. A real consumer then reads the result."""

from catalog import story
from control import BROKER, COORDINATOR_NOT_READY, GROUP, TOPIC
from members import CLASSIC, Group
from readers import Librdkafka, read_all, summary
from transaction_stories import values
from waiting import FULL_WAIT_MS, until
from writers import Writer

from record_batches import Record, make_batch
from single_requests import batch_of

NOT_LEADER_OR_FOLLOWER = 6
DELETE, APPEND = 1, 2  # operations on a config


def ask_coordinator(s, key, key_type, api, version, error_of=lambda response: response["error_code"], **request):
    def attempt():
        response = s.control.ask(s.control.coordinator(key, key_type), api, version, **request)
        return error_of(response) not in COORDINATOR_NOT_READY and response
    return until(attempt, f"a coordinator's response to {api}")


def first_partition_error(response):
    return next(partition["error_code"] for topic in response["topics"] for partition in topic["partitions"])


def added_partition_error(response):
    return response["results_by_topic_v3_and_below"][0]["results_by_partition"][0]["partition_error_code"]


@story()
def retrying_producer(s):
    """An idempotent producer that the partition has forgotten goes on. One batch overtakes another, one is cut short
    on its way, and one is sent twice. Each is stored once, in order."""
    topic, first = s.topic("events"), s.draw("first sequence", 0, 7, 1000)
    Writer(s).fill(topic, 1, 1)
    producer = ask_coordinator(s, s.prefix, 1, "InitProducerId", 1, transactional_id=None)["producer_id"]
    batches = [batch_of([[]], producer, first + i, value=b"%d" % i) for i in range(3)]

    def send(batch):
        def attempt():
            response = s.control.produce(topic, batch)
            result = [response["error_code"], response["base_offset"]]
            return result[0] != NOT_LEADER_OR_FOLLOWER and result
        return until(attempt, "a final response")
    s.note("first batch", send(batches[0]))
    s.note("the overtaking batch is rejected", s.control.produce(topic, batches[2])["error_code"] != 0)
    s.note("the truncated batch is rejected", s.control.produce(topic, batches[1][:-3])["error_code"] != 0)
    s.note("retries", [send(batches[i]) for i in (1, 1, 2)])
    s.note("read", summary(read_all(s, topic)))


@story()
def abandoned_transactions(s):
    """One transaction ends before its first record. A second commits offsets without having added the group, and its
    producer is then replaced. Readers get the records around them, and the group has no offset."""
    topic, name, plain = s.topic("events"), s.name("writer"), Writer(s)

    def ask(api, version, error_of=lambda response: response["error_code"], **request):
        return ask_coordinator(s, name, 1, api, version, error_of, **request)

    def add_partition():
        request = who | {"topics": [{"name": topic, "partitions": [0]}]}
        ask("AddPartitionsToTxn", 3, added_partition_error, **{f"v3_and_below_{key}": request[key] for key in request})
    started = ask("InitProducerId", 4, transactional_id=name, transaction_timeout_ms=FULL_WAIT_MS)
    who = {"transactional_id": name, "producer_id": started["producer_id"], "producer_epoch": started["producer_epoch"]}
    plain.fill(topic, 1, s.random.randint(1, 9))
    add_partition()
    s.note("end without records", ask("EndTxn", 3, **who, committed=s.draw("commit", True, False))["error_code"])
    add_partition()
    producer = who["producer_id"], who["producer_epoch"]
    batch, next_batch = (make_batch([Record(value=b"zombie")], producer, i, transactional=True) for i in range(2))
    until(lambda: s.control.produce(topic, batch, transactional_id=name)["error_code"] == 0, "a transactional append")
    offsets = [{"name": topic, "partitions": [{"committed_offset": 1}]}]
    response = ask_coordinator(s, s.name("group"), 0, "TxnOffsetCommit", 4, first_partition_error, **who,
                               group_id=s.name("group"), topics=offsets)
    s.note("the offsets are rejected", first_partition_error(response) != 0)
    ask("InitProducerId", 4, transactional_id=name, transaction_timeout_ms=FULL_WAIT_MS)
    s.note("the commit of the old producer is rejected", ask("EndTxn", 5, **who, committed=True)["error_code"] != 0)
    ask("EndTxn", 5, **who, committed=False)  # Kafka takes this abort for a retry, and chronik rejects it
    s.note("its next batch is rejected", s.control.produce(topic, next_batch, transactional_id=name)["error_code"] != 0)
    plain.fill(topic, 1, s.random.randint(1, 9))
    s.note("read", values(read_all(s, topic)))
    with Librdkafka(s, topic) as tool:
        s.note("committed", tool.committed([0]))


@story()
def careless_client(s):
    """A group's first member has no assignor, a commit names a topic without partitions, and a tool appends nothing
    to a config and elects all leaders. The application that follows is not affected."""
    topic, name = s.topic("orders"), s.name("group")
    written = Writer(s).fill(topic, 1, 20)
    joined = ask_coordinator(s, name, 0, "JoinGroup", 3, group_id=name, session_timeout_ms=30000,
                             rebalance_timeout_ms=30000, protocol_type="consumer", protocols=[])
    s.note("error of the first member", joined["error_code"])
    offsets = [{"name": s.topic("idle")}, {"name": topic, "partitions": [{"committed_offset": s.random.randrange(20)}]}]
    response = ask_coordinator(s, name, 0, "OffsetCommit", 8, first_partition_error, group_id=name, topics=offsets)
    s.note("error of the commit", first_partition_error(response))
    resource = {"resource_type": TOPIC, "resource_name": topic}
    change = {"name": "cleanup.policy", "value": "", "config_operation": APPEND}
    s.control.ask(1, "IncrementalAlterConfigs", 1, resources=[resource | {"configs": [change]}])
    s.note("configs", s.control.configs(1, resource, ["cleanup.policy"]))
    elected = s.control.ask(1, "ElectLeaders", 2, topic_partitions=None, timeout_ms=60000)["replica_election_results"]
    s.note("elections", [result for each in elected if each["topic"] == topic for result in each["partition_result"]])
    group = Group(s, topic, 1, CLASSIC)
    group.join()
    group.await_values(written[-1:])
    s.note("received", summary(group.received))


@story()
def sloppy_library(s):
    """A library sends requests that only chronik accepts, and corrects them if they are rejected. Both ways lead to the
    same partitions, assignments and configs."""
    topic, classic, modern = s.topic("orders"), s.name("classic"), s.name("modern")

    def corrected(send, sloppy, correct):
        response = send(**sloppy)
        return response if response["error_code"] == 0 else send(**correct)

    def grow(**fields):
        topics = [{"name": topic, "count": 3, **fields}]
        return s.control.ask(1, "CreatePartitions", 3, topics=topics, timeout_ms=60000)["results"][0]
    s.note("more partitions", corrected(grow, {"assignments": []}, {"assignments": None})["error_code"])
    until(lambda: len(s.control.partitions(topic)) == 3, "the new partitions")

    joined = ask_coordinator(s, classic, 0, "JoinGroup", 3, group_id=classic, session_timeout_ms=FULL_WAIT_MS,
                             rebalance_timeout_ms=FULL_WAIT_MS, protocol_type="jobs", protocols=[{"name": "all"}])

    def sync(**fields):
        return ask_coordinator(s, classic, 0, "SyncGroup", 5, group_id=classic, member_id=joined["member_id"],
                               generation_id=joined["generation_id"], **fields,
                               assignments=[{"member_id": joined["member_id"], "assignment": b"share"}])
    s.note("assignment", corrected(sync, {}, {"protocol_type": "jobs", "protocol_name": "all"})["assignment"].decode())

    def join(**fields):
        return ask_coordinator(s, modern, 0, "ConsumerGroupHeartbeat", 1, group_id=modern, member_id="member",
                               rebalance_timeout_ms=FULL_WAIT_MS, subscribed_topic_names=[topic], topic_partitions=[],
                               **fields)
    s.note("joined", corrected(join, {"rack_id": ""}, {})["error_code"])

    def reset(node):
        change = {"name": "log.cleaner.backoff.ms", "config_operation": DELETE}
        resource = {"resource_type": BROKER, "resource_name": str(s.nodes[-1]), "configs": [change]}
        return s.control.ask(node, "IncrementalAlterConfigs", 1, resources=[resource])["responses"][0]
    s.note("reset of a config", corrected(reset, {"node": 1}, {"node": s.nodes[-1]})["error_code"])


@story(nodes=(1,), outages=True)
def dead_members(s):
    """The members of two groups die, and the coordinator restarts. The group with the shorter session is free first."""
    topic, names = s.topic("orders"), [s.name("default"), s.name("short")]
    s.control.configure(names[1], {"consumer.session.timeout.ms": 10000}, GROUP)

    def members(name):
        response = ask_coordinator(s, name, 0, "ConsumerGroupDescribe", 0, lambda each: each["groups"][0]["error_code"],
                                   group_ids=[name])
        return len(response["groups"][0]["members"])
    for name in names:
        ask_coordinator(s, name, 0, "ConsumerGroupHeartbeat", 1, group_id=name, member_id="dead", topic_partitions=[],
                        rebalance_timeout_ms=FULL_WAIT_MS, subscribed_topic_names=[topic])
    s.note("members before the restart", [members(name) for name in names])
    s.restart()
    until(lambda: members(names[1]) == 0, "the end of the short session", 0.5)
    s.note("members with the default session", members(names[0]))
