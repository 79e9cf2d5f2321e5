# SPDX-License-Identifier: Apache-2.0
"""Applications that keep a table in a compacted topic. The brokers compact at different moments, so the outcomes hold
tables, and no offsets."""

import collections

from catalog import story
from readers import Librdkafka, digest, draw_reader, read_all, reset_group, resume_group, summary
from stage import HOUR
from waiting import until
from writers import TransactionalWriter, Writer

TICK = b"tick"
OLD = b"old"


def table_topic(s, policy, configs=()):
    eager = {"cleanup.policy": policy, "segment.ms": 1000, "min.cleanable.dirty.ratio": 0.01}
    return s.topic("table", configs=eager | dict(configs))


def draw_keys(s):
    return [b"key%d" % number for number in range(s.draw("keys", 10, 100, 400))]


def await_compaction(s, topic, is_obsolete=lambda record: record.value == OLD):
    """Waits until the obsolete records are gone. Kafka closes a segment only at an append, so a key keeps ticking."""
    ticker = Writer(s)
    with Librdkafka(s, topic, {"auto.offset.reset": "earliest", "isolation.level": "read_uncommitted",
                               "fetch.max.wait.ms": 100}) as reader:
        def compacted():
            ticker.write(topic, [(TICK, TICK)])
            return not any(map(is_obsolete, reader.assign({0: 0}).read_to_end()))
        until(compacted, "compaction", 0.7)


def table_of(records):
    """Describes the last value of each key."""
    table = {record.key: record.value for record in records if record.key != TICK}
    counts = collections.Counter("tombstone" if value is None else value.decode() for value in table.values())
    return {**dict(sorted(counts.items())), "digest": digest(sorted(table.items()))}


@story(share=3)
def paused_table_reader(s):
    """A group stops while every key is updated twice. It then gets the newest values."""
    topic = table_topic(s, s.draw("cleanup.policy", "compact", "compact,delete", "compact,delete"))
    keys, writer = draw_keys(s), Writer(s, {"compression.type": s.draw("compression", "none", "gzip", "zstd")})
    writer.write(topic, [(key, OLD) for key in keys])
    reset_group(s, topic, s.random.randint(0, len(keys)))
    writer.write(topic, [(key, OLD) for key in keys])
    writer.write(topic, [(key, b"new") for key in keys])
    await_compaction(s, topic)
    s.await_retention_check(topic)
    s.note("table", table_of(resume_group(s, topic, draw_reader(s))))


