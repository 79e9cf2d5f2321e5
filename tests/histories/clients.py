# SPDX-License-Identifier: Apache-2.0
"""The Go program that runs the clients and judges their history."""

import json
import pathlib
import subprocess

PROGRAM = pathlib.Path(__file__).parents[2] / "build/peers/histories"


class Clients:
    """Records into the target's history.jsonl."""

    def __init__(self, target, plan):
        directory, addresses = target.root, target.client_addresses()
        self.history, self.log = directory / "history.jsonl", directory / "clients.log"
        flags = [f"-seed={plan.seed}", f"-slowdown={plan.slowdown}", f"-tiered={not plan.release}",
                 f"-recovery={plan.recovery_seconds}s", *([f"-ca={target.authority.cert}"] if target.authority else [])]
        with open(self.log, "wb") as log:
            self.process = subprocess.Popen([PROGRAM, "record", *flags, self.history, *addresses], stdin=subprocess.PIPE,
                                            stdout=subprocess.PIPE, stderr=log, text=True, bufsize=1)

    def tell(self, line):
        """Returns once the program has obeyed; go/main.go lists the lines."""
        self.process.stdin.write(line + "\n")
        if self.process.stdout.readline() != "done\n":
            raise RuntimeError(f"the clients ended at '{line}':\n{self.log.read_text()[-2000:]}")

    def judge(self):
        """Ends the clients, and returns the report of the checkers."""
        self.process.communicate()
        checked = subprocess.run([PROGRAM, "check", self.history], capture_output=True, text=True, check=False)
        if checked.returncode not in (0, 1):
            raise RuntimeError(f"the checkers failed: {checked.stderr}")
        return json.loads(checked.stdout)

    def close(self):
        with self.process:
            self.process.kill()
