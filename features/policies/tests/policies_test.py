# SPDX-License-Identifier: Apache-2.0
"""Goal: every way to create or change a topic passes the policy, whose rules change without a restart.

Method: three real nodes with policy_rules. An API that needs a right to create or alter must be in one of the tables below.
"""

import contextlib
import itertools
import json
import pathlib
import re
import subprocess
import tempfile
import unittest

from chronik_process import wait_until
from cluster_nodes import ClusterTest, SteadyCluster, admin, await_healthy, ctl
from secure_nodes import connect
from single_requests import configure, create, new_topic
from streams_members import StreamsMember, counting, details

ROOT = pathlib.Path(__file__).parents[3]
BROKER, POLICY_VIOLATION = 4, 44
RULES = """[[rules]]
prefix = "shop"
name_pattern = '[a-z]+'
replicas = { max = 1 }
partitions = { max = 2 }
configs = { "retention.ms" = { max = 604800000 } }
[[rules]]
prefix = "team"
total_partitions = 3
"""
FOR_EVER = {"retention.ms": "-1"}
MOVE = {"name": "shop", "partitions": [{"partition_index": 0, "replicas": [1, 2]}]}
WITH_VALIDATE_ONLY = {
    "CreateTopics": lambda client, **more: create(client, new_topic("shopping", FOR_EVER), **more)[0],
    "CreatePartitions": lambda client, **more: client.ask(
        "CreatePartitions", 3, topics=[{"name": "shop", "count": 3, "assignments": None}], **more)["results"][0],
    "AlterConfigs": lambda client, **more: configure(client, "shop", FOR_EVER, "AlterConfigs", **more),
    "IncrementalAlterConfigs": lambda client, **more: configure(client, "shop", FOR_EVER, **more),
}
VIOLATIONS = WITH_VALIDATE_ONLY | {
    "Metadata": lambda client: client.ask("Metadata", 9, topics=[{"name": "shop7"}], allow_auto_topic_creation=True)["topics"][0],
    "AlterPartitionReassignments": lambda client: client.ask(
        "AlterPartitionReassignments", 0, topics=[MOVE])["responses"][0]["partitions"][0],
}
REPORT_IN_A_STATUS = {"StreamsGroupHeartbeat"}
CHANGE_NO_TOPIC = {"WriteTxnMarkers", "CreateAcls", "DeleteAcls", "AlterReplicaLogDirs", "ElectLeaders", "AlterClientQuotas",
                   "AlterUserScramCredentials", "UpdateFeatures", "UnregisterBroker"}


class PolicyTest(ClusterTest):
    @classmethod
    def setUpClass(cls):
        cls.rules = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory())) / "rules.toml"
        cls.rules.write_text(RULES)
        config = f'[plugins.topic_policy]\nplugin = "policy_rules"\nrules_file = "{cls.rules}"\n'
        nodes = cls.enterClassContext(SteadyCluster(more=config)).nodes.values()
        await_healthy(nodes)
        cls.clients = [cls.enterClassContext(contextlib.closing(connect(node.address))) for node in nodes]
        cls.node, cls.client = next(iter(nodes)), cls.clients[0]


