# SPDX-License-Identifier: Apache-2.0
"""Programs of other projects for the wider tests: where they are, and running them as servers on loopback."""

import contextlib
import http.client
import json
import pathlib
import shutil
import subprocess
import tempfile
import unittest

from chronik_process import STALL_SECONDS, wait_until

SOURCE = pathlib.Path(__file__).parents[1]
CONDA_PACKAGES = {"etcd": "etcd=3.4", "consul": "consul", "helm": "kubernetes-helm", "kube-apiserver": "kubernetes-server",
                  "kube-controller-manager": "kubernetes-server", "kubectl": "kubernetes-client",
                  "minio": "minio-server", "postgres": "postgresql=17", "rclone": "rclone", "actionlint": "actionlint"}


def program(name):
    """The path of a program of Debian or of conda-forge. Skips the test if it is not to be had."""
    if name not in CONDA_PACKAGES:
        if path := shutil.which(name):
            return path
        raise unittest.SkipTest(f"{name} is not installed; run tools/dev packages wide")
    installed = subprocess.run([SOURCE / "tests/peers/install_conda_tool.sh", name, CONDA_PACKAGES[name]], capture_output=True,
                               text=True, check=False)
    if installed.returncode:
        raise unittest.SkipTest(installed.stderr.strip())
    return installed.stdout.strip()


def call(port, method, target, body=None, headers=None):
    """Status and body of an HTTP request to loopback; status 0 if nobody answers."""
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", port, timeout=STALL_SECONDS)) as connection:
        try:
            connection.request(method, target, None if body is None else json.dumps(body), headers or {})
            response = connection.getresponse()
            return response.status, response.read().decode()
        except (OSError, http.client.HTTPException):
            return 0, ""


class Server:
    """A process with a directory of its own. A subclass has `command()` and `ready()`."""

    def __init__(self):
        self.root = pathlib.Path(tempfile.mkdtemp(prefix="chronik-peer-"))
        self.process = None

    def start(self):
        with open(self.root / "log", "ab") as log:
            self.process = subprocess.Popen(list(map(str, self.command())), stdout=log, stderr=log, stdin=subprocess.DEVNULL,
                                            cwd=self.root)
        wait_until(lambda: self.process.poll() is not None or self.ready(), 60, f"{type(self).__name__} is ready")
        assert self.process.poll() is None, (self.root / "log").read_text()[-3000:]

    def kill(self):
        if self.process is not None:
            self.process.kill()
            self.process.wait()

    def __enter__(self):
        with contextlib.ExitStack() as on_failure:
            on_failure.push(self)
            self.start()
            on_failure.pop_all()
        return self

    def __exit__(self, *_):
        self.kill()
        shutil.rmtree(self.root, ignore_errors=True)
