# SPDX-License-Identifier: Apache-2.0
"""Goal: the commands of the pages in PAGES work as they are written.

Method: a scenario is a list of the pages' `sh` blocks, with failures and checks in between. It runs as one bash script in an
empty home directory, with free ports in place of the documented ones. prelude.sh has the stand-ins and the added steps.
Each row of PROCEDURES becomes one test for each of its layouts.
"""

import contextlib
import dataclasses
import os
import pathlib
import re
import signal
import subprocess
import sys
import tempfile
import textwrap
import unittest

from chronik_process import BUILD, free_ports
from cluster_nodes import default_directory
from manual.layouts import Procedure

HERE = pathlib.Path(__file__).resolve().parent
PAGES = ("deployment", "security", "operations", "balancing", "archive", "datacenters", "recovery", "migration")
PORTS = ("9092", "9093", "19092", "9644")
SCENARIO_TIMEOUT_S = 600
HEADING_OR_BLOCK = re.compile(r"^#+ (?P<heading>[^\n]*)|^ *```(?P<kind>\w*)(?: exit=(?P<exit>\d+))?\n(?P<text>.*?)^ *```$",
                              re.DOTALL | re.MULTILINE)


@dataclasses.dataclass(frozen=True)
class Block:
    page: str
    heading: str
    line: int
    text: str
    exit_code: int

    def script(self):
        label = f"echo '--- docs/{self.page}.md:{self.line}'\n"
        if self.exit_code == 0:
            return label + self.text
        return f"{label}status=0\n{{\n{self.text}}} || status=$?\n[ $status = {self.exit_code} ]"


def read_blocks(page):
    text = (HERE.parents[1] / f"docs/{page}.md").read_text()
    heading = ""
    for match in HEADING_OR_BLOCK.finditer(text):
        if match["heading"]:
            heading = match["heading"]
        elif match["kind"] == "sh":
            line = text.count("\n", 0, match.start()) + 1
            yield Block(page, heading, line, textwrap.dedent(match["text"]), int(match["exit"] or 0))


BLOCKS = [block for page in PAGES for block in read_blocks(page)]


def section(page, heading):
    blocks = [block for block in BLOCKS if (block.page, block.heading) == (page, heading)]
    assert blocks, f"docs/{page}.md has no commands under '{heading}'"
    return blocks


INSTALL = section("deployment", "Install")
ONE_NODE = section("deployment", "One node")
THREE_NODES = section("deployment", "Three nodes")
FUNCTIONS = THREE_NODES[:2]
# Creates __consumer_offsets, so that the procedures cover internal topics too.
AWAIT_OFFSETS_TOPIC = """python3 -c 'from confluent_kafka import Consumer, TopicPartition
client = Consumer({"bootstrap.servers": "127.0.0.1:9092", "group.id": "manual"})
client.committed([TopicPartition("orders", 0)], timeout=200)
client.close()'
for n in 1 2 3; do
  until ctl $n partitions list --topic __consumer_offsets > /dev/null; do sleep 1; done
  await_healthy $n
done"""
CLUSTER = [*INSTALL, *THREE_NODES, AWAIT_OFFSETS_TOPIC, "for n in 1 2 3; do await_tiered $BASE/$n/data 1000; done"]
RESTORE = section("archive", "Restore")
REPLACE_A_DISK = section("recovery", "Replace a disk")

