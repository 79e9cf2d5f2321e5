# SPDX-License-Identifier: Apache-2.0
"""Counts the background work that the brokers report. Retention, compaction and uploads count for one partition each."""

import collections
import re

from age.aged_cluster import files_in
from broker_metrics import scrape
from cluster_nodes import admin

# The least count for each minute. The timers allow 12 cycles of retention, compaction and upload.
MINIMUM = {"retention by size": 4, "retention by time": 3, "compactions": 4, "chunks uploaded": 4, "chunks deleted": 3,
           "rereads from the sink": 1, "dead letters": 50, "scrubs": 0.5, "seconds throttled": 2, "telemetry pushes": 1,
           "audited denials": 1, "compactions of offsets": 0.15, "compactions of transactions": 0.15}
METRICS = {"scrubs": "chronik_scrub_passes_total", "seconds throttled": "chronik_quota_throttle_seconds_total",
           "telemetry pushes": "chronik_telemetry_delivered_total"}
COMPACTED = {"compactions": b"soak.compacted", "compactions of offsets": b"__consumer_offsets",
             "compactions of transactions": b"__transaction_state"}
RETAINED = {"retention by size": "soak.grouped", "retention by time": "soak.tiered"}


class Cycles:
    def __init__(self, cluster, tiered, queued):
        self.cluster, self.tiered, self.queued = cluster, tiered, queued
        self.counts, self.last, self.chunks = collections.Counter(), {}, set()
        self.group = admin(cluster.survivor, "GET", f"/v1/partitions?topic={tiered.topic}")[1]["partitions"][0]["group"]

    def growth(self, key, value):
        before, self.last[key] = self.last.get(key, 0), value
        return value - before

    def new_text(self, path):
        with open(path, "rb") as log:
            log.seek(self.last.get(path, 0))
            text = log.read()
            self.last[path] = log.tell()
        return text

    def sample(self):
        counts, replicas = self.counts, self.cluster.replicas()
        for name, topic in RETAINED.items():
            if (topic, 0) in replicas:
                counts[name] += self.growth(name, replicas[topic, 0]["log_start_offset"]) > 0
        logged = self.new_text(self.cluster.survivor.root / "chronikd.log")
        for name, topic in COMPACTED.items():
            counts[name] += logged.count(topic + b"-0: compaction took out")
        chunks = {path for path in files_in(self.cluster.sink.bucket) if f"/{self.group}/chunk-" in path}
        counts["chunks uploaded"] += len(chunks - self.chunks)
        counts["chunks deleted"] += len(self.chunks - chunks)
        self.chunks = chunks
        counts["rereads from the sink"], counts["dead letters"] = self.tiered.rereads_from_sink, self.queued.dead_letters
        for node in self.cluster.nodes.values():
            counts["audited denials"] += len(re.findall(rb'"denied".*foreign-', self.new_text(node.root / "audit.log")))
            metrics = scrape(node)
            for name, metric in METRICS.items():
                counts[name] += self.growth((name, node.process), sum(value for _, value in metrics.get(metric, [])))

    def report(self, spans):
        """Prints the table, and returns the names that fail. Each span has its minutes, and the counts at its beginning."""
        print(f"\n{'cycles':<40}{'total':>10}{'warm':>10}{'least':>10}{'late':>10}{'least':>10}")
        failed = []
        for name, rate in MINIMUM.items():
            pairs = [(self.counts[name] - before[name], int(rate * minutes)) for minutes, before in spans]
            holds = self.counts[name] > 0 and all(count >= least for count, least in pairs)
            columns = "".join(f"{count:>10.0f}{least:>10}" for count, least in pairs)
            print(f"{name:<40}{self.counts[name]:>10.0f}{columns}  {'ok' if holds else 'TOO FEW'}")
            if not holds:
                failed.append(name)
        return failed
