# SPDX-License-Identifier: Apache-2.0
"""Goal: docs/getting-started.md and its examples work as they are written, and print what the page shows.

Method: the page's `sh` blocks run as one script on free ports, without the commands that build or download. The section on
Java runs only with the clients of `.ci/run interop`.
"""

import importlib.metadata
import pathlib
import re
import shutil
import signal
import tempfile
import unittest

from chronik_process import BUILD, free_ports
from cluster_nodes import default_directory
from manual.manual_test import run
from manual.pages import read_blocks

SOURCE = pathlib.Path(__file__).resolve().parents[2]
PEERS = SOURCE / "build/peers"
PAGE = (SOURCE / "docs/getting-started.md").read_text()
PORTS = ("9092", "9093", "9094", "19092", "19093", "19094", "9644")
BUILDS_OR_DOWNLOADS = re.compile(r"(?m)^(tools/dev|python3 -m venv|mvn) .*")
DEPENDS_ON_TIMING = re.compile(r"(voter|leader)$|^group billing:")
# On a busy machine, a needless change of leader could fail a consumer's last commit, and so change the output.
PRELUDE = """set -eo pipefail
export CHRONIK_RAFT_ELECTION_TIMEOUT_MS=5000 CHRONIK_BALANCER_MODE=off CHRONIK_GROUPS_OFFSETS_TOPIC_PARTITIONS=3
chronikctl() { command chronikctl --timeout 200 "$@"; }
"""


def shown_lines(kind, text):
    return [line.strip() for block in re.findall(rf"(?s)```{kind}\n(.*?)```", text) for line in block.splitlines()]


class TutorialTest(unittest.TestCase):
    def follow(self, without=(), prelude=""):
        home = pathlib.Path(self.enterContext(
            tempfile.TemporaryDirectory(prefix="chronik-tutorial-", dir=default_directory(), ignore_cleanup_errors=True)))
        ports = dict(zip(PORTS, free_ports(len(PORTS)), strict=True))

        def on_free_ports(text):
            return re.sub(rf"(?<=:)({'|'.join(PORTS)})\b", lambda port: str(ports[port[0]]), text)

        for folder in ("build", "configs"):
            (home / folder).mkdir()
        (home / "build/release").symlink_to(BUILD.resolve())
        (home / "examples").symlink_to(SOURCE / "examples")
        (home / "configs/three-nodes.toml").write_text(on_free_ports((SOURCE / "configs/three-nodes.toml").read_text()))
        commands = "\n".join(block.script() for block in read_blocks("getting-started") if block.heading not in without)
        code = run(PRELUDE + prelude + on_free_ports(BUILDS_OR_DOWNLOADS.sub("", commands)), home)
        output = (home / "output").read_text(errors="replace")
        self.assertEqual(code, 0, output + "".join(log.read_text()[-3000:] for log in home.glob("shop/*.log")))
        followed = "".join(section for section in PAGE.split("\n## ") if not section.startswith(without))
        printed = [line.split() for line in output.splitlines()]
        self.assertEqual([line for line in shown_lines("text", followed)
                          if line.split() not in printed and not DEPENDS_ON_TIMING.search(line)], [], output)


class PythonClient(TutorialTest):
    def test_all_but_java(self):
        self.follow(without=("The same in Java",))

    def test_the_page_installs_the_client_that_is_tested(self):
        self.assertIn(f"pip install confluent-kafka=={importlib.metadata.version('confluent-kafka')}\n", PAGE)

    def test_the_excerpts_are_from_the_examples(self):
        lines = {line.strip() for path in SOURCE.glob("examples/python/*.py") for line in path.read_text().splitlines()}
        self.assertEqual(set(shown_lines("python", PAGE)) - lines, set())


class JavaClient(TutorialTest):
    @unittest.skipUnless(any(PEERS.glob("java/lib/kafka-clients-*")), "the Java client is not installed; see tests/peers")
    def test_the_whole_page(self):
        java = shutil.which("java")  # the page's own PATH has only Debian's, which is too old for the examples
        self.follow(prelude=f'java() {{ ln -sfn "{PEERS}/java/lib" java/lib; "{java}" "$@"; }}\n')


if __name__ == "__main__":
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # so that run() ends the brokers
    unittest.main(verbosity=2)
