# SPDX-License-Identifier: Apache-2.0
"""Goal: the commands of the pages in PAGES work as they are written.

Method: a scenario is a list of the pages' `sh` blocks, with failures and checks in between. It runs as one bash script in an
empty home directory, with free ports in place of the documented ones. machines.sh stands in for the packaged nodes.
Each row of PROCEDURES becomes one test for each of its layouts.
"""

import contextlib
import os
import pathlib
import re
import signal
import subprocess
import sys
import tempfile
import unittest

from chronik_process import BUILD, free_ports
from cluster_nodes import default_directory
from manual.layouts import Procedure
from manual.pages import Block, on, read_blocks, section

HERE = pathlib.Path(__file__).resolve().parent
PAGES = ("deployment", "security", "operations", "balancing", "archive", "datacenters", "recovery", "migration")
PORTS = ("9092", "9093", "19092", "9644")
SCENARIO_TIMEOUT_S = 600
BLOCKS = [block for page in PAGES for block in read_blocks(page)]

ALL = (1, 2, 3)
ONE_NODE = ["export CHRONIK_BROKER_LISTEN=127.0.0.1:9092", *section("deployment", "One node"), "await_healthy 1"]
CONFIGURE, FOUND, CHECK, CREATE, PRODUCE = section("deployment", "Three nodes")
RESTART = section("operations", "Restart a node")
EMPTY = section("recovery", "Empty a node")

# Creates __consumer_offsets, so that the procedures cover internal topics too.
AWAIT_OFFSETS_TOPIC = """python3 -c 'from confluent_kafka import Consumer, TopicPartition
client = Consumer({"bootstrap.servers": "127.0.0.1:9092", "group.id": "manual"})
client.committed([TopicPartition("orders", 0)], timeout=200)
client.close()'
for n in 1 2 3; do
  until ctl $n partitions list --topic __consumer_offsets > /dev/null; do sleep 1; done
  await_healthy $n
done"""
CLUSTER = [
    *on(ALL, CONFIGURE, FOUND),
    "for n in 1 2 3; do await_ready $n; done",
    CHECK,
    CREATE,
    "for n in 1 2 3; do await_healthy $n; done",
    PRODUCE,
    AWAIT_OFFSETS_TOPIC,
    "for n in 1 2 3; do await_tiered $BASE/$n/data 1000; done",
]
RESTORE = section("archive", "Restore")
STOP, START_EMPTY, AWAIT_COPY = section("recovery", "Replace a disk")
GENERATE, JOIN, AWAIT_BALANCE = section("operations", "Add a node")
SIGN, REQUIRE_TLS = section("deployment", "TLS between nodes")

