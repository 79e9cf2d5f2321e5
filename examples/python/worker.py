# SPDX-License-Identifier: Apache-2.0
"""Takes at least COUNT jobs from the queue `mailers`, or works until Ctrl-C. usage: worker.py SERVERS [COUNT]"""

import contextlib
import math
import sys

from confluent_kafka import AcknowledgeType, ShareConsumer

remaining = int(sys.argv[2]) if len(sys.argv) > 2 else math.inf
worker = ShareConsumer({"bootstrap.servers": sys.argv[1], "group.id": "mailers", "share.acknowledgement.mode": "explicit"})
worker.subscribe(["receipts"])
with contextlib.closing(worker), contextlib.suppress(KeyboardInterrupt):
    while remaining > 0:
        for job in worker.poll(1):
            address = job.value().decode()
            if "@" in address:
                print(f"mailing {address}", flush=True)
                worker.acknowledge(job, AcknowledgeType.ACCEPT)
            else:
                worker.acknowledge(job, AcknowledgeType.REJECT)
            remaining -= 1
        worker.commit_sync()
