#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Reads the output of clang_tidy.py from standard input, and fails unless its remarks are exactly the reviewed ones.

Sources of the first release are not edited for a linter, so this list takes the place of NOLINT comments in them.
"""

import collections
import re
import sys

import tree

# File, check, number of places, and why they show no fault.
REVIEWED = [
    ("/usr/include/jsoncpp/json/forwards.h", "bugprone-forward-declaration-namespace", 2,
     "jsoncpp's Reader and Writer are not the protocol's"),
    ("kernel/host/plugin_loader.cc", "readability-identifier-naming", 2, "static members are named like other members"),
    ("kernel/log/log_store.cc", "clang-analyzer-cplusplus.NewDelete", 1,
     "the head of the list has no predecessor, so Take replaces it"),
    ("kernel/records/producer_state.cc", "bugprone-implicit-widening-of-multiplication-result", 1, "the product is 32"),
    ("kernel/replica/reads.cc", "bugprone-use-after-move", 1, "only integers are read, and a move keeps them"),
    ("tools/bench/latency.cc", "bugprone-integer-division", 1, "it rounds down to the start of a burst"),
    ("tools/ctl/commands.h", "readability-identifier-naming", 1, "the namespace is CLI11's"),
    ("tools/ctl/kafka.h", "readability-identifier-naming", 1, "a template parameter is named like a constant"),
]
REMARK = re.compile(r"^(\S+):(\d+:\d+): error: .* \[([\w.-]+)[^\[]*\]$", re.MULTILINE)
END_OF_SOURCE = re.compile(r"^clang-tidy\S* ended with 1$", re.MULTILINE)


def problems(output: str) -> list[str]:
    *reports, summary = END_OF_SOURCE.split(output)
    if not re.fullmatch(rf"clang-tidy: (ok|{len(reports)} problems?)", summary.strip()) or not all(map(REMARK.search, reports)):
        return [output, "clang-tidy did not read every source to its end"]
    found = collections.Counter((file.removeprefix(f"{tree.ROOT}/"), check) for file, _, check in set(REMARK.findall(output)))
    reviewed = collections.Counter({(file, check): count for file, check, count, _ in REVIEWED})
    return [*(report for report in reports if any(file in report for file, _ in found - reviewed)),
            *(f"{file}: {check} no longer occurs; take it off the list" for file, check in reviewed - found)]


if __name__ == "__main__":
    tree.finish("remarks of clang-tidy", problems(sys.stdin.read()))
