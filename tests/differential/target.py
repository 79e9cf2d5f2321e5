# SPDX-License-Identifier: Apache-2.0
"""A broker that sequences run against, with the topics that they share."""

import itertools

from chronik_process import deadline_for, wait_until
from wire import APIS, Connection

POOL_PARTITIONS = 200
CHRONIK_CONFIG = """
[broker]
auto_create_topics = false
[groups]
initial_rebalance_delay = "0s"
offsets_topic_partitions = 2
[transactions]
state_topic_partitions = 2
"""
KAFKA_CONFIG = (
    "auto.create.topics.enable=false",
    "group.initial.rebalance.delay.ms=0",
    "offsets.topic.num.partitions=2",
    "transaction.state.log.num.partitions=2",
    "controller.quorum.append.linger.ms=0",
    "group.coordinator.append.linger.ms=0",
    "group.consumer.assignment.interval.ms=0",
    "group.consumer.assignor.offload.enable=false",
    "group.share.assignment.interval.ms=0",
    "group.share.assignor.offload.enable=false",
    "share.coordinator.state.topic.num.partitions=1",
    "log.index.size.max.bytes=4096",
    "file.delete.delay.ms=0",
    "log.segment.delete.delay.ms=0",
)


class Target:
    """`lags`: a change of metadata takes effect some time after its response, as with Apache Kafka."""

    # The ends of the names of APIs that can only fail here. cluster/tools_view_test.py has the errors for delegation tokens.
    NOT_COMPARED = ("DelegationToken", "SaslHandshake", "SaslAuthenticate")

    def __init__(self, address, lags):
        self.connection = Connection(address, deadline_for(10))
        self.ask = self.connection.ask
        self.lags, self.barriers = lags, itertools.count(1)
        self.pool = None
        self.create("barrier", 1)
        self.fixed = self.create("fixed", 2)  # never written to
        wait_until(
            lambda: self.ask("OffsetFetch", 7, group_id="0")["error_code"] == 0 if self.coordinates(0) else False, 30, "groups"
        )
        wait_until(lambda: self.ask("OffsetFetch", 7, group_id="1")["error_code"] == 0, 30, "the other group coordinator")
        for name in "01":
            wait_until(
                lambda name=name: (
                    self.coordinates(1)
                    and self.ask("InitProducerId", 1, transactional_id=name, transaction_timeout_ms=1000)["error_code"] == 0
                ),
                30,
                "transactions",
            )

    def close(self):
        self.connection.close()

    def connection_of(self, user):
        assert user is None, "only a SecuredTarget has users"
        return self.connection

    def coordinates(self, key_type):
        return self.ask("FindCoordinator", 1, key="0", key_type=key_type)["error_code"] == 0

    def versions(self, user=None):
        """By name: the lowest and highest version that the broker serves and the schemata describe."""
        response = self.connection_of(user).ask("ApiVersions", 3, client_software_name="test", client_software_version="1")
        served = {api["api_key"]: api for api in response["api_keys"]}
        return {
            name: [max(served[api.key]["min_version"], api.versions.low), min(served[api.key]["max_version"], api.versions.high)]
            for name, api in APIS.items()
            if api.key in served and not name.endswith(self.NOT_COMPARED)
        }

    def create(self, name, partitions, configs=()):
        """Returns the topic's entry of a Metadata response."""
        configs = [{"name": key, "value": value} for key, value in {"retention.ms": "-1", **dict(configs)}.items()]
        created = self.ask(
            "CreateTopics", 7, topics=[{"name": name, "num_partitions": partitions, "replication_factor": 1, "configs": configs}]
        )
        assert created["topics"][0]["error_code"] == 0, created
        self.settle()
        return self.ask("Metadata", 12, topics=[{"name": name}])["topics"][0]

    def settle(self):
        """Waits until all changes of metadata have taken effect. Kafka shows a change before it has carried it out, but
        finishes one before it shows the next: hence two barriers."""
        for _ in range(2 if self.lags else 0):
            value = str(next(self.barriers))
            resource = {"resource_type": 2, "resource_name": "barrier"}
            self.ask("IncrementalAlterConfigs", 1, resources=[resource | {"configs": [{"name": "flush.ms", "value": value}]}])
            wait_until(
                lambda resource=resource, value=value: (
                    [
                        config["value"]
                        for config in self.ask("DescribeConfigs", 4, resources=[resource | {"configuration_keys": ["flush.ms"]}])[
                            "results"
                        ][0]["configs"]
                    ]
                    == [value]
                ),
                30,
                "the barrier",
            )

    def own_partition(self, seed):
        """A topic and a partition of it that no other sequence uses. Seeds must ascend."""
        name = f"pool-{seed // POOL_PARTITIONS}"
        if self.pool is None or self.pool["name"] != name:
            if self.pool is not None:
                self.ask("DeleteTopics", 5, topic_names=[self.pool["name"]], timeout_ms=30000)
            # Kafka ends a Fetch response at the end of a segment, and old timestamps would roll one.
            self.pool = self.create(name, POOL_PARTITIONS, {"max.message.bytes": "2000", "segment.ms": str(2**62)})
        return self.pool, seed % POOL_PARTITIONS
