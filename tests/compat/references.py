# SPDX-License-Identifier: Apache-2.0
"""Reads the generated references and the chart's values of a source tree, and finds the changes that can break a user.

A reference is a mapping from subjects, such as a key or an option, to what it promises of each. Descriptions are left out.
"""

import dataclasses
import math
import re

import yaml

from releases import CHART_VALUES

UNITS = {"": 1, "B": 1, "KiB": 2**10, "MiB": 2**20, "GiB": 2**30, "TiB": 2**40,
         "ns": 1, "us": 10**3, "ms": 10**6, "s": 10**9, "m": 60 * 10**9, "h": 3600 * 10**9, "d": 86400 * 10**9}
NUMBER = rf"(-?\d+(?:\.\d+)?)({'|'.join(UNITS)})\b"
RANGE = re.compile(rf"(?:, )?`?(?:{NUMBER}(?:\.\.| to |-){NUMBER}|at least {NUMBER})`?$")
CHOICES = re.compile(r"(one of |: |:\{)(.*?)\}?$")


@dataclasses.dataclass(frozen=True)
class Subject:
    names: tuple  # an upgrade step has to name each
    variant: str = ""  # tells apart subjects of the same names, such as the keys of two plugins

    def __str__(self):
        return " ".join(f"`{name}`" for name in self.names) + (f" ({self.variant})" if self.variant else "")


@dataclasses.dataclass(frozen=True)
class Promise:
    type: str = ""  # as the page writes it, with its range or its choices
    default: str = ""
    offers: frozenset = frozenset()  # may grow: further spellings
    needs: frozenset = frozenset()  # may shrink: rights and required options


def parse_type(text):
    """Returns the kind, the lowest and the highest value, and the choices."""
    if found := RANGE.search(text):
        low, high, least = (found[i] and float(found[i]) * UNITS[found[i + 1]] for i in (1, 3, 5))
        return text[:found.start()], *((low, high) if least is None else (least, math.inf)), None
    if found := CHOICES.search(text):
        return text[:found.start()], -math.inf, math.inf, set(re.findall(r"[^`, ]+", found[2]))
    return text, -math.inf, math.inf, None


def accepts_all_of(new, old):
    (kind, low, high, choices), (old_kind, old_low, old_high, old_choices) = parse_type(new), parse_type(old)
    has_choices = choices is None or (old_choices is not None and old_choices <= choices)
    return kind == old_kind and low <= old_low and old_high <= high and has_choices


def rows_of(page):
    """Yields each row of a page's tables by column, with the headings above it as "##" and "###"."""
    headings, columns = {}, None
    for line in page.splitlines():
        if found := re.fullmatch(r"(##|###) (.*)", line):
            headings = (headings if found[1] == "###" else {}) | {found[1]: found[2]}
        cells = [cell.strip() for cell in re.split(r"(?<!\\)\|", line)[1:-1]] if line.startswith("|") else None
        if not cells or not columns:
            columns = cells
        elif cells[0] != "---":
            yield headings | dict(zip(columns, cells, strict=True))


def quoted(cell):
    return re.findall(r"`([^`]*)`", cell)


def settings(page):
    for row in rows_of(page):
        if "key" in row:
            name = f"{row['##'].strip('[]')}.{quoted(row['key'])[0]}"
            spellings = frozenset(quoted(row.get("variable, flag", "")))
            yield Subject((name,), row.get("###", "")), Promise(row["type"], row["default"], spellings)


def commands(page):
    required = {command: set() for command in re.findall(r"(?m)^## ([a-z].*)", page)}
    for row in rows_of(page):
        if "code" in row:
            yield Subject((row["code"],), "an exit code"), Promise()
        elif "option" in row:
            command = (row["##"],) if row["##"] in required else ()
            spellings, _, value = quoted(row["option"])[0].partition(" ")
            default = re.search(r"\(default: (.*)\)$", row["meaning"])
            choices = "".join(re.findall(r":\{.*\}", value))  # the name of the value is only a description
            for spelling in spellings.split(","):
                yield Subject((*command, spelling)), Promise(choices, default[1] if default else "")
            if "(required)" in row["meaning"]:
                required[row["##"]].add(spellings.split(",")[-1])
    yield from ((Subject((command,)), Promise(needs=frozenset(options))) for command, options in required.items())


def topic_configs(page):
    for row in rows_of(page):
        has_effect = frozenset(["its effect"] if row["##"] == "Supported" else [])
        yield Subject((quoted(row["config"])[0],)), Promise(row["type"], row["default"], has_effect)


def kafka_apis(page):
    for row in rows_of(page):
        yield Subject((row["API"],)), Promise(row["versions"], needs=frozenset(row["ACLs"].split(", ")) - {"-"})


def health_conditions(page):
    for row in rows_of(page.partition("<!-- Generated")[2].partition("<!-- End")[0]):
        column = next(iter(row))
        yield Subject((quoted(row[column])[0],), f"a {column}"), Promise()


def chart_values(text):
    def leaves(values, prefix):
        for key, value in values.items():
            if isinstance(value, dict) and value:
                yield from leaves(value, f"{prefix}{key}.")
            else:
                yield Subject((prefix + key,)), Promise(default=repr(value))
    return leaves(yaml.safe_load(text), "")


READERS = {"docs/configuration.md": settings, "docs/chronikctl.md": commands, "docs/topic-configs.md": topic_configs,
           "docs/protocol.md": kafka_apis, "docs/troubleshooting.md": health_conditions, CHART_VALUES: chart_values}


def changes_of(old, new):
    if not accepts_all_of(new.type, old.type):
        yield f"took {old.type or 'any value'}, and takes {new.type}"
    if new.default != old.default:
        yield f"had the default {old.default or '(none)'}, and has {new.default or '(none)'}"
    yield from (f"has lost {offer}" for offer in sorted(old.offers - new.offers))
    yield from (f"now needs {need}" for need in sorted(new.needs - old.needs))


def breaking_changes(path, old_text, new_text):
    """Yields the subject and the description of each."""
    old, new = dict(READERS[path](old_text)), dict(READERS[path](new_text))
    assert old, f"{path} has no entry that its reader knows"
    for subject, promise in old.items():
        if subject in new:
            yield from ((subject, change) for change in changes_of(promise, new[subject]))
        elif len(subject.names) == 1 or Subject(subject.names[:1]) in new:  # a command's step covers its options
            yield subject, "is gone"
