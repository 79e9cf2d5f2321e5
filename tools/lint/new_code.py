#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Runs the linters on every file that unlinted.txt does not list: clang-tidy on C and C++, shellcheck on shell scripts, ruff on
Python, and mypy in strict mode on Python that is not a test. One remark fails it, and so does a missing linter.

`.ci/run lint` installs the linters, prepares the compile commands and calls this.
"""

import argparse
import concurrent.futures
import os
import pathlib
import re
import subprocess
from collections.abc import Iterator

import tree
from clang_tidy import ClangTidy, is_test

RELEASE = "e8fb092"
UNLINTED = pathlib.Path("tools/lint/unlinted.txt")
SHELL_SHEBANG = re.compile(rb"#!.*\b(ba)?sh\b")

Command = list[str]


def unlinted(root: pathlib.Path) -> dict[pathlib.Path, pathlib.Path]:
    """Maps each exempt file to its path in the release."""
    rows = [line.split() for line in (root / UNLINTED).read_text().splitlines() if not line.startswith("#")]
    return {pathlib.Path(row[0]): pathlib.Path(row[-1]) for row in rows}


def check_exemptions(root: pathlib.Path) -> Iterator[str]:
    """Rejects an exemption for a file that the release did not have. A shallow clone cannot tell, and rejects none."""
    git = subprocess.run(["git", "ls-tree", "-r", "--name-only", RELEASE], cwd=root, capture_output=True, text=True, check=False)
    if git.returncode == 0:
        for path in sorted(set(unlinted(root).values()) - set(map(pathlib.Path, git.stdout.splitlines()))):
            yield f"{UNLINTED}:1: {path} is not a file of {RELEASE}, so it must be linted"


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
    parser.add_argument("--alone", action="store_true", help="only compiles each new source by itself, to find missing includes")
    arguments = parser.parse_args()
    root = arguments.root.resolve()
    build = arguments.build.resolve()
    exempt = unlinted(root)
    new = [path for path in tree.files("", root=root) if path not in exempt]
    if arguments.alone:
        tree.finish("new sources alone", ClangTidy(root, build, new).problems_alone())
    with concurrent.futures.ThreadPoolExecutor(os.cpu_count()) as pool:
        found = pool.map(lambda command: remarks(command, root), commands(root, build, new))
    problems = [*check_exemptions(root), *filter(None, found), *ClangTidy(root, build, new).problems()]
    tree.finish("new code", problems)


if __name__ == "__main__":
    main()
