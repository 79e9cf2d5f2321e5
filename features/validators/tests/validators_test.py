# SPDX-License-Identifier: Apache-2.0
"""Goal: a topic's validator refuses or reports bad records, and no change refuses the retry of a stored batch.

Method: single requests to a real broker with the example validator. The swarm covers waits and killed leaders.
"""

import contextlib
import json
import subprocess
import unittest

from chronik_process import BUILD, Chronikd, plugins_with, wait_until
from cluster_nodes import ClusterTest, admin
from secure_nodes import connect
from single_requests import batch_of, configure, create, new_topic, produce, produce_request

MESSAGE_TOO_LARGE, NOT_ENOUGH_REPLICAS, INVALID_TIMESTAMP, INVALID_CONFIG, INVALID_RECORD = 10, 19, 32, 40, 87
POLICY_VIOLATION = 44
GZIP = 1
GOOD, BAD = [("trace", b"1")], []
TRACED = {"validator": "traced", "validator.argument": "trace"}
CONFIG = '[[validators]]\nname = "traced"\nplugin = "validator_header"\n'


class Validators(ClusterTest):
    @classmethod
    def setUpClass(cls):
        cls.plugins = ["--plugin-dir", str(plugins_with(BUILD / "lib/chronik/examples/validator_header.so"))]

    def start(self, *args):
        # One shard, so that a topic's new configs apply before the response.
        self.node = self.enterContext(Chronikd([*self.plugins, *args], CONFIG, env={"CHRONIK_BROKER_SHARDS": "1"}))
        self.client = self.enterContext(contextlib.closing(connect(self.node.address)))
        return create(self.client, new_topic("t", TRACED))[0]

    def test_from_warn_to_reject(self):
        self.start()
        configure(self.client, "t", {"validator.mode": "warn"})
        self.assertEqual(produce(self.client, "t", batch_of([GOOD, BAD]))["base_offset"], 0)
        configure(self.client, "t", {"validator.mode": "reject"})
        for codec in 0, GZIP:
            refusal = produce(self.client, "t", batch_of([GOOD] * 5000 + [BAD, GOOD, BAD], codec=codec))
            self.assertEqual(refusal["error_code"], INVALID_RECORD)
            self.assertEqual([bad["batch_index"] for bad in refusal["record_errors"]], [5000, 5002])
            self.assertIn("header trace is missing", refusal["error_message"])
        self.assertEqual(produce(self.client, "t", batch_of([GOOD]))["base_offset"], 2)
        events = self.run_ctl(self.node, "event", "list", "--about", "record")
        self.assertRegex(events, r"t +warned +1 +client 'test', User:ANONYMOUS .*\n.* t +refused +2 ")
        self.assertNotIn("private", events + str(refusal) + self.node.log)
        self.assertRegex(self.run_ctl(self.node, "validator", "list"), r"traced +1 +3 +0 +t ")

    def test_the_retry_of_a_stored_batch_survives_every_change(self):
        self.start()
        changes = ((TRACED, INVALID_RECORD), ({"cleanup.policy": "compact"}, INVALID_RECORD),
                   ({"max.message.bytes": "70"}, MESSAGE_TOO_LARGE),
                   ({"max.decompressed.message.bytes": "2000"}, INVALID_RECORD),
                   ({"message.timestamp.before.max.ms": "1"}, INVALID_TIMESTAMP))
        producer = self.client.ask("InitProducerId", 0)["producer_id"]
        stored, later = (batch_of([BAD, BAD], producer, sequence, GZIP, bytes(5000), timestamp=1) for sequence in (0, 2))
        for configs, error in changes:
            with self.subTest(topic := next(iter(configs))):
                create(self.client, new_topic(topic, {"retention.ms": "-1"}))
                self.assertEqual(produce(self.client, topic, stored)["error_code"], 0)
                self.assertEqual(configure(self.client, topic, configs)["error_code"], 0)
                self.assertEqual(produce(self.client, topic, later)["error_code"], error)
                again = produce(self.client, topic, stored)
                self.assertEqual((again["error_code"], again["base_offset"]), (0, 0))

    def test_the_work_for_one_batch_is_bounded(self):
        self.start()
        large = batch_of([GOOD] * 9, codec=GZIP, value=bytes(1 << 20))
        self.assertEqual(produce(self.client, "t", large)["error_code"], MESSAGE_TOO_LARGE)
        crowded = GOOD * 10_001
        refusal = produce(self.client, "t", batch_of([crowded]))
        self.assertEqual(refusal["error_code"], POLICY_VIOLATION)
        self.assertIn("10000 headers", refusal["error_message"])
        configure(self.client, "t", {"validator.mode": "lenient"})
        self.assertEqual([produce(self.client, "t", batch)["error_code"] for batch in (large, batch_of([crowded]))], [0, 0])
        refusal = produce(self.client, "t", batch_of([GOOD, crowded, crowded, BAD]))
        self.assertEqual([bad["batch_index"] for bad in refusal["record_errors"]], [3])

    def test_a_faulty_choice_is_refused_with_its_value(self):
        self.start()
        for key in "validator", "validator.argument", "validator.mode":
            configs = TRACED | {key: "no such"}
            for answer in configure(self.client, "t", configs), create(self.client, new_topic("u", configs))[0]:
                self.assertEqual(answer["error_code"], INVALID_CONFIG)
                self.assertIn("'no such'", answer["error_message"])

    def start_without_the_validator(self):
        self.start()
        (config,) = self.node.root.glob("*.toml")
        config.write_text(config.read_text().replace('"traced"', '"other"'))
        self.node.restart()
        self.client.close()
        wait_until(lambda: produce(self.client, "t", batch_of([GOOD]))["error_code"] == NOT_ENOUGH_REPLICAS, 30, "a retry")

    def test_a_node_that_lacks_the_validator_has_producers_retry(self):
        self.start_without_the_validator()
        wait_until(lambda: "validator_trouble" in json.dumps(admin(self.node, "GET", "/v1/cluster/health")), 30, "health")
        for offset, mode in enumerate(("warn", "lenient")):
            self.assertEqual(configure(self.client, "t", {"validator.mode": mode})["error_code"], 0)
            self.assertEqual(produce(self.client, "t", batch_of([BAD]))["base_offset"], offset)

    def is_stored_without_acks(self, headers):
        """A refusal closes the connection."""
        self.client.send("Produce", 9, produce_request("t", batch_of([headers])) | {"acks": 0})
        return self.client.ask("ApiVersions", 0) is not None

    def test_a_verdict_holds_without_acks(self):
        self.start()
        for mode in "reject", "strict":
            self.assertEqual(configure(self.client, "t", {"validator.mode": mode})["error_code"], 0)
            self.assertTrue(self.is_stored_without_acks(GOOD))
            self.assertFalse(self.is_stored_without_acks(BAD))
        self.assertEqual(produce(self.client, "t", batch_of([GOOD]))["base_offset"], 2)

    def test_by_default_no_batch_without_acks_is_stored_without_a_verdict(self):
        self.start_without_the_validator()
        self.assertFalse(self.is_stored_without_acks(GOOD))
        for mode, event in ("strict", "dropped +2"), ("lenient", "unchecked +1"), ("warn", "unchecked +2"):
            self.assertEqual(configure(self.client, "t", {"validator.mode": mode})["error_code"], 0)
            self.assertEqual(self.is_stored_without_acks(GOOD), mode != "strict")
            self.assertRegex(self.run_ctl(self.node, "event", "list", "--about", "record"), event)
        self.assertEqual(produce(self.client, "t", batch_of([GOOD]))["base_offset"], 2)

    def test_a_faulty_list_does_not_start(self):
        self.start()
        file = self.node.root / "faulty.toml"
        for text, problem in ((CONFIG * 2, "names two validators"), (CONFIG + "x = 1", "validators.traced.x: unknown key"),
                              (CONFIG.replace("validator_header", "log_wal"), "chronik.validator/1"),
                              ("[validators.a]", "validators.a.plugin")):
            file.write_text(text)
            command = [BUILD / "bin/chronikd", *self.plugins, "--config", file, "--check-config"]
            self.assertIn(problem, subprocess.run(command, capture_output=True, text=True, check=False).stderr)


if __name__ == "__main__":
    unittest.main(verbosity=2)
