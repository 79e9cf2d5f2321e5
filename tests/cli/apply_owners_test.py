# SPDX-License-Identifier: Apache-2.0
"""Goal: a cluster file deletes only what is its own, and says what it leaves.

Method: several files against one real broker. One table has an object of each kind.
"""

import pathlib
import re
import tempfile
import tomllib
import unittest

from confluent_kafka import Producer

from chronik_process import Chronikd
from cli.ctl_test import CtlTest, ctl
from secure_nodes import SecureNode

SMALL = "[groups]\noffsets_topic_partitions = 1\n"
STORES_ACLS = "[security]\nauthorization = false\n"
DRIFT = 13
ALL_NAMES = 'prefixes = [""]\n'
SHOP = 'prefixes = ["shop."]\n'
# By section: an entry, and the command that deletes its object.
KINDS = {
    "brokers": ('configs."max.connections" = 77', "broker config delete max.connections"),
    "queues": ('name = "shop.q"\ntopics = ["shop.t"]', "queue delete shop.q"),
    "topics": ('name = "shop.t"', "topic delete shop.t"),
    "subscriptions": ('name = "shop.s"\nconfigs.metrics = ["a", "b"]', "telemetry delete shop.s"),
    "users": ('name = "shop.u"\npassword_file = "password"', "user delete shop.u"),
    "quotas": ('user = "shop.u"\nproducer_byte_rate = 9000', "quota delete --user shop.u producer_byte_rate"),
    "acls": ('principal = "User:shop.u"\ntopic = "shop.t"\noperations = ["read"]', "acl delete --all"),
}
EVERYTHING = "".join(f"[[{section}]]\n{entry}\n" for section, (entry, _) in KINDS.items())
NOTHING = "".join(f"{section} = []\n" for section in KINDS)


def topic(name, more=""):
    return f'[[topics]]\nname = "{name}"\n{more}\n'


def grant(name):
    return f'[[acls]]\nprincipal = "User:shop"\ntopic = "{name}"\noperations = ["read"]\n'


class OwnersTest(CtlTest):
    def use(self, node):
        self.node = self.enterContext(node)
        self.there = ("--timeout", 50, "--data-dir", self.node.data_dir)
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        (self.folder / "password").write_text("s3cret")

    def command(self, line):
        return self.ok(*self.there, *line.split(), stdin="s3cret\n").out

    def saved(self, name, text):
        (self.folder / name).parent.mkdir(exist_ok=True)
        (self.folder / name).write_text(text)
        return self.folder / name

    def run_file(self, name, text, *flags):
        return ctl(*self.there, "apply", self.saved(name, text), *flags)

    def apply(self, name, text, *flags):
        return self.ok(*self.there, "--format", "json", "apply", self.saved(name, text), *flags).json

    def deleted(self, name, text, *flags):
        steps = self.apply(name, text, "--prune", "--execute", *flags)["steps"]
        return sorted(step["object"] for step in steps if step["action"] == "delete")


