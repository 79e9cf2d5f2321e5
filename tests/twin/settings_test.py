# SPDX-License-Identifier: Apache-2.0
"""Goal: each broker setting of Apache Kafka is applied, has no effect on any application, or stops the start.

Method: the names come from Kafka's jar. Kafka and chronik then start from one file that changes every applied setting.
"""

import contextlib
import pathlib
import random
import re
import subprocess
import tempfile
import unittest

from chronik_process import deadline_for, free_ports, wait_until
from cluster_nodes import read_records
from differential.wire import Connection
from kafka_process import JARS, JVM, Kafka
from launched import CLEAN, Launched, run
from record_batches import Record, make_batch, now_ms
from secure_nodes import IdentityProvider, authenticate, connect
from share_members import GROUP_RESOURCE, ShareMember, configure
from single_requests import create, new_topic, produce
from topic_configs import described_configs

BROKER_RESOURCE, DEFAULT_SOURCE = 4, 5
KAFKA = "org.apache.kafka."
# Another value than Kafka's default for each setting that a key stands for.
CHANGED = dict(line.split("=", 1) for line in f"""
    allow.everyone.if.no.acl.found=true auto.create.topics.enable=false auto.leader.rebalance.enable=false broker.rack=r7
    authorizer.class.name={KAFKA}metadata.authorizer.StandardAuthorizer compression.gzip.level=3 compression.lz4.level=4
    compression.type=zstd compression.zstd.level=5 connections.max.idle.ms=-1 connections.max.reauth.ms=700000
    controlled.shutdown.enable=false controller.quorum.election.timeout.ms=1500 controller.quorum.request.timeout.ms=2500
    delete.topic.enable=false fetch.max.bytes=2048 group.consumer.assignment.interval.ms=10
    group.consumer.assignors=range,uniform group.consumer.heartbeat.interval.ms=6000 group.consumer.max.size=1
    group.consumer.migration.policy=disabled group.consumer.session.timeout.ms=50000
    group.coordinator.rebalance.protocols=classic,consumer group.initial.rebalance.delay.ms=1 group.max.session.timeout.ms=90000
    group.max.size=2 group.min.session.timeout.ms=20000 group.share.assignment.interval.ms=11 group.share.delivery.count.limit=3
    group.share.heartbeat.interval.ms=7000 group.share.max.size=1 group.share.partition.max.record.locks=150
    group.share.record.lock.duration.ms=20000 group.share.session.timeout.ms=51000 group.streams.acceptable.recovery.lag=12
    group.streams.assignment.interval.ms=13 group.streams.heartbeat.interval.ms=8000 group.streams.initial.rebalance.delay.ms=14
    group.streams.max.size=15 group.streams.num.standby.replicas=1 group.streams.rack.aware.assignment.tags=zone
    group.streams.session.timeout.ms=52000 group.streams.task.offset.interval.ms=16000
    leader.imbalance.check.interval.seconds=17 log.cleaner.backoff.ms=1800 log.cleaner.dedupe.buffer.size=2097152
    log.cleaner.delete.retention.ms=1900 log.cleaner.max.compaction.lag.ms=2000000 log.cleaner.min.cleanable.ratio=0.25
    log.cleaner.min.compaction.lag.ms=1000000 log.cleanup.policy=compact,delete log.index.size.max.bytes=2100
    log.local.retention.bytes=2200000 log.local.retention.ms=2300000 log.message.timestamp.after.max.ms=24000
    log.message.timestamp.before.max.ms=25000 log.message.timestamp.type=LogAppendTime log.retention.bytes=26000000
    log.retention.check.interval.ms=2700 log.retention.ms=28800000 log.roll.ms=2900000 log.segment.bytes=3000000
    max.connections=310 max.connections.per.ip=32 max.decompressed.message.bytes=330000 message.max.bytes=3400 num.partitions=2
    offset.metadata.max.bytes=35 offsets.retention.check.interval.ms=3600 offsets.retention.minutes=37
    offsets.topic.num.partitions=3 producer.id.expiration.ms=3800000 queued.max.request.bytes=390000000
    replica.lag.time.max.ms=40000 replica.selector.class={KAFKA}common.replica.RackAwareReplicaSelector
    sasl.oauthbearer.clock.skew.seconds=410 sasl.oauthbearer.expected.audience=shop,other
    sasl.oauthbearer.expected.issuer=https://idp.example sasl.oauthbearer.jwks.endpoint.refresh.ms=420000
    sasl.oauthbearer.sub.claim.name=user sasl.server.max.receive.size=43000 socket.request.max.bytes=4400000
    super.users=User:ANONYMOUS telemetry.max.bytes=45000 transaction.max.timeout.ms=46000
    transaction.abort.timed.out.transaction.cleanup.interval.ms=4700
    transaction.remove.expired.transaction.cleanup.interval.ms=48000 transaction.state.log.num.partitions=4
    transactional.id.expiration.ms=4900000 sasl.enabled.mechanisms=OAUTHBEARER,PLAIN
""".split())
# The file of the two brokers has these in any case, or they only outrank, or need, what it cannot have.
OF_OTHER_TESTS = {"advertised.listeners", "listeners", "inter.broker.listener.name", "log.dir", "log.dirs", "node.id",
                  "broker.id", "controller.quorum.voters", "controller.quorum.bootstrap.servers", "default.replication.factor",
                  "min.insync.replicas", "log.retention.hours", "log.retention.minutes", "log.roll.hours",
                  "ssl.principal.mapping.rules", "sasl.oauthbearer.jwks.endpoint.url"}
