#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Measures log stores side by side on one node, with few and with many written partitions."""

import argparse
import contextlib
import pathlib
import statistics
import tempfile

import brokers
import bulk
import chronik_process

# Partitions, bytes of a batch, batches.
LOADS = [(6, 1_000_000, 400), (100, 8192, 30_000), (10_000, 8192, 30_000)]


def run(plugin: pathlib.Path, partitions: int, batch_bytes: int, batches: int) -> tuple[float, float, float]:
    with contextlib.closing(brokers.Chronik(1, tempfile.gettempdir())) as broker:
        broker.nodes[1].args += ["--plugin-dir", str(chronik_process.plugins_with(plugin))]
        broker.nodes[1].env["CHRONIK_PLUGINS_LOG_STORE_PLUGIN"] = plugin.stem
        broker.start()
        broker.create("t", partitions)
        brokers.settle()
        produced = bulk.generate(broker, "produce", "--topic", "t", "--batch_bytes", batch_bytes, "--batches", batches)
        consumed = bulk.generate(broker, "consume", "--topic", "t")
        return produced["mb_per_second"], consumed["mb_per_second"], bulk.peak_memory_mib(broker)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("plugins", nargs="+", type=pathlib.Path, metavar="STORE.so")
    parser.add_argument("--rounds", type=int, default=3)
    options = parser.parse_args()
    brokers.end_on_sigterm()
    print("| partitions | store | produce, MB/s | consume, MB/s | peak memory, MiB |\n|---|---|---|---|---|")
    for load in LOADS:
        rounds = [{plugin: run(plugin, *load) for plugin in options.plugins} for _ in range(options.rounds)]
        for plugin in options.plugins:
            medians = map(statistics.median, zip(*(found[plugin] for found in rounds), strict=True))
            print(f"| {load[0]:,} | `{plugin.stem}` |", *(f"{value:,.0f} |" for value in medians), flush=True)


if __name__ == "__main__":
    main()
