# SPDX-License-Identifier: Apache-2.0
"""An axis of clients that come once, each under a new name: they push metrics, and a validator and a policy refuse them."""

import contextlib

from age.loads import write_live
from chronik_process import BUILD, free_ports, plugins_with
from differential.wire import encode_request
from secure_nodes import connect
from single_requests import batch_of, create, new_topic, produce_request

SUBSCRIPTION, POLICY_VIOLATION, INVALID_RECORD = 16, 44, 87


def equip(node):
    """Nothing listens at the collector's port."""
    (node.root / "rules.toml").write_text('[[rules]]\nprefix = "visitor"\npartitions = 2\n')
    (node.root / "visitors.toml").write_text(f"""[validators.traced]
plugin = "validator_header"
[plugins.topic_policy]
plugin = "policy_rules"
rules_file = "{node.root}/rules.toml"
[plugins.client_metrics]
plugin = "telemetry_otlp"
endpoint = "http://127.0.0.1:{free_ports(1)[0]}/v1/metrics"
""")
    plugins = plugins_with(BUILD / "lib/chronik/examples/validator_header.so")
    node.args += ["--config", str(node.root / "visitors.toml"), "--plugin-dir", str(plugins)]


def visit(cluster, steps):
    subscription = {"resource_type": SUBSCRIPTION, "resource_name": "all", "configs": [{"name": "metrics", "value": "*"}]}
    cluster.client.call("IncrementalAlterConfigs", 1, resources=[subscription])
    write = encode_request("Produce", 9, produce_request("checked", batch_of([[]])))
    for step in steps:
        with contextlib.closing(connect(cluster.node.address)) as client:
            if step == 0:
                create(client, new_topic("checked", {"validator": "traced", "validator.argument": "trace"}))
            granted = client.ask("GetTelemetrySubscriptions", 0)
            instance = {key: granted[key] for key in ("client_instance_id", "subscription_id")}
            assert client.ask("PushTelemetry", 0, metrics=b"\n\0", **instance)["error_code"] == 0
            assert create(client, new_topic(f"visitor{step}"))[0]["error_code"] == POLICY_VIOLATION
            client.socket.sendall(write.replace(b"test", b"%04x" % step, 1))  # the client id
            assert client.receive("Produce", 9)["responses"][0]["partition_responses"][0]["error_code"] == INVALID_RECORD
    write_live(cluster, steps)
