# SPDX-License-Identifier: Apache-2.0
"""Goal: link_kafka reads sources that are throttled, large or old, and keeps a secret from other addresses. (B23)

Method: the test is the plugin's host. The source is a broker behind a relay, which changes responses into those of Kafka.
"""

import contextlib
import unittest

import confluent_kafka

from chronik_process import Chronikd, wait_until
from link_probe import GROUPS, ORIGINS, SHARE_GROUPS, CallError, Probe
from links import QUICK, SMALL, create
from secure_nodes import connect
from source_relay import Relay

PARTITIONS = range(20)
AT_START, AT_END = dict.fromkeys(PARTITIONS, 0), dict.fromkeys(PARTITIONS, 1)
WITH_BATCH, EMPTY, THROTTLED = ("records", 1, True), ("records", 1, False), ("throttled", -1, False)
OFFSET_FETCH, DESCRIBE_SHARE_GROUP_OFFSETS = 9, 90
TOPIC_DENIED, GROUP_DENIED = 29, 30


def withhold(_, response):
    response.update(throttle_time_ms=1, responses=[])


def as_kafka_2_8(_, response):
    response["api_keys"] = [api | {"max_version": 7} if api["api_key"] == OFFSET_FETCH else api
                            for api in response["api_keys"] if api["api_key"] != DESCRIBE_SHARE_GROUP_OFFSETS]


