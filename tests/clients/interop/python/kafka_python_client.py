# SPDX-License-Identifier: Apache-2.0
"""kafka-python; the commands are in ../README.md."""

import logging
import sys
import threading

import kafka
import kafka.admin
import kafka.net.sasl.oauth

import security


class FixedToken(kafka.net.sasl.oauth.AbstractTokenProvider):
    def token(self):
        return security.SECRET


OUTPUT = threading.Lock()
SECURITY = security.for_kafka_python(FixedToken())


def say(*words):
    with OUTPUT:
        print(*words, flush=True)


def admin(brokers, topic):
    client = kafka.KafkaAdminClient(bootstrap_servers=brokers, **SECURITY)
    client.create_topics([kafka.admin.NewTopic(topic, 3, -1)])
    say("partitions", len(client.describe_topics([topic])[0]["partitions"]))
    client.delete_topics([topic])
    if topic not in client.list_topics():
        say("deleted")
    client.close()


def produce(brokers, topic, codec):
    producer = kafka.KafkaProducer(bootstrap_servers=brokers, acks="all", enable_idempotence=True, linger_ms=5,
                                   compression_type=None if codec == "none" else codec, **SECURITY)
    for line in sys.stdin:
        key, value = line.rstrip("\n").split("\t")
        future = producer.send(topic, value.encode(), key=key.encode(), headers=[("h", value.encode())])
        future.add_callback(lambda m, v=value: say("acked", v, m.partition, m.offset))
        future.add_errback(lambda e, v=value: say("failed", v, repr(e)))
    producer.flush()
    producer.close()


class Listener(kafka.ConsumerRebalanceListener):
    def on_partitions_revoked(self, revoked):
        pass

    def on_partitions_assigned(self, assigned):
        say("assigned", ",".join(str(p.partition) for p in sorted(assigned)))


def consume(brokers, topic, group, protocol="classic"):
    if protocol != "classic":
        raise SystemExit("kafka-python knows the classic protocol only")
    stopping = threading.Event()
    threading.Thread(target=lambda: (sys.stdin.read(), stopping.set()), daemon=True).start()
    consumer = kafka.KafkaConsumer(bootstrap_servers=brokers, group_id=group, auto_offset_reset="earliest",
                                   enable_auto_commit=False, session_timeout_ms=6000, heartbeat_interval_ms=300, **SECURITY)
    consumer.subscribe([topic], listener=Listener())
    while not stopping.is_set():
        polled = consumer.poll(200)
        for partition, records in polled.items():
            for r in records:
                say("record", partition.partition, r.offset, r.key.decode(), r.value.decode(), dict(r.headers)["h"].decode())
        if polled:
            try:
                consumer.commit()
                say("committed")
            except kafka.errors.KafkaError as error:
                print(repr(error), file=sys.stderr)
    consumer.close()


if __name__ == "__main__":
    logging.basicConfig()  # only the log says why bootstrapping fails: the library retries until a timeout
    {"admin": admin, "produce": produce, "consume": consume}[sys.argv[2]](sys.argv[1].split(","), *sys.argv[3:])
