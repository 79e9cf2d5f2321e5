#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The end of `tools/dev test`: what each failed test said, in short, and how many tests passed, failed and were skipped,
those inside each program counted. CI keeps the end of a long output, and not its middle.

usage: count_tests.py LastTest.log      of ctest; ends with 1 if a test failed
"""

import pathlib
import re
import sys

PROGRAM = re.compile(r"^\d+/\d+ Test: (?P<name>.*?)\n.*?^-{10,}\n(?P<body>.*?)<end of output>\n.*?^-{10,}\nTest (?P<verdict>Pass Reason:\nSkip|\w+)", re.DOTALL | re.MULTILINE)
GTEST = {"passed": r"\[  PASSED  \] (\d+) test", "skipped": r"\[  SKIPPED \] (\d+) test", "failed": r"\[  FAILED  \] (\d+) test"}
UNITTEST_RAN = re.compile(r"^Ran (\d+) tests? in ", re.MULTILINE)
UNITTEST_FAILURE = re.compile(r"^={10,}\n((?:FAIL|ERROR): .*?)(?=^={10,}$|^-{10,}\nRan |\Z)", re.DOTALL | re.MULTILINE)
GTEST_FAILURE = re.compile(r"^\[ RUN      \] (\S+)\n((?:(?!\[ RUN  ).*\n)*?)\[  FAILED  \] \1", re.MULTILINE)
REASON_LINES = 14  # of a failed test
UNITTEST_VERDICT = re.compile(r"^(?:OK|FAILED)(?: \(([\w ,=]+)\))?$", re.MULTILINE)


def number(pattern, text):
    return sum(int(found) for found in re.findall(pattern, text))


def count(body, verdict):
    """(passed, failed, skipped) of one program's output; a program without countable tests is one test."""
    # CTest words the verdict differently if a regular expression has decided it.
    verdict = {"Pass": "Passed", "Pass Reason:\nSkip": "Skipped"}.get(verdict, verdict)
    ran = UNITTEST_RAN.search(body)
    if "[  PASSED  ]" in body or "[  FAILED  ]" in body:
        passed, failed, skipped = (number(GTEST[kind], body) for kind in ("passed", "failed", "skipped"))
    elif ran:
        found = UNITTEST_VERDICT.findall(body)
        details = dict(part.strip().split("=") for part in (found[-1] if found else "").split(",") if "=" in part)
        failed = int(details.get("failures", 0)) + int(details.get("errors", 0))
        skipped = int(details.get("skipped", 0))
        passed = int(ran.group(1)) - failed - skipped
    else:
        passed, failed, skipped = int(verdict == "Passed"), 0, int(verdict in ("Skipped", "NotRun"))
    if verdict not in ("Passed", "Skipped") and failed == 0 and skipped == 0:
        failed = 1  # it crashed, or took too long, before it could say so itself
    return passed, failed, skipped


def reasons(body):
    """What a failed program said of each of its failed tests: where googletest begins, and where a traceback ends."""
    found = [[name, *text.splitlines()[:REASON_LINES]] for name, text in GTEST_FAILURE.findall(body)]
    for text in UNITTEST_FAILURE.findall(body):
        name, *lines = text.strip().splitlines()
        found.append([name, *lines[-REASON_LINES:]])
    return found or [["its last lines", *body.strip().splitlines()[-REASON_LINES:]]]


def main():
    log = pathlib.Path(sys.argv[1]).read_text(errors="replace")
    totals = [0, 0, 0]
    for program in PROGRAM.finditer(log):
        counted = count(program["body"], program["verdict"])
        totals = [a + b for a, b in zip(totals, counted)]
        for name, *lines in reasons(program["body"]) if counted[1] else ():
            print(f"\n{program['name']}: {name}", *(line[:300] for line in lines), sep="\n    ")
    print("\n{} passed, {} failed, {} skipped".format(*totals))
    sys.exit(1 if totals[1] or sum(totals) == 0 else 0)


if __name__ == "__main__":
    main()
