# SPDX-License-Identifier: Apache-2.0
"""Members of consumer groups in processes of their own, and what a group owes to who relies on it.

A member commits what it has read, and says so before and after. From what all members said `Ledger.check` sees, for each
partition:
  - committed ranges join without gap or overlap from the first record to the last: each record was committed once;
  - no read begins before what was committed when the member got the partition: what was committed is never read again.
So a record may be read twice only if its first reader never learned that its commit succeeded. A commit whose answer did
not come may hold or not.
"""

import bisect
import collections
import dataclasses
import itertools
import pickle
import threading
import time

import confluent_kafka
import kafka

from load_processes import PROCESSES

COMMIT_EVERY_S = 0.1
SESSION_MS = 10000
HEARTBEAT_MS = 500


@dataclasses.dataclass
class Range:
    """What a member read of a partition since its last commit."""
    first: int
    end: int


@dataclasses.dataclass
class Commit:
    member: str
    partition: int
    read: Range
    owned_since: float
    begun: float
    acked: float | None = None


class Reader:
    """What is the same for members of both clients: it collects ranges and reports them through the pipe."""
    numbers = itertools.count()

    def __init__(self, name, pipe, lock):
        self.name, self.pipe, self.lock = name, pipe, lock
        self.owned = {}  # by partition: since when
        self.read = {}
        self.last_commit = time.monotonic()

    def say(self, *event):
        with self.lock:
            self.pipe.send((time.monotonic(), self.name, *event))

    def got(self, partitions):
        for p in partitions:
            self.owned[p] = time.monotonic()
        self.say("owns", dict(self.owned))

    def gave_up(self, partitions):
        for p in partitions:
            self.owned.pop(p, None)
            self.read.pop(p, None)
        self.say("owns", dict(self.owned))

    def saw(self, partition, offset):
        known = self.read.setdefault(partition, Range(offset, offset))
        if known.end != offset:
            self.say("skipped", partition, known.end, offset)
        known.end = offset + 1

    def commit(self, send):
        """`send({partition: offset})` raises if the commit is not known to hold."""
        self.last_commit = time.monotonic()
        if not self.read:
            return
        number = next(self.numbers)
        self.say("commits", number, {p: (Range(r.first, r.end), self.owned[p]) for p, r in self.read.items()})
        try:
            send({p: r.end for p, r in self.read.items()})
        except (confluent_kafka.KafkaException, kafka.errors.KafkaError) as error:
            self.say("failed", number, str(error))  # what was read stays to be committed, by it or by the next owner
            return
        self.say("committed", number)
        self.read.clear()


def run_librdkafka_member(reader, addresses, topic, group, more, stopping):
    # `retry.backoff.ms` stays at its 100 ms: a commit that librdkafka repeats before it is connected to a new coordinator
    # makes it look for one again, and with less it may never be connected in time. `socket.timeout.ms` is below the session's
    # timeout, as it may ask for the coordinator over a connection to one that has just gone, and waits for that long.
    consumer = confluent_kafka.Consumer({
        "bootstrap.servers": addresses, "group.id": group, "client.id": reader.name, "auto.offset.reset": "earliest",
        "enable.auto.commit": False, "session.timeout.ms": SESSION_MS, "socket.timeout.ms": SESSION_MS // 4, "heartbeat.interval.ms": HEARTBEAT_MS,
        "reconnect.backoff.ms": 20, "reconnect.backoff.max.ms": 100, "fetch.error.backoff.ms": 20,
        "topic.metadata.refresh.fast.interval.ms": 50, "log_level": 0, **more})

    def send(ends):
        consumer.commit(offsets=[confluent_kafka.TopicPartition(topic, p, end) for p, end in ends.items()], asynchronous=False)

    def revoked(_, partitions):
        reader.commit(send)
        reader.gave_up([p.partition for p in partitions])
    consumer.subscribe([topic], on_assign=lambda _, partitions: reader.got([p.partition for p in partitions]),
                       on_revoke=revoked, on_lost=lambda _, partitions: reader.gave_up([p.partition for p in partitions]))
    while not stopping.is_set():
        message = consumer.poll(COMMIT_EVERY_S)
        if message is not None and not message.error():
            reader.saw(message.partition(), message.offset())
        if time.monotonic() >= reader.last_commit + COMMIT_EVERY_S:
            reader.commit(send)
    consumer.close()


def run_kafka_python_member(reader, addresses, topic, group, more, stopping):
    consumer = kafka.KafkaConsumer(
        bootstrap_servers=addresses.split(","), group_id=group, client_id=reader.name, auto_offset_reset="earliest",
        enable_auto_commit=False, session_timeout_ms=SESSION_MS, heartbeat_interval_ms=HEARTBEAT_MS,
        reconnect_backoff_ms=20, reconnect_backoff_max_ms=100, **more)

    def send(ends):
        consumer.commit({kafka.TopicPartition(topic, p): kafka.OffsetAndMetadata(end, "") for p, end in ends.items()})

    # The listener runs on the client's I/O thread, where a commit raises, and maybe after poll() has returned. So this thread
    # applies the changes. It commits after every poll: a rebalance finds nothing uncommitted but what a failed commit left.
    changes = collections.deque()

    class Listener(kafka.ConsumerRebalanceListener):
        def on_partitions_revoked(self, revoked):
            changes.append((reader.gave_up, [p.partition for p in revoked]))

        def on_partitions_assigned(self, assigned):
            changes.append((reader.got, [p.partition for p in assigned]))

    consumer.subscribe([topic], listener=Listener())
    while not stopping.is_set():
        polled = consumer.poll(int(COMMIT_EVERY_S * 1000))
        while changes:
            apply, partitions = changes.popleft()
            apply(partitions)
        for partition, records in polled.items():
            for record in records:
                reader.saw(partition.partition, record.offset)
        reader.commit(send)
    consumer.close(autocommit=False)


