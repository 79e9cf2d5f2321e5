# SPDX-License-Identifier: Apache-2.0
"""Goal: a protection protects, and a backup restores: after a stop, with whole transactions, and beyond the retention.

Method: real brokers that upload only when a flush, a stop or a deletion makes them.
"""

import json
import shutil
import signal
import time
import unittest

from confluent_kafka import TopicPartition

from archive_sinks import DirectorySink
from chronik_process import Chronikd, deadline_for, wait_until
from cluster.archive_test import create, new_consumer, new_producer, settings
from cluster_nodes import ClusterTest, SteadyCluster, Writer, admin, ctl, read_all
from link_pair import EARLIEST, ask, bound, committed

TOPIC, BROKER, GROUP = 2, 4, 32
POLICY_VIOLATION = 44
EXIT_TRY_AGAIN = 75
FREQUENT_RETENTION = {"CHRONIK_BROKER_LOG_RETENTION_CHECK_INTERVAL": "100ms"}
DAY_MS = 86_400_000


def write(address, topic, count=3, age_ms=0):
    producer = new_producer(address)
    for number in range(count):
        producer.produce(topic, str(number), partition=0, timestamp=int(time.time() * 1000) - age_ms)
    assert producer.flush(deadline_for(60)) == 0


def await_retention(node, witness):
    """Returns once retention has run over all partitions from start to end."""
    create(node.address, witness, config={"retention.ms": "1"})
    for end in 1, 2:
        write(node.address, witness, 1, DAY_MS)
        node.await_event(lambda end=end: bound(node, witness, EARLIEST) == end, 60, "retention")


def replace_configs(node, kind, name, configs):
    listed = [{"name": key, "value": value} for key, value in configs.items()]
    resources = [{"resource_type": kind, "resource_name": name, "configs": listed}]
    return ask(node, "AlterConfigs", 1, resources=resources)["responses"][0]["error_code"]


def configs_of(node, kind, name):
    result = ask(node, "DescribeConfigs", 4, resources=[{"resource_type": kind, "resource_name": name}])["results"][0]
    return {config["name"]: config["value"] for config in result["configs"]}


class Protection(ClusterTest):
    def setUp(self):
        self.node = self.enterContext(Chronikd(env=dict(FREQUENT_RETENTION)))

    def test_no_default_makes_the_records_due(self):
        node = self.node
        create(node.address, "created", config={"deletion.protection": "true"})
        create(node.address, "altered")
        self.run_ctl(node, "topic", "config", "set", "altered", "deletion.protection=true")
        for topic in "created", "altered":
            write(node.address, topic, age_ms=DAY_MS)
        self.assertIn("lift the protection", ctl(node, "topic", "config", "set", "created", "retention.ms=30ms").stderr)
        self.assertEqual(replace_configs(node, BROKER, "", {"log.retention.bytes": "0"}), 0)
        node.env["CHRONIK_BROKER_LOG_RETENTION_MS"] = "30"
        node.restart()
        await_retention(node, "witness")
        for topic in "created", "altered":
            self.assertEqual(len(read_all(node.address, topic)), 3)
        self.assertEqual(configs_of(node, TOPIC, "created")["retention.ms"], str(7 * DAY_MS))
        self.run_ctl(node, "topic", "config", "delete", "created", "deletion.protection")
        node.await_event(lambda: bound(node, "created", EARLIEST) == 3, 60, "the defaults apply")

    def test_a_replacement_keeps_the_configs_that_kafka_lacks(self):
        node = self.node
        create(node.address, "t", config={"deletion.protection": "true", "retention.ms": "-1", "segment.ms": "7777"})
        self.assertEqual(replace_configs(node, TOPIC, "t", {}), POLICY_VIOLATION)
        for kind, name, own, kafkas, more in ((TOPIC, "t", {"deletion.protection": "true"}, "segment.ms", {"retention.ms": "-1"}),
                                              (BROKER, "", {"delete.topic.enable": "false"}, "max.connections", {}),
                                              (GROUP, "g", {"share.ordering": "key"}, "share.record.lock.duration.ms", {})):
            self.assertEqual(replace_configs(node, kind, name, {**own, **more, kafkas: "7777"}), 0)
            self.assertEqual(replace_configs(node, kind, name, more), 0)
            left = configs_of(node, kind, name)
            self.assertEqual({key: left[key] for key in own}, own)
            self.assertNotEqual(left.get(kafkas), "7777")


