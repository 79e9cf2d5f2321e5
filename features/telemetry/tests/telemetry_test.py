# SPDX-License-Identifier: Apache-2.0
"""Goal: subscribed clients' metrics reach the collector, bad pushes get Kafka's errors, and a dead collector only warns.

Method: single requests to a real broker with telemetry_otlp, and a mock collector. The interval is an hour, so a second push
is always early. interop_telemetry_test.py covers real clients.
"""

import base64
import contextlib
import gzip
import json
import pathlib
import re
import subprocess
import tempfile
import threading
import unittest

import lz4.frame
import otlp
import snappy
import zstandard
from mock_collector import DISCONNECT, HANG, Collector, Response, partial_success

from broker_metrics import total
from chronik_process import BUILD, Chronikd, deadline_for
from cluster_nodes import ClusterTest, admin, await_healthy, ctl
from differential.wire import encode_request
from secure_nodes import CLUSTER, Authority, SecureNode, allow, connect, login, set_password

SUBSCRIPTION, HOUR, MIB = 16, 3_600_000, 1 << 20
SET, DELETE, APPEND, SUBTRACT = range(4)
DESCRIBE_CONFIGS, ALTER_CONFIGS = 10, 11
CLUSTER_AUTHORIZATION_FAILED, INVALID_CONFIG, INVALID_REQUEST, UNSUPPORTED_COMPRESSION_TYPE = 31, 40, 42, 76
INVALID_RECORD, THROTTLING_QUOTA_EXCEEDED, UNKNOWN_SUBSCRIPTION_ID, TELEMETRY_TOO_LARGE = 87, 89, 117, 118
CODECS = [bytes, gzip.compress, snappy.compress, lz4.frame.compress, zstandard.compress]
METRIC = otlp.metric(b"m")
NO_RETRIES = 'retry_timeout = "0s"'


class TelemetryTest(ClusterTest):
    def start(self, node):
        self.node = self.enterContext(node)
        self.use(connect(node.address))

    def start_with(self, collector, settings="", **options):
        self.collector = collector
        self.start(Chronikd(config=f"[telemetry]\n{settings}\n{collector.config(**options)}"))
        self.assertEqual(self.alter("all", {"metrics": "*", "interval.ms": HOUR}), 0)

    def use(self, connection):
        self.client = self.enterContext(contextlib.closing(connection))

    def alter(self, name, configs, operation=SET, **request):
        changes = [{"name": key, "config_operation": operation, "value": str(value)} for key, value in configs.items()]
        resource = {"resource_type": SUBSCRIPTION, "resource_name": name, "configs": changes}
        return self.client.ask("IncrementalAlterConfigs", 1, resources=[resource], **request)["responses"][0]["error_code"]

    def subscribe(self, **request):
        return self.client.ask("GetTelemetrySubscriptions", 0, **request)

    def new_instance(self):
        return {key: value for key, value in self.subscribe().items() if key in ("client_instance_id", "subscription_id")}

    def push(self, metrics=METRIC, **request):
        """Pushes as a new client instance, unless the request names one. Returns the error code."""
        return self.client.ask("PushTelemetry", 0, metrics=metrics, **self.new_instance() | request)["error_code"]

    def keys(self):
        response = self.client.ask("ApiVersions", 3, client_software_name="raw", client_software_version="1.2")
        return {api["api_key"] for api in response["api_keys"]} & {71, 72}


