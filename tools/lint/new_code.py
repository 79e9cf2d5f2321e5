#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Runs the linters on every file that unlinted.txt does not list: clang-tidy on C and C++, shellcheck on shell scripts, ruff on
Python, and mypy in strict mode on Python that is not a test. One remark fails it, and so does a missing linter.

clang-tidy is slow, so it skips the files that are as they were in the commit BASELINE, where they passed the same rules.

`.ci/run lint` installs the linters, prepares the compile commands and calls this.
"""

import argparse
import concurrent.futures
import contextlib
import os
import pathlib
import re
import subprocess
from collections.abc import Iterable, Iterator

import alone
import tree
import unlinted
from clang_tidy import PROGRAM, ClangTidy, is_test

RELEASE = "e8fb092"
BASELINE = "349daf52"
SHELL_SHEBANG = re.compile(rb"#!.*\b(ba)?sh\b")

Command = list[str]


def git(root: pathlib.Path, *arguments: str) -> str:
    return subprocess.run(["git", *arguments], cwd=root, capture_output=True, text=True, check=True).stdout


def without_comments(text: str) -> list[str]:
    return [line for line in text.splitlines() if not line.startswith("#")]


def files_of(root: pathlib.Path, commit: str) -> set[pathlib.Path]:
    return set(map(pathlib.Path, git(root, "ls-tree", "-r", "--name-only", commit).splitlines()))


def check_exemptions(root: pathlib.Path, exempt: Iterable[pathlib.Path]) -> Iterator[str]:
    """Rejects an exemption for a file that the release did not have. A shallow clone cannot tell, and rejects none."""
    with contextlib.suppress(subprocess.CalledProcessError):
        for path in sorted(set(exempt) - files_of(root, RELEASE)):
            yield f"{unlinted.PATH}:1: {path} is not a file of {RELEASE}, so it must be linted"


def passed_in(root: pathlib.Path, commit: str) -> set[pathlib.Path]:
    """The files that were linted in `commit` and have not changed. Empty if the rules differ, or the clone lacks the commit."""
    try:
        rules, script, exempt = (git(root, "show", f"{commit}:{path}")
                                 for path in (".clang-tidy", "tools/lint/clang_tidy.py", unlinted.PATH))
    except subprocess.CalledProcessError:
        return set()
    if without_comments(rules) != without_comments((root / ".clang-tidy").read_text()) or f'"{PROGRAM}"' not in script:
        return set()
    changed = map(pathlib.Path, git(root, "diff", "--name-only", "--no-renames", commit, "--").splitlines())
    return files_of(root, commit).difference(changed, unlinted.parse(exempt))


def is_shell_script(path: pathlib.Path) -> bool:
    with path.open("rb") as file:
        return path.suffix == ".sh" or SHELL_SHEBANG.match(file.readline(100)) is not None


def commands(root: pathlib.Path, build: pathlib.Path, new: list[pathlib.Path]) -> Iterator[Command]:
    if scripts := [str(path) for path in new if is_shell_script(root / path)]:
        yield ["shellcheck", "--format=gcc", *scripts]

    python = [path for path in new if path.suffix == ".py"]
    if python:
        yield ["ruff", "check", "--no-cache", "--output-format=concise", *map(str, python)]

    # Scripts import their neighbours by bare name, so each folder is checked by itself. Old modules have no annotations and
    # count as Any.
    typed = [path for path in python if not is_test(path)]
    for folder in sorted({path.parent for path in typed}):
        yield ["mypy", "--strict", "--follow-imports=skip", "--ignore-missing-imports", f"--cache-dir={build / 'mypy' / folder}",
               *(str(path) for path in typed if path.parent == folder)]


def remarks(command: Command, root: pathlib.Path) -> str:
    """Returns the linter's output if it objects, and an empty string otherwise."""
    try:
        run = subprocess.run(command, cwd=root, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)
    except FileNotFoundError:
        return f"{command[0]} is not installed; `.ci/run lint` installs it"
    return f"{run.stdout}{command[0]} ended with {run.returncode}" if run.returncode else ""


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--root", type=pathlib.Path, default=tree.ROOT)
    parser.add_argument("--build", type=pathlib.Path, default=tree.ROOT / "build/lint", help="has compile_commands.json")
    parser.add_argument("--alone", action="store_true", help="only compiles each header and each new source by itself")
    parser.add_argument("--since", default=BASELINE, metavar="COMMIT", help="a commit that has passed this check")
    parser.add_argument("--all", action="store_true", help="also reads the files that have not changed since then")
    arguments = parser.parse_args()
    root = arguments.root.resolve()
    build = arguments.build.resolve()
    exempt = unlinted.read(root)
    new = [path for path in tree.files("", root=root) if path not in exempt]
    if arguments.alone:
        tree.finish("files alone", alone.problems(ClangTidy(root, build, new)))
    with concurrent.futures.ThreadPoolExecutor(os.cpu_count()) as pool:
        found = pool.map(lambda command: remarks(command, root), commands(root, build, new))
    passed = set() if arguments.all else passed_in(root, arguments.since)
    problems = [*check_exemptions(root, exempt.values()), *filter(None, found), *ClangTidy(root, build, new).problems(passed)]
    tree.finish("new code", problems)


if __name__ == "__main__":
    main()
