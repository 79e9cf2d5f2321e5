# SPDX-License-Identifier: Apache-2.0
"""Times that tests of real processes observe. They depend on the machine, so a test prints them and never asserts them.

tools/bench/time_targets.py runs the same tests as a benchmark and holds the figures against their targets. It names a file in
CHRONIK_TIMINGS, to which each figure is appended as a line of JSON.
"""

import json
import os

FIGURES_FILE = os.environ.get("CHRONIK_TIMINGS")
BENCHMARK = FIGURES_FILE is not None


def report(name, value, *, target, unit="s"):
    """Prints a figure that should be below `target` on a quiet machine."""
    print(f"{name}: {value:.3g} {unit} (target: below {target:g})", flush=True)
    if FIGURES_FILE:
        with open(FIGURES_FILE, "a", encoding="utf-8") as figures:
            print(json.dumps({"name": name, "value": value, "target": target, "unit": unit}), file=figures)