class OneNode(OwnersTest):
    def setUp(self):
        self.use(Chronikd(config=SMALL + STORES_ACLS))

    def test_each_kind_is_pruned_only_by_its_owner_also_after_a_restart(self):
        self.assertEqual(len(self.apply("a.toml", ALL_NAMES + EVERYTHING, "--execute")["claims"]), len(KINDS))
        self.node.terminate()
        self.node.start()
        exported = self.command("export")
        self.assertEqual(set(tomllib.loads(exported)), set(KINDS))
        self.assertEqual(self.run_file("a.toml", ALL_NAMES + exported, "--prune", "--check").code, 0)
        other = self.apply("b.toml", ALL_NAMES + NOTHING, "--prune", "--execute")
        self.assertEqual(other["steps"], [])
        self.assertEqual(sum("spared, because its owner is a.toml" in note for note in other["notes"]), len(KINDS))
        for dropped in (NOTHING, ""):
            self.assertIn(f"{len(KINDS) - 2} remaining differences", self.run_file("a.toml", ALL_NAMES + dropped, "--check").out)
        self.assertEqual(len(self.deleted("a.toml", ALL_NAMES + NOTHING)), len(KINDS) + 1)  # and the dead letters
        self.assertEqual(tomllib.loads(self.command("export")), {})

    def test_an_owner_goes_with_its_object(self):
        self.apply("a.toml", EVERYTHING, "--execute")
        for _, deletion in KINDS.values():
            self.command(deletion)
        self.assertEqual(len(self.apply("b.toml", EVERYTHING, "--execute")["claims"]), len(KINDS))

    def test_files_of_one_name_are_told_apart(self):
        self.apply("x/cluster.toml", 'prefixes = ["shopping"]\n' + topic("shopping.t"), "--execute")
        self.assertEqual(self.deleted("y/cluster.toml", 'prefixes = ["shop"]\ntopics = []'), [])
        self.assertEqual(self.deleted("z/cluster.toml", 'prefixes = ["shopping"]\ntopics = []'), ["topic 'shopping.t'"])

    def test_a_named_owner_outlasts_the_files_name_and_only_adopt_replaces_it(self):
        entry = SHOP + topic("shop.t")
        self.apply("a.toml", entry, "--execute")
        self.apply("a.toml", 'owner = "shop"\n' + entry, "--execute")
        self.assertEqual(self.apply("b.toml", 'owner = "shop"\n' + entry)["notes"], [])
        self.assertEqual(self.apply("a.toml", 'owner = "new"\n' + entry, "--execute")["claims"], [])
        self.apply("a.toml", 'owner = "new"\n' + entry, "--execute", "--adopt")
        self.assertEqual(self.deleted("a.toml", 'owner = "shop"\ntopics = []\n' + SHOP), [])
        self.assertEqual(self.deleted("a.toml", 'owner = "new"\ntopics = []\n' + SHOP), ["topic 'shop.t'"])

    def test_what_no_file_owns_is_pruned_only_if_it_is_idle(self):
        self.apply("a.toml", SHOP + topic("shop.own"), "--execute")
        for name in ("empty", "old", "written", "read", "app-counts-changelog", "tmp.1"):
            self.command(f"topic create shop.{name}")
        self.command("queue create shop.q --topic shop.written --dead-letters dead")
        self.command("group reset-offsets shop.app --topic shop.read --to latest --execute")
        producer = Producer({"bootstrap.servers": self.node.address})
        for name, timestamp in (("own", 0), ("written", 0), ("old", 1000)):  # 0 is the present
            producer.produce(f"shop.{name}", b"x", timestamp=timestamp)
        self.assertEqual(producer.flush(30), 0)
        text = SHOP + 'exclude = ["shop.tmp.*"]\n' + NOTHING
        self.assertEqual(self.deleted("a.toml", text), ["topic 'shop.empty'", "topic 'shop.old'", "topic 'shop.own'"])
        self.assertEqual([note.split("'")[1] for note in self.apply("a.toml", text, "--prune")["notes"]],
                         ["shop.q", "shop.app-counts-changelog", "shop.read", "shop.written"])

    def test_nothing_is_reset_outside_the_prefixes_or_for_another_owner(self):
        self.command("queue create crm.q --topic crm.t")
        self.command("queue config set crm.q share.delivery.count.limit=3")
        self.command("queue create crm.q --topic crm.u")
        self.command("topic config set crm.t retention.ms=-1")
        self.command("quota set --user crm producer_byte_rate=1 consumer_byte_rate=2")
        self.apply("a.toml", topic("shop.t", 'configs."retention.ms" = -1'), "--execute")
        text = SHOP + topic("shop.t") + topic("crm.t") + '[[queues]]\nname = "crm.q"\ntopics = ["crm.t"]\n'
        plan = self.apply("b.toml", text + '[[quotas]]\nuser = "crm"\nproducer_byte_rate = 1', "--prune")
        self.assertEqual(plan["steps"], [])
        self.assertEqual([note.split(" keeps ")[1].split(",")[0] for note in plan["notes"] if " keeps " in note], [
            "its progress in topic 'crm.u'", "share.delivery.count.limit=3",
            "consumer_byte_rate=2", "message.timestamp.type=LogAppendTime", "retention.ms=-1", "retention.ms=-1"])

    def test_one_file_of_a_folder_does_not_prune_the_others(self):
        first = 'owner = "shop"\n' + SHOP + topic("shop.a")
        self.saved("shop/a.toml", first)
        self.saved("shop/b.toml", topic("shop.b"))
        self.command(f"apply {self.folder / 'shop'} --execute")
        self.assertEqual(self.deleted("shop/a.toml", first), [])
        (self.folder / "shop/b.toml").unlink()
        self.assertIn("delete topic 'shop.b'", self.command(f"apply {self.folder / 'shop'} --prune"))

    def test_a_namesake_in_another_folder_spares_what_is_in_use(self):
        self.apply("one/cluster.toml", SHOP + topic("shop.used") + topic("shop.idle"), "--execute")
        self.command("produce shop.used")
        self.assertEqual(self.deleted("two/cluster.toml", SHOP + topic("shop.two")), ["topic 'shop.idle'"])
        self.assertEqual(self.deleted("one/cluster.toml", SHOP + topic("shop.two")), ["topic 'shop.used'"])

    def test_only_adopt_changes_what_another_file_owns(self):
        self.apply("a.toml", 'owner = "shop"\n' + EVERYTHING, "--execute")
        before = self.command("export")
        for old, new in (("= 77", "= 78"), ('"a", "b"', '"a"'), ("= 9000", "= 1"),
                         ('name = "shop.t"', 'name = "shop.t"\nconfigs."retention.ms" = "1s"'),
                         ('name = "shop.t"', 'name = "shop.t"\npartitions = 2'),
                         ('topics = ["shop.t"]', 'topics = ["shop.t"]\nconfigs."share.delivery.count.limit" = 3')):
            answer = self.run_file("b.toml", 'prefixes = ["pay."]\n' + EVERYTHING.replace(old, new), "--execute",
                                   "--add-partitions")
            self.assertEqual(answer.code, 1, new)
            self.assertRegex(answer.err, "would change .*, but its owner is shop")
        self.assertEqual(self.command("export"), before)
        self.apply("b.toml", topic("shop.t", 'configs."retention.ms" = "1s"'), "--execute", "--adopt")
        self.assertIn("1000", self.command("topic config get shop.t"))

    def test_a_dropped_right_is_revoked_without_prune(self):
        user = '[[users]]\nname = "intern"\npassword_file = "password"\n'
        self.command("acl create --allow-principal User:shop --operation read --topic shop.by-hand")
        self.apply("b.toml", grant("shop.b"), "--execute")
        self.apply("a.toml", SHOP + grant("shop.t") + grant("hr.t") + user, "--execute")
        for rest, left in ((grant("shop.t"), ["shop.b", "shop.by-hand", "shop.t"]), ("", ["shop.b", "shop.by-hand"])):
            self.apply("a.toml", SHOP + rest, "--execute")
            self.assertEqual(sorted(acl["topic"] for acl in tomllib.loads(self.command("export"))["acls"]), left)
            self.assertNotIn("intern", self.command("user list"))

    def test_a_right_that_may_be_a_namesakes_stays_and_the_run_fails(self):
        self.apply("one/cluster.toml", grant("hr.t"), "--execute")
        answer = self.run_file("two/cluster.toml", grant("shop.t"), "--execute")
        self.assertEqual(answer.code, 1)
        self.assertRegex(answer.err, "hr.t.*applied from another path")
        self.assertIn("hr.t", self.command("acl list"))
        self.apply("two/cluster.toml", grant("shop.t"), "--execute", "--adopt")
        self.assertNotIn("hr.t", self.command("acl list"))

    def test_a_right_that_goes_with_its_prefix_is_not_kept_silently(self):
        self.saved("teams/hr.toml", 'prefixes = ["hr."]\n[[users]]\nname = "hr.app"\npassword_file = "../password"\n'
                   + grant("hr.t"))
        teams = self.saved("teams/shop.toml", 'prefixes = ["shop."]\n' + grant("shop.t")).parent
        self.ok(*self.there, "apply", teams, "--execute")
        (teams / "hr.toml").unlink()
        for flags, code in ((["--execute"], 1), (["--execute", "--prune"], 1), (["--check"], 13)):
            answer = ctl(*self.there, "apply", teams, *flags)
            self.assertEqual(answer.code, code, flags)
            for name in ("hr.app", "hr.t"):
                self.assertRegex(answer.out + answer.err, f"{name}.*--prune --adopt deletes it")
        self.ok(*self.there, "apply", teams, "--execute", "--prune", "--adopt")
        self.assertNotIn("hr.", self.command("user list") + self.command("acl list"))
        self.ok(*self.there, "apply", teams, "--check")

    def test_a_password_follows_the_file_that_owns_its_user(self):
        def changes(name, *flags):
            return [step["detail"] for step in self.apply(name, user, "--execute", *flags)["steps"]]

        user = '[[users]]\nname = "a&b"\npassword_file = "password"\n'
        self.apply("a.toml", user, "--execute")
        self.assertEqual(changes("a.toml"), [])
        (self.folder / "password").write_text("n3w")
        self.assertEqual(self.run_file("a.toml", user, "--check").code, DRIFT)
        self.assertEqual((changes("b.toml"), changes("a.toml"), changes("a.toml")), ([], ["password"], []))
        self.command("user set-password a&b --password-stdin")
        self.assertEqual((changes("a.toml"), changes("b.toml", "--set-passwords")), (["password"], ["password"]))

    def test_check_tells_drift_and_a_plan_runs_only_as_it_was_read(self):
        text = SHOP + topic("shop.t")
        self.assertEqual(self.run_file("a.toml", text, "--check").code, DRIFT)
        read = self.run_file("a.toml", text, "--prune").out.split()[-1]
        self.command("topic create shop.new")
        for stale in (read, ""):
            self.assertEqual(self.run_file("a.toml", text, "--prune", "--execute", "--plan", stale).code, 1)
        self.command("topic delete shop.new")
        self.assertEqual(self.run_file("a.toml", text, "--prune", "--execute", "--plan", read).code, 0)
        self.assertEqual(self.run_file("a.toml", text, "--check").code, 0)
        self.command("topic config set shop.t retention.ms=5ms")
        self.assertEqual(self.run_file("a.toml", text, "--check").code, DRIFT)

    def test_one_run_reports_all_faults(self):
        text = 'owner = "a b"\nprefix = 1\n' + "".join(f"[[{section}]]\n{entry}\nwrong = 1\nworse = 1\n"
                                                     for section, (entry, _) in KINDS.items())
        text += topic("a", 'configs."retention.ms" = "wrong"') + topic("b", 'configs.wrong = 1')
        answer = self.run_file("a.toml", text + topic("sound"), "--execute")
        self.assertEqual(answer.code, 2)
        self.assertEqual(len(re.findall(r"a\.toml:\d+: ", answer.err)), 4 + 2 * len(KINDS), answer.err)
        self.assertEqual(tomllib.loads(self.command("export")), {})

    def test_a_folder_counts_as_one_file(self):
        self.saved("shop/a.toml", SHOP + '[[queues]]\nname = "shop.q"\ntopics = ["shop.t"]')
        self.saved("shop/README", "not TOML")
        self.saved("shop/b.toml", topic("shop.t"))
        self.ok(*self.there, "apply", self.folder / "shop", "--execute")
        (self.folder / "shop/b.toml").rename(self.folder / "shop/c.toml")
        self.assertEqual(self.ok(*self.there, "apply", f"{self.folder}/shop/", "--prune").out, "no changes\n")
        self.saved("shop/d.toml", topic("shop.t"))
        self.assertRegex(ctl(*self.there, "apply", self.folder / "shop").err, "d.toml:1: .*already declared at .*c.toml:1")

    def test_a_prefix_that_looks_like_a_pattern_gets_a_warning(self):
        self.assertIn("did you mean 'shop.'", self.run_file("a.toml", 'prefixes = ["shop.*"]').err)
        self.assertIn("did you mean 'shop.'", ctl(*self.there, "export", "--prefix", "shop.*").err)

    def test_an_export_escapes_what_controls_a_terminal(self):
        name = "a\u202e\u009b\u2066\u00e9\u2026"
        self.ok(*self.there, "quota", "set", "--user", name, "producer_byte_rate=1")
        exported = self.command("export")
        self.assertIn('"a\\u202E\\u009B\\u2066\u00e9\u2026"', exported)
        self.assertEqual(self.apply("a.toml", exported)["steps"], [])