DEPLOYMENT = [
    *CLUSTER,
    *section("deployment", "TLS between nodes"),
    "expect_records 3 orders 1000",
    *section("deployment", "DNS discovery"),
    *section("deployment", "etcd and Consul"),
]
LOCKING = section("security", "From open to locked")
SECURITY = [
    *CLUSTER,
    "start_writing 127.0.0.1:9092,127.0.0.2:9092,127.0.0.3:9092 orders 0",
    *LOCKING[:4],
    "stop_writing; start_writing 127.0.0.1:9093,127.0.0.2:9093,127.0.0.3:9093 orders 1 $BASE/shop.properties",
    *LOCKING[4:],
    "stop_writing",
    "if curl -s 127.0.0.1:9092; [ $? != 7 ]; then echo 'the plain port is open'; exit 1; fi",
    "if ctl 2 --client-config $BASE/shop.properties topic create other; then echo 'it needs no ACL'; exit 1; fi",
    """until grep '"event":"denied","principal":"User:shop"' $BASE/*/log; do sleep 1; done""",
]
OPERATIONS = [
    *CLUSTER,
    *section("operations", "Check the cluster"),
    *section("operations", "Restart a node"),
    *section("operations", "Add a node"),
    """await_that 1 'any(4 in x["replicas"] for x in p)'""",
    *section("operations", "Reassign partitions"),
    """await_that 1 'p[0]["replicas"] == [4, 2, 3] and "previous" not in p[0]'""",
    *section("operations", "Decommission a node"),
    """holds 1 '[m["id"] for m in c["members"]] == [1, 2, 3]'""",
    *section("operations", "Consumer groups"),
    *section("operations", "Upgrade"),
    "await_healthy 1; expect_records 1 orders 1000",
]
BALANCING = [*CLUSTER, *(block for block in BLOCKS if block.page == "balancing"), "expect_records 1 orders 1000"]
ARCHIVE = [
    *CLUSTER,
    "if ! has tier; then", *section("archive", "Enable it"), "fi",
    *section("archive", "Tiered topics"),
    "await_archived events 0; await_archived orders 1000",
    *section("archive", "Restore a deleted topic"),
    '[ "$(ctl 2 consume invoices-back)" = "invoice 1" ]',
    *section("archive", "When the sink fails"),
    *section("archive", "Chunks that are set aside"),
    *section("archive", "A backup or a copy of a node"),
    "for n in 1 2 3; do lose_disk $n; done",
    *RESTORE,
    """await_that 3 'p and all(sorted(x["isr"]) == [1, 2, 3] for x in p)'""",
    "expect_records 3 orders 1000",
]
DATACENTERS = [
    *CLUSTER,
    *section("datacenters", "Stretch a running cluster"),
    *section("datacenters", "Switch the primary"),
    """holds 1 'all(x["leader"] in (4, 5) for x in p)'""",
    "kill_node 4; kill_node 5",
    """await_that 1 'sum(m["alive"] for m in c["members"]) == 3'""",
    *section("datacenters", "Fail over"),
    "seq 1001 1100 | ctl 2 produce orders",
    *section("datacenters", "Fail back"),
    "expect_records 5 orders 1100",
    "if has stores; then ls $BASE/{4,5}/data-{a,b}/old-copy-1/log_store; fi",
]
SERVES = "serves_greeting {} 127.0.0.1:9092 127.0.0.1:9644"
BACKUP_AND_GROWTH = [
    *INSTALL,
    *ONE_NODE,
    SERVES.format("$BASE/single"),
    *section("operations", "Back up and restore"),
    "if has tier; then cp -a $BASE/archive $BASE/restored; fi",
    SERVES.format("$BASE/restored/single"),
    SERVES.format("$BASE/single"),
    "rm -rf $BASE/single* $BASE/archive; mv $BASE/restored/* $BASE; mkdir $BASE/1",
    "if has stores; then for name in a b; do mv $BASE/single-$name $BASE/1/data-$name; done; fi",
    *FUNCTIONS,
    *section("migration", "From one node to a cluster"),
    """await_that 3 'p and all(sorted(x["isr"]) == [1, 2, 3] for x in p)'""",
    '[ "$(ctl 3 consume greetings)" = hello ]',
]
ALONE = [
    *INSTALL,
    FUNCTIONS[1],
    "mkdir -p $BASE/1; export CHRONIK_BROKER_LISTEN=127.0.0.1:9092; start_node 1; await_healthy 1",
    "ctl 1 topic create orders --partitions 3; seq 1000 | ctl 1 produce orders; await_tiered $BASE/1/data 1000",
    *section("operations", "Check the cluster"),
    *section("operations", "Consumer groups"),
    *section("operations", "Upgrade"),
    *section("recovery", "Full disk"),
    "if has tier; then await_archived orders 1000",
    *section("archive", "When the sink fails"),
    *section("archive", "A backup or a copy of a node"),
    "lose_disk 1",
    *RESTORE[:2],
    "fi",
    "await_healthy 1; expect_records 1 orders 1000",
]
MOVE = section("migration", "From Apache Kafka")
FAIL_OVER = section("migration", "Fail over")
LINKS = [
    *CLUSTER,
    "KAFKA=127.0.0.9:9092; PRIMARY=$KAFKA; STANDBY=127.0.0.1:9092",
    'standby() { ctl 1 "$@"; }; primary() { chronikctl --data-dir $BASE/primary "$@"; }',
    """start_primary() {
      chronikd --data-dir $BASE/primary --listen $PRIMARY --http-listen 127.0.0.9:9644 & source_pid=$!
      await_ready 9
    }""",
    "fill() { primary topic create $1; seq 100 | primary produce $1; }",
    "start_primary; fill clicks",
    *MOVE[:2],
    *section("migration", "Consumers first"),
    *section("migration", "Team by team"),
    "seq 101 110 | ctl 1 produce clicks; expect_records 2 clicks 110",
    *MOVE[2:],
    *section("migration", "The way back to Kafka"),
    "primary consume clicks | diff - <(seq 110); fill billing",
    *section("migration", "A standby cluster"),
    "kill -9 $source_pid; wait $source_pid || true",
    FAIL_OVER[0],
    "seq 101 110 | standby produce billing; start_primary; seq 111 115 | primary produce billing",
    FAIL_OVER[1],
    *section("migration", "Fail back"),
    "expect_records 2 billing 115; primary consume billing | diff - <(seq 115)",
]
LOST_DISK = [
    *CLUSTER,
    *REPLACE_A_DISK,
    """await_that 3 'sum(x["local"]["log_end_offset"] for x in p) == 1000'""",
    *section("recovery", "Corrupt data"),
    *section("recovery", "Full disk"),
    "restore_old_copy 3 1 2",
    *section("recovery", "A node was restored from an old copy"),
    "expect_records 3 orders 1000",
]
LOST_MAJORITY = [
    *CLUSTER,
    "await_healthy 2",
    # The survivor may lack the newest records, so wait until it has them all.
    """await_that 1 'sum(x["local"]["log_end_offset"] for x in p) == 1000'""",
    "lose_disk 2; lose_disk 3",
    """await_that 1 'c["metadata"]["leader"] is None and sum(m["alive"] for m in c["members"]) == 1'""",
    *section("recovery", "Recover a lost majority"),
    "seq 1001 1100 | ctl 3 produce orders; expect_records 3 orders 1100",
]
LOST_PARTITION = [
    *CLUSTER,
    """python3 -c 'from confluent_kafka.admin import *
client = AdminClient({"bootstrap.servers": "127.0.0.1:9092"})
client.create_topics([NewTopic("audit", 1, replica_assignment=[[1, 2]])], operation_timeout=200,
                     request_timeout=200)["audit"].result()'""",
    "if has stores; then ctl 1 topic config set audit storage.class=fast; ctl 1 store list --wait; fi",
    """await_that 1 'p[0]["topic"] == "audit" and len(p[0]["isr"]) == 2'""",
    "seq 100 | ctl 1 produce audit; lose_disk 2",
    """await_that 1 'p[0]["leader"] is None'""",
    *section("recovery", "Recover one partition"),
    "set_aside 2; start_node 2; await_ready 2",
    "await_healthy 2",
    "expect_records 2 audit 100",
]
PROCEDURES = [
    Procedure("deployment", DEPLOYMENT),
    Procedure("security", SECURITY),
    Procedure("operations", OPERATIONS),
    Procedure("balancing", BALANCING),
    Procedure("archive", ARCHIVE),
    Procedure("links", LINKS),
    Procedure("lost_disk", LOST_DISK, by_default=("plain", "stores")),
    Procedure("lost_majority", LOST_MAJORITY),
    Procedure("lost_partition", LOST_PARTITION, never=("stretched",)),  # three datacenters need three replicas
    Procedure("datacenters", DATACENTERS, by_default=("stores",), never=("stretched",)),  # it stretches the cluster itself
    Procedure("one_node", ALONE, by_default=(), never=("stretched",)),
    Procedure("backup_and_growth", BACKUP_AND_GROWTH, by_default=("plain", "stores_tier"), never=("stretched",)),
]


