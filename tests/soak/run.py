# SPDX-License-Identifier: Apache-2.0
"""Runs a locked cluster under all workloads through an upgrade and restarts. Nothing may be lost, and its costs must stay level.

SOAK_MINUTES: the duration (90). The warm-up and the windows take about five minutes at least.
SOAK_KEEP: keeps the logs, the data and levels.tsv also after a run that passes.
"""

import collections
import concurrent.futures
import contextlib
import os
import shutil
import signal
import sys
import threading
import time
import traceback
import unittest

from compat.releases import LAST, SKIPPED, build_of
from peer_programs import SOURCE
from soak.churn import VALIDATED, Churn, Refused
from soak.compacted import Compacted
from soak.cycles import Cycles
from soak.levels import INTERNAL, Levels
from soak.locked_cluster import LockedCluster
from soak.queued import Queued
from soak.streams import Grouped, Linked, Throttled, Tiered, Transactional
from soak.streams_group import GROUP, StreamsGroup

sys.path.append(str(SOURCE / "features/telemetry/tests"))
from mock_collector import Collector

SECONDS = 60 * float(os.environ.get("SOAK_MINUTES", "90"))
CERTIFICATE_SECONDS = 2 * 24 * 3600
SAMPLE_SECONDS, MIN_WARM_UP_SECONDS, MIN_ROUND_SECONDS, ROUND_SECONDS = 4, 100, 25, 120
RESTARTS = ((2, False), (3, True), (3, False), (2, True))  # the node, and whether it is killed


def in_background(function, *arguments):
    """Returns a future. Unlike an executor's thread, this one does not keep a failed run from ending."""
    future = concurrent.futures.Future()

    def run():
        try:
            future.set_result(function(*arguments))
        except Exception as failure:
            future.set_exception(failure)
    threading.Thread(target=run, daemon=True).start()
    return future


