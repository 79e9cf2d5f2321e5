# SPDX-License-Identifier: Apache-2.0
"""Goal: unmodified Kafka clients work against one broker.

Method: kcat, kafka-python and confluent-kafka each create a topic, produce with every acks value and codec they have, and
read everything back in order. The clients are real, the broker is the release binary on loopback. kafka-python also sends
the requests of Kafka 0.11, the oldest that the broker takes, and kcat those of librdkafka 2.0.
"""

import subprocess
import unittest

import confluent_kafka
import confluent_kafka.admin
import kafka
import kafka.admin

from broker_metrics import total
from chronik_process import Chronikd, deadline_for, wait_until

MESSAGES = 200
WAIT_S = deadline_for(20)
CODECS = ("none", "gzip", "snappy", "lz4", "zstd")


def payloads(label):
    return [f"{label}-{i}-{'x' * (i % 50)}".encode() for i in range(MESSAGES)]


def consume_confluent(address, topic, count, partitions=1):
    """Every message of the topic, by partition, as (offset, value)."""
    consumer = confluent_kafka.Consumer({"bootstrap.servers": address, "group.id": "unused", "enable.auto.commit": False,
                                         "enable.auto.offset.store": False, "auto.offset.reset": "earliest"})
    consumer.assign([confluent_kafka.TopicPartition(topic, p, confluent_kafka.OFFSET_BEGINNING) for p in range(partitions)])
    out = {p: [] for p in range(partitions)}
    got = 0
    while got < count:
        message = consumer.poll(WAIT_S)
        if message is None:
            raise AssertionError(f"{got} of {count} messages, then silence")
        if message.error():
            raise AssertionError(message.error())
        out[message.partition()].append((message.offset(), message.value()))
        got += 1
    consumer.close()
    return out


