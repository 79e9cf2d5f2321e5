# SPDX-License-Identifier: Apache-2.0
"""Goal: validator_schema accepts what confluent-kafka's serializers write, with references and evolving schemas.

Method: serializing_client.py against a broker and the Apicurio Registry of docs/recipes.md.
"""

import pathlib
import subprocess
import tempfile
import unittest

from chronik_process import free_ports, wait_until
from peer_programs import SOURCE, call
from rules.schema_broker_test import broker_with, create_topic

INSTALLED = SOURCE / "build/peers/recipes"


@unittest.skipUnless((INSTALLED / "requirements.txt").exists(), "run tests/peers/install_recipes.sh")
class Serializers(unittest.TestCase):
    def start_apicurio(self, directory):
        [port] = free_ports(1)
        subprocess.run(["tar", "--no-same-owner", "-xf", *INSTALLED.glob("apicurio/*.tar.gz")], cwd=directory, check=True)
        command = ["java", "-XX:TieredStopAtLevel=1", f"-Djava.io.tmpdir={directory}", "-Dquarkus.http.host=127.0.0.1",
                   f"-Dquarkus.http.port={port}", "-jar", *directory.glob("*-runner.jar")]
        self.addCleanup(self.enterContext(subprocess.Popen(command, cwd=directory, stdout=subprocess.DEVNULL)).kill)
        wait_until(lambda: call(port, "GET", "/health/ready")[0] == 200, 120, "the registry")
        return f"http://127.0.0.1:{port}/apis/ccompat/v6"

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
