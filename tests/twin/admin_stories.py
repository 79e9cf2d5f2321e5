# SPDX-License-Identifier: Apache-2.0
"""Tools that provision topics and read the settings of brokers, with librdkafka's admin client."""

import confluent_kafka
from catalog import story
from confluent_kafka import admin
from control import BROKER
from waiting import DEADLINE
from writers import settings_of

# Those that consoles, Kafka Streams, Connect and MirrorMaker read. Their values are the defaults on both brokers.
BROKER_CONFIGS = ("auto.create.topics.enable", "compression.type", "default.replication.factor", "delete.topic.enable",
                  "log.cleanup.policy", "log.message.timestamp.type", "log.retention.bytes", "log.segment.bytes",
                  "message.max.bytes", "min.insync.replicas", "num.partitions", "offsets.retention.minutes",
                  "transaction.max.timeout.ms")


def admin_client(s, settings=()):
    return admin.AdminClient(settings_of(s) | dict(settings))


def result_of(futures):
    """The result of an operation on one resource, or the name of its error."""
    [future] = futures.values() if isinstance(futures, dict) else [futures]
    try:
        return future.result(DEADLINE)
    except confluent_kafka.KafkaException as error:
        return error.args[0].name()


@story()
def provisioning(s):
    """A tool validates its plan, creates the topics and finds its mistakes rejected. Its list has an internal topic."""
    client, topic = admin_client(s), s.name("orders")
    configs = {"retention.ms": str(s.random.randint(1, 30) * 86_400_000), "unclean.leader.election.enable": "false",
               "cleanup.policy": s.draw("cleanup.policy", "delete", "compact", "compact,delete")}

    def create(name, replicas, configs, **options):
        new = admin.NewTopic(name, 3, replicas, config=configs)
        return result_of(client.create_topics([new], operation_timeout=DEADLINE, request_timeout=DEADLINE, **options))
    s.note("validation", create(topic, len(s.nodes), configs, validate_only=True))
    s.note("two mistakes are rejected", create(topic, 9, {"retention.ms": "a week"}) is not None)
    s.note("partitions before", len(s.control.partitions(topic)))
    s.note("creation", create(topic, len(s.nodes), configs))
    s.topics.append(topic)
    s.control.await_in_sync(topic)
    s.note("second creation", create(topic, len(s.nodes), configs))
    s.note("creation of the offsets topic", create("__consumer_offsets", len(s.nodes), {}))
    described = result_of(client.describe_configs([admin.ConfigResource("topic", topic)]))
    s.note("configs", {name: described[name].value for name in configs})


@story()
def broker_settings(s):
    """An application reads the broker's defaults. It derives the retention as Kafka does, from the finest unit. A
    console prefers the defaults of the cluster, where there are any."""
    resource = admin.ConfigResource("broker", str(s.random.choice(s.nodes)))
    client = admin_client(s)
    described = {name: entry.value for name, entry in result_of(client.describe_configs([resource])).items()}
    for name in BROKER_CONFIGS:
        s.note(name, described.get(name))
    s.note("retention", int(described.get("log.retention.ms") or int(described["log.retention.hours"]) * 3_600_000))
    of_cluster = s.control.configs(1, {"resource_type": BROKER, "resource_name": ""}, None)
    s.note("shown by the console", {name: of_cluster.get(name, described.get(name)) for name in BROKER_CONFIGS})
