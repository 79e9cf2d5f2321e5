# SPDX-License-Identifier: Apache-2.0
"""Goal: a release's gaps, merged chunks and kept topics open whole, and its cluster files and rules mean what they meant.

Method: the recorded directories and sink are opened and restored, and compared with what the release read from them.
"""

import shutil
import unittest

import wire_client
from aged_nodes import AGED, SAFER_QUEUE, AgedNodes
from chronik_process import BUILD
from cluster_nodes import await_healthy
from releases import LAST, build_of, releases_since
from stored_content import await_no_problems, differences
from stored_data_test import Checks
from wire_client import KafkaError
from write_data import Producer, sample_records

POLICY_VIOLATION, INVALID_RECORD = 44, 87


class AgedChecks(Checks):
    def check_unchanged(self, nodes, expected):
        await_no_problems(lambda: differences(expected["state"], nodes.state()), "kept topics and subscriptions are as they were")
        self.check_every_replica(nodes, expected)

    def check_kept_topics_return(self, nodes, expected):
        for topic, records in expected["kept"].items():
            nodes.ctl("topic", "restore", topic, "--wait")
            self.assertEqual([(found["offset"], found["value"]) for found in nodes.committed(topic)],
                             [(record["offset"], record["value"]) for record in records])

    def check_files_change_nothing(self, nodes):
        for name in ("cluster.toml", "exported.toml"):
            steps = nodes.ctl("apply", nodes.files / name, "--prune")[0]["steps"]
            self.assertEqual([step for step in steps if step != SAFER_QUEUE], [], name)

    def check_rules_hold(self, client):
        self.assertRaisesRegex(KafkaError, f"code {POLICY_VIOLATION}", client.create_topic, "shop.large", 5)
        self.assertRaises(KafkaError, client.call, wire_client.DELETE_TOPICS, ["shop.orders"], wire_client.TIMEOUT_MS)
        without_header, with_header, *_ = sample_records("order", 0)
        with self.assertRaisesRegex(KafkaError, f"code {INVALID_RECORD}"):
            Producer(client, {}).send("shop.orders", 0, [without_header])
        Producer(client, {}).send("shop.orders", 0, [with_header])

    def check_all_goes_on(self, nodes, expected):
        self.check_unchanged(nodes, expected)
        await_healthy(nodes.nodes.values())
        self.check_files_change_nothing(nodes)
        self.check_rules_hold(nodes.client)
        self.check_kept_topics_return(nodes, expected)


class Recorded(AgedChecks):
    def test_the_cluster_opens(self):
        self.assertTrue(releases_since(4))
        for release in releases_since(4):
            with self.subTest(release=release.name), AgedNodes() as nodes:
                expected = nodes.unpack(release / AGED)
                nodes.start()
                self.check_unchanged(nodes, expected)
                nodes.kill()
                nodes.start()
                self.check_all_goes_on(nodes, expected)

    def test_the_archive_restores(self):
        for release in releases_since(4):
            with self.subTest(release=release.name), AgedNodes() as stored:
                expected = stored.unpack(release / AGED)
                self.assertEqual(stored.ctl("archive", "verify")[0]["problems"], [])
                records = {topic: expected["content"]["topics"][topic]["partitions"][0]["read_committed"]
                           for topic in ("tiered", "unmerged", "gaps-0", "gaps-1")}
                with stored.restored(BUILD) as nodes:
                    self.await_records(nodes, records)
                    self.check_kept_topics_return(nodes, expected)

    @staticmethod
    def await_records(nodes, records):
        await_no_problems(lambda: differences(records, {topic: nodes.committed(topic) for topic in records}),
                          "the restored topics are compacted, and have their records")

    def test_the_cluster_file_gives_a_new_cluster_what_the_release_exported(self):
        for release in releases_since(4):
            with self.subTest(release=release.name), AgedNodes() as stored, AgedNodes() as nodes:
                stored.unpack(release / AGED)
                shutil.copytree(stored.files, nodes.files)
                nodes.start()
                await_healthy(nodes.nodes.values())
                nodes.ctl("apply", nodes.files / "cluster.toml", "--execute")
                self.check_files_change_nothing(nodes)


class WithRelease(AgedChecks):
    """Needs the last release's own programs."""

    def test_a_rolling_upgrade_with_the_released_plugins_and_back(self):
        with AgedNodes(build_of(LAST.name)) as nodes:
            expected = nodes.unpack(LAST / AGED)
            nodes.start()
            for programs in (BUILD, build_of(LAST.name), BUILD):
                for node in nodes.nodes.values():
                    self.assertEqual(node.terminate(120), 0)
                    node.programs = programs
                    node.start(120)
                    self.check_unchanged(nodes, expected)
            self.check_all_goes_on(nodes, expected)


if __name__ == "__main__":
    unittest.main()
