# SPDX-License-Identifier: Apache-2.0
"""The loads of the axes. Each ages a cluster by a range of steps, and records in `cluster.live` what must remain."""

import contextlib
import time

import share_members
from age.aged_cluster import DEAD
from age.client import LATEST, TOPIC, batch, distinct_keys, produce_request
from chronik_process import wait_until
from streams_members import StreamsMember, counting

KEYS = [b"key %d" % number for number in range(50)]
GROUP = "readers"
LARGE_VALUE_BYTES = 64 << 10
TABLE_KEYS = 50_000
DELETION_SECONDS = 0.1  # apart, so that the deletions span many times delete.retention.ms


def live_value(key, steps, size=100):
    return (b"%s at age %d" % (key, steps.stop)).ljust(size)


def write_live(cluster, steps, size=100):
    """Deletes one key and writes all others. The values supersede the history, or push it beyond `retention.bytes`."""
    cluster.client.produce([batch(b"deleted", DEAD), batch(b"deleted", None)])
    values = [live_value(key, steps, size) for key in KEYS]
    cluster.live = list(zip(cluster.client.produce(map(batch, KEYS, values, strict=True)), values, strict=True))


def batches(cluster, steps):
    value = live_value(b"batch", steps, 32)
    cluster.client.repeat(batch(None, value), len(steps))
    cluster.live += [(offset, value) for offset in steps]


