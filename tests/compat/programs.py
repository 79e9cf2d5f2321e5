# SPDX-License-Identifier: Apache-2.0
"""Runs the programs of either a release or the current build."""

import json
import os
import subprocess

from chronik_process import BUILD, Chronikd


class Broker(Chronikd):
    """A chronikd from `programs`, a folder with bin/ and lib/. Changing that attribute upgrades the node at its next start."""

    def __init__(self, programs=BUILD, **arguments):
        super().__init__(**arguments)
        self.programs = programs

    def command(self):
        return [str(self.programs / "bin/chronikd"), *super().command()[1:]]


def run(program, *arguments, variables=(), stdin=""):
    environment = {key: value for key, value in os.environ.items() if not key.startswith("CHRONIK_")} | dict(variables)
    return subprocess.run([program, *map(str, arguments)], input=stdin, capture_output=True, text=True, errors="replace",
                          env=environment, timeout=300, check=False)


def json_values(text):
    """Yields the JSON values of a text: one, or one a line."""
    while text := text.lstrip():
        value, end = json.JSONDecoder().raw_decode(text)
        yield value
        text = text[end:]
