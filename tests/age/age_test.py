# SPDX-License-Identifier: Apache-2.0
"""Goal: disk, memory, starts and background work follow what a node holds now, not its history.

Method: each axis of axes.py ages a real node to N and on to 10 N, and compares counts, which a busy machine does not change.
A count that background work lowers is taken again until it meets its limit or the timeout ends. librdkafka checks the live
records before and after the restarts, and on a new replica. Each load of shard_counts.py compares 2 shards with 32.
"""

import argparse
import concurrent.futures
import sys
import time
import traceback

from age.aged_cluster import AgedCluster
from age.axes import AXES, COMPACTED, LIMITS, TABLE
from age.client import TOPIC
from age.shard_counts import COMPARISONS, FEW, MANY
from archive_sinks import DirectorySink
from chronik_process import deadline_for, wait_until
from cluster_nodes import default_directory, read_records

POLL_SECONDS = 0.25
QUIET_SECONDS = 1.5  # longer than the topics' timers
CHECKPOINT_SECONDS = 8  # the broker promises 5, and shows no event to wait for
FAST_CONSUMER = {"fetch.wait.max.ms": 10, "queued.min.messages": 10_000_000, "check.crcs": True, "auto.offset.reset": "earliest"}


class Survey:
    """Takes the counts of a cluster at one age."""

    def __init__(self, cluster, limits, options):
        self.cluster, self.axis, self.limits, self.options = cluster, cluster.axis, limits, options
        self.counts = {}

    def exceeds(self, name):
        return name in self.limits and self.counts.get(name, 0) > self.limits[name]

    def attempts(self, names):
        """Yields once, and again after growing pauses until these counts meet their limits or the timeout ends."""
        begin = time.monotonic()
        yield
        while any(map(self.exceeds, names)) and (waited := time.monotonic() - begin) < self.options.timeout:
            time.sleep(min(5, POLL_SECONDS + waited / 4))
            yield

    def take(self, probes):
        for _ in self.attempts(probes):
            self.counts |= {name: probe() for name, probe in probes.items()}

    def await_quiet(self):
        """Waits until the topic's files do not change and compaction reads nothing. Retention reads at every check."""
        last, since = None, time.monotonic()

        def is_quiet():
            nonlocal last, since
            time.sleep(POLL_SECONDS)
            sizes = {path: status.st_size for path, status in self.cluster.files("topic").items()}
            read = self.cluster.bytes_read()["topic"] if self.axis.topic in (COMPACTED, TABLE) else 0
            if last != (last := (sizes, read)):
                since = time.monotonic()
            return time.monotonic() - since >= QUIET_SECONDS
        self.cluster.node.await_event(is_quiet, 120, "the idle node stops reading and writing the topic's files")

    def check_records(self):
        """Waits for the exact live records, because a tombstone or an expired record may still be there."""
        def only_live_remain():
            records = read_records(self.cluster.addresses, TOPIC, more=FAST_CONSUMER)
            found, live = [(offset, value) for offset, _, value in records], self.cluster.live
            if retained := self.axis.topic.get("retention.bytes"):
                # Headers count as retained bytes too, so the values make up only a part of them.
                live = live[-max(len(found), retained // 4 // len(live[0][1])):]
            if found == live:
                return True
            assert not (lost := set(live) - set(found)), f"{len(lost)} live records are lost, first at offset {min(lost)[0]}"
            return False
        wait_until(only_live_remain, 30, "a consumer gets only the live records")

    def count_running_node(self, read_before):
        cluster = self.cluster
        if self.axis.archived:
            cluster.await_archived()
        self.take({"dead values in files": cluster.dead_values})
        self.await_quiet()
        if "read by compaction" in self.axis.limits:
            self.counts["read by compaction"] = (cluster.bytes_read() - read_before)["topic"]
        probes = {
            "disk": lambda: cluster.disk_bytes("topic"),
            "disk, metadata": lambda: cluster.disk_bytes("metadata"),
            "disk, coordinator": lambda: cluster.disk_bytes("coordinator"),
            "disk, journal": lambda: cluster.disk_bytes("journal"),
            "number of files": lambda: len(cluster.files("topic") | cluster.files("metadata")),
            "reported size below the disk": cluster.underreported_bytes,
            "memory": cluster.memory_bytes,
            "sent to a consumer": cluster.consumer_bytes,
        }
        if self.axis.archived:
            probes["archive"] = cluster.archive_bytes
        if self.axis.replicated:
            probes["disk, follower"] = lambda: cluster.disk_bytes("topic", 2)
        self.take(probes)
        self.check_records()

    def count_starts(self):
        """Kills first, because a stop writes the checkpoint that the running node should have written by itself."""
        cluster = self.cluster
        cluster.learn_groups()  # the first consumer has created __consumer_offsets
        killed = cluster.restart(kill=True)
        self.counts["read after a kill"] = killed["topic"]
        # A replay brings back state that background work removes again, such as expired producers.
        for _ in self.attempts(["read after a stop", "checkpoint", "memory after a start"]):
            stopped = cluster.restart()
            self.counts |= {"read after a stop": stopped["topic"], "checkpoint": cluster.checkpoint_bytes(),
                            "memory after a start": cluster.memory_bytes()}
            self.take({"reported size above the disk": cluster.overreported_bytes})
            cluster.restart(brief=False)
        for kind in "metadata", "coordinator", "journal":
            self.counts[f"read at a start, {kind}"] = max(killed[kind], stopped[kind])
        if "read by compaction" in self.counts:
            before = cluster.bytes_read()
            self.await_quiet()
            self.counts["read by compaction, restarted"] = (cluster.bytes_read() - before)["topic"]
        self.check_records()

    def count_new_replica(self):
        """Tries again above the limit, because a leader repeats the messages that a stalled follower has not confirmed."""
        cluster = self.cluster

        def sent():
            if 2 in cluster.partition()["replicas"]:
                cluster.remove_replica()
            return cluster.add_replica()
        self.take({"sent to a new replica": sent})
        cluster.nodes[2].terminate()
        cluster.nodes[2].start()  # moves the entries from the journal to the topic's files
        cluster.lead(2)
        self.check_records()
        self.take({"disk, new replica": lambda: cluster.disk_bytes("topic", 2)})
        cluster.remove_replica()

    def age(self, steps):
        cluster = self.cluster
        if self.axis.replicated:
            cluster.add_replica()
        read_before = cluster.bytes_read()
        self.axis.load(cluster, steps)
        checkpoint_due = time.monotonic() + CHECKPOINT_SECONDS
        cluster.learn_groups()
        self.count_running_node(read_before)
        if self.axis.replicated:
            cluster.remove_replica()
        if not self.options.small:  # the small form writes less than a start may replay
            time.sleep(max(0, checkpoint_due - time.monotonic()))
        self.count_starts()
        self.count_new_replica()
        if self.axis.check:
            self.axis.check(cluster, steps.stop)


def cell(value):
    return f"{'-' if value is None else format(value, ','):>15}"


def table(young, old):
    yield f"  {'count':<30}{'N':>15}{'10 N':>15}{'limit':>15}"
    for name in sorted(young.counts):
        cells = young.counts[name], old.counts.get(name), old.limits.get(name)
        yield f"  {name:<30}{''.join(map(cell, cells))}{'  EXCEEDED' * (young.exceeds(name) or old.exceeds(name))}"


def run(name, shards, options):
    """Ages one cluster. Returns its report and its failures."""
    axis, begin = AXES[name], time.monotonic()
    steps = axis.small_steps if options.small else axis.steps
    rules = {count: rule for count, rule in (LIMITS | axis.limits).items() if rule}
    failures, trace = [], []
    with DirectorySink(default_directory()) as sink:
        cluster = AgedCluster(axis, shards, sink)
        young = Survey(cluster, {count: rule.allowance for count, rule in rules.items() if rule.factor == 0}, options)
        old = Survey(cluster, {}, options)
        try:
            with cluster:
                cluster.create_topic()
                young.age(range(steps))
                old.limits = {count: rules[count].limit(young.counts[count], 9 * steps) for count in rules.keys() & young.counts}
                old.age(range(steps, 10 * steps))
        except Exception as error:  # the other runs go on, and the counts so far help to explain this one
            failures.append(traceback.format_exception_only(error)[0].splitlines()[0])
            trace.append(traceback.format_exc())
    failures += [count for count in young.counts if young.exceeds(count) or old.exceeds(count)]
    title = f"{name}, {shards} shards"
    report = [f"{title}: N = {steps:,}, {time.monotonic() - begin:.0f} s", *table(young, old), *trace]
    return "\n".join(report), [f"FAILED {title}: {'; '.join(failures)}"] if failures else []


def compare_shards(name):
    """Runs one load with few shards and with many. Returns its report and its failures."""
    comparison = COMPARISONS[name]
    try:
        few, many = comparison.load(FEW), comparison.load(MANY)
    except Exception as error:  # the other runs go on
        return traceback.format_exc(), [f"FAILED {name}: {traceback.format_exception_only(error)[0].splitlines()[0]}"]
    limits = {count: int(factor * few[count]) for count, factor in comparison.factors.items()}
    # A count of zero means that its probe sees nothing.
    failures = [count for count, limit in limits.items() if not 0 < many[count] <= limit]
    report = [name, f"  {'count':<30}{FEW:>8} shards{MANY:>8} shards{'limit':>15}"]
    for count in few:
        cells = few[count], many[count], limits.get(count)
        report.append(f"  {count:<30}{''.join(map(cell, cells))}{'  EXCEEDED' * (count in failures)}")
    return "\n".join(report), [f"FAILED {name}: {'; '.join(failures)}"] if failures else []


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--axes", nargs="+", choices=AXES | COMPARISONS, metavar="AXIS", help=", ".join(AXES | COMPARISONS))
    parser.add_argument("--shards", nargs="+", type=int, help="default: 2 and 32")
    parser.add_argument("--small", action="store_true", help="the form of the default tests: a few axes, a small N, 2 shards")
    parser.add_argument("--jobs", type=int, default=6, help="runs side by side")
    parser.add_argument("--timeout", type=float, default=deadline_for(30), help="seconds for a count to meet its limit")
    parser.add_argument("-v", action="store_true", help=argparse.SUPPRESS)  # CTest passes it to every Python test
    options = parser.parse_args()
    offered = [name for name, axis in AXES.items() if axis.small_steps or not options.small]
    offered += [] if options.small else COMPARISONS
    if missing := set(options.axes or []) - set(offered):
        parser.error(f"no small form of {', '.join(sorted(missing))}")
    shard_counts = options.shards or ([2] if options.small else [2, 32])
    chosen, failures = options.axes or offered, []
    with concurrent.futures.ProcessPoolExecutor(options.jobs) as pool:
        runs = [pool.submit(run, name, shards, options) for name in chosen if name in AXES for shards in shard_counts]
        for finished in concurrent.futures.as_completed(runs):
            report, failed = finished.result()
            print(report, end="\n\n", flush=True)
            failures += failed
    compared = [name for name in chosen if name in COMPARISONS]
    for report, failed in map(compare_shards, compared):  # one at a time: busy cores merge wake-ups and commits
        print(report, end="\n\n", flush=True)
        failures += failed
    count = len(runs) + len(compared)
    print(*sorted(failures), f"{count - len(failures)} of {count} runs passed", sep="\n")
    return 1 if failures else 0


if __name__ == "__main__":
    sys.exit(main())
