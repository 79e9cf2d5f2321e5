# SPDX-License-Identifier: Apache-2.0
"""Goal: the page of one node shows what the others hold and do, and names a node that is missing.

Method: a topic with its only replica on node 2, and the page of node 1.
"""

import contextlib
import re
import unittest

from chronik_process import wait_until
from cluster_nodes import ClusterTest, SteadyCluster
from secure_nodes import connect
from single_requests import batch_of, create, new_topic, produce

CONFIG = "[groups]\noffsets_topic_partitions = 1\n"
GROUP = "a/b <c>"


def rows_of(page):
    return [" | ".join(re.sub("<[^>]*>", "", cell) for cell in re.findall("<td>(.*?)</td>", row)) for row in page.splitlines()]


class StatusPage(ClusterTest):
    def setUp(self):
        self.cluster = self.enterContext(SteadyCluster(more=CONFIG))
        self.clients = {number: self.enterContext(contextlib.closing(connect(node.address)))
                        for number, node in self.cluster.nodes.items()}
        assignment = {"assignments": [{"partition_index": 0, "broker_ids": [2]}]}
        create(self.clients[2], new_topic("far", partitions=-1, replicas=-1) | assignment)
        for _ in range(3):
            wait_until(lambda: produce(self.clients[2], "far", batch_of([[]], value=bytes(400_000)))["error_code"] == 0,
                       30, "a write")

    def await_row(self, path, pattern, node=1):
        wait_until(lambda: any(re.search(pattern, row) for row in rows_of(self.cluster.nodes[node].http(path)[1])), 30, pattern)

    def test_it_adds_up_all_nodes_and_names_a_missing_one(self):
        for node in 1, 2:  # the node that has the replica counts it once, too
            self.await_row("/", r"^far \| 1 \| 1 \| 0 \| 0 \| 1\.\d MiB", node)
        self.await_row("/", r"^2 \| .* \| far$")  # the client of node 2
        self.await_row("/", r"^3 \| default \|")  # the store of node 3
        self.cluster.nodes[2].kill()
        self.await_row("/", r"^far \| 1 \| 1 \| 1 \| \d \| unknown")
        page = self.cluster.nodes[1].http("/")[1]
        self.assertIn("sizes and rates lack nodes 2", page)
        self.assertIn("The rows of nodes 2 are missing", page)

    def test_a_group_has_a_page_whatever_its_name(self):
        offset = {"name": "far", "partitions": [{"partition_index": 0, "committed_offset": 1}]}

        def commit():
            coordinator = self.clients[1].ask("FindCoordinator", 3, key=GROUP, key_type=0)["node_id"]
            return coordinator in self.clients and self.clients[coordinator].ask(
                "OffsetCommit", 8, group_id=GROUP, generation_id_or_member_epoch=-1,
                topics=[offset])["topics"][0]["partitions"][0]["error_code"] == 0
        wait_until(commit, 30, "the commit")
        link = wait_until(lambda: re.search('href="(groups/[^"]*)"', self.cluster.nodes[1].http("/")[1]), 30, "the link")[1]
        self.await_row("/" + link, r"^far \| 0 \| 1 \| 3 \| 2 \| \d\w+ \| $")
        self.assertIn("Group a/b &#60;c&#62;", self.cluster.nodes[1].http("/" + link)[1])
        self.assertEqual(self.cluster.nodes[1].http("/groups/other")[0], 404)
        self.cluster.nodes[2].kill()
        self.await_row("/" + link, r"^far \| 0 \| 1 \|  \| unknown \|  \| no leader answers")


if __name__ == "__main__":
    unittest.main(verbosity=2)
