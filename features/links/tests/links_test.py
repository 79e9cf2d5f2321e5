# SPDX-License-Identifier: Apache-2.0
"""Goal: a link copies another cluster at the same offsets, stops at a source that does not fit, and hands over safely. (B23)

Method: real brokers on both sides. The swarm covers faults, and interop_links_test.py has Apache Kafka as the source.
"""

import contextlib
import json
import pathlib
import shutil
import socket
import unittest

from confluent_kafka.admin import AdminClient, NewPartitions

from chronik_process import Chronikd, wait_until
from cluster_nodes import Cluster, admin, await_healthy, ctl, read_all
from links import QUICK, SMALL, LinkTest, create, send, status
from secure_nodes import CLUSTER, DESCRIBE, READ, TOPIC, SecureNode, allow, connect, set_password

DESCRIBE_CONFIGS = 10


def link_threads(node):
    names = []
    for comm in pathlib.Path(f"/proc/{node.process.pid}/task").glob("*/comm"):
        with contextlib.suppress(OSError):  # the thread has ended
            names.append(comm.read_text().strip())
    return names.count("link")


class Clusters(LinkTest):
    def test_a_move_under_load_and_kills(self):
        source = self.enterContext(Cluster(more=SMALL + '[broker]\nlog_cleaner_backoff = "200ms"\n'))
        cluster = self.enterContext(Cluster(more=SMALL))
        await_healthy([*source.nodes.values(), *cluster.nodes.values()])

        def restart_leader(topic):
            victim = source.nodes[wait_until(lambda: self.settled(source.leaders(topic, 1)), 30, "a leader")[0]]
            victim.kill()
            victim.start()

        self.check_move(source.addresses, restart_leader, cluster)


class TwoNodes(LinkTest):
    def setUp(self):
        config = SMALL + "[security]\nauthorization = false\n"
        self.source, self.node = (self.enterContext(Chronikd(config=config)) for _ in range(2))
        create(self.source.address, "t")
        send(self.source.address, "t", [b"1", b"2"])

    def start_link(self, *options):
        self.link(self.node, "create", "--source", self.source.address, "--topics", ".*", *options)
        self.link(self.node, "status", "--wait")

    def await_values(self, topic, values):
        self.node.await_event(lambda: ctl(self.node, "consume", topic).stdout.split() == values, 60, values)


class Kit(TwoNodes):
    def test_link_kafka_keeps_its_contract(self):
        send(self.source.address, "t", [b"3"])
        self.run_ctl(self.source, "topic", "delete-records", "t", "--before", 1, "--execute")
        self.check_kit(self.source.address, "t")


