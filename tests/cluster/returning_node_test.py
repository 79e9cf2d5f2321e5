# SPDX-License-Identifier: Apache-2.0
"""Goal: a node that returns to its cluster neither loses its records nor fills its disk. (B21, B25)

Method: three real brokers, each with one more store.
"""

import os
import shutil
import subprocess
import unittest

from confluent_kafka.admin import AdminClient, NewTopic

from cluster.archive_test import new_producer
from cluster.archive_test import write as write_large
from cluster.storage_test import await_named, create, give_stores, write
from cluster_nodes import ClusterTest, SteadyCluster, await_healthy, ctl, read_all


class ReturningNode(ClusterTest):
    def setUp(self):
        self.cluster = SteadyCluster()
        self.nodes = [give_stores(node, a="fast") for node in self.cluster.nodes.values()]

    def test_a_data_directory_returns_after_a_start_on_its_bare_mount_point(self):
        one, _, three = self.nodes
        with self.cluster:
            await_healthy(self.nodes)
            client = AdminClient({"bootstrap.servers": one.address, "log_level": 0})
            for name in "default", "fast":
                client.create_topics([NewTopic(name, 1, replica_assignment=[[3]], config={"storage.class": name})])[name].result()
            create(one.address, "shared", "fast")
            acked = {topic: write(one, topic) for topic in ("default", "fast", "shared")}
            rejoin = ("--config", three.root / "stores.toml", "cluster", "rejoin", "--keep-logs")
            self.assertIn("stop it first", ctl(three, *rejoin).stderr)
            three.terminate()
            three.data_dir.rename(three.root / "disk")
            three.start()
            three.terminate()
            shutil.rmtree(three.data_dir)
            (three.root / "disk").rename(three.data_dir)
            acked["shared"] += write(one, "shared")
            three.launch()
            three.await_log("its log says why")
            one.await_log("rejoin --keep-logs")
            three.terminate()
            for _ in range(2):
                self.run_ctl(three, *rejoin)

            (three.root / "a").rename(three.root / "disk")  # the store's disk is late, too
            three.start()
            await_named(three, "store 'a' is empty")
            three.terminate()
            shutil.rmtree(three.root / "a")
            (three.root / "disk").rename(three.root / "a")
            three.start()
            for topic in "default", "fast":
                recover = ("partitions", "recover", "--topic", topic, "--partition", 0, "--accept-loss")
                three.await_event(lambda recover=recover: ctl(three, *recover).returncode == 0, 30, "recovery")
            await_healthy(self.nodes)
            self.assertIn("its log is copied anew", three.log, "the group has kept no tombstones for the old log")
            one.kill()
            self.assertEqual({topic: read_all(three.address, topic) for topic in acked}, acked)

    def test_the_only_log_of_a_partition_that_has_gone_on_without_it_needs_accept_loss(self):
        one, _, three = self.nodes
        with self.cluster:
            await_healthy(self.nodes)
            client = AdminClient({"bootstrap.servers": one.address, "log_level": 0})
            client.create_topics([NewTopic("moved", 1, replica_assignment=[[3]])])["moved"].result()
            write(one, "moved")
            three.terminate()
            three.data_dir.rename(three.root / "disk")
            three.start()
            recover = ("partitions", "recover", "--topic", "moved", "--partition", 0, "--accept-loss")
            three.await_event(lambda: ctl(three, *recover).returncode == 0, 30, "recovery")
            self.run_ctl(one, "partitions", "move", "--topic", "moved", "--replicas", 1, "--wait")
            three.terminate()
            shutil.rmtree(three.data_dir)
            (three.root / "disk").rename(three.data_dir)
            for flags in [], ["--accept-loss"]:
                outcome = ctl(three, "--config", three.root / "stores.toml", "cluster", "rejoin", "--keep-logs", *flags)
                self.assertIn("moved-0", outcome.stderr)
                self.assertEqual(outcome.returncode == 0, bool(flags))
                self.assertEqual((three.data_dir / "identity.json.former").exists(), bool(flags))

    def test_a_catch_up_that_does_not_fit_waits(self):
        one, _, three = self.nodes
        disk = three.root / "a"
        disk.mkdir()
        three.env["CHRONIK_BALANCER_DISK_HIGH_PERCENT"] = "80"
        if subprocess.run(["mount", "-t", "tmpfs", "-o", "size=150m", "a", disk], capture_output=True, check=False).returncode:
            self.skipTest("cannot mount a tmpfs")
        self.addCleanup(subprocess.run, ["umount", "--lazy", disk], check=True)
        with self.cluster:
            await_healthy(self.nodes)
            create(one.address, "large", "fast")
            create(one.address, "small", "fast")
            three.terminate()
            write_large(new_producer(one.address), "large", range(640))
            with (disk / "other").open("wb") as other:
                os.posix_fallocate(other.fileno(), 0, shutil.disk_usage(disk).free - (12 << 20))
            three.start()
            await_named(one, "the catch-up of large-0 waits for room in store 'a'")
            self.assertEqual(write(one, "small"), read_all(one.address, "small"))
            self.assertGreater(shutil.disk_usage(disk).free, 2 << 20)
            (disk / "other").unlink()
            await_healthy(self.nodes)
            self.doCleanups()


if __name__ == "__main__":
    unittest.main()
