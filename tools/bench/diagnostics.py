#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Measures the CPU that diagnostics cost: chronikd beside the same program without features, in alternating short rounds.
They cost by the request, so each request has one small record. Exits with 1 above 2 %."""

import argparse
import contextlib
import pathlib
import statistics
import struct
import sys
from typing import Any

sys.path.insert(0, str(pathlib.Path(__file__).parents[2] / "tests"))

from chronik_process import BUILD, Chronikd
from differential.wire import Connection, encode_request
from single_requests import batch_of, create, new_topic, produce_request

RATIO_MAX = 1.02
STARTS, ROUNDS, BURSTS = 8, 30, 50
IN_FLIGHT = 5  # as in an idempotent producer


def cpu_ns(node: Any) -> int:
    return sum(int(path.read_text().split()[0]) for path in pathlib.Path(f"/proc/{node.process.pid}/task").glob("*/schedstat"))


def start(stack: contextlib.ExitStack, program: str) -> tuple[Any, Any]:
    node: Any = Chronikd(["--check-plugins", "off", "--plugin-dir", str(BUILD / "lib/chronik/plugins")], "[broker]\nshards = 1")
    node.command = lambda usual=node.command: [str(BUILD / program), *usual()[1:]]
    client = stack.enter_context(contextlib.closing(Connection(stack.enter_context(node).address, 60)))
    create(client, new_topic("t"))
    return node, client


def microseconds_per_request(node: Any, client: Any) -> float:
    frames = IN_FLIGHT * encode_request("Produce", 9, produce_request("t", batch_of([[]], value=bytes(100))))
    before = cpu_ns(node)
    for _ in range(BURSTS):
        client.socket.sendall(frames)
        for _ in range(IN_FLIGHT):
            client.stream.read(struct.unpack(">i", client.stream.read(4))[0])
    return (cpu_ns(node) - before) / 1000 / BURSTS / IN_FLIGHT


def main() -> int:
    argparse.ArgumentParser(description=__doc__).parse_args()
    ratios = []
    for number in range(STARTS):
        order = 1 if number % 2 else -1
        with contextlib.ExitStack() as stack:
            brokers = [start(stack, program) for program in ("bin/chronikd", "test/chronikd_bare")[::order]]
            pairs = [[microseconds_per_request(*broker) for broker in brokers][::order] for _ in range(ROUNDS)]
        ratios.append(statistics.median(full / bare for full, bare in pairs))
        print(f"{statistics.median(bare for _, bare in pairs):.1f} us a request without; {ratios[-1]:.3f} times that with")
    print(f"median {statistics.median(ratios):.3f}")
    return int(statistics.median(ratios) > RATIO_MAX)


if __name__ == "__main__":
    sys.exit(main())