class Subscriptions(TelemetryTest):
    def listed(self):
        answer = json.loads(self.run_ctl(self.node, "--format", "json", "telemetry", "list"))
        return {one["name"]: one["configs"] for one in answer["subscriptions"]}

    def describe(self, name):
        resource = {"resource_type": SUBSCRIPTION, "resource_name": name}
        return self.client.ask("DescribeConfigs", 4, resources=[resource])["results"][0]

    def test_they_need_no_plugin_and_survive_a_restart(self):
        self.start(Chronikd())
        self.assertEqual(self.keys(), set())
        self.run_ctl(self.node, "telemetry", "set", "a", "--metrics", "x,y", "--match", "client_id=c.*", "--interval-ms", 500)
        for name, value, operation in (("a", "z", APPEND), ("a", "x", SUBTRACT), ("b", "*", SET)):
            self.assertEqual(self.alter(name, {"metrics": value}, operation), 0)
        self.assertEqual(self.alter("c", {"metrics": "*"}, validate_only=True), 0)
        self.node.restart()
        self.client.close()
        plain = {"metrics": "*", "match": "", "interval.ms": "300000"}
        self.assertEqual(self.listed(), {"a": {"metrics": "y,z", "match": "client_id=c.*", "interval.ms": "500"}, "b": plain})
        self.assertEqual({one["name"]: one["config_source"] for one in self.describe("b")["configs"]},
                         {"metrics": 7, "match": 5, "interval.ms": 5})
        self.run_ctl(self.node, "telemetry", "set", "a", "--metrics", "*")
        self.assertEqual(self.alter("b", {"metrics": ""}, DELETE), 0)
        self.assertEqual(self.listed(), {"a": plain})
        self.assertEqual([ctl(self.node, "telemetry", "delete", "a").returncode for _ in range(2)], [0, 4])
        self.assertIsNone(self.subscribe(), "an API that is not advertised closes the connection")

    def test_bad_configs_are_rejected(self):
        self.start(Chronikd())
        for match in ("client_id", "principal=x", "client_id=(", "client_id=a,client_id=b"):
            self.assertEqual(self.alter("s", {"match": match}), INVALID_CONFIG, match)
        for configs in ({"interval.ms": 99}, {"interval.ms": HOUR + 1}, {"other": 1}):
            self.assertIn(self.alter("s", configs), (INVALID_CONFIG, INVALID_REQUEST), configs)
        self.assertEqual(self.listed(), {})

    def test_they_need_acls_and_are_audited_but_a_push_needs_only_a_login(self):
        collector = self.enterContext(Collector())
        self.start(SecureNode(authorization=True, more=collector.config()))
        root, address = self.client, self.node.address_of("SASL_PLAINTEXT")
        set_password(root, "alice", "s3cret")
        self.assertEqual(self.alter("all", {"metrics": "*"}), 0)
        instance = self.new_instance()
        self.assertEqual(self.push(b"", terminating=True, **instance), 0)
        self.use(connect(address))
        self.assertIsNone(self.subscribe())
        self.use(login(address, "alice", "s3cret"))
        self.assertEqual(self.push(**instance), 0, "another user cannot end this client")
        self.assertIn(("principal", "User:alice"), otlp.resources(collector.take().body)[0])
        for operation, attempt in ((DESCRIBE_CONFIGS, lambda: self.describe("all")["error_code"]),
                                   (ALTER_CONFIGS, lambda: self.alter("audited", {"metrics": "x"}))):
            self.assertEqual(attempt(), CLUSTER_AUTHORIZATION_FAILED)
            allow(root, "User:alice", operation, CLUSTER, "kafka-cluster")
            self.assertEqual(attempt(), 0)
        expected = {("denied", "User:alice"), ("change", "User:alice")}
        self.node.await_event(lambda: expected <= {(one["event"], one.get("principal")) for one in self.node.audit()}, 20,
                              "the audit log")
        self.assertIn("audited", str([one for one in self.node.audit() if one["event"] == "change"]))


