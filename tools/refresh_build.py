#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Removes from a build folder what a system upgrade, another toolchain or a move of the clone has outdated.

A package's files keep the modification time of the package's own build, so Ninja does not notice that they were replaced. Their
status change time shows it.

usage: refresh_build.py BUILD
"""

import functools
import hashlib
import math
import pathlib
import re
import shutil
import subprocess
import sys
from collections.abc import Iterator


@functools.cache
def installed_at(path: str) -> float:
    """Infinite for a file that is gone."""
    try:
        return pathlib.Path(path).stat().st_ctime
    except OSError:
        return math.inf


def configuration_faults(build: pathlib.Path) -> Iterator[str]:
    cache = (build / "CMakeCache.txt").read_text()
    for former in re.findall(r"(?m)^CMAKE_CACHEFILE_DIR:INTERNAL=(.*)", cache):
        if pathlib.Path(former).resolve() != build:
            yield f"it was configured as {former}"
    for path in re.findall(r"(?m)^[^/#].*?:FILEPATH=(/.*)", cache):
        if installed_at(path) == math.inf:
            yield f"{path} is gone"
    for home in re.findall(r"(?m)^CMAKE_HOME_DIRECTORY:INTERNAL=(.*)", cache):
        choice = pathlib.Path(home, "cmake/Compiler.cmake")
        if choice.exists() and hashlib.sha256(choice.read_bytes()).hexdigest() not in cache:
            yield "the project's toolchain has changed"
    for detected in build.glob("CMakeFiles/*/CMake*Compiler.cmake"):
        for compiler in re.findall(r'(?m)^set\(CMAKE_C(?:XX)?_COMPILER "(.*)"', detected.read_text()):
            if installed_at(compiler) > detected.stat().st_mtime:
                yield f"{compiler} was replaced"


def outdated_objects(build: pathlib.Path) -> Iterator[pathlib.Path]:
    """The objects and precompiled headers that include a replaced file from outside the clone."""
    cache = (build / "CMakeCache.txt").read_text()
    own = tuple(f"{folder}/" for folder in re.findall(r"(?m)^CMAKE_(?:HOME_DIRECTORY|CACHEFILE_DIR):INTERNAL=(.*)", cache))
    listing = subprocess.run(["ninja", "-t", "deps"], cwd=build, capture_output=True, text=True, check=False).stdout
    for block in filter(None, listing.split("\n\n")):
        heading, *inputs = map(str.strip, block.splitlines())
        target = build / heading.rpartition(": #deps")[0]
        newest = max((installed_at(path) for path in inputs if path.startswith("/") and not path.startswith(own)), default=0)
        if target.is_file() and newest > target.stat().st_mtime:
            yield target


def refresh(build: pathlib.Path) -> None:
    if not (build / "CMakeCache.txt").exists():
        return
    if fault := next(configuration_faults(build), None):
        print(f"{build} is configured and built again with the default options, because {fault}.")
        shutil.rmtree(build / "CMakeFiles", ignore_errors=True)
        for name in (".ninja_log", ".ninja_deps", "CMakeCache.txt"):
            (build / name).unlink(missing_ok=True)
    elif objects := list(outdated_objects(build)):
        print(f"{len(objects)} objects are compiled again, because headers of the system were replaced.")
        for path in objects:
            path.unlink()


if __name__ == "__main__":
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    refresh(pathlib.Path(sys.argv[1]).resolve())
