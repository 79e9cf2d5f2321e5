# SPDX-License-Identifier: Apache-2.0
"""Goal: `produce` accounts for every line, `consume` says what it leaves out, and all commands share one spelling."""

import concurrent.futures
import contextlib
import json
import os
import subprocess
import unittest
from unittest import mock

import confluent_kafka

from chronik_process import Chronikd, deadline_for, wait_until
from cli.ctl_test import CTL, ENVIRONMENT, CtlTest, ctl

CONFIG = "[transactions]\nstate_topic_partitions = 1\n[groups]\noffsets_topic_partitions = 1"
NOON_MS = 1_577_880_000_000  # 2020-01-01T12:00:00Z


class RecordsTest(CtlTest):
    def setUp(self):
        self.node = self.enterContext(self.broker())
        self.there = ("--bootstrap", self.node.address)
        self.do("topic", "create", "t", "--topic-config", "retention.ms=-1")

    def broker(self):
        return Chronikd(config=CONFIG)

    def do(self, *args, stdin=""):
        return self.ok(*self.there, "--timeout", 50, *args, stdin=stdin)

    def fails(self, code, text, *args, stdin=""):
        answer = ctl(*self.there, "--timeout", 50, *args, stdin=stdin)
        self.assertEqual(answer.code, code, f"{args}: {answer.err}")
        self.assertIn(text, answer.err, args)
        return answer

    def client(self, **config):
        return confluent_kafka.Producer({"bootstrap.servers": self.node.address, "log_level": 0, **config})

    def write(self, *records, topic="t", **config):
        producer = self.client(**config)
        for record in records:
            producer.produce(topic, **record)
        self.assertEqual(producer.flush(deadline_for(30)), 0)


