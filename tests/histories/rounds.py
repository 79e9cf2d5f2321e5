# SPDX-License-Identifier: Apache-2.0
"""One round: a new cluster, clients under faults, healing, a final read, and the verdict."""

import contextlib
import dataclasses
import json
import pathlib
import random
import shutil
import subprocess
import time

from chronik_process import BUILD
from clients import Clients
from faults import EVIDENCE, LOSSES, STORE_FAULTS, BrokerFailed, Faults, within
from target import Target

CHECKED_TOPICS = ("plain", "tiered", "atomic", "copies", "table")


@dataclasses.dataclass
class Plan:
    """The seed determines the choices of the nemesis and of the clients, but not the timing of real processes."""

    seed: int
    episodes: int = 10
    kinds: tuple = tuple(EVIDENCE)
    slowdown: float = 1
    release: pathlib.Path | None = None  # the cluster starts on this installation, and is upgraded
    planted_bug: str | None = None
    recovery_seconds: int = 90
    secured: bool = False  # TLS, SASL and ACLs
    s3: bool = False
    replication_mode: str | None = None  # of a stretched cluster
    restores: bool = False
    stores: bool = False  # each node has three


class Round:
    def __init__(self, plan):
        self.plan, self.random = plan, random.Random(plan.seed)
        self.target = self.clients = self.faults = None
        impossible = ("sink" if plan.s3 else "s3_outage", *(() if plan.stores else STORE_FAULTS))
        self.kinds = [kind for kind in plan.kinds if kind not in impossible]
        self.deck = []

    def run(self, keep_in):
        """Returns the report of the checkers, with "Faults" and "Effects". After an anomaly or an error, `keep_in` has the
        history and all logs."""
        with contextlib.ExitStack() as stack:
            size = self.random.choice((3, 4, 4, 5))
            self.target = stack.enter_context(contextlib.closing(Target(size, self.plan.replication_mode)))
            if self.plan.s3:
                self.target.use_s3()
            if self.plan.stores:
                self.target.add_stores()
            if self.plan.secured:
                self.target.secure()
            self.clients = stack.enter_context(contextlib.closing(Clients(self.target, self.plan)))
            self.faults = Faults(self.target, self.clients, self.random)
            report = None
            try:
                report = self.record_and_judge()
            finally:
                if report is None or report["Anomalies"]:
                    self.keep(keep_in)
            return report | {"Faults": self.faults.applied, "Effects": self.faults.effects}

    def record_and_judge(self):
        failures = []
        for node in self.target.members:
            self.install(node, old=bool(self.plan.release))
        self.target.open_for_clients()
        self.clients.tell("start")
        try:
            time.sleep(2)
            self.inject()
            self.await_healthy()
            self.check_generations()
        except BrokerFailed as failure:
            failures.append(failure)
        self.clients.tell("finish")
        try:
            self.faults.check_running([] if failures else self.target.members)
            if self.plan.restores and not failures:
                self.restore()
        except BrokerFailed as failure:
            failures.append(failure)
        report = self.clients.judge()
        self.faults.effects["records compacted away"] += report["Compacted"]
        report["Anomalies"][:0] = [{"Kind": "broker-failed", "Count": 1, "Message": str(f), "Excerpt": []} for f in failures]
        return report

    def inject(self):
        steps = self.upgrade_steps() if self.plan.release else iter(())
        for _ in range(self.plan.episodes):
            self.episode()
            next(steps, None)
        for _ in steps:
            pass

    def draw_kinds(self):
        """One to three kinds, from a shuffled deck so that every kind comes up in every few episodes."""
        kinds = []
        for _ in range(self.random.choice((1, 1, 2, 2, 3)) if self.kinds else 0):
            self.deck = self.deck or self.random.sample(self.kinds, len(self.kinds))
            kinds.append(self.deck.pop())
        if "wipe" in kinds:  # two lost disks could be a majority
            kinds = [kind for kind in kinds if kind != "store_loss"]
        # A loss needs a healthy cluster, and a cut must replace a delay on its paths.
        return sorted(dict.fromkeys(kinds), key=lambda kind: (kind not in LOSSES, kind != "delay"))

    def episode(self):
        # closing() ends the faults in order after an exception too, so that the final read can succeed.
        with contextlib.closing(contextlib.ExitStack()) as faults:
            for kind in self.draw_kinds():
                if self.faults.free_nodes():
                    faults.enter_context(getattr(self.faults, kind)())
                time.sleep(self.random.uniform(0, 0.7))
            outlasts_timeouts = self.random.random() < 0.06  # those of the ISR, of connections and of metadata requests
            time.sleep(13 if outlasts_timeouts else self.random.uniform(0.3, 3.5))
        time.sleep(self.random.uniform(0.1, 2.5))
        self.faults.repeat_failed_starts()
        self.faults.count_moved_replicas()

    def install(self, node, old):
        if old:
            node.install_release(self.plan.release)
        else:
            node.install_build(self.plan.planted_bug)
        self.clients.tell(f"{'old' if old else 'new'} {node.number}")

    def upgrade_steps(self):
        """Upgrades one node at each step. The first goes back to the release once. The last step finalizes."""
        order = self.random.sample(self.target.members, len(self.target.members))
        for node, old in [(order[0], False), (order[0], True), *((node, False) for node in order)]:
            self.faults.begin("downgrade" if old else "upgrade", node.number)
            self.faults.shut_down(node)
            self.install(node, old)
            self.faults.launch([node])
            yield
        self.faults.begin("finalize", "the upgrade")
        self.require(lambda: order[0].ask("/v1/cluster/upgrade/finalize", "POST"), "the upgrade is not finalized")
        self.require(lambda: all((node.ask("/v1/cluster") or {}).get("cluster_version", 0) > 5 for node in order),
                     "a node stays at the cluster version of the release")
        self.faults.effects["upgrades finalized"] += 1

    def require(self, condition, failure):
        def holds():
            self.faults.repeat_failed_starts()
            return condition()

        if not within(self.plan.recovery_seconds, holds):
            health = [(node.ask("/v1/cluster/health") or {}).get("reasons", ["no response"])[:2] for node in self.target.members]
            raise BrokerFailed(f"{failure} after {self.plan.recovery_seconds} s without faults; health by node: {health}")

    def await_healthy(self):
        def healthy(node):
            health, partitions = node.ask("/v1/cluster/health"), node.ask("/v1/partitions")
            return health and health["healthy"] and partitions and not any("previous" in p for p in partitions["partitions"])

        self.require(lambda: all(map(healthy, self.target.members)), "the cluster is unhealthy or still moves partitions")

    def check_generations(self):
        for member in self.target.members[0].ask("/v1/cluster")["members"]:
            if member["generation"] < self.faults.wipes[member["id"]]:
                raise BrokerFailed(f"node {member['id']} has generation {member['generation']} after more wipes than that")
            self.faults.effects["new generations"] += member["generation"]

    def is_archived(self):
        config = self.target.root / "sink.toml"
        config.write_text(self.target.members[0].sink_config)
        command = [BUILD / "bin/chronikctl", "--config", config, "--format", "json", "archive", "list"]
        listed = subprocess.run(command, capture_output=True, text=True, env={}, check=False)
        rows = json.loads(listed.stdout)["partitions"] if listed.returncode == 0 else ()
        ends = {(row["topic"], row["partition"]): row["end_offset"] for row in rows}
        replicas = [row for node in self.target.members for row in node.ask("/v1/archive")["partitions"]]
        return all(ends.get((row["topic"], row["partition"])) == row["high_watermark"]
                   for row in replicas if row["topic"] in CHECKED_TOPICS)

    def restore(self):
        """All disks are lost, and the operator follows the manual."""
        def has_replicas():
            partitions = (first.ask("/v1/partitions") or {}).get("partitions")
            return partitions and all(len(partition["replicas"]) >= 3 for partition in partitions)

        first, *others = self.target.members
        self.require(self.is_archived, "the archive is incomplete")
        self.faults.begin("restore", first.number)
        self.faults.kill_at_once(self.target.members)
        for node in self.target.members:
            node.machine.wipe()
        first.more_arguments.append("--restore")
        first.broker.start(self.plan.recovery_seconds)
        self.faults.launch(others)
        self.require(has_replicas, "the restored partitions lack replicas")
        self.await_healthy()
        self.clients.tell("restored")

    def keep(self, directory):
        directory.mkdir(parents=True, exist_ok=True)
        for path in (self.clients.history, self.clients.log):
            if path.exists():
                shutil.copy(path, directory)
        for node in self.target.members:
            (directory / f"node-{node.number}.log").write_text(node.broker.log)


def describe(anomalies):
    lines = []
    for anomaly in anomalies:
        lines.append(f"{anomaly['Kind']} ({anomaly['Count']}): {anomaly['Message']}")
        if anomaly["Excerpt"]:
            lines += ["    call   return", *anomaly["Excerpt"]]
    return "\n".join(lines)
