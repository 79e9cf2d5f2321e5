# SPDX-License-Identifier: Apache-2.0
"""Goal: the help of each command has an example, and the example works as it is written. (B30)

Method: a shell runs them in the order of the manual, against three nodes with an archive, two stores, a topic policy and a
link's source. Only the names of hosts and the packages' paths are replaced.
"""

import re
import shutil
import subprocess
import unittest

import confluent_kafka

from chronik_process import BUILD, Chronikd, deadline_for, free_ports, wait_until
from cli.ctl_test import CTL, ENVIRONMENT, CtlTest, ctl
from cluster_nodes import SteadyCluster, await_healthy

SMALL = "[groups]\noffsets_topic_partitions = 1\n[transactions]\nstate_topic_partitions = 1\n"
NODE = """[[stores]]
name = "disk2"
directory = "{root}/disk2"
[plugins.topic_policy]
plugin = "policy_rules"
rules_file = "{shared}/rules.toml"
[plugins.snapshot_sink]
plugin = "snapshot_local"
directory = "{shared}/archive"
[archive]
max_delay = "1s"
keep_deleted = "7d"
[security]
authorization = false
"""
SET_UP = """chronikctl topic create orders --partitions 3
seq 30 | chronikctl produce orders
chronikctl group reset-offsets billing --topic orders --to beginning --execute
chronikctl group reset-offsets old-billing --topic orders --to beginning --execute
for topic in refunds drafts; do chronikctl topic create $topic; seq 3 | chronikctl produce $topic; done
echo s3cret > password.txt
echo listeners=PLAINTEXT://kafka-1:9092 > server.properties
echo node.id=1 | cat - server.properties > broker-1.properties
for line in node.id=9 process.roles=controller; do echo $line; done > controller-9.properties"""
# These are for accidents, for datacenters or for a fourth node, and must explain why they do not apply to this cluster.
DECLINED = {
    "cluster decommission": "3 replicas",
    "cluster recover-metadata": "leads it",
    "cluster rejoin": "nothing",
    "datacenter switch": "datacenter",
    "datacenter failover": "datacenter",
    "store replace": "can be read",
}
# These pass once the cluster has caught up with the examples before them.
REPEATED = {"cluster health", "cluster safe-to-stop", "partitions transfer", "partitions elect", "recover", "topic restore",
            "topic purge"}
# These delete what later examples use.
LAST = ["group delete-offsets", "queue delete"]


class WithStores(SteadyCluster):
    def make_node(self, number, client, config):
        node = super().make_node(number, client, config)
        (self.root / "archive").mkdir(exist_ok=True)
        (self.root / "rules.toml").write_text('[[rules]]\nprefix = "shop."\ntotal_partitions = 200\n')
        (node.root / "disk2").mkdir()
        (node.root / "node.toml").write_text(NODE.format(root=node.root, shared=self.root))
        node.args += ["--config", str(node.root / "node.toml")]
        return node


class Help(CtlTest):
    def examples(self):
        """By command, as its help prints them."""
        found = {}
        for command in re.findall(r"(?m)^## ([a-z].*)", self.ok("generate-docs").out):
            text = self.ok("help", *command.split()).out
            self.assertEqual(text, self.ok(*command.split(), "--help").out)
            self.assertRegex(text, r"^[A-Z][a-z]+s ", f"the help of `{command}` begins with a verb")
            found[command] = [line.strip() for line in text.partition("Examples:\n")[2].splitlines() if line.strip()]
            self.assertTrue(found[command], f"`{command}` has no example")
        return found

    def set_up_world(self):
        self.cluster = self.enterContext(WithStores(more=SMALL + '[admin]\nremote = "open"\n'))
        self.source = self.enterContext(Chronikd(config=SMALL))
        stopped = self.enterContext(Chronikd())
        for node, topic in ((self.source, "shop.orders"), (stopped, "orders")):
            self.ok("--bootstrap", node.address, "topic", "create", topic)
            self.ok("--bootstrap", node.address, "produce", topic, stdin="a\n")
        stopped.terminate()
        root = self.cluster.root
        (root / "chronik").mkdir()
        (root / "chronik/here.properties").write_text(f"bootstrap.servers={self.cluster.addresses}\n")
        shutil.copy(BUILD / "lib/chronik/plugins/log_memory.so", root / "my_store.so")
        self.places = {"old-kafka:9092": self.source.address, "kafka-4:9092": f"127.0.0.1:{free_ports(1)[0]}",
                       "/var/lib/chronik": str(stopped.data_dir), "/etc/chronik/chronik.toml": str(root / "1/node.toml")}
        answer = self.shell(SET_UP)
        self.assertEqual(answer.returncode, 0, answer.stderr)
        await_healthy(self.cluster.nodes.values())
        self.assertEqual(self.shell("chronikctl topic delete refunds; chronikctl topic delete drafts").returncode, 0)

    def shell(self, script):
        for name, place in self.places.items():
            script = script.replace(name, place)
        root = self.cluster.root
        environment = ENVIRONMENT | {"XDG_CONFIG_HOME": str(root), "CHRONIKCTL_PROFILE": "here"}
        return subprocess.run(["sh", "-ec", f'chronikctl() {{ "{CTL}" --timeout 50 "$@"; }}\n{script}'], cwd=root,
                              env=environment, capture_output=True, text=True, timeout=deadline_for(120), check=False)

    def open_transaction(self):
        producer = confluent_kafka.Producer({"bootstrap.servers": self.cluster.addresses, "transactional.id": "checkout-1",
                                             "transaction.timeout.ms": 600_000, "log_level": 0})
        producer.init_transactions(deadline_for(60))
        producer.begin_transaction()
        producer.produce("orders", "open")
        self.assertEqual(producer.flush(deadline_for(60)), 0)

    def check_example(self, command, example):
        if command == "transaction list":
            self.open_transaction()
        if command in REPEATED:
            wait_until(lambda: self.shell(example).returncode == 0, 60, example)
            return
        answer = self.shell(example)
        if command in DECLINED:
            self.assertIn(answer.returncode, (1, 4), answer.stdout + answer.stderr)
            self.assertIn(DECLINED[command], answer.stderr)
        else:
            self.assertEqual(answer.returncode, 0, answer.stdout + answer.stderr)

    def test_each_command_has_an_example_that_works(self):
        examples = self.examples()
        self.set_up_world()
        for command in sorted(examples, key=lambda command: command in LAST):
            for example in examples[command]:
                with self.subTest(example):
                    self.check_example(command, example)

    def test_help_suggests_a_command(self):
        self.assertEqual(self.ok("help").out, self.ok("--help").out)
        answer = ctl("help", "topic", "craete")
        self.assertEqual((answer.code, "did you mean 'create'" in answer.err), (2, True), answer.err)

    def test_kafkas_options_and_short_flags(self):
        with Chronikd() as node:
            (node.root / "client.properties").write_text(f"bootstrap.servers={node.address}\n")
            self.ok("--bootstrap-server", node.address, "topic", "create", "t", "-p", 2, "-r", 1, "-c", "retention.ms=7d")
            for way in (["-b", node.address], ["-F", node.root / "client.properties"],
                        ["--command-config", node.root / "client.properties"]):
                self.assertIn("604800000", self.ok(*way, "topic", "config", "get", "t").out)


if __name__ == "__main__":
    unittest.main()
