# SPDX-License-Identifier: Apache-2.0
"""The faults. Each is a context manager that ends its fault, and counts in `effects` the evidence that it took place."""

import collections
import contextlib
import itertools
import os
import re
import signal
import subprocess
import time
from random import Random

from chronik_process import BUILD

# A broker does not start on a full disk, or without the directory of snapshot_local.
FAILED_START = re.compile(r"cannot start: .*(No space left on device|the log store is full|snapshot.local .*Input/output error)")
# A broker runs on without a store that could not start, unless that is the default one.
FAILED_STORE_START = re.compile(r"store '\w+' is failed: plugin \S+ failed to start .*No space left on device")
MOVABLE = ("plain", "tiered", "atomic", "copies", "table", "__consumer_offsets", "__transaction_state")

# The counters of `effects` that show a fault at work.
EVIDENCE = {
    "kill": ["processes killed"],
    "stop": ["controlled shutdowns"],
    "pause": ["processes paused"],
    "cut": ["probes lost on cut paths"],
    "delay": ["probes delayed"],
    "clock": ["readings of a wrong clock"],
    "wipe": ["new generations"],
    "full_disk": ["calls failed with ENOSPC", "full disks reported"],
    "power_cut": ["unsynced bytes dropped", "unsynced names dropped"],
    "move": ["moves accepted", "replicas moved"],
    "sink": ["sink calls failed"],
    "s3_outage": ["overdue uploads"],
    "hung_disk": ["waits of hanging syncs"],
    "store_move": ["replicas moved between stores"],
    "store_away": ["empty stores reported"],
    "store_loss": ["stores replaced"],
}
STORE_FAULTS = ("store_move", "store_away", "store_loss")
LOSSES = ("wipe", "store_loss")


class BrokerFailed(Exception):
    """A broker ended by itself, or did not do in time what it must."""


def within(seconds, condition):
    deadline = time.monotonic() + seconds
    while not (value := condition()) and time.monotonic() < deadline:
        time.sleep(0.1)
    return value


def names(nodes):
    return ",".join(str(node.number) for node in nodes)


def may_lose_disk(node):
    """The product promises to survive the loss of a disk only once the last lost one has been rebuilt."""
    def is_safe():
        health = node.ask("/v1/cluster/health")
        return not node.old and health and health["healthy"] and node.ask("/v1/broker/safe-to-stop")

    return within(8, is_safe)