class Limited(OwnersTest):
    def test_a_user_without_an_owner_keeps_its_login_and_rights_while_it_has_clients(self):
        self.use(SecureNode(security="authorization = false", more=SMALL))
        for user in ("shop.busy", "shop.idle"):
            self.command(f"user create {user} --password-stdin")
            self.command(f"acl create --allow-principal User:{user} --operation read --topic shop.t")
        login = self.saved("busy.properties", "security.protocol=sasl_plaintext\nsasl.mechanism=PLAIN\n"
                                              "sasl.username=shop.busy\nsasl.password=s3cret\n")
        self.ok("-b", self.node.address_of("SASL_PLAINTEXT"), "-F", login, "topic", "list")
        deleted = self.deleted("a.toml", SHOP + "users = []\nacls = []\n")
        self.assertEqual(deleted, ["ACL", "user 'shop.idle'"])
        self.assertEqual(re.findall(r"User:\S+", self.command("acl list")), ["User:shop.busy"])

    def test_the_only_super_user_is_not_deleted(self):
        self.use(Chronikd(config=SMALL + STORES_ACLS + 'super_users = ["User:a", "User:b"]\n'))
        self.apply("a.toml", "".join(f'[[users]]\nname = "{name}"\npassword_file = "password"\n' for name in "ab"), "--execute")
        self.assertEqual(self.run_file("a.toml", "users = []", "--execute").code, 1)
        left, = (user["name"] for user in self.ask(self.node, "user", "list")["users"])
        self.assertIn("only super user", ctl(*self.there, "user", "delete", left).err)
        self.command(f"user delete {left} --force")

    def test_a_team_owns_its_topics_without_rights_on_the_cluster(self):
        self.use(SecureNode(security="authorization = true", more=SMALL))
        self.command("user create shop --password-stdin")
        self.command("acl create --allow-principal User:shop --operation all --topic shop. --prefixed")
        self.command("acl create --allow-principal User:shop --operation create --topic other")
        self.there = ("--timeout", 50, "--client-config", self.saved("login", (
            f"bootstrap.servers={self.node.address_of('SASL_PLAINTEXT')}\nsecurity.protocol=sasl_plaintext\n"
            "sasl.mechanism=SCRAM-SHA-256\nsasl.username=shop\nsasl.password=s3cret\n")))
        self.command("topic create shop.idle")
        answer = self.run_file("b.toml", topic("other"), "--execute")
        self.assertEqual(answer.code, 0, answer.err)
        self.assertIn("topic 'other' is not recorded: this needs alter_configs", answer.err)
        self.apply("a.toml", SHOP + topic("shop.t"), "--execute")
        plan = self.apply("a.toml", SHOP + "topics = []", "--prune")
        self.assertEqual([step["object"] for step in plan["steps"]], ["topic 'shop.t'"])
        self.assertRegex("\n".join(plan["notes"]), "'shop.idle' is spared.*its use is unknown")


if __name__ == "__main__":
    unittest.main()
