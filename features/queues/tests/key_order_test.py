# SPDX-License-Identifier: Apache-2.0
"""Goal: with share.ordering=key, a record comes only when the earlier ones of its key are done, no key holds up another,
and operators see which keys wait. (B38)

Method: single requests to a real broker. The swarm covers faults, and interop_key_order_test.py real clients.
"""

import json
import unittest

from kafka.record import MemoryRecords

from chronik_process import Chronikd, deadline_for, wait_until
from cluster_nodes import ClusterTest, admin
from differential.wire import Connection
from record_batches import Record, make_batch
from share_members import ACCEPT, REJECT, RELEASE, ShareMember, configure, partitions_of

INVALID_RECORD_STATE = 121
GZIP = 1
LONG_PAUSE = {"share.retry.backoff.ms": 900000}


def offsets_of(ranges):
    return [offset for first, last, _ in ranges for offset in range(first, last + 1)]


class KeyOrder(ClusterTest):
    def start_node(self, *arguments):
        self.node = self.enterContext(Chronikd(list(arguments), config="[groups]\noffsets_topic_partitions = 1\n"))
        self.run_ctl(self.node, "topic", "create", "t")

    def start(self, configs=None):
        """Returns a member."""
        self.start_node()
        self.configure({"share.ordering": "key"} | (configs or {}))
        return self.member().join()

    def ask(self, *api, **request):
        connection = Connection(self.node.address, deadline_for(30))
        self.addCleanup(connection.close)
        return connection.ask(*api, **request)

    def configure(self, configs):
        self.assertEqual(configure(self.ask, "g", configs)["error_code"], 0)

    def member(self, name="m"):
        member = ShareMember(self.node.address, "t", "g", name)
        self.addCleanup(member.close)
        return member

    def produce(self, keys, size=1, codec=0):
        """Writes one batch, with a record for each letter. '-' has no key."""
        records = [Record(None, None if key == "-" else key.encode(), bytes(size), [("own", b"header")]) for key in keys]
        data = [{"name": "t", "partition_data": [{"records": make_batch(records, codec=codec)}]}]
        response = self.ask("Produce", 9, acks=-1, timeout_ms=60000, topic_data=data)
        self.assertEqual(response["responses"][0]["partition_responses"][0]["error_code"], 0)

    def await_offsets(self, member):
        return offsets_of(wait_until(member.fetch, 30, "records"))

    def await_warning_of(self, text):
        self.node.await_event(lambda: text in json.dumps(admin(self.node, "GET", "/v1/cluster/health")[1]), 30, text)

    def test_members_share_the_keys_and_get_each_in_order(self):
        first, second = self.start(), self.member("other")
        self.produce("aab--", size=100, codec=GZIP)
        self.produce("ba")
        self.assertEqual(offsets_of(first.fetch(max_records=1)), [0])
        self.assertEqual(offsets_of(second.fetch()), [2, 3, 4])
        self.assertEqual(second.acknowledge((2, 4, ACCEPT)), 0)
        self.assertEqual(offsets_of(second.fetch()), [5])
        self.assertEqual(second.acknowledge((5, 5, ACCEPT)), 0)
        second.begin_fetch()
        self.assertEqual(first.acknowledge((0, 0, ACCEPT)), 0)
        self.assertEqual(offsets_of(second.fetched()), [1])
        self.assertEqual(offsets_of(second.fetch((1, 1, ACCEPT))), [6])

    def test_a_resting_job_blocks_only_its_key_also_after_a_crash(self):
        member = self.start(LONG_PAUSE)
        self.produce("abab")
        self.assertEqual(offsets_of(member.fetch()), [0, 1])
        self.assertEqual(member.acknowledge((0, 1, RELEASE, ACCEPT)), 0)
        self.node.kill()
        self.node.start()
        member = self.member()
        self.assertEqual(self.await_offsets(member), [3])
        self.assertEqual(member.acknowledge((3, 3, ACCEPT)), 0)
        self.configure({"share.retry.backoff.ms": 1})
        self.assertEqual(self.await_offsets(member), [0])
        self.assertEqual(offsets_of(member.fetch((0, 0, ACCEPT))), [2])

    def test_a_dead_job_blocks_its_key_until_its_letter_is_written(self):
        member = self.start({"errors.deadletterqueue.topic.name": "dead"})
        self.produce("aa")
        member.fetch()
        self.assertEqual(member.acknowledge((0, 0, REJECT)), 0)
        self.await_warning_of("does not exist")
        self.produce("b")
        self.assertEqual(offsets_of(member.fetch()), [2])
        self.run_ctl(self.node, "topic", "create", "dead", "--config", "errors.deadletterqueue.group.enable=true")
        self.assertEqual(offsets_of(member.fetch((2, 2, ACCEPT))), [1])

    def describe(self):
        return json.loads(self.run_ctl(self.node, "queue", "describe", "g", "--format", "json"))

    def drain(self, member, jobs):
        """Accepts so many jobs, and returns their offsets."""
        offsets = []
        while len(offsets) < jobs:
            ranges = wait_until(member.fetch, 30, "records")
            self.assertEqual(member.acknowledge(*((first, last, ACCEPT) for first, last, _ in ranges)), 0)
            offsets += offsets_of(ranges)
        return offsets

    def stick(self, waiting):
        """Returns a member of a queue whose job 0 rests, with so many of its key behind it."""
        member = self.start(LONG_PAUSE | {"share.partition.max.record.locks": 4})
        self.produce("h" * (1 + waiting))
        self.assertEqual(offsets_of(member.fetch()), [0])
        self.assertEqual(member.acknowledge((0, 0, RELEASE)), 0)
        self.produce("ab")
        self.assertEqual(self.drain(member, 2), [waiting + 1, waiting + 2])
        return member

    def test_a_failing_key_holds_up_no_other_and_keeps_its_jobs_through_a_crash(self):
        self.stick(200)
        self.node.kill()
        self.node.start()
        member = self.member()
        self.produce("hc")
        self.assertEqual(self.drain(member, 1), [204])
        described = self.describe()
        self.assertEqual(described["blockers"],
                         [{"topic": "t", "partition": 0, "offset": 0, "waiting": 201, "window": 4, "key": "h"}])
        self.assertEqual([(row["start_offset"], row["lag"]) for row in described["partitions"]], [(0, 202)])
        self.assertRegex(self.run_ctl(self.node, "queue", "describe", "g"), r"WAITING +WINDOW +KEY\nt +0 +0 +201 +4 +h\n")
        self.configure({"share.retry.backoff.ms": 1})
        self.assertEqual(self.drain(member, 202), [*range(201), 203])

    def test_waiting_jobs_outlast_the_key_order(self):
        member = self.stick(10)
        self.configure({"share.ordering": "none"})
        self.assertEqual(offsets_of(member.fetch()), [1, 2, 3])
        self.assertEqual(member.acknowledge((1, 3, ACCEPT)), 0)
        self.assertEqual(self.drain(member, 7), list(range(4, 11)))

    def test_compacted_waiting_jobs_count_as_given_up(self):
        member = self.start()
        self.run_ctl(self.node, "broker", "config", "set", "log.cleaner.backoff.ms=100")
        for _ in range(3):
            self.produce("a" * 100)
        self.assertEqual(offsets_of(member.fetch()), [0])
        self.run_ctl(self.node, "topic", "config", "set", "t", "cleanup.policy=compact", "max.compaction.lag.ms=1000")
        wait_until(lambda: self.run_ctl(self.node, "consume", "t").count("\n") == 1, 60, "the compaction")
        self.assertEqual(member.acknowledge((0, 0, ACCEPT)), 0)
        self.assertEqual(self.await_offsets(member), [299])
        self.assertEqual(member.acknowledge((299, 299, ACCEPT)), 0)
        self.assertEqual([(row["lag"], row["given_up"]) for row in admin(self.node, "GET", "/v1/queues")[1]["queues"]],
                         [(0, 298)])

    def test_deleted_waiting_jobs_count_as_given_up(self):
        member = self.stick(10)
        self.run_ctl(self.node, "topic", "delete-records", "t", "--before", 9, "--execute")
        self.assertEqual(self.drain(member, 2), [9, 10])
        wait_until(lambda: [(row["lag"], row["given_up"]) for row in admin(self.node, "GET", "/v1/queues")[1]["queues"]] ==
                   [(0, 9)], 30, "the figures")

    def test_a_key_that_is_far_behind_shares_its_response(self):
        member = self.start()
        for _ in range(20):
            self.produce("h" * 10, size=1000)
        self.produce("a")
        self.assertEqual(offsets_of(member.fetch()), [0, 200])

    def test_a_failing_key_fills_the_window_until_the_upgrade(self):
        self.start_node("--version-compat=5")
        self.configure({"share.ordering": "key", "share.partition.max.record.locks": 4} | LONG_PAUSE)
        member = self.member().join()
        self.produce("hhhaahhb")
        self.assertEqual(offsets_of(member.fetch()), [0, 3])
        self.assertEqual(offsets_of(member.fetch((0, 0, RELEASE), (3, 3, ACCEPT))), [4])
        self.assertEqual(member.fetch((4, 4, ACCEPT), max_wait_ms=0), [])
        self.await_warning_of("resting ones have used up")
        self.node.args.remove("--version-compat=5")
        self.node.restart()
        self.run_ctl(self.node, "cluster", "upgrade", "finalize")
        member = self.member()
        self.assertEqual(self.drain(member, 1), [7])
        self.configure({"share.retry.backoff.ms": 1})
        self.assertEqual(self.drain(member, 5), [0, 1, 2, 5, 6])

    def test_a_response_has_only_the_acquired_records(self):
        member = self.start()
        self.produce("a" * 50 + "b", size=1000)
        member.fetch()
        batches = list(iter(MemoryRecords(partitions_of(member.response)[0]["records"]).next_batch, None))
        self.assertTrue(all(batch.validate_crc() for batch in batches))
        self.assertEqual([(job.offset, job.key, len(job.value), job.headers) for batch in batches for job in batch],
                         [(0, b"a", 1000, [("own", b"header")]), (50, b"b", 1000, [("own", b"header")])])

    def test_deleted_jobs_free_their_key(self):
        member = self.start(LONG_PAUSE)
        self.produce("aaaa")
        member.fetch()
        self.assertEqual(member.acknowledge((0, 0, RELEASE)), 0)
        self.run_ctl(self.node, "topic", "delete-records", "t", "--before", 2, "--execute")
        self.assertEqual(self.await_offsets(member), [2])

    def test_a_change_of_the_ordering_ends_the_locks_and_keeps_the_progress(self):
        member = self.start({"share.ordering": "none"})
        self.produce("aaaa")
        self.assertEqual(offsets_of(member.fetch()), [0, 1, 2, 3])
        self.assertEqual(member.acknowledge((1, 1, ACCEPT)), 0)
        self.configure({"share.ordering": "key"})
        self.assertEqual(member.acknowledge((2, 2, ACCEPT)), INVALID_RECORD_STATE)
        self.assertEqual(offsets_of(member.fetch()), [0])
        self.assertEqual(offsets_of(member.fetch((0, 0, ACCEPT))), [2])
        self.configure({"share.ordering": "none"})
        self.assertEqual(offsets_of(member.fetch()), [2, 3])

    def test_the_config_needs_a_known_value(self):
        self.start_node()
        self.assertIn("keys", configure(self.ask, "g", {"share.ordering": "keys"})["error_message"])
        self.configure({"share.ordering": "key"})


if __name__ == "__main__":
    unittest.main(verbosity=2)
