# SPDX-License-Identifier: Apache-2.0
"""Goal: each linter fails the gate for a remark in a new file, and for none in a file of the release.

Method: tools/lint/new_code.py and the real linters, with the project's settings, on a small tree with one planted remark.
"""

import json
import os
import pathlib
import re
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
NULL_DEREFERENCE = "int Read(bool rare) {\n  int* nothing = nullptr;\n  return rare ? *nothing : 0;\n}\n"
CALLER = "int Read(bool rare);\nint Call() { return Read(false); }\n"
PLANTED_IN_A_BATCH = [
    (NULL_DEREFERENCE, "clang-analyzer-core.NullDereference"),
    ("int BadName = 0;\n", "readability-identifier-naming"),
    ("namespace n {\nint Unused();\n}\nusing n::Unused;\n", "misc-unused-using-decls"),
    ("namespace n {\nint One();\n}\nusing n::One;\nint Two() { return n::One(); }  // One\n", "misc-unused-using-decls"),
]


def release_and_change(root, changes):
    script = root / "tools/lint/clang_tidy.py"
    shutil.copy(SOURCE / "tools/lint/clang_tidy.py", script)
    for command in ("init", "add .", "commit --no-gpg-sign -m release"):
        subprocess.run(["git", "-c", "user.name=test", "-c", "user.email=test@localhost", *command.split()], cwd=root,
                       capture_output=True, check=True)
    script.unlink()
    for name, text in changes.items():
        (root / name).write_text(text)


