# SPDX-License-Identifier: Apache-2.0
"""Goal: a link that passes `link check` can be promoted. (B31)

Method: a relay in front of the source lowers the versions of each API in turn, and changes responses.
"""

import contextlib
import socket
import unittest

from chronik_process import Chronikd
from differential.wire import APIS
from link_pair import CONFIG, PairTest, bound, commit, committed
from links import create
from source_relay import Relay

AUTHORIZER = '[security]\nauthorization = true\nsuper_users = ["User:ANONYMOUS"]\n'
# The lowest version of each that a link can use.
LOWEST = {"Metadata": 10, "Fetch": 12, "ListOffsets": 4, "DescribeConfigs": 1, "ListGroups": 1, "OffsetFetch": 3,
          "DescribeAcls": 1}
NOT_LEADER, TOPIC_DENIED = 6, 29


class Check(PairTest):
    @classmethod
    def setUpClass(cls):
        cls.relay = cls.enterClassContext(Relay())
        config = CONFIG.replace("[broker]\n", f'[broker]\nadvertised_listener = "{cls.relay.address}"\n')
        cls.source = cls.enterClassContext(Chronikd(config=config + AUTHORIZER))
        cls.node = cls.enterClassContext(Chronikd(config=CONFIG + AUTHORIZER))
        cls.relay.target = cls.source.address

    def setUp(self):
        super().setUp()
        self.relay.edits.clear()

    def survey(self, command="check", code=0):
        return self.link(command, "--source", self.relay.address, "--topics", f"{self.name}-.*", "--groups", f"{self.name}-.*",
                         "--acls", code=code).stdout

    def offer_at_most(self, versions):
        highest = {APIS[name].key: version for name, version in versions.items()}

        def lower(_, response):
            offered = (api | {"max_version": highest.get(api["api_key"], api["max_version"])} for api in response["api_keys"])
            response["api_keys"] = [api for api in offered if api["min_version"] <= api["max_version"]]
        self.relay.edits["ApiVersions"] = lower

    def fail_partitions(self, api, topics_field, code):
        def fail(_, response):
            for topic in response[topics_field]:
                for partition in topic["partitions"]:
                    partition["error_code"] = code
        self.relay.edits[api] = fail

    def test_a_missing_version_is_named_before_any_topic_or_group_needs_it(self):
        for name, lowest in LOWEST.items():
            with self.subTest(name):
                self.offer_at_most({name: lowest - 1})
                self.assertIn(f"lacks version {lowest} of {name}", self.survey(code=1))

    def test_a_source_with_the_lowest_versions_is_promoted(self):
        topic = self.topic("orders")
        commit(self.source, self.group, topic, 7)
        self.offer_at_most(LOWEST)
        self.relay.requests.clear()
        self.assertNotIn("note", self.survey())
        checked = {request.name for request in self.relay.requests}
        self.survey("create")
        self.promote()
        self.assertEqual((bound(self.node, topic), committed(self.node, self.group, topic)), (10, 7))
        self.assertEqual({request.name for request in self.relay.requests}, checked)
        self.assertEqual(checked, {"ApiVersions", *LOWEST})
        self.link("delete")

    def test_a_check_reads_no_records_and_takes_no_fetch_session(self):
        self.topic("orders")
        for number in range(16):
            create(self.source.address, f"{self.name}-{number}")
        fetched = []
        self.relay.edits["Fetch"] = lambda _, response: fetched.append(response)
        self.assertNotIn("note", self.survey())
        (response,) = fetched
        self.assertEqual(response["session_id"], 0)
        self.assertEqual([bool(topic["partitions"][0]["records"]) for topic in response["responses"]], [False] * 17)

    def test_a_missing_right_is_a_problem_and_a_passing_failure_is_a_note(self):
        topic = self.topic("orders")
        for api, field in (("Fetch", "responses"), ("ListOffsets", "topics")):
            self.relay.edits.clear()
            self.fail_partitions(api, field, NOT_LEADER)
            self.assertIn(f"topic '{topic}' could not be checked", self.survey())
            self.fail_partitions(api, field, TOPIC_DENIED)
            self.assertIn(f"topic '{topic}' cannot be read", self.survey(code=1))

    def test_a_link_that_is_created_before_its_right_is_granted_copies_afterwards(self):
        topic = self.topic("orders")
        self.fail_partitions("Fetch", "responses", TOPIC_DENIED)
        self.assertIn(f"note: topic '{topic}' cannot be read", self.survey("create"))
        self.relay.edits.clear()
        self.promote()
        self.assertEqual(bound(self.node, topic), 10)
        self.link("delete")

    def test_a_hidden_retention_is_noted(self):
        def hide(_, response):
            for result in response["results"]:
                result["configs"] = [config for config in result["configs"] if not config["name"].startswith("retention.")]

        topic = self.topic("orders")
        self.relay.edits["DescribeConfigs"] = hide
        self.assertIn(f"topic '{topic}': the source hides retention.bytes, retention.ms,", self.survey())

    def test_without_groups_unreachable_brokers_are_a_problem_only_if_none_responds(self):
        self.topic("orders")
        with contextlib.closing(socket.socket()) as deaf:
            deaf.bind(("127.0.0.1", 0))
            broker = {"node_id": 9, "host": "127.0.0.1", "port": deaf.getsockname()[1]}
            options = ("--source", self.relay.address, "--topics", f"{self.name}-.*", "--groups", "")
            self.relay.edits["Metadata"] = lambda _, response: response["brokers"].append(broker)
            self.assertIn("the check of broker 9 failed", self.link("check", *options).stdout)
            self.link("check", *options[:-2], code=1)  # its groups are unknown
            self.relay.edits["Metadata"] = lambda _, response: response.update(brokers=[broker])
            self.assertIn("the check of broker 9 failed", self.link("check", *options, code=1).stdout)


if __name__ == "__main__":
    unittest.main(verbosity=2)
