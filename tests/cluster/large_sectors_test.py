# SPDX-License-Identifier: Apache-2.0
"""Goal: a broker runs on a disk with sectors of 16 KiB.

Method: ext4 on a loop device, which needs root and a kernel that takes blocks larger than a page.
"""

import os
import pathlib
import shutil
import subprocess
import tempfile
import unittest

from chronik_process import Chronikd


class LargeSectors(unittest.TestCase):
    def needs(self, *command):
        run = shutil.which(command[0]) and subprocess.run(command, capture_output=True, text=True, check=False)
        if not run or run.returncode:
            self.skipTest(f"{command[0]} makes no disk with large sectors here")
        return run.stdout.strip()

    def test_small_and_bulk_appends_survive_a_kill(self):
        root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        (root / "image").touch()
        os.truncate(root / "image", 1 << 30)
        device = self.needs("losetup", "--find", "--show", "--sector-size", "16384", root / "image")
        self.addCleanup(subprocess.run, ["losetup", "--detach", device], check=True)
        self.needs("mkfs.ext4", "-qF", "-b", "16384", device)
        self.needs("mount", "--mkdir", device, root / "disk")
        self.addCleanup(subprocess.run, ["umount", root / "disk"], check=True)
        records = "small\n" + "x" * 900_000 + "\n"
        with Chronikd(data_dir=root / "disk", env={"CHRONIK_PLUGINS_LOG_STORE_BULK_IO": "direct"}) as node:
            kcat = ["kcat", "-b", node.address, "-t", "t"]
            subprocess.run([*kcat, "-P"], input=records, text=True, check=True, timeout=60)
            node.kill()
            node.start()
            self.assertTrue(subprocess.check_output([*kcat, "-C", "-e", "-q"], text=True, timeout=60) == records)


if __name__ == "__main__":
    unittest.main()
