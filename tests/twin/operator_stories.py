# SPDX-License-Identifier: Apache-2.0
"""Tools that set group configs, log levels, quotas and credentials, and queues at the limits of a default Kafka."""


import confluent_kafka
from admin_stories import admin_client
from catalog import story
from confluent_kafka import admin
from control import GROUP, config_list
from members import KIP_848, Group
from queue_stories import Worker
from readers import Librdkafka, summary
from security_stories import MECHANISMS, PASSWORD, add_user, allow
from waiting import DEADLINE, until
from writers import Writer, settings_of


LOGGER = 8  # a type of config resource
LOGGERS = ("kafka.authorizer.logger", "kafka.request.logger", "org.apache.kafka.controller",
           "org.apache.kafka.storage.internals.log.LogCleaner", "state.change.logger")
STREAMS_CONFIGS = {"streams.acceptable.recovery.lag": 500, "streams.assignment.interval.ms": 0,
                   "streams.assignor.name": "sticky", "streams.assignor.offload.enable": "false",
                   "streams.heartbeat.interval.ms": 6000, "streams.initial.rebalance.delay.ms": 0,
                   "streams.num.standby.replicas": 1, "streams.num.warmup.replicas": 3,
                   "streams.rack.aware.assignment.tags": "zone,rack", "streams.session.timeout.ms": 50000,
                   "streams.task.offset.interval.ms": 30000}


def alter(s, kind, name, configs):
    """Returns the error code."""
    resource = {"resource_type": kind, "resource_name": name, "configs": config_list(configs)}
    return s.control.ask(1, "IncrementalAlterConfigs", 1, resources=[resource])["responses"][0]["error_code"]


@story()
def configured_group(s):
    """A tool sets every config of a group. It wants a longer session than Kafka allows, and else takes Kafka's longest."""
    topic, name = s.topic("events", 4), s.name("group")
    configs = {"consumer.heartbeat.interval.ms": 500, "consumer.assignor.offload.enable": "false",
               "share.assignment.interval.ms": 0, "share.assignor.offload.enable": "false"} | STREAMS_CONFIGS
    if interval := s.draw("consumer.assignment.interval.ms", "", "0", "3000"):
        configs["consumer.assignment.interval.ms"] = interval
    s.control.configure(name, configs, GROUP)
    s.note("a session is set", any(alter(s, GROUP, name, {"consumer.session.timeout.ms": ms}) == 0 for ms in (90000, 60000)))
    mistakes = {"streams.num.standby.replicas": -1, "streams.assignor.name": "mine", "consumer.assignment.interval.ms": -1,
                "streams.rack.aware.assignment.tags": "zone,zone", "streams.nothing": 1}
    s.note("mistakes", {key: alter(s, GROUP, name, {key: value}) for key, value in mistakes.items()})
    group = Group(s, topic, 4, KIP_848 | {"group.id": name})
    for members in (1, 2):
        group.join()
        s.note(f"shares of {members}", group.await_balance())
    group.await_values(Writer(s).fill(topic, 4, 10))
    s.note("errors", group.errors)


@story()
def log_levels(s):
    """An operator lists the loggers, as kafka-configs.sh does first, and sets those of Kafka's own Log4j file."""
    resource = {"resource_type": LOGGER, "resource_name": "1"}
    s.note("listed", sorted(s.control.configs(1, resource, None).keys() & {"root", "kafka", "org.apache.kafka", *LOGGERS}))
    s.note("set", alter(s, LOGGER, "1", dict.fromkeys(LOGGERS, "DEBUG")))
    s.note("mistakes", [alter(s, LOGGER, "1", {LOGGERS[0]: "ERROR"} | wrong) for wrong in ({"kafka": "LOUD"}, {"none": "INFO"})])
    s.note("levels", s.control.configs(1, resource, [*LOGGERS]))


def set_quota(s, kind, name, key, value):
    """Deletes the quota if there is no value. Returns the error code and the described quotas."""
    entry = {"entity": [{"entity_type": kind, "entity_name": name}],
             "ops": [{"key": key, "value": value or 0.0, "remove": value is None}]}
    code = s.control.ask(1, "AlterClientQuotas", 1, entries=[entry])["entries"][0]["error_code"]

    def described():
        return s.control.ask(1, "DescribeClientQuotas", 1, components=[{"entity_type": kind, "match": name}])["entries"]
    until(lambda: code != 0 or bool(described()) == (value is not None), "the quota")
    return code, described()


