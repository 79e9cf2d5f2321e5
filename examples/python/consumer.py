# SPDX-License-Identifier: Apache-2.0
"""Reads COUNT orders as a member of the group `billing`, or until Ctrl-C. usage: consumer.py SERVERS [COUNT]"""

import contextlib
import math
import sys

from confluent_kafka import Consumer

remaining = int(sys.argv[2]) if len(sys.argv) > 2 else math.inf
consumer = Consumer({"bootstrap.servers": sys.argv[1], "group.id": "billing", "auto.offset.reset": "earliest",
                     "enable.auto.offset.store": False})
consumer.subscribe(["orders"])
# The client commits the stored offsets every five seconds, and when it is closed.
with contextlib.closing(consumer), contextlib.suppress(KeyboardInterrupt):
    while remaining > 0:
        record = consumer.poll(1)
        if record is None:
            continue
        if record.error():
            print(record.error(), file=sys.stderr)
            continue
        customer, item = record.key() or b"a guest", record.value() or b"nothing"  # a key or a value may be null
        print(f"billing {customer.decode()} for {item.decode()}", flush=True)
        consumer.store_offsets(record)
        remaining -= 1
