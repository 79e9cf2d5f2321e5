# SPDX-License-Identifier: Apache-2.0
"""Goal: `chronikctl queue` loses and repeats no job, refuses before it changes anything, and exits with 0 only when done.

Method: the commands run against one broker. Each test has a queue and a topic of one name.
"""

import concurrent.futures
import contextlib
import json
import random
import subprocess
import unittest

from chronik_process import BUILD, Chronikd, deadline_for, wait_until
from differential.wire import Connection
from record_batches import Record, make_batch
from secure_nodes import SecureNode
from share_members import REJECT, RELEASE, ShareMember

GROUPS = '[groups]\noffsets_topic_partitions = 1\ninitial_rebalance_delay = "0s"\n'
LETTER_TOPIC = "errors.deadletterqueue.topic.name"
NO_COPIES = "--set errors.deadletterqueue.copy.record.enable=false"


class QueueTest(unittest.TestCase):
    node: Chronikd
    timeout = "--timeout=60"

    def attempt(self, command, via=()):
        words = [BUILD / "bin/chronikctl", self.timeout, *(via or ("--data-dir", self.node.data_dir)), *command.split(" ")]
        return subprocess.run(words, env=self.node.env, input="secret", capture_output=True, text=True, errors="replace",
                              timeout=deadline_for(120), check=False)

    def ctl(self, command, code=0, says="", via=()):
        """Checks the exit code and standard error, and returns standard output."""
        result = self.attempt(command, via)
        self.assertEqual(result.returncode, code, f"{command}: {result.stderr}")
        self.assertIn(says, result.stderr)
        return result.stdout

    def ask(self, *api, **request):
        with contextlib.closing(Connection(self.node.address, deadline_for(30))) as connection:
            return connection.ask(*api, **request)

    def produce(self, topic, *values):
        data = [{"name": topic, "partition_data": [{"records": make_batch(Record(value=value) for value in values)}]}]
        response = self.ask("Produce", 9, acks=-1, timeout_ms=60000, topic_data=data)
        self.assertEqual(response["responses"][0]["partition_responses"][0]["error_code"], 0)

    def worker(self, name):
        return self.enterContext(contextlib.closing(ShareMember(self.node.address, name, name, "m"))).join()

    def give_up(self, name, *values, options="--partitions 1"):
        """Creates the queue, and a dead letter for each value."""
        self.ctl(f"queue create {name} --topic {name} --dead-letters {name}.dead {options}")
        self.produce(name, *values)
        worker = self.worker(name)
        self.assertEqual(worker.fetch(), [(0, len(values) - 1, 1)])
        self.assertEqual(worker.acknowledge((0, len(values) - 1, REJECT)), 0)
        worker.beat(-1)
        wait_until(lambda: len(self.rows(f"queue dead-letters {name}")) == len(values), 30, "the letters")

    def rows(self, command):
        return [json.loads(line) for line in self.ctl(f"{command} --format json").splitlines()]

    def jobs(self, topic, first):
        return [row["value"] for row in self.rows(f"consume {topic}")[first:]]


