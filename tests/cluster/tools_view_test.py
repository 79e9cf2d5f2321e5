# SPDX-License-Identifier: Apache-2.0
"""Goal: consoles and MirrorMaker find in a node's responses what they look for in Kafka's.

Method: their requests to a real node. clients/interop_consoles_test.py runs the real programs.
"""

import contextlib
import unittest

from chronik_process import Chronikd, deadline_for
from cluster_nodes import ctl
from differential.wire import Connection
from single_requests import configure, create, new_topic
from topic_configs import KAFKA_TOPIC_CONFIGS, chronik_only_configs, described_configs

BROKER_RESOURCE, TOPIC_SOURCE = 4, 1
INVALID_REQUEST, DELEGATION_TOKEN_REQUEST_NOT_ALLOWED, INVALID_UPDATE_VERSION = 42, 64, 95
BETWEEN_BROKERS = {4, 5, 6, 7}


def api_versions(client: Connection, software: str = "console") -> dict:
    return client.ask("ApiVersions", 3, client_software_name=software, client_software_version="1")


def finalized_features(client: Connection) -> dict[str, int]:
    return {feature["name"]: feature["max_version_level"] for feature in api_versions(client)["finalized_features"]}


def update_feature(client: Connection, name: str, level: int) -> int:
    updates = [{"feature": name, "max_version_level": level, "upgrade_type": 1}]
    return client.ask("UpdateFeatures", 2, timeout_ms=60000, feature_updates=updates)["error_code"]


class OneNode(unittest.TestCase):
    @classmethod
    def setUpClass(cls) -> None:
        cls.node = cls.enterClassContext(Chronikd())
        cls.client = cls.enterClassContext(contextlib.closing(Connection(cls.node.address, deadline_for(60))))

    def test_no_api_of_the_older_releases_is_missing(self) -> None:
        """franz-go reports the last release all of whose APIs for clients are advertised."""
        advertised = {api["api_key"] for api in api_versions(self.client)["api_keys"]}
        self.assertEqual({*range(52), 60, 61, 65, 66} - advertised, BETWEEN_BROKERS)

    def test_requests_for_delegation_tokens_get_kafkas_error(self) -> None:
        for verb in ("Create", "Renew", "Expire", "Describe"):
            self.assertEqual(self.client.ask(f"{verb}DelegationToken", 2)["error_code"], DELEGATION_TOKEN_REQUEST_NOT_ALLOWED)

    def test_the_release_is_a_feature_and_a_config(self) -> None:
        self.assertEqual(finalized_features(self.client).get("metadata.version"), 25)
        configs = described_configs(self.client, "1", BROKER_RESOURCE)
        self.assertEqual(configs["inter.broker.protocol.version"]["value"], "4.0-IV3")

    def test_every_feature_is_supported_and_accepted_at_its_level_only(self) -> None:
        supported = {each["name"]: each for each in api_versions(self.client)["supported_features"]}
        features = finalized_features(self.client)
        self.assertEqual(set(features), set(supported))
        for name, level in features.items():
            with self.subTest(name):
                self.assertTrue(supported[name]["min_version"] <= level == supported[name]["max_version"])
                self.assertEqual([update_feature(self.client, name, level + step) for step in (-1, 0, 1)],
                                 [INVALID_UPDATE_VERSION, 0, INVALID_UPDATE_VERSION])
        self.assertEqual(finalized_features(self.client), features)

    def test_group_version_follows_the_consumer_protocol(self) -> None:
        self.assertEqual(finalized_features(self.client).get("group.version"), 1)
        with (Chronikd(config="[groups]\nconsumer_protocol = false\n") as node,
              contextlib.closing(Connection(node.address, deadline_for(60))) as client):
            self.assertNotIn("group.version", finalized_features(client))
            self.assertEqual(update_feature(client, "group.version", 1), INVALID_UPDATE_VERSION)

    def test_exactly_the_configs_that_kafka_lacks_are_hidden_from_mirrormaker(self) -> None:
        """MirrorMaker copies no read-only config. A row of the table without ChronikOnly() fails here."""
        own = chronik_only_configs()
        # Only a cluster that spans datacenters shows this one.
        shown = {name: default for name, default in own.items() if name != "home.datacenter"}
        created = create(self.client, new_topic("mirrored", shown | {"cleanup.policy": "compact"}))[0]
        self.assertEqual(created["error_code"], 0, created["error_message"])
        # kafka-python would refuse to change a read-only config.
        for software, hidden in ((None, set(shown)), ("apache-kafka-java", set(shown)), ("kafka-python", set())):
            with self.subTest(software), contextlib.closing(Connection(self.node.address, deadline_for(60))) as client:
                if software:
                    api_versions(client, software)
                described = described_configs(client, "mirrored")
                self.assertEqual(set(described), KAFKA_TOPIC_CONFIGS | set(shown))
                self.assertEqual({name for name, config in described.items() if config["read_only"]}, hidden)
                self.assertEqual({described[name]["config_source"] for name in shown}, {TOPIC_SOURCE})

    def test_a_config_that_kafka_lacks_is_still_changed_and_exported(self) -> None:
        self.assertEqual(create(self.client, new_topic("protected"))[0]["error_code"], 0)
        for api, value in (("AlterConfigs", "false"), ("IncrementalAlterConfigs", "true")):
            self.assertEqual(configure(self.client, "protected", {"deletion.protection": value}, api)["error_code"], 0)
            self.assertEqual(described_configs(self.client, "protected")["deletion.protection"]["value"], value)
        self.assertRegex(ctl(self.node, "export").stdout, r'deletion\.protection" = "true"')

    def test_a_restart_is_advised_only_for_a_setting_that_exists(self) -> None:
        for name, message in (("num.partitions", r"set broker\.default_partitions in its configuration, and restart it"),
                              ("num.replica.fetchers", r"^chronik has no broker config 'num\.replica\.fetchers'"),
                              ("offsets.topic.replication.factor", r"^chronik has no broker config"),
                              ("log.cleanup.policy", r"set topic_defaults\.cleanup_policy in its configuration"),
                              ("segment.bytes", r"set the topic config segment\.bytes$"),
                              ("inter.broker.protocol.version", r"chronik has no setting for it$")):
            with self.subTest(name):
                resource = {"resource_type": BROKER_RESOURCE, "resource_name": "1", "configs": [{"name": name, "value": "2"}]}
                response = self.client.ask("IncrementalAlterConfigs", 1, resources=[resource])["responses"][0]
                self.assertEqual(response["error_code"], INVALID_REQUEST)
                self.assertRegex(response["error_message"], message)


if __name__ == "__main__":
    unittest.main(verbosity=2)
