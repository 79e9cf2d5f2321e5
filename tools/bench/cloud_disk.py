#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Counts what a steady load costs a disk: one node on ext4 on a loop device of its own. Needs root.

With --iops the device is limited like a cloud volume, which needs the blkio controller of cgroup v1.
"""

import argparse
import contextlib
import os
import pathlib
import subprocess
import tempfile
import threading
import time
from collections.abc import Iterator
from typing import Any

import brokers
from age.client import LATEST, TOPIC, Client, batch, produce_request
from differential.wire import encode_request

BLKIO = pathlib.Path("/sys/fs/cgroup/blkio")  # only a rule of the root group covers write-back and ext4's own journal
PRODUCERS = 32
REQUESTS_IN_FLIGHT = 5


def run(*command: object) -> str:
    return subprocess.run(list(map(str, command)), check=True, stdout=subprocess.PIPE, text=True).stdout.strip()


@contextlib.contextmanager
def volume(options: argparse.Namespace) -> Iterator[tuple[str, pathlib.Path]]:
    """Yields the mount point, and the device's directory in sysfs."""
    with contextlib.ExitStack() as stack:
        image = stack.enter_context(tempfile.NamedTemporaryFile(dir=options.on))
        mount = stack.enter_context(tempfile.TemporaryDirectory())
        image.truncate(16 << 30)
        device = run("losetup", "--find", "--show", image.name)
        stack.callback(run, "losetup", "--detach", device)
        run("mkfs.ext4", "-q", "-E", "lazy_itable_init=0,lazy_journal_init=0", device)
        run("mount", device, mount)
        stack.callback(run, "umount", mount)
        sysfs = pathlib.Path("/sys/block", pathlib.Path(device).name)
        number = (sysfs / "dev").read_text().strip()
        for unit, limit in [("iops", options.iops), ("bps", options.disk_mb * 10**6)] if options.iops else []:
            rule = BLKIO / f"blkio.throttle.write_{unit}_device"
            rule.write_text(f"{number} {limit}")
            stack.callback(rule.write_text, f"{number} 0")
        yield mount, sysfs


def produce(address: str, first: int, options: argparse.Namespace, stop: threading.Event) -> None:
    records = batch(None, os.urandom(options.batch_bytes))
    frames = []
    for start in range(0, options.partitions, options.batches):
        request = produce_request(records, options.batches)
        for row in request["topic_data"][0]["partition_data"]:
            row["index"] = (first + start + row["index"]) % options.partitions
        frames.append(encode_request("Produce", 3, request))
    interval = PRODUCERS * options.batches * options.batch_bytes / (options.mb * 1e6)
    with contextlib.closing(Client(address)) as client:
        client.offsets(LATEST)
        begin, sent = time.monotonic(), 0
        while not stop.wait(max(0, begin + sent * interval - time.monotonic())):
            client.socket.sendall(frames[sent % len(frames)])
            sent += 1
            if sent >= REQUESTS_IN_FLIGHT:
                client.stream.read(int.from_bytes(client.stream.read(4)))


def sample(broker: Any, sysfs: pathlib.Path, options: argparse.Namespace) -> list[float]:
    with contextlib.closing(Client(broker.addresses)) as client:
        committed = sum(client.offsets(LATEST, options.partitions)) * options.batch_bytes
    stat = list(map(int, (sysfs / "stat").read_text().split()))
    return [time.monotonic(), committed, stat[0] + stat[4], stat[6] * 512, broker.cpu_seconds()]


def measure(shards: int, options: argparse.Namespace) -> None:
    with volume(options) as (mount, sysfs), contextlib.closing(brokers.Chronik(1, mount)) as broker:
        broker.nodes[1].env["CHRONIK_BROKER_SHARDS"] = str(shards)
        broker.start()
        broker.create(TOPIC, options.partitions)
        sample(broker, sysfs, options)
        stop = threading.Event()
        producers = [threading.Thread(target=produce, args=(broker.addresses, i * options.partitions // PRODUCERS, options, stop),
                                      daemon=True) for i in range(PRODUCERS)]
        for producer in producers:
            producer.start()
        time.sleep(options.seconds / 2)
        before = sample(broker, sysfs, options)
        time.sleep(options.seconds)
        after = sample(broker, sysfs, options)
        seconds, committed, operations, written, cpu = (b - a for a, b in zip(before, after, strict=True))
        stop.set()
        for producer in producers:
            producer.join()
    print(f"| {shards} | {committed / seconds / 1e6:.1f} | {operations / seconds:,.0f} | {written / committed:.1f} | "
          f"{cpu / seconds:.2f} |", flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--on", default=tempfile.gettempdir(), metavar="DIR", help="where the device's image is")
    parser.add_argument("--shards", nargs="+", type=int, default=[2, 32])
    parser.add_argument("--mb", type=float, default=5, help="offered MB/s")
    parser.add_argument("--partitions", type=int, default=1000)
    parser.add_argument("--batch-bytes", type=int, default=1000)
    parser.add_argument("--batches", type=int, default=20, help="of a request, each for another partition")
    parser.add_argument("--seconds", type=int, default=40, help="measured, after half as many to warm up")
    parser.add_argument("--iops", type=int, default=0, help="the device's writes a second; 0: no limits")
    parser.add_argument("--disk-mb", type=int, default=125, help="with --iops: its MB/s")
    options = parser.parse_args()
    brokers.end_on_sigterm()
    print("| shards | MB/s | disk operations/s | bytes written for a byte | cores |\n|---|---|---|---|---|")
    for shards in options.shards:
        measure(shards, options)


if __name__ == "__main__":
    main()