class Pushes(TelemetryTest):
    def setUp(self):
        self.start_with(self.enterContext(Collector()), 'max_push_bytes = "1MiB"')
        self.assertEqual(self.keys(), {71, 72})
        self.instance = self.new_instance()
        self.selectors = {
            "client_id": "test", "client_software_name": "raw", "client_software_version": "1.2",
            "client_instance_id": base64.urlsafe_b64encode(self.instance["client_instance_id"]).decode().rstrip("="),
            "client_source_address": "127.0.0.1", "client_source_port": str(self.client.socket.getsockname()[1])}

    def assert_nothing_else_arrived(self):
        self.assertEqual(self.push(otlp.metric(b"last")), 0)
        self.assertEqual(otlp.names(self.collector.take().body), [b"last"])

    def test_a_client_gets_the_union_of_the_subscriptions_that_it_matches(self):
        for name, match in (("part", "client_id=tes"), ("half", "client_id=test,client_software_name=other")):
            self.assertEqual(self.alter(name, {"metrics": name, "match": match, "interval.ms": 100}), 0)
        self.run_ctl(self.node, "telemetry", "delete", "all")
        self.assertEqual(self.subscribe()["requested_metrics"], [])
        self.assertEqual(self.push(), 0)
        for interval, (name, value) in enumerate(self.selectors.items(), 1000):
            self.assertEqual(self.alter(name, {"metrics": name, "match": f"{name}=x|{value}", "interval.ms": interval}), 0)
        asked = self.subscribe(client_instance_id=self.instance["client_instance_id"])
        self.assertEqual((asked["requested_metrics"], asked["push_interval_ms"]), (sorted(self.selectors), 1000))
        self.assertEqual(self.alter("all", {"metrics": "*"}), 0)
        self.assertEqual(self.subscribe()["requested_metrics"], ["*"])
        self.assert_nothing_else_arrived()

    def test_each_resource_has_the_labels_and_no_forged_one(self):
        forged = otlp.metric(b"f", (b"principal", b"x"), (b"node.id", b"x"), (b"first", b"client_id", b"x"), (b"group", b"g"))
        self.assertEqual(self.push(forged + METRIC * 2, **self.instance), 0)
        post = self.collector.take()
        self.assertEqual((post.path, post.headers["Content-Type"]), ("/v1/metrics", "application/x-protobuf"))
        labels = sorted((self.selectors | {"principal": "User:ANONYMOUS", "node_id": "1"}).items())
        service = [("service.instance.id", self.selectors["client_instance_id"]), ("service.name", "test")]
        self.assertEqual(otlp.resources(post.body), [[*labels, ("group", "g"), *service], labels + service])
        self.assertEqual(otlp.names(post.body), [b"f", b"m", b"m"])
        frame = encode_request("PushTelemetry", 0, self.new_instance() | {"metrics": METRIC})
        self.client.socket.sendall(frame.replace(b"test", b"\xc3\xa9\xff!", 1))
        self.assertIn(("client_id", "\xe9\ufffd!"), otlp.resources(self.collector.take().body)[0])

    def test_prometheus_tells_clients_apart_and_a_client_may_name_its_service(self):
        targets = []
        for metrics in METRIC, METRIC, otlp.metric(b"m", (b"service.name", b"cart"), (b"service.instance.id", b"pod-1")):
            self.assertEqual(self.push(metrics), 0)
            body = self.collector.take().body
            targets += otlp.prometheus_targets(body)
            self.assertEqual(body.count(b"service.name"), 1)
        self.assertEqual([job for job, _ in targets], ["test", "test", "cart"])
        self.assertEqual(len({instance for _, instance in targets} - {""}), 3)
        self.assertEqual(targets[-1][1], "pod-1")

    def test_each_codec_with_good_oversized_and_damaged_metrics(self):
        name = b"m" * (MIB - 16)
        self.assertEqual(len(otlp.metric(name)), self.subscribe()["telemetry_max_bytes"])
        for codec, compress in enumerate(CODECS):
            self.assertEqual(self.push(compress(otlp.metric(name + b"m")), compression_type=codec), TELEMETRY_TOO_LARGE, codec)
            for damaged in (compress(METRIC)[:-2], compress(METRIC[:-1])):
                self.assertEqual(self.push(damaged, compression_type=codec), INVALID_RECORD, codec)
            self.assertEqual(self.push(compress(otlp.metric(name)), compression_type=codec), 0, codec)
            self.assertTrue(otlp.names(self.collector.take().body) == [name], codec)
            self.node.await_event(lambda n=codec: total([self.node], "chronik_telemetry_delivered_total") > n, 20, "counted")
        for codec in (-1, len(CODECS)):
            self.assertEqual(self.push(compression_type=codec), UNSUPPORTED_COMPRESSION_TYPE)
        self.assert_nothing_else_arrived()

    def test_pushes_out_of_turn(self):
        self.assertEqual(self.push(client_instance_id=bytes(16)), INVALID_REQUEST)
        self.assertEqual(self.push(b"", **self.instance), 0)
        self.assertEqual(self.push(**self.instance), THROTTLING_QUOTA_EXCEEDED)
        self.assertEqual(self.push(b"", terminating=True, **self.instance), 0)
        self.assertEqual(self.push(**self.instance), INVALID_REQUEST)
        stale = self.new_instance()
        self.assertEqual(self.alter("all", {"metrics": "other"}), 0)
        self.assertEqual(self.push(**stale), UNKNOWN_SUBSCRIPTION_ID)
        self.assert_nothing_else_arrived()