def mebibytes(cluster, steps):
    cluster.client.repeat(batch(None, DEAD.ljust(LARGE_VALUE_BYTES)), (len(steps) << 20) // LARGE_VALUE_BYTES)
    write_live(cluster, steps, LARGE_VALUE_BYTES)


def trickle(cluster, steps):
    cluster.client.repeat(batch(None, DEAD.ljust(1000)), len(steps))


def write_table(cluster, steps, count, pause=0):
    """Writes every key twice. Compaction is off meanwhile, so that its reads do not depend on the speed of the load."""
    client, value = cluster.client, live_value(b"key", steps, 20)
    client.configure({"cleanup.policy": "delete"})
    for version in DEAD.ljust(len(value)), value:
        for records in distinct_keys(count, version):
            client.produce([records])
    [end] = client.offsets(LATEST)
    cluster.live = [(offset, value) for offset in range(end - count, end)]
    time.sleep(pause)
    client.configure({"cleanup.policy": "compact"})


def keys(cluster, steps):
    write_table(cluster, steps, steps.stop)


def deletions(cluster, steps):
    """Sends a table steady deletions, far too few for its dirty ratio. Writing it again then compacts them all."""
    cluster.client.produce([batch(b"deleted", None)])
    write_table(cluster, steps, TABLE_KEYS)
    for step in steps:
        cluster.client.produce([batch(b"deleted %d" % step, None)])
        time.sleep(DELETION_SECONDS)
    write_table(cluster, steps, TABLE_KEYS, pause=cluster.axis.topic["segment.ms"] / 1000)  # closes the last segment


def updates(cluster, steps):
    """Spreads the live records over the history, so that removing a prefix of the log is not enough."""
    cluster.client.produce([batch(b"deleted", DEAD), batch(b"deleted", None)])
    cluster.live = []
    for key in KEYS:
        cluster.client.repeat(batch(key, DEAD), len(steps) // len(KEYS))
        value = live_value(key, steps)
        cluster.live.append((*cluster.client.produce([batch(key, value)]), value))


def transact(client, rounds, commit):
    """Runs a transaction for each key in each round, which is a list of values. Returns the offsets of the last round."""
    names = [key.decode() for key in KEYS]
    client.call("FindCoordinator", 1, key=names[0], key_type=1)
    granted = client.call_all("InitProducerId", 0, ({"transactional_id": n, "transaction_timeout_ms": 600_000} for n in names))
    owners = [{"transactional_id": name, "producer_id": row["producer_id"], "producer_epoch": row["producer_epoch"]}
              for name, row in zip(names, granted, strict=True)]
    topics = {"topics": [{"name": TOPIC, "partitions": [0]}]}
    additions = [{f"v3_and_below_{field}": value for field, value in (owner | topics).items()} for owner in owners]
    for sequence, values in enumerate(rounds):
        client.call_all("AddPartitionsToTxn", 0, additions)
        requests = []
        for key, value, owner in zip(KEYS, values, owners, strict=True):
            producer = owner["producer_id"], owner["producer_epoch"]
            records = batch(key, value, producer=producer, sequence=sequence, transactional=True)
            requests.append(produce_request(records, transactional_id=owner["transactional_id"]))
        responses = client.call_all("Produce", 3, requests)
        client.call_all("EndTxn", 0, (owner | {"committed": commit} for owner in owners))
    return [response["responses"][0]["partition_responses"][0]["base_offset"] for response in responses]


def dead_rounds(steps):
    return [[DEAD] * len(KEYS)] * (len(steps) // len(KEYS))


def committed(cluster, steps):
    values = [live_value(key, steps) for key in KEYS]
    offsets = transact(cluster.client, [*dead_rounds(steps)[1:], values], commit=True)
    cluster.live = sorted(zip(offsets, values, strict=True))


def aborted(cluster, steps):
    write_live(cluster, steps)
    transact(cluster.client, dead_rounds(steps), commit=False)


def producers(cluster, steps):
    def have_expired():
        response = cluster.client.call("DescribeProducers", 0, topics=[{"name": TOPIC, "partition_indexes": [0]}])
        return not response["topics"][0]["partitions"][0]["active_producers"]
    for _ in steps[::len(KEYS)]:
        granted = cluster.client.call_all("InitProducerId", 0, [{}] * len(KEYS))
        cluster.client.produce(batch(KEYS[0], DEAD, producer=(row["producer_id"], row["producer_epoch"]), sequence=0)
                               for row in granted)
    write_live(cluster, steps)
    wait_until(have_expired, 30, "the producer ids expire")


def acknowledgements(cluster, steps):
    """Accepts each job before it writes the next, so that retention deletes none that is pending."""
    share_members.configure(cluster.client.call, GROUP, {"share.auto.offset.reset": "earliest"})
    with contextlib.closing(share_members.ShareMember(cluster.node.address, TOPIC, GROUP, "worker").join()) as member:
        for _ in steps:
            [offset], last = cluster.client.produce([batch(None, DEAD)]), -1
            while last < offset:
                ranges = wait_until(lambda: member.fetch(max_wait_ms=1000), 30, f"job {offset} is delivered")
                error = member.acknowledge(*((first, end, share_members.ACCEPT) for first, end, _ in ranges))
                first, last = ranges[0][0], ranges[-1][1]
                # The live records of the earlier age are delivered too, and retention may delete those at any time.
                assert error == 0 or first < offset, f"the acknowledgement of job {offset} failed with {error}"
    write_live(cluster, steps)


def commits(cluster, steps):
    """Commits with large metadata, so that few commits fill the coordinator's log."""
    cluster.client.call("FindCoordinator", 1, key=GROUP)
    for step in steps:
        partition = {"committed_offset": step + 1, "committed_metadata": "m" * 4000}
        cluster.client.call("OffsetCommit", 2, group_id=GROUP, topics=[{"name": TOPIC, "partitions": [partition]}])
    write_live(cluster, steps)


def check_commits(cluster, age):
    response = cluster.client.call("OffsetFetch", 1, group_id=GROUP, topics=[{"name": TOPIC, "partition_indexes": [0]}])
    offset = response["topics"][0]["partitions"][0]["committed_offset"]
    assert offset == age, f"the committed offset is {offset}, not {age}"


def applications(cluster, steps):
    """Starts and stops an instance of a Streams application. Every second application is deleted after one run."""
    cluster.client.call("FindCoordinator", 1, key=GROUP)
    for step in steps:
        group = f"application-{step}" if step % 2 else GROUP
        member = StreamsMember(cluster.client, group, f"{step}-".ljust(1000, "m"), counting(TOPIC, TOPIC)).await_tasks()
        member.leave()
        if group != GROUP:
            cluster.client.call("DeleteGroups", 2, groups_names=[group])
    write_live(cluster, steps)


def chunks(cluster, steps):
    for _ in steps:
        cluster.client.produce([batch(KEYS[0], DEAD.ljust(2000))])
        cluster.await_archived()
    write_live(cluster, steps)


def elections(cluster, steps):
    for _ in steps[::2]:
        cluster.lead(2)
        cluster.lead(1)
        cluster.client.repeat(batch(KEYS[0], DEAD), 1)
    write_live(cluster, steps)


def restarts(cluster, steps):
    for step in steps:
        cluster.client.produce([batch(KEYS[0], DEAD)])
        cluster.restart(kill=step % 2 == 0, brief=step != steps[-1])
    write_live(cluster, steps)
