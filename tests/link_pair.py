# SPDX-License-Identifier: Apache-2.0
"""A source and a target that the tests of a class share, and single requests about their logs and groups."""

import contextlib
import itertools
import json
import subprocess

from chronik_process import BUILD, Chronikd, deadline_for, wait_until
from cluster_nodes import ClusterTest, admin, ctl
from differential.wire import Connection
from links import create, send

CONFIG = ('[broker]\nshards = 1\n[groups]\noffsets_topic_partitions = 1\ninitial_rebalance_delay = "0s"\n'
          "[transactions]\nstate_topic_partitions = 1\n")
EARLIEST, LATEST = -2, -1
NUMBERS = itertools.count()


def ask(node, api, version, **request):
    with contextlib.closing(Connection(node.address, deadline_for(30))) as connection:
        return connection.ask(api, version, **request)


def bound(node, topic, which=LATEST):
    """The end or the start of partition 0; -1 if there is none."""
    topics = [{"name": topic, "partitions": [{"timestamp": which}]}]
    return ask(node, "ListOffsets", 1, replica_id=-1, topics=topics)["topics"][0]["partitions"][0]["offset"]


def commit(node, group, topic, offset):
    def accepted():
        ask(node, "FindCoordinator", 1, key=group)
        topics = [{"name": topic, "partitions": [{"committed_offset": offset}]}]
        return ask(node, "OffsetCommit", 8, group_id=group, topics=topics)["topics"][0]["partitions"][0]["error_code"] == 0
    wait_until(accepted, 30, f"a commit of {group}")


def committed(node, group, topic):
    def loaded():
        response = ask(node, "OffsetFetch", 7, group_id=group, topics=[{"name": topic, "partition_indexes": [0]}])
        return response["error_code"] == 0 and response["topics"][0]["partitions"][0]
    return wait_until(loaded, 30, f"the coordinator of {group}")["committed_offset"]


def produce_json(node, topic, lines):
    command = [BUILD / "bin/chronikctl", "--bootstrap", node.address, "--timeout", "60", "produce", topic, "--json"]
    return subprocess.run(command, input=lines, capture_output=True, text=True, check=False)


class PairTest(ClusterTest):
    """Each test has its own link, whose name begins the names of its topics and groups."""

    @classmethod
    def setUpClass(cls):
        cls.source, cls.node = (cls.enterClassContext(cls.make_node()) for _ in range(2))

    @staticmethod
    def make_node():
        return Chronikd(config=CONFIG)

    def setUp(self):
        self.name = f"l{next(NUMBERS)}"
        self.group = f"{self.name}-group"

    def tearDown(self):
        admin(self.node, "POST", "/v1/links/promote", {"name": self.name, "accept_loss": True})

    def topic(self, suffix, records=10, **more):
        topic = f"{self.name}-{suffix}"
        create(self.source.address, topic, **more)
        self.write(self.source, topic, records)
        return topic

    def write(self, node, topic, records):
        self.assertEqual(send(node.address, topic, [b"%d" % n for n in range(records)]), [])

    def link(self, command, *options, code=0):
        result = ctl(self.node, "link", command, self.name, *options)
        self.assertEqual(result.returncode, code, f"{command} {options}: {result.stdout}{result.stderr}")
        return result

    def start_link(self, *options):
        self.link("create", "--source", self.source.address, "--topics", f"{self.name}-.*", "--groups", f"{self.name}-.*",
                  *options)
        self.catch_up()

    def catch_up(self):
        return self.link("status", "--wait", "--within", int(deadline_for(60))).stdout

    def promote(self, *options, code=0):
        return self.link("promote", "--wait", "--within", int(deadline_for(60)), *options, code=code)

    def pause(self):
        """The restart ends the fetches that are in progress."""
        self.link("pause")
        self.node.restart()

    def status(self):
        return next(link for link in admin(self.node, "GET", "/v1/links")[1]["links"] if link["name"] == self.name)

    def phases(self):
        return {topic["name"]: topic["phase"] for topic in self.status()["topics"]}

    def health(self):
        return json.dumps(admin(self.node, "GET", "/v1/cluster/health")[1])

    def refused(self, *command):
        """Runs a command here that must fail because of the link."""
        result = ctl(self.node, *command)
        self.assertEqual(result.returncode, 1, result)
        self.assertRegex(result.stdout + result.stderr, "link|POLICY_VIOLATION")
