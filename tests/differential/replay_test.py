# SPDX-License-Identifier: Apache-2.0
"""Goal: chronik answers generated requests as Apache Kafka does, or the manual lists the difference.

Method: the sequences run against a real broker, and are compared with Kafka's recorded responses (README.md).
"""

import pathlib
import tempfile
import unittest

import recording
from chronik_process import Chronikd, deadline_for
from cluster_nodes import default_directory
from comparison import compare, transcript
from known_differences import KNOWN
from target import CHRONIK_CONFIG, Target
from wire import Connection

HERE = pathlib.Path(__file__).parent


class Replay(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.versions, cls.recorded = recording.read(HERE / "kafka-4.4.0.jsonl.xz")

    def test_every_difference_from_kafka_is_listed(self):
        directory = self.enterContext(tempfile.TemporaryDirectory(dir=default_directory()))
        target = Target(self.enterContext(Chronikd(config=CHRONIK_CONFIG, data_dir=directory)).address, lags=False)
        self.assertEqual(set(target.versions()), set(self.versions), "a new API needs a scenario and a new recording")
        found = []
        for seed, of_kafka in self.recorded.items():
            unlisted, _ = compare(of_kafka, transcript(target, seed, self.versions))
            found += [f"seed {seed}, step {difference.step}: {difference}" for difference in unlisted]
        self.assertEqual(found, [])

    def test_a_broker_describes_its_own_addresses_and_directory(self):
        broker = self.enterContext(Chronikd())
        connection = Connection(broker.address, deadline_for(10))
        self.addCleanup(connection.close)
        response = connection.ask("DescribeConfigs", 4, resources=[{"resource_type": 4, "resource_name": "1"}])
        configs = {config["name"]: config["value"] for config in response["results"][0]["configs"]}
        self.assertEqual(configs["listeners"], f"PLAINTEXT://{broker.address}")
        self.assertEqual(configs["advertised.listeners"], f"PLAINTEXT://{broker.address}")
        self.assertEqual(configs["log.dirs"], str(broker.data_dir))

    def test_the_recording_covers_every_api(self):
        self.assertEqual({step[0] for steps in self.recorded.values() for step in steps}, set(self.versions))

    def test_a_changed_response_is_noticed(self):
        steps = next(steps for steps in self.recorded.values() if steps[0][0] == "InitProducerId")
        api, version, request, response = steps[0]
        unlisted, _ = compare(steps, [[api, version, request, response | {"producer_epoch": 9}]])
        self.assertEqual([difference.path for difference in unlisted], ["producer_epoch"])

    def test_the_manual_lists_every_known_difference(self):
        manual = (HERE.parents[1] / "docs/compatibility.md").read_text()
        self.assertEqual({entry.area for entry in KNOWN if f"\n| {entry.area} |" not in manual}, set())


if __name__ == "__main__":
    unittest.main(verbosity=2)
