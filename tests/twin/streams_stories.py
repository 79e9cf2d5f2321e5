# SPDX-License-Identifier: Apache-2.0
"""A stateful Kafka Streams application in a streams group (KIP-1071): exactly once, with a repartition and a standby."""

import concurrent.futures
import contextlib
import threading

from brokers import KafkaBrokers
from catalog import story
from control import Control
from waiting import DEADLINE
from word_count import PARTITIONS, WordCount

from chronik_process import Chronikd


@contextlib.contextmanager
def steady_input(application):
    """Keeps transactions open, so that a fault is likely to interrupt one."""
    stop = threading.Event()

    def run():
        while not stop.wait(0.2):
            application.send()
    application.send()
    with concurrent.futures.ThreadPoolExecutor() as pool:
        running = pool.submit(run)
        try:
            yield
        finally:
            stop.set()
        running.result()


@story(nodes=(3,), outages=True)
def streams_outages(s):
    """Instances come, stop and are killed. The coordinator's node is lost twice, once together with an instance."""
    s.topic("words", PARTITIONS)
    with WordCount(s) as application:
        with steady_input(application):
            for host in "ab":
                application.start(host)
            application.await_locations()
            application.await_counts()
            application.start("c")
            application.kill("a")
            application.await_locations()
            application.await_counts()
            first, second = s.draw("ends of the nodes", ["kill", "stop"], ["stop", "kill"])
            with s.outage(first, s.control.coordinator(application.name)):
                application.kill("b")
                application.await_counts()
                application.start("a")  # with the state that the kill has left
                application.await_locations()
            with s.outage(second, s.control.coordinator(application.name)):
                application.await_counts()
                application.stop("c")
                application.await_counts()
        application.await_counts()
        application.stop("a")
        s.note("type of the group", application.await_group("Empty"))
        s.note("miscounted", application.miscounted())


@story()
def streams_migration(s):
    """An application starts before its source topic exists. It changes to the classic protocol and back, and then serves
    queries. Records arrive while it is stopped."""
    with WordCount(s) as application:
        # While a source topic is missing, Kafka answers a member that has an endpoint with UNKNOWN_SERVER_ERROR.
        application.start("a", queried=False)
        s.note("type without a source topic", application.await_group("NotReady"))
        s.topic("words", PARTITIONS)
        application.send()
        application.await_counts()
        application.stop("a")
        application.await_group("Empty")

        application.send()
        application.start(host := s.draw("classic instance", "a", "b"), "classic")
        application.await_counts()
        application.stop(host)
        s.note("type after the change", application.await_group("Empty"))

        application.send()
        for host in "ab":
            application.start(host)
        application.await_counts()
        application.await_locations()
        for host in "ab":
            application.stop(host)
        s.note("type after the change back", application.await_group("Empty"))
        s.note("miscounted", application.miscounted())
        # A thread waits for a source topic for two heartbeats, and is then replaced.
        s.note("errors", sorted(error for error in application.errors if "MissingSourceTopicException" not in error))


@story()
def changed_topology(s):
    """A stopped application is deployed with one more repartition and store, and goes on from its offsets. Kafka refuses
    that, so its operator first runs the new version with the classic protocol."""
    s.topic("words", PARTITIONS)
    with WordCount(s) as application:
        def run(protocol):
            application.send()
            application.start("a", protocol)
            application.await_counts()
            application.stop("a")
            return application.await_group("Empty")
        run("streams")
        application.extended = True
        if not s.of_kafka:
            application.start("a")
            assert "InvalidRequestException" in (error := application.instances["a"].await_error()), error
            application.kill("a")
            run("classic")
        s.note("type of the group", run("streams"))
        s.note("miscounted", application.miscounted())
        s.note("errors", sorted(application.errors))


@contextlib.contextmanager
def broker_without_streams(s):
    """Yields the address of a further broker, of the kind that the story plays on."""
    if s.of_kafka:
        with Chronikd(env={"CHRONIK_STREAMS_ENABLED": "false"}) as node:
            yield node.address
        return
    with KafkaBrokers(1) as kafka, contextlib.closing(Control(kafka.addresses)) as control:
        downgrade = {"feature": "streams.version", "max_version_level": 0, "upgrade_type": 2}
        assert control.ask(1, "UpdateFeatures", 2, feature_updates=[downgrade], timeout_ms=DEADLINE * 1000)["error_code"] == 0
        control.create("barrier", [[1]], {})  # Kafka applies the earlier changes before it shows a later topic
        yield kafka.addresses[1]


@story(nodes=(1,))
def streams_turned_off(s):
    """An application starts in a cluster without streams groups, and fails."""
    with broker_without_streams(s) as address, WordCount(s) as application:
        application.bootstrap = address
        application.start("a")
        s.note("error of the application", application.instances["a"].await_error())