def script_of(steps, layout):
    ports = dict(zip(PORTS, free_ports(len(PORTS)), strict=True))
    text = "\n".join(step.script() if isinstance(step, Block) else step for step in steps)
    head = f'LAYOUT={layout}; source "$MANUAL_TEST/prelude.sh"; source "$MANUAL_TEST/layout.sh"\n'
    return head + re.sub(rf"(?<=:)({'|'.join(PORTS)})\b", lambda port: str(ports[port[0]]), text)


def run(script, home):
    """Returns the exit code of the script, or None after a timeout. Ends every process that the script started."""
    env = {name: value for name, value in os.environ.items() if name.endswith("SAN_OPTIONS")}
    env |= {"PATH": f"{pathlib.Path(sys.executable).parent}:/usr/bin:/bin", "HOME": str(home), "LANG": "C.UTF-8",
            "BUILD": str(BUILD.resolve()), "MANUAL_TEST": str(HERE), "PYTHONPATH": str(HERE.parent),
            "PYTHONDONTWRITEBYTECODE": "1"}
    with open(home / "output", "wb") as output:
        shell = subprocess.Popen(["bash", "-c", script], env=env, cwd=home, stdin=subprocess.DEVNULL, stdout=output,
                                 stderr=output, start_new_session=True)
    try:
        return shell.wait(SCENARIO_TIMEOUT_S)
    except subprocess.TimeoutExpired:
        return None
    finally:
        with contextlib.suppress(ProcessLookupError):
            os.killpg(shell.pid, signal.SIGKILL)
        shell.wait()


