# SPDX-License-Identifier: Apache-2.0
"""Goal: a damaged file of the log store costs a single node at most one topic, and a cluster nothing. Method: a stopped
node has one topic for each kind of file and each fault. Unreadable blocks are in plugins/log_wal/damaged_files_test.cc."""

import itertools
import json
import unittest

import confluent_kafka
from chronik_process import deadline_for, wait_until
from cluster_nodes import ClusterTest, SteadyCluster, admin, await_healthy, ctl, read_all, read_records

OPTIONS = '[plugins.log_store]\nplugin = "log_wal"\n'


def flip(file, position=None):
    content = bytearray(file.read_bytes())
    content[len(content) * 3 // 4 if position is None else position] ^= 1
    file.write_bytes(content)


def shorten(file):
    content = file.read_bytes()
    file.write_bytes(content[:len(content) * 3 // 4])


FAULTS = {"flipped": flip, "short": shorten, "missing": lambda file: file.unlink()}
IN_SEGMENTS = {f"{ending}-{fault}": (f".{ending}", FAULTS[fault]) for ending, fault in itertools.product(("log", "rix"), FAULTS)}
# A flipped bit is corrected in the small record, and fetched again for the large one.
IN_JOURNAL = {"journal-small": 100, "journal-large": 5000}
# The restart between the writes begins a term, and these lose the row that says where.
HIDES_A_TERM = ["rix-short", "rix-missing"]
TOPICS = ["spared", *IN_SEGMENTS, *IN_JOURNAL]


def values_of(topic):
    return [f"<{topic} {number}>".encode().ljust(IN_JOURNAL.get(topic, 1000), b".") for number in range(12)]


def files_with(node, pattern, text):
    return [file for file in (node.data_dir / "log_store").rglob(pattern) if text in file.read_bytes()]


def write(addresses, topics):
    """One batch for each record."""
    producer = confluent_kafka.Producer({"bootstrap.servers": addresses, "enable.idempotence": True, "log_level": 0})
    for topic in topics:
        for value in values_of(topic):
            producer.produce(topic, value)
            assert producer.flush(deadline_for(30)) == 0


class DamagedFiles(ClusterTest):
    def fill_and_damage(self, cluster, node):
        for topic in TOPICS:
            cluster.create(topic)
        write(cluster.addresses, IN_SEGMENTS)
        self.await_copies(node, IN_SEGMENTS)
        self.move_to_segments(node)
        write(cluster.addresses, ["spared", *IN_JOURNAL])
        self.await_copies(node, IN_JOURNAL)
        self.assertEqual(node.terminate(), 0)

        for topic, (ending, fault) in IN_SEGMENTS.items():
            (segment,) = files_with(node, "*.log", values_of(topic)[0])
            fault(segment.with_suffix(ending))
        for topic in IN_JOURNAL:
            value = values_of(topic)[6]
            (journal,) = files_with(node, "j-*", value)
            flip(journal, journal.read_bytes().index(value) + 50)
        shorten(node.data_dir / "log_store/journal/flushed")

    def move_to_segments(self, node):
        found = list((node.data_dir / "log_store/journal").glob("j-*"))
        self.assertEqual(node.terminate(), 0)
        node.start(30)
        wait_until(lambda: not any(file.exists() for file in found), 30, "what the journal had is in segments")

    def await_copies(self, node, topics):
        for topic in topics:
            last = values_of(topic)[-1]
            wait_until(lambda last=last: files_with(node, "j-*", last), 30, f"the node has all of {topic}")

    def test_a_single_node_serves_what_is_whole(self):
        with SteadyCluster(size=1, more="replication_factor = 1\nmin_insync_replicas = 1\n" + OPTIONS) as cluster:
            node = cluster.nodes[1]
            self.fill_and_damage(cluster, node)
            dump = ctl(node, "log", "dump", "--topic", "spared", "--partition", 0, "--records")
            self.assertEqual(dump.returncode, 0, dump.stderr)
            self.assertIn("<spared 11>", dump.stdout)
            self.assertEqual(ctl(node, "log", "verify").returncode, 11)
            node.start(30)
            for topic in "spared", "journal-small":
                self.assertEqual(read_all(cluster.addresses, topic), values_of(topic))

    def test_a_single_node_serves_the_rest_after_a_salvage(self):
        with SteadyCluster(size=1, more="replication_factor = 1\nmin_insync_replicas = 1\n" + OPTIONS) as cluster:
            node = cluster.nodes[1]
            self.fill_and_damage(cluster, node)
            kept = {}
            for topic in TOPICS:
                salvage = ["log", "salvage", "--topic", topic, "--partition", 0]
                if topic in HIDES_A_TERM:
                    self.assertIn("where their term changes", ctl(node, *salvage, "--accept-loss").stderr)
                    continue
                is_whole = topic in ("spared", "journal-small")
                self.assertEqual(ctl(node, *salvage).returncode, 0 if is_whole else 1, topic)
                done = ctl(node, "--format", "json", *salvage, "--accept-loss")
                self.assertEqual(done.returncode, 0, f"{topic}: {done.stderr}")
                lost = [range(part["first_offset"], part["next_offset"]) for part in json.loads(done.stdout)["given_up"]]
                kept[topic] = [(offset, value) for offset, value in enumerate(values_of(topic))
                               if not any(offset in offsets for offsets in lost)]
            self.assertEqual([len(kept[topic]) for topic in ("log-flipped", "journal-large")], [11, 11])
            node.start(30)
            for topic in HIDES_A_TERM:
                self.run_ctl(node, "topic", "delete", "--force", topic)
            write(cluster.addresses, kept)
            for topic, before in kept.items():
                records = [(offset, value) for offset, _, value in read_records(cluster.addresses, topic)]
                self.assertEqual(records, before + list(enumerate(values_of(topic), 12)), topic)
            await_healthy([node])

    def test_a_salvage_shows_no_record_whose_abort_marker_is_lost(self):
        with SteadyCluster(size=1, more="replication_factor = 1\nmin_insync_replicas = 1\n" + OPTIONS) as cluster:
            node = cluster.nodes[1]
            cluster.create("t")
            producer = confluent_kafka.Producer({"bootstrap.servers": cluster.addresses, "transactional.id": "x", "log_level": 0})
            producer.init_transactions(deadline_for(30))
            for value in b"first", b"<aborted>", b"last":
                producer.begin_transaction()
                producer.produce("t", value)
                producer.flush(deadline_for(30))
                (producer.abort_transaction if value == b"<aborted>" else producer.commit_transaction)(deadline_for(30))
            self.assertEqual(read_all(cluster.addresses, "t"), [b"first", b"last"])
            self.move_to_segments(node)
            self.assertEqual(node.terminate(), 0)
            (segment,) = files_with(node, "*.log", b"<aborted>")
            flip(segment, segment.read_bytes().index(b"<aborted>") + 40)
            self.assertEqual(ctl(node, "log", "salvage", "--topic", "t", "--partition", 0, "--accept-loss").returncode, 0)
            node.start(30)
            self.assertEqual(read_all(cluster.addresses, "t"), [b"first", b"last"])

    def test_a_follower_repairs_a_short_segment_that_nobody_reads(self):
        with SteadyCluster(more="replication_factor = 3\n" + OPTIONS) as cluster:
            cluster.create("t")
            write(cluster.addresses, ["t"])
            node = cluster.nodes[cluster.leaders("t", 1)[0] % 3 + 1]
            self.await_copies(node, ["t"])
            self.move_to_segments(node)
            self.assertEqual(node.terminate(), 0)
            shorten(*files_with(node, "*.log", values_of("t")[0]))
            node.start(30)
            node.await_log("are repaired", 60)

    def test_one_node_of_three_fetches_everything_again(self):
        with SteadyCluster(more="replication_factor = 3\n" + OPTIONS) as cluster:
            node = cluster.nodes[1]
            self.fill_and_damage(cluster, node)
            node.start(30)
            for topic in TOPICS:
                wait_until(lambda topic=topic: self.leads(cluster, topic), 60, f"node 1 leads {topic}")
                self.assertEqual(read_all(cluster.addresses, topic), values_of(topic))
            await_healthy([node])
            self.assertEqual(node.terminate(), 0)
            verified = ctl(node, "log", "verify")
            self.assertEqual(verified.returncode, 0, verified.stdout + verified.stderr)

    @staticmethod
    def leads(cluster, topic):
        return admin(cluster.nodes[2], "POST", f"/v1/partitions/{topic}/0/transfer", {"to": 1, "timeout_ms": 2000})[0] == 200


if __name__ == "__main__":
    unittest.main()