@story(nodes=(1,))
def long_principal(s):
    """A user whose name is as long as the subject of some certificates gets a password, rights and a quota."""
    topic, operator = s.topic("own"), admin_client(s)
    user = s.name("user").ljust(s.draw("length of the name", 1025, 1100), "x")
    add_user(operator, user)
    s.note("grants", [allow(operator, user, admin.ResourceType.GROUP, s.name("group")),
                      allow(operator, user, admin.ResourceType.TOPIC, topic)])
    s.note("quota", set_quota(s, "user", user, "producer_byte_rate", 1e9))
    login = {"bootstrap.servers": s.secure_address, "security.protocol": "sasl_plaintext", "sasl.username": user,
             "sasl.password": PASSWORD, "sasl.mechanism": s.draw("mechanism", *MECHANISMS)}
    Writer(s, login).fill(topic, 1, 5)
    with Librdkafka(s, topic, login).assign({0: 0}) as reader:
        s.note("read", summary(reader.read_to_end()))


@story()
def empty_transactional_id(s):
    """A producer whose transactional id is empty by mistake fails at its start, and so never commits offsets. A library
    that does not check the id itself gets an error from the broker."""
    try:
        confluent_kafka.Producer(settings_of(s) | {"transactional.id": ""}).init_transactions(DEADLINE)
    except confluent_kafka.KafkaException as error:
        s.note("error", error.args[0].name())
    request = {"transactional_id": "", "transaction_timeout_ms": 60000}
    s.note("error of the broker", s.control.ask(s.control.coordinator("", 1), "InitProducerId", 4, **request)["error_code"])


@story()
def large_queue(s):
    """A share group has as many members as a default Kafka allows, and the highest limits that it allows."""
    topic = s.topic("jobs")
    jobs = Writer(s).fill(topic, 1, 100)
    worker = Worker(s, topic, {"share.auto.offset.reset": "earliest", "share.delivery.count.limit": 10,
                               "share.partition.max.record.locks": 4000, "share.record.lock.duration.ms": 60000,
                               "share.session.timeout.ms": 60000})
    worker.finish(jobs)
    group = s.name("workers")
    coordinator = s.control.coordinator(group)
    s.note("joins", sorted({s.control.ask(coordinator, "ShareGroupHeartbeat", 1, group_id=group, member_id=f"m{i}",
                                          subscribed_topic_names=[topic])["error_code"] for i in range(199)}))
    writer = Writer(s)
    writer.write(topic, [(None, b"last")])
    worker.finish([b"last"])
    s.note("jobs done", len(worker.deliveries))


@story()
def many_queues(s):
    """A topic has collected 150 share groups, as one that tests share does. The next one still gets its jobs."""
    topic = s.topic("jobs")
    jobs = Writer(s).fill(topic, 1, 20)
    for group in (s.name(f"earlier{number}") for number in range(150)):
        start = [{"topic_name": topic, "partitions": [{"partition_index": 0, "start_offset": 0}]}]
        coordinator = s.control.coordinator(group)
        until(lambda group=group, coordinator=coordinator, start=start: s.control.ask(
            coordinator, "AlterShareGroupOffsets", 0, group_id=group, topics=start)["error_code"] == 0, "a start offset")
    worker = Worker(s, topic, {"share.auto.offset.reset": "earliest"})
    worker.finish(jobs)
    s.note("jobs done", len(worker.deliveries))


@story()
def dead_letters(s):
    """A worker rejects more jobs than a partition has locks, and gets the rest even if the letters have no topic."""
    topic, letters = s.topic("jobs"), "dlq." + s.name("letters")
    state = s.draw("dead-letter topic", "missing", "not enabled", "enabled")
    if state != "missing":
        s.control.create(letters, [s.nodes], {"errors.deadletterqueue.group.enable": str(state == "enabled").lower()})
        s.topics.append(letters)
    jobs = Writer(s, {"batch.num.messages": 10}).fill(topic, 1, 300)
    worker = Worker(s, topic, {"share.auto.offset.reset": "earliest", "share.partition.max.record.locks": 100,
                               "errors.deadletterqueue.topic.name": letters})
    rejected = set()

    def reject():
        for job in worker.consumer.poll(0.3):
            if not job.error():
                rejected.add(job.value())
                worker.consumer.acknowledge(job, confluent_kafka.AcknowledgeType.REJECT)
        return rejected >= set(jobs)
    until(reject, "the jobs", 0)
    worker.consumer.close()
    s.note("the topic exists", bool(s.control.partitions(letters)))
    if state == "enabled":
        until(lambda: s.control.offset(letters, -1) >= len(jobs), "the letters")
