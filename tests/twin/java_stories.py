# SPDX-License-Identifier: Apache-2.0
"""Kafka's Java consumer, as the console consumer runs it."""

import pathlib
import subprocess

from brokers import JAVA
from catalog import story
from control import LATEST
from readers import digest, reset_group
from retention_stories import aged_topic
from waiting import DEADLINE, Stalled
from writers import Writer

LIBRARIES = pathlib.Path(__file__).parents[2] / "build/peers/java/lib"


def console_consumer(s, topic, count, settings):
    """Returns the first `count` values that a member of the story's group gets."""
    command = [*JAVA, "-cp", f"{LIBRARIES}/*", "org.apache.kafka.tools.consumer.ConsoleConsumer", "--bootstrap-server",
               s.bootstrap, "--topic", topic, "--group", s.name("group"), "--max-messages", str(count),
               *(word for setting in settings.items() for word in ("--command-property", "{}={}".format(*setting)))]
    try:
        return subprocess.run(command, capture_output=True, timeout=DEADLINE, check=True).stdout.splitlines()
    except subprocess.TimeoutExpired:
        raise Stalled("the records of the Java consumer") from None


@story()
def java_replay(s):
    """A Java consumer with a tuned fetch size replays an aged topic, some hours after its group was reset."""
    topic, hours = aged_topic(s)
    start = s.note_log_start("log start", topic)
    reset_group(s, topic, start)
    s.retain(topic, hours - s.draw("hours later", 0, 5, 8))
    s.note_log_start("later log start", topic)
    count, limit = (s.control.offset(topic, LATEST) - start) // 2, s.draw("fetch.min.bytes", 65536, 262144)
    # A backlog behind the replayed records, so that no fetch has a reason to wait.
    Writer(s, {"batch.num.messages": 2}).fill(topic, 1, 3 * limit // 9000, 9000)
    settings = {"auto.offset.reset": "earliest", "fetch.min.bytes": limit, "max.partition.fetch.bytes": limit,
                "fetch.max.wait.ms": 3 * DEADLINE * 1000, "request.timeout.ms": 4 * DEADLINE * 1000,
                "group.protocol": s.draw("group.protocol", "classic", "consumer")}
    s.note("replayed", digest(console_consumer(s, topic, count, settings)))
