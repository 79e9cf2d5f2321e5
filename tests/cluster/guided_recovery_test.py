# SPDX-License-Identifier: Apache-2.0
"""Goal: after an accident, the commands that `chronikctl recover` prints restore health and every record that is left. (B26)

Method: a table of accidents on real clusters. A shell runs the printed commands and no others; the test stands in for systemctl.
"""

import json
import re
import shutil
import subprocess
import unittest

from confluent_kafka.admin import AdminClient, NewTopic

from archive_sinks import DirectorySink
from chronik_process import BUILD, Chronikd, deadline_for, wait_until
from cluster.archive_test import await_published, new_producer, settings
from cluster.old_copy_test import identity, witnessed_count
from cluster.storage_test import await_named, await_replicas, give_stores, stores
from cluster_nodes import Cluster, ClusterTest, admin, await_healthy, ctl, read_all

UNHEALTHY = 10


class WithStores(Cluster):
    def make_node(self, number, client, config):
        return give_stores(super().make_node(number, client, config), a="bulk")


class WithDataDisk(Cluster):
    BALANCER_MODE = "full"

    def make_node(self, number, client, config):
        node = give_stores(super().make_node(number, client, config), a="default")
        node.env["CHRONIK_BALANCER_DEAD_NODE_TIMEOUT"] = "4s"
        return node


def lose_disk(node):
    node.kill()
    shutil.rmtree(node.data_dir)


def row_of(node):
    return admin(node, "GET", "/v1/partitions?topic=t")[1]["partitions"][0]


