# SPDX-License-Identifier: Apache-2.0
"""Goal: a release's segments, unsynced records, streams groups, ordered queues, owners and unfinished deletion open whole.

Method: every recorded replica is compared with what the release read. Then retention, the groups, the cluster files and the
deletion go on from their stored state.
"""

import itertools
import time
import unittest

import wire_client
from aged_nodes import SAFER_QUEUE
from chronik_process import BUILD, wait_until
from cluster_nodes import await_healthy
from record_batches import Record
from releases import LAST, build_of, releases_since
from segmented_nodes import BATCH_DISTANCE_MS, SEGMENT_BOUNDS, SEGMENTED, SegmentedNodes, timestamp_at
from share_members import ACCEPT
from stored_content import EPOCH_MS, await_no_problems, differences
from stored_data_test import Checks
from write_data import Producer


class SegmentedChecks(Checks):
    def check_unchanged(self, nodes, expected):
        await_no_problems(lambda: differences(expected["owners"], nodes.owners()), "the owners are as they were")
        self.check_every_replica(nodes, expected)

    def check_retention_stops_at_stored_bounds(self, nodes):
        """Each node in turn leads, and one more segment expires, with all batches but the last of the next."""
        for number, (bound, next_bound) in enumerate(itertools.pairwise(SEGMENT_BOUNDS), 1):
            client, oldest = nodes.client_of(number), timestamp_at(next_bound - 1) - BATCH_DISTANCE_MS // 2
            nodes.ctl("topic", "config", "set", "segments", f"retention.ms={int(time.time() * 1000) - oldest}")
            wait_until(lambda client=client, bound=bound: client.offset_at("segments", 0, -2) >= bound, 60, "a segment expires")
            self.assertEqual(client.offset_at("segments", 0, -2), bound)

    def check_queue_keeps_key_order(self, nodes, group, number):
        def settle():  # an election ends the locks, and the same jobs come again
            with nodes.worker(group, number) as worker:
                jobs = worker.fetch(max_wait_ms=1000)
                return jobs and worker.acknowledge(*((first, last, ACCEPT) for first, last, _ in jobs)) == 0 and jobs
        self.assertEqual(wait_until(settle, 60, "the first job of each key is done"), [(0, 0, 2), (3, 3, 1)])
        self.assertEqual(wait_until(settle, 60, "the job that waited is done"), [(2, 2, 1)])

    def check_member_keeps_its_tasks(self, nodes, group, number, stored):
        with nodes.streams_member(group, number) as member:
            member.epoch, member.tasks = stored["epoch"], stored["tasks"]
            self.assertEqual((member.beat()["error_code"], member.partitions()), (0, [0, 1]))

    def check_owners_decide_what_is_pruned(self, nodes):
        def steps(text):
            (nodes.files / "pruning.toml").write_text(text)
            return nodes.ctl("apply", nodes.files / "pruning.toml", "--prune")[0]["steps"]
        for half in (0, 1):
            self.assertEqual(steps((nodes.files / f"owned-{half}.toml").read_text()), [] if half else [SAFER_QUEUE])
        other = 'prefixes = ["bank"]\n[[topics]]\nname = "bank.other"\npartitions = 1\n'
        self.assertIn("bank.loans", str(steps(f'owner = "team-1"\n{other}')))
        self.assertNotIn("bank.loans", str(steps(f'owner = "stranger"\n{other}')))

    def check_deletion_is_abandoned_and_repeated(self, nodes, expected):
        transaction, producer = expected["transaction"], Producer(nodes.client, {})
        producer.send("doomed", 0, [Record(EPOCH_MS, None, b"after the freeze", [])])
        nodes.client.call(wire_client.END_TXN, transaction["transactional_id"], *transaction["producer"], True)
        nodes.client.init_producer(transaction["transactional_id"])  # waits for the marker
        nodes.ctl("topic", "delete", "doomed")
        nodes.ctl("topic", "restore", "doomed", "--wait")
        records = expected["content"]["topics"]["doomed"]["partitions"][0]["read_uncommitted"] + producer.written["doomed", 0]
        self.assertEqual(nodes.committed("doomed"), records)

    def check_all_goes_on(self, nodes, expected):
        await_healthy(nodes.nodes.values())
        for number, group in enumerate(expected["queues"], 2):
            self.check_queue_keeps_key_order(nodes, group, number)
        for number, (group, stored) in enumerate(expected["streams"].items(), 2):
            self.check_member_keeps_its_tasks(nodes, group, number, stored)
        self.check_retention_stops_at_stored_bounds(nodes)
        self.check_owners_decide_what_is_pruned(nodes)
        self.check_deletion_is_abandoned_and_repeated(nodes, expected)


class Recorded(SegmentedChecks):
    def test_the_cluster_opens_and_goes_on(self):
        self.assertTrue(releases_since(5))
        for release in releases_since(5):
            with self.subTest(release=release.name), SegmentedNodes() as nodes:
                expected = nodes.unpack(release / SEGMENTED)
                nodes.start()
                self.check_unchanged(nodes, expected)
                nodes.ctl("cluster", "upgrade", "finalize")
                nodes.kill()
                nodes.start()
                self.check_unchanged(nodes, expected)
                self.check_all_goes_on(nodes, expected)


class WithRelease(SegmentedChecks):
    """Needs the last release's own programs."""

    def test_a_rolling_upgrade_and_back(self):
        with SegmentedNodes(build_of(LAST.name)) as nodes:
            expected = nodes.unpack(LAST / SEGMENTED)
            nodes.start()
            for programs in (BUILD, build_of(LAST.name), BUILD):
                for node in nodes.nodes.values():
                    self.assertEqual(node.terminate(120), 0)
                    nodes.install(node, programs, BUILD / "lib/chronik/examples/validator_header.so")
                    node.start(120)
                    self.check_unchanged(nodes, expected)
            self.check_all_goes_on(nodes, expected)


if __name__ == "__main__":
    unittest.main()
