# SPDX-License-Identifier: Apache-2.0
"""Topics whose older records have left the disks. Each day of a history is one segment."""

from catalog import story
from compaction_stories import paused_table_reader
from control import EARLIEST, EARLIEST_LOCAL, LATEST_TIERED, config_list
from readers import KafkaPython, draw_reader, read_all, reset_group, resume_group, summary
from retention_stories import replay
from stage import HOUR
from waiting import until
from writers import BatchWriter

DAY = 24 * HOUR
TIERED = {"remote.storage.enable": "true", "retention.ms": -1, "segment.ms": 20 * HOUR}
HOURS = (0, 6, 12, 18)  # of the batches of a day
RECORD_SIZE = 2000
READ_ONLY = {"remote.log.copy.disable": "true", "local.retention.ms": -2}


class Days:
    """A tiered topic. Day 0 began twelve days ago."""

    def __init__(self, s):
        self.s, self.topic, self.days = s, s.topic("events", configs=TIERED), 0
        self.writer = BatchWriter(s, s.draw("records in a batch", 1, 5), RECORD_SIZE)
        self.upload_hour = s.draw("hour of the uploads", 6, 12, 18)

    def age(self, day, hour=0):
        return 24 * (12 - day) - hour

    def offset(self, day):
        return day * len(HOURS) * self.writer.count

    def size(self, days):
        return int(self.offset(days) * RECORD_SIZE)

    def ask(self, which):
        return self.s.control.offset(self.topic, which)

    def write(self, days, uploaded=True):
        """`uploaded`: waits once a day for the uploads, which would keep up with a real clock. Kafka uploads the closed
        segments, and chronik every record, in chunks that need not end with a segment."""
        for day in range(self.days, self.days + days):
            for hour in HOURS:
                self.writer.batch(self.topic, self.s.hours_ago(self.age(day, hour)))
                if uploaded and hour == self.upload_hour:
                    self.await_upload(self.writer.sent if self.s.of_kafka else self.offset(day))
        self.days += days

    def await_upload(self, end):
        until(lambda: self.ask(LATEST_TIERED) >= end - 1, "an upload")

    def retention(self, day):
        """The retention that ends in the middle of a day."""
        return self.age(day, 9) * HOUR

    def keep_on_disk(self, day):
        """Returns once the days before this one have left the disks."""
        self.s.control.configure(self.topic, {"local.retention.ms": self.retention(day)})
        # chronik's chunks can end within a day, so this wait does not ask for the whole day before.
        until(lambda: self.ask(EARLIEST_LOCAL) > self.offset(day - 1), "the local retention")
        self.s.await_retention_check(self.topic)

    def note_expiry(self, day, configs):
        """Notes the log start under configs that keep this day. Kafka expires its tier outside the retention check."""
        self.s.control.configure(self.topic, configs)
        until(lambda: self.ask(EARLIEST) > self.offset(day - 1), "the expiry of the tier")
        self.s.await_retention_check(self.topic)
        return self.s.note_log_start(f"log start on day {day}", self.topic)

    def note_records(self, name):
        self.s.note(name, summary(read_all(self.s, self.topic)))


def tiered_days(s):
    """Nine days, of which the first five or six are only in the tier."""
    days = Days(s)
    days.write(9)
    days.keep_on_disk(s.draw("first day on disk", 5, 6))
    return days


