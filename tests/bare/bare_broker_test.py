# SPDX-License-Identifier: Apache-2.0
"""Goal: the kernel alone is a Kafka broker, and it refuses data that needs a feature without losing any. (B29)

Method: chronikd, linked without features, and the usual one on the same data directory.
"""

import contextlib
import unittest

import confluent_kafka

from chronik_process import BUILD, Chronikd, deadline_for
from cluster_nodes import ClusterTest, admin, read_all
from link_pair import CONFIG, ask, committed
from links import QUICK, create, send
from share_members import ACCEPT, ShareMember

BARE = BUILD / "test/chronikd_bare"
VALUES = [b"a", b"b", b"c"]
SHARE_FETCH, EXIT_NEEDS_OPERATOR = 78, 78


class BareBroker(ClusterTest):
    def with_topic(self, program=None):
        node = Chronikd(config=CONFIG)
        node.program = program
        self.enterContext(node)
        create(node.address, "t")
        send(node.address, "t", VALUES)
        return node

    def assert_refused(self, node, feature):
        self.assertEqual(node.terminate(), 0)
        node.program = BARE
        node.launch()
        self.assertEqual(node.process.wait(deadline_for(30)), EXIT_NEEDS_OPERATOR)
        self.assertIn(f"built without the feature '{feature}'", node.log)
        node.program = None
        node.start()
        self.assertEqual(read_all(node.address, "t"), VALUES)

    def test_it_serves_producers_and_groups_and_nothing_of_a_feature(self):
        node = self.with_topic(BARE)
        settings = {"bootstrap.servers": node.address, "group.id": "g", "auto.offset.reset": "earliest", **QUICK}
        with contextlib.closing(confluent_kafka.Consumer(settings)) as consumer:
            consumer.subscribe(["t"])
            self.assertEqual([one.value() for one in consumer.consume(len(VALUES), deadline_for(30))], VALUES)
            consumer.commit(asynchronous=False)
        self.assertEqual(committed(node, "g", "t"), len(VALUES))
        self.assertNotIn(SHARE_FETCH, [api["api_key"] for api in ask(node, "ApiVersions", 0)["api_keys"]])
        self.assertEqual([admin(node, "GET", path)[0] for path in ("/v1/links", "/v1/queues")], [404, 404])

    def test_it_refuses_a_queue(self):
        node = self.with_topic()
        self.run_ctl(node, "queue", "create", "g", "--topic", "t")
        with contextlib.closing(ShareMember(node.address, "t", "g", "m").join()) as member:
            member.fetch(max_records=1)
            self.assertEqual(member.acknowledge((0, 0, ACCEPT)), 0)
        self.assert_refused(node, "queues")
        with contextlib.closing(ShareMember(node.address, "t", "g", "m").join()) as member:
            self.assertEqual(member.fetch(), [(1, 2, 1)])

    def test_it_refuses_a_link(self):
        source, node = self.with_topic(), self.enterContext(Chronikd(config=CONFIG))
        self.run_ctl(node, "link", "create", "l", "--source", source.address, "--topics", "t")
        self.run_ctl(node, "link", "status", "l", "--wait")
        self.assert_refused(node, "links")
        send(source.address, "t", [b"d"])
        self.run_ctl(node, "link", "status", "l", "--wait")
        self.assertEqual(read_all(node.address, "t"), [*VALUES, b"d"])


if __name__ == "__main__":
    unittest.main(verbosity=2)
