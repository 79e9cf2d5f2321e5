#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Refuses a page of the manual that names a config key, a metric or a chronikctl command that does not exist.

Keys and commands come from the generated reference pages, and metrics from the product's source and recording rules.
"""

import pathlib
import re
from collections.abc import Iterator

import tree


def config_keys(reference: str) -> set[str]:
    """With their sections."""
    keys: set[str] = set()
    for section, text in re.findall(r"^#+ \[([\w.]+)\](.*?)(?=^#+ \[|\Z)", reference, re.MULTILINE | re.DOTALL):
        keys |= {section, *(f"{section}.{key}" for key in re.findall(r"^\| `(\w+)`", text, re.MULTILINE))}
    return keys


def is_joined(name: str, literals: set[str], parts: int = 3) -> bool:
    """Plugins that share code join a prefix, their own name and a suffix."""
    return name in literals or (parts > 1 and any(name[:i] in literals and is_joined(name[i:], literals, parts - 1)
                                                  for i in range(4, len(name) - 3)))


def unknown_names(line: str, keys: set[str], commands: set[str], literals: set[str]) -> Iterator[str]:
    sections = {key.split(".")[0] for key in keys}
    # Kafka's keys have no underscore.
    for key in re.findall(r"`([a-z]+(?:\.[a-z]+)*\.[a-z]+_[\w.]+)[` ]", line):
        if key.split(".")[0] in sections and key not in keys:
            yield key
    for metric in re.findall(r"`(chronik_\w+)[`{]", line):
        if not is_joined(metric, literals):
            yield metric
    for words in re.findall(r"(?:`chronikctl|^ctl \d+)((?: [a-z][a-z-]*)+)", line):
        given = words.split()
        if not any(command.split()[:len(given)] == given[:len(command.split())] for command in commands):
            yield "chronikctl" + words


def check(root: pathlib.Path) -> Iterator[str]:
    keys = config_keys((root / "docs/configuration.md").read_text())
    commands = {"generate-docs", *re.findall(r"^## ([a-z].*)", (root / "docs/chronikctl.md").read_text(), re.MULTILINE)}
    literals = {word for path in tree.files(".cc", ".h", root=root)
                if path.parts[0] in ("kernel", "features", "plugins", "interfaces") and "test" not in path.stem
                for word in re.findall(r'"(\w+)"', (root / path).read_text())}
    for rules in root.glob("packaging/**/*.yml"):
        literals |= set(re.findall(r"record: (\w+)", rules.read_text()))
    for plugin in root.glob("packaging/**/pytest_plugin.py"):  # a fixture's name looks like a metric's
        literals |= set(re.findall(r"(?m)^def (\w+)", plugin.read_text()))
    for page in [root / "README.md", *sorted(root.glob("docs/*.md"))]:
        for number, line in enumerate(page.read_text().splitlines(), 1):
            for name in unknown_names(line, keys, commands, literals):
                yield f"{page.relative_to(root)}:{number}: there is no {name}"


if __name__ == "__main__":
    tree.finish("names", list(check(tree.ROOT)))
