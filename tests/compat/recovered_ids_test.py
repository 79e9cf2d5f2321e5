# SPDX-License-Identifier: Apache-2.0
"""Goal: librdkafka's transactions lose no record after a forced recovery has cost their coordinator an epoch.

Method: nodes 3 to 5 have the coordinator's log, and node 1 has the data. Node 3 is recovered with an outdated log. Then node 4
coordinates, which may run another version.
"""

import shutil
import unittest

import confluent_kafka
from confluent_kafka.admin import AdminClient, NewTopic

from chronik_process import BUILD, deadline_for, wait_until
from cluster_nodes import ClusterTest, admin, await_healthy, ctl, read_all
from releases import LAST, build_of
from stored_nodes import StoredNodes

STATE = "__transaction_state"


def commit_with_new_producer(node, value):
    producer = confluent_kafka.Producer({"bootstrap.servers": node.address, "transactional.id": "x", "log_level": 0})
    producer.init_transactions(deadline_for(60))
    producer.begin_transaction()
    producer.produce("t", value)
    producer.commit_transaction(deadline_for(60))


class RecoveredIds(ClusterTest):
    def check(self, survivor=BUILD, others=BUILD):
        def insist(node, *arguments):
            command = ("partitions", *arguments, "--topic", STATE, "--partition", 0)
            wait_until(lambda: ctl(node, *command).returncode == 0, 60, command)

        def await_records(*values):
            wait_until(lambda: read_all(nodes[1].address, "t") == list(values), 60, f"the topic has {values}")

        with StoredNodes(5, others) as cluster:
            nodes = cluster.nodes
            nodes[3].programs = survivor
            for node in nodes.values():
                node.env["CHRONIK_TRANSACTIONS_STATE_TOPIC_PARTITIONS"] = "1"
            cluster.stop_balancing()
            cluster.start()
            await_healthy(nodes.values())
            client = AdminClient({"bootstrap.servers": nodes[1].address, "log_level": 0})
            topic = NewTopic("t", 1, replica_assignment=[[1]], config={"min.insync.replicas": "1"})
            client.create_topics([topic], operation_timeout=deadline_for(20))["t"].result()
            commit_with_new_producer(nodes[1], b"known")
            await_records(b"known")
            insist(nodes[1], "move", "--replicas", "3,4,5", "--wait")
            insist(nodes[1], "transfer", "--to", 3)  # so it has the whole log
            wait_until(lambda: admin(nodes[3], "GET", "/v1/broker/safe-to-stop")[0] == 200, 60, "node 3 may stop")
            nodes[3].kill()
            commit_with_new_producer(nodes[1], b"forgotten")
            await_records(b"known", b"forgotten")

            for lost in (nodes[4], nodes[5]):
                lost.kill()
                shutil.rmtree(lost.data_dir)
            for number in (3, 4, 5):
                nodes[number].start(60)
            insist(nodes[3], "recover", "--accept-loss")
            await_healthy(nodes.values())
            insist(nodes[1], "transfer", "--to", 4)
            commit_with_new_producer(nodes[1], b"new")  # with the forgotten epoch, it would pass for a duplicate
            await_records(b"known", b"forgotten", b"new")


class Current(RecoveredIds):
    def test_the_next_producer_loses_nothing(self):
        self.check()


class WithRelease(RecoveredIds):
    def test_the_last_release_is_recovered(self):
        self.check(survivor=build_of(LAST.name))

    def test_the_last_release_takes_over(self):
        self.check(others=build_of(LAST.name))


if __name__ == "__main__":
    unittest.main()
