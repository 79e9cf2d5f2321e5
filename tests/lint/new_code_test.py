# SPDX-License-Identifier: Apache-2.0
"""Goal: each linter fails the gate for a remark in a new file, and for none in a file of the release.

Method: tools/lint/new_code.py and the real linters, with the project's settings, on a small tree with one planted remark.
"""

import json
import pathlib
import shutil
import subprocess
import sys
import tempfile
import unittest

SOURCE = pathlib.Path(__file__).resolve().parents[2]
PLANTED = [
    ("kernel/a.cc", "int BadName = 0;\n", "readability-identifier-naming"),
    ("kernel/a_test.cc", "int BadName = 0;\n", "readability-identifier-naming"),
    ("kernel/a.h", "#pragma once\nclass bad_name {};\n", "readability-identifier-naming"),
    ("tools/a.sh", "#!/bin/sh\nrm $1\n", "SC2086"),
    ("tools/script", "#!/usr/bin/env bash\nrm $1\n", "SC2086"),
    ("tests/a_test.py", "import os\n", "F401"),
    ("tools/a.py", "def twice(x):\n    return 2 * x\n", "no-untyped-def"),
]


class NewCode(unittest.TestCase):
    def lint(self, files, unlinted=(), env=None):
        """Returns the exit code and the output for a tree of these files."""
        root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="chronik-lint-")))
        commands = [{"directory": str(root), "file": "kernel/a.cc", "command": "clang++-19 -std=c++20 -c kernel/a.cc"}]
        files = files | {"tools/lint/unlinted.txt": "\n".join(unlinted), "build/compile_commands.json": json.dumps(commands)}
        for name, text in files.items():
            (root / name).parent.mkdir(parents=True, exist_ok=True)
            (root / name).write_text(text)
        for settings in (".clang-tidy", "ruff.toml"):
            shutil.copy(SOURCE / settings, root)
        run = subprocess.run([sys.executable, "-B", SOURCE / "tools/lint/new_code.py", "--root", root, "--build", root / "build"],
                             capture_output=True, text=True, check=False, env=env)
        return run.returncode, run.stdout + run.stderr

    def test_a_remark_in_a_new_file_fails(self):
        for name, text, remark in PLANTED:
            with self.subTest(name):
                code, output = self.lint({name: text})
                self.assertEqual(code, 1, output)
                self.assertRegex(output, f"{name}:.*{remark}")

    def test_files_of_the_release_are_not_linted_even_where_new_ones_include_them(self):
        old = {name: text for name, text, _ in PLANTED}
        self.assertEqual(self.lint(old | {"kernel/b.cc": '#include "a.h"\n'}, unlinted=old), (0, "new code: ok\n"))

    def test_a_test_needs_no_type_annotations(self):
        self.assertEqual(self.lint({"tests/rig.py": "def twice(x):\n    return 2 * x\n"}), (0, "new code: ok\n"))

    def test_a_missing_linter_fails(self):
        only_git = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        (only_git / "git").symlink_to(shutil.which("git"))
        code, output = self.lint({"tools/a.sh": "#!/bin/sh\n"}, env={"PATH": str(only_git)})
        self.assertEqual(code, 1, output)
        self.assertIn("shellcheck is not installed", output)


if __name__ == "__main__":
    unittest.main(verbosity=2)
