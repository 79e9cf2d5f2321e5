# SPDX-License-Identifier: Apache-2.0
"""Topics whose segments do not follow from their present configs and log start. Retention must still delete the same
records at the same moments."""

from catalog import story
from control import EARLIEST
from readers import draw_reader, reset_group, resume_group, summary
from restart_stories import await_preferred_leaders, reassign
from retention_stories import MIB
from stage import HOUR
from writers import BatchWriter

UNLIMITED = {"retention.ms": -1, "retention.bytes": -1}


class History:
    """Writes one record in each batch, and remembers the age and the size of each offset."""

    def __init__(self, s, topic, size):
        self.s, self.topic, self.writer, self.ages, self.sizes = s, topic, BatchWriter(s, 1, size), [], []

    def write(self, ages):
        for age in ages:
            self.writer.batch(self.topic, self.s.hours_ago(age))
            self.ages.append(age)
            self.sizes.append(self.writer.size)

    def expire(self, rule, offset):
        """Sets a retention that the records from `offset` on just meet."""
        if rule == "age":
            self.s.retain(self.topic, self.ages[offset])
        else:
            self.s.control.configure(self.topic, {"retention.bytes": sum(self.sizes[offset:])})

    def note_expiry(self, steps=5):
        """Lets the log expire in steps. A group is reset to the log start before the last one, and resumes after it."""
        s, rule = self.s, self.s.draw("retention by", "age", "size")
        first = start = s.control.offset(self.topic, EARLIEST)
        for step in range(1, steps + 1):
            if step == steps:
                reset_group(s, self.topic, start)
            self.expire(rule, first + (len(self.ages) - first) * step // (steps + 1))
            start = s.note_log_start(f"log start at step {step}", self.topic)
        s.note("resumed", summary(resume_group(s, self.topic, draw_reader(s))))


def retunable_history(s):
    """Returns a history whose segments hold 17 batches, and changes of the config that ends them."""
    if s.draw("segments end by", "segment.ms", "segment.bytes") == "segment.ms":
        name, first, others, size = "segment.ms", 48 * HOUR, [12 * HOUR, 30 * HOUR, 80 * HOUR, 168 * HOUR], 2000
    else:
        name, first, others, size = "segment.bytes", 2 * MIB, [MIB, MIB * 3 // 2, 3 * MIB, 5 * MIB], 120_000
    topic = s.topic("events", configs=UNLIMITED | {"segment.ms": 1000 * HOUR, name: first})
    return History(s, topic, size), [{name: value} for value in others]


@story(share=2)
def retuned_topic(s):
    """An operator lowers and raises segment.ms or segment.bytes between writes. Closed segments stay as they are."""
    (history, changes), ages = retunable_history(s), range(240, 0, -3)
    first, second = s.random.randint(20, 35), s.random.randint(45, 60)
    lower_and_higher = [s.random.choice(changes[:2]), s.random.choice(changes[2:])]
    changes = s.note("changes", s.random.sample(lower_and_higher, 2))
    history.write(ages[:first])
    s.reconfigure(history.topic, changes[0])
    history.write(ages[first:second])
    s.reconfigure(history.topic, changes[1])
    history.write(ages[second:])
    history.note_expiry()


@story(share=2)
def trimmed_topic(s):
    """An application deletes records, and goes on writing. The deleted part of a segment still counts for its size, its
    span and its age."""
    history, _ = retunable_history(s)
    ages = list(range(240, 0, -3))
    offset = {"a closed segment": s.random.randint(20, 30), "the open segment": s.random.randint(37, 42),
              "the end": 44}[s.draw("deleted up to", "a closed segment", "the open segment", "the end")]
    ages[offset - 1] -= s.draw("hours by which the last deleted record is ahead", 0, 0, 15)
    history.write(ages[:44])
    s.note("deletion", s.control.delete_records(history.topic, offset))
    history.write(ages[44:])
    history.note_expiry()


@story()
def uneven_segments(s):
    """Large segments hold runs of small events and runs of large documents."""
    segment = s.draw("segment.bytes", 8 * MIB, 12 * MIB, 16 * MIB)
    topic = s.topic("events", configs=UNLIMITED | {"segment.ms": 10_000 * HOUR, "segment.bytes": segment})
    history = History(s, topic, 0)
    while sum(history.sizes) < 3 * segment:
        history.writer.size, count = s.random.choice([(200, 40), (30_000, 25), (400_000, 6), (900_000, 6)])
        age = 5000 - len(history.ages)
        history.write(range(age, age - s.random.randint(count // 2, count), -1))
    history.note_expiry()


@story()
def emptied_topic(s):
    """A topic expires completely, perhaps after its records were deleted. The next records begin a new segment."""
    (history, _), ages = retunable_history(s), range(240, 0, -3)
    count = s.random.randint(22, 29)
    history.write(ages[:count])
    if s.draw("deleted first", False, True):
        s.note("deletion", s.control.delete_records(history.topic, count))
    s.control.configure(history.topic, s.draw("emptied by", {"retention.ms": HOUR}, {"retention.bytes": 0}))
    s.note_log_start("log start", history.topic)
    s.reconfigure(history.topic, UNLIMITED)
    history.write(ages[count:])
    history.note_expiry()


@story(restarts=True)
def restart_inside_a_segment(s):
    """A topic is retuned and trimmed before a rolling restart. Its closed segments and its open one outlast that."""
    (history, changes), ages = retunable_history(s), range(240, 0, -3)
    history.write(ages[:38])
    s.reconfigure(history.topic, s.draw("change", *changes[:3]))
    history.write(ages[38:48])
    s.note("deletion", s.control.delete_records(history.topic, s.random.randint(3, 40)))
    s.restart()
    await_preferred_leaders(s, history.topic)
    history.write(ages[48:])
    history.note_expiry()


@story(nodes=(3,))
def moved_segments(s):
    """A partition that has lost its first segments moves to a new leader, and is then retuned."""
    first, second, third = s.random.sample(s.nodes, 3)
    name, before, after = s.draw("change", ["segment.ms", 25 * HOUR, 50 * HOUR], ["segment.ms", 40 * HOUR, 15 * HOUR],
                                 ["segment.bytes", 3 * MIB, 5 * MIB], ["segment.bytes", 4 * MIB, 2 * MIB])
    topic = s.place("events", [[first, second]], UNLIMITED | {"segment.ms": 1000 * HOUR, name: before})
    size = s.draw("record size", 2000 if name == "segment.ms" else 300_000, 550_000)
    history, ages = History(s, topic, size), range(240, 0, -6)
    history.write(ages[:27])
    history.expire("age", 9)
    s.note_log_start("log start", topic)
    s.reconfigure(topic, UNLIMITED)
    reassign(s, topic, [third, second])
    s.reconfigure(topic, {name: after})
    history.write(ages[27:])
    history.note_expiry()
