# SPDX-License-Identifier: Apache-2.0
"""Goal: each kind of object has a command, a place on the status page and in the support bundle, and a truthful audit.

Method: one table, which must cover the commands of chronikctl and the listings of the broker.
"""

import json
import re
import typing
import unittest

from confluent_kafka import Consumer, Producer, TopicPartition
from confluent_kafka.admin import AdminClient, ConfigResource, NewPartitions, NewTopic

from archive_sinks import DirectorySink
from chronik_process import BUILD, Chronikd, plugins_with, wait_until
from cli.ctl_test import CtlTest, ctl
from secure_nodes import SecureNode


class Kind(typing.NamedTuple):
    name: str  # of one object; the command, the page, the bundle and the audit log must have it
    changes: str  # commands, separated by ";"; empty if the object cannot be changed while the node runs
    command: str
    section: str  # of the page
    part: str  # of the bundle
    counted: str = ""  # the column that counts the object, if the page must not name it
    audited: str = ""  # the text in the audit log, if that is not the name


KINDS = [
    Kind("orders7", "topic create orders7", "topic list", "Topics", "partitions"),
    Kind("orders7", "partitions move --topic orders7 --replicas 1", "partitions list", "Topics", "partitions",
         audited="orders7-0"),
    Kind("gone7", "topic create gone7; produce gone7; topic delete gone7", "topic deleted", "Deleted topics", "deleted-topics"),
    Kind("billing7", "group reset-offsets billing7 --topic orders7 --to latest --execute", "group list", "Consumer", "groups",
         audited="'billing7': orders7-0=0"),
    Kind("jobs7", "queue create jobs7 --topic orders7", "queue list", "Queues", "queues"),
    Kind("standby7", "link create standby7 --source {source} --topics copied7", "link status", "Links", "links"),
    Kind("disk7", "store drain disk7", "store list", "Stores", "stores"),
    Kind("alice7", "user create alice7 --password-stdin", "user list", "Access", "users", counted="Users"),
    Kind("bob7", "acl create --allow-principal User:bob7 --operation read --topic t", "acl list", "Access", "acls",
         counted="ACLs"),
    Kind("carol7", "quota set --user carol7 producer_byte_rate=1MiB", "quota list", "Access", "dynamic", counted="Quotas"),
    Kind("probe7", "telemetry set probe7 --metrics *", "telemetry list", "Telemetry", "telemetry"),
    Kind("127.0.0.1", "cluster maintenance end 1", "cluster members", "Nodes", "cluster", audited="/v1/brokers/1/"),
    Kind("7777", "broker config set max.connections=7777", "broker config get", "Access", "dynamic", counted="Broker configs"),
    Kind("writer7", "", "client list", "Clients", "clients"),
    Kind("open7", "", "transaction list", "Open transactions", "transactions"),
    Kind("orders7", "", "event list", "Events", "events"),
    Kind("traced7", "topic config set pending validator=traced7 validator.argument=a", "validator list", "Validators",
         "validators"),
    Kind("policy_rules", "", "policy status", "Topic policy", "policies"),
    Kind("working", "", "archive status", "Archive", "archive"),
    Kind("chronik.log.", "", "plugin list", "Plugins", "plugins"),
]
# These commands work on records, on files or on the whole cluster.
NO_OBJECTS = {"produce", "consume", "log", "profile", "support-bundle", "config", "balance", "apply", "export", "help", "recover"}
NEED_A_CLUSTER = {"datacenter"}
SMALL = "[groups]\noffsets_topic_partitions = 1\n"


def section_of(node, title):
    found = re.search(f"(?s)<h2>{title}.*?</section>", node.http("/")[1])
    return found[0] if found else ""


