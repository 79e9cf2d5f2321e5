# SPDX-License-Identifier: Apache-2.0
"""Goal: the nemesis and the checkers find bugs in real brokers.

Method: each known bug, built in behind CHRONIK_MUTANT, is switched on in all nodes. One of a few rounds must show the expected
anomaly, and the same round must pass without the bug.
"""

import dataclasses
import shutil
import unittest

import nemesis
from chronik_process import BUILD
from rounds import Plan, Round, describe

SEEDS = range(1, 7)


class PlantedBugs(unittest.TestCase):
    def check_found(self, bug, faults, anomaly):
        kept = BUILD / "histories/failed" / bug
        for seed in SEEDS:
            plan = Plan(seed, episodes=8, kinds=faults)
            # A broker with a bug may never recover.
            found = Round(dataclasses.replace(plan, planted_bug=bug, recovery_seconds=15)).run(kept)["Anomalies"]
            shutil.rmtree(kept, ignore_errors=True)
            print(f"\n{bug}, seed {seed}: {[each['Kind'] for each in found]}", flush=True)
            if expected := [each for each in found if each["Kind"] == anomaly]:
                print(describe(expected), flush=True)
                without = Round(plan).run(kept)["Anomalies"]
                self.assertFalse(without, f"seed {seed} fails without the bug; see {kept}\n{describe(without)}")
                return
        self.fail(f"no round showed {anomaly}")

    def test_a_leader_acknowledges_before_the_commit(self):
        self.check_found("acks_before_commit", ("cut", "kill"), "lost-write")

    def test_the_store_does_not_sync(self):
        self.check_found("completes_before_fsync", ("power_cut",), "lost-write")

    def test_a_new_leader_does_not_know_the_producers(self):
        self.check_found("batches_of_other_leaders_are_unknown", ("cut", "delay", "kill"), "duplicate-write")

    def test_a_follower_takes_an_abort_for_a_commit(self):
        self.check_found("follower_takes_abort_for_commit", ("kill",), "aborted-read")

    def test_a_follower_takes_a_commit_for_an_abort(self):
        self.check_found("follower_takes_commit_for_abort", ("stop",), "torn-transaction")

    def test_a_deposed_leader_tells_its_end_offset(self):
        self.check_found("barrier_without_round", ("cut", "pause"), "nonlinearizable-appends")

    def test_a_deposed_coordinator_tells_its_offsets(self):
        self.check_found("barrier_without_round", ("cut", "pause"), "nonlinearizable-offsets")

    def test_a_topic_is_deleted_by_outdated_metadata(self):
        self.check_found("deletion_does_not_catch_up", ("cut", "delay"), "nonlinearizable-topics")


if __name__ == "__main__":
    nemesis.prepare()
    unittest.main()
