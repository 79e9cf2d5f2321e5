# SPDX-License-Identifier: Apache-2.0
"""Goal: in every restore, promotion and recovery, a topic moves with its name, its groups' places and its queues. (B26, B27)

Method: a table of procedures, each of which runs once beside a producer and a consumer, and a table of kinds of state. The
applications stop only where the manual says so.
"""

import contextlib
import faulthandler
import shutil
import signal
import threading
import unittest

from archive_sinks import DirectorySink
from chronik_process import Chronikd, deadline_for, wait_until
from cluster.archive_test import new_consumer, settings
from cluster_nodes import Cluster, ClusterTest, Writer, admin, await_healthy, ctl, read_all
from link_pair import CONFIG, ask, bound, committed
from share_members import ACCEPT, REJECT, ShareMember

STOPPED_AT, JOBS_DONE = 7, 4
CASE_SECONDS = 120


@contextlib.contextmanager
def time_limit(seconds):
    """Ends any wait with the stacks of all threads. A call into a client library ignores the alarm, so the process then exits."""
    def fail(*_):
        faulthandler.dump_traceback()
        raise AssertionError(f"the case has not ended within {seconds} s")
    signal.signal(signal.SIGALRM, fail)
    signal.alarm(seconds)
    faulthandler.dump_traceback_later(seconds + 60, exit=True)
    try:
        yield
    finally:
        signal.alarm(0)
        faulthandler.cancel_dump_traceback_later()


class Billing(threading.Thread):
    """A consumer group with its defaults, so a lost offset makes it skip to the end."""

    def __init__(self, node, seen):
        super().__init__(daemon=True)
        self.consumer = new_consumer(node.address, "billing", {
            "auto.offset.reset": "latest", "enable.auto.commit": True, "auto.commit.interval.ms": 100,
            "topic.metadata.refresh.interval.ms": 500, "reconnect.backoff.max.ms": 200})
        self.node, self.seen, self.stopping = node, seen, False
        self.consumer.subscribe(["t"])
        self.start()

    def run(self):
        while not self.stopping:
            self.seen.update(record.value() for record in self.consumer.consume(100, 0.1) if not record.error())
        self.consumer.close()

    def has_left(self):
        [group] = ask(self.node, "DescribeGroups", 5, groups=["billing"])["groups"]
        return group["error_code"] == 0 and group["group_state"] == "Empty"

    def stop(self):
        """Waits until the consumer has committed and left."""
        if not self.stopping:
            self.stopping = True
            wait_until(lambda: not self.is_alive() and self.has_left(), 60, "the consumer leaves its group")


def leads_alone(row):
    return row["leader"] == 1 and all(follower["learner"] for follower in row["local"].get("followers", []))


