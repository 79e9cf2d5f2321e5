#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Runs tests of interop_test.py against Apache Kafka: what fails there, too, is not chronik's fault.

usage: PYTHONPATH=tests build/python/bin/python tests/clients/against_kafka.py KafkaJs.test_every_codec_keeps_keys_values_and_headers ...
Needs what tests/peers/install_kafka_broker.sh installs. Kafka may list a topic for a moment after it answered that it is deleted:
there the test of admins can fail.
"""

import pathlib
import sys
import tempfile
import types
import unittest

sys.path.insert(0, str(pathlib.Path(__file__).parents[2] / "tools/bench"))

import brokers  # noqa: E402
import interop_test  # noqa: E402
from cluster_nodes import Cluster  # noqa: E402


class KafkaCluster(brokers.Kafka):
    """Looks like Cluster, as far as these tests look."""
    create, partitions, leaders = Cluster.create, Cluster.partitions, Cluster.leaders

    def __init__(self, size=3, more=""):
        super().__init__(size, tempfile.gettempdir(), fsync=False)
        for number in self.clients:
            with self.config(number).open("a") as config:
                config.write(f"default.replication.factor={size}\noffsets.topic.num.partitions=5\n"
                             "group.initial.rebalance.delay.ms=100\n")
        self.nodes = {i: types.SimpleNamespace(address=address, kill=lambda i=i: self.kill(i))
                      for i, address in self.clients.items()}

    def __enter__(self):
        self.start()
        return self

    def __exit__(self, *_):
        self.close()


class KafkaNode(KafkaCluster):
    def __init__(self):
        super().__init__(size=1)
        self.address = self.addresses


if __name__ == "__main__":
    interop_test.OneNode, interop_test.Cluster = KafkaNode, KafkaCluster
    unittest.main(module=interop_test, verbosity=2, warnings="ignore")