class Backup(ClusterTest):
    def setUp(self):
        self.sink = self.enterContext(DirectorySink())
        self.config = settings(self.sink, "1h").replace("[archive]", "[archive]\nkeep_deleted = '7d'")

    def start(self, *args):
        return self.enterContext(Chronikd(args, self.config, env=dict(FREQUENT_RETENTION)))

    def copy_sink(self, node, target):
        node.freeze()
        shutil.copytree(self.sink.bucket, target)
        node.process.send_signal(signal.SIGCONT)

    def verify(self, node):
        outcome = ctl(node, "--config", node.root / "chronik.toml", "--format", "json", "archive", "verify")
        return outcome.returncode, json.loads(outcome.stdout)

    def test_a_stop_uploads_and_the_restored_records_outlast_their_retention(self):
        node = self.enterContext(Chronikd(config=self.config, env={"CHRONIK_BROKER_LOG_RETENTION_CHECK_INTERVAL": "1h"}))
        for topic in "live", "deleted":
            create(node.address, topic, config={"retention.ms": "60000"})
            write(node.address, topic, age_ms=DAY_MS)
        self.run_ctl(node, "topic", "delete", "deleted")
        self.assertEqual(node.terminate(), 0)
        restored = self.start("--restore")
        self.run_ctl(restored, "topic", "restore", "deleted", "--wait")
        await_retention(restored, "witness")
        for topic in "live", "deleted":
            self.assertEqual(len(read_all(restored.address, topic)), 3)
            restored.await_log(f"the restored topic '{topic}' is exempt from retention.ms until")
        self.run_ctl(restored, "topic", "config", "set", "live", "retention.ms=1000")
        restored.await_event(lambda: bound(restored, "live", EARLIEST) == 3, 60, "a shorter retention ends the pause")

    def test_a_stop_that_cannot_upload_fails(self):
        node = self.start()
        create(node.address, "t")
        self.run_ctl(node, "archive", "flush", "--wait")
        self.sink.bucket.rename(self.sink.root / "gone")
        self.sink.bucket.write_text("no directory")
        write(node.address, "t")
        self.assertEqual(node.terminate(), EXIT_TRY_AGAIN)
        self.assertIn("the archive is not complete: t-0", node.log)

    def test_verify_names_pending_records_and_an_outdated_sink(self):
        node = self.start()
        create(node.address, "t")
        self.run_ctl(node, "archive", "flush", "--wait")
        write(node.address, "t")
        code, report = self.verify(node)
        self.assertEqual((code, report["pending"]), (0, [{"topic": "t", "partition": 0, "archived_offset": 0, "end_offset": 3}]))
        outdated = self.enterContext(DirectorySink())
        self.copy_sink(node, outdated.bucket)
        self.run_ctl(node, "archive", "flush", "--wait")
        self.assertEqual(self.verify(node)[1]["pending"], [])
        (node.root / "chronik.toml").write_text(settings(outdated))
        code, report = self.verify(node)
        self.assertEqual(code, 11)
        self.assertIn("has uploaded up to 3", report["problems"][0]["message"])

    def test_verify_notices_that_the_sink_is_ahead_of_a_backup(self):
        node = self.start()
        create(node.address, "t")
        write(node.address, "t")
        self.assertEqual(node.terminate(), 0)
        shutil.copytree(node.data_dir, node.root / "backup", ignore=shutil.ignore_patterns("*.sock"))
        node.start()
        write(node.address, "t")
        self.assertEqual(node.terminate(), 0)
        shutil.rmtree(node.data_dir)
        (node.root / "backup").rename(node.data_dir)
        node.start()
        self.assertEqual(len(read_all(node.address, "t")), 3)
        code, report = self.verify(node)
        self.assertEqual(code, 11)
        self.assertIn("another copy of the cluster", report["problems"][0]["message"])

    def test_a_restore_brings_back_what_streams_has_purged(self):
        node = self.start()
        for topic in "app-words-repartition", "plain":
            create(node.address, topic)
            for start in 2, 6, 9, 11:
                write(node.address, topic)
                partitions = [{"partition_index": 0, "offset": start}]
                ask(node, "DeleteRecords", 1, topics=[{"name": topic, "partitions": partitions}], timeout_ms=60000)
                self.run_ctl(node, "archive", "flush", "--wait")
            self.assertEqual(bound(node, topic, EARLIEST), 11)
        node.kill()
        restored = self.start("--restore")
        self.assertEqual([len(read_all(restored.address, topic)) for topic in ("app-words-repartition", "plain")], [12, 1])

    def test_compaction_spares_a_transaction_that_a_restore_may_have_to_abort(self):
        node = self.enterContext(Chronikd(config=self.config, env={"CHRONIK_BROKER_LOG_CLEANER_BACKOFF": "100ms"}))
        for topic in "ledger", "witness":
            create(node.address, topic, config={"cleanup.policy": "compact", "segment.ms": "1", "min.cleanable.dirty.ratio": "0"})
        plain, bank = new_producer(node.address), new_producer(node.address, {"transactional.id": "bank"})
        bank.init_transactions(deadline_for(60))
        for value in "1", "2", "3":
            bank.begin_transaction()
            bank.produce("ledger", value, "key")
            bank.commit_transaction(deadline_for(60))
            plain.produce("witness", value, "key")
            self.assertEqual(plain.flush(deadline_for(60)), 0)
            self.run_ctl(node, "archive", "flush", "--wait")
            node.await_event(lambda value=value: read_all(node.address, "witness") == [value.encode()], 60, "compaction")
        self.assertEqual(read_all(node.address, "ledger"), [b"1", b"2", b"3"])

    def test_compaction_takes_transactions_once_the_horizon_has_passed_them(self):
        node = self.enterContext(Chronikd(config=settings(self.sink), env={"CHRONIK_BROKER_LOG_CLEANER_BACKOFF": "100ms"}))
        create(node.address, "ledger", config={"cleanup.policy": "compact", "segment.ms": "1", "min.cleanable.dirty.ratio": "0"})
        bank = new_producer(node.address, {"transactional.id": "bank"})
        bank.init_transactions(deadline_for(60))
        for value in "1", "2", "3":
            bank.begin_transaction()
            bank.produce("ledger", value, "key")
            bank.commit_transaction(deadline_for(60))
        wait_until(lambda: read_all(node.address, "ledger") == [b"3"], 60, "compaction")

    def test_a_transaction_is_restored_whole_or_not_at_all(self):
        node = self.start()
        create(node.address, "debits", config={"remote.storage.enable": "true"})
        create(node.address, "credits")
        producer = new_producer(node.address, {"transactional.id": "bank"})
        producer.init_transactions(deadline_for(60))
        consumer = new_consumer(node.address, "tellers")
        self.addCleanup(consumer.close)

        def transfer(number):
            producer.begin_transaction()
            for topic in "debits", "credits":
                producer.produce(topic, str(number), partition=0)
            producer.send_offsets_to_transaction([TopicPartition("debits", 0, number)], consumer.consumer_group_metadata())
            producer.commit_transaction(deadline_for(60))
            wait_until(lambda: admin(node, "GET", "/v1/transactions")[1]["transactions"] == [], 60, "the markers")
            self.run_ctl(node, "archive", "flush", "--wait")

        transfer(1)
        earlier = self.sink.root / "earlier"
        self.copy_sink(node, earlier)
        transfer(2)
        groups = {row["topic"]: row["group"] for row in admin(node, "GET", "/v1/archive/ends")[1]["partitions"]
                  if row["end_offset"] > 0}
        node.kill()
        [archive] = [folder.parent for folder in earlier.rglob("partitions")]
        for lagging, expected in (None, 2), ("credits", 1), ("__consumer_offsets", 1), ("__transaction_state", 1):
            with self.subTest(lagging), DirectorySink() as sink:
                shutil.copytree(self.sink.bucket, sink.bucket)
                shutil.copy(archive / "flushed", sink.bucket / archive.relative_to(earlier))
                for folder in archive.glob("partitions/*"):
                    if int(folder.name) == groups.get(lagging):
                        shutil.rmtree(sink.bucket / folder.relative_to(earlier))
                        shutil.copytree(folder, sink.bucket / folder.relative_to(earlier))
                with Chronikd(["--restore"], settings(sink, "1h")) as restored:
                    for topic in "debits", "credits":
                        self.assertEqual(len(read_all(restored.address, topic)), expected)
                    self.assertEqual(committed(restored, "tellers", "debits"), expected)

    def test_a_cluster_keeps_the_partitions_of_stopped_nodes(self):
        with SteadyCluster(more=self.config) as cluster:
            one, two, three = cluster.nodes.values()
            create(cluster.addresses, "t")
            topics = [{"name": "lone", "num_partitions": -1, "replication_factor": -1,
                       "assignments": [{"partition_index": 0, "broker_ids": [3]}]}]
            self.assertEqual(ask(one, "CreateTopics", 4, topics=topics, timeout_ms=60000)["topics"][0]["error_code"], 0)
            write(cluster.addresses, "lone")
            self.assertEqual(three.terminate(), 0)
            refused = ask(one, "DeleteTopics", 5, topic_names=["lone"], timeout_ms=1000)["responses"][0]
            self.assertIn("partition 0 has no leader", refused["error_message"])
            self.run_ctl(one, "topic", "delete", "lone", "--accept-loss")
            write(one.address, "t")
            self.assertEqual([two.terminate(), one.terminate()], [0, 0])
        restored = self.start("--restore")
        self.run_ctl(restored, "topic", "restore", "lone", "--wait")
        self.assertEqual([len(read_all(restored.address, topic)) for topic in ("t", "lone")], [3, 3])

    def test_stops_beside_a_producer_archive_all_that_it_was_acknowledged(self):
        with SteadyCluster(more=self.config) as cluster:
            create(cluster.addresses, "t")
            writer = Writer(cluster.addresses, "t")
            wait_until(lambda: len(writer.acked) >= 20, 60, "records are acknowledged")
            self.assertEqual([cluster.nodes[number].terminate() for number in (1, 2)], [0, 0])
            cluster.nodes[3].kill()
            writer.stopping = True
            wait_until(lambda: writer.producer.purge() or not writer.thread.is_alive(), 60, "the producer gives up")
        self.assertEqual(read_all(self.start("--restore").address, "t")[:len(writer.acked)], writer.acked)

    def test_a_node_that_has_not_served_repeats_that_the_archive_is_incomplete(self):
        with SteadyCluster(more=self.config) as cluster:
            one, two, three = cluster.nodes.values()
            create(cluster.addresses, "t")
            write(cluster.addresses, "t")
            wait_until(lambda: "high_watermark': 3" in str(admin(three, "GET", "/v1/archive")), 60, "node 3 has the records")
            one.freeze()
            two.freeze()  # a new leader would upload at once
            one.kill()
            two.kill()
            self.assertEqual(three.terminate(), EXIT_TRY_AGAIN)
            earlier = len(three.log)
            three.launch()
            three.await_event(lambda: "waiting for the cluster" in three.log[earlier:], 60, "it has started")
            self.assertEqual(three.terminate(), EXIT_TRY_AGAIN)


if __name__ == "__main__":
    unittest.main()
