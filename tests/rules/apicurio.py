# SPDX-License-Identifier: Apache-2.0
"""The Apicurio Registry of docs/recipes.md, on loopback."""

import subprocess

from chronik_process import free_ports
from peer_programs import SOURCE, call

ARCHIVES = list((SOURCE / "build/peers/recipes/apicurio").glob("*.tar.gz"))
CONFLUENT_API = "/apis/ccompat/v7"


class Apicurio:
    def __init__(self):
        self.port, self.management_port = free_ports(2)
        self.url = f"http://127.0.0.1:{self.port}{CONFLUENT_API}"

    def unpack(self, folder):
        """Returns the arguments with which java starts the registry."""
        subprocess.run(["tar", "--no-same-owner", "-xf", *ARCHIVES], cwd=folder, check=True)
        return [f"-Djava.io.tmpdir={folder}", "-Dquarkus.http.host=127.0.0.1", f"-Dquarkus.http.port={self.port}",
                "-Dquarkus.management.host=127.0.0.1", f"-Dquarkus.management.port={self.management_port}",
                "-jar", folder / "quarkus-run.jar"]

    def is_ready(self):
        return call(self.management_port, "GET", "/health/ready")[0] == 200
