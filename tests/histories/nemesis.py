# SPDX-License-Identifier: Apache-2.0
"""Runs rounds of clients under random faults, and judges their histories. See README.md.

Exit status 1 after an anomaly or if a fault never took effect; 77 and one line if this machine cannot run it.
"""

import argparse
import collections
import itertools
import pathlib
import random
import signal
import subprocess
import sys
import time
import unittest

import clients
import faulty_network
import machine
from archive_sinks import minio_program
from chronik_process import BUILD
from cluster_nodes import TRANSPORT
from faults import EVIDENCE
from rounds import Plan, Round, describe

SKIPPED = 77
UPGRADE_EVERY = 4  # seeds
ONE_STORE_EVERY = 5
# Evidence is required of a fault that was applied so often. A single power cut may find everything synced.
ENOUGH = 5


def prepare():
    """Enters the namespaces, or exits if this machine cannot run the nemesis."""
    if not clients.PROGRAM.exists():
        print("skipped: the clients and checkers are not built; run tests/peers/install_histories.sh")
        sys.exit(SKIPPED)
    if not machine.LIBRARY.exists():
        sys.exit(f"{machine.LIBRARY} is missing; run tools/dev build histories")
    faulty_network.enter()
    if faulty_network.why_not:
        print(f"skipped: no network namespaces: {faulty_network.why_not}")
        sys.exit(SKIPPED)
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # the brokers must not outlive this process


def last_release():
    script = pathlib.Path(__file__).parents[1] / "peers/build_release.sh"
    built = subprocess.run([script], stdout=subprocess.PIPE, text=True, check=False)
    if built.returncode == SKIPPED:
        print("no round will upgrade: the last release is not available")
        return None
    built.check_returncode()
    return pathlib.Path(built.stdout.strip())


def has_s3():
    try:
        return bool(minio_program())
    except unittest.SkipTest as why:
        print(f"no round will use S3: {why}")
        return False


def features_of(seed, release, s3):
    """A round that upgrades has only what the release has. The others go through all combinations in 60 seeds."""
    if release and seed % UPGRADE_EVERY == 0:
        return {"release": release}
    return {"secured": True, "s3": s3 and seed % 2 == 1, "replication_mode": (None, "async", "sync")[seed % 3],
            "stores": seed % ONE_STORE_EVERY != 0}


class Totals:
    def __init__(self):
        self.rounds, self.failed = 0, []
        self.operations = collections.defaultdict(collections.Counter)
        self.faults, self.effects = collections.Counter(), collections.Counter()

    def add(self, seed, report):
        self.rounds += 1
        self.failed += [seed] if report["Anomalies"] else []
        for kind, outcomes in report["Operations"].items():
            self.operations[kind].update(outcomes)
        self.faults.update(report["Faults"])
        self.effects.update(report["Effects"])

    def without_effect(self):
        return [f"{kind}: no {name}" for kind, evidence in EVIDENCE.items() for name in evidence
                if self.faults[kind] >= ENOUGH and not self.effects[name]]

    def show(self, seconds):
        def listed(counter):
            return ", ".join(f"{count} {name}" for name, count in sorted(counter.items()))

        print(f"{TRANSPORT}: {self.rounds} rounds in {seconds:.0f} s; seeds with anomalies: {self.failed or 'none'}")
        for kind, outcomes in sorted(self.operations.items()):
            print(f"  {kind}: {listed(outcomes)}")
        print(f"  faults: {listed(self.faults)}\n  effects: {listed(self.effects)}")


def parse_arguments():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--seed", type=int, default=random.randrange(1 << 30), help="of the first round; default: random")
    parser.add_argument("--minutes", type=float, default=0, help="begin rounds for so long; default: one round")
    parser.add_argument("--faults", nargs="+", choices=EVIDENCE, default=list(EVIDENCE), metavar="KIND",
                        help=f"default: {' '.join(EVIDENCE)}")
    parser.add_argument("--slowdown", type=float, default=1, help="divides the rate of the clients, for a shared machine")
    parser.add_argument("--keep-going", action="store_true", help="do not stop at the first round with an anomaly")
    return parser.parse_args()


def main():
    arguments = parse_arguments()
    s3 = has_s3()  # it may install MinIO, and the namespaces have no way out
    prepare()
    release, totals, begin = last_release(), Totals(), time.monotonic()
    for seed in itertools.count(arguments.seed):
        plan = Plan(seed, kinds=tuple(arguments.faults), slowdown=arguments.slowdown, restores=True,
                    **features_of(seed, release, s3))
        kept = BUILD / f"histories/failed/{TRANSPORT}-{seed}"
        print(f"seed {seed}:", end=" ", flush=True)
        report = Round(plan).run(kept)
        totals.add(seed, report)
        succeeded = sum(outcomes.get("ok", 0) for outcomes in report["Operations"].values())
        print(f"{succeeded} successful operations, {report['Faults'].total()} faults", flush=True)
        if report["Anomalies"]:
            print(f"{describe(report['Anomalies'])}\nFAILED: --seed {seed} on {TRANSPORT}; history and logs: {kept}", flush=True)
        if time.monotonic() - begin >= 60 * arguments.minutes or (totals.failed and not arguments.keep_going):
            break
    totals.show(time.monotonic() - begin)
    for problem in totals.without_effect():
        print(f"FAILED: {problem}")
    return 1 if totals.failed or totals.without_effect() else 0


if __name__ == "__main__":
    sys.exit(main())
