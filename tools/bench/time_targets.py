#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Measures failover gaps, restart times and latencies of real processes, and compares each with its target.

Runs the tests that report times (tests/timing.py) one after the other, at full length, with their data on the disk of TMPDIR
and the default Raft timeouts. Use a quiet machine. Ends with 1 if a test fails or a target is missed.
"""

import argparse
import json
import os
import pathlib
import subprocess
import sys
import tempfile

ROOT = pathlib.Path(__file__).resolve().parents[2]


def tests_that_report() -> dict[str, pathlib.Path]:
    paths = sorted((ROOT / "tests").glob("*/*_test.py"))
    return {path.stem.removesuffix("_test"): path for path in paths if "timing.report(" in path.read_text()}


def run(test: pathlib.Path, figures: str) -> bool:
    environment = {"PYTHONPATH": str(ROOT / "tests"), "CHRONIK_TEST_LONG": "1", "CHRONIK_TIMINGS": figures}
    command = [sys.executable, "-B", str(test)]
    return subprocess.run(command, env=os.environ | environment, stdout=sys.stderr, check=False).returncode == 0


def print_table(lines: list[str]) -> bool:
    """Prints the worst value of each figure; returns whether all targets are met."""
    figures = sorted(map(json.loads, lines), key=lambda figure: figure["value"])
    worst = {figure["name"]: figure for figure in figures}
    print("| figure | measured | target: below | |\n|---|---|---|---|")
    for name, figure in sorted(worst.items()):
        verdict = "met" if figure["value"] < figure["target"] else "**missed**"
        print(f"| {name} | {figure['value']:.3g} {figure['unit']} | {figure['target']:g} {figure['unit']} | {verdict} |")
    return all(figure["value"] < figure["target"] for figure in figures)


def main() -> int:
    tests = tests_that_report()
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--only", nargs="+", choices=list(tests), default=list(tests), help="run only these tests")
    arguments = parser.parse_args()
    with tempfile.NamedTemporaryFile("r", prefix="chronik-timings-") as figures:
        failed = [name for name in arguments.only if not run(tests[name], figures.name)]
        met = print_table(figures.readlines())
    if failed:
        print("failed tests:", ", ".join(failed))
    return 0 if met and not failed else 1


if __name__ == "__main__":
    sys.exit(main())
