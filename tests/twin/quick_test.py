# SPDX-License-Identifier: Apache-2.0
"""Goal: applications get from chronik what they get from Apache Kafka: records, resets, errors and waits.

Method: a fixed set of stories runs against one node, and is compared with Kafka's recorded outcomes (README.md).
"""

import pathlib
import shutil
import tempfile
import unittest

import outcomes
from brokers import ChronikBrokers
from catalog import QUICK
from player import play_all

from cluster_nodes import default_directory

JOBS = 6
DISK = shutil.disk_usage(default_directory() or tempfile.gettempdir())


class Twin(unittest.TestCase):
    @unittest.skipIf(DISK.free < DISK.total / 10, "the disk is nearly full, and chronik then expires records by batch")
    def test_the_stories_end_as_on_kafka(self):
        of_kafka = outcomes.read(pathlib.Path(__file__).with_name("kafka-4.4.0.json"))
        self.assertEqual(set(of_kafka), set(QUICK), "the stories need a new recording")
        with ChronikBrokers(1) as brokers:
            found = [f"{play}: {difference}" for play, outcome, _ in play_all(brokers, QUICK, of_kafka, JOBS)
                     for difference in outcomes.differences(of_kafka[play], outcome)]
            self.assertFalse(found, "\n".join(["", *found]))

    def test_a_changed_note_a_missing_note_and_a_stall_are_differences(self):
        of_kafka = {"log start": 5, "replayed": "9 records"}
        for of_chronik in (of_kafka | {"log start": 6}, {"log start": 5}, {outcomes.FAILURE: "stalled"}):
            self.assertEqual(len(outcomes.differences(of_kafka, of_chronik)), 1, of_chronik)


if __name__ == "__main__":
    unittest.main(verbosity=2)