# DescribeConfigs shows these otherwise, or only one broker shows them. `of_logins` has what follows from them.
SPELT_OTHERWISE = {"authorizer.class.name", "allow.everyone.if.no.acl.found", "sasl.oauthbearer.expected.audience",
                   "sasl.oauthbearer.expected.issuer", "sasl.oauthbearer.sub.claim.name"}


def kafkas_defaults():
    printed = subprocess.run([*JVM, pathlib.Path(__file__).with_name("BrokerSettings.java")],
                             capture_output=True, text=True, check=True)
    return {name: default for name, _, default in (line.split("\t") for line in printed.stdout.splitlines())}


def names_with_keys():
    manual = run("chronikd", "--trust-environment", "--generate-config-docs").stdout.partition("## Kafka's settings")[2]
    return {name for names in re.findall(r"(?m)^\| (.*) \| `[\w.]+` \|$", manual) for name in re.findall("`(.*?)`", names)}


def retried(ask, *transient):
    """The first response without an error of a coordinator that is still loading."""
    return wait_until(lambda: (response := ask())["error_code"] not in (14, 15, 16, *transient) and response, 60, "a coordinator")


def of_topics(client, address):
    batch = lambda size, key=b"k", timestamp=None: make_batch([Record(timestamp, key, random_bytes(size), [])])  # noqa: E731
    created = create(client, new_topic("t", partitions=-1), new_topic("own", {"message.timestamp.type": "CreateTime"}))
    wait_until(lambda: produce(client, "t", batch(1, timestamp=1))["error_code"] == 0, 60, "a leader")
    wait_until(lambda: produce(client, "own", batch(1))["error_code"] == 0, 60, "a leader")
    for _ in range(4):
        produce(client, "t", batch(1500))
    fetched = client.ask("Fetch", 12, replica_id=-1, max_bytes=1 << 20, topics=[{"topic": "t", "partitions": [
        {"partition": 0, "fetch_offset": 1, "partition_max_bytes": 1 << 20}]}])["responses"][0]["partitions"][0]["records"]
    return {"partitions": created[0]["num_partitions"], "type of timestamp": read_records(address, "t")[0][1][0],
            "codec": fetched[22] & 7, "a fetch is small": len(fetched) <= 2048,
            "large batch": produce(client, "t", batch(4000))["error_code"],
            "no key": produce(client, "t", batch(1, key=None))["error_code"],
            "old": produce(client, "own", batch(1, timestamp=now_ms() - 60000))["error_code"],
            "future": produce(client, "own", batch(1, timestamp=now_ms() + 60000))["error_code"],
            "automatic": client.ask("Metadata", 9, topics=[{"name": "new"}],
                                    allow_auto_topic_creation=True)["topics"][0]["error_code"],
            "deletion": client.ask("DeleteTopics", 5, topic_names=["own"], timeout_ms=60000)["responses"][0]["error_code"],
            "rack": client.ask("Metadata", 9, topics=[])["brokers"][0]["rack"]}


