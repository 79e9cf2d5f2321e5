# SPDX-License-Identifier: Apache-2.0
"""Goal: tools/bench/compare.py judges figures against their targets correctly, and reports them from a log.

Method: reports of made-up figures on both sides of each bound.
"""

import contextlib
import io
import pathlib
import subprocess
import sys
import tempfile
import unittest

TOOLS = pathlib.Path(__file__).parents[2] / "tools/bench"
sys.path.insert(0, str(TOOLS))
import bulk_targets as bulk  # noqa: E402
import stalls  # noqa: E402
from report import DEFAULT, FSYNC, Report  # noqa: E402

ONE, THREE = "1,024 B, 6 partitions", "1,024 B, 6 partitions, RF 3"


def report_of(figure, workload, chronik, kafka=(), loop=(), fsync=()):
    report = Report()
    for broker, values in [("chronik", chronik), (DEFAULT, kafka), (bulk.BARE_LOOP, loop), (FSYNC, fsync)]:
        report.values(figure, workload, broker).extend(values)
    return report


def target_of(figure, workload):
    (target,) = (target for target in bulk.TARGETS if (target.figure, target.workload) == (figure, workload))
    return target


def is_met(figure, workload, *values, **more):
    return bulk.is_met(report_of(figure, workload, *values, **more), target_of(figure, workload))


def latency_run(p99, *found):
    return {"workload": "1,000/s", "broker": "chronik", "ack_from_due": {"p50_ms": 1, "p99_ms": p99, "p99_9_ms": 200},
            "ack_outside_stalls": {"p99_ms": 2},
            "disk_probe": {"p50_ms": 0.5, "p99_ms": 3, "stall_threshold_ms": 20,
                           "stalls": [{"at_seconds": at, "ms": ms} for at, ms in found]}}


class Targets(unittest.TestCase):
    def test_produce_must_match_kafka_on_a_fast_disk(self):
        self.assertIs(is_met(bulk.PRODUCE, ONE, [500], [500], [2000]), True)
        self.assertIs(is_met(bulk.PRODUCE, ONE, [499], [500], [2000]), False)

    def test_produce_must_reach_70_percent_of_a_slow_disk(self):
        self.assertIs(is_met(bulk.PRODUCE, ONE, [700], [2000], [1000]), True)
        self.assertIs(is_met(bulk.PRODUCE, ONE, [699], [2000], [1000]), False)

    def test_each_pair_has_its_own_bar_and_the_median_decides(self):
        self.assertIs(is_met(bulk.PRODUCE, ONE, [100, 100, 100], [90, 900, 900], [900, 110, 900]), True)
        self.assertIs(is_met(bulk.PRODUCE, ONE, [100, 100, 100], [10, 900, 900], [10, 900, 900]), False)

    def test_a_pair_without_its_bare_loop_is_judged_by_kafka(self):
        self.assertIs(is_met(bulk.PRODUCE, ONE, [100, 100, 100], [900, 900, 900], [100]), False)

    def test_three_nodes_have_no_allowance_for_the_disk(self):
        self.assertIs(is_met(bulk.PRODUCE, THREE, [130], [100]), True)
        self.assertIs(is_met(bulk.PRODUCE, THREE, [129], [100], [100]), False)

    def test_less_cpu_is_better(self):
        for figure, bound in [(bulk.PRODUCE_CPU, 2), (bulk.CONSUME_CPU, 1.2)]:
            self.assertIs(is_met(figure, ONE, [1], [bound]), True)
            self.assertIs(is_met(figure, ONE, [1.01], [bound]), False)

    def test_upper_bounds_need_no_peer(self):
        for figure, workload, bound in [(bulk.WRITTEN, ONE, 1.2), (bulk.MEMORY, ONE, 128),
                                        (bulk.IDLE_CPU, "10,000 partitions, RF 3", 1)]:
            self.assertIs(is_met(figure, workload, [0, bound, 1000]), True)
            self.assertIs(is_met(figure, workload, [bound * 1.01]), False)
        self.assertIs(is_met(bulk.IDLE_CPU, bulk.IDLE_WORKLOAD, [0]), True)

    def test_kafka_with_fsync_is_shown_and_decides_nothing(self):
        self.assertIsNone(is_met(bulk.PRODUCE, ONE, [500], fsync=[100]))
        row = bulk.row(report_of(bulk.PRODUCE, ONE, [300], [600], [1000], [100]), target_of(bulk.PRODUCE, ONE))
        self.assertTrue(row.endswith("| 300.00 | 0.50 x | 3.00 x | 30% | 1.67 x | **missed** |"), row)

    def test_the_limit_of_cpu_time_is_the_bare_loop_against_kafka(self):
        report = report_of(bulk.CONSUME_CPU, ONE, [0.8], [0.3], [0.4])
        self.assertEqual(bulk.limit(report, target_of(bulk.CONSUME_CPU, ONE)), "0.75 x")

    def test_what_was_not_measured_is_not_met(self):
        self.assertEqual({bulk.is_met(Report(), target) for target in bulk.TARGETS}, {None})
        self.assertEqual(list(bulk.table(Report())), [])
        lines = list(bulk.table(report_of(bulk.MEMORY, ONE, [100])))
        self.assertEqual(sum(line.endswith("| not measured |") for line in lines), len(bulk.TARGETS) - 1)


