# SPDX-License-Identifier: Apache-2.0
"""Goal: Spark Structured Streaming replays a topic that is as old as its retention.

Method: the oldest records pass `retention.ms` one by one, and retention is checked every second. Spark plans its offsets first
and reads them later, and by default fails if one is gone by then. Skips without tests/peers/install_spark.sh.
"""

import contextlib
import time
import unittest

from chronik_process import Chronikd, deadline_for, wait_until
from differential.wire import Connection
from interop_test import PEERS, PROGRAMS, Program
from single_requests import batch_of, create, new_topic, produce

SPARK = PEERS / "spark"
DAY_MS = 86_400_000
RETENTION_MS = 7 * DAY_MS
EXPIRING, EXPIRY_STEP_MS = 1200, 200  # they outlast the query's start on a busy machine
YOUNG = 100
PATIENCE_S = 300


@unittest.skipUnless((SPARK / "requirements.txt").exists(), "not installed: tests/peers/install_spark.sh")
class Spark(unittest.TestCase):
    def write_aged_topic(self, address: str) -> None:
        with contextlib.closing(Connection(address, deadline_for(60))) as client:
            self.assertEqual(create(client, new_topic("orders", {"retention.ms": str(RETENTION_MS)}))[0]["error_code"], 0)
            oldest = int(time.time() * 1000) - RETENTION_MS
            times = [oldest + step * EXPIRY_STEP_MS for step in range(EXPIRING)] + [oldest + DAY_MS] * YOUNG
            for timestamp in times:
                self.assertEqual(produce(client, "orders", batch_of([[]], timestamp=timestamp))["error_code"], 0)

    def test_an_aged_topic_is_replayed_from_its_earliest_offset(self) -> None:
        node = self.enterContext(Chronikd(config='[broker]\nlog_retention_check_interval = "1s"\n'))
        path = f"PATH={SPARK}/python/bin:{node.env['PATH']}"
        python = ("env", "-u", "SPARK_HOME", "SPARK_LOCAL_IP=127.0.0.1", path, "python", "-B")
        spark = Program(python, str(PROGRAMS / "spark/replay.py"), node.address, "orders", str(SPARK / "connector"))
        self.addCleanup(spark.kill)
        wait_until(lambda: spark.said("ready") or spark.process.poll() is not None, PATIENCE_S, "Spark runs")
        self.write_aged_topic(node.address)
        spark.process.stdin.close()
        code = spark.process.wait(PATIENCE_S)
        spark.close()
        self.assertEqual(code, 0, "".join(line for line in spark.errors if not line.startswith("\t")))
        offsets = sorted(int(offset) for offset, in spark.said("record"))
        self.assertGreater(len(offsets), YOUNG)
        self.assertEqual(offsets, list(range(offsets[0], EXPIRING + YOUNG)))


if __name__ == "__main__":
    unittest.main(verbosity=2)
