# SPDX-License-Identifier: Apache-2.0
"""Goal: the first groups of a node all find their coordinator, and groups and replicas share one part of the memory budget."""

import contextlib
import itertools
import unittest

from chronik_process import Chronikd, wait_until
from secure_nodes import connect
from single_requests import create, new_topic

INVALID_COMMIT_OFFSET_SIZE, POLICY_VIOLATION = 28, 44
OFFSETS = [{"name": "t", "partitions": [{"partition_index": i, "committed_metadata": "x" * 4000} for i in range(14)]}]


class NewGroups(unittest.TestCase):
    def setUp(self):
        self.node = self.enterContext(Chronikd(config='[broker]\nmemory_budget = "64MiB"\n'))
        self.client = self.connect()

    def connect(self):
        return self.enterContext(contextlib.closing(connect(self.node.address)))

    def fill(self):
        """Returns the groups that fitted."""
        def commit(group):
            answer = self.client.ask("OffsetCommit", 8, group_id=group, topics=OFFSETS)
            errors = {one["error_code"] for one in answer["topics"][0]["partitions"]}
            return errors <= {0, INVALID_COMMIT_OFFSET_SIZE} and errors

        names = map(str, range(2000))
        return list(itertools.takewhile(lambda group: wait_until(lambda: commit(group), 30, "a commit") == {0}, names))

    def test_no_client_is_refused_while_the_offsets_topic_starts(self):
        self.connect().send("FindCoordinator", 3, {"key": "first"})
        while not self.client.ask("Metadata", 9, topics=None)["topics"]:
            pass
        found = self.client.ask("FindCoordinator", 4, coordinator_keys=[str(i) for i in range(200)])["coordinators"]
        self.assertEqual({one["error_code"] for one in found}, {0})

    def test_groups_and_replicas_take_only_what_the_other_has_left(self):
        create(self.client, new_topic("t", partitions=14))
        self.client.ask("FindCoordinator", 3, key="any")
        groups = self.fill()
        (refusal,) = create(self.client, new_topic("wide", partitions=1500))
        self.assertEqual(refusal["error_code"], POLICY_VIOLATION)
        self.assertIn("groups take", refusal["error_message"])
        self.client.ask("DeleteGroups", 2, groups_names=groups)
        self.assertEqual(create(self.client, new_topic("wide", partitions=1500))[0]["error_code"], 0)
        self.assertAlmostEqual(len(self.fill()) / len(groups), 0.5, delta=0.1)


if __name__ == "__main__":
    unittest.main(verbosity=2)
