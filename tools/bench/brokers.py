# SPDX-License-Identifier: Apache-2.0
"""The brokers that compare.py and scaling.py measure, one node or three of each, behind one interface: chronik, and Apache
Kafka as tests/peers/install_kafka_broker.sh puts it into build/peers. A broker that does not run at the moment is paused
(SIGSTOP), so that it takes nothing from the one that is measured, and keeps what its JVM has compiled.
"""

import contextlib
import ctypes
import json
import mmap
import os
import pathlib
import shutil
import signal
import subprocess
import sys
import tempfile
import time

sys.path.insert(0, str(pathlib.Path(__file__).parents[2] / "tests"))
import chronik_process  # noqa: E402
import cluster_nodes  # noqa: E402
import kafka_process  # noqa: E402


KINDS = ["chronik", "kafka-fsync", "kafka-default"]
# chronik with its data in memory, where a sync costs nothing: no work on the store could give more than this reaches.
NO_DISK = "chronik-no-disk"
BENCH = chronik_process.BUILD / "bin/chronik-bench"
LOAD = chronik_process.BUILD / "bin/chronik-load"
RETENTION_CHECK_MS = 1000  # of a single node, so that retention works within a run
PARTITIONS_AT_ONCE = 9000  # Kafka refuses a change of more than 10,000 metadata records
REPORTING_SECONDS = 2  # PAGE_REPORTING_DELAY of Linux


def end_on_sigterm():
    """As on Ctrl-C, so that no broker is left behind."""
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))


def cpu_seconds(pid):
    """Of all its threads, those that ended, too; in nanoseconds, not in ticks as /proc has it."""
    clock = ctypes.c_int()
    if ctypes.CDLL(None).clock_getcpuclockid(pid, ctypes.byref(clock)) != 0:
        raise ProcessLookupError(pid)
    return time.clock_gettime(clock.value)


def rss_mib(pid):
    return int(pathlib.Path(f"/proc/{pid}/statm").read_text().split()[1]) * os.sysconf("SC_PAGE_SIZE") / 2**20


class Broker:
    """What all have: `processes` by node number, and what can be asked of them."""

    def pids(self):
        return [p.pid for p in self.processes().values() if p.poll() is None]

    def cpu_seconds(self):
        return sum(cpu_seconds(pid) for pid in self.pids())

    def rss_mib(self):
        return sum(rss_mib(pid) for pid in self.pids())

    def at_rest(self, seconds=5):
        """Per cent of a core that it uses with nothing to do, once it uses no less from one period to the next."""
        def used(period):
            before = self.cpu_seconds()
            time.sleep(period)
            return (self.cpu_seconds() - before) / period * 100
        last = used(1)
        for _ in range(30):
            last, before = used(1), last
            if last > 0.8 * before:
                break
        return used(seconds)

    def admin(self):
        return cluster_nodes.confluent_kafka.admin.AdminClient({"bootstrap.servers": self.addresses, "log_level": 0})

    def create(self, topic, partitions, config=None):
        admin = self.admin()  # lives until the answer is there
        kafka = cluster_nodes.confluent_kafka.admin
        first, *later = [*range(PARTITIONS_AT_ONCE, partitions, PARTITIONS_AT_ONCE), partitions]
        admin.create_topics([kafka.NewTopic(topic, first, len(self.processes()), config=config or {})])[topic].result(600)
        for count in later:
            admin.create_partitions([kafka.NewPartitions(topic, count)])[topic].result(600)

    def delete(self, topic):
        admin = self.admin()  # lives until the answer is there
        admin.delete_topics([topic], operation_timeout=30)[topic].result(600)
        self.await_deleted()

    def await_deleted(self):
        self.await_quiet()

    def await_quiet(self):
        """Until it has done what a load left it to do, which is that load's cost and not the next one's."""

    def pause(self):
        for pid in self.pids():
            os.kill(pid, signal.SIGSTOP)

    def resume(self):
        for pid in self.pids():
            os.kill(pid, signal.SIGCONT)


class Chronik(Broker):
    def __init__(self, size, directory, name="chronik"):
        self.name = name
        self.cluster = None
        if size == 1:
            node = chronik_process.Chronikd(data_dir=tempfile.mkdtemp(prefix="chronik-", dir=directory),
                                            config=f'[broker]\nlog_retention_check_interval = "{RETENTION_CHECK_MS}ms"\n')
            del node.args[:2]  # a plugin's calls are checked in tests, not here
            self.nodes = {1: node}
            self.root = node.root
        else:
            self.cluster = cluster_nodes.Cluster(size, directory=directory or tempfile.gettempdir())
            self.nodes = self.cluster.nodes
            for node in self.nodes.values():
                node.args = [arg for arg in node.args if arg not in ("--check-plugins", "full")]
        self.addresses = ",".join(node.address for node in self.nodes.values())

    def processes(self):
        return {i: node.process for i, node in self.nodes.items() if node.process}

    def start(self):
        if self.cluster:
            self.cluster.start()
        else:
            self.nodes[1].start()

    def await_quiet(self):
        def done():
            written = [pathlib.Path(f"/proc/{pid}/io").read_text().split("write_bytes:")[1] for pid in self.pids()]
            return written, [len(list(node.data_dir.glob("log_store/groups/*"))) for node in self.nodes.values()]
        before = None
        while before != (before := done()):
            time.sleep(0.2)  # longer than the flusher rests

    def launch(self, number):
        """Starts a process and does not wait for it."""
        node = self.nodes[number]
        node.process = subprocess.Popen(node.command(), stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL, env=node.env,
                                        start_new_session=True)

    def kill(self, number):
        self.nodes[number].kill()

    def terminate(self, number):
        self.nodes[number].terminate()

    def close(self):
        for node in self.nodes.values():
            if node.process and node.process.poll() is None:
                node.kill()
            shutil.rmtree(node.root, ignore_errors=True)
        if self.cluster:
            shutil.rmtree(self.cluster.root, ignore_errors=True)