class Source(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.relay = cls.enterClassContext(Relay())
        cls.node = cls.enterClassContext(Chronikd(config=f'{SMALL}[broker]\nadvertised_listener = "{cls.relay.address}"\n'))
        cls.relay.target = cls.node.address
        cls.admin = cls.enterClassContext(contextlib.closing(connect(cls.node.address)))
        create(cls.node.address, "t", len(PARTITIONS))
        create(cls.node.address, "u")
        producer = confluent_kafka.Producer({"bootstrap.servers": cls.node.address, "enable.idempotence": True, **QUICK})
        for partition in PARTITIONS:
            producer.produce("t", b"x", partition=partition)
        producer.flush()
        wait_until(lambda: cls.admin.ask("FindCoordinator", 1, key="g")["error_code"] == 0 and cls.commit(0), 60, "a commit")

    @classmethod
    def commit(cls, number):
        topics = [{"name": "t", "partitions": [{"committed_offset": number}]}]
        response = cls.admin.ask("OffsetCommit", 8, group_id=f"{number:0100}", topics=topics)
        return response["topics"][0]["partitions"][0]["error_code"] == 0

    def setUp(self):
        self.relay.edits.clear()
        self.relay.requests.clear()

    def probe(self, also=None, **options):
        return self.enterContext(Probe(self.relay.address + (f",{also}" if also else ""), **options))

    def with_session(self, **options):
        probe = self.probe(**options)
        probe.describe()
        probe.fetch("t", AT_END)  # finds the route
        self.assert_all(probe.fetch("t", AT_END), EMPTY)
        return probe

    def assert_all(self, outcomes, expected):
        self.assertEqual(set(outcomes.values()), {expected})

    def test_a_session_carries_only_changes(self):
        probe = self.with_session()
        self.assert_all(probe.fetch("t", dict.fromkeys(PARTITIONS[1:], 1)), EMPTY)
        self.assertEqual(probe.fetch("t", AT_END | {7: 0}), dict.fromkeys(PARTITIONS, EMPTY) | {7: WITH_BATCH})
        self.assertEqual([(fetch["session_epoch"], sum(len(topic["partitions"]) for topic in fetch["topics"]))
                          for fetch in self.relay.seen("Fetch")], [(0, 20), (1, 0), (2, 2)])

    def test_an_evicted_session_is_replaced_without_an_error(self):
        probe = self.with_session()
        probe.fetch("t", AT_END)
        self.admin.ask("Fetch", 12, session_id=self.relay.seen("Fetch")[-1]["session_id"], session_epoch=-1)
        self.assert_all(probe.fetch("t", AT_START), WITH_BATCH)
        self.assertEqual(self.relay.seen("Fetch")[-1]["session_epoch"], 0)

    def test_the_first_position_is_served_whatever_the_order_of_the_session(self):
        probe = self.with_session()
        for first in (19, 19, 5, 0):
            self.assertEqual(probe.fetch("t", {first: 0} | AT_START, max_bytes=1)[first], WITH_BATCH)

    def test_positions_that_were_passed_over_are_never_told_as_empty(self):
        probe = self.with_session()
        self.relay.edits["Fetch"] = lambda request, response: request["session_epoch"] < 0 and withhold(request, response)
        outcomes = probe.fetch("t", {19: 0, 18: 0} | AT_START, max_bytes=1)
        self.assertEqual(list(outcomes.values())[:4], [THROTTLED, THROTTLED, WITH_BATCH, EMPTY])

    def test_a_throttle_tells_no_end_and_makes_fetches_smaller(self):
        probe = self.with_session()
        self.relay.requests.clear()
        self.relay.edits["Fetch"] = withhold
        self.assert_all(probe.fetch("t", AT_START), THROTTLED)
        self.relay.edits.clear()
        self.assert_all(probe.fetch("t", AT_START), WITH_BATCH)
        before, after = self.relay.seen("Fetch")
        self.assertLess(after["max_bytes"], before["max_bytes"])
        self.assertEqual(self.relay.seen("Metadata"), [])

    def test_a_lost_connection_is_an_error_even_if_another_address_responds(self):
        for topic in ("t", "u"):  # for another topic, the request that fails is Metadata
            probe = self.with_session(also=self.node.address)
            self.relay.edits["Fetch"] = withhold
            self.assert_all(probe.fetch("t", AT_END), THROTTLED)
            self.relay.cut()
            self.assertRaises(CallError, probe.fetch, topic, {0: 0})
            self.relay.edits.clear()
            self.assert_all(probe.fetch("t", AT_END), EMPTY)

    def test_many_groups_are_read_from_new_and_old_sources(self):
        self.assertTrue(all(map(self.commit, range(150))))
        expected = [f"offset {number:0100} t 0 {number}" for number in range(150)]
        self.assertCountEqual(self.probe().describe(GROUPS, ("offset", "problem")), expected)
        self.assertEqual(len(self.relay.seen("OffsetFetch")), 2)
        self.relay.edits["ApiVersions"] = as_kafka_2_8
        self.assertCountEqual(self.probe().describe(GROUPS, ("offset", "problem")), expected)

    def test_an_unread_group_is_a_problem(self):
        for edit, text in ((lambda _, response: response["groups"].pop(), "lacks group"),
                           (lambda _, response: response["groups"][0].update(error_code=GROUP_DENIED), "GROUP_AUTHORIZATION")):
            self.relay.edits["OffsetFetch"] = edit
            self.assertIn(text, self.probe().describe(GROUPS, "problem")[0])

    def test_share_groups_are_read_or_noted(self):
        def read(parts):
            return self.probe().describe(parts, ("share", "note", "problem"))

        def reset():
            starts = [{"partition_index": p, "start_offset": p % 2} for p in PARTITIONS]
            response = self.admin.ask("AlterShareGroupOffsets", 0, group_id="workers",
                                      topics=[{"topic_name": "t", "partitions": starts}])
            return response["error_code"] == 0 and response["responses"][0]["partitions"][0]["error_code"] == 0

        wait_until(reset, 60, "the share group has an offset")
        self.assertCountEqual(read(GROUPS | SHARE_GROUPS), [f"share workers t {p} {p % 2}" for p in PARTITIONS])
        note = ["note share group 'workers' is not copied; reset its offsets here"]
        self.assertEqual(read(GROUPS), note)
        self.relay.edits["ApiVersions"] = as_kafka_2_8
        self.assertEqual(read(GROUPS | SHARE_GROUPS), note)

    def test_origins_are_told_and_an_unread_topic_holds_up_no_other(self):
        def with_origin(request, response):
            if request["resources"][0]["configuration_keys"] == ["link.origin"]:
                response["results"][0]["configs"] = [{"name": "link.origin", "value": "there"}]
                response["results"][1]["error_code"] = TOPIC_DENIED

        self.relay.edits["DescribeConfigs"] = with_origin
        self.assertEqual(self.probe().describe(0, "config t link."), [])
        self.assertEqual(self.probe().describe(ORIGINS, ("topic", "config t link.", "config u", "note", "problem")),
                         ["topic t", "topic u", "note the source responds with TOPIC_AUTHORIZATION_FAILED for the configs of "
                          "topic 'u'", "config t link.origin there 0"])

    def test_an_untrusted_address_must_be_in_the_file(self):
        file, other = self.node.root / "source.properties", self.enterContext(Relay())
        other.target = self.node.address
        login = "security.protocol=sasl_plaintext\nsasl.mechanism=PLAIN\nsasl.username=link\nsasl.password=planted\n"

        def failure(source, named, host="remote"):
            file.write_text(f"{login}bootstrap.servers={named}\n")
            with Probe(source, file, host) as probe, self.assertRaises(CallError) as caught:
                probe.describe()
            return str(caught.exception)

        for source, named in ((other.address, ""), (other.address, self.relay.address), (other.address, other.address + "0"),
                              (f"{self.relay.address},{other.address}", self.relay.address)):
            self.assertEqual(failure(source, named), "--source-config does not name this source; for a remote command, "
                                                     f"add to it the line bootstrap.servers={source}")
        self.assertEqual(other.clients, [])
        self.assertIn("has no SASL", failure(other.address, f"{self.relay.address}, SASL_PLAINTEXT://{other.address}"))
        self.assertIn("has no SASL", failure(other.address, "", "local"))
        file.write_text("security.protocol=plaintext\n")
        self.assertIn("topic t", self.probe(credentials=file, host="remote").describe())


if __name__ == "__main__":
    unittest.main(verbosity=2)
