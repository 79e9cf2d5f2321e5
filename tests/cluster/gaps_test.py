# SPDX-License-Identifier: Apache-2.0
"""Gaps in a compacted log reach every kind of replica: one that was down, a damaged one, and one whose store has no gaps."""

import pathlib
import shutil
import unittest

from age.client import TOPIC, Client, batches_in
from age.loads import KEYS, transact
from broker_metrics import scrape, total
from chronik_process import plugins_with, wait_until
from cluster_nodes import ClusterTest, SteadyCluster, admin, ctl, read_records

OLD_STORE = pathlib.Path(__file__).parents[1] / "fixtures/frozen/1_0/store_c.so"
OPTIONS = ('replication_factor = 3\n[broker]\nlog_cleaner_backoff = "100ms"\n[transactions]\nstate_topic_partitions = 1\n'
           '[raft.advanced]\nreplica_lag_max_ms = 2000\n')
CONFIGS = {"cleanup.policy": "compact", "max.compaction.lag.ms": "200", "delete.retention.ms": "100"}
ROUNDS = 8
PASSES = "chronik_scrub_passes_total"
COMPACTED_BATCHES = 2 * len(KEYS)  # a record and a marker of each producer


class Gaps(ClusterTest):
    def setUp(self):
        self.cluster = self.enterContext(SteadyCluster(more=OPTIONS))
        self.cluster.create(TOPIC)
        self.lead(1)
        self.client.configure(CONFIGS)
        self.client.call("FindCoordinator", 1, key="any", key_type=1)
        self.lead(1, "__transaction_state")

    def lead(self, number, topic=TOPIC):
        node = self.cluster.nodes[number]
        wait_until(lambda: admin(node, "POST", f"/v1/partitions/{topic}/0/transfer", {"to": number})[0] == 200, 60,
                   f"node {number} leads")
        self.client = Client(node.address)
        self.addCleanup(self.client.close)

    def write(self):
        self.live = sorted(transact(self.client, [[b"committed"] * len(KEYS)] * ROUNDS, commit=True))
        transact(self.client, [[b"aborted"] * len(KEYS)] * ROUNDS, commit=False)

    def await_batches(self, count):
        wait_until(lambda: sum(len(list(batches_in(part["records"]))) for part in self.client.scan()) == count, 60,
                   f"a consumer gets {count} batches")

    def check_served_by(self, number):
        self.lead(number)
        self.await_batches(COMPACTED_BATCHES)
        records = read_records(self.cluster.nodes[number].address, TOPIC)
        self.assertEqual([(offset, value) for offset, _, value in records], [(offset, b"committed") for offset in self.live])

    def rebuild(self, number):
        node = self.cluster.nodes[number]
        node.await_event(lambda: ctl(node, "cluster", "safe-to-stop").returncode == 0, 60, "safe to stop")
        node.terminate()
        shutil.rmtree(node.data_dir)
        node.start(60)
        self.await_in_sync(self.cluster, TOPIC, number, [1, 2, 3])

    def test_markers_wait_for_a_replica_that_is_down(self):
        self.cluster.nodes[3].terminate()
        self.write()
        self.await_batches((1 + 2 * ROUNDS) * len(KEYS))
        self.write()
        self.await_batches((1 + 4 * ROUNDS) * len(KEYS))
        self.cluster.nodes[3].start(60)
        for number in (1, 3):
            self.check_served_by(number)

    def test_a_store_without_gaps_takes_them_and_passes_them_on(self):
        self.write()
        for number in (2, 1):
            self.check_served_by(number)
        self.cluster.nodes[3].env |= {"CHRONIK_BROKER_PLUGIN_DIR": str(plugins_with(OLD_STORE)),
                                      "CHRONIK_PLUGINS_LOG_STORE_PLUGIN": "store_c"}
        self.rebuild(3)
        self.check_served_by(3)
        self.rebuild(2)
        self.check_served_by(2)

    def test_damaged_gaps_are_repaired(self):
        self.write()
        for number in (3, 1):
            self.check_served_by(number)
        node = self.cluster.nodes[3]
        node.terminate()
        for index in node.data_dir.glob("**/groups/*/*-*-*.rix"):
            rows = bytearray(index.read_bytes())
            for position in range(0, min(len(rows) // 64, 10) * 64, 64):
                rows[position + 20] ^= 1
            index.write_bytes(rows)
        node.env["CHRONIK_BROKER_LOG_SCRUB_INTERVAL"] = "1s"
        node.start(60)
        node.await_log("are repaired", 60)
        # A leader that finds more damage hands over, so the scrubber has to finish first.
        for labels, passes in scrape(node)[PASSES]:
            node.await_event(lambda labels=labels, passes=passes: total([node], PASSES, **labels) > passes, 60, "a whole pass")
        self.check_served_by(3)


if __name__ == "__main__":
    unittest.main(verbosity=2)
