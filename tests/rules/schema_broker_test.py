# SPDX-License-Identifier: Apache-2.0
"""Goal: two instances of validator_schema work in a broker, a record that cannot be checked is not called invalid, and a
schema in use outlives a process and a leader. Method: real brokers and a mock registry."""

import contextlib
import subprocess
import unittest

from broker_metrics import total
from chronik_process import Chronikd, plugins_with, wait_until
from cluster_nodes import Cluster, ClusterTest
from record_batches import Record, make_batch
from rules.mock_registry import MockRegistry
from rules.schema_case import PLUGIN
from secure_nodes import connect
from single_requests import batch_of, configure, create, new_topic, produce

INVALID_CONFIG, POLICY_VIOLATION, INVALID_RECORD = 40, 44, 87
RETRIABLE = 3, 5, 6, 19


def broker_with(*args, **registry_urls):
    """A broker with a validator for each name."""
    config = "".join(f'[[validators]]\nname = "{name}"\nplugin = "validator_schema"\nregistry_url = "{url}"\n'
                     for name, url in registry_urls.items())
    return Chronikd(args, config, env={"CHRONIK_BROKER_PLUGIN_DIR": str(plugins_with(PLUGIN))})


def create_topic(broker, topic, *configs):
    """Not with chronikctl, whose librdkafka crashes under ThreadSanitizer."""
    with contextlib.closing(connect(broker.address)) as client:
        (answer,) = create(client, new_topic(topic, dict(config.split("=", 1) for config in configs)))
    assert answer["error_code"] == 0, answer


def send(broker, value):
    """Sends a record to the topic t, and retries as a producer does. Returns the response."""
    def final():
        with contextlib.closing(connect(broker.address)) as client:
            response = produce(client, "t", batch_of([[]], value=value))
        return response["error_code"] not in RETRIABLE and response
    return wait_until(final, 30, "a final response")


def set_mode(broker, mode):
    with contextlib.closing(connect(broker.address)) as client:
        return configure(client, "t", {"validator.mode": mode})


def stored_schemas(broker):
    return list(broker.data_dir.glob("*/schemas/*.json"))


class InABroker(ClusterTest):
    def test_a_record_that_cannot_be_checked_is_not_invalid(self):
        with MockRegistry() as registry, broker_with(schemas=registry.url) as broker:
            faulty, number = registry.register("XSD", {}), registry.register("JSON", {"type": "number"})
            create_topic(broker, "t", "validator=schemas")
            refusal = send(broker, faulty)
            self.assertEqual((refusal["error_code"], refusal["record_errors"]), (POLICY_VIOLATION, []))
            self.assertIn("value: cannot be checked: schema 1: schemaType 'XSD'", refusal["error_message"])
            self.await_warning(broker, "topic 't': value: cannot be checked")
            self.assertEqual(send(broker, number + b"1")["base_offset"], 0)
            self.assertEqual(set_mode(broker, "lenient")["error_code"], 0)
            wait_until(lambda: send(broker, faulty)["error_code"] == 0, 10, "the new mode")
            self.assertEqual(send(broker, number + b"{}")["error_code"], INVALID_RECORD)
            counts = [total([broker], "chronik_validator_events_total", topic="t", event=event)
                      for event in ("unchecked", "refused", "uncheckable")]
            self.assertEqual([*counts[:2], counts[2] > 0], [1, 1, True])

    def test_lenient_stores_an_unknown_id_only_in_an_outage_and_never_a_wrong_record(self):
        with MockRegistry() as registry, broker_with(schemas=registry.url) as broker:
            known, new = registry.register("JSON", {"type": "number"}), registry.register("JSON", {"type": "object"})
            create_topic(broker, "t", "validator=schemas", "validator.mode=lenient")
            self.assertEqual(send(broker, known + b"1")["base_offset"], 0)
            self.assertEqual(send(broker, b"\0\0\0\1\1junk")["error_code"], INVALID_RECORD)
            registry.fault = lambda _path: (503, {})
            self.assertEqual(send(broker, new + b"{}")["base_offset"], 1)
            for count in 1, 5000:  # the plugin gets 4,096 records at a time
                batch = make_batch([Record(None, None, value) for value in [new + b"{}"] * count + [known + b"{}"]])
                with contextlib.closing(connect(broker.address)) as client:
                    self.assertEqual([bad["batch_index"] for bad in produce(client, "t", batch)["record_errors"]], [count])

    def test_a_schema_outlives_its_process(self):
        with MockRegistry() as registry, broker_with(schemas=registry.url) as broker:
            prefix = registry.register("JSON", {"type": "number"})
            create_topic(broker, "t", "validator=schemas")
            self.assertEqual(send(broker, prefix + b"1")["error_code"], 0)
            for fault in (503, {}), (404, {"error_code": 40403}):
                registry.fault = lambda path, fault=fault: "/ids/" in path and fault
                broker.restart()
                self.assertEqual([send(broker, prefix + value)["error_code"] for value in (b"1", b"{}")], [0, INVALID_RECORD])
            # A registry that was emptied gives the id to another schema.
            registry.fault, registry.last_id = lambda _path: None, 0
            registry.register("JSON", {"type": "object"})
            for damage in False, True:
                if damage:
                    (file,) = stored_schemas(broker)
                    file.write_text(file.read_text()[:-9])
                broker.restart()
                self.assertEqual(send(broker, prefix + b"{}")["error_code"], 0)

    def test_a_new_leader_needs_no_registry(self):
        registry = self.enterContext(MockRegistry())
        prefix = registry.register("JSON", {"type": "number"})
        cluster = Cluster(more=f'[validators.schemas]\nplugin = "validator_schema"\nregistry_url = "{registry.url}"\n')
        for node in cluster.nodes.values():
            node.env["CHRONIK_BROKER_PLUGIN_DIR"] = str(plugins_with(PLUGIN))
        with cluster:
            cluster.create("t")
            self.run_ctl(cluster.nodes[1], "topic", "config", "set", "t", "validator=schemas")
            old = wait_until(lambda: max(cluster.leaders("t", 1)[0], 0), 30, "a leader")
            others = set(cluster.nodes) - {old}
            wait_until(lambda: send(cluster.nodes[old], prefix + b"1") and all(map(stored_schemas, cluster.nodes.values())),
                       60, "the schema on all nodes")
            registry.fault = lambda _path: (503, {})
            cluster.nodes[old].kill()
            (new,) = wait_until(lambda: others & {cluster.leaders("t", min(others))[0]}, 60, "a new leader")
            self.assertEqual([send(cluster.nodes[new], prefix + value)["error_code"] for value in (b"1", b"{}")],
                             [0, INVALID_RECORD])

    def test_each_instance_has_its_own_schemas(self):
        with MockRegistry() as first, MockRegistry() as second, broker_with(a=first.url, b=second.url) as broker:
            records = {"a": first.register("JSON", {"pattern": "a"}, "a-value") + b'"a"',
                       "b": second.register("PROTOBUF", "message M { required int32 n = 1; }", "b-value") + b"\0\x08\1"}
            for topic in records:
                create_topic(broker, topic, f"validator={topic}")
                for owner, record in records.items():
                    sent = subprocess.run(["kcat", "-P", "-b", broker.address, "-t", topic], input=record + b"\n",
                                          capture_output=True, check=False)
                    self.assertEqual(sent.returncode == 0, owner == topic, sent.stderr)
            self.assertEqual(broker.terminate(), 0)


if __name__ == "__main__":
    unittest.main()
