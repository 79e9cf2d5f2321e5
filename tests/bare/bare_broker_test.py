# SPDX-License-Identifier: Apache-2.0
"""Goal: the kernel alone is a Kafka broker, and it refuses data that needs a feature without losing any. (B29)

Method: chronikd, linked without features, and the usual one on the same data directory.
"""

import contextlib
import pathlib
import shutil
import subprocess
import tempfile
import unittest

import confluent_kafka

from archive_sinks import chosen_sink
from chronik_process import BUILD, Chronikd, deadline_for
from cluster.archive_test import settings
from cluster_nodes import ClusterTest, SteadyCluster, admin, await_healthy, read_all
from link_pair import CONFIG, ask, committed
from links import QUICK, create, send
from share_members import ACCEPT, ShareMember

BARE = BUILD / "test/chronikd_bare"
VALUES = [b"a", b"b", b"c"]
SHARE_FETCH, EXIT_NEEDS_OPERATOR = 78, 78


class BareCluster(SteadyCluster):
    def make_node(self, number, client, config):
        node = super().make_node(number, client, config)
        node.program = BARE
        return node


class BareBroker(ClusterTest):
    def with_topic(self, program=None, config=CONFIG):
        node = Chronikd(config=config)
        node.program = program
        self.enterContext(node)
        create(node.address, "t")
        send(node.address, "t", VALUES)
        return node

    def assert_refused(self, node, feature):
        self.assertEqual(node.terminate(), 0)
        node.program = BARE
        node.launch()
        self.assertEqual(node.process.wait(deadline_for(30)), EXIT_NEEDS_OPERATOR)
        self.assertIn(f"built without the feature '{feature}'", node.log)
        node.program = None
        node.start()
        self.assertEqual(read_all(node.address, "t"), VALUES)

    def test_it_serves_producers_and_groups_and_nothing_of_a_feature(self):
        node = self.with_topic(BARE)
        options = {"bootstrap.servers": node.address, "group.id": "g", "auto.offset.reset": "earliest", **QUICK}
        with contextlib.closing(confluent_kafka.Consumer(options)) as consumer:
            consumer.subscribe(["t"])
            self.assertEqual([one.value() for one in consumer.consume(len(VALUES), deadline_for(30))], VALUES)
            consumer.commit(asynchronous=False)
        self.assertEqual(committed(node, "g", "t"), len(VALUES))
        self.assertNotIn(SHARE_FETCH, [api["api_key"] for api in ask(node, "ApiVersions", 0)["api_keys"]])
        for path in ("/v1/links", "/v1/queues", "/v1/balance", "/v1/datacenters", "/v1/archive", "/v1/deleted-topics"):
            self.assertEqual(admin(node, "GET", path)[0], 404, path)
        for command in ("cluster status", "cluster health", "support-bundle", "topic describe t"):
            self.run_ctl(node, *command.split())

    def test_a_cluster_replaces_a_node_and_serves_transactions(self):
        cluster = self.enterContext(BareCluster(3, "[groups]\noffsets_topic_partitions = 1\n"
                                                   "[transactions]\nstate_topic_partitions = 1\n"))
        cluster.create("t")
        producer = confluent_kafka.Producer({"bootstrap.servers": cluster.addresses, "transactional.id": "x", "log_level": 0})
        producer.init_transactions(deadline_for(60))

        def write(value, end):
            producer.begin_transaction()
            producer.produce("t", value)
            producer.flush(deadline_for(60))
            end(deadline_for(60))
        write(b"a", producer.commit_transaction)
        write(b"aborted", producer.abort_transaction)

        cluster.nodes[cluster.add_node()].start(30)
        self.run_ctl(cluster.nodes[1], "cluster", "decommission", 3, "--wait")
        cluster.nodes[3].terminate()
        write(b"b", producer.commit_transaction)

        await_healthy([cluster.nodes[1]])
        cluster.nodes[2].kill()
        shutil.rmtree(cluster.nodes[2].data_dir)
        cluster.nodes[2].start(30)
        await_healthy([cluster.nodes[number] for number in (1, 2, 4)])
        write(b"c", producer.commit_transaction)
        self.assertEqual(sorted(cluster.partitions("t", 1)[0].replicas), [1, 2, 4])
        cluster.nodes[1].await_event(lambda: read_all(cluster.addresses, "t") == VALUES, 30, "the committed records")

    def test_it_refuses_a_paused_balancer(self):
        node = self.with_topic()
        self.run_ctl(node, "balance", "pause")
        self.assert_refused(node, "balancer")

    def test_it_refuses_a_restore(self):
        node = Chronikd(["--restore"], settings(self.enterContext(chosen_sink()), "1h"))
        self.addCleanup(shutil.rmtree, node.root)
        node.program = BARE
        node.launch()
        self.assertEqual(node.process.wait(deadline_for(30)), EXIT_NEEDS_OPERATOR)
        self.assertIn("--restore: this program was built without the feature 'archive'", node.log)
        self.assertFalse((node.data_dir / "identity.json").exists())

    def test_it_refuses_a_kept_topic(self):
        config = settings(self.enterContext(chosen_sink()), "1h")
        node = self.with_topic(config=config.replace("[archive]", "[archive]\nkeep_deleted = '7d'"))
        create(node.address, "gone")
        send(node.address, "gone", VALUES)
        self.run_ctl(node, "topic", "delete", "--force", "gone")
        (node.root / "chronik.toml").write_text(config)
        self.assert_refused(node, "archive")
        self.run_ctl(node, "topic", "restore", "gone", "--wait")
        self.assertEqual(read_all(node.address, "gone"), VALUES)

    def test_it_refuses_the_settings_and_plugins_of_features_before_it_writes(self):
        for text, key, feature in (
            ('[log]\nslow_request = "2s"', "log.slow_request", "diagnostics"),
            ('[balancer]\ntraffic_floor = "2MiB"', "balancer.traffic_floor", "balancer"),
            ('[cluster.datacenters]\nlocal = "east"', "cluster.datacenters.local", "datacenters"),
            ('[archive]\nkeep_deleted = "7d"', "archive.keep_deleted", "archive"),
            ('[plugins.link_source]\nplugin = "link_kafka"', "plugins.link_source.plugin", "links"),
            ('[plugins.client_metrics]\nplugin = "telemetry_otlp"', "plugins.client_metrics.plugin", "telemetry"),
            ('[plugins.topic_policy]\nplugin = "policy_rules"', "plugins.topic_policy.plugin", "policies"),
            ('[validators.v]\nplugin = "validator_schema"', "validators.v.plugin", "validators"),
            ('[[validators]]\nname = "v"\nplugin = "validator_schema"', "validators", "validators"),
        ):
            with self.subTest(key), tempfile.TemporaryDirectory() as directory:
                config = pathlib.Path(directory, "c.toml")
                config.write_text(text)
                command = [BARE, "--config", config, "--data-dir", config.with_name("data"), "--listen", "127.0.0.1:0"]
                ended = subprocess.run(command, capture_output=True, text=True, timeout=deadline_for(30), check=False)
                self.assertEqual(ended.returncode, EXIT_NEEDS_OPERATOR)
                self.assertIn(f": {key}: this program was built without the feature '{feature}'", ended.stderr)
                self.assertEqual(list(config.parent.iterdir()), [config])

    def test_it_refuses_a_queue(self):
        node = self.with_topic()
        self.run_ctl(node, "queue", "create", "g", "--topic", "t")
        with contextlib.closing(ShareMember(node.address, "t", "g", "m").join()) as member:
            member.fetch(max_records=1)
            self.assertEqual(member.acknowledge((0, 0, ACCEPT)), 0)
        self.assert_refused(node, "queues")
        with contextlib.closing(ShareMember(node.address, "t", "g", "m").join()) as member:
            self.assertEqual(member.fetch(), [(1, 2, 1)])

    def test_it_refuses_a_link(self):
        source, node = self.with_topic(), self.enterContext(Chronikd(config=CONFIG))
        self.run_ctl(node, "link", "create", "l", "--source", source.address, "--topics", "t")
        self.run_ctl(node, "link", "status", "l", "--wait")
        self.assert_refused(node, "links")
        send(source.address, "t", [b"d"])
        self.run_ctl(node, "link", "status", "l", "--wait")
        self.assertEqual(read_all(node.address, "t"), [*VALUES, b"d"])


if __name__ == "__main__":
    unittest.main(verbosity=2)