class Everywhere(CtlTest):
    def test_the_table_covers_the_commands(self):
        commands = set(re.findall(r"(?m)^## ([a-z]\S*)", self.ok("generate-docs").out))
        self.assertEqual(commands - NO_OBJECTS - NEED_A_CLUSTER, {kind.command.split()[0] for kind in KINDS})

    def test_each_kind_is_everywhere(self):
        source, sink = self.enterContext(Chronikd()), self.enterContext(DirectorySink())
        self.ask(source, "topic", "create", "copied7")
        audit = sink.root / "audit.log"
        config = f'{SMALL}[security]\nauthorization = false\naudit_log = "{audit}"\n[archive]\nkeep_deleted = "1d"\n{sink.config}'
        config += f'[[stores]]\nname = "disk7"\ndirectory = "{sink.root}/disk7"\n'
        (sink.root / "disk7").mkdir()
        (sink.root / "rules.toml").write_text('[[rules]]\nprefix = "orders"\nmode = "warn"\npartitions = 9\n')
        config += f'[plugins.topic_policy]\nplugin = "policy_rules"\nrules_file = "{sink.root}/rules.toml"\n'
        config += '[validators.traced7]\nplugin = "validator_header"\n[transactions]\nstate_topic_partitions = 1\n'
        with Chronikd(["--plugin-dir", str(plugins_with(BUILD / "lib/chronik/examples/validator_header.so"))], config) as node:
            producer = Producer({"bootstrap.servers": node.address, "client.id": "writer7", "transactional.id": "open7",
                                 "transaction.timeout.ms": 900_000})
            producer.init_transactions()
            producer.begin_transaction()
            producer.produce("pending", b"")
            producer.flush()
            for kind in KINDS:
                with self.subTest(kind.command):
                    self.check(node, kind._replace(changes=kind.changes.format(source=source.address)), audit)
            wait_until(lambda: "copied7" in section_of(node, "Links"), 30, "the read-only copy")
            listed = {path.rsplit("/", 1)[1] for path in self.ask(node, "support-bundle")["listings"]["paths"]}
            self.assertLessEqual(listed, {kind.part for kind in KINDS})

    def check(self, node, kind, audit):
        def on_the_page():
            section = section_of(node, kind.section)
            counts = dict(zip(re.findall("<th>(.*?)</th>", section), re.findall("<td>(.*?)</td>", section), strict=False))
            return counts.get(kind.counted) == "1" if kind.counted else kind.name in section

        there, before = ("--data-dir", node.data_dir), len(audit.read_text())
        for change in filter(None, kind.changes.split(";")):
            self.ok(*there, *change.split(), stdin="s3cret\n")
        wait_until(lambda: kind.name in ctl(*there, *kind.command.split()).out, 30, "the command")
        wait_until(on_the_page, 30, "the page")
        wait_until(lambda: kind.name in json.dumps(self.ask(node, "support-bundle")[kind.part]), 30, "the bundle")
        change = re.escape(kind.audited or kind.name) + '.*"result":"ok"'
        wait_until(lambda: not kind.changes or re.search(change, audit.read_text()[before:]), 30, "the audit log")

    def test_a_json_log_keeps_a_clients_text_in_its_field(self):
        config = '[log]\nformat = "json"\n[security]\nauthorization = true\nsuper_users = ["User:ANONYMOUS"]\n'
        with Chronikd(config=config) as node:
            self.ok("--data-dir", node.data_dir, "user", "create", 'a"}\n{"planted', "--password-stdin", stdin="s3cret")
            node.await_log("planted")
            node.terminate()
            for line in node.log.splitlines():
                self.assertEqual(set(json.loads(line)), {"time", "level", "thread", "source", "message"})


class Locked(CtlTest):
    def setUp(self):
        self.node = self.enterContext(SecureNode(authorization=True, more=SMALL))
        self.ask(self.node, "topic", "create", "old")

    def await_changes(self, *expected):
        wait_until(lambda: set(expected) <= {(one.get("detail"), one.get("result")) for one in self.node.audit()}, 30,
                   str(expected))

    def test_the_page_only_counts_what_acls_protect(self):
        self.ask(self.node, "telemetry", "set", "planted", "--metrics", "*")
        self.ask(self.node, "quota", "set", "--user", "planted", "producer_byte_rate=1MiB")
        wait_until(lambda: "1 not shown" in section_of(self.node, "Telemetry"), 30, "the page")
        self.assertNotIn("planted", self.node.http("/")[1])

    def test_each_change_of_a_request_has_its_own_result(self):
        admin = AdminClient({"bootstrap.servers": self.node.address})
        admin.create_topics([NewTopic("old", 1), NewTopic("new", 1)], operation_timeout=30)["new"].result()
        self.await_changes(("topic 'new' with 1 partitions", "ok"), ("topic 'old' with 1 partitions", "TOPIC_ALREADY_EXISTS"))
        admin.create_partitions([NewPartitions("old", 1), NewPartitions("new", 2)], operation_timeout=30)["new"].result()
        self.await_changes(("topic 'new' to 2 partitions", "ok"), ("topic 'old' to 1 partitions", "INVALID_PARTITIONS"))
        valid = ConfigResource("topic", "new", {"retention.ms": "77"})
        admin.alter_configs([ConfigResource("topic", "old", {"password": "planted"}), valid])[valid].result()
        self.await_changes(("all configs of topic 'new': retention.ms=77", "ok"),
                           ("all configs of topic 'old': password", "INVALID_CONFIG"))
        admin.delete_topics(["missing", "new"], operation_timeout=30)["new"].result()
        self.await_changes(("topic 'new'", "ok"))

    def test_a_consumer_outside_its_group_does_not_fill_the_audit_log(self):
        reset = ("group", "reset-offsets", "g", "--topic", "old", "--to", "latest", "--execute")
        self.ask(self.node, *reset)
        consumer = Consumer({"bootstrap.servers": self.node.address, "group.id": "g"})
        for offset in range(1, 21):
            consumer.commit(offsets=[TopicPartition("old", 0, offset)], asynchronous=False)
        consumer.close()
        self.ask(self.node, *reset)
        wait_until(lambda: self.node.audit_log.read_text().count('old-0=0","result":"ok"') >= 2, 30, "both resets")
        self.assertLess(sum(one["request"] == "OffsetCommit" and one["result"] == "ok" for one in self.node.audit()), 10)


if __name__ == "__main__":
    unittest.main(verbosity=2)