class Commands(QueueTest):
    @classmethod
    def setUpClass(cls):
        cls.node = cls.enterClassContext(Chronikd(config=GROUPS))

    def test_a_redrive_stops_at_a_refused_job_and_repeats_none(self):
        self.give_up("big", b"a", random.Random(1).randbytes(2000).hex().encode(), b"b")
        self.ctl("topic config set big max.message.bytes=500")
        for sent in (1, 0):
            self.assertEqual(self.ctl("queue redrive big --execute", 1, "big-0@1 cannot be sent"), f"{sent} jobs sent back\n")
        self.ctl("queue redrive big --execute --skip-unsendable", says="skipping big-0@1")
        self.assertEqual(self.jobs("big", 3), ["a", "b"])
        self.assertEqual(self.ctl("queue dead-letters big"), "")
        self.ctl("group reset-offsets big.redrive --to 1 --execute")
        self.assertEqual(len(self.rows("queue dead-letters big")), 2)

    def test_no_job_is_lost_when_its_topic_is_created_again(self):
        self.give_up("again", b"old")
        self.ctl("topic delete --force again")
        for command in ("queue redrive again", "queue redrive again --execute"):
            self.ctl(command, 1, "its topic does not exist")
        self.ctl("topic create again")
        self.ctl("queue redrive again --execute", 1, "does not consume")
        self.produce("again", b"new")
        self.assertEqual(self.worker("again").fetch(), [(0, 0, 1)])
        self.ctl("queue redrive again --execute")
        self.assertEqual(self.jobs("again", 0), ["new", "old"])

    def test_a_letter_without_a_copy_does_not_repeat_another_job(self):
        self.give_up("bare", b"old", options=NO_COPIES)
        self.ctl("topic delete --force bare")
        self.ctl("queue create bare --topic bare")
        self.produce("bare", b"new")
        self.ctl("queue redrive bare --execute", 1, "newer than the letter")

    def test_records_that_a_redrive_cannot_use_are_named(self):
        self.give_up("gaps", b"a")
        self.ctl("queue redrive gaps --execute")
        self.produce("gaps.dead", b"deleted", b"deleted", b"no letter")
        self.ctl("topic delete-records gaps.dead --before 3 --execute")
        for command in ("queue dead-letters gaps", "queue redrive gaps"):
            self.ctl(command, says="offsets 1 to 2 of gaps.dead-0 were deleted")
            self.ctl(command, says="1 records of 'gaps.dead' are no dead letters")

    def test_redrives_exclude_each_other(self):
        self.give_up("two", b"a")
        other = self.ask("JoinGroup", 2, group_id="two.redrive", session_timeout_ms=600000, rebalance_timeout_ms=600000,
                         protocol_type="redrive", protocols=[{"name": "other", "metadata": b""}])
        self.ctl("queue redrive two --execute", 1, "another redrive")
        self.ask("LeaveGroup", 2, group_id="two.redrive", member_id=other["member_id"])
        with concurrent.futures.ThreadPoolExecutor() as pool:
            self.assertIn(0, [run.returncode for run in pool.map(self.attempt, ["queue redrive two --execute"] * 4)])
        self.assertEqual(self.jobs("two", 1), ["a"])

    def test_a_redrive_without_a_place_for_its_position_sends_nothing(self):
        self.give_up("taken", b"a")
        self.ctl("queue create taken.redrive --topic taken.dead")
        self.ctl("queue redrive taken --execute", 1, "is a share group")
        self.assertEqual(self.jobs("taken", 1), [])

    def test_a_compacted_letter_topic_gets_a_warning_and_gives_no_job_a_key(self):
        self.ctl("topic create keys.dead --config cleanup.policy=compact")
        self.ctl("queue create keys --topic keys --dead-letters keys.dead", says="replace each other")
        self.give_up("keys", b"a")
        self.ctl("queue redrive keys --execute")
        self.assertEqual([row["key"] for row in self.rows("consume keys")], [None, None])

    def test_a_queue_without_options_loses_no_job(self):
        self.ctl("queue create safe --topic safe --partitions 1")
        configs = json.loads(self.ctl("queue config get safe --format json"))["configs"]
        self.assertEqual({name: config["value"] for name, config in configs.items() if config["from"] == "group"}, {
            "share.auto.offset.reset": "earliest", "share.isolation.level": "read_committed", "share.retry.backoff.ms": "5000",
            LETTER_TOPIC: "safe.dead", "errors.deadletterqueue.copy.record.enable": "true",
            "errors.deadletterqueue.wait": "true"})
        self.produce("safe", b"fails", b"bad")
        worker = self.worker("safe")
        self.assertEqual(worker.fetch(), [(0, 1, 1)])
        self.assertEqual(worker.acknowledge((0, 1, RELEASE, REJECT)), 0)
        self.assertEqual(worker.fetch(), [(0, 0, 2)])
        wait_until(lambda: [row["value"] for row in self.rows("queue dead-letters safe")] == ["bad"], 30, "the letter")

    def test_a_new_queue_keeps_the_configs_that_are_named(self):
        self.ctl(f"queue create own --topic own --set {LETTER_TOPIC}= --set share.retry.backoff.ms=0")
        self.ctl("queue create own --topic own")
        self.assertNotIn("own.dead", self.ctl("topic list"))
        self.assertRegex(self.ctl("queue config get own"), "backoff.ms +0 +group")

    def test_a_group_that_a_worker_has_made_becomes_a_safe_queue(self):
        self.ctl("topic create early")
        self.worker("early")
        wait_until(lambda: "early" in self.ctl("queue list"), 30, "the group")
        self.ctl("queue create early --topic early")
        self.assertRegex(self.ctl("queue config get early"), r"topic.name +early.dead +group(?s:.*)backoff.ms +5000 +group")

    def test_a_refused_creation_leaves_nothing(self):
        self.ctl("topic create there")
        self.ctl("topic create there.dead")
        for arguments, code, says in (
                (" --topic absent", 2, "must not be empty"),
                ("absent --topic absent --from yesterday", 2, "yesterday"),
                ("absent --topic absent --from 1", 1, "beyond the end"),
                ("absent --topic absent --dead-letters a/b", 1, "a/b"),
                (f"absent --topic absent --dead-letters absent.a --set {LETTER_TOPIC}=b", 2, "contradicts"),
                (f"absent --topic absent --set {LETTER_TOPIC}=absent", 2, "without end"),
                ("absent --topic there", 1, "'there.dead' exists, and takes no dead letters"),
                ("absent --topic there --dead-letters absent --from 999", 1, "beyond the end"),
                ("absent --topic there --dead-letters absent --partitions 7", 1, "not --partitions 7")):
            self.ctl(f"queue create {arguments}", code, says)
        self.assertNotIn("absent", self.ctl("topic list"))
        self.ctl("queue delete absent", 4)

    def test_only_a_queue_can_be_configured_or_deleted(self):
        self.ctl("topic create plain")
        self.ctl("group reset-offsets plain --topic plain --to earliest --execute")
        for command in ("config get %s", "config set %s share.retry.backoff.ms=1", f"config delete %s {LETTER_TOPIC}",
                        "delete %s"):
            self.ctl("queue " + command % "typo", 4, "no queue 'typo'")
            self.ctl("queue " + command % "plain", 1, "is a consumer group")

    def test_old_configs_are_named_or_deleted(self):
        self.ctl("queue create old --topic old --set share.delivery.delay.ms=5")
        self.ctl("group delete old")
        self.ctl("queue create old --topic old", says="share.delivery.delay.ms=5")
        worker = self.worker("old")
        self.ctl("queue delete old", 1, "has members")
        worker.beat(-1)
        self.ctl("queue delete old")
        self.ctl("queue create old --topic old")
        self.assertRegex(self.ctl("queue config get old"), "delay.ms +0 +default")

    def test_configs_are_compared_with_the_topics(self):
        self.ctl("topic create risk --config retention.ms=1000")
        self.ctl("queue create risk --topic risk --set share.retry.backoff.ms=100", says="take 1500 ms")
        quiet = self.attempt("queue config set risk share.retry.backoff.max.ms=300 share.delivery.delay.ms=100")
        self.assertEqual((quiet.returncode, quiet.stderr), (0, ""))
        self.ctl("queue config set risk share.delivery.delay.ms=101", says="take 1001 ms")
        self.ctl(f"queue config set risk {LETTER_TOPIC}=risk", 2, "without end")
        self.ctl(f"queue config set risk {LETTER_TOPIC}=missing", says="'missing' does not exist")

    def test_list_and_describe_work_without_the_admin_api(self):
        self.ctl("queue create far --topic far")
        self.produce("far", b"a", b"b")
        via = ("--bootstrap", self.node.address)
        self.assertRegex(self.ctl("queue list", says="only the lag", via=via), r"\nfar +far +2\n")
        self.assertIsNone(json.loads(self.ctl("queue describe far --format json", says="not shown", via=via))["held"])


