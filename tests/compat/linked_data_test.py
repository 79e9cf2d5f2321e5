# SPDX-License-Identifier: Apache-2.0
"""Goal: a release's stores, also on RocksDB, open whole, and its queues and links go on where they were.

Method: every recorded replica is compared with what the release read. Then workers take the jobs that are left, and the recorded
source starts again and gets more records.
"""

import unittest

from chronik_process import BUILD, UNDER_TSAN, wait_until
from linked_nodes import LINKED, LinkedNodes
from releases import LAST, build_of, releases_since
from share_members import ACCEPT, REJECT
from stored_content import await_no_problems, differences
from stored_data_test import Checks
from wire_client import KafkaError
from write_data import Producer, sample_records
from write_linked import await_copied

POLICY_VIOLATION = 44


class LinkedChecks(Checks):
    def check_unchanged(self, nodes, expected):
        await_no_problems(lambda: differences(expected["state"], nodes.state()), "stores, queues and links are as they were")
        self.check_every_replica(nodes, expected)

    def check_queue_goes_on(self, nodes, group, number):
        letters = nodes.client.offset_at("letters", 0, -1)

        def settle():  # an election ends the locks, and the same jobs come again
            with nodes.member(group, number) as member:
                jobs = member.fetch(max_wait_ms=1000)
                return jobs and member.acknowledge((1, 1, ACCEPT), (4, 4, REJECT)) == 0 and jobs
        self.assertEqual(wait_until(settle, 60, "the jobs are settled"), [(1, 1, 2), (4, 4, 1)])
        wait_until(lambda: nodes.client.offset_at("letters", 0, -1) > letters, 60, "the dead letter is written")

    def check_link_goes_on(self, nodes, name, state):
        records, local = sample_records("later", 20), Producer(nodes.client, {})
        if state == "ended":
            local.send(name, 0, records)
            return
        self.assertRaisesRegex(KafkaError, f"code {POLICY_VIOLATION}", local.send, name, 0, records)
        Producer(nodes.source_client, {}).send(name, 0, records)
        if state == "paused":
            nodes.post("/v1/links/resume", name=name)
        await_copied(nodes, name)

    def check_all_goes_on(self, nodes, expected):
        self.check_unchanged(nodes, expected)
        self.check_producers_resume(nodes.client, expected)
        self.commit_open_transactions(nodes.client, expected)
        nodes.kill()
        nodes.start()
        self.check_unchanged(nodes, expected)
        nodes.source.start(120)
        for number, group in enumerate(expected["state"]["queues"], 2):
            self.check_queue_goes_on(nodes, group, number)
        for name, link in expected["state"]["links"].items():
            self.check_link_goes_on(nodes, name, link["state"])


class Recorded(LinkedChecks):
    def check_releases(self, plugin):
        self.assertTrue(releases_since(3))
        for release in releases_since(3):
            with self.subTest(release=release.name), LinkedNodes(plugin) as nodes:
                expected = nodes.unpack(release / LINKED[plugin])
                nodes.start()
                self.check_all_goes_on(nodes, expected)

    def test_stores_of_log_wal(self):
        self.check_releases("log_wal")

    @unittest.skipIf(UNDER_TSAN, "RocksDB is not instrumented")
    def test_a_store_of_log_rocksdb(self):
        self.check_releases("log_rocksdb")


class WithRelease(LinkedChecks):
    """Needs the last release's own programs."""

    def test_a_rolling_upgrade_and_back(self):
        with LinkedNodes("log_rocksdb", build_of(LAST.name)) as nodes:
            expected = nodes.unpack(LAST / LINKED["log_rocksdb"])
            nodes.start()
            for programs in (BUILD, build_of(LAST.name)):
                for node in nodes.nodes.values():
                    self.assertEqual(node.terminate(120), 0)
                    nodes.install(node, programs)
                    node.start(120)
                    self.check_producers_resume(nodes.client, expected)
                    self.check_unchanged(nodes, expected)
            self.check_all_goes_on(nodes, expected)

    def test_the_released_plugins_serve_in_the_current_broker(self):
        with LinkedNodes("log_rocksdb", build_of(LAST.name)) as nodes:
            expected = nodes.unpack(LAST / LINKED["log_rocksdb"])
            for node in nodes.nodes.values():
                node.programs = BUILD
            nodes.start()
            self.check_all_goes_on(nodes, expected)


if __name__ == "__main__":
    unittest.main()
