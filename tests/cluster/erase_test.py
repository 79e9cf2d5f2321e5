# SPDX-License-Identifier: Apache-2.0
"""Goal: what is deleted leaves every file of a node within erase_delay, whatever has deleted it. Method: one marker for
each kind of deletion, topics with the default segment.ms of a week, and a search of the data directory."""

import contextlib
import unittest

from chronik_process import Chronikd, wait_until
from differential.wire import Connection
from record_batches import Record, make_batch, now_ms
from single_requests import configure, create, new_topic, produce

DAY_MS = 86_400_000
ERASE_DELAY = "CHRONIK_PLUGINS_LOG_STORE_ERASE_DELAY"
SETTINGS = """[broker]
shards = 2
log_cleaner_backoff = "100ms"
log_retention_check_interval = "100ms"
[plugins.log_store]
journal_file_size = "1MiB"
"""
LARGE = 300_000  # such a batch goes straight to its segment


def marker(name):
    return f"<marker of {name}>".encode()


def markers_on_disk(node, names):
    while True:
        try:
            files = [path.read_bytes() for path in node.data_dir.rglob("*") if path.is_file()]
        except FileNotFoundError:
            continue  # the store has replaced a file meanwhile
        return {name for name in names if any(marker(name) in content for content in files)}


class Erase(unittest.TestCase):
    def start(self, erase_delay):
        self.node = self.enterContext(Chronikd(config=SETTINGS, env={ERASE_DELAY: erase_delay}))
        self.connect()

    def connect(self):
        self.client = self.enterContext(contextlib.closing(Connection(self.node.address, 60)))

    def write(self, topic, value, key=None, days_ago=0):
        batch = make_batch([Record(now_ms() - days_ago * DAY_MS, key, value)])
        self.assertEqual(produce(self.client, topic, batch)["error_code"], 0)

    def fill(self, topic, configs=None, size=0, days_ago=0, key=None):
        """Creates a topic whose first record has its marker, and whose second one has the marker "kept"."""
        self.assertEqual(create(self.client, new_topic(topic, {"retention.ms": "-1"} | (configs or {})))[0]["error_code"], 0)
        self.write(topic, marker(topic).rjust(size), key, days_ago)
        self.write(topic, marker("kept").rjust(size), b"other")
        wait_until(lambda: markers_on_disk(self.node, [topic]), 60, f"the marker of {topic} is on the disk")
        return topic

    def fetch(self, topic, offset):
        partition = {"partition": 0, "fetch_offset": offset, "partition_max_bytes": 1 << 20}
        topics = [{"topic": topic, "partitions": [partition]}]
        answer = self.client.ask("Fetch", 4, replica_id=-1, max_bytes=1 << 20, topics=topics)
        return answer["responses"][0]["partitions"][0]

    def set_configs(self, topic, configs):
        self.assertEqual(configure(self.client, topic, configs)["error_code"], 0)

    def delete_in_every_way(self):
        """Returns the names of the markers, once no client can read them."""
        truncated = [self.fill("small"), self.fill("large", size=LARGE)]
        answer = self.client.ask("DeleteRecords", 2, timeout_ms=60000, topics=[
            {"name": name, "partitions": [{"partition_index": 0, "offset": 1}]} for name in truncated])
        self.assertEqual([topic["partitions"][0]["low_watermark"] for topic in answer["topics"]], [1, 1])

        expired = [self.fill("segment", days_ago=20), self.fill("exact", {"retention.exact": "true"}, days_ago=2)]
        for topic in expired:
            self.set_configs(topic, {"retention.ms": str(DAY_MS)})

        compacted = {"replaced": b"new value", "tombstone": None}
        for topic, value in compacted.items():
            self.fill(topic, {"cleanup.policy": "compact", "max.compaction.lag.ms": "100"}, key=b"key")
            self.write(topic, value, b"key")

        answer = self.client.ask("DeleteTopics", 5, topic_names=[self.fill("topic")], timeout_ms=60000)
        self.assertEqual(answer["responses"][0]["error_code"], 0)

        for topic in [*truncated, *expired, *compacted]:
            wait_until(lambda topic=topic: marker(topic) not in (self.fetch(topic, 0)["records"] or b""), 60,
                       f"the record of {topic} is deleted")
        return [*truncated, *expired, *compacted, "topic"]

    def await_erased(self, names):
        try:
            wait_until(lambda: not markers_on_disk(self.node, names), 60, "the markers leave all files")
        finally:
            self.assertEqual(markers_on_disk(self.node, names), set())

    def check_kept(self, topics):
        for topic in set(topics) - {"topic"}:
            wait_until(lambda topic=topic: marker("kept") in (self.fetch(topic, 1)["records"] or b""), 60,
                       f"the live record of {topic} is served")

    def test_deleted_records_leave_a_running_node(self):
        self.start("1s")
        names = self.delete_in_every_way()
        self.await_erased(names)
        self.check_kept(names)

    def test_a_start_does_not_put_the_erasure_off(self):
        self.start("24h")
        names = self.delete_in_every_way()
        self.assertIn("small", markers_on_disk(self.node, names))
        self.assertEqual(self.node.terminate(), 0)
        self.node.start()
        self.await_erased(names)
        self.connect()
        self.check_kept(names)

    def change_password(self, user, salt):
        """Without a salt, the user is deleted."""
        credential = {"name": user, "mechanism": 1}
        new = credential | {"iterations": 4096, "salt": marker(salt), "salted_password": bytes(32)}
        change = {"upsertions": [new]} if salt else {"deletions": [credential]}
        answer = self.client.ask("AlterUserScramCredentials", 0, **change)
        self.assertEqual(answer["results"][0]["error_code"], 0)

    def test_the_hashes_of_old_passwords_leave_the_metadata(self):
        self.start("1s")
        for user in ("deleted", "replaced", "kept"):
            self.change_password(user, user)
        self.change_password("deleted", None)
        self.assertEqual(self.node.terminate(), 0)  # the checkpoint of the stop is ahead of the truncation
        self.node.start()
        self.await_erased(["deleted"])
        self.connect()
        self.change_password("replaced", "new")
        self.await_erased(["replaced"])
        self.assertEqual(self.node.terminate(), 0)
        self.assertEqual(markers_on_disk(self.node, ["kept", "new"]), {"kept", "new"})


if __name__ == "__main__":
    unittest.main()
