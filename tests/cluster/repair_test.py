# SPDX-License-Identifier: Apache-2.0
"""Goal: a bit that flips on a disk costs no message and no work of an operator. Method: three brokers, one of which finds
its log changed when a client reads from it; afterwards its files are checked."""

import subprocess
import unittest

from chronik_process import BUILD, wait_until
from cluster_nodes import ClusterTest, SteadyCluster, Writer, admin, read_records

# Little of the log is in memory or in the journal.
OPTIONS = """replication_factor = 3
[plugins.log_store]
plugin = "log_wal"
journal_file_size = "1MiB"
tail_memory = "1MiB"
"""


def flip_a_bit(node, text):
    """Of the only file that has it."""
    holders = [file for file in (node.data_dir / "log_store").rglob("*.log") if text in file.read_bytes()]
    assert len(holders) == 1, holders
    content = bytearray(holders[0].read_bytes())
    content[content.index(text) + 1] ^= 1
    holders[0].write_bytes(content)


class Repair(ClusterTest):
    def verify(self, node):
        return subprocess.run([BUILD / "bin/chronikctl", "--data-dir", node.data_dir, "log", "verify"],
                              capture_output=True, text=True, check=False, env=node.env)

    def test_what_one_disk_damaged_comes_from_another(self):
        self.check_repair(lambda node: self.assertEqual(node.terminate(), 0))

    def test_likewise_when_the_node_crashed_before(self):
        self.check_repair(lambda node: node.kill())

    def check_repair(self, stop):
        with SteadyCluster(more=OPTIONS) as cluster:
            cluster.create("t")
            writer = Writer(cluster.addresses, "t", size=1000)
            wait_until(lambda: len(writer.acked) > 6000, 60, "enough is written")
            writer.stop()
            self.assertEqual(writer.failed, [])
            leader = cluster.leaders("t", 1)[0]
            node = cluster.nodes[leader]
            stop(node)
            flip_a_bit(node, b"1000".ljust(1000))
            damaged = self.verify(node)
            self.assertEqual(damaged.returncode, 11, damaged.stdout + damaged.stderr)
            node.start(30)
            other = cluster.nodes[leader % 3 + 1]
            self.await_in_sync(cluster, "t", leader % 3 + 1, [1, 2, 3])
            status, answer = admin(other, "POST", "/v1/partitions/t/0/transfer", {"to": leader, "timeout_ms": 10_000})
            self.assertEqual(status, 200, answer)

            seen = [value for _, _, value in read_records(cluster.addresses, "t")]
            self.check_exactly(writer.acked, seen)
            wait_until(lambda: "are repaired with those of node" in node.log, 20, "the entry is repaired")
            wait_until(lambda: admin(node, "GET", "/v1/cluster/health")[1]["healthy"], 20, "all is well")
            self.assertEqual(node.terminate(), 0)
            sound = self.verify(node)
            self.assertEqual(sound.returncode, 0, sound.stdout + sound.stderr)


if __name__ == "__main__":
    unittest.main()
