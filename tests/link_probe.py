# SPDX-License-Identifier: Apache-2.0
"""One session of link_kafka, whose host is the test; see sdk/conformance/test/link_probe.cc."""

import os
import subprocess

from chronik_process import BUILD

GROUPS, SHARE_GROUPS, ORIGINS = 1, 4, 8


class CallError(Exception):
    pass


class Probe(subprocess.Popen):
    def __init__(self, source, credentials=None, host="local"):
        super().__init__([BUILD / "bin/link-probe", "--plugin", BUILD / "lib/chronik/plugins/link_kafka.so", "--source", source,
                          "--host", host, *(["--credentials", credentials] if credentials else [])],
                         stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, env=os.environ | {"no_proxy": "*"})

    def call(self, *words):
        """Returns the lines of the listener."""
        print(*words, file=self.stdin, flush=True)
        lines: list[str] = []
        for line in self.stdout or ():
            if line.strip() == "end":
                return lines
            if line.startswith("end "):
                raise CallError(line[4:].strip())
            lines.append(line.strip())
        raise AssertionError(f"the probe has ended after {lines}")

    def describe(self, parts=0, kinds=""):
        return [line for line in self.call("describe", parts) if line.startswith(kinds)]

    def fetch(self, topic, offsets, max_bytes=1 << 20):
        """Returns, by partition: the kind of outcome, the end offset, and whether there are batches."""
        lines = self.call("fetch", topic, max_bytes, *(number for position in offsets.items() for number in position))
        return {partition: (kind, int(end), size != "0")
                for partition, (kind, end, size) in zip(offsets, map(str.split, lines), strict=True)}
