# SPDX-License-Identifier: Apache-2.0
"""Compiles each file by itself, because in a unity build it also sees what its predecessors include.

Nearly all the time would go into parsing the same headers again. Similar files therefore share a precompiled header. It holds
only headers that every one of them includes, so it cannot supply a missing one.
"""

import collections
import concurrent.futures
import functools
import json
import os
import shlex
import tempfile
from collections.abc import Iterator
from pathlib import Path
from typing import NamedTuple

from clang_tidy import COMPILER, INCLUDE, ClangTidy


class Unit(NamedTuple):
    source: Path
    flags: tuple[str, ...]
    includes: frozenset[str]  # direct and indirect, without the file that is checked


@functools.cache
def library_includes(file: Path) -> list[str]:
    return [found[1] for found in INCLUDE.finditer(file.read_text()) if found[0].endswith(">")]


def includes_of(project: ClangTidy, path: Path) -> frozenset[str]:
    files = project.reads(path)
    headers = (str(file) for file in files - {project.root / path} if file.suffix == ".h")
    return frozenset(headers).union(*map(library_includes, files))


def units(project: ClangTidy) -> Iterator[Unit]:
    """The sources of `project`, and the one-line sources that the target chronik_headers has for the headers."""
    for path in sorted(project.files):
        if path.suffix == ".cc" and path in project.flags:
            yield Unit(path, project.flags[path], includes_of(project, path))
    for entry in json.loads((project.build / "compile_commands.json").read_text()):
        source = Path(entry["directory"], entry["file"])
        if source.parent.name == "chronik_headers":
            [name] = INCLUDE.findall(source.read_text())
            header = Path(name) if (project.root / name).exists() else Path("sdk/include", name)
            words = shlex.split(entry["command"])
            yield Unit(source, tuple(words[1:words.index("-o")]), includes_of(project, header))


def groups(alike: list[Unit]) -> Iterator[list[Unit]]:
    """Greedily puts together the units that have the most includes in common."""
    left = sorted(alike, key=lambda unit: len(unit.includes))
    while left:
        group = [left.pop()]
        common = group[0].includes
        while left:
            overlaps = [len(common & unit.includes) for unit in left]
            best = max(overlaps)
            # Each member has to parse the headers that drop out, which soon costs more than the new one saves.
            if (len(group) - 1) * (len(common) - best) > best / 2:
                break
            group.append(left.pop(overlaps.index(best)))
            common &= group[-1].includes
        yield group


def check(project: ClangTidy, group: list[Unit]) -> list[str]:
    def errors(unit: Unit, *options: str) -> str:
        return str(project.objection([COMPILER, *unit.flags, *options, "-fsyntax-only", "-w", str(unit.source)]))

    with tempfile.TemporaryDirectory() as folder:
        header, precompiled = Path(folder, "common.h"), f"{folder}/common.pch"
        common = frozenset.intersection(*(unit.includes for unit in group))
        header.write_text("".join(f"#include <{name}>\n" for name in sorted(common)))
        precompile = [COMPILER, *group[0].flags, "-fpch-instantiate-templates", "-xc++-header", str(header), "-o", precompiled]
        if len(group) > 1 and not project.objection(precompile):
            group = [unit for unit in group if errors(unit, "-include-pch", precompiled)]
    # An error counts only if it also occurs without the precompiled header.
    return list(filter(None, map(errors, group)))


def problems(project: ClangTidy) -> list[str]:
    by_options: dict[frozenset[str], list[Unit]] = collections.defaultdict(list)
    for unit in units(project):
        by_options[frozenset(flag for flag in unit.flags if flag.startswith(("-D", "-f", "-O", "-m")))].append(unit)
    work = [group for alike in by_options.values() for group in groups(alike)]
    with concurrent.futures.ThreadPoolExecutor(os.cpu_count()) as pool:
        return [problem for found in pool.map(functools.partial(check, project), work) for problem in found]
