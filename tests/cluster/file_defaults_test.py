# SPDX-License-Identifier: Apache-2.0
"""Goal: a file's defaults of topics and groups hold, below the dynamic ones, and take no record that should stay."""

import contextlib
import os
import subprocess
import unittest

from archive_sinks import DirectorySink
from chronik_process import CHRONIKD, Chronikd, deadline_for
from cluster_nodes import Cluster, ClusterTest, ctl, read_all
from differential.wire import Connection
from record_batches import Record, make_batch
from share_members import GROUP_RESOURCE, ShareMember, configure
from single_requests import batch_of, create, new_topic, produce
from topic_configs import described_configs

TOPIC_SOURCE, DYNAMIC_DEFAULT_SOURCE, STATIC_SOURCE, DEFAULT_SOURCE = 1, 3, 4, 5
INVALID_CONFIG, RELEASE = 40, 2
POLICY = "CHRONIK_TOPIC_DEFAULTS_CLEANUP_POLICY"
QUICK_UPKEEP = '[broker]\nlog_cleaner_backoff = "100ms"\nlog_retention_check_interval = "100ms"\n'


def client_of(node):
    return contextlib.closing(Connection(node.address, deadline_for(30)))


def shown(node, resource, name, *resource_type):
    with client_of(node) as client:
        config = described_configs(client, resource, *resource_type)[name]
    return config["value"], config["config_source"]


