#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Measures how fast one partition tiers and reads with a bucket that answers after 30 ms, at 80 MB/s for each connection.

The same mock without those limits shows what the machine allows. Use a quiet machine.
"""

import argparse
import collections
import mmap
import pathlib
import sys
import tempfile
import threading
import time
from typing import Any

sys.path.insert(0, str(pathlib.Path(__file__).parents[2] / "tests"))
sys.path.insert(0, str(pathlib.Path(__file__).parents[2] / "tests/sinks"))
from mock_s3 import MockS3
from mock_service import Response
from mock_store import element

from archive import RECORD_BYTES, TIERED, Broker, fetch_all, produce, rate_of
from cluster_nodes import admin

MIB, CHUNK_MIB, PART_BYTES = 1024, 64, 8 << 20


class Cloud(MockS3):  # type: ignore[misc]
    """Checks nothing, and keeps chunks in memory that it has touched before, to leave the cores to the broker."""

    def __init__(self, latency: float, rate: float) -> None:
        super().__init__()
        self.latency, self.rate, self.open = latency, rate, threading.Event()
        self.requests: collections.deque[Any] = collections.deque(maxlen=0)
        self.counts: collections.Counter[str] = collections.Counter()
        self.spare = [mmap.mmap(-1, (CHUNK_MIB + 8) << 20, mmap.MAP_PRIVATE | mmap.MAP_POPULATE) for _ in range(MIB // CHUNK_MIB)]
        self.chunks: dict[str, mmap.mmap] = collections.defaultdict(self.spare.pop)
        self.sizes: collections.Counter[str] = collections.Counter()

    def multipart(self, key: str, request: Any) -> Response:
        if request.method == "PUT":
            at = (int(request.query["partNumber"]) - 1) * PART_BYTES
            self.chunks[key][at:at + len(request.body)] = request.body
            self.sizes[key] += len(request.body)
            return Response(200, "", {"ETag": "part"})
        if "uploads" in request.query:
            return super().multipart(key, request)
        self.objects[key] = memoryview(self.chunks[key])[:self.sizes[key]], '"whole"'
        return Response(200, element("CompleteMultipartUploadResult", ETag='"whole"'))

    def check_and_execute(self, request: Any) -> Response:
        if "/chunk-" in request.path:
            self.open.wait()
        with self.lock:
            self.counts[request.method] += "/partitions/" in request.path
            response = self.execute(request)
        time.sleep(self.latency + (len(request.body) + len(response.body)) / self.rate)
        return response


def measure(name: str, latency: float, rate: float) -> None:
    with Cloud(latency, rate) as cloud, tempfile.NamedTemporaryFile("w", buffering=1) as keys:
        keys.write("[default]\naws_access_key_id = a\naws_secret_access_key = b\n")
        config = (f'[broker]\nmemory_budget = "4GiB"\n[plugins.snapshot_sink]\nplugin = "snapshot_s3"\nbucket = "chronik"\n'
                  f'endpoint = "{cloud.url}"\ncredentials = "file"\ncredentials_file = "{keys.name}"\n')
        with Broker(config) as node:
            produce(node, MIB + CHUNK_MIB // 2, 1, TIERED)
            end = (MIB << 20) // RECORD_BYTES

            def tier() -> int:
                cloud.open.set()
                while admin(node, "GET", "/v1/archive")[1]["partitions"][0]["local_start_offset"] < end * 0.99:
                    time.sleep(0.05)
                return MIB << 20
            tiered = rate_of(tier)
            requests = ", ".join(f"{count * CHUNK_MIB / MIB:.0f} {method}" for method, count in cloud.counts.items())
            read = rate_of(lambda: fetch_all(node, end))
            peak = int(pathlib.Path(f"/proc/{node.process.pid}/status").read_text().split("VmHWM:")[1].split()[0]) >> 10
    print(f"| {name} | {tiered:.0f} | {read:.0f} | {peak} of 4096 | {requests} |", flush=True)


def main() -> None:
    argparse.ArgumentParser(description=__doc__).parse_args()
    print("| bucket | tiering, MB/s | reading, MB/s | peak memory, MiB | requests for a chunk |\n|---|---|---|---|---|")
    measure("no limits", 0, float("inf"))
    measure("30 ms, 80 MB/s", 0.03, 80e6)


if __name__ == "__main__":
    main()
