# SPDX-License-Identifier: Apache-2.0
"""Starts and stops `chronikd --dev`."""

from __future__ import annotations

import os
import subprocess

from .programs import path_of

STOP_SECONDS = 30


class BrokerError(RuntimeError):
    """The broker did not start, or chronikctl failed."""


class Broker:
    """An empty broker on a free port of 127.0.0.1. It serves when the constructor returns, and logs to standard error.

    The arguments are further flags of chronikd: `with Broker("--apply", "topics.toml") as broker: ...`
    """

    def __init__(self, *flags: str | os.PathLike[str]) -> None:
        command = [path_of("chronikd"), "--dev", "--listen", "127.0.0.1:0", *flags]
        self._process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, text=True)
        self._guard: subprocess.Popen[bytes] | None = None
        try:
            self.bootstrap_servers = self._read_address()
            # The guard's input closes if this process is killed, and it then ends the broker.
            self._guard = subprocess.Popen(["/bin/sh", "-c", f"read line; kill {self._process.pid}"], stdin=subprocess.PIPE,
                                           stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        except BaseException:
            self.stop()
            raise

    def _read_address(self) -> str:
        assert self._process.stdout is not None
        address: str = self._process.stdout.readline().strip()
        if not address:
            raise BrokerError(f"chronikd exited with {self._process.wait()}; its standard error says why")
        return address

    def ctl(self, *arguments: str | os.PathLike[str], stdin: str = "") -> str:
        """Runs chronikctl against this broker, and returns its output."""
        command = [path_of("chronikctl"), "--bootstrap", self.bootstrap_servers, *arguments]
        # A developer's profile is meant for another cluster.
        variables = {name: value for name, value in os.environ.items() if not name.startswith("CHRONIKCTL_")}
        result = subprocess.run(command, input=stdin, capture_output=True, encoding="utf-8", env=variables, check=False)
        if result.returncode != 0:
            raise BrokerError(f"chronikctl exited with {result.returncode}: {result.stderr.strip()}")
        return result.stdout

    def stop(self) -> None:
        """Ends the broker, which deletes its data."""
        if self._guard is not None:
            with self._guard:
                self._guard.kill()
        with self._process:
            self._process.terminate()
            try:
                self._process.wait(STOP_SECONDS)
            except subprocess.TimeoutExpired:
                self._process.kill()

    def __enter__(self) -> Broker:
        return self

    def __exit__(self, *exception: object) -> None:
        self.stop()