class Produce(RecordsTest):
    def test_lines_after_the_brokers_death_are_named(self):
        """librdkafka's timers decide whether it reports these lines, so several commands run."""
        command = [CTL, *self.there, "--timeout", "5", "--format", "json", "produce", "t"]
        pipes = dict.fromkeys(("stdin", "stdout", "stderr"), subprocess.PIPE)
        with contextlib.ExitStack() as stack:
            runs = [stack.enter_context(subprocess.Popen(command, text=True, env=ENVIRONMENT, **pipes)) for _ in range(6)]
            for run in runs:
                print("a\nb", file=run.stdin, flush=True)
            wait_until(lambda: self.do("consume", "t").out.count("\n") == 12, 30, "the first lines are stored")
            self.node.kill()
            for run in runs:
                print("c\nd", file=run.stdin)
                run.stdin.close()
            for run in runs:
                counts, errors = json.load(run.stdout), run.stderr.read()
                self.assertEqual(run.wait(), 1, errors)
                self.assertLessEqual(counts["delivered"], 2)
                lines_read = int(errors.partition("the input after line ")[2].partition(" ")[0] or 4)
                self.assertEqual(counts["delivered"] + counts["failed"], lines_read, errors)
                self.assertRegex(errors, r"lines? [-\d]+ not confirmed")

    def test_unreadable_input_is_no_empty_input(self):
        folder = os.open(self.node.root, os.O_RDONLY)
        self.addCleanup(os.close, folder)
        run = subprocess.run([CTL, *self.there, "produce", "t"], stdin=folder, capture_output=True, text=True, env=ENVIRONMENT,
                             check=False)
        self.assertEqual(run.returncode, 1)
        self.assertIn("standard input cannot be read", run.stderr)

    def test_only_the_topic_limits_a_line(self):
        line = "x" * 2_000_000 + "\n"
        self.fails(1, "line 1 not stored: the batch is too large for the topic's max.message.bytes", "produce", "t", stdin=line)
        self.do("topic", "create", "large", "--topic-config", "max.message.bytes=5MB")
        self.do("produce", "large", stdin=line)
        self.assertEqual(self.do("consume", "large", "-f", "%S").out, "2000000")

    def test_partitioners(self):
        keys = [f"customer-{number}" for number in range(40)]
        for name, reference in ((None, "murmur2"), ("crc32", "consistent"), ("java", "murmur2"), ("fnv1a", "fnv1a")):
            topic = f"by-{name}"
            self.do("topic", "create", topic, "--partitions", 6)
            chosen = ("--partitioner", name) if name else ()
            sent = self.do("produce", topic, "-K:", *chosen, stdin="".join(f"{key}:\n" for key in keys))
            self.assertEqual(sent.err, "")
            self.write(*({"key": key} for key in keys), topic=topic, partitioner=reference)
            self.assertEqual(len(set(self.do("consume", topic, "-f", r"%k=%p\n").out.split())), len(keys), name)

    def test_keys_headers_and_tombstones(self):
        for options, line, expected in (
                (("-k", "a", "-H", "h=1=2", "-H", "bare"), "v", "a|v|h=1=2,bare|1"), (("-k", ""), "v", "|v||1"),
                (("-K:", "-Z"), "a:", "a|NULL||-1"), (("-K:",), "a:", "a|||0"), ((), "v", "NULL|v||1"),
                (("-f", r"[%k]\t%v;\n"), "[a]\tb;c;", "a|b;c||3")):
            self.do("produce", "t", *options, stdin=line + "\n")
            self.assertEqual(self.do("consume", "t", "--last", 1, "-Z", "-f", "%k|%s|%h|%S").out, expected, options)
        self.do("produce", "t", "-f", "%p %T %k %s", stdin=f"0 {NOON_MS} k two words")
        self.assertEqual(self.do("consume", "t", "-o6", "-f", r"%t %p %o %T %d %K 100%%\n").out,
                         f"t 0 6 {NOON_MS} 2020-01-01T12:00:00.000Z 1 100%\n")
        self.assertEqual(self.do("consume", "t", "-o2", "-n2", "-K=").out, "a=\na=\n")

    def test_flags_mean_what_they_mean_in_kcat(self):
        self.do("produce", "t", "-Z", "-K", r"\t", stdin="a\t1\n\t2\n")
        self.do("produce", "t", "-f", r"%k\x1f%s", stdin="c\x1f3\n")
        self.assertEqual(self.do("consume", "t", "-Z", "-K", r"\t", "-o", "-2").out, "NULL\t2\nc\t3\n")

    def test_a_file_from_any_editor_gives_the_same_records(self):
        forms = {("-K:", "-Z"): ["a:1", "b:"], ("-Z", "-f", "%k=%s;"): ["a=1;", "b=;"],
                 ("--json",): ['{"key": "a", "value": "1"}', '{"key": "b", "value": null}']}
        for options, lines in forms.items():
            self.do("produce", "t", *options, stdin="\ufeff" + "\r\n\r\n".join(lines) + "\r\n \r\n")
        self.assertEqual(self.do("consume", "t", "-Z", "-f", "%k=%s ").out, "a=1 b=NULL " * len(forms))

    def test_input_that_would_be_misread_is_refused(self):
        for text, options, line in (
                ("UTF-16", (), "a\n".encode("utf-16")), ("CR alone", (), b"a\rb\r"), ("only spaces", ("-K:", "-Z"), b"a: "),
                ("must not be empty", ("-K", ""), b"a"), ("timestamp 0", ("-f", "%T %s"), b"0 a"),
                ("not seconds", ("--json",), b'{"value": "", "timestamp_ms": 1577880000}'),
                ("did you mean 'timestamp_ms'", ("--json",), b'{"value": "", "timestamp": 1}'),
                ('unknown field "Value"', ("--json",), b'{"value": "", "headers": [{"key": "h", "Value": ""}]}'),
                ("given twice", ("--json",), b'{"value": "", "value": null}'), ("not UTF-8", ("--json",), b'{"value": "\xe4"}'),
                ("contradicts", ("--json",), b'{"value": "", "value_base64": ""}')):
            run = subprocess.run([CTL, *self.there, "produce", "t", *options], input=line, capture_output=True, env=ENVIRONMENT,
                                 check=False)
            self.assertEqual((run.returncode, text in run.stderr.decode()), (2, True), run)
        with open("/dev/zero", "rb") as endless:
            run = subprocess.run([CTL, *self.there, "produce", "t"], stdin=endless, capture_output=True, text=True,
                                 env=ENVIRONMENT, check=False)
        self.assertIn("line 1 is longer than", run.stderr)
        self.assertEqual(self.do("consume", "t").out, "")

    def test_only_an_option_skips_records_or_fields(self):
        lines = '{"topic": "u", "value": "other"}\n{"topic": "t", "value": "own"}\n'
        self.fails(1, "the same input for: u", "produce", "t", "--json", stdin=lines)
        self.do("produce", "t", "--json", "--skip-other-topics", stdin=lines)
        self.do("produce", "t", "--json", "--skip-unknown-fields", stdin='{"value": "own", "size": 3}')
        self.assertEqual(self.do("consume", "t").out, "own\n" * 3)

    def test_a_quota_delays_records_beyond_the_timeout(self):
        lines = ("x" * 999 + "\n") * 2500
        self.do("topic", "create", "full")
        self.do("produce", "full", stdin=lines)
        self.do("quota", "set", "--default-client-id", "producer_byte_rate=70kB", "consumer_byte_rate=70kB")
        with concurrent.futures.ThreadPoolExecutor() as pool:
            reading = pool.submit(self.ok, *self.there, "--timeout", 8, "consume", "full")
            self.assertEqual(self.ok(*self.there, "--timeout", 8, "produce", "t", stdin=lines).out, "2500 messages delivered\n")
            self.assertEqual(len(reading.result().out), len(lines))

    def test_mistakes_are_named(self):
        for text, *line in (("%x, which is not", "consume", "-f", "%x"), ("unknown escape", "consume", "-f", r"\q"),
                            ("single %", "consume", "-f", "%"), ("contradicts", "consume", "-f", "%s", "--format", "json"),
                            ("lacks the value", "produce", "-f", "%k"), ("no text that ends %k", "produce", "-f", "%k%s"),
                            ("%s twice", "produce", "-f", "%s %s"), ("one line", "produce", "-f", r"%k\n%s"),
                            ("line 1 does not have the form", "produce", "-f", "%k;%s"), ("no name", "produce", "-H", "=1"),
                            ("line 1 has 'a', which is no partition", "produce", "-f", "%p %s"),
                            ("contradicts", "produce", "-k", "k", "-f", "%k %s"), ("--until ''", "consume", "--until", "")):
            self.fails(2, text, *line, "t", stdin="a b\n")
        self.assertEqual(self.do("consume", "t").out, "")


