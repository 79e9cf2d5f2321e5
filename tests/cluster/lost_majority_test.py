# SPDX-License-Identifier: Apache-2.0
"""Goal: when a majority of disks is lost for good, chronikctl is the way out: what one node has left serves again, and the
others get it. (S3)

Method: real processes on loopback, kill -9, directories removed; the operator's commands as processes.
"""

import shutil
import subprocess
import unittest

import confluent_kafka.admin

from chronik_process import BUILD, wait_until
from cluster_nodes import Cluster, ClusterTest, SteadyCluster, Writer, admin, read_all

QUICK = "[raft.advanced]\nreplica_lag_max_ms = 2000\n"


def ctl(node, *args):
    return subprocess.run([str(BUILD / "bin/chronikctl"), "--data-dir", str(node.root / "data"), *args],
                          capture_output=True, text=True, timeout=60, check=False)


class LostMajority(ClusterTest):
    @staticmethod
    def lose_disk(node):
        node.kill()
        shutil.rmtree(node.root / "data")

    @staticmethod
    def nobody_leads(node):
        leaders = [p["leader"] for p in admin(node, "GET", "/v1/partitions")[1]["partitions"]]
        return {*leaders, admin(node, "GET", "/v1/cluster")[1]["metadata"]["leader"]} == {None}

    def test_of_two_replicas_the_one_that_is_left_goes_on_with_everything(self):
        with Cluster(more=QUICK) as cluster:
            client = confluent_kafka.admin.AdminClient({"bootstrap.servers": cluster.addresses, "log_level": 0})
            topic = confluent_kafka.admin.NewTopic("t", 1, replica_assignment=[[1, 2]])
            client.create_topics([topic], operation_timeout=20)["t"].result(30)
            writer = Writer(cluster.addresses, "t")
            wait_until(lambda: len(writer.acked) > 500, 30, "messages flow")
            refused = ctl(cluster.nodes[1], "partitions", "recover", "--topic", "t", "--partition", "0", "--accept-loss")
            self.assertEqual(refused.returncode, 1)
            self.assertIn("leads it", refused.stderr)
            self.lose_disk(cluster.nodes[2])
            cluster.nodes[2].start(30)
            wait_until(lambda: cluster.leaders("t", 1) == {0: -1}, 30, "the partition has no leader")
            asked = ctl(cluster.nodes[1], "partitions", "recover", "--topic", "t", "--partition", "0")
            self.assertEqual(asked.returncode, 1)
            self.assertIn("lost for good", asked.stderr)
            before = len(writer.acked)
            done = ctl(cluster.nodes[1], "partitions", "recover", "--topic", "t", "--partition", "0", "--accept-loss")
            self.assertEqual((done.returncode, done.stdout[:25]), (0, "t-0 is led by node 1, epo"), done.stderr)
            self.assertRegex(done.stderr, r"^accepting this loss: t-0: .* offsets below \d+.* and no other\n$")
            self.await_in_sync(cluster, "t", 1, [1, 2])
            wait_until(lambda: len(writer.acked) > before + 500, 30, "messages flow again")
            writer.stop()
            self.assertEqual(writer.failed, [])
            self.check_exactly(writer.acked, read_all(cluster.addresses, "t"))
            # The other one has all of it, too.
            transfer = ("partitions", "transfer", "--topic", "t", "--partition", "0", "--to", "2")
            wait_until(lambda: ctl(cluster.nodes[1], *transfer).returncode == 0, 30, "node 2 leads")
            self.check_exactly(writer.acked, read_all(cluster.addresses, "t"))

    def test_with_two_of_three_disks_lost_the_third_brings_back_the_cluster(self):
        with Cluster(more=QUICK) as cluster:
            cluster.create("t", 3)
            writers = [Writer(cluster.addresses, "t", p) for p in range(3)]
            wait_until(lambda: min(len(w.acked) for w in writers) > 200, 30, "messages flow")
            for writer in writers:
                writer.stop()
            # A replica in the ISR may still lack the last records.
            ends = lambda: [p["local"]["high_watermark"] for p in admin(cluster.nodes[1], "GET", "/v1/partitions")[1]["partitions"]]
            wait_until(lambda: ends() == [len(w.acked) for w in writers], 30, "node 1 has everything")
            for number in (2, 3):
                self.lose_disk(cluster.nodes[number])
            survivor = cluster.nodes[1]
            wait_until(lambda: self.nobody_leads(survivor), 30, "nobody leads")
            done = ctl(survivor, "cluster", "recover-metadata", "--accept-loss")
            self.assertEqual(done.returncode, 0, done.stderr)
            self.assertIn("accepting this loss: the metadata: ", done.stderr)
            done = ctl(survivor, "partitions", "recover", "--accept-loss")
            self.assertEqual((done.returncode, done.stdout.count("is led by node 1")), (0, 3), done.stderr)
            cluster.start([2, 3])
            self.await_in_sync(cluster, "t", 1, [1, 2, 3])
            wait_until(lambda: admin(survivor, "GET", "/v1/cluster/health")[1]["healthy"], 60, "all is well")
            survivor.kill()
            wait_until(lambda: not {-1, 1} & set(cluster.leaders("t", 2).values()), 60, "the others lead")
            for p, writer in enumerate(writers):
                self.assertEqual(writer.failed, [])
                self.check_exactly(writer.acked, read_all(cluster.nodes[2].address, "t", p))

    def test_partitions_that_the_survivor_still_leads_are_recovered_too(self):
        with SteadyCluster() as cluster:  # a leader needs seconds to notice that its majority is gone
            cluster.create("t", 6)
            survivor = cluster.nodes[1]
            self.await_in_sync(cluster, "t", 1, [1, 2, 3])
            for number in (2, 3):
                self.lose_disk(cluster.nodes[number])
            alive = lambda: [m["id"] for m in admin(survivor, "GET", "/v1/cluster")[1]["members"] if m["alive"]]
            wait_until(lambda: alive() == [1], 30, "node 1 has lost the others")
            done = ctl(survivor, "--timeout", "50", "partitions", "recover", "--accept-loss")
            self.assertEqual((done.returncode, done.stdout.count("is led by node 1")), (0, 6), done.stderr)
            again = ctl(survivor, "partitions", "recover", "--accept-loss")
            self.assertEqual((again.returncode, again.stdout), (0, "every partition with a replica there has a leader\n"))


if __name__ == "__main__":
    unittest.main()