class Policies(PolicyTest):
    def test_the_tables_cover_the_apis(self):
        source = "".join(path.read_text() for path in (ROOT / "kernel/api/table.cc", *ROOT.glob("features/*/node/apis.cc")))
        rows = re.findall(r'\{\d+,\s+"(\w+)",[^"]*?Rule\(([^)]*)\)', source)
        self.assertEqual({name for name, rights in rows if re.search("kCreate|kAlter", rights)},
                         {*VIOLATIONS, *REPORT_IN_A_STATUS, *CHANGE_NO_TOPIC})

    def test_the_internal_topics_of_a_streams_group_pass_the_policy(self):
        self.assertEqual(create(self.client, new_topic("clicks"))[0]["error_code"], 0)

        def reported():
            self.client.ask("FindCoordinator", 1, key="app")
            coordinators = [client for client in self.clients
                            if client.ask("StreamsGroupDescribe", 0, group_ids=["app"])["groups"][0]["error_code"] in (0, 69)]
            return coordinators and details(StreamsMember(coordinators[0], "app", "m", counting("clicks", "shop-1")).beat())
        self.assertRegex(wait_until(reported, 30, "a coordinator"), r"Creation failed: shop-1 \(.*rule")

    def test_every_way_passes_the_policy(self):
        self.assertEqual(create(self.client, new_topic("shop"))[0]["error_code"], 0)
        for api, violate in VIOLATIONS.items():
            for more in ({}, {"validate_only": True})[:1 + (api in WITH_VALIDATE_ONLY)]:
                with self.subTest(api, **more):
                    answer = violate(self.client, **more)
                    self.assertEqual(answer["error_code"], POLICY_VIOLATION)
                    self.assertTrue(api == "Metadata" or "rule" in answer["error_message"], answer)
        self.assertIn("rule", ctl(self.node, "topic", "add-replicas", "shop").stderr)
        events = admin(self.node, "GET", "/v1/events?about=topic&subject=shop")[1]["events"]
        self.assertEqual(sum(event["count"] for event in events), len(VIOLATIONS) + 1)
        self.assertIn("creation by User:ANONYMOUS", events[-1]["detail"])
        self.assertNotIn("shop", ctl(self.node, "policy", "check").stdout)

    def test_a_sum_holds_within_a_request_and_through_other_nodes(self):
        for validate_only in True, False:
            answers = create(self.client, *(new_topic(f"team{i}") for i in range(4)), validate_only=validate_only)
            self.assertEqual([answer["error_code"] for answer in answers], [0, 0, 0, POLICY_VIOLATION])
        self.assertEqual(create(self.clients[1], new_topic("team4"))[0]["error_code"], POLICY_VIOLATION)
        self.client.ask("DeleteTopics", 5, topic_names=["team0"], timeout_ms=60000)
        self.assertEqual(create(self.clients[2], new_topic("team4"))[0]["error_code"], 0)

    def test_rules_change_and_a_faulty_file_leaves_them_in_force(self):
        def save(text):
            self.rules.with_suffix(".new").write_text(text)
            self.rules.with_suffix(".new").replace(self.rules)

        def refused():
            return create(self.client, new_topic("lab", partitions=2), validate_only=True)[0]["error_code"] == POLICY_VIOLATION

        more = RULES + '[[rules]]\nprefix = "lab"\npartitions = 1\n'
        save(more)
        wait_until(refused, 30, "the new rule")
        save("[[rules")
        wait_until(lambda: "policy_trouble" in json.dumps(admin(self.node, "GET", "/v1/cluster/health")), 30, "health")
        self.assertTrue(refused())
        checked = subprocess.run([*self.node.command(), "--check-config"], capture_output=True, text=True, check=False)
        self.assertEqual(checked.returncode, 78, checked.stderr)
        save(more + 'mode = "warn"\n')
        wait_until(lambda: not refused(), 30, "the rule only warns")
        self.assertEqual(create(self.client, new_topic("lab", partitions=2))[0]["error_code"], 0)
        self.assertRegex(self.run_ctl(self.node, "event", "list"), "topic +lab +warned")


class BrokerDefaults(PolicyTest):
    def test_a_broker_default_gets_round_no_rule(self):
        def set_default(broker, configs, api="IncrementalAlterConfigs", **more):
            resource = {"resource_type": BROKER, "resource_name": broker, "configs": new_topic("", configs)["configs"]}
            return self.client.ask(api, 1, resources=[resource], **more)["responses"][0]

        self.assertEqual(create(self.client, new_topic("shopheir"))[0]["error_code"], 0)
        for broker, api, only in itertools.product(("", "3"), ("AlterConfigs", "IncrementalAlterConfigs"), (True, False)):
            answer = set_default(broker, {"log.retention.ms": "-1"}, api, validate_only=only)
            self.assertEqual(answer["error_code"], POLICY_VIOLATION)
            self.assertRegex(answer["error_message"], "topic 'shopheir' inherits .*retention.ms must be at most")
        self.assertEqual(set_default("", {"log.retention.bytes": "1000000"})["error_code"], 0)

        # A default that no topic inherits is allowed, and then counts at every broker.
        self.assertEqual(configure(self.client, "shopheir", {"retention.ms": "1000"})["error_code"], 0)
        self.assertEqual(set_default("3", {"log.retention.ms": "-1"})["error_code"], 0)
        for answer in create(self.client, new_topic("shoplater"))[0], configure(self.client, "shopheir", {}, "AlterConfigs"):
            self.assertIn("unlimited (with the defaults of broker 3)", answer["error_message"])


if __name__ == "__main__":
    unittest.main(verbosity=2)
