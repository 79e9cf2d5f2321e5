# SPDX-License-Identifier: Apache-2.0
"""Goal: a new node bootstraps from the archive, tiered topics show no seam, and a cluster whose disks are all lost is
restored. (S16, S23, B4)

Method: real clusters and librdkafka, with the sink of archive_sinks.py. The long form writes 2 GiB and keeps 64 MiB on disk.
"""

import contextlib
import json
import os
import random
import shutil
import signal
import subprocess
import tempfile
import time
import unittest

import confluent_kafka
import confluent_kafka.admin
from archive_sinks import SECRET_KEY, DirectorySink, Minio, chosen_sink, objects
from broker_metrics import total
from chronik_process import BUILD, LONG, Chronikd, deadline_for, wait_until
from cluster_nodes import ClusterTest, SteadyCluster, Writer, admin, await_healthy, default_directory, read_all
from secure_nodes import ANY_ACL, READ, TOPIC, allow, connect, set_password

TOTAL_BYTES = 2 << 30 if LONG else 32 << 20
LOCAL_BYTES = 64 << 20 if LONG else 1 << 20
RECORD_BYTES = 32 << 10
RECORDS = TOTAL_BYTES // RECORD_BYTES
NOISE = random.Random(1).randbytes(8 << 20)
FIRST_TIMESTAMP = int(time.time() + 3000) * 1000  # later than the transaction markers, which a lookup finds too


def value_of(number):
    start = number * RECORD_BYTES % (len(NOISE) - RECORD_BYTES)
    return b"%015d " % number + NOISE[start:start + RECORD_BYTES - 16]


def settings(sink, max_delay="1s"):
    sizes = "" if LONG else "[raft]\nsnapshot_max_log_size_mb = 1\n"
    return (f"{sizes}[archive]\nmax_delay = '{max_delay}'\ndelete_delay = '1s'\n[groups]\noffsets_topic_partitions = 2\n"
            f"initial_rebalance_delay = '0s'\n[transactions]\nstate_topic_partitions = 2\n{sink.config}")


def create(addresses, topic, partitions=1, config=()):
    client = confluent_kafka.admin.AdminClient({"bootstrap.servers": addresses, "log_level": 0})
    new = confluent_kafka.admin.NewTopic(topic, partitions, -1, config=dict(config))
    client.create_topics([new], operation_timeout=deadline_for(20))[topic].result(deadline_for(30))


def new_producer(addresses, more=()):
    return confluent_kafka.Producer({"bootstrap.servers": addresses, "enable.idempotence": True, "log_level": 0,
                                     "queue.buffering.max.kbytes": 32 << 10, **dict(more)})


def new_consumer(addresses, group="unused", more=()):
    return confluent_kafka.Consumer({"bootstrap.servers": addresses, "group.id": group, "enable.auto.commit": False,
                                     "enable.partition.eof": True, "auto.offset.reset": "error", "log_level": 0,
                                     "queued.max.messages.kbytes": 1 << 20, **dict(more)})


def write(producer, topic, numbers, partitions=1):
    for number in numbers:
        while True:
            try:
                producer.produce(topic, value_of(number), partition=number % partitions, timestamp=FIRST_TIMESTAMP + number)
                break
            except BufferError:
                producer.poll(0.01)
    assert producer.flush(deadline_for(120)) == 0


def poll_numbers(consumer):
    """The numbers of the records up to the end of the consumer's one partition, each checked against its value."""
    while True:
        message = consumer.poll(deadline_for(30))
        assert message is not None, "silence"
        if message.error() is None:
            number = int(message.value()[:15])
            assert message.value() == value_of(number), f"offset {message.offset()} holds other bytes"
            yield number
        elif message.error().code() == confluent_kafka.KafkaError._PARTITION_EOF:
            return


def read_numbers(addresses, topic, partition=0, more=()):
    consumer = new_consumer(addresses, more=more)
    consumer.assign([confluent_kafka.TopicPartition(topic, partition, confluent_kafka.OFFSET_BEGINNING)])
    numbers = list(poll_numbers(consumer))
    consumer.close()
    return numbers


def commit(addresses, group, topic, offset):
    consumer = new_consumer(addresses, group)
    consumer.commit(offsets=[confluent_kafka.TopicPartition(topic, 0, offset)], asynchronous=False)
    consumer.close()


def committed(addresses, group, topic):
    consumer = new_consumer(addresses, group)
    [found] = consumer.committed([confluent_kafka.TopicPartition(topic, 0)], deadline_for(30))
    consumer.close()
    return found.offset