class Confluent(unittest.TestCase):
    def test_every_acks_and_codec_round_trips_in_order(self):
        with Chronikd() as broker:
            admin = confluent_kafka.admin.AdminClient({"bootstrap.servers": broker.address})
            for acks in ("0", "1", "all"):
                for codec in CODECS:
                    topic = f"confluent-{acks}-{codec}"
                    admin.create_topics([confluent_kafka.admin.NewTopic(topic, 1, 1)])[topic].result(WAIT_S)
                    producer = confluent_kafka.Producer({"bootstrap.servers": broker.address, "acks": acks,
                                                         "compression.type": codec, "linger.ms": 5})
                    failed = []
                    for value in payloads(topic):
                        producer.produce(topic, value, partition=0, on_delivery=lambda e, m: failed.append(e) if e else None)
                    self.assertEqual(producer.flush(WAIT_S), 0)
                    self.assertEqual(failed, [])
                    read = consume_confluent(broker.address, topic, MESSAGES)[0]
                    self.assertEqual(read, list(enumerate(payloads(topic))), topic)

    def test_a_refused_batch_is_counted_if_its_producer_gets_no_response(self):
        with Chronikd() as broker:
            admin = confluent_kafka.admin.AdminClient({"bootstrap.servers": broker.address})
            topic = confluent_kafka.admin.NewTopic("small", 1, 1, config={"max.message.bytes": "1000"})
            admin.create_topics([topic])["small"].result(WAIT_S)
            for acks in ("1", "0"):
                producer = confluent_kafka.Producer({"bootstrap.servers": broker.address, "acks": acks, "log_level": 0})
                producer.produce("small", bytes(2000))
                self.assertEqual(producer.flush(WAIT_S), 0)
            dropped = wait_until(lambda: total([broker], "chronik_stray_batches_total", fate="dropped"), 30, "a count")
            self.assertEqual(dropped, 1)

    def test_idempotent_producer_survives_a_broker_restart(self):
        with Chronikd() as broker:
            producer = confluent_kafka.Producer({"bootstrap.servers": broker.address, "enable.idempotence": True,
                                                 "linger.ms": 1})
            errors = []
            for part in range(3):
                for i in range(100):
                    producer.produce("idempotent", f"{part}-{i}".encode(), partition=0,
                                     on_delivery=lambda e, m: errors.append(e) if e else None)
                self.assertEqual(producer.flush(WAIT_S), 0)
                if part < 2:
                    broker.restart()
            self.assertEqual(errors, [])
            read = consume_confluent(broker.address, "idempotent", 300)[0]
            self.assertEqual([v.decode() for _, v in read], [f"{p}-{i}" for p in range(3) for i in range(100)])

    def test_an_idempotent_producer_goes_on_when_its_topic_is_deleted_and_made_anew(self):
        with Chronikd() as broker:
            admin = confluent_kafka.admin.AdminClient({"bootstrap.servers": broker.address})
            producer = confluent_kafka.Producer({"bootstrap.servers": broker.address, "enable.idempotence": True,
                                                 "topic.metadata.refresh.interval.ms": 100, "linger.ms": 1})
            for part in range(3):
                # The producer's metadata refresh may create it first. It is a new, empty topic either way.
                refusal = admin.create_topics([confluent_kafka.admin.NewTopic("again", 1, 1)])["again"].exception(WAIT_S)
                if refusal is not None:
                    self.assertEqual(refusal.args[0].code(), confluent_kafka.KafkaError.TOPIC_ALREADY_EXISTS)
                errors = []
                for i in range(100):
                    producer.produce("again", f"{part}-{i}".encode(), partition=0,
                                     on_delivery=lambda e, m, errors=errors: errors.append(e) if e else None)
                self.assertEqual(producer.flush(WAIT_S), 0)
                self.assertEqual(errors, [])
                read = consume_confluent(broker.address, "again", 100)[0]
                self.assertEqual([v.decode() for _, v in read], [f"{part}-{i}" for i in range(100)])
                admin.delete_topics(["again"])["again"].result(WAIT_S)

    def test_topics_partitions_and_configs_survive_a_restart(self):
        with Chronikd() as broker:
            admin = confluent_kafka.admin.AdminClient({"bootstrap.servers": broker.address})
            new = confluent_kafka.admin.NewTopic("kept", 3, 1, config={"max.message.bytes": "2000"})
            admin.create_topics([new])["kept"].result(WAIT_S)
            admin.create_partitions([confluent_kafka.admin.NewPartitions("kept", 5)])["kept"].result(WAIT_S)
            admin.create_topics([confluent_kafka.admin.NewTopic("gone", 2, 1)])["gone"].result(WAIT_S)
            admin.delete_topics(["gone"])["gone"].result(WAIT_S)
            before = admin.list_topics(timeout=WAIT_S)
            broker.restart()
            after = confluent_kafka.admin.AdminClient({"bootstrap.servers": broker.address}).list_topics(timeout=WAIT_S)
            self.assertEqual(sorted(after.topics), ["kept"])
            self.assertEqual(len(after.topics["kept"].partitions), 5)
            self.assertEqual(before.cluster_id, after.cluster_id)
            resource = confluent_kafka.admin.ConfigResource("topic", "kept")
            configs = admin.describe_configs([resource])[resource].result(WAIT_S)
            self.assertEqual(configs["max.message.bytes"].value, "2000")
            producer = confluent_kafka.Producer({"bootstrap.servers": broker.address, "message.max.bytes": 100000})
            outcome = []
            producer.produce("kept", b"z" * 5000, partition=0, on_delivery=lambda e, m: outcome.append(e))
            producer.flush(WAIT_S)
            self.assertEqual(outcome[0].code(), confluent_kafka.KafkaError.MSG_SIZE_TOO_LARGE)

    def test_what_streams_and_connect_set_is_accepted_and_shown(self):
        hints = {"segment.bytes": "52428800", "segment.ms": "600000", "segment.index.bytes": "52428800",
                 "message.timestamp.type": "CreateTime", "retention.ms": "-1"}
        with Chronikd() as broker:
            admin = confluent_kafka.admin.AdminClient({"bootstrap.servers": broker.address})
            admin.create_topics([confluent_kafka.admin.NewTopic("repartition", 1, 1, config=hints)])["repartition"].result(WAIT_S)
            resource = confluent_kafka.admin.ConfigResource("topic", "repartition")
            configs = admin.describe_configs([resource])[resource].result(WAIT_S)
            self.assertEqual({name: configs[name].value for name in hints}, hints)
            self.assertEqual({configs[name].source for name in hints}, {1}, "set for the topic")

    def test_bad_topics_are_refused_with_the_right_error(self):
        with Chronikd() as broker:
            admin = confluent_kafka.admin.AdminClient({"bootstrap.servers": broker.address})
            new = confluent_kafka.admin.NewTopic
            cases = [(new("bad name!", 1, 1), confluent_kafka.KafkaError.TOPIC_EXCEPTION),
                     (new("too-many-replicas", 1, 3), confluent_kafka.KafkaError.INVALID_REPLICATION_FACTOR),
                     (new("bad-config", 1, 1, config={"no.such.config": "1"}), confluent_kafka.KafkaError.INVALID_CONFIG),
                     (new("no-effect", 1, 1, config={"remote.storage.enable": "true"}), confluent_kafka.KafkaError.INVALID_CONFIG)]
            for topic, code in cases:
                with self.assertRaises(confluent_kafka.KafkaException, msg=topic.topic) as raised:
                    admin.create_topics([topic])[topic.topic].result(WAIT_S)
                self.assertEqual(raised.exception.args[0].code(), code, topic.topic)
            admin.create_topics([new("twice", 1, 1)])["twice"].result(WAIT_S)
            with self.assertRaises(confluent_kafka.KafkaException) as raised:
                admin.create_topics([new("twice", 1, 1)])["twice"].result(WAIT_S)
            self.assertEqual(raised.exception.args[0].code(), confluent_kafka.KafkaError.TOPIC_ALREADY_EXISTS)