class Kafka(Broker, kafka_process.Kafka):
    """`fsync`: every message is on disk before it is acked, as chronik has it; otherwise Kafka's default, which leaves that
    to the operating system."""

    def __init__(self, size, directory, fsync):
        self.name = "kafka, fsync" if fsync else "kafka, default"
        # Files of deleted topics go at once, not a minute later while something else is measured.
        more = ["log.segment.delete.delay.ms=100"] + ["log.flush.interval.messages=1"] * fsync
        more += [f"log.retention.check.interval.ms={RETENTION_CHECK_MS}", "log.initial.task.delay.ms=0"] * (size == 1)
        super().__init__(size, more, directory)

    def await_deleted(self):
        chronik_process.wait_until(lambda: not list(self.root.glob("*/data/*-delete")), 120, f"{self.name} deletes files")


def other_build(text):
    name, _, program = text.partition("=")
    if not os.access(program, os.X_OK):
        raise ValueError(text)
    return name, program


def make(kind, size, directory):
    if isinstance(kind, tuple):
        broker = Chronik(size, directory, kind[0])
        for node in broker.nodes.values():
            node.program = kind[1]
            node.env = {key: value for key, value in node.env.items() if "_BALANCER_" not in key}  # the first release has none
        return broker
    if kind == NO_DISK:
        return Chronik(size, "/dev/shm", "chronik, no disk")
    return Chronik(size, directory) if kind == "chronik" else Kafka(size, directory, fsync=kind == "kafka-fsync")


@contextlib.contextmanager
def running(size, directory, kinds):
    """All of `kinds`, started and paused."""
    found = []
    try:
        for kind in kinds:
            found.append(make(kind, size, directory))
            found[-1].start()
            found[-1].pause()
        yield found
    finally:
        for broker in found:
            broker.resume()
            broker.close()


def await_writable(broker, topic):
    """Until a message is acked and a topic could be created: one that was paused has to find its controller again."""
    producer = cluster_nodes.confluent_kafka.Producer({"bootstrap.servers": broker.addresses, "acks": "all", "log_level": 0,
                                                       "message.timeout.ms": 60000})
    failures = []
    producer.produce(topic, b"", on_delivery=lambda error, _: failures.append(error) if error else None)
    if producer.flush(90) or failures:
        raise AssertionError(f"{broker.name} takes no message: {failures}")
    admin = broker.admin()
    wanted = cluster_nodes.confluent_kafka.admin.NewTopic("wanted", 1, len(broker.processes()))

    def would_create():
        return admin.create_topics([wanted], validate_only=True)["wanted"].exception(30) is None
    chronik_process.wait_until(would_create, 60, f"{broker.name} has all its nodes")


def await_in_sync(broker):
    """Until every replica of every topic is."""
    admin = broker.admin()

    def all_in_sync():
        topics = admin.list_topics(timeout=10).topics.values()
        return all(len(p.isrs) == len(p.replicas) for topic in topics for p in topic.partitions.values())
    chronik_process.wait_until(all_in_sync, 120, f"all replicas of {broker.name} are in sync")


def bench(broker, workload, *flags, program=BENCH):
    """What chronik-bench, or chronik-load, says of one workload."""
    command = [str(program), workload, "--brokers", broker.addresses, *map(str, flags)]
    run = subprocess.run(command, capture_output=True, text=True, timeout=900)
    if run.returncode:
        raise AssertionError(f"{broker.name}: {' '.join(command)}: {run.stderr}")
    return json.loads(run.stdout)


def await_still():
    """Until the disk has nothing to write, and a virtual machine gives no more free memory back to its host (Linux's free page
    reporting): with Firecracker the disk stands still meanwhile, 0.5 s for a GiB, and that would be every broker's p99."""
    def reports():
        return [line for line in pathlib.Path("/proc/interrupts").read_text().splitlines() if line.endswith("reporting_vq")]
    os.sync()
    before = []
    for _ in range(5):  # on a machine with other work it never ends
        if before == (before := reports()):
            return
        time.sleep(REPORTING_SECONDS * 1.1)


def settle(still=False, size=1 << 30):
    """Before a throughput is measured: the disk has nothing to write, and memory is there. Whoever takes memory again that a
    virtual machine gave back pays more for that than for all else he does with it. What is not used of it is given back during the
    measurement, at any time; with `still` not within REPORTING_SECONDS, which is fair only if all that are compared end by then."""
    pages = min(size // mmap.PAGESIZE + 1, os.sysconf("SC_PHYS_PAGES") // 3)
    with mmap.mmap(-1, pages * mmap.PAGESIZE, flags=mmap.MAP_PRIVATE | mmap.MAP_ANONYMOUS) as memory:
        with contextlib.suppress(OSError):
            memory.madvise(mmap.MADV_HUGEPAGE)  # only to be done sooner
        memory[::mmap.PAGESIZE] = bytes(len(memory) // mmap.PAGESIZE)
        await_still() if still else os.sync()


@contextlib.contextmanager
def awake(broker):
    broker.resume()
    await_writable(broker, "warm")
    if len(broker.processes()) > 1:
        await_in_sync(broker)
    os.sync()
    try:
        yield broker
    finally:
        broker.pause()
        time.sleep(0.2)  # the disk finishes what was written
