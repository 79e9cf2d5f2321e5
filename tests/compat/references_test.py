# SPDX-License-Identifier: Apache-2.0
"""Goal: each change of a generated reference that can break a user of the last release has its upgrade step.

Method: the release's pages are compared with today's, and the changelog must name each subject that differs. Needs no build.
"""

import pathlib
import tempfile
import unittest

from references import READERS, breaking_changes
from releases import CHART_VALUES, SOURCE, unpack_last_sources
from upgrade_steps import UpgradeSteps

CONFIGURATION, CHRONIKCTL = "docs/configuration.md", "docs/chronikctl.md"
TOPICS, PROTOCOL = "docs/topic-configs.md", "docs/protocol.md"
SETTING = """## [plugins.log_store]
### plugin = "log_wal"
| key | type | default | variable, flag | meaning | scope |
|---|---|---|---|---|---|
| `delay` | a duration, `1s..24h` | `"5m"` | `--delay` | A pause. | node |
| `sync` | one of always, interval | `"always"` |  | When. | node |
"""
COMMAND = """## acl list
## acl create
| option | meaning |
|---|---|
| `-t,--topic NAME` | The topic |
| `--type TEXT:{allow,deny}` | The type (default: allow) |
"""
TOPIC_CONFIG = """## Supported
| config | type | default | meaning |
|---|---|---|---|
| `retention.ms` | long, at least -1 | `7` | Age. |
| `cleanup.policy` | list: `compact`, `delete` | `delete` | How. |
"""
API = "| key | API | versions | ACLs |\n|---|---|---|---|\n| 1 | Fetch | 4-18 | Read Topic |\n"
SAMPLES = {CONFIGURATION: SETTING, CHRONIKCTL: COMMAND, TOPICS: TOPIC_CONFIG, PROTOCOL: API,
           CHART_VALUES: "http:\n  tls: false\n"}


def without_step(path, old_text, new_text, steps):
    return [f"{path}: {subject} {change}" for subject, change in breaking_changes(path, old_text, new_text)
            if not all(map(steps.names, subject.names))]


class WithRelease(unittest.TestCase):
    def test_each_breaking_change_has_its_upgrade_step(self):
        released = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        unpack_last_sources(released, *READERS)
        problems = [problem for path in READERS
                    for problem in without_step(path, (released / path).read_text(), (SOURCE / path).read_text(), UpgradeSteps())]
        if problems:
            self.fail('"To upgrade" in CHANGELOG.md has to name these, in backticks:\n  ' + "\n  ".join(problems))


class Detection(unittest.TestCase):
    def broken_by(self, path, old, new):
        self.assertIn(old, SAMPLES[path])
        return [subject.names for subject, _ in breaking_changes(path, SAMPLES[path], SAMPLES[path].replace(old, new))]

    def test_a_change_that_can_break_a_user_is_found(self):
        delay, sync = ("plugins.log_store.delay",), ("plugins.log_store.sync",)
        for path, old, new, names in (
                (CONFIGURATION, "`delay`", "`pause`", delay), (CONFIGURATION, '"5m"', '"1m"', delay),
                (CONFIGURATION, "1s..", "2s..", delay), (CONFIGURATION, "24h", "1439m", delay),
                (CONFIGURATION, "a duration", "a size", delay), (CONFIGURATION, "`--delay`", "", delay),
                (CONFIGURATION, ", interval", ", never", sync),
                (CHRONIKCTL, "acl create", "acl add", ("acl create",)), (CHRONIKCTL, "-t,", "", ("acl create", "-t")),
                (CHRONIKCTL, "The topic", "The topic (required)", ("acl create",)),
                (CHRONIKCTL, ",deny}", "}", ("acl create", "--type")),
                (CHRONIKCTL, ": allow)", ": deny)", ("acl create", "--type")),
                (TOPICS, "least -1", "least 0", ("retention.ms",)), (TOPICS, "at least -1", "-1 to 9", ("retention.ms",)),
                (TOPICS, "`compact`, ", "", ("cleanup.policy",)),
                (PROTOCOL, "4-18", "5-19", ("Fetch",)), (PROTOCOL, "Read Topic", "Read Topic, Read Group", ("Fetch",)),
                (CHART_VALUES, "false", "true", ("http.tls",)), (CHART_VALUES, "tls", "ssl", ("http.tls",))):
            with self.subTest(old=old, new=new):
                self.assertEqual(self.broken_by(path, old, new), [names])
        self.assertEqual(len(self.broken_by(TOPICS, "Supported", "Accepted without effect")), 2)

    def test_additions_and_descriptions_need_no_step(self):
        for path, old, new in ((CONFIGURATION, "A pause.", "A rest."), (CONFIGURATION, "1s..24h", "0s..2d"),
                               (CONFIGURATION, "interval", "interval, never"), (CONFIGURATION, "`--delay`", "`DELAY`, `--delay`"),
                               (CHRONIKCTL, "NAME", "TOPIC"), (CHRONIKCTL, "## acl list", "## acl list\n## acl show"),
                               (TOPICS, ", at least -1", ""), (PROTOCOL, "4-18", "0-19"), (PROTOCOL, "Read Topic", "-"),
                               (CHART_VALUES, "false", "false\n  port: 1")):
            with self.subTest(old=old, new=new):
                self.assertEqual(self.broken_by(path, old, new), [])

    def test_todays_references_can_be_read(self):
        for path, read in READERS.items():
            self.assertGreater(len(dict(read((SOURCE / path).read_text()))), 20, path)

    def test_only_a_step_of_the_newest_release_counts(self):
        def problems(changelog):
            return without_step(CHRONIKCTL, COMMAND, COMMAND.replace("-t,", ""), UpgradeSteps(f"# Changelog\n## 2\n{changelog}"))
        step = "Replace `chronikctl acl\ncreate -t`.\n"
        self.assertEqual(problems(f"### To upgrade\n{step}"), [])
        for changelog in (f"### To upgrade\n\n### New\n{step}", f"## 1\n### To upgrade\n{step}",
                          "### To upgrade\n`acl create --topic`", "### To upgrade\nacl create -t"):
            self.assertEqual(problems(changelog), ["docs/chronikctl.md: `acl create` `-t` is gone"], changelog)

    def test_a_link_counts_for_its_section_and_its_page(self):
        steps = UpgradeSteps("# Changelog\n## 2\n### To upgrade\nSee [this](docs/a.md#add-a-node).")
        targets = ("docs/a.md#add-a-node", "docs/a.md", "docs/a.md#add", "docs/b.md")
        self.assertEqual([steps.links(target) for target in targets], [True, True, False, False])


if __name__ == "__main__":
    unittest.main()