class Consume(RecordsTest):
    def test_records_behind_a_transaction(self):
        self.do("produce", "t", stdin="a\nb\n")
        producer = self.client(**{"transactional.id": "x", "transaction.timeout.ms": 600_000})
        producer.init_transactions()
        producer.begin_transaction()
        producer.produce("t", "open")
        producer.flush()
        self.do("produce", "t", stdin="c\nd\n")
        for options, out, held in (((), "a b", "2 to 4"), (("--last", 1), "b", "2 to 4"), (("--from", 3), "", "3 to 4"),
                                   (("--until", 4), "a b", "2 to 3")):
            text = f"an open transaction holds back records of partition 0 (offsets {held})"
            self.assertEqual(self.fails(1, text, "consume", "t", *options).out.split(), out.split())
        self.fails(0, "warning: an open transaction", "consume", "t", "--isolation", "read_committed")
        for options, out in ((("--isolation", "read_uncommitted"), "a b open c d"), (("--until", 2), "a b"), (("-c2",), "a b"),
                             (("--isolation", "read_uncommitted", "--last", 1), "d"), (("--from", "end"), "")):
            answer = self.do("consume", "t", *options)
            self.assertEqual((answer.out.split(), answer.err), (out.split(), ""), options)
        producer.abort_transaction()
        wait_until(lambda: ctl(*self.there, "consume", "t").code == 0, 30, "the transaction has ended")
        self.assertEqual(self.do("consume", "t").out.split(), list("abcd"))


