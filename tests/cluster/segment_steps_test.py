# SPDX-License-Identifier: Apache-2.0
"""Goal: retention by whole segments keeps the bounds on erasing and on the disk, on every replica. Method: three nodes,
and a search of their files."""

import pathlib
import time
import unittest

import confluent_kafka

from chronik_process import wait_until
from cluster_nodes import ClusterTest, SteadyCluster, admin

DAY_MS = 86_400_000
KIB = 1 << 10
EXPIRED = b"<expired>"
SETTINGS = """replication_factor = 3
[broker]
log_retention_check_interval = "100ms"
[plugins.log_store]
journal_file_size = "1MiB"
"""
ERASE_DELAY = "CHRONIK_PLUGINS_LOG_STORE_ERASE_DELAY"


def holds_expired(node):
    try:
        return any(EXPIRED in path.read_bytes() for path in pathlib.Path(node.data_dir).rglob("*") if path.is_file())
    except FileNotFoundError:
        return True  # the store has replaced a file meanwhile


def replica(node):
    status, answer = admin(node, "GET", "/v1/partitions?topic=t")
    return answer["partitions"][0].get("local", {}) if status == 200 else {}


def is_truncated(node, start):
    state = replica(node)
    return state.get("log_start_offset") == start and state["first_index"] > start


class Erasure(ClusterTest):
    def check(self, configs, records, start, restarts=False):
        """Writes one batch for each pair of value and age in days, and expects the log to begin at `start`."""
        cluster = SteadyCluster(more=SETTINGS)
        for node in cluster.nodes.values():
            node.env[ERASE_DELAY] = "1h" if restarts else "1s"
        with cluster:
            self.run_ctl(cluster.nodes[1], "topic", "create", "t", "--config", "retention.ms=-1",
                         "--config", "segment.bytes=2097152")
            producer = confluent_kafka.Producer({"bootstrap.servers": cluster.addresses, "enable.idempotence": True,
                                                 "batch.num.messages": 1, "log_level": 0})
            now = int(time.time() * 1000)
            for value, days in records:
                producer.produce("t", value, partition=0, timestamp=now - days * DAY_MS)
            self.assertEqual(producer.flush(60), 0)
            self.run_ctl(cluster.nodes[1], "topic", "config", "set", "t", *configs)
            for node in cluster.nodes.values():
                wait_until(lambda node=node: is_truncated(node, start), 60, "the first segment is deleted")
                if restarts:
                    self.assertEqual(node.terminate(), 0)
                    node.env[ERASE_DELAY] = "1s"
                    node.start()
                wait_until(lambda node=node: not holds_expired(node), 60, "its records leave all files")

    def test_a_segment_that_is_too_old_is_erased_at_once(self):
        self.check([f"retention.ms={DAY_MS}"], [(EXPIRED, 20), (EXPIRED, 15), (b"kept", 5), (b"kept", 0)], 2)

    def test_a_node_that_stops_before_it_has_erased_does_so_after_its_start(self):
        self.check([f"retention.ms={DAY_MS}"], [(EXPIRED, 20), (EXPIRED, 15), (b"kept", 0)], 2, restarts=True)

    def test_a_segment_that_is_too_much_is_erased_at_once(self):
        records = [(EXPIRED.ljust(100 * KIB), 0)] * 20 + [(b"kept".ljust(100 * KIB), 0)] * 15
        self.check([f"retention.bytes={100 * KIB}"], records, 20)


if __name__ == "__main__":
    unittest.main()
