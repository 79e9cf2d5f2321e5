# SPDX-License-Identifier: Apache-2.0
"""Goal: the current programs behave as the last release did, apart from the differences in corrections.toml.

Method: the release's own process tests run, unchanged, against the current build. CHRONIK_TEST_RELEASE selects another commit,
and CHRONIK_TEST_ONLY is a regular expression for the names of its CTest tests.
"""

import concurrent.futures
import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tomllib
import unittest

from chronik_process import BUILD
from releases import RELEASES, SOURCE

CORRECTIONS = tomllib.loads(pathlib.Path(__file__).with_name("corrections.toml").read_text())
# The other labels compare the release's sources, headers and recordings with its build.
PROCESS_LABELS = {"clients", "cluster", "conformance"}
FAILURE = re.compile(r"^={10,}\n(?:FAIL|ERROR): (\w+)(.*?)(?=^={10,}$|^-{10,}\nRan )", re.DOTALL | re.MULTILINE)


def configure(commit, folder):
    """Unpacks and configures a release, without building it. Returns its build directory."""
    archive = subprocess.run(["git", "-c", "tar.umask=022", "archive", commit], cwd=SOURCE, capture_output=True, check=False)
    if archive.returncode:
        raise unittest.SkipTest(f"commit {commit} is not in this clone")
    shutil.rmtree(folder, ignore_errors=True)
    folder.mkdir(parents=True)
    subprocess.run(["tar", "-x", "-C", folder], input=archive.stdout, check=True)
    subprocess.run(["cmake", "--preset", "release", "-DCMAKE_POLICY_VERSION_MINIMUM=3.10"], cwd=folder,
                   stdout=subprocess.DEVNULL, check=True)
    return folder / "build/release"


def process_tests(build):
    """The commands of a build's process tests by name, redirected to the current build."""
    commands = {}
    for test in json.loads(subprocess.check_output(["ctest", "--show-only=json-v1"], cwd=build))["tests"]:
        properties = {one["name"]: one["value"] for one in test["properties"]}
        if "python" in test.get("command", [""])[0] and PROCESS_LABELS.intersection(properties.get("LABELS", ())):
            command = ["timeout", str(2 * properties["TIMEOUT"]), "env", *properties["ENVIRONMENT"], *test["command"]]
            commands[test["name"]] = [word.replace(str(build), str(BUILD)) for word in command]
    commands.pop("version_test", None)  # it expects the release's own number
    return commands


def failures_in(name, exit_code, output):
    """The name and the traceback of each failed case. A program that names none fails as a whole."""
    cases = [(f"{name}.{case}", text) for case, text in FAILURE.findall(output)]
    return cases or ([(name, output)] if exit_code else [])


def unexplained(failures, corrections):
    """Yields each failure that no correction explains, and each correction that explains none."""
    def explains(correction, test, text):
        return correction["test"] == test and correction["fails_with"] in text
    for test, text in failures:
        if not any(explains(correction, test, text) for correction in corrections):
            yield f"{test} fails, and corrections.toml does not say why:\n{text[-1500:]}"
    for correction in corrections:
        if not any(explains(correction, *failure) for failure in failures):
            yield f"{correction['test']} does not fail as corrections.toml says"


class WithRelease(unittest.TestCase):
    def test_each_difference_is_a_listed_correction(self):
        commit = os.environ.pop("CHRONIK_TEST_RELEASE", RELEASES[-1].name)
        only = re.compile(os.environ.pop("CHRONIK_TEST_ONLY", ""))
        build = configure(commit, BUILD / "released" / commit)
        commands = {name: command for name, command in process_tests(build).items() if only.search(name)}
        self.assertTrue(commands)

        def run(name):
            log = build / f"{name}.log"
            with log.open("w") as output:
                code = subprocess.call(commands[name], cwd=build, stdin=subprocess.DEVNULL, stdout=output, stderr=output)
            print(f"{name}: {f'differs, see {log}' if code else 'same'}", flush=True)
            return failures_in(name, code, log.read_text(errors="replace"))
        with concurrent.futures.ThreadPoolExecutor(3 * len(os.sched_getaffinity(0))) as pool:
            failures = [failure for some in pool.map(run, commands) for failure in some]
        listed = [one for one in CORRECTIONS.get(commit, []) if only.search(one["test"].partition(".")[0])]
        if problems := list(unexplained(failures, listed)):
            self.fail("\n\n".join(problems))


class Detection(unittest.TestCase):
    PROGRAM = ("import unittest\nclass T(unittest.TestCase):\n  def test_a(self): self.fail('exit code 2')\n"
               "  def test_b(self): pass\nunittest.main()")

    def test_only_the_listed_failure_is_explained(self):
        result = subprocess.run([sys.executable, "-c", self.PROGRAM], capture_output=True, text=True, check=False)
        failures = failures_in("p", result.returncode, result.stderr)
        for test, text, problems in (("p.test_a", "exit code 2", 0), ("p.test_a", "exit code 3", 2), ("p.test_b", "", 2)):
            self.assertEqual(len(list(unexplained(failures, [{"test": test, "fails_with": text}]))), problems)

    def test_a_program_that_dies_is_a_failure(self):
        self.assertEqual(failures_in("p", 124, "last words"), [("p", "last words")])

    def test_the_changelog_has_each_correction(self):
        changelog = " ".join((SOURCE / "CHANGELOG.md").read_text().split())
        for correction in CORRECTIONS.get(RELEASES[-1].name, []):
            self.assertTrue(correction["changelog"] in changelog, correction)


if __name__ == "__main__":
    unittest.main()
