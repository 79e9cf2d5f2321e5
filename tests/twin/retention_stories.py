# SPDX-License-Identifier: Apache-2.0
"""Readers near the start of a topic that is at its retention."""

from catalog import story
from control import LATEST
from readers import KafkaPython, draw_reader, reset_group, resume_group, summary
from stage import HOUR
from writers import BatchWriter

MIB = 1 << 20


def aged_topic(s):
    """Writes ten days of history, and sets a retention of about a week. Returns the topic and that retention."""
    configs = {"retention.ms": -1, "segment.ms": s.draw("hours in a segment", 6, 24, 24, 72, 168) * HOUR}
    # The larger batches fill a segment of 1 MiB within about two days.
    size = s.draw("record size", 20, 20, 4000)
    topic = s.topic("events", configs=configs | {"segment.bytes": s.draw("segment.bytes", MIB, 1024 * MIB)})
    writer, lateness = BatchWriter(s, s.draw("records in a batch", 1, 5, 16), size), s.draw("hours late", 0, 0, 30)
    age = 240
    while age > 0:
        writer.batch(topic, s.hours_ago(age + (lateness if s.random.random() < 0.15 else 0)))
        age -= s.random.randint(1, 5)
    hours = s.random.randint(140, 168)
    s.retain(topic, hours)
    return topic, hours


@story(share=3)
def replay(s):
    """An operator resets a group to the earliest offset, and its consumer starts some hours later."""
    topic, hours = aged_topic(s)
    reset_group(s, topic, s.note_log_start("log start", topic))
    s.retain(topic, hours - s.draw("hours later", 5, 8, 12))
    s.note_log_start("later log start", topic)
    s.note("replayed", summary(resume_group(s, topic, draw_reader(s))))


@story(share=2)
def batch_job(s):
    """A job plans its range of offsets, and reads it later. As in Spark, a missing offset is an error."""
    topic, hours = aged_topic(s)
    s.note_log_start("log start", topic)
    with KafkaPython(s, topic) as planner:
        partition = planner.partition()
        if s.draw("plan", "from the beginning", "from a time") == "from a time":
            first = planner.consumer.offsets_for_times({partition: s.hours_ago(hours)})[partition].offset
        else:
            first = planner.consumer.beginning_offsets([partition])[partition]
        s.note("range", [first, planner.consumer.end_offsets([partition])[partition]])
    s.retain(topic, hours - s.draw("hours later", 5, 8, 30))
    s.note_log_start("later log start", topic)
    with draw_reader(s)(s, topic, {"auto.offset.reset": "none"}).assign({0: first}) as executor:
        s.note("read", summary(executor.read_to_end()))
        s.note("errors", sorted(set(executor.errors)))


@story(share=2)
def slow_reader(s):
    """A periodic job takes a few records at each run, while retention follows it and may overtake it."""
    topic, hours = aged_topic(s)
    reset_group(s, topic, s.note_log_start("log start", topic))
    kind, portion = draw_reader(s), s.control.offset(topic, LATEST) // s.draw("runs for the whole log", 10, 40)
    for run in (1, 2, 3):
        s.retain(topic, hours - 10 * run)
        s.note_log_start(f"log start at run {run}", topic)
        taken = resume_group(s, topic, kind, {"auto.offset.reset": "earliest"})[:portion]
        s.note(f"run {run}", summary(taken))
        reset_group(s, topic, taken[-1].offset + 1)


@story(share=2)
def full_topic(s):
    """A topic is at its retention.bytes. A group stops near the log start while the producer goes on."""
    segment = s.draw("segment.bytes", MIB, MIB * 3 // 2)
    topic = s.topic("events", configs={"segment.bytes": segment})
    writer = BatchWriter(s, s.draw("records in a batch", 3, 7, 11), 10_000)

    def write(size):
        for _ in range(size // (writer.count * writer.size)):
            writer.batch(topic, s.began)
    write(5 * MIB)
    s.control.configure(topic, {"retention.bytes": s.draw("retention.bytes", MIB // 2, 2 * MIB, MIB * 5 // 2)})
    reset_group(s, topic, s.note_log_start("log start", topic))
    write(s.draw("bytes written meanwhile", MIB // 8, MIB // 4, MIB))
    s.note_log_start("later log start", topic)
    s.note("resumed", summary(resume_group(s, topic, draw_reader(s))))


@story()
def quiet_topic(s):
    """All records of a topic expire. A group that had read them gets the next ones, which begin a new segment."""
    topic = s.topic("events", configs={"retention.ms": -1, "segment.ms": s.draw("hours in a segment", 24, 168) * HOUR})
    writer = BatchWriter(s, s.draw("records in a batch", 1, 5), 20)
    for age in range(130, 100, -3):
        writer.batch(topic, s.hours_ago(age))
    reset_group(s, topic, writer.sent)
    s.retain(topic, 90)
    s.note_log_start("log start", topic)
    for age in range(80, 0, -4):
        writer.batch(topic, s.hours_ago(age))
    s.retain(topic, s.draw("later retention in hours", 70, 60, 40))
    s.note_log_start("later log start", topic)
    s.note("resumed", summary(resume_group(s, topic, draw_reader(s))))