class Stalls(unittest.TestCase):
    def test_the_longest_stalls_are_listed_with_their_times(self):
        runs = [latency_run(5), latency_run(90, (0.5, 21), (1.25, 120)), latency_run(40, (2, 50), (3, 30))]
        self.assertEqual(list(stalls.table(runs))[-1],
                         "| 1,000/s | chronik | 1.00 | 40.00 | 200.00 | 2.00 | 0.50 | 3.00 | 4: 120 ms at 1.25 s of run 2, "
                         "50 ms at 2.00 s of run 3, 30 ms at 3.00 s of run 3, ... |")

    def test_a_run_without_stalls_says_so(self):
        self.assertEqual(stalls.describe([latency_run(5)]), "none")

    def test_a_run_may_have_no_message_outside_stalls(self):
        self.assertIn("| 200.00 | - |", list(stalls.table([latency_run(5, (0, 5000)) | {"ack_outside_stalls": {}}]))[-1])


class Page(unittest.TestCase):
    def test_a_log_is_reported_between_the_marks(self):
        with contextlib.redirect_stderr(io.StringIO()) as log:
            report = Report()
            for broker, rate, cpu in [("chronik", 600, 4), (DEFAULT, 400, 9)]:
                report.add(bulk.PRODUCE, THREE, broker, rate)
                report.add(bulk.PRODUCER_CPU, THREE, broker, cpu)
            report.add_latency_run("1,000/s", "chronik", latency_run(90, (1.25, 120)))
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        (folder / "log").write_text(log.getvalue())
        (folder / "benchmarks.md").write_text("before\n<!-- Generated by tools/bench/compare.py. Do not edit. -->\nstale\n"
                                              "<!-- End of the generated part. -->\nafter\n")
        printed = subprocess.check_output(
            [sys.executable, TOOLS / "compare.py", "--quick", "--read", folder / "log", "--write", folder], text=True)
        page = (folder / "benchmarks.md").read_text()
        self.assertRegex(page, r"(?s)^before\n.*\nafter\n$")
        self.assertNotIn("stale", page)
        self.assertIn("`tools/bench/compare.py --quick`", page)
        self.assertIn(f"| {bulk.PRODUCE} | {THREE} | 600 | **1.50** (1.50-1.50) | - | - |", page)
        self.assertNotIn("| met |", page)
        for text in ["| at least 1.3 x | 600.00 | 1.50 x | - | - | - | met |",
                     f"| {THREE} | 4 | 9 |\n", "at most 9 % of a core", "1: 120 ms at 1.25 s"]:
            self.assertIn(text, printed)


if __name__ == "__main__":
    unittest.main()
