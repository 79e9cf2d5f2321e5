# SPDX-License-Identifier: Apache-2.0
"""Goal: Streams, Connect and Apicurio work under the manual's rules and cluster file, through restarts and an outage.

Method: three nodes with ACLs get the examples of rules.md, schemas.md and cluster-file.md. Connect copies a file to shop.orders,
Streams counts its lines into a topic with a validator, and Connect copies those counts to a file. The nodes restart one by one
while the registry does not respond. Each count must arrive once.
"""

import collections
import contextlib
import json
import re
import signal
import sys
import unittest

from chronik_process import free_ports, plugins_with, wait_until
from cluster_nodes import ClusterTest, admin, await_healthy, ctl, read_all
from peer_programs import SOURCE, call
from rules import apicurio
from rules.schema_case import PLUGIN
from secure_nodes import connect
from single_requests import batch_of, create, new_topic, produce

sys.path.append(str(SOURCE / "tests/clients"))
import interop_test
from interop_platform_test import SaslCluster
from interop_security_test import PASSWORD
from interop_security_tools_test import write_login

TOTALS = "shop.events.totals"
SCHEMA = {"type": "object", "properties": {"item": {"type": "string"}, "count": {"type": "integer"}},
          "required": ["item", "count"]}
AS_JSON = {"Content-Type": "application/json"}
POLICY_VIOLATION, INVALID_RECORD = 44, 87
PATIENCE_S = 120


def examples(page, text):
    """The page's blocks of TOML that contain the text."""
    blocks = re.findall(r"```toml\n(.*?)```", (SOURCE / "docs" / page).read_text(), re.DOTALL)
    return [block for block in blocks if text in block]


def counts_in(data):
    return [(item.decode(), int(count)) for item, count in re.findall(rb'"item": "(\w+)", "count": (\d+)', data)]


class ManualsCluster(SaslCluster):
    """The manual's settings, with this test's registry and path."""

    def __init__(self, registry_url):
        super().__init__(authorization=True)
        rules = self.root / "topic-rules.toml"
        rules.write_text("".join(examples("rules.md", "[[rules]]")))
        policy = examples("rules.md", "[plugins.topic_policy]")[0].replace("/etc/chronik/topic-rules.toml", str(rules))
        validator = examples("schemas.md", "[[validators]]")[0].replace("http://registry:8081", registry_url)
        (self.root / "node.toml").write_text(validator + policy)
        plugins = plugins_with(PLUGIN)
        for node in self.nodes.values():
            node.args += ["--config", str(self.root / "node.toml"), "--plugin-dir", str(plugins)]


