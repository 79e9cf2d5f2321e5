# SPDX-License-Identifier: Apache-2.0
"""Brokers that chronik-launch starts from Kafka's settings, and the image's stand-ins for Kafka's commands."""

import os
import pathlib
import shutil
import subprocess

from chronik_process import BUILD, Chronikd, deadline_for, free_ports

SCRIPTS = pathlib.Path(__file__).parents[1] / "packaging/container/kafka"
READY = "Transitioning from RECOVERY to RUNNING"
CLEAN = {name: value for name, value in os.environ.items() if not name.startswith(("KAFKA_", "CHRONIK", "NOTIFY_"))}
WITH_PROGRAMS = {"PATH": f"{BUILD / 'bin'}:{os.environ['PATH']}"}


def run(*command: object, env: dict[str, str] | None = None) -> subprocess.CompletedProcess[str]:
    return subprocess.run(list(map(str, command)), env=CLEAN | WITH_PROGRAMS | (env or {}), capture_output=True, text=True,
                          check=False, timeout=deadline_for(60))


class Launched(Chronikd):
    """A broker that has only Kafka's variables, and two listeners."""

    def __init__(self, **settings: str) -> None:
        super().__init__()
        self.outside = f"127.0.0.1:{free_ports(1)[0]}"
        self.options: list[str] = []
        self.env = CLEAN | {f"KAFKA_{name}": value for name, value in {
            "LISTENERS": f"IN://{self.address},OUT://{self.outside}",
            "ADVERTISED_LISTENERS": f"IN://{self.address},OUT://{self.outside.replace('127.0.0.1', 'localhost')}",
            "LISTENER_SECURITY_PROTOCOL_MAP": "IN:PLAINTEXT,OUT:PLAINTEXT", "LOG_DIRS": str(self.data_dir), **settings}.items()}

    def command(self) -> list[str]:
        return [*self.prefix, str(BUILD / "bin/chronik-launch"), *self.options, "--", "--http-listen",
                f"{self.host}:{self.http_port}", *self.args]


def image_scripts(root: pathlib.Path) -> pathlib.Path:
    """Copies the image's scripts into a folder of `root`, with their own paths below `root`, and returns that folder."""
    scripts = pathlib.Path(shutil.copytree(SCRIPTS, root / "scripts"))
    (root / "image.toml").touch()
    script = (SCRIPTS / "entrypoint").read_text().replace("/var/lib/chronik", str(root))
    for config in ("/etc/chronik/chronik.toml", "/usr/share/chronik/image.toml"):
        script = script.replace(config, str(root / "image.toml"))
    (scripts / "entrypoint").write_text(script)
    return scripts
