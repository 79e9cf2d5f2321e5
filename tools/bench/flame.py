#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Where a broker spends its CPU during a workload, as a flame graph.

    tools/bench/flame.py OUT.svg produce|consume [flags of chronik-bench]

Starts one node, lets the workload run once to warm up, and samples the broker with perf (Debian's linux-perf, as root) while it runs
again. A box is a function, as wide as the CPU time in it and in what it called; callers are below. Blue: chronik, orange: the
kernel, grey: libraries. Hover for names. Prints the CPU seconds by GiB and the functions that cost most.
"""

import argparse
import collections
import contextlib
import html
import pathlib
import re
import signal
import subprocess
import tempfile

import brokers

WIDTH, ROW, LEAST = 1200, 16, 0.002  # pixels; a box below this share of all is left out
COLOURS = {"kernel": "#f0a860", "chronik": "#7aa6d8", "library": "#c8c8c8"}


def simple(name):
    """Without arguments and template arguments, the last two parts: class and function."""
    name = re.sub(r"\(anonymous namespace\)::", "", name)
    while (shorter := re.sub(r"<[^<>]*>|\([^()]*\)", "", name)) != name:
        name = shorter
    name = re.sub(r" const$|\+0x[0-9a-f]+$", "", name)
    return "::".join(name.split(" ")[-1].split("::")[-2:])


def kind(name, binary):
    if "kernel" in binary:
        return "kernel"
    return "chronik" if "chronik" in binary or "chronik" in name or binary.endswith(("log_wal.so", "transport_tcp.so")) else "library"


def stacks(samples):
    """Of each sample the frames from the thread's begin on: (name, kind)."""
    text = subprocess.run(["perf", "script", "-i", samples, "-F", "comm,ip,sym,dso"], capture_output=True, text=True, check=True).stdout
    for block in text.split("\n\n"):
        thread, *lines = block.strip("\n").split("\n")
        frames = [match.groups() for line in reversed(lines) if (match := re.match(r"\s*[0-9a-f]+ (.*) \((.*)\)$", line))]
        shown = [(simple(name), kind(name, binary)) for name, binary in frames
                 if name != "[unknown]" and not name.startswith(("std::", "boost::", "__libc_start"))]
        if shown:
            yield [(thread.strip(), "library"), *shown]


class Box:
    def __init__(self):
        self.samples, self.inside = 0, collections.defaultdict(Box)

    def add(self, stack):
        self.samples += 1
        if stack:
            self.inside[stack[0]].add(stack[1:])

    def depth(self, least):
        return 1 + max((box.depth(least) for box in self.inside.values() if box.samples >= least), default=0)


def draw(root, title):
    least = root.samples * LEAST
    height = ROW * root.depth(least) + 30
    parts = [f'<svg xmlns="http://www.w3.org/2000/svg" width="{WIDTH}" height="{height}" font-family="sans-serif" font-size="11">',
             '<rect width="100%" height="100%" fill="white"/>',
             f'<text x="6" y="16" font-size="13" font-weight="bold">{html.escape(title)}</text>']

    def boxes(box, left, y):
        for (name, what), inner in sorted(box.inside.items()):
            if inner.samples < least:
                continue
            width, share = WIDTH * inner.samples / root.samples, inner.samples / root.samples
            label = html.escape(name[:int(width / 6.2)]) if width > 20 else ""
            parts.append(f'<g><title>{html.escape(name)} {share:.1%}</title><rect x="{left:.1f}" y="{y}" width="{width:.1f}" '
                         f'height="{ROW - 1}" fill="{COLOURS[what]}" stroke="white" stroke-width="0.5"/>'
                         f'<text x="{left + 2:.1f}" y="{y + 11}">{label}</text></g>')
            boxes(inner, left, y - ROW)
            left += width
    boxes(root, 0, height - ROW - 4)
    return "\n".join([*parts, "</svg>", ""])


def sample(workload, flags):
    """The stacks, and the broker's CPU seconds by GiB of messages."""
    with contextlib.closing(brokers.Chronik(1, tempfile.gettempdir())) as broker, tempfile.NamedTemporaryFile() as samples:
        broker.start()
        for _ in range(2 if workload == "consume" else 1):
            brokers.bench(broker, "produce", "--topic", "t", *flags)
        brokers.settle()
        pid = str(broker.pids()[0])
        perf = subprocess.Popen(["perf", "record", "-q", "-g", "-F", "1999", "-p", pid, "-o", samples.name],
                                stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True)
        before = broker.cpu_seconds()
        run = brokers.bench(broker, workload, "--topic", "t", *flags)
        used = broker.cpu_seconds() - before
        perf.send_signal(signal.SIGINT)
        if perf.wait(60) not in (0, -signal.SIGINT):
            raise SystemExit(f"perf: {perf.stderr.read()}")
        return list(stacks(samples.name)), used / (run["messages"] * run["message_size"] / 2**30)


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("out", type=pathlib.Path)
    parser.add_argument("workload", choices=["produce", "consume"])
    options, flags = parser.parse_known_args()
    found, cost = sample(options.workload, flags)
    root = Box()
    for stack in found:
        root.add(stack)
    options.out.write_text(draw(root, f"chronikd, {options.workload} {' '.join(flags)}: {cost:.2f} CPU s/GiB"))
    print(f"{cost:.2f} CPU s/GiB, {root.samples} samples")
    for (name, _), count in collections.Counter(stack[-1] for stack in found).most_common(12):
        print(f"{count / root.samples:6.1%} {name}")


if __name__ == "__main__":
    main()
