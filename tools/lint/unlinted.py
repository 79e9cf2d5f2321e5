# SPDX-License-Identifier: Apache-2.0
"""Reads unlinted.txt, the list of the first release's files, which are not edited for a linter."""

import pathlib

PATH = pathlib.Path("tools/lint/unlinted.txt")


def parse(text: str) -> dict[pathlib.Path, pathlib.Path]:
    """Maps each exempt file to its path in the release."""
    rows = [line.split() for line in text.splitlines() if not line.startswith("#")]
    return {pathlib.Path(row[0]): pathlib.Path(row[-1]) for row in rows}


def read(root: pathlib.Path) -> dict[pathlib.Path, pathlib.Path]:
    return parse((root / PATH).read_text())
