# SPDX-License-Identifier: Apache-2.0
"""confluent-kafka, which is librdkafka; the commands are in ../README.md."""

import sys
import threading

import confluent_kafka
import confluent_kafka.admin

import security

OUTPUT = threading.Lock()
SECURITY = security.for_librdkafka()


def say(*words):
    with OUTPUT:
        print(*words, flush=True)


def admin(brokers, topic):
    client = confluent_kafka.admin.AdminClient({"bootstrap.servers": brokers, **SECURITY})
    client.create_topics([confluent_kafka.admin.NewTopic(topic, 3)], operation_timeout=20)[topic].result(30)
    say("partitions", len(client.list_topics(topic, timeout=10).topics[topic].partitions))
    client.delete_topics([topic], operation_timeout=20)[topic].result(30)
    if topic not in client.list_topics(timeout=10).topics:
        say("deleted")


def produce(brokers, topic, codec):
    producer = confluent_kafka.Producer({"bootstrap.servers": brokers, "acks": "all", "enable.idempotence": True,
                                         "linger.ms": 5, "compression.type": codec, **SECURITY})
    stopping = threading.Event()

    def delivered(error, message):
        if error:
            say("failed", message.value().decode(), error)
        else:
            say("acked", message.value().decode(), message.partition(), message.offset())

    def serve():
        while not stopping.is_set():
            producer.poll(0.05)
    server = threading.Thread(target=serve)
    server.start()
    for line in sys.stdin:
        key, value = line.rstrip("\n").split("\t")
        producer.produce(topic, value.encode(), key=key.encode(), headers=[("h", value.encode())], on_delivery=delivered)
    producer.flush(120)
    stopping.set()
    server.join()


def consume(brokers, topic, group, protocol="classic"):
    stopping = threading.Event()
    threading.Thread(target=lambda: (sys.stdin.read(), stopping.set()), daemon=True).start()
    of_protocol = {"classic": {"session.timeout.ms": 6000, "heartbeat.interval.ms": 300},
                   "consumer": {"group.protocol": "consumer"}}[protocol]
    consumer = confluent_kafka.Consumer({"bootstrap.servers": brokers, "group.id": group, "auto.offset.reset": "earliest",
                                         "enable.auto.commit": False, **of_protocol, **SECURITY})
    consumer.subscribe([topic])
    last = None
    while not stopping.is_set():
        messages = [m for m in consumer.consume(500, timeout=0.2) if not m.error()]
        assigned = ",".join(str(p.partition) for p in sorted(consumer.assignment(), key=lambda p: p.partition))
        if assigned != last:
            say("assigned", assigned)
            last = assigned
        for m in messages:
            say("record", m.partition(), m.offset(), m.key().decode(), m.value().decode(), dict(m.headers())["h"].decode())
        if messages:
            try:
                consumer.commit(asynchronous=False)
                say("committed")
            except confluent_kafka.KafkaException as error:
                print(error, file=sys.stderr)
    consumer.close()


if __name__ == "__main__":
    {"admin": admin, "produce": produce, "consume": consume}[sys.argv[2]](*sys.argv[1:2], *sys.argv[3:])
