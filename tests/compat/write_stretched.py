# SPDX-License-Identifier: Apache-2.0
"""Has a release write the stretched cluster and the archive that stretched_data_test.py opens.

As in write_data.py, the first half is in snapshots and segments, and the second half in the logs of nodes that were killed.
"""

import contextlib
import json
import shutil

from broker_metrics import total
from chronik_process import wait_until
from cluster_nodes import admin
from programs import run
from secure_nodes import connect, set_password
from stored_content import EPOCH_MS, await_no_problems, differences
from stretched_nodes import DYNAMIC_CONFIGS, StretchedNodes
from record_batches import Record
from write_data import HOST, Workload, sample_records

PORTS = range(9701, 9713)
TIERED = {"remote.storage.enable": "true", "local.retention.bytes": "0"}
PASSWORDS = {"user-0": "first password", "user-1": "second password"}
LARGE = b"large append " * 40_000  # log_wal writes it by reference


def write_access(nodes, half):
    """Each user may read the topics that begin with "t", except "trimmed"."""
    user = f"user-{half}"
    with contextlib.closing(connect(nodes.nodes[1].address)) as connection:
        set_password(connection, user, "replaced")
        set_password(connection, user, PASSWORDS[user])
    nodes.post("/v1/users/create", {"name": "deleted", "password": "deleted"})
    nodes.post("/v1/users/delete", {"name": "deleted"})
    acl = {"principal": f"User:{user}", "permission": "allow", "operation": "read", "resource_type": "topic"}
    deleted = acl | {"resource_name": "plain"}
    nodes.post("/v1/acls/create", {"acls": [
        deleted, acl | {"resource_name": "t", "pattern_type": "prefixed"},
        acl | {"resource_name": "trimmed", "permission": "deny", "operation": "all", "host": "127.0.0.0/8"},
        acl | {"resource_type": "group", "resource_name": "*"}]})
    nodes.post("/v1/acls/delete", {"filters": [deleted]})
    for entity, key in (({"user": user}, "producer_byte_rate"), ({"user": user, "client-id": None}, "consumer_byte_rate"),
                        ({"ip": f"127.9.9.{half + 1}"}, "connection_creation_rate")):
        entry = {"entity": [{"entity_type": kind, "entity_name": name} for kind, name in entity.items()],
                 "ops": [{"key": key, "value": 1e6 + half, "remove": False}]}
        [result] = nodes.ask("AlterClientQuotas", 1, entries=[entry])["entries"]
        assert result["error_code"] == 0, result
    kind, name, key, value = DYNAMIC_CONFIGS[half]
    resource = {"resource_type": kind, "resource_name": name, "configs": [{"name": key, "config_operation": 0, "value": value}]}
    [result] = nodes.ask("IncrementalAlterConfigs", 1, resources=[resource])["responses"]
    assert result["error_code"] == 0, result


def write_half(nodes, workload, half):
    write_access(nodes, half)
    workload.write_half(half)
    producer = workload.producer(f"tiered-{half}")
    for number, outcome in enumerate(("committed", "aborted", "committed")):
        producer.send("tiered", 0, sample_records(outcome, 5 * number), number)
        producer.end(outcome == "committed")
    producer = workload.producer()
    producer.send("away", 0, sample_records("away", 0))
    producer.send("large", 0, [Record(EPOCH_MS, b"half %d" % half, LARGE, [])])
    await_archived(nodes)
    assert total(nodes.nodes.values(), "chronik_log_wal_bulk_bytes_total") > len(LARGE), "nothing was written by reference"


def offline(nodes, command):
    """The JSON of `chronikctl archive COMMAND`."""
    node = nodes.nodes[1]
    result = run(node.programs / "bin/chronikctl", "--config", node.root / "chronik.toml", "--format", "json", "archive", command,
                 variables=node.env)
    return json.loads(result.stdout or "{}")


def await_archived(nodes):
    """Waits until the sink has every record, and no disk has those of the tiered topic."""
    def problems():
        ends = {(row["topic"], row["partition"]): row["end_offset"] for row in offline(nodes, "list").get("partitions", [])}
        for node in nodes.nodes.values():
            for row in admin(node, "GET", "/v1/archive")[1]["partitions"]:
                if row["topic"] != "__transaction_state" and ends.get((row["topic"], row["partition"])) != row["high_watermark"]:
                    yield f"not in the sink: {row}"
                if row["topic"] == "tiered" and row["local_start_offset"] != row["high_watermark"]:
                    yield f"still on a disk: {row}"
    await_no_problems(problems, "everything is archived")


@contextlib.contextmanager
def restored_from(sink, programs):
    """A single node that has restored a copy of the sink."""
    with StretchedNodes(programs, single=True) as nodes:
        shutil.copytree(sink, nodes.sink)
        nodes.nodes[1].args.append("--restore")
        nodes.start()
        nodes.nodes[1].args.pop()
        yield nodes


def read_restored(sink, programs, content):
    """What the release restores. It aborts the open transactions; all other records must be those of `content`."""
    def without_transactions(found):
        return found | {"groups": None, "topics": {name: topic["partitions"] for name, topic in found["topics"].items()
                                                   if name != "transactional"}}
    with restored_from(sink, programs) as nodes:
        await_no_problems(lambda: differences(without_transactions(content), without_transactions(nodes.content())), "restored")
        wait_until(lambda: nodes.content()["groups"].keys() == content["groups"].keys(), 60, "the groups are loaded")
        return nodes.content()


def write_stretched(programs, archive):
    with StretchedNodes(programs, HOST, PORTS) as nodes:
        nodes.start()
        nodes.await_steady()
        workload = Workload(nodes.client)
        workload.create_topics()
        for topic, configs in (("tiered", TIERED), ("large", {}), ("away", {"home.datacenter": "west"})):
            nodes.client.create_topic(topic, configs=configs)
        workload.write_versions()
        write_half(nodes, workload, 0)
        nodes.post("/v1/balance/pause")
        workload.force_metadata_snapshot()
        workload.rotate_journal()
        nodes.stop()
        nodes.start()
        nodes.await_steady()
        write_half(nodes, workload, 1)
        await_no_problems(lambda: workload.mismatches(nodes.content()), "the release returns what was written")
        content, placement = nodes.content(), nodes.placement()
        assert [len(content[kind]) for kind in ("users", "acls", "quotas", "configs")] == [2, 3, 6, 2], "access is missing"
        assert placement["replicas"]["plain-0"][2], "there is no learner"
        nodes.kill()
        nodes.pack(archive, {"content": content, "placement": placement, "restored": read_restored(nodes.sink, programs, content),
                             "idempotent": workload.idempotent, "open_transactions": workload.open_transactions})
