# SPDX-License-Identifier: Apache-2.0
"""Has a release write the data directories that stored_data_test.py opens.

The nodes stop cleanly once in the middle. The first half of the data is therefore in segments and checkpoints, and if the nodes
are killed at the end, the second half has to be replayed from the journal.
"""

import json
import math
import os
import struct
import subprocess

import wire_client
from chronik_process import wait_until
from stored_content import EPOCH_MS, differences, read_content, row
from stored_nodes import StoredNodes
from record_batches import Record, make_batch
from wire_client import TIMEOUT_MS

CODECS = range(5)  # none, gzip, snappy, lz4, zstd
CENTURY_MS = str(100 * 365 * 24 * 3600 * 1000)
COMPACTED = {"cleanup.policy": "compact", "segment.ms": "100", "min.cleanable.dirty.ratio": "0",
             "delete.retention.ms": CENTURY_MS}
KEYS = 10
# 64 KiB that compress to nothing. The batch has no producer id, so it can be sent repeatedly.
FILLER = make_batch([Record(EPOCH_MS, b"key 0", b"x" * 65536, [])])
# The metadata keeps the nodes' addresses, and a node that opens it may dial them. Tests listen on ports of 10000 and above and
# never on 127.77.0.0/16, so they are not disturbed. The process id keeps two writers apart.
HOST = f"127.77.{os.getpid() // 250 % 250 + 1}.{os.getpid() % 250 + 1}"
PORTS = range(9701, 9707)


def sample_records(label, first):
    """Five records with every shape of key, value and headers; the timestamps are not in order."""
    value = f"{label} {first} ".encode()
    return [Record(EPOCH_MS + first, b"key", value * 20, []),
            Record(EPOCH_MS + first + 4, None, value + b"\x00\xfe\xff", [("trace", b"\x01\xff"), ("trace", b"again")]),
            Record(EPOCH_MS + first + 2, b"", value, [("empty", b""), ("null", None)]),
            Record(EPOCH_MS + first + 3, b"\xff\x00binary", value, []),
            Record(EPOCH_MS + first + 1, b"last", value, [])]


class Producer:
    """An idempotent or transactional producer. Appends what it writes to `written`, by topic and partition."""

    def __init__(self, client, written, transactional_id=None):
        self.client, self.written, self.name = client, written, transactional_id
        # One millisecond: a transaction that stays open is overdue at once, as it will be whenever it is read.
        self.id = client.init_producer(transactional_id, timeout_ms=1)
        self.sequences, self.last = {}, None

    def send(self, topic, partition, records, codec=0):
        sequence = self.sequences.get((topic, partition), 0)
        if self.name:
            self.client.call(wire_client.ADD_PARTITIONS_TO_TXN, self.name, *self.id, [(topic, [partition])])
        batch = make_batch(records, self.id, sequence, codec, transactional=bool(self.name))
        offset = self.client.produce(topic, partition, batch, self.name)
        self.sequences[topic, partition] = sequence + len(records)
        self.written.setdefault((topic, partition), []).extend(row(offset + i, self.id[0], r) for i, r in enumerate(records))
        self.last = {"producer": self.id, "transactional_id": self.name, "topic": topic, "partition": partition,
                     "batch": batch.hex(), "offset": offset, "next_sequence": sequence + len(records)}

    def send_offset(self, group, partition, offset):
        self.client.call(wire_client.ADD_OFFSETS_TO_TXN, self.name, *self.id, group)
        self.client.call(wire_client.TXN_OFFSET_COMMIT, self.name, group, *self.id, [("plain", [(partition, offset, "txn")])])
        return {"group": group, "partition": f"plain-{partition}", "offset": [offset, "txn"]}

    def end(self, commit):
        self.client.call(wire_client.END_TXN, self.name, *self.id, commit)


