# SPDX-License-Identifier: Apache-2.0
"""Goal: a user who follows the last release's manual succeeds with today's programs, or finds an upgrade step.

Method: the release's pages, examples and configs run through its own tests/manual, on this build and with today's packaged unit
and config. If a section fails, the changelog must link to it. A procedure ends at its first failure.
"""

import importlib
import pathlib
import re
import signal
import sys
import tempfile
import unittest

from chronik_process import CHRONIKD
from cluster_nodes import default_directory
from programs import run
from releases import SOURCE, unpack_last_sources
from upgrade_steps import UpgradeSteps

# The release's tests of the pages that are no procedures. A failure names no section, so a link to the page suffices.
PAGE_TESTS = {
    "tutorial_test.DebianClient": "getting-started",  # in this tree, the class is PythonClient
    "developer_pages_test.Docker": "docker",
    "developer_pages_test.Programs.test_producing": "producing",
    "developer_pages_test.Programs.test_producing_from_the_command_line": "producing",
    "developer_pages_test.Programs.test_consuming": "consuming",
    "developer_pages_test.Programs.test_the_tutorials_consumer_reads_a_record_without_a_key_and_is_rewound": "consuming",
    "developer_pages_test.Programs.test_transactions": "transactions",
}


def section_of(block):
    anchor = re.sub(r"[^\w -]", "", block.heading.lower()).replace(" ", "-")
    return f"docs/{block.page}.md#{anchor}"


class WithRelease(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        released = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="chronik-released-")))
        cls.configs = released / "configs"
        unpack_last_sources(released, "docs", "examples", "configs", "tests/manual")
        for path in (*SOURCE.iterdir(), *(SOURCE / "tests").iterdir()):  # all else is today's: packaging and the tests' helpers
            if not (place := released / path.relative_to(SOURCE)).exists():
                place.symlink_to(path)
        sys.path.insert(0, str(released / "tests"))
        cls.manual = importlib.import_module("manual.manual_test")
        assert released.resolve() in cls.manual.HERE.parents, f"{cls.manual} is not the release's"

    def require_step(self, target, failure):
        if not UpgradeSteps().links(target):
            self.fail(f'{failure}\n\nThe last release\'s {target} fails, and "To upgrade" in CHANGELOG.md has no link to it.')
        print(f"{target} fails, and has its upgrade step")

    def follow(self, procedure, layout):
        """Yields the blocks that fail or print something else, each with the evidence."""
        blocks = [step for step in procedure.steps if isinstance(step, self.manual.Block)]
        with tempfile.TemporaryDirectory(prefix="chronik-manual-", dir=default_directory(), ignore_cleanup_errors=True) as folder:
            home = pathlib.Path(folder)
            code = self.manual.run(self.manual.script_of(procedure.steps, layout), home)
            output = (home / "output").read_text(errors="replace")
            logs = "".join(f"=== {log}\n{log.read_text(errors='replace')[-2000:]}" for log in home.glob("chronik-nodes/*/log"))
        by_label = {f"docs/{block.page}.md:{block.line}": block for block in blocks}
        begun = [by_label[label] for label in re.findall(r"--- (docs/\S+\.md:\d+)", output)]
        self.assertTrue(begun, output)
        if code != 0:
            outcome = "timed out" if code is None else f"exited with {code}"
            yield begun[-1], f"{logs}=== output\n{output[-4000:]}\nthe script {outcome}"
        else:
            yield from ((block, f"the output lacks:\n{block.shown}") for block in set(begun) if not block.is_shown_in(output))

    def test_the_procedures(self):
        for procedure in self.manual.PROCEDURES:
            for layout in procedure.by_default[:1]:
                with self.subTest(procedure=procedure.name, layout=layout):
                    for block, failure in self.follow(procedure, layout):
                        self.require_step(section_of(block), failure)

    def test_the_other_pages(self):
        for name, page in PAGE_TESTS.items():
            with self.subTest(name):
                result = unittest.defaultTestLoader.loadTestsFromName(f"manual.{name}").run(unittest.TestResult())
                self.assertEqual(result.skipped, [])
                for _, failure in result.failures + result.errors:
                    self.require_step(f"docs/{page}.md", failure)

    def test_the_example_configs(self):
        configs = [path for path in self.configs.iterdir() if path.suffix in (".toml", ".json")]
        self.assertTrue(configs)
        for config in configs:
            with self.subTest(config.name):
                result = run(CHRONIKD, "--check-config", "--config", config)
                self.assertTrue(result.returncode == 0 or UpgradeSteps().names(config.name),
                                f'{result.stderr}\n"To upgrade" in CHANGELOG.md has to name `{config.name}`, in backticks.')


if __name__ == "__main__":
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # so that the procedure ends its brokers
    unittest.main()
