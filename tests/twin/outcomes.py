# SPDX-License-Identifier: Apache-2.0
"""Outcomes by play: their comparison, and their file, which is JSON with one note on a line."""

import json
import pathlib

from catalog import Play

ABSENT = "(not reached)"
FAILURE = "failure"  # the note of a story that did not reach its end


def read(path):
    recorded = json.loads(pathlib.Path(path).read_text())
    return {Play(int(nodes), story, int(seed)): outcome
            for key, outcome in recorded.items() for nodes, story, seed in [key.split()]}


def write(path, outcomes):
    def entry(play):
        notes = ",\n".join(f"  {json.dumps(name)}: {json.dumps(value)}" for name, value in outcomes[play].items())
        return f'"{play.nodes} {play.story} {play.seed}": {{\n{notes}\n}}'
    plays = sorted(outcomes, key=lambda play: (play.nodes, play.story, play.seed))
    pathlib.Path(path).write_text("{\n" + ",\n".join(map(entry, plays)) + "\n}\n")


def differences(of_kafka, of_chronik):
    """One line for each note that differs. The notes that a failed story has not reached are left out."""
    return [f"{name}: Kafka {of_kafka.get(name, ABSENT)!r}, chronik {of_chronik.get(name, ABSENT)!r}"
            for name in of_kafka | of_chronik
            if of_kafka.get(name, ABSENT) != of_chronik.get(name, ABSENT)
            and (name in of_chronik or FAILURE not in of_chronik)]