@story(tiered=True)
def tiered_replay(s):
    """One job replays a tiered topic from its beginning, and others from a time."""
    days = tiered_days(s)
    reset_group(s, days.topic, s.note_log_start("log start", days.topic))
    kind = draw_reader(s)
    s.note("replayed", summary(resume_group(s, days.topic, kind)))
    with KafkaPython(s, days.topic) as planner:
        for day in (s.random.randint(0, 3), 4, 7):
            time = s.hours_ago(days.age(day, s.random.randrange(24)))
            found = planner.consumer.offsets_for_times({planner.partition(): time})[planner.partition()]
            s.note(f"lookup on day {day}", [found.offset, (s.began - found.timestamp) // HOUR])
            with kind(s, days.topic, {"auto.offset.reset": "none"}).assign({0: found.offset}) as reader:
                s.note(f"read from day {day}", [summary(reader.read_to_end()), reader.errors])


@story(tiered=True)
def tiered_retention(s):
    """Retention goes through the tier and on into the disks. A group waits at each log start."""
    days, rule, kind = tiered_days(s), s.draw("retention by", "age", "age", "size"), draw_reader(s)
    for day in (s.random.randint(1, 2), s.random.randint(3, 4), 7):
        configs = {"retention.ms": days.retention(day)} | ({"local.retention.ms": -2} if day == 7 else {})
        if rule == "size":
            configs = {"retention.bytes": days.size(days.days - day - 0.5)}
        reset_group(s, days.topic, days.note_expiry(day, configs))
        s.note(f"resumed on day {day}", summary(resume_group(s, days.topic, kind)))


@story(tiered=True)
def read_only_tier(s):
    """An operator stops the uploads. The tier stays readable, and new records stay on disk until they expire or the
    uploads resume."""
    days = tiered_days(s)
    s.note("with a local retention", s.control.alter(days.topic, {"remote.log.copy.disable": "true"})["error_code"])
    s.reconfigure(days.topic, READ_ONLY)
    before = days.ask(EARLIEST_LOCAL)
    days.write(3, uploaded=False)
    s.await_retention_check(days.topic)
    s.note("no record has left the disk", days.ask(EARLIEST_LOCAL) == before)
    days.note_records("read")
    days.note_expiry(2, {"retention.ms": days.retention(2)})
    if s.draw("afterwards", "the uploads resume", "the tier expires") == "the uploads resume":
        s.control.configure(days.topic, {"remote.log.copy.disable": "false"})
        days.await_upload(days.offset(11))
        days.keep_on_disk(8)
    else:
        days.note_expiry(10, {"retention.ms": days.retention(10)})
    days.note_records("read afterwards")


@story(tiered=True)
def deleted_tier(s):
    """An operator turns tiering off, and has the tier deleted. The records on disk stay, and a group that was in the
    tier is reset."""
    days, off = tiered_days(s), {"remote.storage.enable": "false", "remote.log.delete.on.disable": "true"}
    reset_group(s, days.topic, days.offset(2))
    if s.draw("the deletion is allowed", "beforehand", "in the same request") == "beforehand":
        s.reconfigure(days.topic, {"remote.log.delete.on.disable": "true"})
        s.note_log_start("log start beforehand", days.topic)
    s.control.configure(days.topic, off)
    until(lambda: days.ask(EARLIEST) > 0, "the deletion of the tier")
    s.note_log_start("log start", days.topic)
    days.write(2, uploaded=False)
    s.note("resumed", summary(resume_group(s, days.topic, draw_reader(s), {"auto.offset.reset": "earliest"})))
    s.note_log_start("log start, with the local retention still set", days.topic)
    days.note_expiry(8, {"retention.ms": days.retention(8)})
    days.note_records("read")


@story(tiered=True)
def retired_tier(s):
    """An operator turns tiering off, and wants to keep the records. Kafka refuses, and advises a read-only tier."""
    days = tiered_days(s)
    if s.control.alter(days.topic, {"remote.storage.enable": "false"})["error_code"] != 0:
        s.control.configure(days.topic, READ_ONLY)
    days.write(2, uploaded=False)
    s.note_log_start("log start", days.topic)
    days.note_records("read")
    for day in (s.random.randint(1, 4), 9):
        days.note_expiry(day, {"retention.ms": days.retention(day)})
        days.note_records(f"read on day {day}")


@story(tiered=True)
def delayed_uploads(s):
    """A topic delays its uploads, by time or by size. The days behind that lag still leave the disks."""
    days = Days(s)
    if s.draw("lag by", "time", "size") == "time":
        s.reconfigure(days.topic, {"remote.copy.lag.ms": days.retention(6)})
    else:
        s.reconfigure(days.topic, {"remote.copy.lag.ms": -1, "remote.copy.lag.bytes": days.size(2.5)})
    for day in range(9):
        days.write(1, uploaded=False)
        days.await_upload(days.offset(day - 2))
    days.keep_on_disk(4)
    s.note_log_start("log start", days.topic)
    days.note_records("read")


@story(tiered=True)
def tier_configs(s):
    """A tool validates definitions of topics. The rules between the configs apply only to a tiered topic."""
    limits = {"retention.ms": 7 * DAY, "retention.bytes": 7000}
    choices = {"remote.storage.enable": ("true", "true", "true", "false"), "remote.log.copy.disable": ("true", "false"),
               "remote.log.delete.on.disable": ("true", "false"),
               "retention.ms": (-1,), "local.retention.ms": (-2, -1, 2 * DAY, 7 * DAY),
               "retention.bytes": (-1,), "local.retention.bytes": (-2, -1, 2000, 7000),
               "remote.copy.lag.ms": (-2, -1, 0, DAY, 2 * DAY, 3 * DAY, 8 * DAY),
               "remote.copy.lag.bytes": (-2, -1, 0, 1000, 2000, 3000, 8000)}
    for _ in range(60):
        changed = ["remote.storage.enable", *s.random.sample(sorted(choices), 3)]
        configs = {name: s.random.choice(choices[name]) for name in changed}
        new = {"name": s.name("plan"), "num_partitions": 1, "replication_factor": len(s.nodes),
               "configs": config_list(limits | configs)}
        [result] = s.control.ask(1, "CreateTopics", 7, topics=[new], validate_only=True, timeout_ms=60000)["topics"]
        s.outcome[" ".join(f"{name}={value}" for name, value in configs.items())] = result["error_code"]


@story(tiered=True)
def beside_the_tier(s):
    """A topic is not tiered, on brokers that have a tier. chronik archives it too; it must expire and be compacted as
    without one."""
    {"replay": replay, "table": paused_table_reader}[s.draw("application", "replay", "table")](s)