def run_members(run, names, addresses, topic, group, more, pipe):
    """The members of one process, until the pipe says that they are to leave."""
    stopping, lock = threading.Event(), threading.Lock()
    threads = [threading.Thread(target=run, args=(Reader(name, pipe, lock), addresses, topic, group, more, stopping))
               for name in names]
    for thread in threads:
        thread.start()
    pipe.recv()
    stopping.set()
    for thread in threads:
        thread.join()


class MemberProcess:
    def __init__(self, ledger, run, names, addresses, topic, group, more=()):
        self.names, self.ledger = names, ledger
        self.pipe, theirs = PROCESSES.Pipe()
        self.process = PROCESSES.Process(target=run_members, daemon=True,
                                         args=(run, names, addresses, topic, group, dict(more), theirs))
        self.process.start()
        theirs.close()
        self.listener = threading.Thread(target=self.listen, daemon=True)
        self.listener.start()

    def listen(self):
        while True:
            try:
                self.ledger.take(*self.pipe.recv())
            except (EOFError, OSError, pickle.UnpicklingError):  # it ended, maybe in the middle of a word
                return

    def kill(self):
        self.process.kill()
        self.process.join()
        died = time.monotonic()
        self.listener.join()
        self.ledger.forget(self.names)
        return died

    def leave(self):
        self.pipe.send(None)
        self.process.join(60)
        assert self.process.exitcode == 0, f"members ended with {self.process.exitcode}"
        self.listener.join()
        self.ledger.forget(self.names)


class Ledger:
    """What the members of one group said."""

    def __init__(self, partitions):
        self.partitions = partitions
        self.owners = {}  # by member: partitions
        self.commits = {}  # by member and number: of each partition
        self.skipped, self.failures = [], collections.Counter()
        self.changes = []  # of who owns what: when, who, how many partitions
        self.lock = threading.Lock()

    def take(self, when, member, kind, *what):
        with self.lock:
            if kind == "owns":
                self.owners[member] = set(what[0])
                self.changes.append((when, member, len(what[0])))
            elif kind == "commits":
                self.commits[member, what[0]] = [Commit(member, p, read, since, when) for p, (read, since) in what[1].items()]
            elif kind == "committed":
                for commit in self.commits[member, what[0]]:
                    commit.acked = when
            elif kind == "failed":
                self.failures[what[1]] += 1
            else:
                self.skipped.append((member, *what))

    def forget(self, members):
        with self.lock:
            for member in members:
                self.owners.pop(member, None)

    def all(self):
        with self.lock:
            return [commit for of_one in self.commits.values() for commit in of_one]

    def is_shared_by(self, members):
        """All partitions have one owner each, and so many members have equal shares."""
        with self.lock:
            owned = [p for partitions in self.owners.values() for p in partitions]
            shares = sorted(len(partitions) for partitions in self.owners.values())
            return sorted(owned) == list(range(self.partitions)) and len(shares) == members and shares[-1] - shares[0] <= 1

    def is_quiet(self):
        """No rebalance is to follow: cooperative members that gave something up join again, each after a heartbeat of its own."""
        return time.monotonic() > self.changes[-1][0] + 6 * HEARTBEAT_MS / 1000

    def first_commit_begun_after(self, when):
        """When it was acknowledged; None if none was yet."""
        return min((c.acked for c in self.all() if c.begun > when and c.acked), default=None)

    def committed(self):
        """By partition: how far, as far as is known."""
        ends = collections.Counter()
        for commit in self.all():
            if commit.acked:
                ends[commit.partition] = max(ends[commit.partition], commit.read.end)
        return ends

    def check(self, ends):
        """Raises unless everything up to `ends` was processed as promised above. Returns how many records were read again."""
        assert not self.skipped, self.skipped
        by_partition = collections.defaultdict(list)
        for commit in self.all():
            by_partition[commit.partition].append(commit)
        return sum(self.check_one(p, end, by_partition[p]) for p, end in ends.items())

    @staticmethod
    def check_one(partition, end, commits):
        acked = sorted((c for c in commits if c.acked), key=lambda c: c.acked)
        unknown = sorted((c for c in commits if not c.acked), key=lambda c: c.begun)
        reached = 0
        for commit in acked:
            possible = {reached}  # and what commits may have reached whose answers did not come
            for lost in unknown:
                if lost.read.first in possible:
                    possible.add(lost.read.end)
            assert commit.read.first in possible, f"{partition}: committed up to {sorted(possible)}, then {commit}"
            reached = commit.read.end
        assert reached == end, f"{partition}: committed up to {reached} of {end}"
        turns = {}  # by member and since when: what it read
        times = [c.acked for c in acked]  # the ends ascend with them
        for c in commits:
            earlier = bisect.bisect_left(times, c.owned_since)
            before = acked[earlier - 1].read.end if earlier else 0
            assert c.read.first >= before, f"{partition}: {before} was committed before {c}"
            turn = turns.setdefault((c.member, c.owned_since), Range(c.read.first, c.read.end))
            turn.end = max(turn.end, c.read.end)
        return sum(turn.end - turn.first for turn in turns.values()) - end
