# SPDX-License-Identifier: Apache-2.0
"""Goal: a release's stretched cluster opens whole, with its tier, users, ACLs and quotas, and its archive restores.

Method: the recorded directories and sink are opened, and compared with what the release read from them and restored from them.
"""

import contextlib
import pathlib
import tempfile
import unittest

from chronik_process import BUILD
from releases import LAST, build_of, releases_since
from secure_nodes import authenticate, connect, login
from stored_content import await_no_problems, differences
from stored_data_test import Checks
from stretched_nodes import STRETCHED, StretchedNodes
from write_stretched import PASSWORDS, offline, restored_from, write_stretched

AUTHENTICATION_FAILED = 58


def files_below(sink, cluster_id):
    return {path.relative_to(sink): path.read_bytes() for path in sink.rglob("*") if path.is_file() and cluster_id in path.parts}


def without_members(content):
    """A restore makes members join again, because their positions may be beyond the restored logs."""
    emptied = {"state": "Empty", "protocol": "", "members": []}
    return content | {"groups": {name: group | emptied if "members" in group else group
                                 for name, group in content["groups"].items()}}


class StretchedChecks(Checks):
    def check_content(self, nodes, content):
        await_no_problems(lambda: differences(content, nodes.content()), "the cluster has the expected content")

    def check_access(self, nodes):
        for address in nodes.sasl.values():
            for user, password in PASSWORDS.items():
                with contextlib.closing(login(address, user, password)) as connection:
                    visible = {topic["name"] for topic in connection.ask("Metadata", 12, topics=None)["topics"]}
                self.assertEqual(visible, {"tiered", "transactional"})
            for revoked in (b"\0deleted\0deleted", b"\0user-1\0replaced"):
                with contextlib.closing(connect(address)) as connection:
                    self.assertEqual(authenticate(connection, "PLAIN", revoked)["error_code"], AUTHENTICATION_FAILED)

    def check_opens(self, archive):
        with StretchedNodes() as nodes:
            expected = nodes.unpack(archive)
            nodes.start()
            nodes.await_steady()
            await_no_problems(lambda: differences(expected["placement"], nodes.placement()), "the replicas are where they were")
            self.check_content(nodes, expected["content"])
            self.check_access(nodes)
            self.commit_open_transactions(nodes.client, expected)
            for primary in ("west", "south"):  # so that the remote voters and the learners are read too
                nodes.post("/v1/datacenters/switch", {"primary": primary})
                nodes.await_steady(primary)
                self.check_producers_resume(nodes.client, expected)
                self.check_content(nodes, expected["content"])

    def check_restores(self, archive):
        with StretchedNodes() as stored:
            expected = stored.unpack(archive)
            self.assertEqual(offline(stored, "verify")["problems"], [])
            with restored_from(stored.sink, BUILD) as nodes:
                self.check_content(nodes, without_members(expected["restored"]))
                nodes.kill()
                nodes.start()
                self.check_content(nodes, without_members(expected["restored"]))
                self.check_access(nodes)
                nodes.stop()
                old = expected["placement"]["cluster_id"]
                self.assertTrue(files_below(nodes.sink, old) == files_below(stored.sink, old) != {}, "the old objects changed")


class Recorded(StretchedChecks):
    def test_the_cluster_opens(self):
        for release in releases_since(2):
            with self.subTest(release=release.name):
                self.check_opens(release / STRETCHED)

    def test_the_archive_restores(self):
        for release in releases_since(2):
            with self.subTest(release=release.name):
                self.check_restores(release / STRETCHED)


class WithRelease(StretchedChecks):
    """Needs the last release's own programs."""

    def test_a_cluster_that_is_written_now(self):
        with tempfile.TemporaryDirectory() as folder:
            archive = pathlib.Path(folder) / STRETCHED
            write_stretched(build_of(LAST.name), archive)
            self.check_opens(archive)
            self.check_restores(archive)

    def test_a_rolling_upgrade_and_back(self):
        with StretchedNodes(build_of(LAST.name)) as nodes:
            expected = nodes.unpack(LAST / STRETCHED)
            nodes.start()
            for programs in (BUILD, build_of(LAST.name)):
                for node in nodes.nodes.values():
                    self.assertEqual(node.terminate(120), 0)
                    node.programs = programs
                    node.start(120)
                    nodes.await_steady()
                    self.check_producers_resume(nodes.client, expected)
                    self.check_content(nodes, expected["content"])
                self.check_access(nodes)

    def test_the_released_plugins_serve_in_the_current_broker(self):
        with StretchedNodes() as nodes:
            expected = nodes.unpack(LAST / STRETCHED)
            for node in nodes.nodes.values():
                node.args += ["--plugin-dir", str(build_of(LAST.name) / "lib/chronik/plugins")]
            nodes.start()
            self.check_producers_resume(nodes.client, expected)
            self.check_content(nodes, expected["content"])
            self.assertEqual(nodes.nodes[1].http("/")[0], 200)
            nodes.stop()


if __name__ == "__main__":
    unittest.main()
