# SPDX-License-Identifier: Apache-2.0
"""Goal: on arm64 the broker serves a client, shares its files with x86-64, and uses the processor's CRC instructions.

Method: the build of arm64.sh under qemu-user, which logs each instruction when it first runs it.
"""

import pathlib
import subprocess
import tempfile
import unittest

from chronik_process import BUILD, Chronikd

ARM64 = BUILD.parent / "arm64"


def kcat(node, *args, text=None):
    return subprocess.run(["kcat", "-b", node.address, "-t", "t", *args], input=text, stdout=subprocess.PIPE, text=True,
                          check=True, timeout=300).stdout


class Arm64(unittest.TestCase):
    def setUp(self):
        self.trace = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()), "instructions")
        self.qemu = ["qemu-aarch64", "-L", str(ARM64 / "root"), "-cpu", "neoverse-n1", "-d", "in_asm", "-D", str(self.trace)]

    def assert_crc_instruction_ran(self):
        with self.trace.open() as lines:
            self.assertTrue(any("crc32cx" in line for line in lines))

    def test_each_architecture_continues_the_log_of_the_other(self):
        written = ""
        with Chronikd() as node:
            for prefix, program in (self.qemu, ARM64 / "bin/chronikd"), ([], None):
                for codec in "none", "gzip", "snappy", "lz4", "zstd":
                    records = "".join(f"{len(written)} {number:0500}\n" for number in range(2000))
                    kcat(node, "-P", "-z", codec, "-X", "enable.idempotence=true", text=records)
                    written += records
                node.kill()
                node.prefix, node.program = prefix, program
                node.start(ready_within=300)
                self.assertTrue(kcat(node, "-C", "-e", "-q", "-X", "check.crcs=true") == written)
        self.assert_crc_instruction_ran()

    def test_the_checksum_of_the_sdk(self):
        subprocess.run([*self.qemu, ARM64 / "sdk_test", "--gtest_brief=1"], check=True)
        self.assert_crc_instruction_ran()


if __name__ == "__main__":
    unittest.main(verbosity=2)
