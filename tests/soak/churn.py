# SPDX-License-Identifier: Apache-2.0
"""The workloads of names that are used once: topics, groups and producers, and clients that are refused."""

import contextlib
import time

from confluent_kafka import KafkaException
from confluent_kafka.admin import AdminClient, NewTopic

from secure_nodes import login
from soak.workload import CLIENT, Workload, new_consumer, new_producer, poll, retried, value_of

TRANSIENT = {"_TRANSPORT", "_TIMED_OUT", "_TIMED_OUT_QUEUE", "REQUEST_TIMED_OUT", "NOT_CONTROLLER", "INVALID_REPLICATION_FACTOR"}
GROUP_ID_NOT_FOUND = 69
VALIDATED = "soak.grouped"


def outcome(call, topic):
    """Returns the error's name or None for an admin call, which is repeated while a node is away."""
    while True:
        try:
            [future] = call([topic], operation_timeout=20, request_timeout=30).values()
            return future.result()
        except KafkaException as failure:
            if failure.args[0].name() not in TRANSIENT:
                return failure.args[0].name()
            time.sleep(1)


class Churn(Workload):
    """Creates a topic, passes a record to a new group, and deletes both. Each step also abandons a transactional id."""

    PAUSE = 8

    def __init__(self, cluster):
        super().__init__(cluster)
        self.admin, self.groups = AdminClient(cluster.client() | CLIENT), set()

    def write(self):
        name = f"soak.brief-{self.steps}"
        configs = {"storage.class": "fast" if self.steps % 2 else "default"}
        error = outcome(self.admin.create_topics, NewTopic(name, 1, 3, config=configs))
        assert error in (None, "TOPIC_ALREADY_EXISTS"), f"creating {name}: {error}"
        producer = new_producer(self.cluster.client(), {"client.id": name})
        producer.produce(name, value_of(name))
        producer.flush()
        settings = {"group.id": name, "client.id": name, "auto.offset.reset": "earliest", "enable.auto.commit": True,
                    "session.timeout.ms": 15000}
        with contextlib.closing(new_consumer(self.cluster.client(), more=settings)) as consumer:
            consumer.subscribe([name])
            while not (values := [record.value() for record in poll(consumer, 1)]):
                pass
        assert values == [value_of(name)], f"{name} has other records than the one that was written"
        retried(new_producer(self.cluster.client(), {"transactional.id": name}).init_transactions)
        self.delete_topic(name)
        self.groups.add(name)
        self.delete_groups()
        self.admin.poll(0)
        self.confirm()

    def delete_groups(self):
        """A coordinator expires groups only after it has led for ten minutes, which the restarts may never allow.
        The nodes are asked in turn, and groups that stay show in the levels."""
        cluster = self.cluster
        node = cluster.nodes[1 + self.steps % len(cluster.nodes)]
        with (contextlib.suppress(OSError, AssertionError, TypeError),  # the node may be restarting, and give no response
              contextlib.closing(login(node.address, "app", cluster.password, cluster.authority)) as connection):
            results = connection.ask("DeleteGroups", 2, groups_names=sorted(self.groups))["results"]
            self.groups -= {each["group_id"] for each in results if each["error_code"] in (0, GROUP_ID_NOT_FOUND)}

    def delete_topic(self, name):
        error = outcome(self.admin.delete_topics, name)
        assert error in (None, "UNKNOWN_TOPIC_OR_PART"), f"deleting {name}: {error}"


class Refused(Workload):
    """The ACLs must refuse a topic. After the upgrade, the policy must refuse another, and the validator a record."""

    PAUSE = 15

    def write(self):
        client = self.cluster.client() | {"client.id": f"refused-{self.steps}"}
        admin = AdminClient(client | CLIENT)
        error = outcome(admin.create_topics, NewTopic(f"foreign-{self.steps}", 1, 3))
        assert error == "TOPIC_AUTHORIZATION_FAILED", f"a topic without an ACL: {error}"
        if self.cluster.upgraded.is_set():
            error = outcome(admin.create_topics, NewTopic(f"soak.wide-{self.steps}", 4, 3))
            assert error == "POLICY_VIOLATION", f"a topic against the policy: {error}"
            errors = []
            producer = new_producer(client, {"on_delivery": lambda error, _: errors.append(error and error.name())})
            producer.produce(VALIDATED, b"untraced")
            producer.flush()
            assert errors == ["INVALID_RECORD"], f"a record without its header: {errors}"
        self.confirm()
