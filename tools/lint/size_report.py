#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Lists the longest files and the largest classes of the product. They are candidates for a split, and fail no check."""

import collections
import pathlib
import re
from collections.abc import Iterator

import size
import tree

ROWS = 10
PRODUCT = ("kernel", "features", "plugins", "tools")
CLASS = re.compile(r"^(?:class|struct) ([\w:]+)[^;{]*\{\n(.*?)^\};", re.DOTALL | re.MULTILINE)
METHOD = re.compile(r"^(?:\S[^(\n=]*?[ *&])?([A-Z][\w:]*)::~?\w+\(", re.MULTILINE)
NO_MEMBER = re.compile(r"\b(using|friend|static|struct|class|enum|operator)\b|\(")

Figures = dict[str, tuple[int, int]]  # data members and source files, by folder and class


def count_members(body: str) -> int:
    for brackets, rest in ((r"\{[^{}]*\}", ";"), (r"<[^<>;]*>", "")):
        while re.search(brackets, body):
            body = re.sub(brackets, rest, body)
    declarations = (statement.split("=")[0] for statement in body.split(";"))
    return sum(len(text.split()) > 1 and not NO_MEMBER.search(text) and ")" not in text and "," not in text
               for text in declarations)


def measure(sources: dict[pathlib.Path, str]) -> Figures:
    members: dict[str, int] = {}
    files: collections.Counter[str] = collections.Counter()
    for path, text in sources.items():
        code = size.blank(text)
        members |= {f"{path.parent}/{name.split(':')[-1]}": count_members(body) for name, body in CLASS.findall(code)}
        if path.suffix == ".cc":
            files.update({f"{path.parent}/{name.split(':')[-1]}" for name in METHOD.findall(code)})
    return {name: (count, files[name]) for name, count in members.items()}


def ranking(title: str, counts: dict[str, int]) -> Iterator[str]:
    yield f"{title}:"
    yield from (f"{count:6}  {name}" for name, count in collections.Counter(counts).most_common(ROWS))


def report(sources: dict[pathlib.Path, str]) -> Iterator[str]:
    classes = measure(sources).items()
    yield from ranking("lines of a file", {str(path): len(text.splitlines()) for path, text in sources.items()})
    yield from ranking("data members of a class", {name: members for name, (members, _) in classes})
    yield from ranking("source files of a class", {name: files for name, (_, files) in classes if files > 1})


if __name__ == "__main__":
    paths = [path for path in tree.files(".h", ".cc") if path.parts[0] in PRODUCT and "test" not in path.stem.split("_")]
    print(*report({path: (tree.ROOT / path).read_text() for path in paths}), sep="\n")