class Quota(QueueTest):
    def test_a_quota_slows_a_redrive_down(self):
        self.node = self.enterContext(Chronikd(config=GROUPS))
        self.give_up("slow", *[b"x" * 20_000] * 20)
        self.ctl("quota set --default-client-id consumer_byte_rate=30000")
        self.timeout = "--timeout=5"  # shorter than the quota's pause
        self.assertIn("20 jobs sent back", self.ctl("queue redrive slow --execute"))


class Rights(QueueTest):
    def setUp(self):
        self.node = node = self.enterContext(SecureNode(authorization=True, more=GROUPS))
        self.ctl("user create u --password-stdin")
        settings = node.root / "u.properties"
        settings.write_text("security.protocol=sasl_plaintext\nsasl.mechanism=SCRAM-SHA-256\n"
                            "sasl.username=u\nsasl.password=secret")
        self.user = ("--bootstrap", node.address_of("SASL_PLAINTEXT"), "--client-config", settings)

    def allow(self, operation, kind, name):
        self.ctl(f"acl create --allow-principal User:u --operation {operation} --{kind} {name}")

    def needs(self, command, *rights):
        """The command names each missing right in turn. This grants them."""
        for right in rights:
            self.ctl(command, 1, f"the operation '{right.split()[0]}'", self.user)
            self.allow(*right.split())

    def test_a_denied_redrive_sends_and_passes_nothing(self):
        self.give_up("q", b"a")
        self.allow("describe", "group", "q")
        self.allow("describe", "group", "q.redrive")
        self.ctl("queue describe q", says="has no topic on which", via=self.user)
        self.needs("queue redrive q --execute", "describe_configs group q", "read group q.redrive", "read topic q.dead",
                   "write topic q")
        self.ctl("queue redrive q --execute", via=self.user)
        self.assertEqual(self.jobs("q", 1), ["a"])

    def test_a_denied_creation_leaves_nothing(self):
        self.ctl("topic create dead --config errors.deadletterqueue.group.enable=true")
        create = "queue create q --topic absent --dead-letters dead"
        self.needs(create, "read group q", "read topic absent", "describe_configs group q", "create topic absent",
                   "describe topic dead", "describe_configs topic dead", "alter_configs group q")
        self.assertNotIn("absent", self.ctl("topic list"))
        self.ctl(create, via=self.user)


if __name__ == "__main__":
    unittest.main(verbosity=2)
