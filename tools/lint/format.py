#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Names the C++ files that clang-format-22 would write differently; --fix rewrites them. Says so and ends well where
clang-format-22 is not installed. interfaces/ and other C, laid out by hand, are left out. Files that have passed are
remembered in ~/.cache/chronik-format, for every clone.

usage: format.py [--fix] [FILE...]
"""

import concurrent.futures
import contextlib
import hashlib
import os
import pathlib
import shutil
import subprocess
import sys

import tree

FORMATTER = "clang-format-22"
BATCH = 20
SHOWN_MAX = 10
PASSED = pathlib.Path(os.environ.get("XDG_CACHE_HOME") or pathlib.Path.home() / ".cache") / "chronik-format"


def stamps_of(paths: list[pathlib.Path]) -> dict[pathlib.Path, pathlib.Path]:
    """Maps each path to the file that exists if it has passed with the same content, style and formatter."""
    style = subprocess.run([FORMATTER, "--version"], capture_output=True, check=True).stdout
    style += b"".join(bytes(path) + (tree.ROOT / path).read_bytes() for path in tree.files(".clang-format"))
    return {path: PASSED / hashlib.sha256(style + bytes(path) + (tree.ROOT / path).read_bytes()).hexdigest() for path in paths}


def unformatted(paths, stamps):
    """The problems of some files, one for the first place in each."""
    run = subprocess.run([FORMATTER, "--dry-run", "--ferror-limit=1", *map(str, paths)], cwd=tree.ROOT,
                         capture_output=True, text=True, check=False)
    if run.returncode == 0 and not run.stderr:
        with contextlib.suppress(OSError):  # the check also works without a writable home
            PASSED.mkdir(parents=True, exist_ok=True)
            for path in paths:
                stamps[path].touch()
    marked = [line for line in run.stderr.splitlines() if "-Wclang-format-violations" in line]
    first = {}
    for line in marked:
        first.setdefault(line.split(":", 1)[0], line.split(": ", 1)[0] + ": not as clang-format-22 writes it")
    return list(first.values())


def main():
    fix = "--fix" in sys.argv[1:]
    named = [pathlib.Path(os.path.relpath(name, tree.ROOT)) for name in sys.argv[1:] if name != "--fix"]
    if shutil.which(FORMATTER) is None:
        print(f"format: skipped, {FORMATTER} is not installed")
        return
    paths = named or [path for path in tree.files(".h", ".cc") if path.parts[0] != "interfaces"]
    stamps = stamps_of(paths)
    paths = [path for path in paths if not os.path.exists(stamps[path])]
    batches = [paths[i:i + BATCH] for i in range(0, len(paths), BATCH)]
    if fix:
        for batch in batches:
            subprocess.run([FORMATTER, "-i", *map(str, batch)], cwd=tree.ROOT, check=True)
        stamps = stamps_of(paths)
    with concurrent.futures.ThreadPoolExecutor(os.cpu_count()) as pool:
        problems = [problem for found in pool.map(lambda batch: unformatted(batch, stamps), batches) for problem in found]
    if len(problems) > SHOWN_MAX:
        problems[SHOWN_MAX:] = [f"... and {len(problems) - SHOWN_MAX} files more"]
    if problems:
        problems.append("tools/lint/format.py --fix mends these")
    tree.finish("format", problems)


if __name__ == "__main__":
    main()
