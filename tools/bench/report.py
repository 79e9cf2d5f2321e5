# SPDX-License-Identifier: Apache-2.0
"""What compare.py measured: every figure goes to standard error as a line of JSON as soon as it is there, and in the end into
tables and charts of ratios.
"""

import json
import statistics
import sys

import svg

FSYNC = "kafka, fsync"
DEFAULT = "kafka, default"
MORE_IS_BETTER = ("messages/s", "operations/s", "MB/s", "share of a bare loop")
WITHOUT_RATIOS = "CPU of the generator"  # the beginning of figures that say nothing about a broker


def in_digits(value):
    return f"{value:,.0f}" if value >= 100 else f"{value:.3g}"


class Report:
    """By kind of figure and workload: what each broker reached in each pair."""

    def __init__(self):
        self.figures = {}
        self.latency_runs = []

    @staticmethod
    def higher_is_better(figure):
        return figure.endswith(MORE_IS_BETTER)

    def read(self, log):
        """What an earlier run, or one that was cut off, wrote to its standard error."""
        for line in log.read_text().splitlines():
            if line.startswith('{"figure"'):
                told = json.loads(line)
                self.values(told["figure"], told["workload"], told["broker"]).append(told["value"])
            elif line.startswith('{"latency_run"'):
                self.latency_runs.append(json.loads(line)["latency_run"])

    def values(self, figure, workload, broker):
        return self.figures.setdefault(figure, {}).setdefault(workload, {}).setdefault(broker, [])

    def add(self, figure, workload, broker, value):
        self.values(figure, workload, broker).append(value)
        print(json.dumps({"figure": figure, "workload": workload, "broker": broker, "value": round(value, 4)}),
              file=sys.stderr, flush=True)

    def add_latency_run(self, workload, broker, run):
        """Keeps what stalls.py shows of a run of `chronik-bench latency --stall_dir`."""
        kept = {part: run[part] for part in ("ack_from_due", "ack_outside_stalls", "disk_probe")}
        self.latency_runs.append({"workload": workload, "broker": broker, **kept})
        print(json.dumps({"latency_run": self.latency_runs[-1]}), file=sys.stderr, flush=True)

    def pairs(self):
        """The fewest and the most pairs that a workload has."""
        counts = [min(map(len, by_broker.values())) for workloads in self.figures.values() for by_broker in workloads.values()]
        return min(counts, default=0), max(counts, default=0)

    def ratios(self, figure, workload, peer):
        """How many times better chronik is, pair by pair."""
        by_broker = self.figures.get(figure, {}).get(workload, {})
        pairs = zip(by_broker.get("chronik", []), by_broker.get(peer, []))
        return [a / b if self.higher_is_better(figure) else b / a for a, b in pairs if a and b]

    def tables(self):
        for figure, workloads in self.figures.items():
            peers = sorted({broker for by_broker in workloads.values() for broker in by_broker if broker != "chronik"})
            compared = not figure.startswith(WITHOUT_RATIOS)
            yield f"\n### {figure}" + f" ({'more' if self.higher_is_better(figure) else 'less'} is better)" * compared + "\n"
            columns = ["workload", "chronik"]
            for peer in peers:
                columns += [peer, "ratio (range)"] if compared else [peer]
            yield "| " + " | ".join(columns) + " |\n" + "|---" * len(columns) + "|"
            for workload in workloads:
                yield "| " + " | ".join(self.row(figure, workload, peers, compared)) + " |"

    def row(self, figure, workload, peers, compared):
        by_broker = self.figures[figure][workload]
        cells = [workload]
        for broker in ["chronik", *peers]:
            values = by_broker.get(broker)
            cells.append(in_digits(statistics.median(values)) if values else "-")
            if broker != "chronik" and compared:
                ratios = self.ratios(figure, workload, broker)
                cells.append(f"**{statistics.median(ratios):.2f}** ({min(ratios):.2f}-{max(ratios):.2f})" if ratios else "-")
        return cells

    def charts(self):
        """(name, SVG) of each kind of figure, against Apache Kafka with fsync."""
        for figure, workloads in self.figures.items():
            rows = []
            for workload in workloads:
                ratios = self.ratios(figure, workload, FSYNC)
                if ratios:
                    rows.append((workload, min(ratios), statistics.median(ratios), max(ratios)))
            if rows:
                name = "".join(c if c.isalnum() else "-" for c in figure.split(",")[0].lower())
                yield name, svg.chart(f"{figure}: chronik is better than Apache Kafka with fsync by", "x", rows)