class ProcedureTest(unittest.TestCase):
    def follow(self, steps, layout):
        parent = default_directory()
        with tempfile.TemporaryDirectory(prefix="chronik-manual-", dir=parent, ignore_cleanup_errors=True) as directory:
            home = pathlib.Path(directory)
            code = run(script_of(steps, layout), home)
            if code != 0:
                logs = [*sorted(home.glob("chronik-nodes/*/log")), home / "output"]
                tails = "".join(f"\n=== {log}\n{log.read_text(errors='replace')[-4000:]}" for log in logs)
                self.fail(f"{tails}\nthe script {'timed out' if code is None else f'exited with {code}'}")


class Manual(ProcedureTest):
    def test_every_block_is_in_a_scenario(self):
        self.assertEqual([block for block in BLOCKS if not any(block in each.steps for each in PROCEDURES)], [])


class OtherLayouts(ProcedureTest):
    """The pairs that the default run leaves out."""


def add_tests():
    for procedure in PROCEDURES:
        for layout in procedure.layouts():
            setattr(Manual if layout in procedure.by_default else OtherLayouts, f"test_{procedure.name}_on_{layout}",
                    lambda test, steps=procedure.steps, layout=layout: test.follow(steps, layout))


add_tests()

if __name__ == "__main__":
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # so that run() ends the brokers
    unittest.main(verbosity=2)
