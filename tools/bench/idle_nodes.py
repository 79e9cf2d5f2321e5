#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Compares the CPU time of idle nodes with that of the latest release, or of the installation that the argument names.

Both clusters run at the same time, with three nodes and 30 partitions each. Fails above 0.2 % of a core more.
"""

import argparse
import contextlib
import pathlib
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).parents[2] / "tests"))
from chronik_process import BUILD
from cluster_nodes import Cluster
from compat.releases import RELEASES, build_of

SECONDS = 60
MORE_PERCENT_MAX = 0.2


def cluster_of(programs: pathlib.Path) -> Cluster:
    cluster = Cluster(directory="/var/tmp")
    for node in cluster.nodes.values():
        node.args[node.args.index("--check-plugins") + 1] = "off"
        node.command = lambda usual=node.command: [str(programs / "bin/chronikd"), *usual()[1:]]
    return cluster


def cpu_seconds_per_node(cluster: Cluster) -> float:
    files = [path for node in cluster.nodes.values()
             for path in pathlib.Path(f"/proc/{node.process.pid}/task").glob("*/schedstat")]
    return sum(int(path.read_text().split()[0]) for path in files) / 1e9 / len(cluster.nodes)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("baseline", nargs="?", type=pathlib.Path, help="a folder with bin/chronikd")
    baseline = parser.parse_args().baseline or build_of(RELEASES[-1].name)
    with contextlib.ExitStack() as stack:
        clusters = [stack.enter_context(cluster_of(programs)) for programs in (baseline, BUILD)]
        for cluster in clusters:
            cluster.create("t", 30)
        time.sleep(10)  # the partitions go quiet
        before = {cluster: cpu_seconds_per_node(cluster) for cluster in clusters}
        time.sleep(SECONDS)
        old, new = (100 * (cpu_seconds_per_node(cluster) - before[cluster]) / SECONDS for cluster in clusters)
    print(f"an idle node takes {new:.2f} % of a core, the baseline {old:.2f} %: {new / old:.2f} times as much")
    return new - old > MORE_PERCENT_MAX


if __name__ == "__main__":
    sys.exit(main())