def random_bytes(size):
    return random.Random(size).randbytes(size)


def of_groups(client, address):
    def join(session):
        return retried(lambda: client.ask("JoinGroup", 5, group_id="classic", session_timeout_ms=session, rebalance_timeout_ms=1,
                                          protocol_type="consumer", protocols=[{"name": "range", "metadata": b""}]))["error_code"]

    def beat(member):
        return retried(lambda: client.ask("ConsumerGroupHeartbeat", 1, group_id="new", member_id=member,
                                          rebalance_timeout_ms=1000, subscribed_topic_names=["t"], topic_partitions=[]))

    def commit(size):
        partitions = [{"partition_index": 0, "committed_offset": 0, "committed_metadata": "x" * size}]
        topics = [{"name": "t", "partitions": partitions}]
        return retried(lambda: client.ask("OffsetCommit", 8, group_id="alone", generation_id_or_member_epoch=-1,
                                          topics=topics)["topics"][0]["partitions"][0])["error_code"]

    def initialize(timeout):
        return retried(lambda: client.ask("InitProducerId", 4, transactional_id="x",
                                          transaction_timeout_ms=timeout))["error_code"]

    for key_type in (0, 1):
        retried(lambda key_type=key_type: client.ask("FindCoordinator", 2, key="x", key_type=key_type))
    configure(client.ask, "jobs", {"share.auto.offset.reset": "earliest"})
    with contextlib.closing(ShareMember(address, "t", "jobs", "A" * 22)) as worker, \
            contextlib.closing(ShareMember(address, "t", "jobs", "B" * 22)) as second:
        retried(worker.beat)
        # While its partitions start, chronik asks a member to come back sooner.
        interval = wait_until(lambda: (asked := worker.beat()["heartbeat_interval_ms"]) > 1000 and asked,
                              60, "the queue has started")
        queue = [interval, second.beat()["error_code"]]
        worker.fetch(max_wait_ms=0)
        queue.append(worker.response["acquisition_lock_timeout_ms"])
    internal = client.ask("Metadata", 9, topics=[{"name": "__consumer_offsets"}, {"name": "__transaction_state"}])["topics"]
    return {"sessions": [join(timeout) for timeout in (19000, 50000, 91000)], "metadata": [commit(35), commit(36)],
            "heartbeat": beat("a")["heartbeat_interval_ms"], "second member": beat("b")["error_code"],
            "assignor": client.ask("ConsumerGroupDescribe", 0, group_ids=["new"])["groups"][0]["assignor_name"],
            "transactions": [initialize(46000), initialize(46001)], "queue": queue,
            "internal partitions": sorted(len(topic["partitions"]) for topic in internal)}


