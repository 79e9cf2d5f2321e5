# SPDX-License-Identifier: Apache-2.0
"""Goal: chronikctl does the tasks of Kafka's scripts: transactions, configs, log levels, offsets and moves between stores.

Method: real brokers. A proxy stands in for a coordinator that has lost a transaction, by changing its id in listings.
"""

import tempfile
import threading
import unittest

from chronik_process import Chronikd, wait_until
from cli.ctl_test import CtlTest, ctl
from cli.lost_responses_test import Proxy
from clients.transactions_test import CONFIG, transactional, values, write
from cluster_nodes import SteadyCluster


class ForgetfulProxy(Proxy):
    def forwarded(self, request, response):
        list_transactions = 66
        return response.replace(b"stuck", b"other") if int.from_bytes(request[4:6]) == list_transactions else response


class Tasks(CtlTest):
    def run_line(self, line):
        return ctl("--timeout", 50, "--bootstrap", self.address, "--format", "json", *line.split())

    def command(self, line):
        answer = self.run_line(line)
        self.assertEqual(answer.code, 0, answer.err)
        return answer.json

    def plant(self):
        """Leaves the transaction `stuck` open, and returns the committed values that wait behind it."""
        self.command("topic create t --partitions 3")
        for name in ("stuck", "later"):
            producer = transactional(self.address, name, **{"transaction.timeout.ms": 900000})
            producer.begin_transaction()
            written = write(producer, name, 2)
        producer.commit_transaction(120)
        wait_until(lambda: len(self.problems()) == 1, 60, "the commit is complete")
        return written

    def problems(self, idle=0):
        listed = self.command(f"transaction list --idle {idle}")["transactions"]
        return [(one["transactional_id"], one["problem"]) for one in listed]

    def abort(self, which, waiting):
        self.assertFalse(self.command(f"transaction abort {which}")["aborted"])
        self.assertEqual([one["first_offset"] for one in self.command(f"transaction describe {which}")["partitions"]], [0, 0])
        self.command(f"transaction abort {which} --execute")
        wait_until(lambda: values(self.address) == waiting, 60, "the later transaction is read")
        self.assertEqual(self.problems(), [])

    def test_an_abandoned_transaction_is_named_and_aborted(self):
        self.address = self.enterContext(Chronikd(config=CONFIG)).address
        waiting = self.plant()
        self.assertEqual((self.problems(), self.problems(idle=3600)), ([("stuck", "abandoned")], [("stuck", None)]))
        self.assertIn("in state CompleteCommit", self.run_line("transaction abort later --execute").err)
        self.abort("stuck", waiting)

    def test_a_hanging_transaction_is_named_and_aborted(self):
        proxy = self.enterContext(ForgetfulProxy(("127.0.0.1", 0), None))
        self.address = f"127.0.0.1:{proxy.server_address[1]}"
        proxy.node = self.enterContext(Chronikd(args=["--advertised-listener", self.address], config=CONFIG))
        threading.Thread(target=proxy.serve_forever, args=(0.01,), daemon=True).start()
        self.addCleanup(proxy.shutdown)
        waiting = self.plant()
        self.assertEqual(self.problems(), [(None, "hanging")])
        self.abort(f"--producer-id {self.command('transaction list')['transactions'][0]['producer_id']}", waiting)

    def test_a_transaction_that_an_acl_hides_is_not_taken_for_hanging(self):
        node = self.enterContext(Chronikd(config=CONFIG + "[security]\nauthorization = true\n"))
        self.address = node.address
        acl = ("acl", "create", "--operation", "all", "--transactional-id")
        self.ask(node, *acl, "*", "--topic", "*", "--cluster", "--allow-principal", "User:*")
        self.plant()
        self.ask(node, *acl, "stu", "--prefixed", "--deny-principal", "User:*")
        [hidden] = self.command("transaction list")["transactions"]
        self.assertEqual((hidden["state"], hidden["problem"]), ("Unknown", None))
        self.assertIn("may still commit", self.run_line(f"transaction abort --producer-id {hidden['producer_id']} --execute").err)

    def test_configs_and_log_levels_of_a_cluster(self):
        self.address = self.enterContext(SteadyCluster(3)).nodes[1].address
        self.command("broker config set log.retention.ms=7000000")
        self.command("broker config set max.connections=77 --broker 2")
        self.command("broker config delete max.connections --broker 2 --validate-only")
        self.assertIn("node 2 keeps its own max.connections=77", self.run_line("broker config get").err)
        self.assertIn("'max.conections'", self.run_line("broker config delete max.conections").err)
        shared = {"log.retention.ms": {"value": "7000000", "from": "cluster"}}
        self.assertEqual(self.command("broker config get")["configs"], shared)
        self.assertEqual(self.command("broker config get --broker 2")["configs"],
                         shared | {"max.connections": {"value": "77", "from": "broker"}})
        wait_until(lambda: len(self.command("broker log-level warn")["brokers"]) == 3, 60, "all brokers are listed")
        self.command("broker log-level debug --broker 3")
        self.assertEqual([self.command(f"broker log-level --broker {node}")["brokers"][0]["level"] for node in (2, 3)],
                         ["warn", "debug"])

    def test_configs_and_offsets_of_groups(self):
        self.address = self.enterContext(Chronikd(config=CONFIG)).address
        self.command("group config set g consumer.session.timeout.ms=50000")
        self.assertEqual(self.command("group config get g")["configs"]["consumer.session.timeout.ms"]["value"], "50000")
        for topic in "ab":
            self.command(f"queue create q --topic {topic}")
            self.command(f"group reset-offsets g --topic {topic} --to earliest --execute")
        for group in "gq":
            self.command(f"group delete-offsets {group} --topic a")
            self.assertEqual({one["topic"] for one in self.command(f"group describe {group}")["partitions"]}, {"b"})

    def test_a_replica_moves_between_stores(self):
        directory = self.enterContext(tempfile.TemporaryDirectory())
        node = self.enterContext(Chronikd(config=f'[[stores]]\nname = "second"\ndirectory = "{directory}"\n'))
        self.ask(node, "topic", "create", "t", "--partitions", 1)
        for store, count in (("second", 1), ("default", 0)):
            self.ask(node, "store", "move", store, "--topic", "t", "--partition", 0)
            wait_until(lambda count=count: self.ask(node, "store", "list", "--wait")["stores"][1]["replicas"] == count,
                       60, "the move")


if __name__ == "__main__":
    unittest.main()
