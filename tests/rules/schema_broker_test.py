# SPDX-License-Identifier: Apache-2.0
"""Goal: two instances of validator_schema work in a broker, beside its other plugins. Method: kcat and a mock registry."""

import contextlib
import subprocess
import unittest

from chronik_process import Chronikd, plugins_with
from rules.mock_registry import MockRegistry
from rules.schema_case import PLUGIN
from secure_nodes import connect
from single_requests import create, new_topic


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


class InABroker(unittest.TestCase):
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