@unittest.skipUnless(interop_test.Java.needs.exists(), "not installed: tests/peers/install_java_clients.sh")
@unittest.skipUnless(apicurio.ARCHIVES, "not installed: tests/peers/install_recipes.sh")
class Applications(ClusterTest):
    def setUp(self):
        self.registry = apicurio.Apicurio()
        [self.connect_port] = free_ports(1)
        self.cluster = self.enterContext(ManualsCluster(self.registry.url))
        self.nodes, self.folder = list(self.cluster.nodes.values()), self.cluster.root
        self.programs, self.ordered = {}, collections.Counter()

    def start(self, name, *arguments):
        program = self.programs[name] = interop_test.Program(interop_test.Java.command[:-3], *map(str, arguments))
        self.addCleanup(program.kill)

    def wait(self, condition, what):
        def has_ended():
            return any(program.process.poll() is not None for program in self.programs.values())

        with contextlib.suppress(AssertionError):
            wait_until(lambda: has_ended() or condition(), PATIENCE_S, what)
        if has_ended() or not condition():
            self.fail("\n".join([f"not reached: {what}", *(f"{name}: {one.tail()}" for name, one in self.programs.items())]))

    def start_registry(self):
        """Returns the id of the schema of the totals."""
        folder = self.folder / "apicurio"
        folder.mkdir()
        self.start("registry", *self.registry.unpack(folder))
        self.wait(self.registry.is_ready, "the registry is ready")
        status, answer = call(self.registry.port, "POST", f"{apicurio.CONFLUENT_API}/subjects/{TOTALS}-value/versions",
                              {"schemaType": "JSON", "schema": json.dumps(SCHEMA)}, AS_JSON)
        self.assertEqual(status, 200, answer)
        return json.loads(answer)["id"]

    def apply_cluster_file(self):
        (self.folder / "passwords").mkdir()
        for user in "shop", "connect":
            (self.folder / "passwords" / user).write_text(PASSWORD)
        (self.folder / "shop.toml").write_text("".join(examples("cluster-file.md", "[[topics]]")))
        self.run_ctl(self.nodes[0], "apply", self.folder / "shop.toml", "--execute")

    def client_settings(self, user):
        login = self.folder / f"{user}.login"
        write_login(login, user)
        return [f"bootstrap.servers={','.join(self.cluster.sasl_addresses)}", *login.read_text().splitlines()]

    def start_streams(self, schema_id):
        file = self.folder / "streams.properties"
        file.write_text("\n".join([*self.client_settings("shop"), f"state.dir={self.folder}/state"]))
        self.start("streams", "-cp", f"{interop_test.PEERS}/java/lib/*", SOURCE / "tests/rules/OrderTotals.java", file, schema_id)

    def start_connect(self):
        strings = "org.apache.kafka.connect.storage.StringConverter"
        (self.folder / "worker.properties").write_text("\n".join([
            *(client + line for line in self.client_settings("connect") for client in ("", "producer.", "consumer.")),
            f"listeners=http://127.0.0.1:{self.connect_port}", "group.id=connect", "plugin.discovery=service_load",
            f"key.converter={strings}", f"value.converter={strings}",
            *(f"{kind}.storage.topic=connect-{kind}" for kind in ("config", "offset", "status")),
            "producer.enable.idempotence=true", "consumer.isolation.level=read_committed"]))
        self.start("connect", "-cp", f"{interop_test.PEERS}/java/connect/*", "org.apache.kafka.connect.cli.ConnectDistributed",
                   self.folder / "worker.properties")
        self.wait(lambda: call(self.connect_port, "GET", "/connectors")[0] == 200, "Connect is ready")
        for name, more in (("Source", {"topic": "shop.orders"}), ("Sink", {"topics": TOTALS})):
            (self.folder / name).touch()
            config = {"connector.class": f"org.apache.kafka.connect.file.FileStream{name}Connector",
                      "file": str(self.folder / name)}
            status, answer = call(self.connect_port, "PUT", f"/connectors/{name}/config", config | more, AS_JSON)
            self.assertEqual(status, 201, answer)

    def order(self):
        items = [f"item{number % 23}" for number in range(200)]
        self.ordered.update(items)
        with open(self.folder / "Source", "a") as file:
            file.writelines(f"{item}\n" for item in items)

    def expected(self):
        return sorted((item, count + 1) for item, times in self.ordered.items() for count in range(times))

    def await_totals(self, when):
        self.wait(lambda: set(counts_in((self.folder / "Sink").read_bytes())) >= set(self.expected()), f"all totals {when}")

    def restart_each_node(self):
        for node in self.nodes:
            self.wait(lambda node=node: not admin(node, "GET", "/v1/broker/safe-to-stop")[1]["reasons"], "a safe stop")
            self.order()
            self.assertEqual(node.terminate(), 0)
            self.order()
            node.start()
            self.await_totals("after a restart")

    def warns_of_the_registry(self):
        return "validator_trouble" in json.dumps(admin(self.nodes[0], "GET", "/v1/cluster/health"))

    def assert_the_rules_are_enforced(self, schema_id):
        def error_of_bad_record():
            leader = self.cluster.nodes.get(self.cluster.leaders(TOTALS, 1)[0], self.nodes[0])
            with contextlib.closing(connect(leader.address)) as client:
                return produce(client, TOTALS, batch_of([[]], value=schema_id.to_bytes(5) + b'{"item": "tea"}'))["error_code"]

        self.wait(lambda: error_of_bad_record() == INVALID_RECORD, "a record without a count is rejected")
        with contextlib.closing(connect(self.nodes[0].address)) as client:
            for name in "connect-other", "shop.events.unchecked":
                self.assertEqual(create(client, new_topic(name, replicas=3))[0]["error_code"], POLICY_VIOLATION, name)

    def test_each_order_is_counted_once(self):
        schema_id = self.start_registry()
        self.apply_cluster_file()
        self.start_streams(schema_id)
        self.start_connect()
        self.order()
        self.await_totals("at first")

        registry = self.programs["registry"].process
        registry.send_signal(signal.SIGSTOP)  # an exit would lose its schemas, which are in memory
        self.wait(self.warns_of_the_registry, "the warning")
        self.order()
        self.await_totals("without the registry")
        self.restart_each_node()
        self.assert_the_rules_are_enforced(schema_id)

        registry.send_signal(signal.SIGCONT)
        self.wait(lambda: not self.warns_of_the_registry(), "the end of the warning")
        await_healthy(self.nodes)
        self.order()
        self.await_totals("at last")
        committed = {"isolation.level": "read_committed"}
        stored = [read_all(self.cluster.addresses, TOTALS, partition, committed) for partition in range(3)]
        self.assertEqual(sorted(counts_in(b"".join(value for values in stored for value in values))), self.expected())
        violations = json.loads(ctl(self.nodes[0], "--format", "json", "policy", "check").stdout)["violations"]
        self.assertEqual(sorted(one["topic"] for one in violations), ["connect-config", "connect-offset", "connect-status"])


if __name__ == "__main__":
    unittest.main(verbosity=2)
