# SPDX-License-Identifier: Apache-2.0
"""Goal: tools with their defaults take chronik for a modern Kafka.

Method: franz-go guesses the release, kafka-features reads and sets the features, and MirrorMaker 2 copies a topic with chronik's
own configs to Apache Kafka. Skips where a peer is missing (tests/peers/install_go_clients.sh, install_java_clients.sh,
install_kafka_broker.sh).
"""

import contextlib
import subprocess
import unittest

import interop_test
import kafka_process
from chronik_process import Chronikd, deadline_for, wait_until
from cluster_nodes import read_all
from differential.wire import Connection
from interop_security_test import write_properties
from interop_security_tools_test import needs_java, needs_kafka
from interop_test import PEERS, OneNode, Program
from interop_tools_test import KAFKA_AS_SMALL, Shell
from single_requests import configure, create, new_topic
from topic_configs import KAFKA_TOPIC_CONFIGS, chronik_only_configs, described_configs

GUESSER = PEERS / "go/kversion"
PATIENCE_S = 300


class Release(unittest.TestCase):
    @unittest.skipUnless(GUESSER.exists(), "not installed: tests/peers/install_go_clients.sh")
    def test_franz_go_guesses_a_modern_release(self) -> None:
        with Chronikd() as node:
            guess = subprocess.run([GUESSER, node.address], capture_output=True, text=True, timeout=PATIENCE_S, check=True)
        self.assertEqual(guess.stdout, "at least v3.9\n")

    @needs_java
    def test_kafka_features_names_the_release(self) -> None:
        with Chronikd() as node, Shell(node.address) as shell:
            described = shell.run("FeatureCommand describe")[1]
            self.assertRegex(described, r"metadata\.version\s.*FinalizedVersionLevel: 4\.0-IV3")
            self.assertRegex(described, r"group\.version\s.*FinalizedVersionLevel: 1")
            self.assertEqual(shell.run("FeatureCommand upgrade --feature metadata.version=25 --feature group.version=1")[0], 0)
            _, output, errors = shell.run("FeatureCommand upgrade --feature metadata.version=27")
            self.assertIn("is always at level 25", output + errors)


@needs_java
@needs_kafka
class MirrorToKafka(unittest.TestCase):
    def connect(self, address: str) -> Connection:
        return self.enterContext(contextlib.closing(Connection(address, deadline_for(60))))

    def start_mirror(self, source: Chronikd, target: str) -> Program:
        """With the default filter of configs. The other settings only fit MirrorMaker to single nodes."""
        properties = {"clusters": "a,b", "a.bootstrap.servers": source.address, "b.bootstrap.servers": target,
                      "a->b.enabled": "true", "a->b.topics": "payments", "sync.topic.configs.interval.seconds": 1,
                      "emit.heartbeats.enabled": "false", "replication.factor": 1,
                      "offset.storage.partitions": 1, "status.storage.partitions": 1,
                      **{f"{kind}.topic.replication.factor": 1 for kind in ("offset-syncs", "heartbeats", "checkpoints")},
                      **{f"{kind}.storage.replication.factor": 1 for kind in ("config", "offset", "status")}}
        java = (*interop_test.Java.command[:-2], f"{PEERS}/java/connect/*", "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn")
        mirror = Program(java, "org.apache.kafka.connect.mirror.MirrorMaker",
                         str(write_properties(source.root / "mirror.properties", properties)))
        self.addCleanup(mirror.kill)
        return mirror

    def test_a_compacted_topic_with_chroniks_configs_arrives_compacted(self) -> None:
        source = self.enterContext(OneNode())
        kafka = self.enterContext(kafka_process.Kafka(more=KAFKA_AS_SMALL))
        ours, theirs = self.connect(source.address), self.connect(kafka.addresses)
        configs = chronik_only_configs() | {"deletion.protection": "true", "cleanup.policy": "compact"}
        self.assertEqual(create(ours, new_topic("payments", configs))[0]["error_code"], 0)
        subprocess.run(["kcat", "-P", "-K:", "-b", source.address, "-t", "payments"], input=b"key:value\n", check=True)
        mirror = self.start_mirror(source, kafka.addresses)

        def await_copy(name: str, value: str) -> None:
            def rejections() -> list[str]:
                return [line for line in list(mirror.errors) if "Unknown topic config" in line]
            wait_until(lambda: rejections() or described_configs(theirs, "a.payments").get(name, {}).get("value") == value,
                       PATIENCE_S, f"the copy has {name}={value}")
            self.assertEqual(rejections(), [])

        await_copy("cleanup.policy", "compact")
        self.assertEqual(set(described_configs(theirs, "a.payments")), KAFKA_TOPIC_CONFIGS)
        self.assertEqual(configure(ours, "payments", {"delete.retention.ms": "7200000"})["error_code"], 0)
        await_copy("delete.retention.ms", "7200000")
        wait_until(lambda: read_all(kafka.addresses, "a.payments") == [b"value"], PATIENCE_S, "the record is mirrored")


if __name__ == "__main__":
    unittest.main(verbosity=2)
