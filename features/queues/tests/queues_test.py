# SPDX-License-Identifier: Apache-2.0
"""Goal: share groups deliver each record until it is settled, within their limits, and operators see that. (B22)

Method: single requests to real brokers. The swarm covers faults, and interop_queues_test.py real clients.
"""

import itertools
import json
import shutil
import time
import unittest

from kafka.record import MemoryRecords

from chronik_process import Chronikd, deadline_for, wait_until
from cluster_nodes import Cluster, ClusterTest, admin, await_healthy, ctl
from cluster.storage_test import give_stores
from differential.wire import Connection
from record_batches import Record, make_batch
from share_members import ACCEPT, REJECT, RELEASE, RENEW, ShareMember, configure, partitions_of

INVALID_RECORD_STATE = 121


class Queues(ClusterTest):
    def start(self, *arguments, configs=(), more=""):
        self.node = self.enterContext(Chronikd(list(arguments), config="[groups]\noffsets_topic_partitions = 1\n" + more))
        self.create("t")
        if configs:
            self.assertEqual(configure(self.ask, "g", configs)["error_code"], 0)

    def ask(self, *api, **request):
        connection = Connection(self.node.address, deadline_for(30))
        self.addCleanup(connection.close)
        return connection.ask(*api, **request)

    def create(self, topic, *options):
        self.run_ctl(self.node, "topic", "create", topic, *options)

    def member(self, name="m", group="g", topic="t"):
        member = ShareMember(self.node.address, topic, group, name)
        self.addCleanup(member.close)
        return member

    def produce(self, count, size=1, age_s=0, codec=0, keyed=True):
        timestamp = int(time.time() - age_s) * 1000
        records = [Record(timestamp, b"%d" % i if keyed else None, bytes(size), [("own", b"header")]) for i in range(count)]
        data = [{"name": "t", "partition_data": [{"records": make_batch(records, codec=codec)}]}]
        response = self.ask("Produce", 9, acks=-1, timeout_ms=60000, topic_data=data)
        self.assertEqual(response["responses"][0]["partition_responses"][0]["error_code"], 0)

    def await_figures(self, **figures):
        self.node.await_event(
            lambda: any(figures.items() <= row.items() for row in admin(self.node, "GET", "/v1/queues")[1]["queues"]),
            30, figures)

    def queue(self, *arguments):
        return self.run_ctl(self.node, "queue", *arguments)

    def letters(self, *options):
        return [json.loads(line) for line in self.queue("dead-letters", "g", "--format", "json", *options).splitlines()]

    def log_start(self, which=-2, topic="t"):
        response = self.ask("ListOffsets", 8, replica_id=-1, topics=[{"name": topic, "partitions": [{"timestamp": which}]}])
        return response["topics"][0]["partitions"][0]["offset"]

    def share_entries(self):
        """Stops the node, and counts them in its log."""
        self.assertEqual(self.node.terminate(), 0)
        dump = self.run_ctl(self.node, "log", "dump", "--topic", "t", "--partition", 0, "--format", "json")
        return dump.count('"kind":"share"')

    def test_retention_counts_only_records_also_after_a_restart_and_without_the_group(self):
        self.start(more='[broker]\nlog_retention_check_interval = "1s"\n')
        member = self.member().join()
        for _ in range(5):
            self.produce(50)  # about 1050 bytes
        member.fetch()
        for offset in range(0, 200, 2):
            self.assertEqual(member.acknowledge((offset, offset, ACCEPT)), 0)
        for limit, start in ((3700, 50), (2700, 100), (1700, 150)):
            self.run_ctl(self.node, "topic", "config", "set", "t", f"retention.bytes={limit}", "retention.exact=true")
            self.node.await_event(lambda start=start: self.log_start() >= start, 30, "retention")
            self.assertEqual(self.log_start(), start)
            if start == 100:
                self.member().join().beat(-1)
                self.run_ctl(self.node, "group", "delete", "g")
            self.node.restart()

    def test_renewals_do_not_grow_the_log(self):
        self.start()
        member = self.member().join()
        self.produce(1)
        member.fetch()
        for _ in range(20):
            self.assertEqual(member.acknowledge((0, 0, RENEW)), 0)
        self.assertIn(self.share_entries(), range(2, 10))

    def test_compaction_removes_replaced_acknowledgements(self):
        self.start(more='[broker]\nlog_cleaner_backoff = "100ms"\n')
        member = self.member().join()
        self.produce(40)
        member.fetch()
        for offset in range(39):
            self.assertEqual(member.acknowledge((offset, offset, ACCEPT)), 0)
        self.produce(1)
        self.run_ctl(self.node, "topic", "config", "set", "t", "cleanup.policy=compact", "max.compaction.lag.ms=1")

        def only_start_and_last_update():
            time.sleep(0.5)  # the log can be counted only between runs, and each needs a turn of the cleaner
            entries = self.share_entries()
            self.node.start()
            return entries == 2

        wait_until(only_start_and_last_update, 60, "compaction")
        self.await_figures(lag=2)

    def test_a_released_job_rests_also_after_a_restart_and_holds_up_no_other(self):
        self.start(configs={"share.retry.backoff.ms": 50})
        member = self.member().join()
        self.produce(1)
        member.fetch()
        self.assertEqual(member.fetch((0, 0, RELEASE)), [(0, 0, 2)])
        self.queue("config", "set", "g", "share.retry.backoff.ms=900000")
        self.produce(1)
        self.assertEqual(member.fetch((0, 0, RELEASE)), [(1, 1, 1)])
        self.node.kill()
        self.node.start()
        self.await_figures(lag=2)
        self.assertEqual(self.member().fetch(), [(1, 1, 1)])

    def test_a_lower_backoff_shortens_the_pauses_under_way(self):
        self.start(configs={"share.retry.backoff.ms": 900000})
        member = self.member().join()
        self.produce(1)
        member.fetch()
        self.assertEqual(member.acknowledge((0, 0, RELEASE)), 0)
        self.queue("config", "set", "g", "share.retry.backoff.ms=1")
        self.assertEqual(wait_until(member.fetch, 30, "the second delivery"), [(0, 0, 2)])

    def test_a_job_waits_for_its_delay(self):
        self.start(configs={"share.delivery.delay.ms": 3600000})
        member = self.member().join()
        for age_s in (7200, -1800):
            self.produce(1, age_s=age_s)
        self.assertEqual(member.fetch(), [(0, 0, 1)])
        self.assertEqual(member.fetch((0, 0, ACCEPT), max_wait_ms=0), [])
        self.queue("config", "set", "g", "share.delivery.delay.ms=300")
        self.assertEqual(member.fetch(), [(1, 1, 1)])

    def test_an_error_names_no_leader_and_no_bytes_means_no_records(self):
        self.start()
        member = self.member().join()
        self.produce(1)
        self.assertEqual(member.fetch(max_bytes=0, max_wait_ms=10), [])
        for api in ("ShareAcknowledge", "ShareFetch"):
            response = member.ask(api, 2, **member.request([(0, 0, ACCEPT)]))
            self.assertEqual(partitions_of(response)[0]["current_leader"], {"leader_id": -1, "leader_epoch": -1})

    def test_a_letter_that_its_topic_rejects_is_made_to_fit(self):
        self.start()
        self.create("dlq", "--config", "max.message.bytes=500", "--config", "cleanup.policy=compact")
        self.queue("create", "g", "--topic", "t", "--dead-letters", "dlq")
        for size in (2000, 20_000_000, 1):
            self.produce(1, size, codec=1, keyed=False)
        member = self.member().join()
        for offset in range(3):
            member.fetch(max_records=1)
            self.assertEqual(member.acknowledge((offset, offset, REJECT)), 0)
        self.await_figures(lag=0, given_up=3)
        self.assertEqual([(letter["key"], len(letter["value"] or "")) for letter in self.letters()],
                         [("t-0@0", 2000), ("t-0@1", 0), ("t-0@2", 1)])

    def test_chronikctl_creates_a_queue_and_sends_its_dead_letters_back(self):
        self.start()
        self.produce(3)
        create = ("create", "g", "--topic", "t", "--dead-letters", "dlq", "--set", "share.delivery.count.limit=3")
        self.assertIn("created", self.queue(*create))
        self.assertRegex(self.queue("config", "get", "g"), "share.delivery.count.limit +3 +group")
        member = self.member().join()
        self.assertEqual(member.fetch(), [(0, 2, 1)])
        member.acknowledge((0, 0, REJECT))
        self.await_figures(given_up=1)
        self.assertIn("keeps its progress", self.queue(*create))
        self.assertRegex(self.queue("describe", "g"), r"\nt +0 +1 +2\n[^$]*\nm .* t-0")
        self.queue("config", "delete", "g", "errors.deadletterqueue.copy.record.enable")
        member.acknowledge((1, 2, REJECT, REJECT))
        self.await_figures(given_up=3)
        self.run_ctl(self.node, "topic", "delete-records", "t", "--before", 2, "--execute")
        self.assertEqual([(letter["offset"], letter["key"]) for letter in self.letters()], [(0, "0"), (1, None), (2, None)])
        self.assertIn("t-0@1 cannot be sent back", ctl(self.node, "queue", "redrive", "g").stderr)
        for outcome in ("2 jobs sent back, 1 skipped\n", "0 jobs sent back\n"):
            self.assertEqual(self.queue("redrive", "g", "--execute", "--skip-unsendable"), outcome)
        self.assertEqual((len(self.letters()), len(self.letters("--all"))), (0, 3))
        self.assertEqual(member.fetch(), [(3, 4, 1)])
        batches = iter(MemoryRecords(partitions_of(member.response)[0]["records"]).next_batch, None)
        jobs = [job for batch in batches for job in batch]
        self.assertEqual([(job.key, job.headers) for job in jobs], [(key, [("own", b"header")]) for key in (b"0", b"2")])

    def test_chronikctl_keeps_queues_and_consumer_groups_apart(self):
        self.start(configs={"share.delivery.count.limit": 3})
        self.produce(1)
        for group in ("g", "plain"):
            self.run_ctl(self.node, "group", "reset-offsets", group, "--topic", "t", "--to", "earliest", "--execute")
        self.assertEqual(self.member().join().fetch(), [(0, 0, 1)])
        self.assertIn("is a consumer group", ctl(self.node, "queue", "create", "plain", "--topic", "new").stderr)
        for noun, typo in itertools.product(("queue", "group"), ("share.typo", "consumer.typo", "streams.typo")):
            self.assertIn("unknown group config", ctl(self.node, noun, "config", "delete", "g", typo).stderr)
        self.assertIn("unknown group config", ctl(self.node, "queue", "create", "q", "--topic", "new", "--set", "a=b").stderr)
        self.assertNotIn("new", self.run_ctl(self.node, "topic", "list"))

    def test_each_member_gets_the_partitions_of_one_leader(self):
        cluster = self.enterContext(Cluster(more='[groups]\noffsets_topic_partitions = 1\n[balancer]\nmode = "off"\n'))
        await_healthy(cluster.nodes.values())
        self.node = cluster.nodes[1]
        self.queue("create", "g", "--topic", "t", "--partitions", 6)
        members = [ShareMember(node.address, "t", "g", name) for node in cluster.nodes.values() for name in "abc"]
        for member in members:
            self.addCleanup(member.close)

        def each_has_one_leader():
            leaders = cluster.leaders("t", 1)
            own = [topic["partitions"] for member in members
                   for topic in (member.beat()["assignment"] or {}).get("topic_partitions", [])]
            return sum(map(len, own)) == 6 and [len({leaders[p] for p in some}) for some in own] == [1, 1, 1]

        self.node.await_event(each_has_one_leader, 60, "the assignment")

    def test_jobs_that_are_deleted_unfinished_are_counted_once_also_without_workers(self):
        self.start()
        member = self.member().join()
        self.produce(6)
        member.fetch()
        self.assertEqual(member.acknowledge((0, 1, ACCEPT)), 0)
        self.node.restart()
        self.run_ctl(self.node, "topic", "delete-records", "t", "--before", 5, "--execute")
        self.await_figures(lag=1, given_up=3)
        member = self.member().join()
        self.assertEqual([first for first, *_ in member.fetch()], [5])
        self.assertEqual(member.acknowledge((5, 5, ACCEPT)), 0)
        self.await_figures(lag=0, given_up=3)

    def test_health_warns_while_resting_jobs_have_all_locks(self):
        def warns():
            return "queue_stalled" in json.dumps(admin(self.node, "GET", "/v1/cluster/health")[1])

        self.start(configs={"share.retry.backoff.ms": 900000, "share.partition.max.record.locks": 4})
        member = self.member().join()
        self.produce(6)
        self.assertEqual(member.fetch(), [(0, 3, 1)])
        self.assertEqual(member.acknowledge((0, 3, RELEASE)), 0)
        self.node.await_event(warns, 30, "a warning")
        self.assertEqual(configure(self.ask, "g", {"share.partition.max.record.locks": 10})["error_code"], 0)
        self.assertEqual(member.fetch(), [(4, 5, 1)])
        self.node.await_event(lambda: not warns(), 30, "the warning ends")

    def test_acknowledgements_survive_a_crash_and_a_checkpoint_and_locks_do_not(self):
        self.start()
        member = self.member().join()
        self.produce(6)
        self.assertEqual(member.fetch(), [(0, 5, 1)])
        self.assertEqual(member.acknowledge((0, 3, ACCEPT, RELEASE, REJECT, ACCEPT)), 0)
        self.node.kill()
        self.node.start()
        self.await_figures(lag=3, locks=0, given_up=1)
        self.assertEqual(self.node.terminate(), 0)
        self.run_ctl(self.node, "log", "verify")
        self.node.start()
        self.await_figures(lag=3)
        self.assertEqual(self.member().fetch(), [(1, 1, 2), (4, 5, 1)])

    def test_no_record_is_skipped_when_a_log_loses_its_tail_and_grows_again(self):
        self.node = node = self.enterContext(give_stores(Chronikd(), a="fast"))
        self.create("t", "--config", "storage.class=fast")
        self.produce(2)
        node.terminate()
        shutil.copytree(node.root / "a", node.root / "backup")
        node.start()
        self.produce(3)
        self.member().join().beat(-1)
        node.terminate()
        shutil.rmtree(node.root / "a")
        (node.root / "backup").rename(node.root / "a")
        node.start()
        self.accept_loss(node, "store", "replace", "a", announced="store 'a'")
        await_healthy([node])
        self.produce(6)
        self.await_figures(lag=6)
        self.assertEqual(self.member().join().fetch(), [(2, 7, 1)])

    def test_a_lock_ends_with_its_time(self):
        self.start(configs={"share.record.lock.duration.ms": 1000, "share.renew.acknowledge.enable": "false"})
        slow = self.member().join()
        self.produce(2)
        slow.fetch()
        self.assertEqual(slow.acknowledge((0, 0, RENEW)), INVALID_RECORD_STATE)
        self.assertEqual(self.member("other").fetch(), [(0, 1, 2)])
        self.assertEqual(slow.acknowledge((0, 1, ACCEPT)), INVALID_RECORD_STATE)

    def test_a_session_ends_only_with_its_newest_connection(self):
        self.start(configs={"share.record.lock.duration.ms": 3600000})
        old, new = self.member().join(), self.member()
        old.fetch(max_wait_ms=0)
        self.produce(2)
        new.fetch()
        old.socket.shutdown(1)
        self.assertIsNone(old.receive("ShareFetch", 2))
        self.assertEqual(new.acknowledge((0, 0, ACCEPT)), 0)
        new.close()
        self.assertEqual(self.member("other").fetch(), [(1, 1, 2)])

    def test_waiting_members_are_served_in_turn(self):
        self.start(configs={"share.partition.max.record.locks": 1}, more="[broker]\nshards = 1\n")
        members = [self.member(name).join() for name in "abc"]
        for member in members:
            member.begin_fetch()
            self.await_figures(locks=0)
        self.produce(9)
        for offset, member in enumerate(members * 3):
            self.assertEqual(member.fetched(), [(offset, offset, 1)])
            member.begin_fetch((offset, offset, ACCEPT))
            self.await_figures(lag=8 - offset)

    def test_a_fetch_obeys_its_byte_limits_and_the_quota(self):
        self.start()
        member = self.member().join()
        member.begin_fetch(min_bytes=2500)
        for _ in range(3):
            self.produce(1, 1000)
        self.assertEqual(member.fetched()[-1][1], 2)
        self.produce(1, 500_000)
        self.produce(1)
        quota = {"entity": [{"entity_type": "client-id", "entity_name": None}],
                 "ops": [{"key": "consumer_byte_rate", "value": 100}]}
        self.ask("AlterClientQuotas", 1, entries=[quota])
        self.assertEqual(member.fetch(), [(3, 3, 1)])
        self.assertGreater(member.response["throttle_time_ms"], 0)
        self.assertEqual(self.member("other").fetch(), [])

    def test_a_new_group_starts_where_its_config_says(self):
        self.start()
        for age_s in (7200, 1800, 0):
            self.produce(1, age_s=age_s)
        for reset, first in (("latest", 3), ("earliest", 0), ("by_duration:PT1H", 1), ("by_duration:P0DT20M0.5S", 2)):
            configure(self.ask, reset, {"share.auto.offset.reset": reset})
            member = self.member(group=reset).join()
            self.produce(1)
            self.assertEqual(member.fetch()[0][0], first, reset)
        for wrong in ("none", "by_duration:", "by_duration:P", "by_duration:PT", "by_duration:P1H", "by_duration:PT-1S"):
            self.assertIn(f"cannot be '{wrong}'", configure(self.ask, "g", {"share.auto.offset.reset": wrong})["error_message"])

    def test_a_record_is_given_up_only_after_its_dead_letter(self):
        self.start(configs={"errors.deadletterqueue.topic.name": "dlq", "errors.deadletterqueue.copy.record.enable": "true",
                            "share.delivery.count.limit": 2})
        self.create("dlq", "--config", "max.message.bytes=1500")
        member = self.member().join()
        self.produce(3, 1000)
        member.fetch()
        self.assertEqual(member.fetch((0, 2, REJECT, ACCEPT, RELEASE)), [(2, 2, 2)])
        member.acknowledge((2, 2, RELEASE))
        self.node.restart()
        self.node.await_event(lambda: "group.enable=true" in json.dumps(admin(self.node, "GET", "/v1/cluster/health")),
                              30, "health")
        self.await_figures(lag=2, given_up=0)
        self.run_ctl(self.node, "topic", "config", "set", "dlq", "errors.deadletterqueue.group.enable=true")
        self.await_figures(lag=0, given_up=2)
        read = self.ask("Fetch", 11, replica_id=-1, topics=[{"topic": "dlq", "partitions": [{"partition_max_bytes": 9999}]}])
        batches = iter(MemoryRecords(partitions_of(read)[0]["records"]).next_batch, None)
        letters = [record for batch in batches for record in batch]
        self.assertEqual([(letter.key, len(letter.value), [value for _, value in letter.headers[:6]]) for letter in letters],
                         [(b"0", 1000, b"header t 0 0 g 1".split()), (b"2", 1000, b"header t 0 2 g 2".split())])

    def test_a_missing_dead_letter_topic_stops_a_partition_until_its_records_may_be_given_up(self):
        self.check_waits_until({"errors.deadletterqueue.topic.name": "t.dead"}, "set", "g", "errors.deadletterqueue.wait=false")

    def test_one_with_kafkas_prefix_stops_it_only_on_request(self):
        self.check_waits_until({"errors.deadletterqueue.topic.name": "dlq.t", "errors.deadletterqueue.wait": "true"},
                               "delete", "g", "errors.deadletterqueue.wait")

    def check_waits_until(self, configs, *change):
        self.start(configs=configs | {"share.partition.max.record.locks": 4})
        member = self.member().join()
        self.produce(4)
        self.assertEqual(member.fetch(), [(0, 3, 1)])
        self.assertEqual(member.acknowledge((0, 3, REJECT)), 0)
        self.produce(1)
        self.node.await_event(lambda: "does not exist" in json.dumps(admin(self.node, "GET", "/v1/cluster/health")), 30, "health")
        self.await_figures(lag=5, given_up=0)
        self.queue("config", *change)
        self.assertEqual(member.fetch(), [(4, 4, 1)])
        self.await_figures(given_up=4)

    def test_a_budget_of_kafkas_default_heap_holds_its_default_of_sessions(self):
        self.start(more='[broker]\nmemory_budget = "1GiB"\n')
        member = self.member().join()
        for number in range(2000):
            member.who["member_id"], member.epoch = f"m{number}", 0
            member.fetch(max_wait_ms=0)
            self.assertEqual(member.response["error_code"], 0, number)

    def test_operators_see_reset_and_delete_a_group(self):
        self.start()
        member = self.member(group="<g>").join()
        self.produce(10)
        member.fetch(max_records=5)
        member.fetch((0, 4, ACCEPT, REJECT, RELEASE, RELEASE, ACCEPT), max_records=4)
        member.acknowledge((2, 2, ACCEPT))
        self.node.await_event(lambda: ctl(self.node, "group", "queues").stdout.split()[6:] == ["<g>", "t", "6", "3", "2", "1"],
                              30, "the table")
        self.node.await_event(lambda: 'chronik_share_group_locks{group="<g>",topic="t"} 3' in self.node.http("/metrics")[1],
                              30, "the gauge")
        self.assertRegex(self.run_ctl(self.node, "group", "describe", "<g>"), r"Stable, share, 1 members[^$]*\nt +0 +3 +10 ")
        reset = ("group", "reset-offsets", "<g>", "--to", "1", "--execute")
        self.assertIn("has members", ctl(self.node, *reset).stderr)
        member.beat(-1)
        self.run_ctl(self.node, *reset)
        self.assertEqual(member.join().acknowledge((3, 3, ACCEPT)), INVALID_RECORD_STATE)
        self.assertEqual(member.fetch(), [(1, 9, 1)])
        member.beat(-1)
        self.run_ctl(self.node, "group", "delete", "<g>")
        member.join()
        self.await_figures(lag=0, locks=0)

    def test_a_client_hears_of_each_limit(self):
        self.start(more='[broker]\nmemory_budget = "64MiB"\n')
        crowd = self.member()
        for step in (crowd.beat, crowd.join):
            for i in range(1000):
                crowd.who["group_id"] = str(i)
                step()
        late = self.member()
        self.node.await_event(lambda: "at most 1000 share groups" in str(late.beat()), 30, "the refusal")
        crowd.beat(-1)
        self.run_ctl(self.node, "group", "delete", "999")
        late.join()
        opened = [late.ask("ShareFetch", 2, group_id="g", member_id=str(i)) for i in range(1100)]
        self.assertEqual((opened[0]["error_code"], opened[-1]["error_code"]), (0, 133))
        late.close()
        self.node.await_event(lambda: late.ask("ShareFetch", 2, **late.who)["error_code"] == 0, 30, "room")


if __name__ == "__main__":
    unittest.main(verbosity=2)
