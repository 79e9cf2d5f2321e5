#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Lists the benchmarks, or runs one by name. They need a quiet machine and a release build, which CHRONIK_BUILD selects."""

import argparse
import os
import pathlib
import sys
from typing import NamedTuple

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "tests"))
from chronik_process import BUILD  # noqa: E402


class Benchmark(NamedTuple):
    name: str
    summary: str
    program: pathlib.Path | None = None  # unless it is the script of that name in this folder
    has_help: bool = True

    @property
    def path(self) -> pathlib.Path:
        return self.program or ROOT / "tools/bench" / f"{self.name}.py"


BENCHMARKS = [
    Benchmark("abi", "the cost of the plugin ABI for an operation of a log store; takes instant_store's shared object",
              BUILD / "bin/chronik-abi-bench", has_help=False),
    Benchmark("aging", "start time, throughput and compaction of a node with much data"),
    Benchmark("archive", "the cost of archiving for a producer, and the speed of reads from the tier"),
    Benchmark("busiest_thread", "the load that would fill the busiest thread of a node in a cluster"),
    Benchmark("catch_up", "a follower that catches up over a slow link"),
    Benchmark("cloud_archive", "tiering and reading with a bucket that is as slow as a cloud's"),
    Benchmark("cloud_disk", "the writes and flushes that a steady load costs a disk; needs root"),
    Benchmark("compare", "the main workloads beside Apache Kafka"),
    Benchmark("diagnostics", "the CPU time that diagnostics add to a request"),
    Benchmark("erase", "the throughput that erasing costs under steady deletions"),
    Benchmark("failover", "the gaps in acknowledgements when a leader is killed"),
    Benchmark("figures", "throughput and latency of one node beside its disk; takes a directory on that disk", has_help=False),
    Benchmark("flame", "a flame graph of the broker during a workload; needs root"),
    Benchmark("groups", "the CPU, memory and start time that idle partitions cost"),
    Benchmark("idle_nodes", "the CPU time of idle nodes beside the latest release"),
    Benchmark("jobs", "the latency of job queues beside Apache Kafka"),
    Benchmark("key_order", "a queue in key order beside a consumer group, on one partition"),
    Benchmark("link_afar", "a link from a large and distant Apache Kafka with a quota"),
    Benchmark("link_copy", "a link beside MirrorMaker 2"),
    Benchmark("login_storm", "a producer's wait while 3,000 clients log in"),
    Benchmark("memory_budget", "peak memory under fast producers, stalled consumers and idle partitions"),
    Benchmark("memory_limits", "peak memory under loads that each aim at one limit of the budget"),
    Benchmark("micro", "the hot paths and the balancer's plan beside their physical limits", BUILD / "bin/chronik-micro-bench"),
    Benchmark("own_disks", "three replicas beside one node, where each node has a disk with a limited rate"),
    Benchmark("queues", "the throughput of share groups beside Apache Kafka"),
    Benchmark("s3", "snapshot_s3 beside curl", ROOT / "tests/bench/s3_bench.py", has_help=False),
    Benchmark("saturation", "the CPU time of each kind of thread, and the replication lag"),
    Benchmark("scaling", "one node with more shards, connections, partitions and bytes"),
    Benchmark("security", "throughput under TLS beside Apache Kafka, and the cost of 10,000 ACLs"),
    Benchmark("slow_disk", "the cost of one slow disk of three for the clients"),
    Benchmark("slow_syncs", "both durabilities with a delay added to each sync"),
    Benchmark("stores", "the log stores side by side"),
    Benchmark("stuck_key", "the rate of a queue's other keys while a million jobs of one key wait"),
    Benchmark("telemetry", "the pushes of clients that a node forwards to a distant collector, and its memory"),
    Benchmark("time_targets", "failover gaps, restart times and latencies beside their targets"),
    Benchmark("topics", "the time to create a topic as a cluster fills"),
    Benchmark("validators", "the CPU time that validator_schema takes for a record"),
]


def main() -> None:
    by_name = {benchmark.name: benchmark for benchmark in BENCHMARKS}
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("name", nargs="?", choices=by_name, metavar="NAME", help="without it, the benchmarks are listed")
    parser.add_argument("arguments", nargs=argparse.REMAINDER, help="go to the benchmark; try --help")
    options = parser.parse_args()
    if options.name is None:
        for each in BENCHMARKS:
            print(f"{each.name:16}{each.summary}")
        return

    benchmark = by_name[options.name]
    if not benchmark.has_help and {"-h", "--help"}.intersection(options.arguments):
        print(f"usage: {parser.prog} {benchmark.name} [ARGUMENT ...]\n\nMeasures {benchmark.summary}.")
        return
    if not benchmark.path.exists():
        sys.exit(f"{benchmark.path} is not built")
    interpreter = [sys.executable, "-B"] if benchmark.path.suffix == ".py" else []
    command = [*interpreter, str(benchmark.path), *options.arguments]
    os.execve(command[0], command, {**os.environ, "PYTHONPATH": str(ROOT / "tests")})


if __name__ == "__main__":
    main()
