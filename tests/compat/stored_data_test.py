# SPDX-License-Identifier: Apache-2.0
"""Goal: data that a release stored opens, whole, in the current build.

Method: the recorded data directories are opened; every replica is compared with what the release returned; the stored producers
and transactions go on; the nodes restart and are compared again.
"""

import pathlib
import tempfile
import unittest

import wire_client
from chronik_process import BUILD, wait_until
from releases import LAST, RELEASES, build_of
from stored_content import EPOCH_MS, await_no_problems, differences, read_content, row
from stored_nodes import SIZES, StoredNodes
from record_batches import Record, make_batch
from write_data import without_aborted, write_archive


class Checks(unittest.TestCase):
    """Each step that writes also updates `expected`, the archive's expected.json."""

    def check_every_replica(self, nodes, expected):
        for number in nodes.nodes:  # a new leader needs a moment to load its coordinators
            await_no_problems(lambda number=number: differences(expected["content"], read_content(nodes, number)),
                              f"node {number} has the expected content")

    def check_producers_resume(self, client, expected):
        for last in expected["idempotent"]:
            where, sequence = (last["topic"], last["partition"]), last["next_sequence"]
            self.assertEqual(client.produce(*where, bytes.fromhex(last["batch"])), last["offset"], "a duplicate was appended")
            record = Record(EPOCH_MS, b"resumed", b"sequence %d" % sequence, [("by", b"a stored producer")])
            with self.assertRaises(wire_client.KafkaError) as gap:
                client.produce(*where, make_batch([record], last["producer"], sequence + 1))
            self.assertEqual(gap.exception.code, wire_client.OUT_OF_ORDER_SEQUENCE_NUMBER)
            batch = make_batch([record], last["producer"], sequence)
            partition = expected["content"]["topics"][last["topic"]]["partitions"][last["partition"]]
            offset = partition["high_watermark"]
            self.assertEqual(client.produce(*where, batch), offset)
            last.update(batch=batch.hex(), offset=offset, next_sequence=sequence + 1)
            partition["high_watermark"] = partition["last_stable_offset"] = offset + 1
            for isolation in ("read_committed", "read_uncommitted"):
                partition[isolation].append(row(offset, last["producer"][0], record))

    def commit_open_transactions(self, client, expected):
        content = expected["content"]
        for transaction in expected["open_transactions"]:
            client.call(wire_client.END_TXN, transaction["transactional_id"], *transaction["producer"], True)
            partition = content["topics"][transaction["topic"]]["partitions"][transaction["partition"]]
            # InitProducerId is answered once the markers are written.
            producer_id, epoch = client.init_producer(transaction["transactional_id"])
            self.assertEqual(producer_id, transaction["producer"][0])
            self.assertGreater(epoch, transaction["producer"][1])
            # The marker takes one offset, or more if the coordinator had to send it again.
            end = client.offset_at(transaction["topic"], transaction["partition"], -1)
            self.assertGreater(end, partition["high_watermark"])
            partition.update(high_watermark=end, last_stable_offset=end,
                             read_committed=without_aborted(partition["read_uncommitted"]))
            pending = transaction["pending"]
            content["groups"][pending["group"]]["offsets"][pending["partition"]] = pending["offset"]

    def write_new_things(self, nodes, expected):
        client, content = nodes.client, expected["content"]
        producer = client.init_producer()
        stored_ids = {record["producer_id"] for topic in content["topics"].values() for partition in topic["partitions"]
                      for record in partition["read_uncommitted"]}
        self.assertNotIn(producer[0], stored_ids)
        client.commit_offsets("simple", "trimmed", [(0, 30, "after the upgrade")])
        content["groups"]["simple"]["offsets"]["trimmed-0"] = [30, "after the upgrade"]
        # The name of a deleted topic: none of its records may come back.
        client.create_topic("deleted-1")
        record = Record(EPOCH_MS, None, b"new", [])
        self.assertEqual(client.produce("deleted-1", 0, make_batch([record], producer, 0)), 0)
        topic = wait_until(lambda: read_content(nodes, 1)["topics"].get("deleted-1"), 60, "node 1 knows the new topic")
        self.assertEqual(topic["partitions"][0]["read_committed"], [row(0, producer[0], record)])
        content["topics"]["deleted-1"] = topic

    def check_archive(self, archive, size):
        with StoredNodes(size) as nodes:
            expected = nodes.unpack(archive)
            nodes.stop_balancing()
            nodes.start()
            self.check_every_replica(nodes, expected)
            self.check_producers_resume(nodes.client, expected)
            self.commit_open_transactions(nodes.client, expected)
            self.write_new_things(nodes, expected)
            if size == 1:
                nodes.stop()
            else:
                nodes.kill()
            nodes.start()
            self.check_producers_resume(nodes.client, expected)
            self.check_every_replica(nodes, expected)


class Recorded(Checks):
    def check_releases(self, name):
        self.assertTrue(RELEASES)
        for release in RELEASES:
            with self.subTest(release=release.name):
                self.check_archive(release / f"{name}.tar.xz", SIZES[name])

    def test_one_node_that_was_stopped(self):
        self.check_releases("one_node_stopped")

    def test_three_nodes_that_were_killed(self):
        self.check_releases("three_nodes_killed")

    def test_a_difference_is_reported_with_its_place(self):
        self.assertEqual(list(differences({"t": [{"key": "a"}, 2]}, {"t": [{"key": None}], "u": 1})),
                         ["/t/0/key: expected a, found None", "/t/1: expected 2, found (absent)",
                          "/u: expected (absent), found 1"])


class WithRelease(Checks):
    """Needs the last release's own programs."""

    def test_directories_that_are_written_now(self):
        for name, size in SIZES.items():
            with self.subTest(data=name), tempfile.TemporaryDirectory() as folder:
                archive = pathlib.Path(folder) / "data.tar.xz"
                write_archive(build_of(LAST.name), size, archive)
                self.check_archive(archive, size)

    def test_a_rolling_upgrade(self):
        with StoredNodes(3, build_of(LAST.name)) as nodes:
            expected = nodes.unpack(LAST / "three_nodes_killed.tar.xz")
            nodes.stop_balancing()
            nodes.start()
            for number, node in nodes.nodes.items():
                self.assertEqual(node.terminate(120), 0)
                node.programs = BUILD
                node.start(120)
                for leader in nodes.nodes:
                    self.check_producers_resume(nodes.client_of(leader), expected)
                if number == 2:
                    self.commit_open_transactions(nodes.client, expected)
                self.check_every_replica(nodes, expected)


if __name__ == "__main__":
    unittest.main()
