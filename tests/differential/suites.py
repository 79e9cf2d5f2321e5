# SPDX-License-Identifier: Apache-2.0
"""The two runs of the test, each with its scenarios and its setup of both brokers."""

import contextlib
import dataclasses
import json
import pathlib
import tempfile
from collections.abc import Callable

import access_scenarios
import admin_scenarios
import group_scenarios
import log_scenarios
import sasl_scenarios
import secured_target
import security_scenarios
import share_scenarios
import streams_scenarios
from chronik_process import Chronikd, free_ports
from cluster_nodes import Cluster, default_directory
from kafka_process import Kafka
from replicated_target import ReplicatedTarget, leader_and_followers
from secured_target import SecuredTarget
from sequence import Sequence
from target import CHRONIK_CONFIG, KAFKA_CONFIG, Target

HERE = pathlib.Path(__file__).parent


@dataclasses.dataclass(frozen=True)
class Suite:
    scenarios: list
    chronik: Callable  # both are context managers that start a broker and give its Target
    kafka: Callable
    recording: pathlib.Path | None = None

    def transcript(self, target, seed, versions):
        sequence = Sequence(target, seed, versions)
        self.scenarios[seed % len(self.scenarios)](sequence)
        return json.loads(json.dumps(sequence.transcript()))


@contextlib.contextmanager
def running_chronik(config):
    with tempfile.TemporaryDirectory(dir=default_directory()) as directory, Chronikd(config=config, data_dir=directory) as node:
        yield node.address


@contextlib.contextmanager
def plain_chronik():
    with running_chronik(CHRONIK_CONFIG) as address, contextlib.closing(Target(address, lags=False)) as target:
        yield target


@contextlib.contextmanager
def plain_kafka():
    with Kafka(1, KAFKA_CONFIG, default_directory()) as kafka, contextlib.closing(Target(kafka.addresses, lags=True)) as target:
        yield target


@contextlib.contextmanager
def secured_chronik():
    sasl_address = f"127.0.0.1:{free_ports(1)[0]}"
    with (
        running_chronik(secured_target.chronik_config(sasl_address)) as address,
        contextlib.closing(SecuredTarget(address, sasl_address, lags=False)) as target,
    ):
        yield target


@contextlib.contextmanager
def secured_kafka():
    with (
        Kafka(1, secured_target.KAFKA_CONFIG, default_directory(), sasl=True) as kafka,
        contextlib.closing(SecuredTarget(kafka.addresses, kafka.sasl_clients[1], lags=True)) as target,
    ):
        yield target


@contextlib.contextmanager
def replicated_chronik():
    with (
        Cluster(more="[broker]\nfetch_from_followers = true\n") as cluster,
        contextlib.closing(ReplicatedTarget(cluster.addresses)) as target,
    ):
        yield target


@contextlib.contextmanager
def replicated_kafka():
    with (
        Kafka(3, (*KAFKA_CONFIG, "replica.fetch.wait.max.ms=20"), default_directory()) as kafka,
        contextlib.closing(ReplicatedTarget(kafka.addresses)) as target,
    ):
        yield target


def groups_of_features(s):
    share_scenarios.share_group(s)
    streams_scenarios.streams_group(s)


REPLICATED = Suite([leader_and_followers], replicated_chronik, replicated_kafka)
# Changes of metadata are slow in Kafka, so they get the smallest share.
PLAIN = Suite(
    [
        admin_scenarios.topics,
        groups_of_features,
        *[admin_scenarios.validation, admin_scenarios.cluster, log_scenarios.idempotence, group_scenarios.offsets] * 2,
        *[log_scenarios.records, log_scenarios.transactions, group_scenarios.classic_group, group_scenarios.consumer_group] * 3,
    ],
    plain_chronik,
    plain_kafka,
    HERE / "kafka-4.4.0.jsonl.xz",
)
SECURED = Suite(
    [
        *[access_scenarios.matrix] * 5,
        security_scenarios.acls,
        security_scenarios.quotas,
        security_scenarios.credentials,
        security_scenarios.configs,
        sasl_scenarios.exchanges,
    ],
    secured_chronik,
    secured_kafka,
    HERE / "kafka-4.4.0-secured.jsonl.xz",
)
