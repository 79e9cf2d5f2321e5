# SPDX-License-Identifier: Apache-2.0
"""Goal: no link of the manual is dead where the packages install it, and the tutorial finds its files there.

Method: runs the packages' installer on an empty directory.
"""

import pathlib
import re
import subprocess
import sys
import tempfile
import unittest

SOURCE = pathlib.Path(__file__).resolve().parents[2]


class InstalledManual(unittest.TestCase):
    def setUp(self):
        self.prefix = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        subprocess.run([sys.executable, "-B", SOURCE / "packaging/install_manual.py", self.prefix], check=True)

    def test_every_link_leads_to_a_file(self):
        targets = [page.parent / path for page in self.prefix.rglob("*.md")
                   for path in re.findall(r"\]\(([^):#\s]+)[#)]", page.read_text())]
        self.assertLessEqual({"SECURITY.md", "secure.toml", "alerts.yml"}, {target.name for target in targets})
        self.assertEqual([target for target in targets if not target.is_file()], [])

    def test_no_page_has_a_name_that_debhelper_takes_for_the_changelog(self):
        names = {page.stem.lower() for page in (self.prefix / "share/doc/chronik").iterdir()}
        self.assertEqual(names & {"changelog", "changes", "history"}, set())

    def test_the_files_of_the_tutorial_are_installed(self):
        patterns = re.findall(r" /usr/(\S+)", (SOURCE / "docs/getting-started.md").read_text())
        self.assertTrue(patterns)
        self.assertEqual([pattern for pattern in patterns if not any(self.prefix.glob(pattern))], [])


if __name__ == "__main__":
    unittest.main(verbosity=2)