class Plugin(TelemetryTest):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    def warning(self):
        warnings = admin(self.node, "GET", "/v1/cluster/health")[1]["warnings"]
        return "".join(one["message"] for one in warnings if one["kind"] == "telemetry_dropped")

    def push_and_await(self, counter, warning="^$", metrics=METRIC):
        name = f"chronik_telemetry_{counter}_total"
        before = total([self.node], name)
        self.assertEqual(self.push(metrics), 0)
        self.node.await_event(lambda: total([self.node], name) > before, 20, name)
        self.node.await_event(lambda: re.search(warning, self.warning()), 20, f"the warning {warning}")

    def test_a_dead_collector_warns_until_it_is_back(self):
        self.start_with(Collector(), NO_RETRIES)
        self.push_and_await("dropped", self.collector.url)
        await_healthy([self.node])
        self.enterContext(self.collector)
        for status, warning in ((DISCONNECT, "Empty reply"), (307, "status 307"), (400, "status 400"), (503, "status 503")):
            self.collector.respond = lambda _, status=status: status
            self.push_and_await("dropped", warning)
        self.collector.respond = lambda body: 400 if b"rejected" in body else 200
        self.push_and_await("delivered")
        growing = (METRIC + otlp.metric(b"m", (b"k", b""))) * 20_000
        for bad in (otlp.metric(b"rejected"), otlp.field(1, otlp.field(1, b"\xff")), growing):
            self.push_and_await("dropped", metrics=bad)

    def await_total(self, counter, count):
        name = f"chronik_telemetry_{counter}_total"
        self.node.await_event(lambda: total([self.node], name) >= count, 20, name)
        self.assertEqual(total([self.node], name), count)

    def gather(self, names, respond):
        """Pushes while the collector holds an earlier request. Returns the names in each request that it then takes."""
        held, released, taken = threading.Event(), threading.Event(), []

        def hold(body):
            if not held.is_set():
                held.set()
                return released.wait(deadline_for(60)) and 200
            status = respond(body)
            if status == 200 and body:
                taken.append(otlp.names(body))
            return status

        self.start_with(self.enterContext(Collector()))
        self.collector.respond = hold
        self.assertEqual(self.push(), 0)
        self.assertTrue(held.wait(deadline_for(20)))
        for name in names:
            self.assertEqual(self.push(otlp.metric(name)), 0)
        released.set()
        return taken

    def test_the_pushes_that_wait_share_one_request(self):
        names = [b"%d" % number for number in range(100)]
        taken = self.gather(names, lambda _: 200)
        self.await_total("delivered", 101)
        self.assertEqual(taken, [names])
        self.collector.take()
        self.assertEqual(len(set(otlp.prometheus_targets(self.collector.take().body))), 100)

    def test_a_rejected_request_costs_only_the_faulty_push(self):
        names = [b"%d" % number for number in range(20)]
        taken = self.gather([*names[:7], b"faulty", *names[7:]],
                            lambda body: 413 if len(otlp.names(body)) > 8 else 400 if b"faulty" in body else 200)
        self.await_total("delivered", 21)
        self.await_total("dropped", 1)
        self.assertEqual([name for request in taken for name in request], names)

    def test_only_the_failures_that_otlp_names_are_retried(self):
        self.start_with(Collector())
        self.assertEqual(self.push(), 0)
        self.node.await_event(lambda: f"waiting for a retry: {self.collector.url}" in self.warning(), 20, "the warning")
        self.enterContext(self.collector).take()
        for delivered, failure in enumerate((DISCONNECT, 429, 502, 503, 504), 2):
            responses = iter((failure, failure, 200))  # libcurl itself repeats one request on a connection that has closed
            self.collector.respond = lambda _, responses=responses: next(responses)
            self.assertEqual(self.push(), 0)
            self.assertEqual(len({self.collector.take().body for _ in range(3)}), 1, failure)
            self.await_total("delivered", delivered)
        for status in 401, 408, 500:
            self.collector.respond = lambda _, status=status: status
            self.push_and_await("dropped", f"status {status}")
        self.assertEqual(self.collector.posts.qsize(), 3)

    def test_a_retry_after_beyond_the_timeout_ends_the_retries_and_delays_no_stop(self):
        self.start_with(self.enterContext(Collector()), 'retry_timeout = "1h"')
        self.collector.respond = lambda _: Response(429, {"Retry-After": 7200})
        self.push_and_await("dropped", "status 429")
        self.assertEqual(self.push(), 0)
        self.assertEqual((self.node.terminate(), self.collector.posts.qsize()), (0, 1))

    def test_rejected_points_are_counted_and_not_sent_again(self):
        self.start_with(self.enterContext(Collector()))
        for response in partial_success(300, b"too old"), partial_success(0, b"a hint"), Response(200, body=b"OK"):
            self.collector.respond = lambda _, response=response: response
            self.push_and_await("delivered")
        self.await_total("otlp_rejected_points", 300)
        self.assertRegex(self.node.log, "(?s)rejected 300 data points: too old.*a hint")
        self.assertEqual(self.collector.posts.qsize(), 3)

    def test_a_push_of_a_large_streams_thread_passes_by_default(self):
        self.start_with(self.enterContext(Collector()))
        self.push_and_await("delivered", metrics=otlp.metric(b"m" * (4 * MIB - 32)))
        self.assertEqual(self.push(zstandard.compress(otlp.metric(b"m" * 4 * MIB)), compression_type=4), TELEMETRY_TOO_LARGE)

    def test_a_silent_collector_holds_up_neither_clients_nor_a_stop(self):
        self.start_with(self.enterContext(Collector()))
        self.collector.respond = lambda _: HANG
        for _ in range(40):
            self.assertEqual(self.push(otlp.metric(bytes(1_000_000))), 0)
        self.collector.take()
        self.node.await_event(lambda: "too slow" in self.warning(), 20, "the warning")
        self.assertEqual(self.node.terminate(), 0)

    def test_timeout(self):
        self.start_with(self.enterContext(Collector()), NO_RETRIES, timeout="50ms")
        self.collector.respond = lambda _: HANG
        self.push_and_await("dropped", "(?i)timed? ?out")

    def test_path_headers_and_authority_and_their_replacement(self):
        authority, trusted, headers = Authority(self.folder), Authority(self.folder, "other").cert, self.folder / "headers"
        collector = self.enterContext(Collector(authority.issue("collector")))
        headers.write_text("Authorization: old\n")
        self.start_with(collector, NO_RETRIES, endpoint=f"{collector.url}/own", tls_ca_file=trusted, headers_file=headers)
        self.push_and_await("dropped", "certificate")
        authority.cert.replace(trusted)
        headers.write_text("# a comment\r\nAuthorization: Bearer s3cret\r\n\r\nX-Tenant: a\r\n")
        self.push_and_await("delivered")
        post = collector.take()
        self.assertEqual((post.path, post.headers["Authorization"], post.headers["X-Tenant"]), ("/own", "Bearer s3cret", "a"))
        collector.respond = lambda _: 401
        self.push_and_await("dropped", "status 401")
        collector.respond = lambda _: partial_success(1, b"the token s3cret expires soon")
        self.push_and_await("otlp_rejected_points")
        self.node.await_log("rejected 1 data points")
        self.assertNotIn("s3cret", self.warning() + self.node.log)

    def test_bad_options_stop_the_start(self):
        collector, file = self.enterContext(Collector()), self.folder / "file"
        file.write_text("Bearer s3cret\n")
        for options, message in (({"endpoint": None}, "endpoint"),
                                 ({"endpoint": collector.url.removeprefix("http://")}, "not an http or https URL"),
                                 ({"endpoint": collector.url.replace("//", "//u:p@")}, "put credentials into headers_file"),
                                 ({"tls_ca_file": Authority(self.folder).cert}, "is not https"),
                                 ({"endpoint": collector.url.replace("http", "https"), "tls_ca_file": file}, "tls_ca_file"),
                                 ({"headers_file": file}, "header 1 is not")):
            node = Chronikd(config=collector.config(**options), data_dir=self.folder)
            ended = subprocess.run(node.command(), env=node.env, capture_output=True, text=True, timeout=deadline_for(20),
                                   check=False)
            self.assertEqual(ended.returncode, 78, ended.stderr)
            self.assertIn(message, ended.stderr)
            self.assertNotIn("s3cret", ended.stderr)

    def test_it_passes_the_kit(self):
        collector = self.enterContext(Collector())
        command = [BUILD / "bin/chronik-client-metrics-conformance", "--plugin", BUILD / "lib/chronik/plugins/telemetry_otlp.so",
                   "--option", f"endpoint={collector.url}", "--option", "timeout=10m", "--grace-ms", "100000"]
        for status, tests in ((200, "*"), (HANG, "Stop.*")):
            collector.respond = lambda _, status=status: status
            kit = subprocess.run([*command, f"--gtest_filter={tests}"], capture_output=True, text=True, timeout=deadline_for(60),
                                 check=False)
            self.assertEqual((kit.returncode, "SKIPPED" in kit.stdout), (0, False), kit.stdout + kit.stderr)


if __name__ == "__main__":
    unittest.main()