def replicas(node, topic=None):
    return [row for row in admin(node, "GET", "/v1/archive")[1]["partitions"] if topic in (None, row["topic"])]


def offline(config, *arguments):
    env = {name: value for name, value in os.environ.items() if not name.startswith("CHRONIK_")}
    return subprocess.run([BUILD / "bin/chronikctl", "--config", config, "--format", "json", "archive", *arguments],
                          capture_output=True, text=True, env=env, timeout=deadline_for(300), check=False)


def await_published(node, config, topics):
    """Waits until the sink has all that the node's replicas of these topics have."""
    def is_published():
        listed = json.loads(offline(config, "list").stdout or "{}").get("partitions", [])
        ends = {(row["topic"], row["partition"]): row["end_offset"] for row in listed}
        rows = [row for row in replicas(node) if row["topic"] in topics]
        return {row["topic"] for row in rows} == set(topics) and all(
            ends.get((row["topic"], row["partition"])) == row["high_watermark"] for row in rows)
    node.await_event(is_published, 300, f"{topics} are in the sink")


class Bootstrap(ClusterTest):
    def test_a_fourth_node_takes_under_a_tenth_from_leaders_and_serves_fetches(self):
        partitions = 4
        with chosen_sink(default_directory()) as sink, SteadyCluster(more=settings(sink, "15m" if LONG else "1s")) as cluster:
            one = cluster.nodes[1]
            create(cluster.addresses, "t", partitions)
            create(cluster.addresses, "load")
            write(new_producer(cluster.addresses), "t", range(RECORDS), partitions)
            writer = Writer(cluster.addresses, "load")
            wait_until(lambda: all(row["chunks"] > 0 for row in replicas(one, "t")), 120, "each partition has a chunk")
            # Half of a short partition would be pending, and its upload would race with the new replica's download.
            # kernel/broker/archive_test.cc covers both orders on the virtual clock.
            if not LONG:
                await_published(one, cluster.config, ["t"])
            fourth = cluster.nodes[cluster.add_node()]
            fourth.start()
            for topic in ("t", "load"):
                self.run_ctl(one, "partitions", "move", "--topic", topic, "--replicas", "4,1,2")
            fourth.await_event(lambda: sum(row["high_watermark"] for row in replicas(fourth, "t")) == RECORDS, 300,
                               "it is filled")
            self.check_written(cluster.addresses, [writer])
            received = total([fourth], "chronik_transport_tcp_received_bytes")
            from_sink = total([fourth], "chronik_raft_snapshot_bootstrap_bytes_total")
            print(f"from other nodes: {received / TOTAL_BYTES:.1%} of the topic; from the sink: {from_sink / TOTAL_BYTES:.1%}")
            self.assertLess(received, TOTAL_BYTES / 10)
            await_healthy(cluster.nodes.values())
            for partition in range(partitions):
                self.run_ctl(one, "partitions", "transfer", "--topic", "t", "--partition", partition, "--to", 4)
                self.assertEqual(read_numbers(fourth.address, "t", partition), list(range(partition, RECORDS, partitions)))
            self.assertGreaterEqual(total([fourth], "chronik_topic_fetched_bytes_total", topic="t"), TOTAL_BYTES)


