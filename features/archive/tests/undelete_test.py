# SPDX-License-Identifier: Apache-2.0
"""Goal: a deleted topic comes back with equal records, also after kills and after a restore of its cluster. (B26)

Method: a real broker that uploads only when a deletion makes it. ../undelete_test.cc has the failures.
"""

import concurrent.futures
import contextlib
import json
import unittest

from confluent_kafka import KafkaException

from archive_sinks import DirectorySink, chosen_sink
from chronik_process import Chronikd, deadline_for, wait_until
from cluster.archive_test import create, new_producer, settings
from cluster.lost_partition_test import TOPICS, read_topics, write_transactions
from cluster_nodes import ClusterTest, await_healthy, ctl, read_all, read_records
from link_pair import EARLIEST, ask, bound, commit, committed
from share_members import ACCEPT, ShareMember
from single_requests import batch_of


def send_once(node, topic, partition):
    """Returns the error code of one attempt."""
    topics = [{"name": topic, "partition_data": [{"index": partition, "records": batch_of([[]])}]}]
    response = ask(node, "Produce", 8, acks=1, timeout_ms=30000, topic_data=topics)
    return response["responses"][0]["partition_responses"][0]["error_code"]


class Undelete(ClusterTest):
    def setUp(self):
        self.start(chosen_sink())

    def start(self, sink):
        self.sink = self.enterContext(sink)
        self.config = settings(self.sink, "1h").replace("[archive]", "[archive]\nkeep_deleted = '7d'")
        self.node = self.enterContext(Chronikd(config=self.config))
        self.file = self.node.root / "sink.toml"
        self.file.write_text(self.config)

    def deleted(self):
        return json.loads(ctl(self.node, "--format", "json", "topic", "deleted").stdout)["topics"]

    def assert_refused(self, text, *command):
        outcome = ctl(self.node, "topic", *command)
        self.assertNotEqual(outcome.returncode, 0)
        self.assertIn(text, outcome.stderr)

    def crash(self):
        self.node.kill()
        self.node.start()

    def test_delete_create_the_same_name_and_restore_under_another(self):
        node = self.node
        for topic, configs in TOPICS.items():
            create(node.address, topic, 2, configs)
        for name in "abcd":
            write_transactions(node, name)

        def read(address, topic):
            return [read_records(address, topic, partition) for partition in range(2)]
        node.await_event(lambda: all(sum(map(len, read(node.address, topic))) == 8 for topic in TOPICS), 30, "commits")
        expected = {topic: read(node.address, topic) for topic in TOPICS}
        for topic in TOPICS:
            self.run_ctl(node, "topic", "delete", topic)
            create(node.address, topic)
        self.crash()
        self.assertEqual([topic["incomplete"] for topic in self.deleted()], [[]] * len(TOPICS))
        self.assert_refused("--as", "restore", "plain")
        for topic in TOPICS:
            self.run_ctl(node, "topic", "restore", topic, "--as", f"{topic}-back")
        self.crash()
        node.await_event(lambda: "restoring" not in ctl(node, "topic", "deleted").stdout, 30, "the restores")
        self.assertEqual({topic: read(node.address, f"{topic}-back") for topic in TOPICS}, expected)
        self.assertEqual(read_topics(node), {topic: [] for topic in TOPICS})
        self.assertIn("cleanup.policy=compact", ctl(node, "topic", "describe", "compacted-back").stdout)
        await_healthy([node])

        node.await_event(lambda: "(deleted)" in ctl(node, "--config", self.file, "archive", "list").stdout, 30, "an image")
        node.terminate()
        with Chronikd(["--restore", "--restore-skip-damaged"], self.config) as restored:
            self.run_ctl(restored, "topic", "restore", "tiered", "--as", "again", "--wait")
            self.assertEqual(read(restored.address, "again"), expected["tiered"])

    def write(self, topic, count):
        producer = new_producer(self.node.address)
        for number in range(count):
            producer.produce(topic, str(number))
            producer.flush()

    def test_a_topic_comes_back_under_its_running_applications(self):
        node = self.node
        create(node.address, "t")
        worker = self.enterContext(contextlib.closing(ShareMember(node.address, "t", "workers", "a"))).join()
        self.write("t", 10)
        self.assertEqual(worker.fetch(max_records=4), [(0, 3, 1)])
        self.assertEqual(worker.acknowledge((0, 3, ACCEPT)), 0)
        commit(node, "billing", "t", 6)
        self.run_ctl(node, "topic", "delete", "t", "--force")
        self.assertEqual(self.deleted()[0]["groups"], ["billing", "workers"])
        self.crash()
        producer = new_producer(node.address)
        producer.produce("t", "late")
        self.assertIsNotNone(producer.list_topics("t", timeout=30).topics["t"].error)

        self.run_ctl(node, "topic", "restore", "t", "--as", "copy", "--wait")
        self.assertEqual(committed(node, "billing", "copy"), -1)
        self.run_ctl(node, "topic", "restore", "t")
        self.assertEqual(committed(node, "billing", "t"), 6)
        self.assertEqual(producer.flush(60), 0)
        self.assertEqual([value for _, _, value in read_records(node.address, "t")][9:], [b"9", b"late"])
        worker = self.enterContext(contextlib.closing(ShareMember(node.address, "t", "workers", "b"))).join()
        self.assertEqual(worker.fetch()[0][0], 4)

    def test_records_come_back_after_a_mistyped_retention(self):
        self.node.env["CHRONIK_BROKER_LOG_RETENTION_CHECK_INTERVAL"] = "200ms"
        self.crash()
        create(self.node.address, "t")
        self.write("t", 10)
        expected = read_records(self.node.address, "t")
        self.run_ctl(self.node, "topic", "config", "set", "t", "retention.ms=30ms")
        self.node.await_event(lambda: bound(self.node, "t", EARLIEST) == 10, 30, "retention")
        self.run_ctl(self.node, "archive", "flush", "--wait")
        self.assert_refused("--deleted-records", "restore", "t")
        self.run_ctl(self.node, "topic", "restore", "t", "--deleted-records", "--as", "back", "--wait")
        self.assertEqual(read_records(self.node.address, "back"), expected)
        self.run_ctl(self.node, "topic", "delete", "t")
        self.node.await_event(lambda: self.deleted()[0]["past_retention"], 30, "the retention")
        self.assertIn("pauses for at least an hour", self.run_ctl(self.node, "topic", "restore", "t"))
        wait_until(lambda: not json.loads(self.run_ctl(self.node, "--format", "json", "topic", "deleted"))["restores"], 60,
                   "the restore")
        self.assert_refused("(--id)", "restore", "t", "--deleted-records", "--as", "which")

    def test_a_flush_completes_the_archive_and_a_missing_partition_is_noticed(self):
        self.start(DirectorySink())
        create(self.node.address, "t", config={"remote.storage.enable": "true"})
        self.write("t", 3)
        self.run_ctl(self.node, "archive", "flush", "--wait")
        self.node.await_event(lambda: any(self.sink.bucket.rglob("archived/*")), 30, "a receipt")
        self.node.kill()
        with Chronikd(["--restore"], self.config) as restored:
            self.assertEqual(len(read_records(restored.address, "t")), 3)
            self.run_ctl(restored, "topic", "delete", "t")
            self.assertIn("from before the restore", self.run_ctl(restored, "topic", "purge", "t"))
        folder = next(self.sink.bucket.rglob("chunk-*")).parent
        verify = ("--config", self.file, "archive", "verify", "--cluster=" + folder.parent.parent.name)
        self.run_ctl(self.node, *verify)
        for path in list(folder.iterdir()):
            path.unlink()
        outcome = ctl(self.node, *verify)
        self.assertEqual(outcome.returncode, 11)
        self.assertIn("all its objects are missing", outcome.stdout)

    def test_a_missing_chunk_of_deleted_records_is_noticed(self):
        self.start(DirectorySink())
        create(self.node.address, "t")
        self.write("t", 3)
        self.assert_refused("keeps no deleted records", "restore", "t", "--deleted-records", "--as", "back")
        self.run_ctl(self.node, "topic", "delete-records", "t", "--before", "end", "--execute")
        self.run_ctl(self.node, "archive", "flush", "--wait")
        verify = ("--config", self.file, "archive", "verify")
        self.run_ctl(self.node, *verify)
        self.node.kill()
        min(self.sink.bucket.rglob("chunk-*")).unlink()
        outcome = ctl(self.node, *verify)
        self.assertEqual(outcome.returncode, 11)
        self.assertIn("t (deleted records)", outcome.stdout)

    def open_transaction(self):
        """Begins one in partition 0 of `t`, and in `other`."""
        create(self.node.address, "t", 2)
        create(self.node.address, "other")
        producer = new_producer(self.node.address, {"transactional.id": "x"})
        producer.init_transactions(deadline_for(60))
        producer.begin_transaction()
        for topic in "t", "other":
            producer.produce(topic, "first", partition=0)
        self.assertEqual(producer.flush(deadline_for(60)), 0)
        return producer

    def read_committed(self):
        return [read_all(self.node.address, *partition) for partition in (("t", 0), ("t", 1), ("other", 0))]

    def test_a_transaction_that_outlasts_a_deletion_is_aborted_in_all_topics(self):
        producer = self.open_transaction()
        wait_until(lambda: ask(self.node, "DeleteTopics", 4, topic_names=["t"], timeout_ms=5000) and self.deleted(), 60,
                   "the deletion")
        self.assertEqual(self.deleted()[0]["incomplete"], [])
        self.run_ctl(self.node, "topic", "restore", "t", "--wait")
        with self.assertRaises(KafkaException):
            producer.produce("t", "second", partition=1)
            producer.commit_transaction(deadline_for(60))
        self.assertEqual(self.read_committed(), [[], [], []])
        self.assertIn("topic 't' was deleted", self.run_ctl(self.node, "event", "list", "--about", "transaction"))

    def test_a_deletion_lets_an_open_transaction_end(self):
        producer = self.open_transaction()
        with concurrent.futures.ThreadPoolExecutor() as pool:
            deletion = pool.submit(self.run_ctl, self.node, "topic", "delete", "t")
            wait_until(lambda: send_once(self.node, "t", 1) != 0, 60, "the topic takes no more records")
            producer.produce("t", "second", partition=0)
            producer.commit_transaction(deadline_for(60))
            deletion.result()
        self.run_ctl(self.node, "topic", "restore", "t", "--wait")
        producer.begin_transaction()
        producer.produce("t", "next", partition=0)
        producer.commit_transaction(deadline_for(60))
        wait_until(lambda: self.read_committed()[::2] == [[b"first", b"second", b"next"], [b"first"]], 60, "both transactions")

    def test_dropping_abandoned_chunks_spares_a_kept_topic(self):
        for topic in TOPICS:
            create(self.node.address, topic)
        write_transactions(self.node, "a")
        self.run_ctl(self.node, "topic", "delete", "plain")
        self.run_ctl(self.node, "archive", "take-over")
        archive = ("--config", self.file, "archive")
        self.node.await_event(lambda: "(deleted)" in ctl(self.node, *archive, "list").stdout, 30, "an image")
        self.run_ctl(self.node, *archive, "set-aside", "--drop")
        self.run_ctl(self.node, *archive, "verify", "--topic", "plain")
        self.run_ctl(self.node, "topic", "restore", "plain", "--wait")
        self.assertEqual(len(read_records(self.node.address, "plain")), 2)

    def test_a_name_that_was_deleted_twice_needs_its_id(self):
        for value in b"first", b"second":
            create(self.node.address, "t", config={"deletion.protection": "true"})
            producer = new_producer(self.node.address)
            producer.produce("t", value)
            producer.flush()
            self.assert_refused("deletion.protection=true", "delete", "t")
            self.run_ctl(self.node, "topic", "config", "delete", "t", "deletion.protection")
            self.run_ctl(self.node, "topic", "delete", "t")
        for command in "restore", "purge":
            self.assert_refused("--id", command, "t")
        self.run_ctl(self.node, "topic", "purge", "t", f"--id={self.deleted()[1]['id']}")
        self.assert_refused("retention.ms", "restore", "t", "--topic-config", "retention.ms=soon")
        self.run_ctl(self.node, "topic", "restore", "t", "--topic-config", "retention.ms=-1", "--wait")
        self.assertEqual([value for _, _, value in read_records(self.node.address, "t")], [b"first"])
        self.assertIn("retention.ms=-1", ctl(self.node, "topic", "describe", "t").stdout)


if __name__ == "__main__":
    unittest.main()