class NewCode(unittest.TestCase):
    def setUp(self):
        self.cache = self.enterContext(tempfile.TemporaryDirectory(prefix="chronik-lint-"))

    def lint(self, files, unlinted=(), env=(), program=("new_code.py",), later=None):
        """Returns the exit code and the output for a new tree of these files. `later`: the changes after their release."""
        root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="chronik-lint-")))
        commands = [{"directory": str(root), "file": name, "command": f"clang++-22 -std=c++20 -iquote {root} -o a.o -c {name}"}
                    for name in [name for name in files | (later or {}) if name.endswith(".cc")] or ["kernel/a.cc"]]
        files = files | {"tools/lint/unlinted.txt": "\n".join(unlinted), "build/compile_commands.json": json.dumps(commands)}
        for name, text in files.items():
            (root / name).parent.mkdir(parents=True, exist_ok=True)
            (root / name).write_text(text)
        for settings in (".clang-tidy", "ruff.toml"):
            shutil.copy(SOURCE / settings, root)
        if later is not None:
            release_and_change(root, later)
            program = [program[0], "--since", "HEAD", *program[1:]]
        run = subprocess.run([sys.executable, "-B", *program, "--root", root, "--build", root / "build"],
                             cwd=SOURCE / "tools/lint", capture_output=True, text=True, check=False,
                             env=os.environ | {"XDG_CACHE_HOME": self.cache} | dict(env))
        return run.returncode, run.stdout + run.stderr

    def test_a_remark_in_a_new_file_fails(self):
        for name, text, remark in PLANTED:
            with self.subTest(name):
                code, output = self.lint({name: text})
                self.assertEqual(code, 1, output)
                self.assertRegex(output, f"{name}:.*{remark}")

    def test_a_remark_in_a_batch_fails(self):
        for program, unlinted in (("new_code.py", []), ("clang_tidy.py", ["kernel/a.cc", "kernel/b.cc"])):
            for text, remark in PLANTED_IN_A_BATCH:
                with self.subTest(program=program, remark=remark):
                    # Each caller differs, or the cache would take it out of the batch.
                    code, output = self.lint({"kernel/a.cc": f"{CALLER}// {program} {text!r}\n", "kernel/b.cc": text},
                                             unlinted=unlinted, program=[program])
                    self.assertEqual(code, 1, output)
                    self.assertRegex(output, f"kernel/b.cc:.*{remark}")

    def test_each_file_is_read_by_one_of_the_two_programs(self):
        files = {"kernel/old.cc": "int OldName = 0;\n", "kernel/old.h": "#pragma once\nclass old_name {};\n",
                 "kernel/new.cc": "int NewName = 0;\n", "kernel/user.cc": '#include "kernel/old.h"\n'}
        for program, expected in (("clang_tidy.py", {"old.cc", "old.h"}), ("new_code.py", {"new.cc"})):
            with self.subTest(program):
                _, output = self.lint(files, unlinted=["kernel/old.cc", "kernel/old.h"], program=[program])
                self.assertEqual(set(re.findall(r"kernel/(\S+):\d+:\d+: error", output)), expected, output)

    def test_names_that_collide_in_a_batch_are_no_remark_and_hide_none(self):
        local = "static int Local() { return 1; }\n"
        code, output = self.lint({"kernel/a.cc": local + NULL_DEREFERENCE, "kernel/b.cc": local, "kernel/c.cc": local})
        self.assertEqual(code, 1, output)
        self.assertIn("NullDereference", output)
        self.assertIn("new code: 1 problem\n", output)

    def test_a_source_that_relies_on_its_batch_fails_alone(self):
        code, output = self.lint({"kernel/a.cc": CALLER, "kernel/b.cc": "int Again() { return Call(); }\n"},
                                 program=["new_code.py", "--alone"])
        self.assertEqual(code, 1, output)
        self.assertRegex(output, "kernel/b.cc:.*undeclared identifier")

    def test_a_shared_precompiled_header_supplies_no_missing_include(self):
        common = '#include "kernel/common.h"\n'
        headers = {"kernel/common.h": "#pragma once\n", "kernel/a.h": f"#pragma once\n{common}struct A {{}};\n"}
        stubs = {f"build/chronik_headers/{name}.cc": f'#include "kernel/{name}.h"\n' for name in "ab"}
        for include, status in (('#include "kernel/a.h"\n', 0), ("", 1)):
            code, output = self.lint(headers | stubs | {"kernel/b.h": f"#pragma once\n{common}{include}A Make();\n"},
                                     program=["new_code.py", "--alone"])
            self.assertEqual((code, output.count("unknown type name 'A'")), (status, status), output)

    def test_the_cache_serves_another_folder_until_a_header_changes(self):
        files = {"kernel/a.cc": '#include "kernel/a.h"\n', "kernel/a.h": "class Good {};\n"}
        stamps = []
        for _ in range(2):
            self.assertEqual(self.lint(files), (0, "new code: ok\n"))
            stamps.append({path: path.stat().st_mtime_ns for path in pathlib.Path(self.cache).glob("*/*")})
        self.assertEqual(len(stamps[0]), 1)
        self.assertEqual(stamps[0], stamps[1])
        self.assertEqual(self.lint(files | {"kernel/a.h": "class bad {};\n"})[0], 1)

    def test_files_of_the_release_are_not_linted_even_where_new_ones_include_them(self):
        old = {name: text for name, text, _ in PLANTED}
        self.assertEqual(self.lint(old | {"kernel/b.cc": '#include "a.h"\n'}, unlinted=old), (0, "new code: ok\n"))

    def test_only_changes_since_the_last_release_are_read(self):
        # Each source has a remark, which shows whether it was read.
        source = '#include "kernel/b.h"\n#include "kernel/shared.h"\n' + NULL_DEREFERENCE
        released = {f"kernel/{name}.cc": source for name in ("a", "b", "old")} | {"kernel/b.h": "", "kernel/shared.h": ""}
        rules = (SOURCE / ".clang-tidy").read_text()
        for later, flags, read in (
                ({}, [], set()),
                ({"kernel/new.cc": NULL_DEREFERENCE}, [], {"new.cc"}),
                ({"kernel/b.cc": source + "\n"}, [], {"b.cc"}),
                ({"kernel/b.h": "class bad {};\n"}, [], {"b.h", "b.cc"}),
                ({"kernel/shared.h": "class bad {};\n"}, [], {"shared.h", "a.cc"}),
                ({"tools/lint/unlinted.txt": ""}, [], {"old.cc"}),
                ({".clang-tidy": "# a comment\n" + rules}, [], set()),
                ({".clang-tidy": rules.replace("-*,", "-*,misc-no-recursion,", 1)}, [], {"a.cc", "b.cc"}),
                ({}, ["--all"], {"a.cc", "b.cc"}),
                ({}, ["--since", "0000000"], {"a.cc", "b.cc"})):
            with self.subTest(later=list(later), flags=flags):
                code, output = self.lint(released, ["kernel/old.cc"], program=["new_code.py", *flags], later=later)
                self.assertEqual((code, set(re.findall(r"kernel/(\S+):\d+:\d+: error", output))), (int(bool(read)), read), output)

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
