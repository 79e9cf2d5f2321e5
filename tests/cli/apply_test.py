# SPDX-License-Identifier: Apache-2.0
"""Goal: a file makes a cluster's topics, queues, users, quotas and ACLs; a faulty one changes nothing.

Method: the manual's example against real brokers, whose state is compared by `export`.
"""

import pathlib
import subprocess
import tempfile
import tomllib
import unittest

from chronik_process import BUILD, CHRONIKD, Chronikd, free_ports, plugins_with, wait_until
from cli.ctl_test import CTL, ENVIRONMENT, CtlTest, ctl
from peer_programs import SOURCE
from secure_nodes import SecureNode

FOR_THREE_NODES = (SOURCE / "docs/cluster-file.md").read_text().split("```toml\n")[1].split("```")[0]
EXAMPLE = FOR_THREE_NODES.replace("replication_factor = 3", "replication_factor = 1")
NOTHING = "topics = []\nqueues = []\nusers = []\nquotas = []\nacls = []\n"
SMALL = "[groups]\noffsets_topic_partitions = 1\n"
STORES_ACLS = "[security]\nauthorization = false\n"


class FileTest(CtlTest):
    def setUp(self):
        self.file = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory())) / "cluster.toml"
        (self.file.parent / "passwords").mkdir()
        (self.file.parent / "passwords/shop").write_text("s3cret\r\n")

    def use(self, node):
        self.there = ("--timeout", 50, "--data-dir", self.enterContext(node).data_dir)
        return node

    def command(self, line):
        return self.ok(*self.there, *line.split(), stdin="s3cret").out

    def apply(self, text, *flags, encoding="utf-8"):
        self.file.write_text(text, encoding)
        steps = self.ok(*self.there, "--format", "json", "apply", self.file, *flags).json["steps"]
        return [f"{step['action']} {step['object']}" for step in steps]

    def refused(self, text, message, *flags, encoding="utf-8"):
        before = self.command("export")
        self.file.write_text(text, encoding)
        answer = ctl(*self.there, "apply", self.file, "--execute", *flags)
        self.assertIn(answer.code, (1, 2), answer.out)
        self.assertRegex(answer.err, message)
        self.assertEqual(self.command("export"), before)