class FileDefaults(ClusterTest):
    def test_a_default_stands_below_the_dynamic_one_and_spares_internal_topics(self):
        with Chronikd(config="[topic_defaults]\nmessage_timestamp_before_max_ms = '1h'\n") as node, client_of(node) as client:
            name = "message.timestamp.before.max.ms"
            create(client, new_topic("t"))
            self.assertNotEqual(produce(client, "t", batch_of([[]], timestamp=1))["error_code"], 0)
            self.assertEqual(shown(node, "t", name), ("3600000", STATIC_SOURCE))
            self.run_ctl(node, "group", "reset-offsets", "g", "--topic", "t", "--to", "0", "--execute")
            self.assertEqual(shown(node, "__consumer_offsets", name)[1], DEFAULT_SOURCE)
            self.run_ctl(node, "broker", "config", "set", f"log.{name}={2**62}")
            node.await_event(lambda: produce(client, "t", batch_of([[]], timestamp=1))["error_code"] == 0,
                             30, "an old record is taken")
            self.assertEqual(shown(node, "t", name)[1], DYNAMIC_DEFAULT_SOURCE)

    def test_a_default_of_compaction_compacts_and_lets_nothing_expire(self):
        config = QUICK_UPKEEP + "log_retention_ms = 1\n[topic_defaults]\ncleanup_policy = 'compact'\nmax_compaction_lag_ms = 1\n"
        with Chronikd(config=config) as node, client_of(node) as client:
            created = create(client, new_topic("t"), new_topic("expires", {"cleanup.policy": "delete"}))
            self.assertIn(("cleanup.policy", "compact"), [(config["name"], config["value"]) for config in created[0]["configs"]])
            for topic in ("t", "expires"):
                for value in (b"old", b"new"):
                    self.assertEqual(produce(client, topic, make_batch([Record(None, b"k", value, [])]))["error_code"], 0)
            node.await_event(lambda: read_all(node.address, "expires") == [], 60, "retention")
            node.await_event(lambda: read_all(node.address, "t") == [b"new"], 60, "compaction")
            self.assertEqual(shown(node, "t", "cleanup.policy"), ("compact", STATIC_SOURCE))
            self.assertIn("is not delete", ctl(node, "topic", "delete-records", "t", "--before", "1", "--execute").stderr)
            self.assertNotIn("compact", self.run_ctl(node, "export"))

    def test_existing_topics_follow_a_written_policy_and_lose_it_only_with_the_last_node(self):
        with Cluster() as cluster:
            first, second = cluster.nodes[1], cluster.nodes[2]
            for topic, *configs in (("t",), ("kept", "-c", "deletion.protection=true")):
                self.run_ctl(first, "topic", "create", topic, *configs)

            def restart(node, policy, expected):
                node.env.pop(POLICY, None)
                node.env |= {POLICY: policy} if policy else {}
                node.restart()
                second.await_event(lambda: shown(second, "t", "cleanup.policy")[0] == expected, 60, expected)
                self.assertEqual(shown(second, "kept", "cleanup.policy")[0], "delete")

            restart(first, "compact", "compact")
            restart(first, "delete", "delete")
            restart(first, "compact", "compact")
            restart(second, None, "compact")
            second.await_event(lambda: "topic_defaults.cleanup_policy" in ctl(second, "cluster", "health").stdout,
                               60, "the files differ")
            self.assertEqual(shown(second, "t", "cleanup.policy")[0], "compact")
            restart(first, None, "delete")

    def test_a_restored_topic_keeps_its_policy_under_another_default(self):
        undeletes = "[archive]\nkeep_deleted = '1h'\n"
        with DirectorySink() as sink, Chronikd(config=sink.config + undeletes, env={POLICY: "compact"}) as node:
            self.run_ctl(node, "topic", "create", "t")
            self.run_ctl(node, "topic", "delete", "t")
            node.env[POLICY] = "delete"
            node.restart()
            self.run_ctl(node, "topic", "restore", "t", "--wait")
            self.assertEqual(shown(node, "t", "cleanup.policy"), ("compact", TOPIC_SOURCE))

    def test_the_defaults_of_groups(self):
        config = ("[groups]\nconsumer_heartbeat_interval = '200ms'\nconsumer_session_timeout = '3s'\n"
                  "[queues]\ndelivery_count_limit = 2\nheartbeat_interval_ms = 300\n")
        with Chronikd(config=config) as node, client_of(node) as client:
            create(client, new_topic("t"))
            self.assertEqual(shown(node, "g", "consumer.session.timeout.ms", GROUP_RESOURCE), ("3000", STATIC_SOURCE))
            self.assertEqual(configure(client.ask, "g", {"consumer.heartbeat.interval.ms": 4000})["error_code"], INVALID_CONFIG)
            self.assertEqual(configure(client.ask, "g", {"consumer.session.timeout.ms": 1000})["error_code"], 0)
            configure(client.ask, "jobs", {"share.auto.offset.reset": "earliest"})
            produce(client, "t", batch_of([[]]))
            with contextlib.closing(ShareMember(node.address, "t", "jobs", "worker").join()) as worker:
                self.assertEqual(worker.beat()["heartbeat_interval_ms"], 300)
                self.assertEqual(worker.fetch(), [(0, 0, 1)])
                self.assertEqual(worker.fetch((0, 0, RELEASE)), [(0, 0, 2)])
                self.assertEqual(worker.acknowledge((0, 0, RELEASE)), 0)
                produce(client, "t", batch_of([[]]))
                self.assertEqual(worker.fetch(), [(1, 1, 1)])

    def test_topics_cannot_be_deleted_until_a_dynamic_config_allows_it(self):
        with Chronikd(config="[broker]\ndelete_topics = false\n") as node:
            self.run_ctl(node, "topic", "create", "t")
            for flags in ((), ("--accept-loss",)):
                self.assertNotEqual(ctl(node, "topic", "delete", "t", *flags).returncode, 0)
            self.run_ctl(node, "broker", "config", "set", "delete.topic.enable=true")
            self.run_ctl(node, "topic", "delete", "t")

    def test_clusters_with_one_chosen_id_are_told_apart(self):
        with Chronikd(config="cluster.id = 'shop'\n") as source, Chronikd(config="cluster.id = 'shop'\n") as copy:
            with client_of(copy) as client:
                self.assertEqual(client.ask("DescribeCluster", 0)["cluster_id"], "shop")
            self.assertIn("another cluster", ctl(copy, "--bootstrap", source.address, "cluster", "status").stderr)
            self.run_ctl(source, "topic", "create", "t")
            self.run_ctl(copy, "link", "create", "in", "--source", source.address, "--topics", "t")
            self.assertIn("this cluster itself",
                          ctl(copy, "link", "create", "own", "--source", copy.address, "--topics", "x").stderr)

    def test_a_value_that_a_topic_could_not_have_stops_the_start(self):
        for variables, reason in (({POLICY: "compacted"}, "must be one of compact|delete"),
                                  ({"CHRONIK_TOPIC_DEFAULTS_COMPRESSION_GZIP_LEVEL": "0"}, "must be 1 to 9"),
                                  ({"CHRONIK_TOPIC_DEFAULTS_MIN_COMPACTION_LAG_MS": "2",
                                    "CHRONIK_TOPIC_DEFAULTS_MAX_COMPACTION_LAG_MS": "1"}, "exceeds max.compaction.lag.ms"),
                                  ({"CHRONIK_QUEUES_SESSION_TIMEOUT_MS": "1s"}, "is not below queues.session_timeout_ms"),
                                  ({"CHRONIK_BROKER_INITIAL_TOPICS": "a:0"}, "is not TOPIC:PARTITIONS"),
                                  ({"CHRONIK_CLUSTER_ID": "a/b"}, "at most 128 letters")):
            checked = subprocess.run([CHRONIKD, "--trust-environment", "--check-config"], env=variables, capture_output=True,
                                     text=True, check=False)
            self.assertEqual(checked.returncode, os.EX_CONFIG, variables)
            self.assertIn(reason, checked.stderr)

    def test_health_warns_of_few_inodes(self):
        node = Chronikd(args=["--trust-environment"])
        disk = node.root / "disk"
        disk.mkdir()
        fill = f'mount -t tmpfs -o nr_inodes=5000,mode=700 none {disk} && (cd {disk} && seq 4700 | xargs touch) && exec "$@"'
        node.prefix = ["unshare", "-Urm", "sh", "-c", fill, "sh"]
        if subprocess.run([*node.prefix, "true"], check=False).returncode != 0:
            self.skipTest("needs user namespaces")
        (node.root / "stores.toml").write_text(f"[[stores]]\nname = 'small'\ndirectory = '{disk}/store'\n")
        node.args += ["--config", str(node.root / "stores.toml")]
        with node:
            self.await_warning(node, "of its inodes")


if __name__ == "__main__":
    unittest.main(verbosity=2)