class Workload:
    def __init__(self, client):
        self.client, self.written = client, {}
        self.idempotent, self.open_transactions = [], []

    def producer(self, transactional_id=None):
        return Producer(self.client, self.written, transactional_id)

    def set_configs(self, topic, configs):
        self.client.call(wire_client.ALTER_CONFIGS, [(wire_client.TOPIC_RESOURCE, topic, list(configs.items()))], False)

    def create_topics(self):
        self.client.create_topic("plain", 1)
        self.client.call(wire_client.CREATE_PARTITIONS, [("plain", 2, None)], TIMEOUT_MS, False)
        self.client.create_topic("transactional", 2)
        self.client.create_topic("compacted")
        self.client.create_topic("trimmed", configs={"retention.bytes": "1073741824"})
        self.client.create_topic("append-time", configs={"message.timestamp.type": "LogAppendTime"})
        self.client.create_topic("recreated")

    def force_metadata_snapshot(self):
        """Writes more than raft.snapshot_max_log_size_mb of metadata, in a form that compresses to nothing."""
        for i in range(1, 41):
            self.set_configs("plain", {"retention.ms": "0" * 30000 + str(i) + CENTURY_MS})
        self.set_configs("plain", {"retention.ms": "-1"})

    def rotate_journal(self):
        """Writes until the journal of each shard has dropped its earlier files. A start would otherwise replay those."""
        self.client.create_topic("filler", 4)
        for partition in [0, 1, 2, 3] * 40:
            self.client.produce("filler", partition, FILLER)
        self.client.call(wire_client.DELETE_TOPICS, ["filler"], TIMEOUT_MS)

    def write_versions(self):
        """Compacts a segment that is full, which log_wal packs, and one that is still growing."""
        producer = self.producer()
        producer.send("compacted", 0, [Record(EPOCH_MS, key, b"in the first segment", []) for key in (b"key 1", b"oldest")])
        for _ in range(48):
            self.client.produce("compacted", 0, FILLER)
        for version in range(10):
            producer.send("compacted", 0, [Record(EPOCH_MS + version, b"key %d" % key, b"version %d " % version * 10, [])
                                           for key in range(version // 2, KEYS)], version % len(CODECS))
        producer.send("compacted", 0, [Record(EPOCH_MS + 10, b"key 7", None, [])])
        self.set_configs("compacted", COMPACTED)  # only now, or the first segment would never fill
        newest = {record["key"]: record for record in self.written["compacted", 0]}
        self.written["compacted", 0] = sorted(newest.values(), key=lambda record: record["offset"])

    def write_records(self, half):
        label, producer = f"half {half}", self.producer()
        producer.send("append-time", 0, sample_records(label, 0))
        producer.send("compacted", 0, [Record(EPOCH_MS + 20, label.encode(), b"only version", [])])
        for codec in CODECS:
            producer.send("trimmed", 0, sample_records(label, 5 * codec))
            producer.send("plain", half, sample_records(label, 5 * codec), codec)
        producer.send("plain", half, [Record(EPOCH_MS, b"null value", None, []), Record(EPOCH_MS, b"empty value", b"", [])])
        self.idempotent.append(producer.last)
        start = 7 + 10 * half  # inside a batch
        self.client.call(wire_client.DELETE_RECORDS, [("trimmed", [(0, start)])], TIMEOUT_MS)
        self.written["trimmed", 0] = [record for record in self.written["trimmed", 0] if record["offset"] >= start]

    def change_topics(self, half):
        producer = self.producer()
        self.client.create_topic(f"deleted-{half}")
        for topic in (f"deleted-{half}", "recreated"):
            producer.send(topic, 0, sample_records("deleted", 0))
            self.client.call(wire_client.DELETE_TOPICS, [topic], TIMEOUT_MS)
            del self.written[topic, 0]
        self.client.create_topic("recreated", configs={"max.message.bytes": str(500000 + half)})
        self.producer().send("recreated", 0, sample_records("recreated", 0))

    def write_groups(self, half):
        call = self.client.call
        self.client.commit_offsets("simple", "plain", [(half, 3 + half, f"half {half}")])
        self.client.commit_offsets(f"deleted-{half}", "plain", [(0, 1, "")])
        call(wire_client.DELETE_GROUPS, [f"deleted-{half}"])
        group, subscription = f"classic-{half}", wire_client.encode("h[s]y", [0, ["plain"], b""])
        _, generation, _, _, member, _ = call(wire_client.JOIN_GROUP, group, 24 * 3600 * 1000, 60000, "", "consumer",
                                              [("range", subscription)])
        assignment = wire_client.encode("h[s[i]]y", [0, [("plain", [0, 1])], b""])
        call(wire_client.SYNC_GROUP, group, generation, member, [(member, assignment)])
        self.client.commit_offsets(group, "plain", [(0, 5, "member"), (1, 0, "")], generation, member)
        # KIP-848: a member joins with epoch 0, subscribed to "plain". The group has an offset, so it outlasts the member.
        group = f"consumer-{half}"
        self.client.commit_offsets(group, "plain", [(0, 9, "")])
        call(wire_client.CONSUMER_GROUP_HEARTBEAT, 0, bytes([len(group) + 1]) + group.encode() + b"\x07member" +
             struct.pack(">ibbi", 0, 0, 0, 60000) + b"\x02\x06plain\x00\x01\x00")

    def write_transactions(self, half):
        """Leaves one transaction open, in partition `half`. The second half also writes behind the first one's."""
        ending = self.producer(f"ended-{half}")
        for number, outcome in enumerate(("committed", "aborted", "committed", "aborted")):
            for partition in (0, 1):
                ending.send("transactional", partition, sample_records(outcome, 5 * number))
            ending.send_offset("simple", 1 - half, 10 * half + number)
            ending.end(outcome == "committed")
        staying = self.producer(f"open-{half}")
        staying.send("transactional", half, sample_records("open", 0))
        self.client.commit_offsets(f"pending-{half}", "plain", [(1, 2, "before the transaction")])
        self.open_transactions.append(staying.last | {"pending": staying.send_offset(f"pending-{half}", 1, 20 + half)})

    def write_half(self, half):
        self.write_records(half)
        self.change_topics(half)
        self.write_groups(half)
        self.write_transactions(half)

    def mismatches(self, content):
        """Compares what the release returns with what was written, so that no fault of the release is recorded as expected."""
        for (topic, partition), written in self.written.items():
            found = content["topics"][topic]["partitions"][partition]
            if topic == "append-time":
                written[:] = [a | {"timestamp": b["timestamp"]} for a, b in zip(written, found["read_uncommitted"], strict=True)]
            first_open = min((t["offset"] for t in self.open_transactions if (t["topic"], t["partition"]) == (topic, partition)),
                             default=found["high_watermark"])
            committed = [record for record in without_aborted(written) if record["offset"] < first_open]
            yield from differences([written, committed], [found["read_uncommitted"], found["read_committed"]], topic)


def without_aborted(records):
    return [record for record in records if not (record["value"] or "").startswith("aborted")]


def await_written(nodes, workload):
    """Waits until every replica has what was written, compacted. Returns the content, which is the same on all."""
    contents = []
    for number in nodes.nodes:
        problems = []

        def settled(number=number, problems=problems):
            content = read_content(nodes, number)
            problems[:] = [*workload.mismatches(content), *(differences(contents[0], content) if contents else ())]
            return None if problems else content
        try:
            contents.append(wait_until(settled, 60, f"node {number} has what was written"))
        except AssertionError as error:
            error.add_note("\n".join(problems[:10]))
            raise
    return contents[0]


def own_frames(journal):
    """Cuts off the frames that a recycled journal file has from its earlier use. See plugins/log_wal/FORMAT.md."""
    block, frame_header, file_id = 4096, 64, journal[8:16]
    end = block
    while journal[end:end + 4] == b"CHRF" and journal[end + 8:end + 16] == file_id:
        [body] = struct.unpack_from("<I", journal, end + 4)
        end += math.ceil((frame_header + body) / block) * block
    return journal[:end]


def check_files(nodes, programs, killed):
    """Checks that the directories hold each kind of file that they are meant to. Opens them, so they are packed before."""
    for node in nodes.nodes.values():
        files = {path: path.read_bytes() for path in node.data_dir.rglob("*") if path.is_file()}
        segments = [data for path, data in files.items() if path.suffix == ".log"]
        journal = [own_frames(data) for path, data in files.items() if path.name.startswith("j-")]
        assert not any(os.fsencode(nodes.root) in data for data in files.values()), "a file contains the temporary path"
        assert any(data.startswith(b"CHRKPACK") for data in files.values()), "no segment was compacted"
        assert sum(path.name == "checkpoint" for path in files) > 5, "too few replicas have a checkpoint"
        assert any(b"half 0 " in data for data in segments), "the first half is in no segment"
        assert not any(b"half 0 " in data for data in journal), "the first half is still in the journal"
        if killed:
            assert any(b"half 1 20 " in data for data in journal), "the second half is not in the journal"
            assert not any(b"half 1 20 " in data for data in segments), "the second half has left the journal"
        report = subprocess.run([programs / "bin/chronikctl", "--data-dir", node.data_dir, "--format", "json", "log", "verify",
                                 "--group", "1"], env=node.env, capture_output=True, check=True)
        assert json.loads(report.stdout)["logs"][0]["first_index"] > 1, "the metadata log was not truncated to a snapshot"


def write_archive(programs, size, archive):
    """One node is stopped with SIGTERM, several are killed with SIGKILL."""
    with StoredNodes(size, programs, HOST, PORTS) as nodes:
        nodes.stop_balancing()
        nodes.start()
        workload = Workload(nodes.client)
        workload.create_topics()
        workload.force_metadata_snapshot()
        workload.write_versions()
        workload.write_half(0)
        await_written(nodes, workload)
        workload.rotate_journal()
        nodes.stop()
        nodes.start()
        workload.set_configs("plain", {"retention.ms": "-1", "compression.type": "producer"})
        workload.write_half(1)
        content = await_written(nodes, workload)
        if size == 1:
            nodes.stop()
        else:
            nodes.kill()
        nodes.pack(archive, {"content": content, "idempotent": workload.idempotent,
                             "open_transactions": workload.open_transactions})
        check_files(nodes, programs, killed=size > 1)
