# SPDX-License-Identifier: Apache-2.0
"""Goal: a plugin that was written with a release's C++ SDK runs in the current broker, and the last release's compiles.

Method: each release's template as a binary; the last release's template and tests of the SDK as source.
tests/abi and tests/fixtures/frozen cover the C ABI under the SDK.
"""

import contextlib
import os
import pathlib
import platform
import subprocess
import tarfile
import tempfile
import unittest

from chronik_process import UNDER_TSAN, Chronikd, plugins_with
from releases import LAST, RELEASES, SOURCE, build_of
from record_batches import Record, make_batch
from wire_client import Client

CONFIG = '[plugins]\nallow_volatile_log_store = true\n[plugins.log_store]\nplugin = "my_store"\nmax_inflight_bytes = "1MiB"\n'


def compile_with_current_sdk(source):
    return subprocess.run([os.environ.get("CXX", "g++"), *os.environ.get("CXXFLAGS", "").split(),
                           "-std=c++20", "-fsyntax-only", "-fvisibility=hidden",
                           f"-I{SOURCE}/interfaces", f"-I{SOURCE}/sdk/include", "-x", "c++", "-"],
                          input=source, capture_output=True, text=True, check=False)


class Checks(unittest.TestCase):
    def setUp(self):
        self.root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="chronik-compat-")))

    def unpack_template(self, release):
        with tarfile.open(release / "template.tar.xz") as tar:
            tar.extractall(self.root / release.name)
        return self.root / release.name

    def check_serves(self, plugin):
        node = Chronikd(args=["--plugin-dir", str(plugins_with(plugin))], config=CONFIG)
        with contextlib.ExitStack() as stack:
            stack.push(node)
            node.start(120)
            client = Client([node])
            client.create_topic("t")
            producer = client.init_producer()
            records = [Record(i, b"key", b"value %d" % i, []) for i in range(20)]
            for first in (0, 10):
                client.produce("t", 0, make_batch(records[first:first + 10], producer, first))
            self.assertEqual(client.read("t", 0, True), (20, [(i, producer[0], record) for i, record in enumerate(records)]))
            self.assertEqual(node.terminate(120), 0)


class Current(Checks):
    @unittest.skipIf(platform.machine() != "x86_64", "the recorded plugin is for x86_64")
    @unittest.skipIf(UNDER_TSAN, "the recorded plugin is not instrumented")
    def test_the_released_binary_stores_records(self):
        self.assertTrue(RELEASES)
        for release in RELEASES:
            with self.subTest(release=release.name):
                self.check_serves(self.unpack_template(release) / "my_store.so")

    def test_the_template_of_the_last_release_compiles(self):
        result = compile_with_current_sdk(f'#include "{self.unpack_template(LAST)}/my_store.cc"\n')
        self.assertEqual(result.returncode, 0, result.stderr)


class WithRelease(Checks):
    """Needs the last release's installed SDK."""

    def run_checked(self, *command):
        result = subprocess.run(command, capture_output=True, text=True, check=False)
        self.assertEqual(result.returncode, 0, result.stdout + result.stderr)

    def build_template(self, template, prefix):
        build = pathlib.Path(tempfile.mkdtemp(dir=self.root))
        self.run_checked("cmake", "-S", template, "-B", build, "-DCMAKE_BUILD_TYPE=Debug", f"-DCMAKE_PREFIX_PATH={prefix}")
        self.run_checked("cmake", "--build", build)
        return build / "my_store.so"

    def test_the_released_template_builds_with_either_package_and_runs(self):
        self.run_checked("cmake", "-S", SOURCE, "-B", self.root / "sdk", "-DCHRONIK_TESTS=OFF", "-DCHRONIK_ONLY=interfaces;sdk")
        self.run_checked("cmake", "--install", self.root / "sdk", "--prefix", self.root / "current", "--component", "sdk")
        programs = build_of(LAST.name)
        for prefix in (programs, self.root / "current"):
            with self.subTest(sdk=prefix.name):
                self.check_serves(self.build_template(programs / "share/chronik-sdk/template", prefix))

    def test_the_released_tests_of_the_sdk_compile(self):
        """They call most of the SDK, so this checks its names and signatures."""
        sources = sorted((build_of(LAST.name) / "sdk-tests").glob("*.cc"))
        self.assertTrue(sources)
        for source in sources:
            with self.subTest(source=source.name):
                result = compile_with_current_sdk(f'#include "{source}"\n')
                self.assertEqual(result.returncode, 0, result.stderr)


if __name__ == "__main__":
    unittest.main()
