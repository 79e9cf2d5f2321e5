# SPDX-License-Identifier: Apache-2.0
"""The public surface of a build as a set of items, one line of text each, and the comparison of two such sets.

An item is "name" or "name: detail". A name alone is satisfied by any detail; a range "low..high" or a choice "enum:a,b" by one
that contains it.
"""

import json
import re

UNITS = {"": 1, "B": 1, "KiB": 2**10, "MiB": 2**20, "GiB": 2**30, "TiB": 2**40, "KB": 10**3, "MB": 10**6, "GB": 10**9,
         "TB": 10**12, "ns": 1, "us": 10**3, "ms": 10**6, "s": 10**9, "m": 60 * 10**9, "h": 3600 * 10**9, "d": 86400 * 10**9}
RANGE = re.compile(r"(?P<name>.*): (-?\d+)([A-Za-z]*)\.\.(-?\d+)([A-Za-z]*)")
JSON_TYPES = {bool: "boolean", int: "number", float: "number", str: "string", list: "array", dict: "object"}
# Objects whose keys are data, and fields whose values are names that scripts match on.
MAPS = ("counts", "configs")
ENUMERATIONS = ("kind", "command", "codec", "timestamp_type", "from")


def parse_range(item):
    """Returns name, low and high, or None."""
    found = RANGE.fullmatch(item)
    return found and (found["name"], int(found[2]) * UNITS[found[3]], int(found[4]) * UNITS[found[5]])


def missing(released, current):
    """Returns the items of `released` that `current` lacks, sorted."""
    present = current | {item.partition(": ")[0] for item in current}
    ranges = {name: (low, high) for name, low, high in filter(None, map(parse_range, current))}

    choices = {name: set(values.split(",")) for name, _, values in (item.partition(": enum:") for item in current) if values}

    def contained(item):
        name, _, values = item.partition(": enum:")
        if values:
            return set(values.split(",")) <= choices.get(name, set())
        wanted = parse_range(item)
        return wanted and wanted[0] in ranges and ranges[wanted[0]][0] <= wanted[1] and wanted[2] <= ranges[wanted[0]][1]
    return sorted(item for item in released if item not in present and not contained(item))


def json_values(text):
    """Yields the JSON values of a text: one, or one a line."""
    while text := text.lstrip():
        value, end = json.JSONDecoder().raw_decode(text)
        yield value
        text = text[end:]


def json_items(name, value, path=""):
    """Yields an item for each field of a JSON value, with its type unless it is null."""
    if path:
        yield f"{name} {path}" + ("" if value is None else f": {JSON_TYPES[type(value)]}")
    field = path.rpartition(".")[2]
    if isinstance(value, dict):
        for key, member in value.items():
            yield from json_items(name, member, f"{path}.{'*' if field in MAPS else key}")
    elif isinstance(value, list):
        for element in value:
            yield from json_items(name, element, f"{path}[]")
    elif field in ENUMERATIONS:
        yield f"{name} {path} = {value}"


def load(path):
    return {line for line in path.read_text().splitlines() if not line.startswith("#")}


def save(path, items):
    implied = {item.partition(": ")[0] for item in items if ": " in item}
    path.write_text("# Recorded from the release by record_release.py. Do not edit: every later build has all of these.\n" +
                    "".join(f"{item}\n" for item in sorted(items - implied)))
