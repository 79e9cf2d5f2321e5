# SPDX-License-Identifier: Apache-2.0
"""Goal: the list of reviewed remarks excuses nothing else. Method: made-up outputs of clang_tidy.py."""

import pathlib
import sys
import unittest

LINT = pathlib.Path(__file__).resolve().parents[2] / "tools/lint"
sys.path.insert(0, str(LINT))
import reviewed_remarks  # noqa: E402


def report(file, check, count=1, status=1):
    remarks = "".join(f"{file}:{line}:2: error: x [{check},-warnings-as-errors]\n" for line in range(count))
    return remarks + f"clang-tidy-22 ended with {status}\n"


def problems(reports):
    return "\n".join(reviewed_remarks.problems("".join(reports) + f"clang-tidy: {len(reports)} problems\n"))


KNOWN = [report(*entry[:3]) for entry in reviewed_remarks.REVIEWED]


class ReviewedRemarks(unittest.TestCase):
    def test_the_reviewed_remarks_pass(self):
        self.assertEqual(problems(KNOWN), "")

    def test_any_other_output_fails(self):
        for reports, expected in (([*KNOWN, report("a.cc", "bugprone-new")], "bugprone-new"),
                                  ([*KNOWN, report(*reviewed_remarks.REVIEWED[0][:2], 9)], reviewed_remarks.REVIEWED[0][0]),
                                  (KNOWN[1:], "no longer occurs"),
                                  ([report("a.cc", "", 0, -11), *KNOWN], "to its end"),
                                  ([report("a.cc", "", 0), *KNOWN], "to its end")):
            with self.subTest(expected):
                self.assertIn(expected, problems(reports))
        self.assertTrue(reviewed_remarks.problems(""))

    def test_only_sources_of_the_first_release_are_listed(self):
        own = {file for file, *_ in reviewed_remarks.REVIEWED if not file.startswith("/usr/")}
        self.assertLessEqual(own, set((LINT / "unlinted.txt").read_text().split()))


if __name__ == "__main__":
    unittest.main()