class GuidedRecovery(ClusterTest):
    def begin(self, replicas, size=3, more="", config=()):
        self.cluster = self.enterContext(WithStores(size, more))
        self.nodes, self.written = self.cluster.nodes, []
        client = AdminClient({"bootstrap.servers": self.cluster.addresses, "log_level": 0})
        topic = NewTopic("t", 1, replica_assignment=[replicas], config=dict(config))
        client.create_topics([topic], operation_timeout=deadline_for(20))["t"].result()
        self.write()
        await_healthy(self.nodes.values())
        self.await_copied(*replicas)

    def write(self):
        producer = new_producer(self.cluster.addresses)
        for _ in range(100):
            self.written.append(b"%d" % len(self.written))
            producer.produce("t", self.written[-1], headers=[("h", b"\xff")])
        self.assertEqual(producer.flush(deadline_for(60)), 0)

    def await_copied(self, *numbers):
        for node in map(self.nodes.get, numbers):
            node.await_event(lambda node=node: row_of(node)["local"]["high_watermark"] == len(self.written), 60, "a copy")

    def run_command(self, number, command):
        node = self.nodes[number]
        if command.startswith("systemctl"):
            running = node.process.poll() is None
            if "stop" in command:
                node.terminate()
            elif not running and "--no-block" in command:
                node.launch()
            elif not running:
                node.start(60)
        else:
            directory = "" if "--data-dir" in command else f"--data-dir {node.data_dir}"
            script = f'chronikctl() {{ {BUILD}/bin/chronikctl --timeout 60 {directory} "$@"; }}\n{command}'
            done = subprocess.run(["sh", "-ec", script], cwd=node.root, env=node.env, capture_output=True, text=True,
                                  timeout=deadline_for(120), check=False)
            self.printed += done.stdout + done.stderr
            return done.returncode == 0
        return True

    def follow_everywhere(self):
        """Begins with the nodes that are stopped, as their own plan knows why."""
        order = sorted(self.nodes, key=lambda number: self.nodes[number].process.poll() is None)
        return False not in [self.follow_once(number) for number in order]

    def follow_once(self, number):
        """Returns whether nothing is broken. A command may be refused while the cluster changes; the next plan has it again."""
        plan = ctl(self.nodes[number], "--config", self.nodes[number].root / "stores.toml", "recover")
        self.assertIn(plan.returncode, (0, 3, UNHEALTHY), plan.stderr)
        self.printed += plan.stdout
        for node, commands in re.findall(r"(?m)^# On node (\d+): .*\n# Loss: .*\n((?:.+\n)+)", plan.stdout):
            if commands == "chronikctl recover\n":
                continue  # every node has its turn
            if not all(self.run_command(int(node), command) for command in commands.splitlines()):
                break
        return plan.returncode == 0

    def check(self, accident, expected):
        self.printed = ""
        accident(self)
        first = self.nodes[1]
        wait_until(lambda: ctl(first, "recover").returncode == UNHEALTHY, 60, "the accident shows")
        try:
            wait_until(self.follow_everywhere, 240, "nothing is broken")
        except AssertionError as late:
            raise AssertionError(f"{late}\n{self.printed[-3000:]}") from None
        await_healthy(self.nodes.values())
        self.assertRegex(self.printed, expected)
        self.assertEqual(read_all(self.cluster.addresses, "t"), self.written)
        oldest = json.loads(self.run_ctl(first, "--format", "json", "consume", "t").splitlines()[0])
        self.assertEqual(oldest["headers"], [{"key": "h", "value_base64": "/w=="}])

    def crash_of_a_majority(self):
        self.begin([1, 2, 3])
        self.nodes[2].kill()
        self.nodes[3].kill()

    def lost_majority_with_a_survivor_behind_the_archive(self, replicas=(2, 3, 1)):
        sink = self.enterContext(DirectorySink())
        self.begin(list(replicas), more=settings(sink))
        self.nodes[1].kill()
        self.write()
        self.await_copied(2, 3)
        await_published(self.nodes[2], self.cluster.config, ["t"])
        lose_disk(self.nodes[2])
        lose_disk(self.nodes[3])
        self.nodes[1].launch()
        self.nodes[1].await_log("waiting for the cluster", 60)

    def lost_majority_with_a_survivor_that_missed_an_election(self):
        self.lost_majority_with_a_survivor_behind_the_archive(replicas=(1, 2, 3))

    def lost_replica_of_two(self):
        self.begin([2, 3])
        lose_disk(self.nodes[3])

    def emptied_store(self):
        self.begin([1, 2, 3], config={"storage.class": "bulk"})
        self.nodes[3].kill()
        shutil.rmtree(self.nodes[3].root / "a")
        self.nodes[3].start(60)
        await_named(self.nodes[1], "store 'a' is empty")

    def lost_data_directory_beside_the_only_replica(self):
        self.begin([3], config={"storage.class": "bulk"})
        producer = new_producer(self.cluster.addresses, {"transactional.id": "x"})
        producer.init_transactions(deadline_for(60))
        for value, end in (b"aborted", producer.abort_transaction), (b"committed", producer.commit_transaction):
            producer.begin_transaction()
            producer.produce("t", value)
            producer.flush(deadline_for(60))
            end(deadline_for(60))
        self.written.append(b"committed")
        wait_until(lambda: read_all(self.cluster.addresses, "t") == self.written, 60, "the commit")
        lose_disk(self.nodes[3])

    def old_copy(self):
        self.begin([1, 2, 3])
        two = self.nodes[2]
        two.terminate()
        shutil.copytree(two.data_dir, two.root / "copy")
        stamp = identity(two).get("stamp", 0)
        two.start(60)
        self.write()
        wait_until(lambda: witnessed_count(self.nodes[3], 2) > stamp, 60, "node 3 has stored a later stamp")
        lose_disk(two)
        (two.root / "copy").rename(two.data_dir)
        two.launch()
        two.process.wait(deadline_for(60))
        self.assertIn("is an old copy", ctl(two, "recover").stdout)

    def two_unequal_survivors(self, more='[admin]\nremote = "open"\n'):
        self.begin([3, 4, 1, 2], size=5, more=more)
        transfer = ("partitions", "transfer", "--topic", "t", "--partition", 0, "--to", 3)
        self.nodes[1].terminate()
        self.write()
        self.await_copied(2)
        wait_until(lambda: ctl(self.nodes[2], *transfer).returncode == 0, 60, "node 3 leads")
        lose_disk(self.nodes[4])
        lose_disk(self.nodes[3])
        self.nodes[1].launch()
        recover = ("partitions", "recover", "--topic", "t", "--partition", 0)
        wait_until(lambda: "node 2 has more of it" in ctl(self.nodes[1], *recover).stderr, 60, "a refusal")

    def test_a_shorter_survivor_refuses_although_chronikctl_cannot_ask_the_other(self):
        self.two_unequal_survivors(more="")
        recover = ("partitions", "recover", "--topic", "t", "--partition", 0)
        self.assertIn("node 2 has more of it", ctl(self.nodes[1], *recover, "--accept-loss").stderr)
        self.assertEqual(admin(self.nodes[1], "POST", "/v1/partitions/t/0/recover", {"accept_loss": True})[0], 409)
        wait_until(lambda: "# On node 2: Continue t-0" in ctl(self.nodes[1], "recover", "--lost", "3,4").stdout, 60, "a plan")
        wait_until(lambda: ctl(self.nodes[2], *recover, "--accept-loss").returncode == 0, 60, "the recovery")
        self.assertEqual(read_all(self.nodes[2].address, "t"), self.written)

    def test_one_command_recovers_the_metadata_and_all_partitions_of_a_survivor(self):
        self.begin([1, 2, 3])
        self.cluster.create("wide", 4)
        await_healthy(self.nodes.values())
        one = self.nodes[1]
        lose_disk(self.nodes[2])
        lose_disk(self.nodes[3])
        wait_until(lambda: "add --accept-loss" in ctl(one, "recover", "--lost", "2,3").stdout, 60, "a plan")
        self.assertIn("# On node 2: Start it", ctl(one, "recover", "--lost", 3, "--accept-loss").stdout)
        self.assertIsNone(admin(one, "GET", "/v1/cluster")[1]["metadata"]["leader"], "node 2 may still return")
        done = ctl(one, "--format", "json", "recover", "--lost", "2,3", "--accept-loss")
        # A partition's recovery is repeated until its leader has stepped down, so the partitions finish in any order.
        recovered = json.loads(done.stdout)["recovered"]
        self.assertEqual(recovered[:1], ["the metadata"], done)
        self.assertCountEqual(recovered[1:], ["t-0", *(f"wide-{n}" for n in range(4))], done)
        self.assertIn("accepting this loss: t-0:", done.stderr)
        self.assertEqual(read_all(one.address, "t"), self.written)

    def test_a_partition_whose_nodes_are_all_lost_continues_from_its_archive(self):
        self.begin([3], more=settings(self.enterContext(DirectorySink())))
        await_published(self.nodes[3], self.cluster.config, ["t"])
        lose_disk(self.nodes[3])
        one, self.printed = self.nodes[1], ""
        move = wait_until(lambda: re.search(r"chronikctl .*partitions move .*", ctl(one, "recover", "--lost", 3).stdout), 60,
                          "the plan assigns the partition")
        self.assertTrue(self.run_command(1, move[0]), self.printed)
        wait_until(lambda: "t-0 is recovered" in ctl(one, "recover", "--lost", 3, "--accept-loss").stderr, 60, "the recovery")
        self.assertEqual(read_all(one.address, "t"), self.written)

    def test_an_empty_data_directory_leads_to_the_archive(self):
        with Chronikd() as node:
            node.kill()
            shutil.rmtree(node.data_dir)
            (node.data_dir / "lost+found").mkdir(parents=True)
            plan = ctl(node, "recover")
        self.assertEqual(plan.returncode, UNHEALTHY, plan.stderr)
        self.assertIn("chronikd --restore", plan.stdout)

    def test_partitions_recover_fails_while_a_partition_of_another_node_is_offline(self):
        self.lost_replica_of_two()
        one = self.nodes[1]
        one.await_event(lambda: row_of(one)["leader"] is None, 60, "no leader")
        wait_until(lambda: "t-0 has no leader" in ctl(one, "partitions", "recover").stderr, 60, "the partition is named")
        self.assertEqual(ctl(one, "partitions", "recover", "--accept-loss").returncode, 1)
        self.assertEqual(ctl(one, "recover", "--lost", 2).returncode, 2)
        wait_until(lambda: "recover --topic=t" in ctl(self.nodes[2], "recover", "--lost", 3).stdout, 60, "a plan without node 3")

    def test_a_drained_store_takes_no_replicas_of_one_that_is_not_mounted(self):
        with WithDataDisk() as cluster:
            three = cluster.nodes[3]
            self.run_ctl(three, "store", "drain", "default", "--wait")
            cluster.create("t")
            await_replicas(three, a=1)
            await_healthy(cluster.nodes.values())
            three.terminate()
            (three.root / "a").rename(three.root / "disk")
            three.start(60)
            await_named(three, "are not rebuilt here")
            self.assertEqual(stores(three)["default"]["replicas"], 0)


# Each accident, and a part of the plan that it needs.
ACCIDENTS = {
    GuidedRecovery.crash_of_a_majority: r"# On node 3: Start .*\n# Loss: none",
    GuidedRecovery.lost_majority_with_a_survivor_behind_the_archive: r"t-0 from the archive.\n# Loss: records from offset 200 on",
    GuidedRecovery.lost_majority_with_a_survivor_that_missed_an_election: r"t-0 from the archive.\n# Loss: .* offset 200",
    GuidedRecovery.lost_replica_of_two: r"node 2: Continue t-0 from this node's replica",
    GuidedRecovery.emptied_store: r"store replace a\n",
    GuidedRecovery.lost_data_directory_beside_the_only_replica: r"(?s)Fill t-0 from the log.*\n101 messages delivered",
    GuidedRecovery.old_copy: r"cluster rejoin\n",
    GuidedRecovery.two_unequal_survivors: r"node 2: Continue t-0 from this node's replica",
}
for planted, part in ACCIDENTS.items():
    setattr(GuidedRecovery, f"test_{planted.__name__}", lambda test, planted=planted, part=part: test.check(planted, part))

if __name__ == "__main__":
    unittest.main()
