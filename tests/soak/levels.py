# SPDX-License-Identifier: Apache-2.0
"""Measures what must stay level, and compares the medians of an early and a late window."""

import collections
import os
import pathlib
import statistics
import time

from age.aged_cluster import files_in
from broker_metrics import total
from soak.locked_cluster import UPLOAD_SECONDS

# The late median may be the early one times the factor, plus the amount. The amounts for disk and reads cover a journal
# file and the metadata's log, which is cut at 1 MiB. Wall time depends on the machine's load, and is only printed.
TOLERANCE = {"disk KiB": (1.1, 2048), "files": (1.2, 15), "log KiB": (1.25, 64), "compacted KiB": (1.25, 64),
             "size KiB": (1.25, 512), "objects": (1.25, 30), "RSS KiB": (1.05, 4096), "descriptors": (1.1, 12),
             "mappings": (1.05, 10), "threads": (1, 2), "groups": (1.25, 10), "CPU ms": (1.5, 50), "read KiB": (1.05, 3072),
             "internal KiB": (1, 1024), "wall ms": None}
INTERNAL = ("__consumer_offsets", "__transaction_state")
COMPACTED = {"soak.compacted": "compacted KiB"} | dict.fromkeys(INTERNAL, "internal KiB")
# A compacted partition keeps an entry for each archived chunk for ever; docs/retention.md states this bound.
KIB_PER_CHUNK = 0.5


def proc(node):
    return pathlib.Path(f"/proc/{node.process.pid}")


class Levels:
    """Samples count for `window`, unless that is None. All go to levels.tsv, to show the course of a failed run."""

    def __init__(self, cluster):
        self.cluster, self.window, self.latest, self.began = cluster, None, {}, time.monotonic()
        self.samples = collections.defaultdict(lambda: {"early": [], "late": []})

    def record(self, subject, values):
        seconds = time.monotonic() - self.began
        with open(self.cluster.root / "levels.tsv", "a") as course:
            for kind, value in values.items():
                course.write(f"{seconds:.0f}\t{subject}\t{kind}\t{value:.0f}\n")
                self.latest[subject, kind] = value
                if self.window:
                    self.samples[subject, kind][self.window].append((seconds, value))

    def sample(self):
        for number, node in self.cluster.nodes.items():
            files = files_in(node.data_dir) | files_in(node.root / "second")
            self.record(f"node {number}", {
                "disk KiB": sum(status.st_blocks for status in files.values()) / 2, "files": len(files),
                "RSS KiB": node.rss_kib(), "descriptors": len(os.listdir(proc(node) / "fd")),
                "mappings": (proc(node) / "maps").read_text().count("\n"), "threads": len(os.listdir(proc(node) / "task"))})
        files = files_in(self.cluster.sink.bucket)
        self.record("archive", {"size KiB": sum(status.st_size for status in files.values()) / 1024, "objects": len(files)})
        self.record("cluster", {"groups": total(self.cluster.nodes.values(), "chronik_consumer_groups")})
        for (topic, partition), replica in self.cluster.replicas().items():
            if partition == 0 and not topic.startswith("soak.brief-"):
                self.record(topic, {COMPACTED.get(topic, "log KiB"): replica["local_bytes"] / 1024})

    def record_start(self, node, killed, seconds):
        ticks = sum(map(int, (proc(node) / "stat").read_text().rpartition(")")[2].split()[11:13]))
        read = int((proc(node) / "io").read_text().split()[1])
        self.record("start after kill" if killed else "start after stop",
                    {"CPU ms": 1000 * ticks / os.sysconf("SC_CLK_TCK"), "read KiB": read / 1024, "wall ms": 1000 * seconds})

    def report(self):
        """Prints the table, and returns the names that fail."""
        print(f"\n{'levels':<40}{'early':>10}{'late':>10}{'limit':>10}")
        failed = []
        for (subject, kind), windows in self.samples.items():
            (then, early), (now, late) = (map(statistics.median, zip(*each, strict=True)) for each in windows.values())
            name, verdict = f"{subject}: {kind}", ""
            if TOLERANCE[kind]:
                factor, amount = TOLERANCE[kind]
                limit = early * factor + amount
                if subject in COMPACTED:
                    limit += KIB_PER_CHUNK * (now - then) / UPLOAD_SECONDS
                verdict = f"{limit:>10.0f}  {'ok' if late <= limit else 'GROWS'}"
                if late > limit:
                    failed.append(name)
            print(f"{name:<40}{early:>10.0f}{late:>10.0f}{verdict}")
        return failed
