#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Compares three replicas with a single node, where each node has a disk of its own with a limited rate.

The disks are loop devices. It needs root, and the blkio controller of cgroup v1.
"""

import argparse
import contextlib
import pathlib
import statistics
import tempfile

import brokers
import bulk
import cloud_disk


def megabytes_per_second(nodes: int, batch_bytes: int, options: argparse.Namespace) -> float:
    with contextlib.ExitStack() as stack:
        mounts = [stack.enter_context(cloud_disk.volume(options))[0] for _ in range(nodes)]
        broker = stack.enter_context(contextlib.closing(brokers.Chronik(nodes, options.on)))
        for node, mount in zip(broker.nodes.values(), mounts, strict=True):
            pathlib.Path(mount, "data").mkdir()
            node.data_dir.symlink_to(f"{mount}/data")
        broker.start()
        broker.create("t", 6)
        flags = ["--topic", "t", "--batch_bytes", batch_bytes, "--batches", 10**9]
        bulk.generate(broker, "produce", *flags, "--seconds", options.seconds / 2)
        return bulk.generate(broker, "produce", *flags, "--seconds", options.seconds)["mb_per_second"]


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.ArgumentDefaultsHelpFormatter)
    parser.add_argument("--on", default=tempfile.gettempdir(), metavar="DIR", help="where the devices' images are")
    parser.add_argument("--disk-mb", type=int, default=50, help="MB/s of a device; DIR must take more than three times that")
    parser.add_argument("--iops", type=int, default=3000, help="writes a second of a device")
    parser.add_argument("--batch-bytes", nargs="+", type=int, default=[1_000_000, 16384])
    parser.add_argument("--seconds", type=int, default=8, help="measured, after half as many to warm up")
    parser.add_argument("--pairs", type=int, default=3)
    options = parser.parse_args()
    brokers.end_on_sigterm()
    print("| batch, bytes | one node, MB/s | three replicas | ratio |\n|---|---|---|---|")
    for size in options.batch_bytes:
        pairs = [[megabytes_per_second(nodes, size, options) for nodes in (1, 3)] for _ in range(options.pairs)]
        one, three = map(statistics.median, zip(*pairs, strict=True))
        print(f"| {size:,} | {one:.1f} | {three:.1f} | {three / one:.2f} |", flush=True)


if __name__ == "__main__":
    main()
