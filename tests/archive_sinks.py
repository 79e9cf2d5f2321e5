# SPDX-License-Identifier: Apache-2.0
"""Snapshot sinks for tests and benchmarks: a directory, or MinIO or Azurite on loopback.

CHRONIK_TEST_SINK=minio selects MinIO: the one that tests/peers/install_minio.sh builds, or else conda-forge's.
CHRONIK_TEST_SINK=azurite selects Azurite.
"""

import os
import pathlib
import shutil
import tempfile

from azurite import Azurite
from chronik_process import free_ports
from peer_programs import Server, call, program

PEERS = pathlib.Path(os.environ.get("CHRONIK_PEERS", pathlib.Path.home() / ".cache/chronik-peers"))
ACCESS_KEY, SECRET_KEY = "test-access-key", "test-secret-key"


class DirectorySink:
    def __init__(self, parent=None):
        self.root = pathlib.Path(tempfile.mkdtemp(prefix="chronik-sink-", dir=parent))
        self.bucket = self.root / "bucket"
        self.config = f'[plugins.snapshot_sink]\nplugin = "snapshot_local"\ndirectory = "{self.bucket}"\n'

    def __enter__(self):
        return self

    def __exit__(self, *_):
        shutil.rmtree(self.root, ignore_errors=True)


def minio_program():
    return min(PEERS.glob("minio-*"), default=None) or program("minio")


class Minio(Server):
    def __init__(self, host="127.0.0.1"):
        self.program, self.host = minio_program(), host
        super().__init__()
        self.port, self.console_port = free_ports(2)
        self.bucket = self.root / "data/chronik"
        self.bucket.mkdir(parents=True)
        keys = self.root / "credentials"
        keys.write_text(f"[default]\naws_access_key_id = {ACCESS_KEY}\naws_secret_access_key = {SECRET_KEY}\n")
        self.config = (f'[plugins.snapshot_sink]\nplugin = "snapshot_s3"\nendpoint = "http://127.0.0.1:{self.port}"\n'
                       f'bucket = "chronik"\ncredentials = "file"\ncredentials_file = "{keys}"\n')

    def command(self):
        return ["env", f"MINIO_ROOT_USER={ACCESS_KEY}", f"MINIO_ROOT_PASSWORD={SECRET_KEY}", "MINIO_UPDATE=off",
                "MINIO_BROWSER=off", self.program, "server", "--quiet", "--address", f"{self.host}:{self.port}",
                "--console-address", f"127.0.0.1:{self.console_port}", "data"]

    def ready(self):
        return call(self.port, "GET", "/minio/health/cluster")[0] == 200


def chosen_sink(parent=None):
    server = {"minio": Minio, "azurite": Azurite}.get(os.environ.get("CHRONIK_TEST_SINK"))
    return server() if server else DirectorySink(parent)


def objects(sink, cluster_id=None):
    """The sink's files, with their sizes and times. MinIO too keeps an object below a path that has its key."""
    if isinstance(sink, Azurite):
        return sink.blobs(cluster_id or "")
    found = {}
    # Unlike rglob, os.walk passes over a folder that a broker removes meanwhile.
    for path in (pathlib.Path(folder, name) for folder, _, names in os.walk(sink.bucket) for name in names):
        try:
            status = path.stat()
        except FileNotFoundError:
            continue
        if path.is_file() and cluster_id in (None, *path.parts):
            found[path] = (status.st_size, status.st_mtime_ns)
    return found