def of_logins(address, provider):
    def outcome(mechanism, message):
        with contextlib.closing(connect(address)) as connection:
            response = authenticate(connection, mechanism, message.encode())
            admitted = response["error_code"] == 0 and not response["auth_bytes"]
            return admitted and (response["session_lifetime_ms"] // 10000,
                                 connection.ask("Metadata", 9, topics=[{"name": "t"}])["topics"][0]["error_code"])

    usual = {"iss": "https://idp.example", "aud": "other", "user": "shop", "iat": now_ms() // 1000}
    tokens = [provider.token("x", **(usual | claims))
              for claims in ({}, {"aud": "kafka"}, {"iss": "https://else.example"}, {"user": ""})]
    return {"plain": [outcome("PLAIN", f"\0shop\0{password}") for password in ("word", "wrong")],
            "tokens": [outcome("OAUTHBEARER", f"n,,\x01auth=Bearer {token}\x01\x01") for token in tokens]}


def answered_connections(address):
    """How many of 40 connections are served at once."""
    with contextlib.ExitStack() as stack:
        def is_served():
            with contextlib.suppress(OSError):
                return stack.enter_context(contextlib.closing(connect(address))).ask("ApiVersions", 0) is not None
        return sum(bool(is_served()) for _ in range(40))


def seen_by_a_client(address, sasl_address, provider):
    with contextlib.closing(Connection(address, deadline_for(60))) as client:
        seen = of_topics(client, address) | of_groups(client, address) | of_logins(sasl_address, provider)
        broker = described_configs(client, "1", BROKER_RESOURCE)
        seen |= {f"broker {name}": broker.get(name, {}).get("value") for name in CHANGED.keys() - SPELT_OTHERWISE}
        for name, *resource in (("t",), ("g", GROUP_RESOURCE)):
            seen |= {f"{name} {config['name']}": (config["value"], config["config_source"])
                     for config in described_configs(client, name, *resource).values()
                     if config["config_source"] != DEFAULT_SOURCE}
    return seen | {"connections are limited": 25 <= answered_connections(address) <= 32}


@unittest.skipUnless(JARS.is_dir(), "needs tests/peers/install_kafka_broker.sh")
class KafkasSettings(unittest.TestCase):
    maxDiff = None

    def test_each_has_an_outcome_and_its_default_stops_nothing(self):
        defaults = kafkas_defaults()
        self.assertGreater(len(defaults), 300)
        base = "listeners=SASL_SSL://h:1\nsasl.enabled.mechanisms=PLAIN\nssl.keystore.location=/k\n"
        with tempfile.TemporaryDirectory() as folder:
            def report(settings):
                lines = "".join(f"{name}={value}\n" for name, value in settings)
                pathlib.Path(folder, "server.properties").write_text(lines + base)
                return run("chronik-launch", "--properties", f"{folder}/server.properties", "--", "--version").stderr

            self.assertNotIn("ignored, as by Kafka", report((name, "1") for name in defaults))
            self.assertNotIn("error:", report(defaults.items()))
            self.assertIn("ignored, as by Kafka", report([("no.such.setting", "1")]))
        self.assertEqual(names_with_keys(), CHANGED.keys() | OF_OTHER_TESTS)

    def test_a_client_sees_the_same_from_both_brokers(self):
        chronik = Launched()
        provider = IdentityProvider(chronik.root)
        (chronik.root / "jwks.json").write_text(provider.jwks())
        url, own = f"file://{chronik.root}/jwks.json", "listener.name.sasl_plaintext."
        lines = [*map("=".join, CHANGED.items()), f"sasl.oauthbearer.jwks.endpoint.url={url}",
                 f'{own}plain.sasl.jaas.config={KAFKA}common.security.plain.PlainLoginModule required user_shop="word";',
                 (f"{own}oauthbearer.sasl.jaas.config={KAFKA}common.security.oauthbearer.OAuthBearerLoginModule required "
                  'unsecuredLoginStringClaim_sub="unused";'),
                 (f"{own}oauthbearer.sasl.server.callback.handler.class="
                  f"{KAFKA}common.security.oauthbearer.OAuthBearerValidatorCallbackHandler")]
        with Kafka(more=lines, sasl=True, jvm=[*JVM, f"-D{KAFKA}sasl.oauthbearer.allowed.urls={url}"]) as kafka:
            expected = seen_by_a_client(kafka.addresses, kafka.sasl_clients[1], provider)
            sasl_address = f"127.0.0.1:{free_ports(1)[0]}"
            properties = kafka.config(1).read_text().replace(kafka.addresses, chronik.address)
        (chronik.root / "server.properties").write_text(properties.replace(kafka.sasl_clients[1], sasl_address))
        chronik.env = CLEAN | {"KAFKA_LOG_DIRS": str(chronik.data_dir)}
        chronik.options = ["--properties", str(chronik.root / "server.properties")]
        with chronik:
            self.assertEqual(seen_by_a_client(chronik.address, sasl_address, provider), expected)


if __name__ == "__main__":
    unittest.main(verbosity=2)
