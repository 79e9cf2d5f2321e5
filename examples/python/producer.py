# SPDX-License-Identifier: Apache-2.0
"""Writes orders to the topic `orders`. usage: producer.py SERVERS CUSTOMER:ITEM..."""

import sys

from confluent_kafka import KafkaError, Message, Producer


def report(error: KafkaError | None, record: Message) -> None:
    if error:
        sys.exit(f"the order was not acknowledged: {error}")
    print(f"stored {record.value().decode()} in partition {record.partition()} at offset {record.offset()}")


# Idempotence keeps a retry from storing a record twice. The partitioner is Java's, so both send a key to the same partition.
producer = Producer({"bootstrap.servers": sys.argv[1], "enable.idempotence": True, "partitioner": "murmur2_random"})
for order in sys.argv[2:]:
    customer, item = order.split(":", 1)
    producer.produce("orders", key=customer, value=item, on_delivery=report)
producer.flush()