class TieringAndRestore(ClusterTest):
    def write_transactions(self, cluster):
        """Aborts every fourth, and kills the leader halfway. Returns the numbers that were committed."""
        producer = new_producer(cluster.addresses, {"transactional.id": "writer", "transaction.timeout.ms": 600_000})
        producer.init_transactions(deadline_for(60))
        size, kept = RECORDS // 32, []
        for transaction in range(32):
            numbers = range(transaction * size, (transaction + 1) * size)
            producer.begin_transaction()
            write(producer, "tiered", numbers)
            if transaction == 16:
                cluster.nodes[cluster.leaders("tiered", 1)[0]].restart()
            if transaction % 4 == 1:
                producer.abort_transaction(deadline_for(60))
            else:
                producer.commit_transaction(deadline_for(60))
                kept += numbers
        return producer, kept

    def check_tiered(self, addresses, kept, written):
        self.assertEqual(read_numbers(addresses, "tiered"), kept)
        self.assertEqual(read_numbers(addresses, "tiered", more={"isolation.level": "read_uncommitted"}), list(range(written)))
        consumer = new_consumer(addresses)
        for number in (kept[0], kept[len(kept) // 3], kept[-1]):
            wanted = confluent_kafka.TopicPartition("tiered", 0, FIRST_TIMESTAMP + number)
            consumer.assign(consumer.offsets_for_times([wanted], deadline_for(30)))
            self.assertEqual(next(poll_numbers(consumer)), number)
        consumer.close()

    def fill(self, cluster):
        """Leaves a transaction open, and one group ahead of its partition. Returns the committed numbers."""
        one = cluster.nodes[1]
        create(cluster.addresses, "tiered", config={"remote.storage.enable": "true", "local.retention.bytes": LOCAL_BYTES})
        create(cluster.addresses, "plain", config={"max.message.bytes": "77777"})
        producer, kept = self.write_transactions(cluster)
        write(new_producer(cluster.addresses, {"batch.size": 70000}), "plain", range(50))
        for node in cluster.nodes.values():
            node.await_event(lambda node=node: replicas(node, "tiered")[0]["local_start_offset"] > RECORDS * 0.9, 300,
                             "the records have left the disk")
        self.check_tiered(cluster.addresses, kept, RECORDS)
        producer.begin_transaction()
        write(producer, "tiered", range(RECORDS, RECORDS + 3))
        commit(cluster.addresses, "reader", "plain", 20)
        commit(cluster.addresses, "ahead", "plain", 60)
        await_healthy(cluster.nodes.values())
        await_published(one, cluster.config, ["tiered", "plain", "__consumer_offsets"])
        return kept

    def check_restored(self, node, kept):
        self.assertRegex(node.log, rf"tiered-0: starts at offset 0, ends at {RECORDS + 36},.*transactions aborted: 1")
        self.assertIn("plain-0: starts at offset 0, ends at 50,", node.log)
        self.assertIn("77777", self.run_ctl(node, "topic", "describe", "plain"))
        self.check_tiered(node.address, kept, RECORDS + 3)
        self.assertEqual(committed(node.address, "ahead", "plain"), 50)
        consumer = new_consumer(node.address, "reader")
        consumer.subscribe(["plain"])
        self.assertEqual(list(poll_numbers(consumer)), list(range(20, 50)))
        consumer.close()
        producer = new_producer(node.address, {"transactional.id": "writer"})
        producer.init_transactions(deadline_for(60))
        producer.begin_transaction()
        write(producer, "tiered", [RECORDS + 3])
        producer.commit_transaction(deadline_for(60))

    def test_a_tiered_topic_is_read_whole_and_outlives_all_disks(self):
        with chosen_sink(default_directory()) as sink, SteadyCluster(more=settings(sink)) as cluster:
            one, two, three = cluster.nodes.values()
            kept = self.fill(cluster)
            old_id = admin(one, "GET", "/v1/cluster")[1]["cluster_id"]
            for node in cluster.nodes.values():
                node.kill()
                shutil.rmtree(node.data_dir)
            self.assertEqual(json.loads(offline(cluster.config, "verify").stdout)["problems"], [])
            before = objects(sink, old_id)
            one.args.append("--restore")
            one.start(300)
            one.args.pop()
            self.assertNotEqual(admin(one, "GET", "/v1/cluster")[1]["cluster_id"], old_id)
            self.check_restored(one, kept)
            two.start()
            three.start()
            await_healthy(cluster.nodes.values())
            for topic in ("tiered", "plain", "__consumer_offsets"):
                self.run_ctl(one, "topic", "add-replicas", topic, "--wait")
            await_healthy(cluster.nodes.values())
            one.kill()
            self.check_tiered(two.address, [*kept, RECORDS + 3], RECORDS + 4)
            self.assertEqual(read_numbers(two.address, "plain"), list(range(50)))
            self.assertEqual(committed(two.address, "reader", "plain"), 20)
            self.assertEqual(objects(sink, old_id), before)
            self.assertEqual(len(json.loads(offline(cluster.config, "list").stdout)["clusters"]), 2)
            self.assertNotIn(SECRET_KEY, "".join(node.log for node in cluster.nodes.values()))


class OneNode(ClusterTest):
    def refusal(self, node, *flags):
        ended = subprocess.run([*node.command(), *flags], capture_output=True, text=True, env=node.env,
                               timeout=deadline_for(60), check=False)
        return ended.returncode, ended.stderr

    def test_damage_is_found_by_verify_and_stops_a_restore_that_can_be_repeated(self):
        with DirectorySink() as sink, Chronikd(config=settings(sink)) as node:
            config = node.root / "chronik.toml"
            create(node.address, "t")
            create(node.address, "a")
            write(new_producer(node.address), "a", range(1))
            write(new_producer(node.address), "t", range(10))
            await_published(node, config, ["a", "t"])
            self.assertRegex(self.run_ctl(node, "archive", "status"), r"^working\n(?s:.*)\nt +0 +0 +0 +10 +10 ")
            self.assertEqual(node.terminate(), 0)
            self.assertEqual(self.refusal(node, "--restore")[0], 78)
            shutil.rmtree(node.data_dir)
            chunk = max((path for path in objects(sink) if path.name.startswith("chunk-")), key=lambda path: path.stat().st_size)
            sound = chunk.read_bytes()
            chunk.write_bytes(sound[:100] + bytes([sound[100] ^ 1]) + sound[101:])
            verified = offline(config, "verify")
            self.assertEqual(verified.returncode, 11)
            self.assertIn(chunk.name, json.loads(verified.stdout)["problems"][0]["message"])
            code, message = self.refusal(node, "--restore")
            self.assertEqual(code, 74)
            self.assertIn(chunk.name, message)
            self.assertNotEqual(self.refusal(node)[0], 0, "half a restore must not serve")
            self.assertIn("holds no cluster 'other'", self.refusal(node, "--restore-from", "other")[1])
            chunk.write_bytes(sound)
            node.args.append("--restore")
            node.start()
            node.args.pop()
            node.restart()
            self.assertEqual(read_numbers(node.address, "t"), list(range(10)))

    def test_a_restore_skips_damage_if_told_to(self):
        with DirectorySink() as sink, Chronikd(config=settings(sink)) as node:
            create(node.address, "t")
            write(new_producer(node.address), "t", range(10))
            await_published(node, node.root / "chronik.toml", ["t"])
            older = [path for path in objects(sink) if path.name.startswith("chunk-")]
            write(new_producer(node.address), "t", range(10, 20))
            await_published(node, node.root / "chronik.toml", ["t"])
            node.kill()
            shutil.rmtree(node.data_dir)
            for path in older:
                path.unlink()
            self.assertEqual(self.refusal(node, "--restore-skip-damaged")[0], 78)
            self.assertIn("--restore-skip-damaged", self.refusal(node, "--restore")[1])
            node.args += ["--restore", "--restore-skip-damaged"]
            node.start()
            self.assertRegex(node.log, r"t-0: starts at offset 10, ends at 20,.*skipped: .* is missing")
            self.assertEqual(read_numbers(node.address, "t"), list(range(10, 20)))

    def test_chunks_without_a_manifest_are_damage_and_can_be_exported(self):
        with DirectorySink() as sink, Chronikd(config=settings(sink)) as node:
            config = node.root / "chronik.toml"
            create(node.address, "t")
            producer = new_producer(node.address)
            producer.produce("t", b"the only copy")
            self.assertEqual(producer.flush(deadline_for(30)), 0)
            await_published(node, node.root / "chronik.toml", ["t"])
            node.await_event(lambda: any(sink.bucket.rglob("archived/[0-9]*")), 30, "a receipt")
            node.kill()
            shutil.rmtree(node.data_dir)
            for path in objects(sink):
                if path.name.startswith("manifest-"):
                    path.unlink()
            self.assertEqual(offline(config, "verify").returncode, 11)
            self.assertIn("its manifest is missing", self.refusal(node, "--restore")[1])
            self.assertEqual(json.loads(offline(config, "set-aside", "--drop").stdout)["groups"][0]["state"], "kept")
            self.assertIn("the only copy", offline(config, "set-aside", "--export").stdout)
            # Without the receipt, this is what a node leaves that dies in its first upload.
            for path in sink.bucket.rglob("archived/*"):
                path.unlink()
            self.assertEqual(json.loads(offline(config, "set-aside", "--drop").stdout)["groups"][0]["state"], "kept")
            node.args.append("--restore")
            node.start()
            self.assertIn("as their first manifest was not uploaded", node.log)

    def test_a_backup_takes_the_archive_over_and_the_newer_chunks_stay_until_they_are_dropped(self):
        def set_aside(*flags):
            return {(row["topic"], row["state"]) for row in json.loads(offline(config, "set-aside", *flags).stdout)["groups"]}

        def is_renewed():
            return any(int(path.name.split("-")[2]) > copied_at for path in objects(sink) if path.name.startswith("lease-"))

        with DirectorySink() as sink, Chronikd(config=settings(sink)) as node:
            config = node.root / "chronik.toml"
            create(node.address, "t")
            node.freeze()
            shutil.copytree(node.data_dir, node.root / "backup", ignore=shutil.ignore_patterns("*.sock"))
            copied_at = time.time() * 1000 + 1
            node.process.send_signal(signal.SIGCONT)
            create(node.address, "newer")
            for topic in ("t", "newer"):
                write(new_producer(node.address), topic, range(3))
            await_published(node, config, ["t", "newer"])
            node.await_event(is_renewed, 60, "the lease is renewed")
            node.kill()
            shutil.rmtree(node.data_dir)
            (node.root / "backup").rename(node.data_dir)
            node.start()
            node.await_log("run `chronikctl archive take-over`")
            write(new_producer(node.address), "t", [7])
            self.run_ctl(node, "archive", "take-over")
            await_published(node, config, ["t"])
            await_healthy([node])
            node.await_event(lambda: set_aside() == {("t", "kept"), (None, "kept")}, 60, "the newer chunks are set aside")
            self.assertEqual(set_aside("--drop"), {("t", "dropped"), (None, "dropped")})
            self.assertEqual(set_aside(), set())
            self.assertEqual(offline(config, "verify").returncode, 0)

    def test_a_restore_names_a_topic_that_is_newer_than_the_archived_metadata(self):
        def images():
            return [path for path in objects(sink) if path.name.startswith("image-")]

        with DirectorySink() as sink, Chronikd(config=settings(sink)) as node:
            node.await_event(images, 60, "the metadata is archived")
            node.kill()
            older = {path: path.read_bytes() for path in images()}
            node.start()
            create(node.address, "t")
            write(new_producer(node.address), "t", [0])
            await_published(node, node.root / "chronik.toml", ["t"])
            node.kill()
            shutil.rmtree(node.data_dir)
            for path in images():
                path.unlink()
            for path, content in older.items():
                path.write_bytes(content)
            node.args.append("--restore")
            node.start()
            self.assertRegex(node.log, "not restored: 1 chunks .* newer than the archived metadata")

    def test_a_restore_keeps_users_and_acls(self):
        def access(node):
            with contextlib.closing(connect(node.address)) as connection:
                return (connection.ask("DescribeUserScramCredentials", 0, users=None)["results"],
                        connection.ask("DescribeAcls", 3, **ANY_ACL)["resources"])

        locked = '[security]\nauthorization = true\nsuper_users = ["User:ANONYMOUS"]\n'
        with DirectorySink() as sink, Chronikd(config=locked + settings(sink)) as node:
            with contextlib.closing(connect(node.address)) as connection:
                set_password(connection, "alice", "secret")
                allow(connection, "User:alice", READ, TOPIC, "t")
            create(node.address, "t")
            write(new_producer(node.address), "t", range(1))
            await_published(node, node.root / "chronik.toml", ["t"])
            before = access(node)
            self.assertEqual([len(found) for found in before], [1, 1])
            node.kill()
            shutil.rmtree(node.data_dir)
            node.args.append("--restore")
            node.start()
            self.assertEqual(access(node), before)

    def test_a_restore_needs_a_sink_that_holds_an_archive(self):
        empty = self.enterContext(tempfile.TemporaryDirectory())
        sink = f"[plugins.snapshot_sink]\nplugin = 'snapshot_local'\ndirectory = '{empty}'\n"
        for config, expected in (("", "needs the sink"), (sink, "no archive")):
            node = Chronikd(config=config)
            self.addCleanup(shutil.rmtree, node.root)
            code, message = self.refusal(node, "--restore")
            self.assertEqual(code, 78)
            self.assertIn(expected, message)


class Outage(ClusterTest):
    def test_producers_go_on_and_readers_wait_while_the_server_is_down(self):
        with Minio() as sink, Chronikd(config=settings(sink)) as node:
            create(node.address, "t", config={"remote.storage.enable": "true", "local.retention.bytes": 0})
            create(node.address, "load")
            write(new_producer(node.address), "t", range(100))
            node.await_event(lambda: replicas(node, "t")[0]["local_start_offset"] == 100, 60, "the records have left the disk")
            sink.kill()
            writer = Writer(node.address, "load")
            consumer = new_consumer(node.address)
            consumer.assign([confluent_kafka.TopicPartition("t", 0, 0)])
            wait_until(lambda: total([node], "chronik_request_errors_total", api="Fetch", error="KAFKA_STORAGE_ERROR"), 60,
                       "the reader is told to retry")
            wait_until(lambda: "archive_failing" in admin(node, "GET", "/v1/cluster/health")[1]["counts"], 60, "health shows it")
            self.assertEqual(total([node], "chronik_raft_snapshot_sink_failing"), 1)
            writer.stop()
            self.assertEqual((read_all(node.address, "load"), writer.failed), (writer.acked, []))
            sink.start()
            self.assertEqual(list(poll_numbers(consumer)), list(range(100)))
            consumer.close()
            await_healthy([node])
            await_published(node, node.root / "chronik.toml", ["t", "load"])


if __name__ == "__main__":
    unittest.main(verbosity=2)
