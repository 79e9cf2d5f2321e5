# SPDX-License-Identifier: Apache-2.0
"""Goal: data from before the last release is refused, unchanged, without broker.migrate; with it, nothing stops the migration.

Method: the recorded directories are started without the setting, with a dead broker, and with crashes on the way.
"""

import fcntl
import json
import unittest

from chronik_process import deadline_for, seeded_random
from cluster_nodes import admin, ctl
from releases import RELEASES
from stored_data_test import Checks
from stored_nodes import MIGRATE, StoredNodes, contents

NEEDS_OPERATOR = 78
OLD_RELEASES = RELEASES[:-1]


def run_to_end(node):
    node.launch()
    return node.process.wait(deadline_for(30))


def stored_version(node):
    return json.loads((node.data_dir / "identity.json").read_text())["version"]


class Migration(Checks):
    def test_the_broker_and_the_offline_commands_refuse_and_change_nothing(self):
        for release in OLD_RELEASES:
            with self.subTest(release=release.name), StoredNodes(1) as nodes:
                nodes.unpack(release / "one_node_stopped.tar.xz")
                node = nodes.nodes[1]
                del node.env[MIGRATE]
                before = contents(node.data_dir)
                self.assertEqual(run_to_end(node), NEEDS_OPERATOR)
                verified = ctl(node, "log", "verify")
                self.assertNotEqual(verified.returncode, 0)
                for message in (node.log, verified.stderr):
                    self.assertRegex(message, "cluster upgrade finalize.*broker.migrate = true")
                self.assertEqual(contents(node.data_dir), before)

    def test_a_directory_that_a_broker_still_uses_is_left_alone(self):
        with StoredNodes(1) as nodes:
            nodes.unpack(OLD_RELEASES[-1] / "one_node_stopped.tar.xz")
            node = nodes.nodes[1]
            before = contents(node.data_dir)
            with (node.data_dir / "log_store/LOCK").open() as lock:
                fcntl.flock(lock, fcntl.LOCK_EX)
                self.assertNotEqual(run_to_end(node), 0)
            self.assertIn("a broker still runs", node.log)
            self.assertEqual(contents(node.data_dir), before)

    def test_a_dead_broker_holds_nothing_up_and_migrates_later(self):
        for release in OLD_RELEASES:
            with self.subTest(release=release.name), StoredNodes(3) as nodes:
                expected = nodes.unpack(release / "three_nodes_killed.tar.xz")
                nodes.stop_balancing()
                dead = nodes.nodes.pop(3)
                nodes.start()
                self.assertEqual(admin(nodes.nodes[1], "GET", "/v1/cluster/upgrade")[1]["cluster_version"], 5)
                nodes.nodes[3] = dead
                dead.start(120)
                self.check_every_replica(nodes, expected)

    def test_a_migration_that_crashes_goes_on_without_the_setting(self):
        random = seeded_random()
        for release in OLD_RELEASES:
            with self.subTest(release=release.name), StoredNodes(3) as nodes:
                expected = nodes.unpack(release / "three_nodes_killed.tar.xz")
                nodes.stop_balancing()
                for node in nodes.nodes.values():  # alone, it has no majority that could raise the metadata
                    node.launch()
                    node.await_event(lambda node=node: stored_version(node) == 5, 60, "identity.json is raised")
                    node.await_log("goes on even if broker.migrate is removed")
                    node.kill()
                    del node.env[MIGRATE]
                for node in nodes.nodes.values():
                    node.launch()
                nodes.nodes[1].await_event(lambda nodes=nodes: any("migrating from" in node.log for node in nodes.nodes.values()),
                                           60, "a node proposes the version")
                for node in random.sample(list(nodes.nodes.values()), 3):
                    node.kill()
                nodes.start()
                self.check_producers_resume(nodes.client, expected)
                self.check_every_replica(nodes, expected)


if __name__ == "__main__":
    unittest.main()
