#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Runs the linters on every file that unlinted.txt does not list: clang-tidy on C and C++, shellcheck on shell scripts, ruff on
Python, and mypy in strict mode on Python that is not a test. One remark fails it, and so does a missing linter.

`.ci/run lint` installs the linters, prepares the compile commands and calls this.
"""

import argparse
import concurrent.futures
import hashlib
import json
import os
import pathlib
import re
import subprocess
from collections.abc import Iterator

import tree

RELEASE = "e8fb092"
UNLINTED = pathlib.Path("tools/lint/unlinted.txt")
SHELL_SHEBANG = re.compile(rb"#!.*\b(ba)?sh\b")
INCLUDE = re.compile(r'^#\s*include\s*["<]([^">.][^">]*)[">]', re.MULTILINE)
INCLUDE_ROOTS = (pathlib.Path(), pathlib.Path("interfaces"), pathlib.Path("sdk/include"))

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


def is_test(path: pathlib.Path) -> bool:
    return path.parts[0] == "tests" or path.stem.endswith("_test")


def includes(root: pathlib.Path, path: pathlib.Path) -> set[pathlib.Path]:
    """The project's headers that a file includes, directly or not."""
    found: set[pathlib.Path] = set()
    pending = [path]
    while pending:
        including = pending.pop()
        for name in INCLUDE.findall((root / including).read_text()):
            for folder in (including.parent, *INCLUDE_ROOTS):
                if (root / folder / name).is_file() and folder / name not in found:
                    found.add(folder / name)
                    pending.append(folder / name)
    return found


def commands(root: pathlib.Path, build: pathlib.Path) -> Iterator[Command]:
    exempt = unlinted(root)
    new: list[pathlib.Path] = [path for path in tree.files("", root=root) if path not in exempt]

    # Remarks on a header come with the sources that include it. It is read by itself only if no new source does.
    headers = "|".join(re.escape(str(path)) for path in new if path.suffix == ".h")
    sources = [path for path in new if path.suffix in (".c", ".cc")]
    included = set[pathlib.Path]().union(*(includes(root, source) for source in sources))
    for path in sources + [path for path in new if path.suffix == ".h" and path not in included]:
        # With its usual budget, the analyzer takes minutes on the branches that GoogleTest's macros expand to.
        budget = ["-Xclang", "-analyzer-config", "-Xclang", f"max-nodes={2_000 if is_test(path) else 20_000}"]
        yield ["clang-tidy-19", "-p", str(build), "--quiet", "--warnings-as-errors=*", f"--header-filter=/({headers})$",
               *(f"--extra-arg={word}" for word in ("-Wno-pragma-once-outside-header", *budget)), str(path)]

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


def fingerprint(command: Command, root: pathlib.Path, compile_commands: dict[str, str]) -> str:
    """Identifies a clang-tidy run by its settings and by the project's files that it reads."""
    path = pathlib.Path(command[-1])
    read = sorted(includes(root, path) | {path, pathlib.Path(".clang-tidy"), UNLINTED})
    digest = hashlib.sha256(compile_commands.get(str(root / path), "").encode())
    digest.update(" ".join(word for word in command if not word.startswith("--header-filter")).encode())
    for file in read:
        digest.update((root / file).read_bytes())
    return digest.hexdigest()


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
    arguments = parser.parse_args()
    root = arguments.root.resolve()
    build = arguments.build.resolve()
    compile_commands = {entry["file"]: entry["command"] for entry in json.loads((build / "compile_commands.json").read_text())}
    passed = build / "passed"
    passed.mkdir(exist_ok=True)

    def check(command: Command) -> str:
        """Skips a clang-tidy run that has passed with the same inputs."""
        stamp = passed / fingerprint(command, root, compile_commands) if command[0].startswith("clang-tidy") else None
        problem = "" if stamp and stamp.exists() else remarks(command, root)
        if stamp and not problem:
            stamp.touch()
        return problem

    with concurrent.futures.ThreadPoolExecutor(os.cpu_count()) as pool:
        found = pool.map(check, commands(root, build))
        problems = [*check_exemptions(root), *filter(None, found)]
    tree.finish("new code", problems)


if __name__ == "__main__":
    main()