class OneNode(FileTest):
    def setUp(self):
        super().setUp()
        self.node = self.use(Chronikd(config=SMALL + STORES_ACLS))

    def test_prune_spares_the_topics_of_a_queue_that_stays(self):
        self.command("queue create w --topic jobs --dead-letters jobs.dead")
        jobs, letters = (f'[[topics]]\nname = "{name}"\n' for name in ("jobs", "jobs.dead"))
        scope = 'prefixes = ["jobs"]\n'
        self.refused(scope + letters, "queue 'w' uses it", "--prune")
        self.assertEqual([step for step in self.apply(scope + jobs, "--prune") if step.startswith("delete")], [])
        self.apply(scope + jobs + letters, "--execute")
        self.refused(scope + jobs, "queue 'w' uses it", "--prune")

    def own_configs(self, queue):
        configs = self.ok(*self.there, "--format", "json", "queue", "config", "get", queue).json["configs"]
        return {name: config["value"] for name, config in configs.items() if config["from"] == "group"}

    def test_a_queue_of_a_file_has_the_configs_of_queue_create(self):
        self.apply(EXAMPLE, "--execute")
        self.command("queue create other --topic shop.orders --set share.delivery.count.limit=3")
        safe = self.own_configs("other")
        self.assertEqual(self.own_configs("shop.packers"), safe)
        self.command("queue delete other")
        self.command("broker config set delete.topic.enable=false")
        self.ok(*self.there, "apply", self.file, "--prune", "--check")

        self.apply(EXAMPLE.replace('"share.delivery.count.limit" = 3', '"share.retry.backoff.ms" = 7'), "--execute")
        self.assertEqual(self.apply(EXAMPLE), [])
        self.apply(EXAMPLE, "--prune", "--execute")
        self.assertEqual(self.own_configs("shop.packers"), safe)

    def test_a_bare_share_group_is_exported_as_it_is_and_made_safe_by_an_entry(self):
        self.apply(EXAMPLE, "--execute")
        safe = self.own_configs("shop.packers")
        self.assertIn("takes the dead letters of queue", ctl(*self.there, "topic", "delete", "shop.orders.dead").err)
        self.command("queue config delete shop.packers " + " ".join(safe))
        self.command("topic delete shop.orders.dead")
        self.assertEqual(self.apply(self.command("export --only topics,queues")), [])
        self.assertEqual(self.apply(EXAMPLE, "--execute"), ["create topic 'shop.orders.dead'", "change queue 'shop.packers'"])
        self.assertEqual(self.own_configs("shop.packers"), safe)

    def test_a_topic_with_another_purpose_gets_no_dead_letters(self):
        self.command("topic create shop.orders.dead")
        self.refused(EXAMPLE, "'shop.orders.dead' exists, and takes no dead letters")

    def test_an_export_makes_an_equal_cluster(self):
        for line in ("topic create t --partitions 2 --config cleanup.policy=compact,delete", "user create shop --password-stdin",
                     "queue create q --topic jobs --dead-letters dlq.jobs", "queue create q --topic t",
                     "quota set --default-user --client-id c request_percentage=0.1",
                     "quota set --ip ::1 connection_creation_rate=9",
                     'acl create --deny-principal User:"ü\\ --host 10.0.0.0/8 --operation all --cluster --group g --prefixed'):
            self.command(line)
        exported = self.command("export")
        self.assertEqual({kind: len(entries) for kind, entries in tomllib.loads(exported).items()},
                         {"topics": 3, "queues": 1, "users": 1, "quotas": 2, "acls": 2})
        self.use(Chronikd(config=SMALL + STORES_ACLS))
        planned = self.apply(exported)
        self.assertEqual(tomllib.loads(self.command("export")), {})
        self.assertEqual(self.apply(exported, "--execute"), planned)
        self.assertEqual(self.command("export"), exported)
        for encoding in ("utf-8", "utf-8-sig"):
            text = f'prefixes = [""]\n{exported}'.replace("\n", "\r\n").replace('"cleanup.policy"', "cleanup.policy")
            self.assertEqual(self.apply(text.replace("::1", "0::1"), "--prune", encoding=encoding), [])
        self.refused(exported, "save it as UTF-8", encoding="utf-16")

    def test_a_mistake_is_named_by_its_line_and_changes_nothing(self):
        for right, wrong in (("partitions", "partitons"), ("= 6", "= 0"), ("= 6", "= six"), ("86400000", '"soon"'),
                             ("retention.ms", "retention.mss"), ('["shop.orders"]', '["other"]'), ('limit" = 3', 'limit" = -3'),
                             ("passwords/shop", "absent"), ("password_file", "password"), ("10MiB", "fast"), ("10MiB", "-1"),
                             ("User:shop", "shop"), ('"write"', '"wirte"'), ("prefixed = true", 'prefixed = "no"'),
                             ("[[acls]]", "[acls]"), ("[[acls]]", "[[acl]]"), ("[[acls]]", '[[users]]\nname = "shop"\n[[acls]]')):
            with self.subTest(wrong):
                line = EXAMPLE[:EXAMPLE.index(right)].count("\n") + 1
                self.refused(EXAMPLE.replace(right, wrong), f"cluster.toml:{line}: ")
        self.refused("", "is empty")
        self.refused(FOR_THREE_NODES, "cluster.toml:3: .*INVALID_REPLICATION_FACTOR")
        self.refused(EXAMPLE + '[[topics]]\nname = "shop_orders"', r"cluster.toml:\d+: .*shop_orders")

    def test_a_run_that_is_killed_after_any_step_can_be_repeated(self):
        steps = len(self.apply(EXAMPLE, "--execute"))
        complete = self.command("export")
        for done in range(1, steps):
            self.apply('prefixes = [""]\n' + NOTHING, "--prune", "--execute")
            self.file.write_text(EXAMPLE)
            with subprocess.Popen([CTL, *map(str, self.there), "apply", self.file, "--execute"], stdout=subprocess.PIPE,
                                  env=ENVIRONMENT) as run:
                for _ in range(done):
                    run.stdout.readline()
                run.kill()
            # A request of the killed run may still overtake one of the next.
            wait_until(lambda: ctl(*self.there, "apply", self.file, "--execute").code == 0, 60, "the file is applied")
            self.assertEqual(self.command("export"), complete)

    def test_risky_changes_need_their_flag(self):
        self.apply(EXAMPLE, "--execute")
        self.refused(EXAMPLE.replace("= 6", "= 5"), "cannot be removed", "--add-partitions")
        self.refused(FOR_THREE_NODES, "add-replicas")
        grown = EXAMPLE.replace("= 6", "= 7").replace('configs."retention.ms"', "#")
        self.refused(grown, "--add-partitions")
        self.apply(grown, "--add-partitions", "--execute")
        self.assertRegex(self.command("export"), "(?s)partitions = 7.*retention.ms")
        self.apply(grown, "--prune", "--execute")
        self.assertNotIn("retention.ms", self.command("export"))

    def test_only_prune_deletes_and_only_within_the_prefixes(self):
        for line in ("queue create other --topic other", "user create other --password-stdin",
                     "quota set --default-client-id producer_byte_rate=1GiB",
                     "acl create --allow-principal User:shop --operation all --cluster"):
            self.command(line)
        others = self.command("export")
        self.apply(EXAMPLE, "--execute")
        empty = 'prefixes = ["shop", "kafka"]\n' + NOTHING
        self.assertEqual(self.apply(empty), [])
        self.refused(empty, "that did not end: .*was applied from this path")
        self.assertEqual(self.apply('prefixes = [""]', "--prune"), [])
        self.refused(NOTHING, "needs prefixes", "--prune")
        self.refused(EXAMPLE.replace('name = "shop.orders"', 'name = "shop.new"'), "the queue needs topic", "--prune")
        for owner, key, value in (("topic config {} shop.orders", "deletion.protection", "true"),
                                  ("broker config {}", "delete.topic.enable", "false")):
            self.command(f"{owner.format('set')} {key}={value}")
            self.refused(empty, key, "--prune")
            self.command(f"{owner.format('delete')} {key}")
        self.apply(empty, "--prune", "--execute")
        self.assertEqual(self.command("export"), others)

    def test_linked_topics_and_throttles_are_left_alone(self):
        self.apply(EXAMPLE, "--execute")
        self.command("topic config set shop.orders leader.replication.throttled.replicas=*")
        self.assertEqual(self.apply(EXAMPLE, "--prune"), [])
        self.use(Chronikd(config=SMALL))
        self.command(f"link create l --source {self.node.address} --topics shop.orders")
        wait_until(lambda: "shop.orders" in self.command("topic list"), 60, "the link has made the topic")
        self.assertEqual(self.apply('prefixes = [""]\ntopics = []', "--prune"), [])
        self.assertNotIn("shop.orders", self.command("export --only topics"))


