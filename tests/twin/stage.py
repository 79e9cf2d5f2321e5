# SPDX-License-Identifier: Apache-2.0
"""The surroundings of one play of a story: its random choices, its topics, its clock and its outcome."""

import contextlib
import itertools
import random
import time

from control import EARLIEST, Control
from waiting import until

HOUR = 3_600_000


class Stage:
    def __init__(self, play, addresses, secure_address, of_kafka, operate):
        """`of_kafka`: Kafka's outcome, empty while Kafka plays. `operate` calls a method of Brokers, by its name."""
        self.prefix = f"{play.story}-{play.seed}"
        self.random = random.Random(self.prefix)
        self.nodes, self.bootstrap = sorted(addresses), ",".join(addresses.values())
        self.secure_address = secure_address
        self.control, self.of_kafka, self.operate = Control(addresses), of_kafka, operate
        self.outcome, self.topics = {}, []
        self.began, self.sentinels = int(time.time() * 1000), itertools.count()

    def note(self, name, value):
        """Adds to the outcome, which must be the same on both brokers."""
        assert name not in self.outcome, f"'{name}' is noted twice"
        self.outcome[name] = value
        return value

    def differs(self, name, value, kafka, chronik):
        """Requires of each broker its own value. docs/compatibility.md lists the difference."""
        expected = chronik if self.of_kafka else kafka
        assert value == expected, f"'{name}' is {value!r}, not {expected!r}"
        self.note(name, f"{kafka!r} on Kafka, {chronik!r} on chronik")

    def draw(self, name, *choices):
        return self.note(name, self.random.choice(choices))

    def name(self, suffix):
        return f"{self.prefix}-{suffix}"

    def topic(self, suffix, partitions=1, configs=(), one_leader=False):
        """Creates a topic with a replica on every node."""
        first = self.random.randrange(3)
        leaders = [(first + (0 if one_leader else i)) % len(self.nodes) for i in range(partitions)]
        return self.place(suffix, [self.nodes[i:] + self.nodes[:i] for i in leaders], configs)

    def place(self, suffix, replicas, configs=()):
        self.topics.append(self.name(suffix))
        self.control.create(self.name(suffix), replicas, dict(configs))
        return self.name(suffix)

    def restart(self):
        """Blocks during a rolling restart."""
        self.operate("rolling_restart")

    @contextlib.contextmanager
    def outage(self, how, node):
        """Keeps a node down. `how`: "stop" or "kill". Meanwhile `control` is of no use, because it asks fixed nodes."""
        self.operate(how, node)
        try:
            yield
        finally:
            self.operate("bring_back", node)

    def hours_ago(self, hours):
        return self.began - hours * HOUR

    def retain(self, topic, hours):
        """Expires the records that are older than `hours`. A shorter retention stands for the passing of time. The
        limit lies between two full hours, so the duration of the play changes nothing."""
        self.control.configure(topic, {"retention.ms": hours * HOUR + HOUR * 9 // 10})

    def await_retention_check(self, topic):
        """Waits until a sentinel on the topic's leader has expired twice, and thus for one complete check."""
        configs = {"retention.ms": HOUR, "min.insync.replicas": 1}
        sentinel = self.place(f"sentinel{next(self.sentinels)}", [[self.control.leader(topic)]], configs)
        for end in (1, 2):
            self.control.append(sentinel, self.hours_ago(10))
            until(lambda end=end: self.control.offset(sentinel, EARLIEST) >= end, "a retention check", 0.25)

    def reconfigure(self, topic, configs):
        """Changes configs between writes. Kafka describes a config before its log applies it."""
        self.control.configure(topic, configs)
        self.await_retention_check(topic)

    def note_log_start(self, name, topic):
        """Notes the log start after a retention check. chronik replicates a deletion, which can take longer than the
        sentinel's, so it also gets the time to reach Kafka's log start."""
        self.await_retention_check(topic)
        until(lambda: self.control.offset(topic, EARLIEST) >= self.of_kafka.get(name, 0), f"Kafka's {name}")
        return self.note(name, self.control.offset(topic, EARLIEST))
