# SPDX-License-Identifier: Apache-2.0
"""Goal: no difference from Apache Kafka is listed without its effect on an application.

Method: the last cell of each row must name stories that exist, or say what the user must do about a consequence of Raft.
"""

import pathlib
import re
import unittest

import catalog

ROOT = pathlib.Path(__file__).parents[2]
PAGES = ("docs/compatibility.md", "tests/differential/README.md", "tests/kafka_suite/README.md")


def rows(text):
    """Yields the area and the last cell of each row in the tables of differences."""
    for table in re.findall(r"^\| area \|.*\n\|---.*\n((?:\|.*\n)+)", text, re.MULTILINE):
        for row in table.splitlines():
            cells = row.strip("| ").split(" | ")
            yield cells[0], cells[-1]


def is_explained(effect):
    if re.fullmatch(r"(None|Better): `\w+`(, `\w+`)*", effect):
        return set(re.findall(r"`(\w+)`", effect)) <= catalog.load().keys()
    return re.fullmatch(r"Raft: \w.+\.", effect) is not None


class Rows(unittest.TestCase):
    def test_every_difference_has_a_story_or_an_instruction(self):
        for page in PAGES:
            found = dict(rows((ROOT / page).read_text()))
            self.assertTrue(found, f"{page} has no table of differences")
            self.assertEqual({area: effect for area, effect in found.items() if not is_explained(effect)}, {}, page)

    def test_every_story_with_two_outcomes_is_listed(self):
        effects = " ".join(effect for _, effect in rows((ROOT / PAGES[0]).read_text()) if effect.startswith("Better"))
        better = {name for name, each in catalog.load().items() if each.tell.__module__ == "better_stories"}
        self.assertEqual(set(re.findall(r"`(\w+)`", effects)), better)

    def test_a_missing_effect_an_unknown_story_and_a_workaround_are_noticed(self):
        table = "| area | effect |\n|---|---|\n| a | None: `replay` |\n| b | None: `unwritten` |\n| c | Accepts it. |\n"
        table += "| d | Workaround: avoid it. |\n| e | Raft: keep three replicas. |\n"
        self.assertEqual([area for area, effect in rows(table) if not is_explained(effect)], ["b", "c", "d"])


if __name__ == "__main__":
    unittest.main(verbosity=2)
