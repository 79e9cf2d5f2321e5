# SPDX-License-Identifier: Apache-2.0
"""Goal: validator_schema accepts what confluent-kafka's serializers write, with references and evolving schemas.

Method: serializing_client.py against a broker and the Apicurio Registry of docs/recipes.md.
"""

import pathlib
import subprocess
import tempfile
import unittest

from chronik_process import wait_until
from peer_programs import SOURCE
from rules.apicurio import Apicurio
from rules.schema_broker_test import broker_with, create_topic

INSTALLED = SOURCE / "build/peers/recipes"


@unittest.skipUnless((INSTALLED / "requirements.txt").exists(), "run tests/peers/install_recipes.sh")
class Serializers(unittest.TestCase):
    def start_apicurio(self, directory):
        registry = Apicurio()
        command = ["java", "-XX:TieredStopAtLevel=1", *registry.unpack(directory)]
        self.addCleanup(self.enterContext(subprocess.Popen(command, cwd=directory, stdout=subprocess.DEVNULL)).kill)
        wait_until(registry.is_ready, 120, "the registry")
        return registry.url

    def test_three_formats(self):
        directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        url = self.start_apicurio(directory)
        with broker_with(schemas=url) as broker:
            for topic in ("avro", "json", "protobuf", "other"):
                create_topic(broker, topic, "validator=schemas")
            subprocess.run([INSTALLED / "python/bin/python", SOURCE / "tests/rules/serializing_client.py", broker.address, url],
                           cwd=directory, env=broker.env | {"PYTHONPATH": str(SOURCE / "tests")}, check=True, timeout=600)


if __name__ == "__main__":
    unittest.main()