class Story(ClusterTest):
    """The applications of one topic, and the procedures. `node` is where they are served."""

    def __init__(self):
        super().__init__()
        self.acked, self.failed, self.seen, self.starts = [], [], set(), 0
        self.delivery_limit, self.is_cluster = 6, False

    def begin(self, node):
        self.node = node
        self.run_ctl(node, "topic", "create", "t", "--config", "retention.ms=123456789")
        self.run_ctl(node, "queue", "create", "workers", "--topic", "t", "--dead-letters", "dead", "--set",
                     f"share.delivery.count.limit={self.delivery_limit}", "--set", "share.ordering=key")
        self.reset("billing", 0)
        self.start_applications()
        self.reset("stopped", STOPPED_AT)
        with self.worker() as worker:
            self.assertEqual(worker.fetch(max_records=JOBS_DONE), [(0, JOBS_DONE - 1, 1)])
            self.assertEqual(worker.acknowledge((0, JOBS_DONE - 1, ACCEPT)), 0)

    def reset(self, group, offset):
        self.run_ctl(self.node, "group", "reset-offsets", group, "--topic", "t", "--to", offset, "--execute")

    @contextlib.contextmanager
    def worker(self):
        """A ShareMember talks to one node, so that one has to lead the topic and the group."""
        for topic in ("t", "__consumer_offsets") if self.is_cluster else ():
            transfer = ("partitions", "transfer", "--topic", topic, "--partition", 0, "--to", 1)
            wait_until(lambda transfer=transfer: ctl(self.node, *transfer).returncode == 0, 60, f"node 1 leads {topic}")
        with contextlib.closing(ShareMember(self.node.address, "t", "workers", f"w{self.starts}").join()) as worker:
            yield worker
            worker.beat(-1)

    def start_applications(self):
        self.starts += 1
        self.writer = Writer(self.node.address, "t", size=10 + self.starts)  # the size tells the runs apart
        self.await_records()
        self.billing = Billing(self.node, self.seen)
        self.addCleanup(self.billing.stop)
        wait_until(lambda: self.writer.acked[0] in self.seen, 60, "the consumer reads")

    def await_records(self):
        before = len(self.writer.acked)
        wait_until(lambda: len(self.writer.acked) > before + 20, 60, "the producer writes")

    def stop_producer(self):
        self.writer.stop()
        self.acked += self.writer.acked
        self.failed += self.writer.failed

    def end(self):
        self.await_records()
        self.stop_producer()
        wait_until(lambda: self.acked[-1] in self.seen, 60, "the consumer has the last record")
        self.billing.stop()

    def archiving_node(self):
        self.config = settings(self.enterContext(DirectorySink()), "1h").replace("[archive]", "[archive]\nkeep_deleted = '7d'")
        return self.enterContext(Chronikd(config=self.config))

    def move_to(self, target, *link_options, stops_first=False):
        def stop():
            self.stop_producer()
            self.billing.stop()
        if stops_first:
            stop()
        within = ("--wait", "--within", int(deadline_for(60)))
        self.run_ctl(target, "link", "create", "l", "--source", self.node.address, "--topics", ".*", "--groups", ".*",
                     *link_options)
        if not stops_first:
            wait_until(lambda: bound(target, "t") > 0, 60, "the copy begins")
            stop()
        self.run_ctl(target, "link", "promote", "l", *within)
        self.run_ctl(target, "link", "delete", "l")
        self.node = target
        self.start_applications()

    def restore_of_the_topic(self):
        self.begin(self.archiving_node())
        self.run_ctl(self.node, "topic", "delete", "--force", "t")
        self.run_ctl(self.node, "topic", "restore", "t", "--wait")

    def restore_of_the_cluster(self):
        self.begin(self.archiving_node())
        self.stop_producer()
        self.run_ctl(self.node, "archive", "flush", "--wait")
        self.billing.stop()
        self.node.kill()
        self.node = self.enterContext(Chronikd(["--restore"], self.config))
        self.start_applications()

    def promotion(self):
        self.begin(self.enterContext(Chronikd(config=CONFIG)))
        self.move_to(self.enterContext(Chronikd(config=CONFIG)))

    def failback(self):
        primary = self.enterContext(Chronikd(config=CONFIG))
        self.begin(primary)
        self.move_to(self.enterContext(Chronikd(config=CONFIG)))
        self.delivery_limit += 1
        self.run_ctl(self.node, "queue", "config", "set", "workers", f"share.delivery.count.limit={self.delivery_limit}")
        self.move_to(primary, "--failback", stops_first=True)

    def forced_recovery(self):
        """The nodes are lost one after the other, so the survivor has every acknowledged record."""
        nodes, self.is_cluster = self.enterContext(Cluster(3, CONFIG)).nodes, True
        self.begin(nodes[1])
        await_healthy(nodes.values())
        for number in 2, 3:
            self.await_records()
            nodes[number].kill()
            shutil.rmtree(nodes[number].data_dir)

        def is_recovered():
            ctl(self.node, "recover", "--lost", "2,3", "--accept-loss")
            rows = admin(self.node, "GET", "/v1/partitions")[1].get("partitions", [])
            return rows and all(leads_alone(row) for row in rows)
        wait_until(is_recovered, 120, "node 1 leads all partitions alone")
        for number in 2, 3:
            nodes[number].launch()


PROCEDURES = [Story.restore_of_the_topic, Story.restore_of_the_cluster, Story.promotion, Story.failback, Story.forced_recovery]


def producer_loses_and_repeats_nothing(story):
    story.assertEqual(story.failed, [])
    story.assertEqual(read_all(story.node.address, "t"), story.acked)


def running_group_skips_nothing(story):
    story.assertEqual(set(story.acked) - story.seen, set())


def stopped_group_keeps_its_place(story):
    story.assertEqual(committed(story.node, "stopped", "t"), STOPPED_AT)


def topic_keeps_its_configs(story):
    story.assertIn("retention.ms=123456789", story.run_ctl(story.node, "topic", "describe", "t"))


def queue_keeps_its_configs(story):
    story.assertRegex(story.run_ctl(story.node, "queue", "config", "get", "workers"),
                      rf"share.delivery.count.limit\W+{story.delivery_limit}\b")
    story.assertRegex(story.run_ctl(story.node, "queue", "config", "get", "workers"), r"share.ordering\W+key\b")


def queue_keeps_its_place_and_its_dead_letters(story):
    with story.worker() as worker:
        story.assertEqual(worker.fetch(max_records=1)[0][:2], (JOBS_DONE, JOBS_DONE))
        story.assertEqual(worker.acknowledge((JOBS_DONE, JOBS_DONE, REJECT)), 0)
    wait_until(lambda: bound(story.node, "dead") == 1, 60, "a dead letter")


KINDS_OF_STATE = [producer_loses_and_repeats_nothing, running_group_skips_nothing, stopped_group_keeps_its_place,
                  topic_keeps_its_configs, queue_keeps_its_configs, queue_keeps_its_place_and_its_dead_letters]


class CarriedState(unittest.TestCase):
    def check(self, procedure):
        self.enterContext(time_limit(deadline_for(CASE_SECONDS)))
        story = Story()
        self.addCleanup(story.doCleanups)
        procedure(story)
        story.end()
        for kind in KINDS_OF_STATE:
            with self.subTest(kind.__name__):
                kind(story)


for each in PROCEDURES:
    setattr(CarriedState, f"test_{each.__name__}", lambda test, procedure=each: test.check(procedure))

if __name__ == "__main__":
    unittest.main()
