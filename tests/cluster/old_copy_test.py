# SPDX-License-Identifier: Apache-2.0
"""Goal: a node that is restored from an old copy of its data directory costs no acknowledged record. (B13)

Method: node 2 is copied; node 3 misses some records; the leader and node 2 are killed, and node 2 comes back from the copy.
"""

import json
import shutil
import signal
import unittest

from chronik_process import deadline_for, wait_until
from cluster_nodes import Cluster, ClusterTest, SteadyCluster, Writer, admin, await_healthy, ctl, read_all

NEEDS_OPERATOR = 78


def identity(node):
    return json.loads((node.data_dir / "identity.json").read_text())


def witnessed_count(witness, number):
    return max((seen["count"] for seen in identity(witness).get("witnessed", []) if seen["node_id"] == number), default=0)


def logs_of(directory):
    return sorted(path.relative_to(directory) for path in directory.glob("log_store/groups/*"))


def await_copy_waits(node):
    def waits():
        return "is a copy, so the metadata must first hear from nodes 1" in ctl(node, "cluster", "health").stdout
    node.await_event(waits, 60, "health names the node that the copy waits for")


class OldCopies(ClusterTest):
    def write(self, cluster):
        writer = Writer(cluster.addresses, "t")
        wait_until(lambda: len(writer.acked) >= 100, 60, "100 records are acknowledged")
        writer.stop()
        return writer.acked

    def copy(self, node):
        """As a snapshot of the disk would, while the process is frozen."""
        node.freeze()
        shutil.copytree(node.data_dir, node.root / "copy", ignore=shutil.ignore_patterns("*.sock"))
        node.process.send_signal(signal.SIGCONT)
        return json.loads((node.root / "copy/identity.json").read_text()).get("stamp", 0)

    def restore(self, node):
        node.kill()
        shutil.rmtree(node.data_dir)
        (node.root / "copy").rename(node.data_dir)

    def test_a_witness_exposes_it_and_one_command_lets_it_rejoin(self):
        with SteadyCluster() as cluster:
            one, two, three = cluster.nodes.values()
            cluster.create("t")
            self.assertIn("no node has found", ctl(two, "cluster", "rejoin").stderr)
            acked = self.write(cluster)
            generation = identity(two)["generation"]  # 1 if it missed the founding
            stamp = self.copy(two)
            two.restart()
            wait_until(lambda: witnessed_count(three, 2) > stamp, 30, "node 3 has stored a later stamp")
            await_healthy(cluster.nodes.values())
            three.kill()
            acked += self.write(cluster)
            one.kill()
            self.restore(two)
            restored = logs_of(two.data_dir)
            three.launch()
            for _ in range(2):  # the second start needs no witness
                two.launch()
                self.assertEqual(two.process.wait(deadline_for(30)), NEEDS_OPERATOR)
                three.kill()
            self.assertEqual(two.log.count("old copy: node 3 has seen"), 2)
            logs = logs_of(two.data_dir)  # Replaying the journal adds files.
            self.assertLessEqual(set(restored), set(logs))
            self.run_ctl(two, "cluster", "rejoin")
            self.assertEqual(logs_of(two.data_dir / "old-copy-1"), logs)
            cluster.start()
            await_healthy(cluster.nodes.values())
            self.assertEqual(identity(two)["generation"], generation + 1)
            self.assertEqual(read_all(cluster.addresses, "t"), acked)

    def test_an_operator_can_accept_the_copy(self):
        with SteadyCluster() as cluster:
            one, two, three = cluster.nodes.values()
            generation = identity(two)["generation"]
            stamp = self.copy(two)
            two.restart()
            wait_until(lambda: min(witnessed_count(node, 2) for node in (one, three)) > stamp, 30, "both know a later stamp")
            self.restore(two)
            two.launch()
            self.assertEqual(two.process.wait(deadline_for(30)), NEEDS_OPERATOR)
            for node in (one, three):
                node.kill()
            self.accept_loss(two, "cluster", "rejoin", announced="is an old copy")
            cluster.start()
            await_healthy(cluster.nodes.values())
            self.assertEqual(identity(two)["generation"], generation)

    def strand_a_copy(self, cluster, as_snapshot=False):
        """Nodes 2 and 3 run, and lack the records that this returns. A snapshot of a disk keeps the ids of the files."""
        one, two, three = cluster.nodes.values()
        cluster.create("t")
        await_healthy(cluster.nodes.values())
        if not as_snapshot and not any(identity(two)["file_id"].values()):
            self.skipTest("this file system does not tell a file from its copy")
        three.kill()
        self.copy(two)
        acked = self.write(cluster)
        one.kill()
        self.restore(two)
        if as_snapshot:
            without_ids = {key: value for key, value in identity(two).items() if key not in ("file_id", "log_store_id")}
            (two.data_dir / "identity.json").write_text(json.dumps(without_ids))
        for node in (two, three):
            node.launch()
        return acked

    def check_records_return(self, cluster, acked):
        one, two, three = cluster.nodes.values()
        self.assertIsNone(admin(three, "GET", "/v1/cluster")[1]["metadata"]["leader"])
        one.launch()
        # Node 1 may have stored a later stamp in time, and then exposes the copy.
        wait_until(lambda: two.process.poll() is not None or two.http("/readyz")[0] == 200, 30, "node 2 serves or ends")
        if two.process.poll() is not None:
            self.run_ctl(two, "cluster", "rejoin")
            two.start()
        self.assertEqual(read_all(cluster.addresses, "t"), acked)

    def test_copied_files_wait_for_the_node_that_may_know_better(self):
        with Cluster() as cluster:
            acked = self.strand_a_copy(cluster)
            two = cluster.nodes[2]
            two.await_event(lambda: identity(two).get("copied"), 60, "the node has rewritten its identity")
            two.kill()
            two.launch()
            await_copy_waits(two)
            self.check_records_return(cluster, acked)

    def test_an_operator_ends_the_wait_for_a_lost_node(self):
        with Cluster() as cluster:
            self.strand_a_copy(cluster)
            _, two, three = cluster.nodes.values()
            await_copy_waits(two)
            for command in (("cluster", "recover-metadata"), ("partitions", "recover")):
                two.await_event(lambda command=command: ctl(two, *command, "--accept-loss").returncode == 0, 60, command)
            two.await_event(lambda: cluster.leaders("t", 2)[0] != -1, 60, "the partition has a leader")
            self.assertEqual(self.write(cluster), read_all(f"{two.address},{three.address}", "t"))

    def test_a_node_that_was_moved_by_copying_is_checked_only_once(self):
        with Cluster() as cluster:
            one, two, _ = cluster.nodes.values()
            cluster.create("t")
            acked = self.write(cluster)
            two.terminate()
            shutil.copytree(two.data_dir, two.root / "copy")
            shutil.rmtree(two.data_dir)
            (two.root / "copy").rename(two.data_dir)
            two.start()
            two.await_event(lambda: "copied" not in identity(two), 60, "its replicas have caught up")
            one.kill()
            two.restart()
            acked += self.write(cluster)
            self.assertEqual(read_all(cluster.addresses, "t"), acked)

    def test_the_strict_setting_covers_a_snapshot_that_no_running_node_can_expose(self):
        with SteadyCluster(more='restart_check = "strict"\n') as cluster:
            acked = self.strand_a_copy(cluster, as_snapshot=True)
            for number in (2, 3):
                cluster.nodes[number].await_log("until they have heard from nodes 1, because cluster.restart_check")
            self.check_records_return(cluster, acked)


if __name__ == "__main__":
    unittest.main()
