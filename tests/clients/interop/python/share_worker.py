# SPDX-License-Identifier: Apache-2.0
"""A worker of interop_failing_jobs_test.py on confluent-kafka: prints and accepts jobs, dies of a poison job, and releases all
jobs while the file $OUTAGE exists."""

import os
import pathlib
import sys
import time

from confluent_kafka import AcknowledgeType, ShareConsumer

POISONED = 9  # exit status

outage = pathlib.Path(os.environ["OUTAGE"])
consumer = ShareConsumer({"bootstrap.servers": sys.argv[1], "group.id": "workers", "share.acknowledgement.mode": "explicit",
                          "log_level": 3})
consumer.subscribe(["jobs"])
while True:
    for job in consumer.poll(1):
        if job.value().startswith(b"poison"):
            time.sleep(0.1)  # lets the client fetch ahead, as during a real job
            os._exit(POISONED)
        if outage.exists():
            consumer.acknowledge(job, AcknowledgeType.RELEASE)
        else:
            print(job.value().decode(), flush=True)
            consumer.acknowledge(job, AcknowledgeType.ACCEPT)
