# SPDX-License-Identifier: Apache-2.0
"""Goal: kafka-client-metrics manages a subscription, and the metrics of Java and librdkafka clients reach the collector.

Method: each client produces until OpenTelemetry's own library finds its metric in a request to a mock collector.
"""

import pathlib
import subprocess
import sys
import unittest

from google.protobuf.json_format import MessageToDict
from mock_collector import Collector
from opentelemetry.proto.collector.metrics.v1.metrics_service_pb2 import ExportMetricsServiceRequest

from chronik_process import Chronikd, wait_until
from cluster_nodes import ClusterTest

sys.path.append(str(pathlib.Path(__file__).parents[3] / "tests/clients"))
import interop_test
from interop_queues_test import needs
from interop_tools_test import Shell

JAVA = interop_test.Java.command[:-1]
PREFIX = "org.apache.kafka.producer."
PRODUCER = """
import sys, confluent_kafka
producer = confluent_kafka.Producer({"bootstrap.servers": sys.argv[1], "client.id": "app-c"})
while True:
    producer.produce("t", b"x")
    producer.poll(0.2)
"""


def positive_gauges(body):
    """Yields the client id, the software and the metric's name for each gauge above zero."""
    for resource in MessageToDict(ExportMetricsServiceRequest.FromString(body)).get("resourceMetrics", []):
        labels = {pair["key"]: pair["value"].get("stringValue") for pair in resource["resource"]["attributes"]}
        for metric in (metric for scope in resource["scopeMetrics"] for metric in scope["metrics"]):
            assert metric["name"].startswith(PREFIX), metric
            if any(float(point.get("asDouble", 0)) > 0 for point in metric.get("gauge", {}).get("dataPoints", [])):
                yield labels["client_id"], labels["client_software_name"], metric["name"]


@needs("java/classes/ToolShell.class")
class RealClients(ClusterTest):
    def tool(self, arguments):
        status, output, errors = self.shell.run(f"ClientMetricsCommand {arguments}")
        self.assertEqual(status, 0, output + errors)
        return output

    def await_metrics(self, client_id, software, *command):
        client = self.enterContext(subprocess.Popen(command, stdout=subprocess.DEVNULL))
        self.addCleanup(client.kill)
        wanted = (client_id, software, PREFIX + "request.latency.avg")
        wait_until(lambda: wanted in positive_gauges(self.collector.take().body), 60, wanted)
        client.kill()

    def test_their_metrics_are_decoded(self):
        self.collector = self.enterContext(Collector())
        node = self.enterContext(Chronikd(config=self.collector.config()))
        self.shell = self.enterContext(Shell(node.address))
        self.run_ctl(node, "topic", "create", "t")
        self.tool(f"--alter --name apps --metrics {PREFIX} --interval 1000 --match client_id=app-.*")
        self.assertEqual(self.tool("--list").split(), ["apps"])
        self.assertIn("match=client_id=app-.*", self.tool("--describe --name apps"))
        self.await_metrics("app-c", "confluent-kafka-python", sys.executable, "-c", PRODUCER, node.address)
        self.await_metrics("app-java", "apache-kafka-java", *JAVA, "org.apache.kafka.tools.ProducerPerformance",
                           "--bootstrap-server", node.address, "--topic", "t", "--num-records", "10000", "--record-size", "1",
                           "--throughput", "5", "--command-property", "client.id=app-java")
        self.tool("--delete --name apps")
        self.assertEqual(self.tool("--list").split(), [])


if __name__ == "__main__":
    unittest.main()
