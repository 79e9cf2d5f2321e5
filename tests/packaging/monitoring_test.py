# SPDX-License-Identifier: Apache-2.0
"""Goal: the alerts fire, every query of the dashboard and of the manual returns data, and the status page works in a browser.

Method: a real Prometheus scrapes three brokers; headless Chromium loads the page. CHRONIK_TEST_SCREENSHOT names a file for
the picture of the manual.
"""

import json
import os
import re
import subprocess
import tempfile
import unittest
import urllib.parse

import confluent_kafka.admin

from archive_sinks import DirectorySink
from chronik_process import Chronikd, deadline_for, free_ports, wait_until
from cluster.observed_cluster import ObservedCluster
from cluster_nodes import Writer, admin, read_all
from peer_programs import SOURCE, Server, call, program
from share_members import ShareMember

RULES = [SOURCE / "packaging/prometheus" / name for name in ("alerts.yml", "recording_rules.yml")]
QUERIES = [
    'chronik_raft_commit_latency_ms{quantile="0.5"}', 'chronik_raft_commit_latency_ms{quantile="0.99"}',
    'chronik_raft_rpc_latency_ms{rpc="AppendEntries",quantile="0.99"}',
    'chronik_raft_rpc_errors_total{rpc="AppendEntries",error="timeout"}', 'chronik_raft_follower_lag{follower_id="2"}',
    'chronik_raft_election_count{partition="0"}', 'chronik_raft_election_latency_ms{partition="0"}',
    'chronik_raft_election_latency_ms{partition="0",quantile="0.99"}',
    'chronik_raft_election_latency_ms{quantile="0.99"}', 'chronik_raft_snapshot_count{partition="0"}',
    'chronik_raft_snapshot_size_bytes{partition="0"}', 'chronik_raft_snapshot_apply_latency_ms{partition="0"}',
    'chronik_raft_snapshot_apply_latency_ms{quantile="0.99"}']


class Prometheus(Server):
    def __init__(self, nodes):
        self.program = program("prometheus")
        super().__init__()
        [self.port] = free_ports(1)
        targets = [f"127.0.0.1:{node.http_port}" for node in nodes]
        (self.root / "config.yml").write_text(json.dumps({
            "global": {"scrape_interval": "1s", "evaluation_interval": "1s"}, "rule_files": list(map(str, RULES)),
            "scrape_configs": [{"job_name": "chronik", "static_configs": [{"targets": targets}]}]}))

    def command(self):
        return [self.program, "--config.file=config.yml", "--storage.tsdb.path=data",
                f"--web.listen-address=127.0.0.1:{self.port}"]

    def ready(self):
        return self.values("count(up == 1) == 3")

    def values(self, query):
        status, text = call(self.port, "GET", "/api/v1/query?" + urllib.parse.urlencode({"query": query}))
        assert status in (0, 200, 503), text
        results = json.loads(text)["data"]["result"] if status == 200 else []
        return [result["value"][1] for result in results if result["value"][1] != "NaN"]


class Rules(unittest.TestCase):
    def test_each_alert_fires_and_has_a_section_in_the_manual(self):
        cases = SOURCE / "tests/packaging/alerts_test.yml"
        subprocess.run([program("promtool"), "check", "rules", "--lint-fatal", *RULES], check=True)
        subprocess.run([program("promtool"), "test", "rules", cases], check=True)
        alerts = re.findall(r"alert: (\w+)", RULES[0].read_text())
        self.assertEqual(re.findall(r"- alertname: (\w+)", cases.read_text()), alerts)
        self.assertEqual(re.findall(r"(?m)^### (Chronik\w+)", (SOURCE / "docs/troubleshooting.md").read_text()), alerts)

    def test_the_panel_of_elections_counts_across_series_that_come_and_go(self):
        panels = json.loads((SOURCE / "packaging/grafana/chronik_raft_dashboard.json").read_text())["panels"]
        [query] = [panel["targets"][0]["expr"] for panel in panels if panel["title"] == "Elections won"]
        topics = {"deleted": "5 stale", "kept": "3 7", "new": "_ 2", "recreated": "9 1", "quiet": "6 6"}
        case = {"interval": "1m",
                "input_series": [{"series": f'chronik_raft_election_count{{job="j",node_id="1",topic="{topic}"}}',
                                  "values": values} for topic, values in topics.items()],
                "promql_expr_test": [{"expr": query.replace("$job", "j").replace("$__interval", "1m"), "eval_time": "1m",
                                      "exp_samples": [{"labels": '{node_id="1"}', "value": 4 + 2 + 1}]}]}
        subprocess.run([program("promtool"), "test", "rules", "/dev/stdin"], input=json.dumps({"tests": [case]}), text=True,
                       check=True)