class Spelling(RecordsTest):
    def test_every_command_takes_every_position(self):
        self.write(*({"value": "v", "timestamp": NOON_MS + 1000 * number} for number in range(4)))
        commands = {
            ("consume", "t", "--from"): lambda out: 4 - out.count("\n"),
            ("consume", "t", "--until"): lambda out: out.count("\n"),
            ("group", "reset-offsets", "g", "--topic", "t", "--to"): lambda out: json.loads(out)["partitions"][0]["new_offset"],
            ("topic", "delete-records", "t", "--before"): lambda out: json.loads(out)["partitions"][0]["new_log_start_offset"]}
        positions = {"beginning": 0, "earliest": 0, "start": 0, "end": 4, "latest": 4, "3": 3, "1h": 4, "5000w": 0,
                     "2020-01-01T12:00:01Z": 1, f"@{NOON_MS + 1500}": 2, f"@{NOON_MS // 1000 + 3}": 3}
        for command, offset_in in commands.items():
            for where, offset in positions.items():
                self.assertEqual(offset_in(self.do("--format", "json", *command, where).out), offset, (command, where))
            self.fails(2, f"for a time, write @{NOON_MS}", *command, NOON_MS)
            self.fails(2, "'soon' is not beginning", *command, "soon")
        self.assertEqual(self.do("consume", "t", "--last", 2, "--until", 3, "-f", "%o").out, "12")
        self.fails(2, "for a time, write @", "group", "reset-offsets", "g", "--topic", "t", "--to", NOON_MS // 1000)

    def test_a_value_that_would_skip_or_delete_records_by_mistake_is_refused(self):
        self.do("produce", "t", stdin="a\n")
        reset = ("group", "reset-offsets", "g", "--execute", "--topic")
        for command in (("topic", "delete-records", "t", "--execute", "--before"), (*reset, "t", "--to"),
                        ("queue", "create", "q", "--topic", "t", "--from")):
            self.fails(2, "in the future", *command, f"@{NOON_MS}000")
            self.fails(2, "'2021-02-30' is not", *command, "2021-02-30")
            with mock.patch.dict(ENVIRONMENT, TZ="CET-1"):
                self.fails(2, "+0100 for local time", *command, "2021-02-03T12:00:00")
        self.fails(2, "beyond the end", *reset, "t", "--to", 2)
        self.fails(2, "must not be empty", *reset, "", "--to", "end")
        for value in ("retention.ms=0", "retention.ms=30", "retention.ms=604800", "retention.bytes=10"):
            for command in (("topic", "create", "u", "-c"), ("topic", "config", "set", "t")):
                self.fails(2, "write a unit", *command, value)
        self.fails(2, "write a unit", "broker", "config", "set", "log.retention.ms=168")
        self.assertEqual(self.do("consume", "t", "--until", "2999-01-01").out, "a\n")

        self.do("topic", "create", "short", "-c", "retention.ms=30ms", "-c", "retention.bytes=0B")
        declared = self.node.root / "cluster.toml"
        declared.write_text(self.do("export", "--only", "topics", "--prefix", "short").out)
        self.do("apply", declared, "--check")
        declared.write_text(declared.read_text().replace("30ms", "30"))
        self.fails(2, "write a unit", "apply", declared)

    def test_a_topic_in_use_is_deleted_only_by_force(self):
        for name, use, reason in (("written", "produce written", "it was written"),
                                  ("read", "group reset-offsets g --topic read --to end --execute", "group 'g' reads it"),
                                  ("jobs", "queue create q --topic jobs", "queue 'q' reads it")):
            self.do("topic", "create", name)
            self.do(*use.split(), stdin="a\n")
            self.fails(1, reason, "topic", "delete", name)
            self.do("topic", "delete", name, "--force")
        self.write({"value": "old", "timestamp": NOON_MS})
        self.do("topic", "delete", "t")

    def test_configs_take_units(self):
        declared = self.node.root / "cluster.toml"
        declared.write_text('[[topics]]\nname = "filed"\nconfigs."retention.ms" = "7d"\n')
        for owner, setting, change in (
                (("topic", "new"), "retention.ms=604800000", ("topic", "create", "new", "--config", "retention.ms=7d")),
                (("topic", "t"), "segment.bytes=67108864", ("topic", "config", "set", "t", "segment.bytes=64MiB")),
                (("topic", "filed"), "retention.ms=604800000", ("apply", declared, "--execute")),
                (("group", "g"), "consumer.session.timeout.ms=50000",
                 ("group", "config", "set", "g", "consumer.session.timeout.ms=50s"))):
            self.do(*change)
            key, value = setting.split("=")
            configs = self.do("--format", "json", owner[0], "config", "get", owner[1]).json["configs"]
            self.assertEqual(configs[key]["value"], value)
        self.assertNotIn("retention.ms", self.do("apply", declared).out)
        self.fails(2, "retention.ms: '1us' is not a whole number", "topic", "config", "set", "t", "retention.ms=1us")
        self.fails(1, "soon", "topic", "config", "set", "t", "retention.ms=soon")

    def test_every_option_with_a_unit_takes_units(self):
        command, checked = [], set()
        for line in self.ok("generate-docs").out.splitlines():
            if line.startswith("## "):
                command = ["topic", "list"] if line == "## Options of every command" else line.split()[1:]
            option, _, kind = line.removeprefix("| `").partition("`")[0].partition(" ")
            kind = kind.partition(":")[0]
            if option.startswith("--") and kind in ("SECONDS", "MS", "BYTES"):
                wanted = "a size" if kind == "BYTES" else "a duration"
                self.assertIn(f"'soon' is not {wanted}", ctl(*self.there, *command, option, "soon").err, (command, option))
                checked.add(option)
        self.assertLessEqual({"--timeout", "--within", "--idle", "--rate", "--interval-ms"}, checked)
        self.ok(*self.there, "--timeout", "2m", "topic", "list")
        self.assertIn("7200 not in range", ctl("--timeout", "2h", "topic", "list").err)
        self.assertIn("not a whole number of seconds", ctl("--timeout", "1500ms", "topic", "list").err)


class Copies(CtlTest):
    def test_json_records_keep_their_partitions_unless_they_are_placed_anew(self):
        with Chronikd() as node:
            there = ("--bootstrap", node.address)
            for name, partitions in (("few", 3), ("kept", 12), ("copy", 12), ("direct", 12), ("one", 1)):
                self.ok(*there, "topic", "create", name, "-p", partitions)
            for name in ("few", "direct"):
                self.ok(*there, "produce", name, "--partitioner", "java", "-K", ":",
                        stdin="".join(f"k{i}:v\n" for i in range(20)))
            lines = self.ok(*there, "--format", "json", "consume", "few").out
            self.ok(*there, "produce", "kept", "--json", "--partitioner", "crc32", stdin=lines)
            self.ok(*there, "produce", "copy", "--json", "--repartition", stdin=lines)
            self.assertIn("--repartition", ctl(*there, "produce", "one", "--json", stdin=lines).err)
            few, kept, copy, direct = (sorted(self.ok(*there, "consume", name, "-f", "%k %p\n").out.splitlines())
                                       for name in ("few", "kept", "copy", "direct"))
            self.assertEqual((len(copy), kept, copy), (20, few, direct))


if __name__ == "__main__":
    unittest.main()
