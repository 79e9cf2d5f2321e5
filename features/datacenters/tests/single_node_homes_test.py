# SPDX-License-Identifier: Apache-2.0
"""Goal: with one node in each datacenter, acks=all is answered from one disk only if an operator has chosen that.

Method: three real nodes on loopback.
"""

import subprocess
import unittest

import confluent_kafka
from confluent_kafka.admin import AdminClient, NewTopic

from chronik_process import deadline_for, wait_until
from cluster_nodes import ClusterTest, SteadyCluster, admin, await_healthy, ctl, read_all

EXIT_CONFIG = 78


class ThreeSites(SteadyCluster):
    def __init__(self, mode_line):
        super().__init__(more='[cluster.datacenters]\nprimary = "site1"\n' + mode_line)

    def peer(self, number, client, rpc):
        return f'{{ id = {number}, addr = "{client}", rpc_addr = "{rpc}", datacenter = "site{number}" }}'

    def await_formed(self):
        one = self.nodes[1]
        one.await_event(lambda: admin(one, "GET", "/v1/datacenters")[1]["state"] == "steady", 60, "the cluster is stretched")


def produce(node, topic, value):
    """The code of the error, or None."""
    producer = confluent_kafka.Producer({"bootstrap.servers": node.address, "acks": "all", "retries": 0, "log_level": 0})
    errors = []
    producer.produce(topic, value, on_delivery=lambda error, _: errors.append(error))
    producer.flush(deadline_for(60))
    return errors[0] and errors[0].code()


class SingleNodeHomes(ClusterTest):
    def test_a_new_cluster_must_name_its_mode(self):
        cluster = ThreeSites("")
        self.addCleanup(cluster.__exit__, None, None, None)
        node = cluster.nodes[1]
        for more in ([], ["--check-config"]):
            ended = subprocess.run(node.command() + more, env=node.env, capture_output=True, text=True, check=False,
                                   timeout=deadline_for(30))
            self.assertEqual(ended.returncode, EXIT_CONFIG)
            self.assertIn('Write replication_mode = "sync"', ended.stderr)

    def test_a_topic_gets_its_own_minimum_and_the_lowered_default_is_reported(self):
        with ThreeSites('replication_mode = "async"\n') as cluster:
            one, two, three = cluster.nodes.values()
            client = AdminClient({"bootstrap.servers": one.address, "log_level": 0})
            topics = [NewTopic("plain", 1, 3), NewTopic("strict", 1, 3, config={"min.insync.replicas": "2"})]
            for created in client.create_topics(topics, operation_timeout=deadline_for(20)).values():
                created.result()
            await_healthy(cluster.nodes.values())
            self.await_warning(one, "in 1 partitions, such as plain-0: for 1 instead of 2")

            wait_until(lambda: ctl(two, "cluster", "safe-to-stop").returncode == 0, 60, "one learner can be spared")
            three.kill()
            wait_until(lambda: "min.insync.replicas is 2" in ctl(two, "cluster", "safe-to-stop").stdout, 60, "node 2 is needed")
            self.assertIsNone(produce(one, "strict", b"twice"))
            two.kill()
            wait_until(lambda: cluster.partitions("strict", 1)[0].isrs == [1], 60, "node 1 is alone")
            self.assertEqual(produce(one, "strict", b"once"), confluent_kafka.KafkaError.NOT_ENOUGH_REPLICAS)
            self.assertIsNone(produce(one, "plain", b"once"))

            # As in a cluster that an earlier release has stretched.
            cluster.config.write_text(cluster.config.read_text().replace('replication_mode = "async"\n', ""))
            cluster.start([2, 3])
            await_healthy(cluster.nodes.values())
            self.assertEqual(read_all(cluster.addresses, "strict"), [b"twice"])
            added = self.run_ctl(two, "cluster", "add", 4, "--addr", "127.0.0.1:1", "--datacenter", "site1")
            self.assertIn('replication_mode = "async"', added)


if __name__ == "__main__":
    unittest.main(verbosity=2)
