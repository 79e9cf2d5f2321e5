# SPDX-License-Identifier: Apache-2.0
"""Consumers with the settings that tuning guides advise. Their fetch.max.wait.ms exceeds every deadline, so a fetch
that waits for it stalls the story."""

from catalog import story
from readers import KafkaPython, Librdkafka, digest, draw_reader, summary
from waiting import FULL_WAIT_MS
from writers import BatchWriter, Writer

KIB = 1024
NO_FULL_WAIT = "records, without a full wait"
PATIENT = {"fetch.max.wait.ms": FULL_WAIT_MS - 2000}


def backlog(s, size, configs=()):
    """Returns a topic with `size` bytes, and the size of its records."""
    topic = s.topic("backlog", configs=configs)
    writer = BatchWriter(s, s.draw("records in a batch", 1, 3), s.draw("record size", 9_000, 16_000))
    while writer.sent * writer.size < size:
        writer.batch(topic, s.began)
    return topic, writer.size


@story(share=3)
def tuned_backlog(s):
    """fetch.min.bytes is at most max.partition.fetch.bytes. No fetch waits while the backlog is larger."""
    limit = s.draw("max.partition.fetch.bytes", 64 * KIB, 256 * KIB, 1024 * KIB)
    least = s.draw("fetch.min.bytes", limit // 2, limit - 1000, limit, limit)
    topic, size = backlog(s, 4 * limit)
    settings = PATIENT | {"fetch.min.bytes": least, "max.partition.fetch.bytes": limit}
    count = 2 * limit // size
    s.note("read", summary(draw_reader(s)(s, topic, settings).assign({0: 0}).read(count, NO_FULL_WAIT)[:count]))


@story()
def backlog_in_closed_segments(s):
    """fetch.min.bytes exceeds max.partition.fetch.bytes. Kafka lets only a fetch from the active segment wait."""
    topic, size = backlog(s, 3500 * KIB, {"segment.bytes": 1024 * KIB})
    settings = PATIENT | {"fetch.min.bytes": s.draw("fetch.min.bytes", 1024 * KIB, 5120 * KIB),
                          "max.partition.fetch.bytes": s.draw("max.partition.fetch.bytes", 256 * KIB, 512 * KIB)}
    count = 1800 * KIB // size
    s.note("read", summary(draw_reader(s)(s, topic, settings).assign({0: 0}).read(count, NO_FULL_WAIT)[:count]))


@story()
def backlog_in_the_open_segment(s):
    """fetch.min.bytes exceeds max.partition.fetch.bytes, so each fetch waits on Kafka. The usual timer ends the wait."""
    topic, _ = backlog(s, 1000 * KIB)
    settings = {"fetch.min.bytes": s.draw("fetch.min.bytes", 512 * KIB, 5120 * KIB), "fetch.max.wait.ms": 500,
                "max.partition.fetch.bytes": s.draw("max.partition.fetch.bytes", 128 * KIB, 256 * KIB)}
    with draw_reader(s)(s, topic, settings).assign({0: 0}) as reader:
        s.note("read", summary(reader.read_to_end()))


@story()
def wide_backlog(s):
    """fetch.min.bytes exceeds max.partition.fetch.bytes, and the partitions of one leader reach it together.
    librdkafka does not suit this story: it starts its partitions one by one."""
    limit, partitions = s.draw("max.partition.fetch.bytes", 128 * KIB, 1024 * KIB), 4
    least = s.draw("fetch.min.bytes", 2 * limit, 3 * limit, partitions * limit)
    topic, count = s.topic("backlog", partitions, one_leader=True), limit // 15_000
    Writer(s, {"batch.num.messages": 2}).fill(topic, partitions, 2 * count, 15_000)
    settings = PATIENT | {"fetch.min.bytes": least, "max.partition.fetch.bytes": limit}
    records = KafkaPython(s, topic, settings).assign(dict.fromkeys(range(partitions), 0)).read(1, NO_FULL_WAIT)
    s.note("first offset", records[0].offset)


@story()
def large_fetches(s):
    """A consumer allows responses of 50 MiB, and reads a backlog that has records above max.partition.fetch.bytes."""
    topic = s.topic("backlog", 3, {"max.message.bytes": 4096 * KIB})
    writer = Writer(s, {"message.max.bytes": 4096 * KIB})
    writer.fill(topic, 3, 20, 50_000)
    writer.fill(topic, 1, 1, s.draw("largest record", 1500 * KIB, 3000 * KIB))
    writer.fill(topic, 3, 2, 50_000)
    settings = {"max.partition.fetch.bytes": s.draw("max.partition.fetch.bytes", 1024 * KIB, 10240 * KIB)}
    with draw_reader(s)(s, topic, settings).assign(dict.fromkeys(range(3), 0)) as reader:
        s.note("read", digest(sorted(reader.read_to_end(range(3)))))


@story()
def waiting_consumer(s):
    """A consumer at the end of the log gets records once fetch.min.bytes have arrived."""
    topic, least = s.topic("events"), s.draw("fetch.min.bytes", 1, 10_000, 100_000)
    reader, writer = draw_reader(s)(s, topic, PATIENT | {"fetch.min.bytes": least}).assign({0: 0}), Writer(s)
    for turn in range(3):
        reader.poll(0.5)
        # One record, because the rest of a partial response would be below fetch.min.bytes.
        writer.fill(topic, 1, 1, least)
        s.note(f"turn {turn}", summary(reader.read(1, NO_FULL_WAIT)))


@story()
def busy_connection(s):
    """A consumer asks for offsets on the connection of its waiting fetch, as a lag gauge does."""
    topic, writer = s.topic("events"), Writer(s)
    with Librdkafka(s, topic, {"fetch.max.wait.ms": 1000, "fetch.min.bytes": 100_000}).assign({0: 0}) as reader:
        for turn in range(3):
            writer.fill(topic, 1, s.random.randint(1, 20))
            s.note(f"watermarks {turn}", reader.watermarks())
        s.note("read", summary(reader.read_to_end()))


@story(share=2)
def fetch_session(s):
    """A consumer of many partitions, of which few are written to, pauses and resumes some. That changes its session."""
    partitions = range(s.draw("partitions", 4, 12))
    topic, writer = s.topic("events", len(partitions)), Writer(s)
    with draw_reader(s)(s, topic).assign(dict.fromkeys(partitions, 0)) as reader:
        for turn in range(4):
            paused = s.random.sample(partitions, len(partitions) // 2)
            reader.pause(paused)
            written = [s.random.choice(partitions) for _ in range(6)]
            for partition in written:
                writer.write(topic, [(None, b"%d" % writer.sent)], partition=partition)
            active = sum(partition not in paused for partition in written)
            s.note(f"turn {turn}, while paused", digest(sorted(reader.read(active))))
            reader.pause(paused, False)
            s.note(f"turn {turn}, resumed", digest(sorted(reader.read(len(written) - active))))
        s.note("errors", reader.errors)
