# SPDX-License-Identifier: Apache-2.0
"""Goal: a store whose directory the broker has just made keeps its records through a power cut.

Method: one broker on the nemesis's machine, which drops every name that was not synced.
"""

import pathlib
import tempfile
import unittest

from chronik_process import Chronikd
from cluster_nodes import read_all
from histories.machine import TMPFS, Machine, needs_machine
from storage_test import create, stores, write


@needs_machine
class NewStore(unittest.TestCase):
    def test_it_survives_a_power_cut(self):
        root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(dir=TMPFS)))
        machine = Machine(root, root / "sink")
        node = Chronikd(data_dir=root, config='[plugins]\nallow_ld_env = true\n[[stores]]\nname = "a"\nclass = "fast"\n'
                                              f'directory = "{machine.data}/disks/a"\njournal_file_size = "2MiB"\n')
        node.env |= machine.environment
        with node:
            create(node.address, "t", "fast")
            acked = write(node, "t")
            node.kill()
            machine.cut_power(None)
            node.start()
            node.await_event(lambda: stores(node)["a"]["state"] != "starting", 60, "the store has started")
            self.assertEqual(stores(node)["a"]["state"], "online")
            self.assertEqual(read_all(node.address, "t"), acked)


if __name__ == "__main__":
    unittest.main()
