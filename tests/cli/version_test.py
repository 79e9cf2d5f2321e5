# SPDX-License-Identifier: Apache-2.0
"""Goal: every place that names the version agrees with the top CMakeLists.txt, and names the commit where it can."""

import pathlib
import re
import shutil
import subprocess
import tempfile
import unittest

from broker_metrics import scrape
from chronik_process import BUILD, Chronikd
from cluster_nodes import admin
from peer_programs import SOURCE

VERSION = re.search(r"project\(chronik VERSION (\S+)", (SOURCE / "CMakeLists.txt").read_text())[1]


def output(*command, cwd=None):
    return subprocess.run(command, cwd=cwd, capture_output=True, text=True, check=True).stdout.strip()


def commit_in(generated):
    return re.search(r'return "(.*)"', generated.read_text())[1]


class Version(unittest.TestCase):
    def setUp(self):
        self.commit = commit_in(BUILD / "kernel/base/generated/commit.cc")
        self.text = f"{VERSION} (commit {self.commit})"

    def test_the_programs(self):
        for name in ("chronikd", "chronikctl"):
            self.assertEqual(output(BUILD / "bin" / name, "--version"), f"{name} {self.text}")
        self.assertIn(self.text, output(BUILD / "bin/chronik-bench", "--version"))
        self.assertEqual(output(BUILD / "bin/chronik-plugin-check", "--version"), f"chronik-plugin-check {VERSION}")

    def test_a_running_broker(self):
        with Chronikd() as node:
            fields = {"version": VERSION, "commit": self.commit}
            self.assertEqual(admin(node, "GET", "/v1/version"), (200, fields))
            self.assertEqual(scrape(node)["chronik_build_info"], [(fields, 1)])
            node.await_event(lambda: self.text in node.http("/")[1], 20, "the status page names the version")
            node.await_log(f"chronikd {self.text}")
            node.await_log(f"chronik.log.wal {VERSION}")

    def test_a_start_that_fails_logs_the_version_too(self):
        with Chronikd() as node:
            second = subprocess.run(node.command(), env=node.env, capture_output=True, text=True, check=False)
            self.assertNotEqual(second.returncode, 0)
            self.assertIn(f"chronikd {self.text}", second.stderr)

    def test_the_chart_and_the_table_of_releases(self):
        self.assertIn(f'\nversion: {VERSION}\nappVersion: "{VERSION}"\n',
                      (SOURCE / "packaging/helm/chronik/Chart.yaml").read_text())
        self.assertIn(f"\n| {VERSION} |", (SOURCE / "docs/operations.md").read_text())
        self.assertIn(f"\n## {VERSION}", (SOURCE / "CHANGELOG.md").read_text())


class Commit(unittest.TestCase):
    def test_of_a_plain_folder_a_clone_a_changed_clone_and_an_export(self):
        root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        clone, script = root / "clone", "cmake/WriteCommit.cmake"
        if not (SOURCE / ".git").exists():
            self.skipTest("an export has its commit filled in")

        def commit_of(tree):
            output("cmake", f"-DSOURCE={tree}", f"-DOUTPUT={root}/commit.cc", "-P", tree / script)
            return commit_in(root / "commit.cc")

        def git(*arguments):
            return output("git", "-c", "user.name=test", "-c", "user.email=test@localhost", *arguments, cwd=clone)

        (clone / "cmake").mkdir(parents=True)
        for name in (script, ".gitattributes"):
            shutil.copy(SOURCE / name, clone / name)
        self.assertEqual(commit_of(clone), "unknown")
        git("init")
        git("add", ".")
        git("commit", "--no-gpg-sign", "-m", "first")
        head = git("rev-parse", "--short", "HEAD")
        self.assertEqual(commit_of(clone), head)
        git("archive", "--prefix=export/", "-o", root / "export.tar", "HEAD")
        output("tar", "-xf", "export.tar", cwd=root)
        self.assertEqual(commit_of(root / "export"), head)
        (clone / ".gitattributes").write_text("")
        self.assertEqual(commit_of(clone), f"{head}-dirty")


if __name__ == "__main__":
    unittest.main()