DEPLOYMENT = [
    *CLUSTER,
    SIGN,
    *on(ALL, REQUIRE_TLS),
    "for step in stop_node start_node await_healthy; do for n in 1 2 3; do $step $n; done; done",
    "expect_records 3 orders 1000",
    *section("deployment", "DNS discovery"),
    *section("deployment", "etcd and Consul"),
]
CERTIFY, START_SECURED, ADD_USERS, ADD_PROFILES, LOG_IN = section("security", "Secure a new cluster with your own certificates")
NEW_SECURITY = [
    CERTIFY,
    *on(ALL, CONFIGURE, START_SECURED),
    "for step in await_ready await_healthy; do for n in 1 2 3; do $step $n; done; done",
    ADD_USERS,
    ADD_PROFILES,
    # A node knows the users once it has the ACLs, which were created after them.
    "for n in 1 2 3; do until ctl $n acl list | grep User:shop; do sleep 1; done; done",
    LOG_IN,
    "if ctl 2 --profile shop topic create other; then echo 'it needs no ACL'; exit 1; fi",
]
ADD_LISTENER, TRY_LOGIN, PREFER_TLS, ENFORCE, LIST_TOPICS = section("security", "Secure a running cluster")
SECURITY = [
    *CLUSTER,
    "start_writing 127.0.0.1:9092,127.0.0.2:9092,127.0.0.3:9092 orders 0",
    CERTIFY,
    *on(ALL, ADD_LISTENER, *RESTART),
    ADD_USERS,
    ADD_PROFILES,
    TRY_LOGIN,
    "stop_writing; start_writing 127.0.0.1:9093,127.0.0.2:9093,127.0.0.3:9093 orders 1 ~/.config/chronik/shop.properties",
    *on(ALL, PREFER_TLS, *RESTART),
    *on(ALL, ENFORCE, *RESTART),
    LIST_TOPICS,
    "stop_writing",
    "if curl -s 127.0.0.1:9092; [ $? != 7 ]; then echo 'the plain port is open'; exit 1; fi",
    "if ctl 2 --profile shop topic create other; then echo 'it needs no ACL'; exit 1; fi",
    """until grep '"event":"denied","principal":"User:shop"' $BASE/*/log; do sleep 1; done""",
]
OPERATIONS = [
    *CLUSTER,
    *section("operations", "Check the cluster"),
    *on(ALL, *RESTART),
    GENERATE,
    *on([4], JOIN, AWAIT_COPY, AWAIT_BALANCE),
    """await_that 1 'any(4 in x["replicas"] for x in p)'""",
    *section("operations", "Reassign partitions"),
    """await_that 1 'p[0]["replicas"] == [4, 2, 3] and "previous" not in p[0]'""",
    *section("operations", "Decommission a node"),
    "stop_node 4",
    """holds 1 '[m["id"] for m in c["members"]] == [1, 2, 3]'""",
    *section("operations", "Consumer groups"),
    *section("operations", "Rolling upgrade"),
    "await_healthy 1; expect_records 1 orders 1000",
]
BALANCING = [*CLUSTER, *(block for block in BLOCKS if block.page == "balancing"), "expect_records 1 orders 1000"]
ARCHIVE = [
    *CLUSTER,
    "if ! has tier; then", *on(ALL, *section("archive", "Enable it"), *RESTART), "fi",
    *section("archive", "Tiered topics"),
    "await_archived events 0; await_archived orders 1000",
    *section("archive", "Uploads"),
    *section("archive", "Restore a deleted topic"),
    '[ "$(ctl 2 consume invoices-back)" = "invoice 1" ]',
    *section("archive", "Restore deleted records"),
    '[ "$(ctl 2 consume invoices-saved)" = "invoice 1" ]',
    *section("archive", "When the sink fails"),
    *section("archive", "Chunks that are set aside"),
    *section("archive", "A backup or a copy of a node"),
    "ctl 1 archive flush --wait",
    "for n in 1 2 3; do lose_disk $n; done",
    *on(ALL, *EMPTY),
    *RESTORE,
    *on([2, 3], START_EMPTY),
    *on(ALL, AWAIT_COPY),
    """await_that 3 'p and all(sorted(x["isr"]) == [1, 2, 3] for x in p)'""",
    "expect_records 3 orders 1000",
]
STRETCH = section("datacenters", "Stretch a running cluster")
DATACENTERS = [
    *CLUSTER,
    *on(ALL, STRETCH[0], *RESTART),
    STRETCH[1],
    *on([4, 5], JOIN),
    STRETCH[2],
    *section("datacenters", "Switch the primary"),
    """holds 1 'all(x["leader"] in (4, 5) for x in p)'""",
    "kill_node 4; kill_node 5",
    """await_that 1 'sum(m["alive"] for m in c["members"]) == 3'""",
    *section("datacenters", "Fail over"),
    "seq 1001 1100 | ctl 2 produce orders",
    *on([4, 5], *section("datacenters", "Fail back")),
    "await_healthy 1",
    *section("datacenters", "Switch the primary"),
    "expect_records 5 orders 1100",
    "if has stores; then ls $BASE/{4,5}/data-{a,b}/old-copy-1/log_store; fi",
]
BACK_UP, UNPACK = section("operations", "Back up and restore")
SERVES = 'await_healthy {0}; await_tiered $BASE/{0}/data 1; [ "$(ctl {0} consume greetings)" = hello ]'
GROW = section("migration", "From one node to a cluster")
BACKUP_AND_GROWTH = [
    *ONE_NODE,
    SERVES.format(1),
    BACK_UP,
    # A copy in other directories serves too, while the original exists.
    "cp -a $BASE/1 $BASE/6; if has tier; then cp -a $BASE/archive $BASE/6; fi",
    'sed -i "s|$BASE/1/|$BASE/6/|; s|$BASE/archive|$BASE/6/archive|" $BASE/6/etc/chronik.toml; ctl 6 log verify',
    f"start_node 6; {SERVES.format(6)}; stop_node 6",
    *EMPTY,
    UNPACK,
    SERVES.format(1),
    "stop_node 1; unset CHRONIK_BROKER_LISTEN",
    *on(ALL, CONFIGURE, GROW[0]),
    *on(ALL, AWAIT_COPY),
    GROW[1],
    """await_that 3 'p and all(sorted(x["isr"]) == [1, 2, 3] for x in p)'""",
    '[ "$(ctl 3 consume greetings)" = hello ]',
]
ALONE = [
    *ONE_NODE,
    CREATE,
    PRODUCE,
    "await_tiered $BASE/1/data 1001",
    *section("operations", "Check the cluster"),
    *section("operations", "Consumer groups"),
    *section("operations", "Rolling upgrade"),
    *section("recovery", "Full disk"),
    "if has tier; then await_archived orders 1000",
    *section("archive", "When the sink fails"),
    *section("archive", "A backup or a copy of a node"),
    "lose_disk 1",
    *EMPTY,
    *RESTORE,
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
      touch $BASE/primary.toml; LAYOUT=${LAYOUT/stretched} add_layout $BASE/primary.toml $BASE/primary  # a single node
      chronikd --config $BASE/primary.toml --data-dir $BASE/primary --listen $PRIMARY --http-listen 127.0.0.9:9644 &
      source_pid=$!
      await_ready 9
    }""",
    "start_primary; primary topic create clicks; seq 100 | primary produce clicks",
    *MOVE[:2],
    *section("migration", "Consumers first"),
    *section("migration", "Team by team"),
    "seq 101 110 | ctl 1 produce clicks; expect_records 2 clicks 110",
    *MOVE[2:],
    *section("migration", "The way back to Kafka"),
    "primary consume clicks | diff - <(seq 110)",
    # Java's hash would put this key into partition 0.
    'bill() { seq $2 $3 | $1 produce billing --key bob --partition 1; }',
    "primary topic create billing --partitions 3; bill primary 1 100",
    *section("migration", "A standby cluster"),
    "kill -9 $source_pid; wait $source_pid || true",
    FAIL_OVER[0],
    "bill standby 101 110; start_primary; bill primary 111 115",
    FAIL_OVER[1],
    *section("migration", "Fail back"),
    "expect_records 2 billing 115; primary consume billing --partition 1 | diff - <(seq 115)",
]
LOST_DISK = [
    *CLUSTER,
    *on([3], STOP, *EMPTY, START_EMPTY, AWAIT_COPY),
    """await_that 3 'sum(x["local"]["log_end_offset"] for x in p) == 1000'""",
    *on([3], STOP, *section("recovery", "Corrupt data"), AWAIT_COPY),
    *section("recovery", "Full disk"),
    "restore_old_copy 3 1 2",
    *on([3], *section("recovery", "A node was restored from an old copy"), AWAIT_COPY),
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
    *on([2, 3], *EMPTY, START_EMPTY),
    *on([2], AWAIT_COPY),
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
    *on([2], *EMPTY, START_EMPTY, AWAIT_COPY),
    "expect_records 2 audit 100",
]
PROCEDURES = [
    Procedure("deployment", DEPLOYMENT),
    Procedure("security", SECURITY),
    Procedure("new_security", NEW_SECURITY),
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
    text = "\n".join(step.script_on_machine() if isinstance(step, Block) else step for step in steps)
    head = f"LAYOUT={layout} HTTP_PORT={ports['9644']}\n"
    head += "".join(f'source "$MANUAL_TEST/{name}.sh"\n' for name in ("prelude", "layout", "machines"))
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
    def follow(self, procedure, layout):
        parent = default_directory()
        with tempfile.TemporaryDirectory(prefix="chronik-manual-", dir=parent, ignore_cleanup_errors=True) as directory:
            home = pathlib.Path(directory)
            code = run(script_of(procedure.steps, layout), home)
            if code != 0:
                logs = [*sorted(home.glob("chronik-nodes/*/log")), home / "output"]
                tails = "".join(f"\n=== {log}\n{log.read_text(errors='replace')[-4000:]}" for log in logs)
                self.fail(f"{tails}\nthe script {'timed out' if code is None else f'exited with {code}'}")
            if layout in procedure.by_default:
                output = (home / "output").read_text(errors="replace")
                blocks = [step for step in procedure.steps if isinstance(step, Block)]
                self.assertEqual([block for block in blocks if not block.is_shown_in(output)], [], output)


class Manual(ProcedureTest):
    def test_every_block_is_in_a_scenario(self):
        self.assertEqual([block for block in BLOCKS if not any(block in each.steps for each in PROCEDURES)], [])


class OtherLayouts(ProcedureTest):
    """The pairs that the default run leaves out."""


def add_tests():
    for procedure in PROCEDURES:
        for layout in procedure.layouts():
            setattr(Manual if layout in procedure.by_default else OtherLayouts, f"test_{procedure.name}_on_{layout}",
                    lambda test, procedure=procedure, layout=layout: test.follow(procedure, layout))


add_tests()

if __name__ == "__main__":
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # so that run() ends the brokers
    unittest.main(verbosity=2)
