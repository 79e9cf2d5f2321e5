# SPDX-License-Identifier: Apache-2.0
"""Workers of a share group."""

import collections

import confluent_kafka
from catalog import story
from control import GROUP
from restart_stories import reassign
from waiting import until
from writers import Writer, settings_of

POISON, PROBE = b"poison", b"probe"


class Worker:
    """Accepts every job but the poisonous one, which it releases."""

    def __init__(self, s, topic, configs):
        s.control.configure(s.name("workers"), {"share.heartbeat.interval.ms": 500} | configs, GROUP)
        self.consumer = confluent_kafka.ShareConsumer(
            settings_of(s) | {"group.id": s.name("workers"), "share.acknowledgement.mode": "explicit"})
        self.consumer.subscribe([topic])
        self.deliveries = collections.Counter()

    def work(self):
        for job in self.consumer.poll(0.3):
            if not job.error():
                self.deliveries[job.value()] += 1
                verdict = confluent_kafka.AcknowledgeType
                self.consumer.acknowledge(job, verdict.RELEASE if job.value() == POISON else verdict.ACCEPT)
        return self.deliveries

    def finish(self, jobs):
        until(lambda: self.work().keys() >= set(jobs), "the jobs", 0)


@story()
def queue(s):
    """A worker takes more jobs than a partition has locks. One job fails until its deliveries are used up."""
    topic, writer, limit = s.topic("jobs"), Writer(s), s.draw("share.delivery.count.limit", 2, 3, 5)
    jobs = writer.fill(topic, 1, s.random.randint(1, 100))
    writer.write(topic, [(None, POISON)])
    jobs += writer.fill(topic, 1, 2100)
    worker = Worker(s, topic, {"share.auto.offset.reset": "earliest", "share.delivery.count.limit": limit})
    worker.finish(jobs)
    until(lambda: worker.work()[POISON] >= limit, "the last delivery", 0)
    for _ in range(2):
        worker.finish(writer.fill(topic, 1, 1))
    s.note("deliveries of the failing job", worker.deliveries[POISON])
    s.note("jobs done", len(worker.deliveries) - 1)


@story()
def new_queue(s):
    """A new share group skips the jobs from before its start. It gets all later ones, also from a new leader, and
    after another of its topics was deleted. A console then shows no lag."""
    topic, doomed, writer = s.topic("jobs"), s.topic("doomed"), Writer(s)
    old = writer.fill(topic, 1, s.random.randint(1, 50))
    worker = Worker(s, topic, {})
    worker.consumer.subscribe([topic, doomed])

    def started():
        writer.write(topic, [(None, PROBE)])
        return worker.work()
    until(started, "the first delivery", 0.2)
    worker.finish(writer.fill(topic, 1, 50))
    if len(s.nodes) > 1:
        reassign(s, topic, s.control.partitions(topic)[0]["replica_nodes"][::-1])
    worker.finish(writer.fill(topic, 1, 50))
    s.control.delete([doomed])
    worker.finish(writer.fill(topic, 1, 50))

    def described_at_the_end():
        worker.work()
        name, topics = s.name("workers"), [{"topic_name": topic, "partitions": [0]}]
        [group] = s.control.ask(s.control.coordinator(name), "DescribeShareGroupOffsets", 1,
                                groups=[{"group_id": name, "topics": topics}])["groups"]
        return any(each["partitions"][0]["lag"] == 0 for each in group["topics"])
    until(described_at_the_end, "a described lag of 0", 0)
    s.note("old jobs delivered", len(worker.deliveries.keys() & old))
    s.note("new jobs done", len(worker.deliveries.keys() - {PROBE, *old}))