class Soak:
    def __init__(self, cluster, collector, cleanup):
        self.cluster, self.collector, self.ending = cluster, collector, threading.Event()
        self.tiered, queued = Tiered(cluster), Queued(cluster)
        cleanup.callback(queued.close)
        others = Grouped, Linked, Throttled, Compacted, Transactional, StreamsGroup, Churn, Refused
        self.workloads = [self.tiered, queued, *(kind(cluster) for kind in others)]
        self.levels, self.cycles = Levels(cluster), Cycles(cluster, self.tiered, queued)
        self.began, self.restarts, self.marks = time.monotonic(), 0, []

    def elapsed(self):
        return time.monotonic() - self.began

    def sample_until(self, seconds):
        while self.elapsed() < seconds:
            time.sleep(SAMPLE_SECONDS)
            self.levels.sample()
            self.cycles.sample()
            while not self.collector.posts.empty():
                self.collector.take()

    def upgrade(self):
        cluster = self.cluster
        cluster.upgrade(self.collector)
        cluster.ctl("topic", "config", "set", VALIDATED, "validator=traced", "validator.argument=trace")
        cluster.ctl("telemetry", "set", "all", "--metrics", "org.apache.kafka.", "--interval-ms", 5000)
        cluster.ctl("queue", "config", "set", "workers", "share.retry.backoff.ms=200", "share.ordering=key")
        cluster.ctl("group", "config", "set", GROUP, "streams.num.standby.replicas=1")
        for topic in INTERNAL:
            cluster.ctl("topic", "config", "set", topic, "segment.bytes=1048576")
        self.sample_until(self.elapsed() + 1)  # all nodes apply the validator meanwhile
        cluster.upgraded.set()

    def run_round(self, end):
        number, kill = RESTARTS[self.restarts % len(RESTARTS)]
        node = self.cluster.nodes[number]
        self.levels.record_start(node, kill, self.cluster.restart(node, kill))
        self.restarts += 1
        self.cluster.await_health()
        self.sample_until(max(end, self.elapsed() + MIN_ROUND_SECONDS))

    def run_rounds(self, count, end):
        begin = self.elapsed()
        for done in range(1, count + 1):
            self.run_round(begin + (end - begin) * done / count)

    def lead_tiered_from(self, replicas):
        self.cluster.ctl("partitions", "move", "--topic", self.tiered.topic, "--replicas", replicas, "--wait")
        self.cluster.ctl("partitions", "elect", "--topic", self.tiered.topic)

    def warm_up(self):
        """Has restarts too, so that the survivor has led the others' partitions before it is measured.
        Only a leader reads the archive, so the survivor leads the tiered topic, whose rereads fill its cache of blocks."""
        seconds = max(MIN_WARM_UP_SECONDS, SECONDS / 5)
        self.lead_tiered_from("1,2,3")
        self.run_rounds(max(2, int(seconds / ROUND_SECONDS)), self.elapsed() + seconds)
        self.lead_tiered_from("2,3,1")
        self.cluster.ctl("balance", "unpin", "--topic", self.tiered.topic, login=False)

    def operate(self):
        self.sample_until(SECONDS / 10)
        self.upgrade()
        self.warm_up()
        begin, rest = self.elapsed(), SECONDS - self.elapsed()
        rounds = max(4, int(rest / ROUND_SECONDS))
        width, done = max(2, rounds // 4), 0
        for window, count in ("early", width), (None, rounds - 2 * width), ("late", width):
            self.levels.window, done = window, done + count
            if window:
                self.marks.append((self.elapsed(), self.cycles.counts.copy()))
            self.run_rounds(count, begin + rest * done / rounds)
        self.ending.set()
        return [((self.elapsed() - seconds) / 60, counts) for seconds, counts in self.marks]

    def print_progress(self):
        latest = collections.defaultdict(int, self.levels.latest)
        cycles = "/".join(str(self.cycles.counts[name]) for name in ("retention by size", "compactions", "chunks uploaded"))
        node = ", ".join(f"{latest['node 1', kind]:.0f} {kind}" for kind in ("disk KiB", "RSS KiB", "descriptors"))
        print(f"{self.elapsed() / 60:3.0f} min: {sum(each.checked for each in self.workloads)} checked, "
              f"{self.restarts} restarts, retention/compaction/archive {cycles}; node 1: {node}; "
              f"archive: {latest['archive', 'size KiB']:.0f} KiB, {latest['archive', 'objects']} objects")

    def run(self):
        """Returns the names of the cycles and levels that fail. Any other failure is raised at once."""
        running = {in_background(each.run, self.ending): each for each in self.workloads}
        operator, minutes = in_background(self.operate), 1
        pending = {operator, *running}
        while pending:
            done, pending = concurrent.futures.wait(pending, 1)
            self.cluster.check_alive()
            for future in done:
                future.result()
            for future in pending - {operator}:
                running[future].check_progress()
            assert self.elapsed() < 1.5 * SECONDS + 900, "the upgrade or a restart hangs"
            if self.elapsed() >= 60 * minutes:
                minutes += 1
                self.print_progress()
        print(f"\n{'workloads':<40}{'checked':>10}")
        for each in self.workloads:
            print(f"{each.name:<40}{each.checked:>10}")
        failed = self.cycles.report(operator.result()) + self.levels.report()
        self.cluster.await_health()
        return failed


def main():
    assert SECONDS < CERTIFICATE_SECONDS / 2, "SOAK_MINUTES must be below a day, because the certificates expire"
    sys.stdout.reconfigure(line_buffering=True)
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    try:
        cluster = LockedCluster(build_of(LAST.name))
    except unittest.SkipTest as reason:
        print(reason)
        return SKIPPED
    print(f"logs, data and levels.tsv: {cluster.root}")
    before = os.times()
    with Collector() as collector, contextlib.ExitStack() as cleanup:
        cleanup.callback(cluster.close)
        try:
            cluster.found()
            failed = Soak(cluster, collector, cleanup).run()
        except (Exception, KeyboardInterrupt) as failure:
            traceback.print_exc()
            failed = [repr(failure)[:300]]
    *cpu, wall = (now - then for now, then in zip(os.times(), before, strict=True))
    print(f"\n{wall / 60:.1f} minutes on {sum(cpu) / wall:.2f} cores")
    print(f"FAILED: {'; '.join(failed)}\nsee {cluster.root}" if failed else "PASSED")
    if not failed and not os.environ.get("SOAK_KEEP"):
        shutil.rmtree(cluster.root)
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