class Faults:
    def __init__(self, target, clients, random):
        self.target, self.clients, self.random = target, clients, random
        self.applied, self.effects, self.wipes = collections.Counter(), collections.Counter(), collections.Counter()
        self.busy = set()  # nodes that have a fault of their process or disk
        self.placement = {}  # the nodes of each Raft group

    def note(self, text):
        self.clients.tell(f"note {text}")

    def begin(self, kind, details):
        self.applied[kind] += 1
        self.note(f"{kind} {details}")

    def free_nodes(self):
        return [node for node in self.target.members if node not in self.busy]

    @contextlib.contextmanager
    def victims(self, chance_of_several=0.0, chance_of_all=0.0):
        free, draw = self.free_nodes(), self.random.random()
        count = len(free) if draw < chance_of_all else 2 if draw < chance_of_all + chance_of_several else 1
        chosen = self.random.sample(free, min(count, len(free)))
        self.busy.update(chosen)
        yield chosen
        self.busy.difference_update(chosen)

    def check_running(self, nodes):
        """Starts a node again if a fault kept it from starting, as its operator would."""
        for node in nodes:
            if node.broker.process.poll() is not None:
                self.check_start_failed(node)
                self.launch([node])

    def repeat_failed_starts(self):
        """Restarts the nodes that a fault kept from starting, or from starting one of their stores. For use between faults."""
        self.check_running(self.target.members)
        for node in self.target.members:
            if FAILED_STORE_START.search(node.broker.log, node.log_at_launch):
                self.effects["starts of stores prevented"] += 1
                self.shut_down(node)
                self.launch([node])

    def check_start_failed(self, node):
        log = node.broker.log[node.log_at_launch:]
        if node.broker.process.returncode <= 0 or not FAILED_START.search(log):
            raise BrokerFailed(f"node {node.number} ended with {node.broker.process.returncode}:\n{log[-1500:]}")
        self.effects["starts prevented"] += 1

    def kill_at_once(self, nodes):
        self.check_running(nodes)
        for node in nodes:
            os.kill(node.broker.process.pid, signal.SIGKILL)
        for node in nodes:
            if node.broker.process.wait() == -signal.SIGKILL:
                self.effects["processes killed"] += 1
            else:
                self.check_start_failed(node)

    def shut_down(self, node):
        self.check_running([node])
        if (status := node.broker.terminate()) not in (0, -signal.SIGTERM):  # a starting process has no handler yet
            self.check_start_failed(node)
        self.effects["controlled shutdowns"] += status == 0

    def launch(self, nodes):
        """Does not wait, so that the next fault may hit a node while it recovers."""
        self.note(f"start {names(nodes)}")
        for node in nodes:
            node.log_at_launch = len(node.broker.log)
            node.broker.launch()

    @contextlib.contextmanager
    def kill(self):
        with self.victims(0.3, 0.1) as nodes:
            self.begin("kill", names(nodes))
            self.kill_at_once(nodes)
            yield
            self.launch(nodes)

    @contextlib.contextmanager
    def stop(self):
        with self.victims() as nodes:
            self.begin("stop", names(nodes))
            for node in nodes:
                self.shut_down(node)
            yield
            self.launch(nodes)

    @contextlib.contextmanager
    def pause(self):
        """Half of the nodes wake up partitioned, so that they do not hear of their successors at once."""
        with self.victims(0.2) as nodes:
            self.begin("pause", names(nodes))
            self.check_running(nodes)
            paths = self.paths_of(nodes) if self.random.random() < 0.5 else []
            for node in nodes:
                os.kill(node.broker.process.pid, signal.SIGSTOP)
                state = os.waitid(os.P_PID, node.broker.process.pid, os.WSTOPPED | os.WEXITED | os.WNOWAIT)
                self.effects["processes paused"] += state.si_code == os.CLD_STOPPED
            with self.on_paths("cut", paths, loss=1.0) if paths else contextlib.nullcontext():
                yield
                self.note(f"resume {names(nodes)}")
                for node in nodes:
                    os.kill(node.broker.process.pid, signal.SIGCONT)
                time.sleep(0.5)

    @contextlib.contextmanager
    def power_cut(self):
        """The last syncs hang for a moment, so that there are writes to lose."""
        with self.victims(0.2, 0.4) as nodes:
            self.begin("power_cut", names(nodes))
            for node in nodes:
                node.machine.control.hanging_syncs.setting = 1
            time.sleep(self.random.uniform(0, 0.4))
            self.kill_at_once(nodes)
            for node in nodes:
                node.machine.control.hanging_syncs.setting = 0
                dropped_bytes, dropped_names = node.machine.cut_power(Random(self.random.random()))
                self.effects.update({"unsynced bytes dropped": dropped_bytes, "unsynced names dropped": dropped_names})
            yield
            self.launch(nodes)

    @contextlib.contextmanager
    def wipe(self):
        with self.victims() as nodes:
            lost = [node for node in nodes if may_lose_disk(node)]
            for node in lost:
                self.begin("wipe", node.number)
                self.kill_at_once([node])
                node.machine.wipe()
                self.wipes[node.number] += 1
            yield
            if lost:
                self.launch(lost)

    def restart_with_disk(self, node, store, disk):
        self.kill_at_once([node])
        node.mount(store, disk)
        self.launch([node])

    def take_disk(self, kind, node):
        """Restarts the node with an empty disk for its fuller store. Returns that store and its own disk."""
        store = max(node.disks, key=lambda name: node.store(name).get("replicas", 0))
        disk = node.disks[store]
        self.begin(kind, f"{node.number}: {store}")
        self.restart_with_disk(node, store, f"disk-{self.applied.total()}")
        return store, disk

    @contextlib.contextmanager
    def store_away(self):
        """Spares a node whose stores are not in use yet, because it would adopt the empty disk."""
        def uses_stores(node):
            return all(node.store(name).get("state") == "online" for name in node.disks)

        with self.victims() as nodes:
            taken = [(node, *self.take_disk("store_away", node)) for node in nodes if uses_stores(node)]
            yield
            for node, store, disk in taken:
                self.effects["empty stores reported"] += node.store(store).get("state") == "empty"
                self.restart_with_disk(node, store, disk)

    @contextlib.contextmanager
    def store_loss(self):
        with self.victims() as nodes:
            taken = [(node, *self.take_disk("store_loss", node)) for node in nodes if may_lose_disk(node)]
            yield
            for node, store, _ in taken:
                self.replace_store(node, store)

    def replace_store(self, node, store):
        """Accepts no loss, so the checkers must find every record."""
        def is_online():
            self.check_running(self.target.members)
            if node.store(store).get("state") == "empty":
                self.effects["stores replaced"] += bool(node.ask("/v1/stores/replace", "POST", {"name": store}))
            return node.store(store).get("state") == "online"

        if not within(90, is_online):
            raise BrokerFailed(f"node {node.number} does not replace its store: {node.store(store)}")

    @contextlib.contextmanager
    def store_move(self):
        """Drains one store on the nodes that have no fault, and opens the other. The moves go on during later faults."""
        def moves_done():
            return sum(len(re.findall("the move of .* is done", node.broker.log)) for node in self.target.members)

        nodes, before = self.free_nodes(), moves_done()
        self.begin("store_move", names(nodes))
        for node in nodes:
            opened, drained = sorted(node.disks, key=lambda name, node=node: node.store(name).get("replicas", 0))
            for name in (opened, drained):
                node.ask("/v1/stores/drain", "POST", {"name": name, "draining": name == drained})
        yield
        self.effects["replicas moved between stores"] += moves_done() - before

    @contextlib.contextmanager
    def on_machines(self, kind, nodes, setting, control=None):
        faults = [getattr(node.machine.control, control or kind) for node in nodes]
        self.begin(kind, f"{names(nodes)}: {setting}" if kind == "clock" else names(nodes))
        for fault in faults:
            fault.setting, fault.hits = setting, 0
        yield
        within(3, lambda: any(fault.hits for fault in faults))
        for fault in faults:
            fault.setting = 0
            self.effects[EVIDENCE[kind][0]] += fault.hits
        self.note(f"{kind} ends")

    def some_nodes(self):
        return self.random.sample(self.target.members, self.random.randint(1, len(self.target.members)))

    def clock(self):
        """At most half an hour: the broker rightly rejects records that are an hour ahead of its clock."""
        return self.on_machines("clock", self.some_nodes(), self.random.choice((-1, 1)) * self.random.choice((2, 20, 1800)))

    def sink(self):
        return self.on_machines("sink", self.some_nodes(), 1)

    @contextlib.contextmanager
    def s3_outage(self):
        def is_overdue(node):
            return any((each.get("lag_seconds") or 0) > 2 for each in (node.ask("/v1/archive") or {}).get("nodes", ()))

        self.begin("s3_outage", "begins")
        self.target.s3.kill()
        yield
        self.effects["overdue uploads"] += within(3, lambda: any(map(is_overdue, self.free_nodes())))
        self.target.s3.start()
        self.note("s3_outage ends")

    @contextlib.contextmanager
    def hung_disk(self):
        with self.victims(0.2) as nodes, self.on_machines("hung_disk", nodes, 1, "hanging_syncs"):
            yield

    @contextlib.contextmanager
    def full_disk(self):
        def reports_full_disk(node):
            return "full_disk" in (node.ask("/v1/cluster/health") or {}).get("counts", ())

        with self.victims(0.3) as nodes, self.on_machines("full_disk", nodes, 1):
            self.clients.tell("ballast")
            yield
            self.effects["full disks reported"] += within(2, lambda: any(map(reports_full_disk, nodes)))

    def paths_of(self, nodes):
        return [path for path in itertools.permutations(self.target.nodes, 2) if any(node.number in path for node in nodes)]

    @contextlib.contextmanager
    def on_paths(self, kind, paths, **fault):
        self.begin(kind, " ".join([*(f"{a}>{b}" for a, b in paths), *(f"{key}={value}" for key, value in fault.items())]))
        for path in paths:
            self.target.network.set_path(*path, **fault)
        yield self.target.measure_path(*paths[0], timeout=0.4)
        self.note(f"{kind} ends")
        for path in paths:
            self.target.network.set_path(*path)

    @contextlib.contextmanager
    def cut(self):
        """Isolates one or two nodes, in both directions or in one, or from all but one node that still reaches both sides."""
        numbers = self.random.sample(list(self.target.nodes), len(self.target.nodes))
        size = self.random.randint(1, len(numbers) // 2)
        shape = self.random.choice(("both", "both", "out", "in", "bridge"))
        out = list(itertools.product(numbers[:size], numbers[size + (shape == "bridge"):]))
        back = [(b, a) for a, b in out]
        with self.on_paths("cut", {"out": out, "in": back}.get(shape, out + back), loss=1.0) as seconds:
            self.effects["probes lost on cut paths"] += seconds is None
            yield

    @contextlib.contextmanager
    def delay(self):
        paths = self.paths_of(self.some_nodes())
        delay, loss = self.random.choice((0.02, 0.1, 0.3)), self.random.choice((0, 0, 0.05))
        with self.on_paths("delay", paths, delay=delay, loss=loss) as seconds:
            self.effects["probes delayed"] += seconds is not None and seconds >= delay
            yield

    @contextlib.contextmanager
    def move(self):
        """Begins to reassign all partitions of a topic. The move goes on during later faults."""
        topic, via = self.random.choice(MOVABLE), self.random.choice(self.target.members)
        replicas = ",".join(map(str, self.target.draw_replicas(self.random)))
        self.begin("move", f"{topic} to {replicas}")
        command = [BUILD / "bin/chronikctl", "--data-dir", via.broker.data_dir, "--timeout", "3", "partitions", "move",
                   "--topic", topic, "--replicas", replicas]
        with subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as process:
            yield
        self.effects["moves accepted"] += process.returncode == 0

    def count_moved_replicas(self):
        """Compares the placement with that of the last call, so it includes the balancer's moves. No node may be paused."""
        for partition in (self.target.members[0].ask("/v1/partitions") or {}).get("partitions", ()):
            if "previous" not in partition:
                replicas = set(partition["replicas"])
                self.effects["replicas moved"] += len(replicas - self.placement.get(partition["group"], replicas))
                self.placement[partition["group"]] = replicas