@story(share=2)
def deleted_keys(s):
    """A cache that pauses for less than delete.retention.ms sees every deletion. Later the tombstones go."""
    topic = table_topic(s, s.draw("cleanup.policy", "compact", "compact,delete"))
    keys, writer, kind = draw_keys(s), Writer(s), draw_reader(s)
    deleted = s.random.sample(keys, len(keys) // 3)
    # Kafka counts delete.retention.ms from the first compaction, whatever the tombstone's timestamp is.
    time = s.hours_ago(s.draw("age of the records in hours", 0, 100))
    writer.write(topic, [(key, OLD if key in deleted else b"kept") for key in keys], timestamp=time)
    reset_group(s, topic, len(keys))
    writer.write(topic, [(key, None) for key in deleted], timestamp=time)
    for _ in range(2):
        writer.write(topic, [(TICK, OLD)])
        await_compaction(s, topic)
    s.await_retention_check(topic)
    s.note("changes", table_of(resume_group(s, topic, kind)))

    brief = s.topic("brief", configs={"cleanup.policy": "compact", "segment.ms": 1000, "delete.retention.ms": 500,
                                      "min.cleanable.dirty.ratio": 0.01})
    writer.write(brief, [(key, b"kept") for key in keys] + [(key, None) for key in deleted])
    await_compaction(s, brief, lambda record: record.key in deleted)
    s.note("rebuilt table", table_of(read_all(s, brief)))


@story()
def aged_table(s):
    """A windowed store expires by age, and is compacted. A reader that stopped inside the retention keeps its place."""
    topic = table_topic(s, "compact,delete", {"retention.ms": -1})
    keys, writer = draw_keys(s), Writer(s)
    writer.write(topic, [(b"expired" + key, b"expired") for key in keys], timestamp=s.hours_ago(200))
    writer.write(topic, [(key, OLD) for key in keys], timestamp=s.hours_ago(100))
    reset_group(s, topic, len(keys) + s.random.randrange(len(keys)))
    writer.write(topic, [(key, b"new") for key in keys], timestamp=s.hours_ago(50))
    await_compaction(s, topic)
    s.control.configure(topic, {"retention.ms": 168 * HOUR})
    s.await_retention_check(topic)
    s.note("table", table_of(resume_group(s, topic, draw_reader(s))))


@story()
def recent_updates(s):
    """An auditor that is some hours behind gets every update, because compaction spares the recent ones."""
    spared = s.draw("spared by", "min.compaction.lag.ms", "segment.ms")
    topic = table_topic(s, "delete", {spared: 24 * HOUR})
    keys, writer = draw_keys(s), Writer(s)
    for value, age in ((OLD, 100), (b"settled", 60), (b"first", 3), (b"second", 2), (b"third", 1)):
        writer.write(topic, [(key, value) for key in keys], timestamp=s.hours_ago(age))
    s.control.configure(topic, {"cleanup.policy": "compact"})  # a pass during the writes would put the next one off
    await_compaction(s, topic)
    updates = [record.value.decode() for record in read_all(s, topic) if record.offset >= 2 * len(keys)]
    s.note("updates", {value: updates.count(value) for value in ("first", "second", "third")})


@story()
def quiet_table(s):
    """Nobody writes to a table any more, and its last segment has waited for segment.ms. Only chronik compacts that
    segment. A new reader and a paused one build the same table, and min.compaction.lag.ms spares every update."""
    configs = {"segment.ms": 1000, "retention.ms": -1}
    plain, spared = (s.topic(suffix, configs=configs | {"min.cleanable.dirty.ratio": 0.01} | more)
                     for suffix, more in (("plain", {}), ("spared", {"min.compaction.lag.ms": 72 * HOUR})))
    keys, writer, kind = draw_keys(s), Writer(s), draw_reader(s)
    deleted, written = s.random.sample(keys, len(keys) // 3), s.hours_ago(50)
    for topic in (spared, plain):
        writer.write(topic, [(key, OLD) for key in keys], timestamp=written)
        writer.write(topic, [(key, b"new") for key in keys], timestamp=written)
        writer.write(topic, [(key, None) for key in deleted], timestamp=written)
        s.control.configure(topic, {"cleanup.policy": "compact"})
    reset_group(s, plain, s.random.randint(0, len(keys)))
    s.await_retention_check(plain)
    if s.of_kafka:
        until(lambda: all(record.value != OLD for record in read_all(s, plain)), "compaction", 0.7)
    s.note("table of a new reader", table_of(read_all(s, plain)))
    s.note("table of the paused reader", table_of(resume_group(s, plain, kind)))
    s.note("spared updates", summary(read_all(s, spared)))


@story()
def backfill(s):
    """A job fills a new table with the updates of a day long past. A reader that starts after it gets every update."""
    topic = s.topic("history", configs={"cleanup.policy": "compact", "min.cleanable.dirty.ratio": 0.01})
    keys, writer = draw_keys(s), Writer(s)
    for value, age in ((OLD, 720), (b"newer", 710), (b"newest", 700)):
        writer.write(topic, [(key, value) for key in keys], timestamp=s.hours_ago(age))
    witness = table_topic(s, "compact")  # the cleaner has had its look once this one is compacted
    writer.write(witness, [(b"key", OLD), (b"key", b"new")])
    await_compaction(s, witness)
    s.note("updates", summary(read_all(s, topic)))


@story()
def transactional_table(s):
    """A changelog is written in transactions, of which some abort, and is restored after compaction."""
    topic = table_topic(s, s.draw("cleanup.policy", "compact", "compact,delete"), {"delete.retention.ms": 500})
    keys, writer = draw_keys(s), TransactionalWriter(s)
    writer.begin(topic, [(key, OLD) for key in keys])
    writer.end(commit=True)
    for number, commit in enumerate([True, *(s.random.random() < 0.5 for _ in range(4)), False]):
        changed = s.random.sample(keys, len(keys) // 2) if number else keys
        writer.begin(topic, [(key, b"commit %d" % number if commit else b"aborted") for key in changed])
        writer.end(commit)
    await_compaction(s, topic, lambda record: record.value in (OLD, b"aborted"))
    for _ in range(3):  # chronik removes the markers some passes later, and keeps their records
        Writer(s).write(topic, [(TICK, OLD)])
        await_compaction(s, topic)
    writer.begin(topic, [(key, b"aborted") for key in keys])
    writer.end(commit=False)
    s.note("restored table", table_of(read_all(s, topic, settings={"isolation.level": "read_committed"})))
