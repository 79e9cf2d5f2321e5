# SPDX-License-Identifier: Apache-2.0
"""Reads the commands of the manual, and adapts them to the machines of machines.sh."""

import dataclasses
import pathlib
import re
import textwrap

DOCS = pathlib.Path(__file__).resolve().parents[2] / "docs"
HEADING_OR_BLOCK = re.compile(r"^#+ (?P<heading>[^\n]*)|^ *```(?P<kind>\w*)(?: exit=(?P<exit>\d+))?\n(?P<text>.*?)^ *```$"
                              r"(?:\n *```text\n(?P<shown>.*?)^ *```$)?", re.DOTALL | re.MULTILINE)
STAND_INS = {"/etc/chronik": "$MACHINE/etc", "/var/lib/chronik": "$MACHINE/data", "/var/backups": "$MACHINE/backups",
             "/run/systemd/system": "$MACHINE/units", "/mnt/archive": "$BASE/archive", "10.0.0.": "127.0.0.", " -g chronik": ""}
SYSTEM_PATH = re.compile(r"(?<![\w}])/(etc|var|run|mnt|srv|opt)/\S*")


@dataclasses.dataclass(frozen=True)
class Block:
    page: str
    heading: str
    line: int
    text: str
    exit_code: int
    shown: str  # the output in a `text` block that follows without a blank line
    node: int = dataclasses.field(default=1, compare=False)

    def script(self):
        label = f"echo '--- docs/{self.page}.md:{self.line}'\n"
        if self.exit_code == 0:
            return label + self.text
        return f"{label}status=0\n{{\n{self.text}}} || status=$?\n[ $status = {self.exit_code} ]"

    def script_on_machine(self):
        text = self.script()
        for original, stand_in in STAND_INS.items():
            text = text.replace(original, stand_in)
        path = SYSTEM_PATH.search(text)
        assert not path, f"docs/{self.page}.md:{self.line} uses {path[0]}, which has no stand-in"
        return f"log_in {self.node}\n{text}"

    def is_shown_in(self, output):
        """Compares the first line up to any "...", without its numbers and ids. The other lines depend on who leads."""
        def masked(text):
            return " ".join(re.sub(r"[\w-]{22}|\d+", "N", text).split())

        return masked(self.shown.replace("...", "").strip().split("\n")[0]) in masked(output)


def read_blocks(page):
    text = (DOCS / f"{page}.md").read_text()
    heading = ""
    for match in HEADING_OR_BLOCK.finditer(text):
        if match["heading"]:
            heading = match["heading"]
        elif match["kind"] == "sh":
            line = text.count("\n", 0, match.start()) + 1
            yield Block(page, heading, line, textwrap.dedent(match["text"]), int(match["exit"] or 0), match["shown"] or "")


def section(page, heading):
    blocks = [block for block in read_blocks(page) if block.heading == heading]
    assert blocks, f"docs/{page}.md has no commands under '{heading}'"
    return blocks


def on(nodes, *blocks):
    """Returns steps that run the blocks on one node after the other. A block runs on node 1 otherwise."""
    return [dataclasses.replace(block, node=node) for node in nodes for block in blocks]
