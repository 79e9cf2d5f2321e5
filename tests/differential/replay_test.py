# SPDX-License-Identifier: Apache-2.0
"""Goal: chronik answers generated requests as Apache Kafka does, or the manual lists the difference.

Method: the sequences run against a real broker, and are compared with Kafka's recorded responses (README.md).
"""

import pathlib
import unittest

import recording
from chronik_process import Chronikd, deadline_for
from comparison import compare, has_denial
from known_differences import KNOWN
from suites import PLAIN, SECURED
from wire import Connection

HERE = pathlib.Path(__file__).parent
SASL = {"SaslHandshake", "SaslAuthenticate"}
# These APIs have no error for a missing right. They leave something out, which the function finds.
FILTERED = {
    "ListGroups": lambda response: not response["groups"],
    "ListTransactions": lambda response: not response["transaction_states"],
    "DescribeCluster": lambda response: response["cluster_authorized_operations"] == 0,
}


class Replay:
    """The tests of either suite."""

    @classmethod
    def setUpClass(cls):
        cls.versions, cls.recorded = recording.read(cls.suite.recording)

    def replay(self):
        """Fails at a difference that is not listed. Returns the steps that were compared."""
        target = self.enterContext(self.suite.chronik())
        self.assertEqual(set(target.versions()), set(self.versions), "a new API needs a scenario and a new recording")
        found, compared = [], []
        for seed, of_kafka in self.recorded.items():
            unlisted, listed = compare(of_kafka, self.suite.transcript(target, seed, self.versions))
            found += [f"seed {seed}, step {difference.step}: {difference}" for difference in unlisted]
            compared += [] if any(entry.diverges for entry in listed) else of_kafka
        self.assertEqual(found, [])
        return compared

    def test_the_recording_covers_every_api(self):
        self.assertEqual({step[0] for steps in self.recorded.values() for step in steps}, set(self.versions))


class Secured(Replay, unittest.TestCase):
    suite = SECURED

    def test_every_api_is_allowed_and_denied_as_in_kafka(self):
        outcomes = {False: set(), True: set()}
        for api, _, request, response in self.replay():
            if "sent_by" in request:
                outcomes[FILTERED.get(api, has_denial)(response)].add(api)
        self.assertEqual(outcomes[False], set(self.versions) - SASL)
        self.assertEqual(outcomes[True], set(self.versions) - SASL - {"ApiVersions"})

    def test_no_general_entry_excuses_a_difference_in_access(self):
        def paths(api, kafka, chronik):
            return [difference.path for difference in compare([[api, 1, {}, kafka]], [[api, 1, {}, chronik]])[0]]

        def topics(**fields):
            return {"topics": [fields]}

        self.assertEqual(paths("Metadata", topics(error_code=3, name=None), topics(error_code=3, name="a")), [])
        self.assertEqual(paths("Metadata", topics(error_code=29, name=None), topics(error_code=29, name="a")), ["topics.name"])
        self.assertEqual(paths("Produce", topics(error_code=29), topics(error_code=21)), ["topics.error_code"])


class Plain(Replay, unittest.TestCase):
    suite = PLAIN

    def test_every_difference_from_kafka_is_listed(self):
        self.assertTrue(self.replay())

    def test_a_broker_describes_its_own_addresses_and_directory(self):
        broker = self.enterContext(Chronikd())
        connection = Connection(broker.address, deadline_for(10))
        self.addCleanup(connection.close)
        response = connection.ask("DescribeConfigs", 4, resources=[{"resource_type": 4, "resource_name": "1"}])
        configs = {config["name"]: config["value"] for config in response["results"][0]["configs"]}
        self.assertEqual(configs["listeners"], f"PLAINTEXT://{broker.address}")
        self.assertEqual(configs["advertised.listeners"], f"PLAINTEXT://{broker.address}")
        self.assertEqual(configs["log.dirs"], str(broker.data_dir))

    def test_a_changed_response_is_noticed(self):
        steps = next(steps for steps in self.recorded.values() if steps[0][0] == "InitProducerId")
        api, version, request, response = steps[0]
        unlisted, _ = compare(steps, [[api, version, request, response | {"producer_epoch": 9}]])
        self.assertEqual([difference.path for difference in unlisted], ["producer_epoch"])

    def test_the_manual_lists_every_known_difference(self):
        manual = (HERE.parents[1] / "docs/compatibility.md").read_text() + (HERE / "README.md").read_text()
        self.assertEqual({entry.area for entry in KNOWN if f"\n| {entry.area} |" not in manual}, set())


if __name__ == "__main__":
    unittest.main(verbosity=2)