class Operations(TwoNodes):
    def test_it_follows_the_source_and_promotes_single_topics(self):
        source, node = self.source, self.node
        maps = pathlib.Path(f"/proc/{node.process.pid}/maps")
        self.assertNotIn("link_kafka", maps.read_text())
        self.start_link()
        self.assertIn("link_kafka", maps.read_text())
        self.link(node, "pause")
        node.await_event(lambda: "link_paused" in json.dumps(admin(node, "GET", "/v1/cluster/health")), 30, "a warning")
        for refused, why in (("promote", "is paused"), ("delete", "still has topic 't'")):
            self.assertIn(why, ctl(node, "link", refused, "move").stderr)
        for each in (node, source):
            client = AdminClient({"bootstrap.servers": each.address, **QUICK})
            self.assertEqual("is linked" in str(client.create_partitions([NewPartitions("t", 2)])["t"].exception()), each is node)
        self.run_ctl(source, "topic", "config", "set", "t", "retention.ms=123456789")
        create(source.address, "later")
        node.restart()
        self.link(node, "resume", "--rate", 100000)
        self.link(node, "promote", "--topic", "t", "--wait")
        self.assertEqual([(t["name"], t["phase"], t["partitions"]) for t in status(node)["topics"]],
                         [("later", "copying", 1), ("t", "promoted", 2)])
        self.assertIn("123456789", self.run_ctl(node, "topic", "config", "get", "t"))
        # The first producer of each cluster has the same id.
        self.assertEqual(send(node.address, "t", [b"3", b"4"]), [])
        for topic in ("t", "later"):
            send(source.address, topic, [b"x"])
        self.await_values("later", ["x"])
        self.assertEqual(read_all(node.address, "t"), [b"1", b"2", b"3", b"4"])
        self.assertEqual(node.terminate(), 0)
        self.run_ctl(node, "log", "verify")

    def copy_a_record_that_the_backup_lacks(self):
        self.source.terminate()
        shutil.copytree(self.source.data_dir, self.source.root / "backup")
        self.source.start()
        send(self.source.address, "t", [b"3"])
        self.start_link()

    def restore_source(self):
        self.source.terminate()
        shutil.rmtree(self.source.data_dir)
        (self.source.root / "backup").rename(self.source.data_dir)
        self.source.start()

    def test_a_source_that_is_restored_during_a_pause_stops_the_copy(self):
        source, node = self.source, self.node
        self.copy_a_record_that_the_backup_lacks()
        self.link(node, "pause")
        node.await_event(lambda: "link_paused" in json.dumps(admin(node, "GET", "/v1/cluster/health")), 30, "a warning")
        # A fetch that began before the pause would fail at the restart, and so reveal it. Its thread ends afterwards.
        wait_until(lambda: not link_threads(node), 30, "the link closes its sessions")
        self.restore_source()
        for value in (b"x", b"y"):
            send(source.address, "t", [value])
        self.link(node, "resume")
        self.await_problem(node, "the source was truncated")
        self.assertEqual(read_all(node.address, "t"), [b"1", b"2", b"3"])

    def test_a_truncated_source_cannot_delete_the_records_that_it_has_lost(self):
        source, node = self.source, self.node
        self.copy_a_record_that_the_backup_lacks()
        self.restore_source()
        self.await_problem(node, "the source was truncated")
        send(source.address, "t", [b"x", b"y"])
        self.run_ctl(source, "topic", "delete-records", "t", "--before", 4, "--execute")
        self.await_problem(node, "has since deleted all offsets before 3")
        self.assertEqual(read_all(node.address, "t"), [b"1", b"2", b"3"])

    def test_a_source_that_is_truncated_or_replaced_costs_no_record(self):
        source, node = self.source, self.node
        self.copy_a_record_that_the_backup_lacks()
        self.restore_source()
        self.await_problem(node, "the source was truncated")
        send(source.address, "t", [b"x"])
        send(source.address, "t", [b"y"])
        node.restart()
        node.await_event(lambda: "t-0: the source was truncated" in json.dumps(admin(node, "GET", "/v1/cluster/health")),
                         60, "health")
        node.await_event(lambda: 'chronik_link_stuck{link="move"} 1' in node.http("/metrics")[1], 30, "the gauge")
        self.assertIn("the records at offset 2 differ", ctl(node, "link", "verify", "move", "--within", 0).stdout)
        self.run_ctl(source, "topic", "delete", "--force", "t")
        self.await_problem(node, "no longer has the topic")
        create(source.address, "t")
        self.await_problem(node, "topic was replaced")
        source.terminate()
        shutil.rmtree(source.data_dir)
        source.start()
        self.await_problem(node, f"cluster {status(node)['source_cluster']} was replaced")
        source.freeze()
        self.accept_loss(node, "link", "promote", "move", "--wait", announced="t: .* offsets")
        source.kill()
        self.assertEqual(read_all(node.address, "t"), [b"1", b"2", b"3"])

    def test_the_rate_holds_a_copy_back_until_it_is_lifted(self):
        values = ["x" * 10000, "y"]
        create(self.source.address, "slow")
        for value in values:
            send(self.source.address, "slow", [value])
        self.link(self.node, "create", "--source", self.source.address, "--topics", "slow", "--rate", 1)
        self.await_values("slow", values[:1])
        self.link(self.node, "resume", "--rate", 0)
        self.await_values("slow", values)

    def test_check_names_what_is_wrong(self):
        create(self.node.address, "t")
        create(self.source.address, "u", config={"min.insync.replicas": "2"})
        closed = self.enterContext(socket.socket())
        closed.bind(("127.0.0.1", 0))
        for options, said in (({}, "topic 't' exists here already"), ({"--topics": "("}, "pattern '('"),
                              ({"--source": "nowhere"}, "HOST:PORT"), ({"--source": self.node.address}, "this cluster itself"),
                              ({"--source": f"127.0.0.1:{closed.getsockname()[1]}"}, "connect"),
                              ({"--source-config": self.node.root / "absent"}, "absent"), ({"--rate": -1}, '"rate"')):
            for command in ("check", "create"):
                given = {"--source": self.source.address, "--topics": ".*"} | options
                words = [word for pair in given.items() for word in pair]
                refused = ctl(self.node, "link", command, "move", *words)
                self.assertTrue(refused.returncode != 0 and said in refused.stdout + refused.stderr, refused)
        usable = ("--source", self.source.address, "--topics", ".*", "--exclude", "t")
        self.assertRegex(self.link(self.node, "check", *usable), "(?s)topics: u\n.*min.insync.replicas=2 is not copied")
        self.assertEqual(admin(self.node, "GET", "/v1/links"), (200, {"links": []}))

    def test_a_secured_source_is_read_with_few_rights_and_no_password_is_stored(self):
        source, password = self.enterContext(SecureNode(authorization=True)), "a-rare-passw0rd"
        create(source.address, "t")
        send(source.address, "t", [b"1"])
        file = source.root / "link.properties"
        options = ("--source", source.address_of("SASL_SSL"), "--source-config", file, "--topics", ".*", "--acls")

        def check(mechanism, secret=password):
            file.write_text(f"security.protocol=SASL_SSL\nssl.ca.location={source.authority.cert}\nsasl.mechanism={mechanism}\n"
                            f"sasl.username=link\nsasl.password={secret}\n")
            return ctl(self.node, "link", "check", "move", *options).stdout

        with contextlib.closing(connect(source.address)) as connection:
            set_password(connection, "link", password)
            self.assertIn("authentication of user 'link'", check("PLAIN", password + "x"))
            allow(connection, "User:link", READ, TOPIC, "t")
            self.assertIn("TOPIC_AUTHORIZATION_FAILED for the configs of topic 't'", check("PLAIN"))
            allow(connection, "User:link", DESCRIBE_CONFIGS, TOPIC, "t")
            allow(connection, "User:link", DESCRIBE, CLUSTER, "kafka-cluster")
        self.assertIn("can be created", check("SCRAM-SHA-512"))
        self.link(self.node, "create", *options)
        self.await_values("t", ["1"])
        self.link(self.node, "verify")
        self.assertEqual(len(admin(self.node, "GET", "/v1/acls")[1]["acls"]), 2)
        self.assertEqual(self.node.terminate(), 0)
        self.assertNotIn(password, self.node.log)
        self.assertEqual([p for p in self.node.root.rglob("*") if p.is_file() and password.encode() in p.read_bytes()], [])


if __name__ == "__main__":
    unittest.main(verbosity=2)
