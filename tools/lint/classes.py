#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Refuses a class of the product with more than 30 data members, or with methods in several source files.

large_classes.txt lists the exceptions with their figures, which may only fall.
"""

import collections
import pathlib
import re
from collections.abc import Iterator

import size
import tree

MEMBERS_MAX = 30
EXCEPTIONS = pathlib.Path("tools/lint/large_classes.txt")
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


def check(figures: Figures, exceptions: str) -> Iterator[str]:
    large = {f"{name} {max(members, MEMBERS_MAX)} {max(files, 1)}" for name, (members, files) in figures.items()
             if members > MEMBERS_MAX or files > 1}
    listed = {line for line in exceptions.splitlines() if not line.startswith("#")}
    for line in sorted(large - listed):
        yield f"{EXCEPTIONS}:1: '{line}' (data members, source files) is not listed; split a class that has grown"
    for line in sorted(listed - large):
        yield f"{EXCEPTIONS}:1: '{line}' is out of date"


if __name__ == "__main__":
    paths = [path for path in tree.files(".h", ".cc") if path.parts[0] in PRODUCT and "test" not in path.stem.split("_")]
    measured = measure({path: (tree.ROOT / path).read_text() for path in paths})
    tree.finish("classes", list(check(measured, (tree.ROOT / EXCEPTIONS).read_text())))