class Remote(FileTest):
    def test_rights_are_checked_first_and_the_caller_keeps_its_own(self):
        node = self.use(SecureNode(security="authorization = true", more=SMALL))
        grant = (*self.there, "acl", "create", "--allow-principal", "User:shop", "--operation")
        self.command("user create shop --password-stdin")
        self.ok(*grant, "all", "--topic", "*", "--group", "*")
        self.ok(*grant, "describe", "--operation", "alter_configs", "--cluster")
        login = node.root / "login"
        login.write_text(f"bootstrap.servers={node.address_of('SASL_PLAINTEXT')}\nsecurity.protocol=sasl_plaintext\n"
                         "sasl.mechanism=SCRAM-SHA-256\nsasl.username=shop\nsasl.password=s3cret\n")
        self.there = ("--timeout", 50, "--client-config", login)
        self.refused(EXAMPLE, "needs alter on the cluster")
        self.ok(*grant, "alter", "--cluster")
        (self.file.parent / "passwords/shop").write_text("n3w")
        self.assertEqual(self.apply('owner = "shop"\n' + EXAMPLE, "--execute")[-1], "change user 'shop'")
        login.write_text(login.read_text().replace("s3cret", "n3w"))
        self.assertEqual(self.apply('owner = "shop"\nprefixes = [""]\n' + NOTHING, "--prune"),
                         ["delete quota of user 'shop'", "delete queue 'shop.packers'", "delete topic 'shop.orders.dead'",
                          "delete topic 'shop.orders'"])
        answer = ctl(*self.there, "apply", self.file, "--prune", "--execute")
        self.assertEqual(answer.code, 1)
        self.assertIn("has dropped 3 rights that did not end", answer.err)
        self.assertNotIn("shop.orders", self.command("topic list"))


class DevBroker(FileTest):
    def start(self, text, *flags):
        self.file.write_text(text)
        broker = self.enterContext(subprocess.Popen(
            [CHRONIKD, "--dev", "--listen", "127.0.0.1:0", "--apply", self.file, *flags], stdout=subprocess.PIPE,
            stderr=subprocess.PIPE, env=ENVIRONMENT | {"CHRONIKCTL_PROFILE": "absent"}, text=True))
        self.addCleanup(broker.terminate)
        return broker

    def test_the_file_is_applied_before_the_address_is_printed(self):
        broker = self.start(FOR_THREE_NODES.replace("partitions = 6", "partitions = 6\nconfigs.min.insync.replicas = 2"))
        self.there = ("--timeout", 50, "--bootstrap", broker.stdout.readline().strip())
        self.assertEqual(self.apply(EXAMPLE), [])
        self.command("produce shop.orders")

    def test_a_validator_is_left_out_unless_the_broker_has_validators(self):
        config = self.file.with_name("chronik.toml")
        config.write_text('[[validators]]\nname = "traced"\nplugin = "validator_header"\n')
        plugins = plugins_with(BUILD / "lib/chronik/examples/validator_header.so")
        text = '[[topics]]\nname = "t"\nconfigs = { validator = "traced", "validator.argument" = "trace" }'
        for flags in (), ("--config", config, "--plugin-dir", plugins):
            self.there = ("--timeout", 50, "--bootstrap", self.start(text, *flags).stdout.readline().strip())
            self.assertEqual('"traced"' in self.command("export --only topics"), bool(flags))

    def test_the_advertised_address_is_not_needed(self):
        address = f"127.0.0.1:{free_ports(1)[0]}"
        self.assertEqual(self.start(EXAMPLE, "--advertised-listener", address).stdout.readline().strip(), address)

    def test_a_faulty_file_ends_the_start(self):
        broker = self.start("\n[[topic]]")
        out, errors = broker.communicate()
        self.assertEqual((out, broker.returncode), ("", 78))
        self.assertIn("cluster.toml:2: unknown key 'topic'", errors)


if __name__ == "__main__":
    unittest.main()