class KafkaPython(unittest.TestCase):
    api_version, codecs = None, CODECS

    def test_every_acks_and_codec_round_trips_in_order(self):
        with Chronikd() as broker:
            admin = kafka.admin.KafkaAdminClient(bootstrap_servers=broker.address, api_version=self.api_version)
            for acks in (0, 1, "all"):
                for codec in self.codecs:
                    topic = f"python-{acks}-{codec}"
                    admin.create_topics([kafka.admin.NewTopic(topic, 1, 1)])
                    producer = kafka.KafkaProducer(bootstrap_servers=broker.address, acks=acks, linger_ms=5,
                                                   api_version=self.api_version,
                                                   compression_type=None if codec == "none" else codec)
                    futures = [producer.send(topic, value, partition=0) for value in payloads(topic)]
                    producer.flush(WAIT_S)
                    for future in futures:
                        future.get(WAIT_S)
                    producer.close()
                    consumer = kafka.KafkaConsumer(bootstrap_servers=broker.address, auto_offset_reset="earliest",
                                                   consumer_timeout_ms=WAIT_S * 1000, api_version=self.api_version)
                    consumer.assign([kafka.TopicPartition(topic, 0)])
                    read = []
                    for message in consumer:
                        read.append((message.offset, message.value))
                        if len(read) == MESSAGES:
                            break
                    consumer.close()
                    self.assertEqual(read, list(enumerate(payloads(topic))), topic)
            admin.close()

    def test_offsets_by_time_and_ends(self):
        with Chronikd() as broker:
            producer = kafka.KafkaProducer(bootstrap_servers=broker.address, acks="all", api_version=self.api_version)
            base = 1_700_000_000_000
            for i in range(10):
                producer.send("times", f"{i}".encode(), partition=0, timestamp_ms=base + i * 1000).get(WAIT_S)
            consumer = kafka.KafkaConsumer(bootstrap_servers=broker.address, api_version=self.api_version)
            partition = kafka.TopicPartition("times", 0)
            found = consumer.offsets_for_times({partition: base + 4500})[partition]
            self.assertEqual((found.offset, found.timestamp), (5, base + 5000))
            self.assertIsNone(consumer.offsets_for_times({partition: base + 100000})[partition])
            self.assertEqual(consumer.beginning_offsets([partition])[partition], 0)
            self.assertEqual(consumer.end_offsets([partition])[partition], 10)
            consumer.close()
            producer.close()


class KafkaPythonWithOldRequests(KafkaPython):
    api_version, codecs = (0, 11), ("none", "gzip", "snappy", "lz4")  # zstd came with Kafka 2.1


class Kcat(unittest.TestCase):
    def test_produce_list_query_and_consume(self):
        with Chronikd() as broker:
            for acks in ("0", "1", "all"):
                for codec in CODECS:
                    topic = f"kcat-{acks}-{codec}"
                    text = "\n".join(f"{topic} {i}" for i in range(MESSAGES)) + "\n"
                    subprocess.run(["kcat", "-b", broker.address, "-P", "-t", topic, "-p", "0", "-X", f"acks={acks}",
                                    "-z", codec], input=text.encode(), check=True, timeout=WAIT_S)
                    out = subprocess.run(["kcat", "-b", broker.address, "-C", "-t", topic, "-o", "beginning",
                                          "-c", str(MESSAGES), "-q"], check=True, timeout=WAIT_S, capture_output=True)
                    self.assertEqual(out.stdout.decode(), text)
            listing = subprocess.run(["kcat", "-b", broker.address, "-L"], check=True, timeout=WAIT_S, capture_output=True)
            self.assertIn("15 topics", listing.stdout.decode())


if __name__ == "__main__":
    unittest.main(verbosity=2)