class Queries(unittest.TestCase):
    @staticmethod
    def cause_elections_and_a_snapshot(cluster):
        """A node is down while retention cuts off the log that it lacks."""
        client = confluent_kafka.admin.AdminClient({"bootstrap.servers": cluster.addresses, "log_level": 0})
        short = confluent_kafka.admin.NewTopic("short", 1, config={"retention.ms": "1"})
        client.create_topics([short], operation_timeout=deadline_for(20))["short"].result()
        gone = cluster.nodes[wait_until(lambda: max(0, cluster.leaders("t", 1)[0]), 30, "a leader")]
        gone.kill()
        others = [node for node in cluster.nodes.values() if node is not gone]

        def is_cut_off():
            cluster.fill("short", 1, 10)
            found = [admin(node, "GET", "/v1/partitions?topic=short")[1]["partitions"][0] for node in others]
            return all(partition["local"]["first_index"] > 10 for partition in found)
        wait_until(is_cut_off, 30, "the log is cut off")
        gone.start()

    def test_every_query_returns_data(self):
        more = "[broker]\nlog_retention_check_interval = '200ms'\n" + self.enterContext(DirectorySink()).config
        more += "[cluster.datacenters]\nlocal = 'east'\nreplication_mode = 'async'\n"
        with ObservedCluster(more) as cluster, Prometheus(cluster.nodes.values()) as prometheus:
            cluster.create("t", 3)
            cluster.fill("t", 3, 10)
            cluster.commit("g", "t", [1, 2, 3])
            self.cause_elections_and_a_snapshot(cluster)
            read_all(cluster.addresses, "t")
            self.assertEqual(cluster.partitions("no valid name", 1), {})  # counts as a request error
            members = [ShareMember(node.address, "t", "queue", "m") for node in cluster.nodes.values()]
            wait_until(lambda: any(member.beat()["error_code"] == 0 for member in members), 30, "a share group")
            for member in members:
                member.close()
            link = {"name": "l", "source": self.enterContext(Chronikd()).address, "topics": "copied", "groups": "copied"}
            self.assertEqual(admin(cluster.nodes[1], "POST", "/v1/links/create", link)[0], 200)
            writer = Writer(cluster.addresses, "t")
            self.addCleanup(writer.stop)
            panels = json.loads((SOURCE / "packaging/grafana/chronik_raft_dashboard.json").read_text())["panels"]
            for template in [target["expr"] for panel in panels for target in panel["targets"]] + QUERIES:
                query = template.replace("$job", "chronik").replace("$__rate_interval", "1m").replace("$__interval", "2s")
                wait_until(lambda query=query: prometheus.values(query), 30, f"data for {query}")
            writer.stop()


class StatusPage(unittest.TestCase):
    def browse(self, node, path, *options):
        with tempfile.TemporaryDirectory() as profile:
            # The browser resolves no name, so that it reaches nothing but the broker.
            return subprocess.run(
                [program("chromium"), "--headless", "--no-sandbox", "--disable-gpu", "--disable-background-networking",
                 "--host-resolver-rules=MAP * ~NOTFOUND , EXCLUDE 127.0.0.1", "--no-proxy-server", "--hide-scrollbars",
                 f"--user-data-dir={profile}", *options, f"http://127.0.0.1:{node.http_port}{path}"],
                capture_output=True, text=True, check=True, timeout=deadline_for(60)).stdout

    def test_names_stay_text_and_an_outage_is_shown(self):
        program("chromium")
        with ObservedCluster(racks=True) as cluster:
            for topic, partitions in (("orders", 12), ("payments", 6)):
                cluster.create(topic, partitions)
                cluster.fill(topic, partitions, 200)
            cluster.commit("billing", "orders", [150] * 12)
            cluster.commit("audit", "payments", [200] * 6)
            cluster.nodes[3].kill()
            node = cluster.nodes[1]
            wait_until(lambda: "<td>600</td>" in (page := node.http("/")[1]) and "audit" in page and "leaderless" not in page, 30,
                       "the leaders have moved")
            if picture := os.environ.get("CHRONIK_TEST_SCREENSHOT"):
                self.browse(node, "/", f"--screenshot={picture}", "--window-size=1120,1100")
            cluster.commit("<img src=x onerror=document.title='owned'>", "orders", [0])
            wait_until(lambda: "onerror" in node.http("/")[1], 30, "the group is listed")
            document = self.browse(node, "/", "--dump-dom")
            for expected in ("<title>chronik: unhealthy</title>", "dead_broker", "&lt;img src=x", "chronik.log.wal"):
                self.assertIn(expected, document)
            self.assertNotIn("<img", document)
            self.assertEqual(self.browse(node, "/topics/orders", "--dump-dom").count("<tr>"), 13)


if __name__ == "__main__":
    unittest.main(verbosity=2)
