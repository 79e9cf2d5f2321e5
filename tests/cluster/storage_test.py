# SPDX-License-Identifier: Apache-2.0
"""Goal: topics choose among a node's stores, move between them while they serve, and one store fails alone. (B21)

Method: real brokers with three stores each, under load. CHRONIK_TEST_OTHER_STORE names the plugin of the store "vendor".
"""

import json
import os
import pathlib
import platform
import shutil
import subprocess
import threading
import unittest

import confluent_kafka
import kafka
from confluent_kafka.admin import AdminClient, ConfigResource, NewTopic

from chronik_process import BUILD, UNDER_TSAN, Chronikd, deadline_for, plugins_with, wait_until
from cluster_nodes import Cluster, ClusterTest, SteadyCluster, Writer, admin, await_healthy, ctl, read_all
from histories.machine import TMPFS, Machine, needs_machine

VENDOR = pathlib.Path(os.environ.get("CHRONIK_TEST_OTHER_STORE", BUILD / "lib/chronik/plugins/log_wal.so"))
FROZEN = pathlib.Path(__file__).parents[1] / "fixtures/frozen"
COMPACTED = {"cleanup.policy": "compact", "max.compaction.lag.ms": "200"}
needs_frozen = unittest.skipUnless(platform.machine() == "x86_64" and not UNDER_TSAN, "the releases' plugins do not load here")


def give_stores(node, plugin=VENDOR, **classes):
    """The store "vendor" runs `plugin`."""
    config = node.root / "stores.toml"
    config.write_text("".join(
        f'[[stores]]\nname = "{name}"\nclass = "{of}"\ndirectory = "{node.root / name}/data"\n' +
        (f'plugin = "{plugin.stem}"\n' if name == "vendor" else 'journal_file_size = "2MiB"\n') for name, of in classes.items()))
    node.env |= {"CHRONIK_BROKER_PLUGIN_DIR": str(plugins_with(plugin)), "CHRONIK_BROKER_LOG_CLEANER_BACKOFF": "200ms"}
    if "--config" not in node.args:
        node.args += ["--config", str(config)]
    return node


def stores(node):
    return {store["name"]: store for store in admin(node, "GET", "/v1/stores")[1]["stores"]}


def await_replicas(node, **counts):
    node.await_event(lambda: {name: s["replicas"] for name, s in stores(node).items() if s["replicas"]} == counts, 60, counts)


def await_named(node, text):
    node.await_event(lambda: text in json.dumps(admin(node, "GET", "/v1/cluster/health")[1]), 60, f"health says: {text}")


def create(address, topic, storage_class, partitions=1, more=()):
    client = AdminClient({"bootstrap.servers": address, "log_level": 0})
    new = NewTopic(topic, partitions, -1, config={"storage.class": storage_class, **dict(more)})
    client.create_topics([new], operation_timeout=deadline_for(20))[topic].result()


def set_class(address, topic, storage_class, more=()):
    client = AdminClient({"bootstrap.servers": address, "log_level": 0})
    resource = ConfigResource("topic", topic, {"storage.class": storage_class, **dict(more)})
    client.alter_configs([resource])[resource].result()


def await_acks(*writers):
    goals = [len(writer.acked) + 20 for writer in writers]
    wait_until(lambda: all(len(w.acked) >= goal for w, goal in zip(writers, goals, strict=True)), 60, "records are acknowledged")


def write(node, topic):
    writer = Writer(node.address, topic)
    await_acks(writer)
    writer.stop()
    return writer.acked


class Transactions(threading.Thread):
    """Overwrites ten keys, and aborts every third transaction."""

    def __init__(self, addresses):
        super().__init__(daemon=True)
        self.producer = confluent_kafka.Producer({"bootstrap.servers": addresses, "transactional.id": "t", "log_level": 0,
                                                  "retry.backoff.ms": 20, "topic.metadata.refresh.fast.interval.ms": 20})
        self.acked, self.stopping = [], False
        self.start()

    def run(self):
        self.producer.init_transactions()
        number = 0
        while not self.stopping:
            number += 1
            self.producer.begin_transaction()
            self.producer.produce("state", b"%d" % number, b"%d" % (number % 10), 0)
            self.producer.flush()
            if number % 3 == 0:
                self.producer.abort_transaction()
            else:
                self.producer.commit_transaction()
                self.acked.append(b"%d" % number)


class StrictWriter(threading.Thread):
    """A Writer that never retries. librdkafka repeats a batch after NOT_LEADER_OR_FOLLOWER even with retries=0."""

    def __init__(self, addresses, topic, acks):
        super().__init__(daemon=True)
        self.producer = kafka.KafkaProducer(bootstrap_servers=addresses, acks=acks, retries=0, enable_idempotence=False,
                                            request_timeout_ms=180_000, delivery_timeout_ms=181_000, max_block_ms=180_000)
        self.topic, self.acked, self.failed, self.stopping = topic, [], [], threading.Event()
        self.start()

    def run(self):
        number = 0
        while not self.stopping.wait(0.002):
            number += 1
            sent = self.producer.send(self.topic, b"%d" % number)
            sent.add_callback(lambda _, number=number: self.acked.append(b"%d" % number)).add_errback(self.failed.append)
        self.producer.flush(180)
        self.producer.close()

    def stop(self):
        self.stopping.set()
        self.join()


class Moves(ClusterTest):
    def test_a_compacted_transactional_topic_visits_another_store(self):
        cluster = SteadyCluster(more="[transactions]\nstate_topic_partitions = 1\n")
        nodes = [give_stores(node, a="fast", vendor="trial") for node in cluster.nodes.values()]
        with cluster:
            await_healthy(nodes)
            create(cluster.addresses, "state", "fast", more=COMPACTED)
            create(cluster.addresses, "plain", "fast")
            writer, transactions = Writer(cluster.addresses, "plain"), Transactions(cluster.addresses)
            for storage_class, store in (("trial", "vendor"), ("default", "default"), ("fast", "a")):
                await_acks(writer, transactions)
                set_class(cluster.addresses, "state", storage_class, COMPACTED)
                set_class(cluster.addresses, "plain", storage_class)
                for node in nodes:
                    await_replicas(node, **{store: 2})
            await_acks(writer, transactions)
            transactions.stopping = True
            transactions.join()
            self.check_written(cluster.addresses, [writer])
            newest = sorted({value[-1]: value for value in transactions.acked}.values(), key=int)
            wait_until(lambda: read_all(cluster.addresses, "state") == newest, 60, "each key has its last committed value only")
            await_healthy(nodes)
            self.assertEqual([node.terminate() for node in nodes], [0, 0, 0])

    def check_producers_without_retries(self, address, nodes):
        topics = ("acks_all", "acks_1", "acks_0")
        for topic in topics:
            create(address, topic, "default")
        await_healthy(nodes)
        writers = [StrictWriter(address, "acks_all", "all"), StrictWriter(address, "acks_1", 1),
                   Writer(address, "acks_0", more={"enable.idempotence": False, "retries": 0, "acks": 0})]
        for storage_class, store in (("fast", "a"), ("default", "default")) * 2:
            await_acks(*writers)
            for topic in topics:
                set_class(address, topic, storage_class)
            for node in nodes:
                await_replicas(node, **{store: len(topics)})
        await_acks(*writers)
        for writer in writers:
            writer.stop()
            self.assertEqual(writer.failed, [], writer.topic)
            wait_until(lambda w=writer: read_all(address, w.topic) == sorted(w.acked, key=int), 60, f"all of {writer.topic}")

    def test_a_producer_without_retries_notices_no_move(self):
        with give_stores(Chronikd(), a="fast") as node:
            self.check_producers_without_retries(node.address, [node])

    def test_a_producer_without_retries_notices_no_move_of_all_three_replicas(self):
        cluster = SteadyCluster(more='[balancer]\nmode = "off"\n')
        nodes = [give_stores(node, a="fast") for node in cluster.nodes.values()]
        with cluster:
            await_healthy(nodes)
            self.check_producers_without_retries(cluster.addresses, nodes)

    def test_a_move_that_cannot_catch_up_is_in_health(self):
        with give_stores(Chronikd(), a="fast") as node:
            client = AdminClient({"bootstrap.servers": node.address, "log_level": 0})
            throttle = ConfigResource("broker", "1", {"replica.alter.log.dirs.io.max.bytes.per.second": "1"})
            client.alter_configs([throttle])[throttle].result()
            create(node.address, "t", "default")
            write(node, "t")
            set_class(node.address, "t", "fast")
            await_named(node, "the move of t-0 does not catch up")
            client.alter_configs([ConfigResource("broker", "1", {})])[throttle].result()
            await_replicas(node, a=1)

    @needs_frozen
    def test_a_cluster_changes_its_default_store(self):
        cluster = SteadyCluster()
        for node in cluster.nodes.values():
            node.env |= {"CHRONIK_BROKER_PLUGIN_DIR": str(plugins_with(FROZEN / "1_1/store_c.so")),
                         "CHRONIK_PLUGINS_LOG_STORE_PLUGIN": "store_c"}
        with cluster:
            cluster.create("t")
            writer = Writer(cluster.addresses, "t")
            for node in cluster.nodes.values():
                await_acks(writer)
                node.await_event(lambda node=node: ctl(node, "cluster", "safe-to-stop").returncode == 0, 60, "safe to stop")
                node.terminate()
                shutil.rmtree(node.data_dir)
                node.env["CHRONIK_PLUGINS_LOG_STORE_PLUGIN"] = "log_wal"
                node.start()
            await_healthy(cluster.nodes.values())
            self.check_written(cluster.addresses, [writer])


class OneNode(ClusterTest):
    def test_disks_share_a_class_and_one_is_drained_and_removed(self):
        with give_stores(Chronikd(), a="fast", b="fast") as node:
            with self.assertRaisesRegex(confluent_kafka.KafkaException, "no store of that class; it has: default, fast"):
                create(node.address, "t", "fats")
            create(node.address, "t", "fast", 4)
            await_replicas(node, a=2, b=2)
            writers = [Writer(node.address, "t", partition) for partition in range(4)]
            await_acks(*writers)
            self.assertIn("drain it instead", ctl(node, "store", "replace", "a").stderr)
            self.assertRegex(self.run_ctl(node, "store", "drain", "a", "--wait"), r"a +fast +log_wal +online,draining +0 ")
            await_acks(*writers)
            give_stores(node, b="fast").restart()
            await_acks(*writers)
            self.check_written(node.address, writers)
            await_healthy([node])
            node.await_event(lambda: 'chronik_store_replicas{store="b"} 4' in node.http("/metrics")[1], 10, "the gauge")
            self.assertEqual(node.terminate(), 0)
            self.assertIn("t-3", self.run_ctl(node, "--config", node.root / "stores.toml", "log", "verify"))

    def test_the_only_copy_is_never_created_anew(self):
        with give_stores(Chronikd(), a="fast") as node:
            create(node.address, "t", "fast")
            create(node.address, "other", "default")
            acked = write(node, "t")
            node.terminate()
            (node.root / "a").rename(node.root / "away")
            for state, classes in (("missing", {}), ("empty", {"a": "fast"})):
                give_stores(node, **classes).start()
                await_named(node, f"store 'a' is {state}")
                self.assertIn("--accept-loss", ctl(node, "store", "replace", "a").stderr)
                write(node, "other")
                self.assertEqual(node.terminate(), 0)
            for state in ("online", "old"):
                shutil.rmtree(node.root / "a")
                shutil.copytree(node.root / "away", node.root / "a")
                node.start()
                self.assertEqual(stores(node)["a"]["state"], state)
                if state == "old":
                    self.run_ctl(node, "store", "replace", "a", "--accept-loss")
                self.assertEqual(read_all(node.address, "t"), acked)
                row, = admin(node, "GET", "/v1/partitions?topic=t")[1]["partitions"]
                self.assertEqual(row["epoch"] > 1 << 16, state == "old", "an old log begins a new branch of the history")
                node.terminate()
            shutil.rmtree(node.root / "a")
            node.start()
            self.run_ctl(node, "store", "replace", "a", "--accept-loss")
            node.restart()
            recover = ("partitions", "recover", "--topic", "t", "--partition", 0, "--accept-loss")
            node.await_event(lambda: ctl(node, *recover).returncode == 0, 10, "recovery")
            self.assertEqual(write(node, "t"), read_all(node.address, "t"))

    def test_logs_that_a_restored_data_directory_does_not_know_are_set_aside(self):
        with give_stores(Chronikd(), a="fast") as node:
            create(node.address, "t", "default")
            early = write(node, "t")
            node.terminate()
            shutil.copytree(node.data_dir, node.root / "backup")
            node.start()
            set_class(node.address, "t", "fast")
            create(node.address, "new", "fast")
            await_replicas(node, a=2)
            late = write(node, "t")
            node.restart()
            node.terminate()
            shutil.rmtree(node.data_dir)
            (node.root / "backup").rename(node.data_dir)
            node.start()
            await_named(node, "store 'a' is old")
            self.assertRegex(ctl(node, "store", "replace", "a").stderr, r"2 logs .*\(t-0, group 3\).* set aside")
            self.run_ctl(node, "store", "replace", "a", "--accept-loss")
            set_class(node.address, "t", "fast")
            node.await_event(lambda: stores(node)["default"]["blocked"] == 1, 60, "the move does not overwrite the log")
            node.terminate()
            dump = self.run_ctl(node, "--config", node.root / "stores.toml", "log", "dump", "--set-aside-in", "a",
                                "--group", 2, "--records")
            self.assertIn(max(late, key=len).decode(), dump)
            self.assertGreater(dump.count("\n"), len(early + late))
            node.start()
            await_named(node, "store 'a' keeps the logs of groups 2, 3")
            self.assertIn("--accept-loss", ctl(node, "store", "purge", "a").stderr)
            self.run_ctl(node, "store", "purge", "a", "--accept-loss")
            await_replicas(node, a=1)
            self.assertEqual(read_all(node.address, "t"), early)

    def test_a_copy_from_between_the_two_writes_of_a_stamp_is_old_after_the_next_start(self):
        with give_stores(Chronikd(), a="fast") as node:
            def expect_and_stop(state):
                node.await_event(lambda: stores(node)["a"]["state"] == state, 30, f"the store is {state}")
                self.assertEqual(node.terminate(), 0)

            def run_and_roll_back(directory):
                shutil.copytree(directory, node.root / "copy")
                node.start()
                expect_and_stop("online")
                shutil.rmtree(directory)
                (node.root / "copy").rename(directory)

            expect_and_stop("online")
            run_and_roll_back(node.data_dir)  # the store's label is now one ahead of the catalog, as a crash can leave it
            run_and_roll_back(node.root / "a")
            node.start()
            expect_and_stop("old")

    def test_a_filling_disk_is_announced_and_an_added_one_relieves_it(self):
        node = Chronikd(env={"CHRONIK_PLUGINS_LOG_STORE_JOURNAL_FILE_SIZE": "2MiB"})
        for name in "a", "b":
            (node.root / name).mkdir()
            mount = ["mount", "-t", "tmpfs", "-o", "size=200m", name, node.root / name]
            if subprocess.run(mount, capture_output=True, check=False).returncode:
                self.skipTest("cannot mount a tmpfs")
            self.addCleanup(subprocess.run, ["umount", "--lazy", node.root / name], check=True)
        with give_stores(node, a="fast"):
            create(node.address, "t", "fast")
            acked = write(node, "t")
            with (node.root / "a/other").open("wb") as other:
                os.posix_fallocate(other.fileno(), 0, 181 << 20)
            await_named(node, "the disk of store 'a' is more than 90 % full")
            give_stores(node, a="fast", b="fast").restart()
            await_replicas(node, b=1)
            self.assertEqual(read_all(node.address, "t"), acked)
            self.doCleanups()

    def test_a_foreign_store_loses_its_logs_only_on_request(self):
        with give_stores(Chronikd(), a="fast") as node, give_stores(Chronikd(), a="fast") as other:
            for each, partitions in ((node, 1), (other, 3)):
                create(each.address, "t", "fast", partitions)
                write(each, "t")
                each.terminate()
            shutil.rmtree(node.root / "a")
            shutil.copytree(other.root / "a", node.root / "a")
            node.start()
            await_named(node, "store 'a' is foreign")
            self.assertRegex(ctl(node, "store", "replace", "a").stderr, "has 3 logs .* lacks 1 replicas")
            self.assertRegex(self.run_ctl(node, "store", "replace", "a", "--accept-loss"), r"a +fast +log_wal +online ")
            create(node.address, "new", "fast")
            self.assertEqual(write(node, "new"), read_all(node.address, "new"))
            await_named(node, "store 'a' keeps the logs of groups 2, 3, 4")
            node.terminate()
            self.assertIn("data", self.run_ctl(node, "--config", node.root / "stores.toml", "log", "dump", "--set-aside-in", "a",
                                               "--group", 2))

    @needs_frozen
    def test_plugins_of_earlier_abis_serve_as_any_store(self):
        for abi in ("1_0", "1_1", "1_2", "1_3", "1_4"):
            node = Chronikd(env={"CHRONIK_PLUGINS_LOG_STORE_PLUGIN": "store_c"})
            with self.subTest(abi), give_stores(node, FROZEN / abi / "store_c.so", a="fast", vendor="trial"):
                if abi in ("1_0", "1_1"):  # later examples compact
                    with self.assertRaisesRegex(confluent_kafka.KafkaException, "cannot compact"):
                        create(node.address, "t", "trial", more=COMPACTED)
                create(node.address, "t", "default")
                acked = []
                for storage_class, store in (("trial", "vendor"), ("fast", "a"), ("default", "default")):
                    acked += write(node, "t")
                    set_class(node.address, "t", storage_class)
                    await_replicas(node, **{store: 1})
                    node.restart()
                    self.assertEqual(read_all(node.address, "t"), acked)

    def test_mistakes_in_the_configuration_are_named(self):
        store = '[[stores]]\nname = "a"\ndirectory = "/a"\n'
        for config, message in {
            '[stores]\nname = "a"': "write [[stores]]",
            '[[stores]]\ndirectory = "/a"': "stores.name: each store needs one",
            '[[stores]]\nname = "a"': "stores.a.directory: is required",
            '[[stores]]\nname = "default"': "the store of [plugins.log_store]",
            store + store: "names two stores",
            store + '[stores.b]\ndirectory = "/b"': "stores.a.b: unknown section",
            store + '[[stores]]\nname = "b"\ndirectory = "/a/"': "/a is also stores.a.directory",
            store + 'class = "Fast SSD"': "'Fast SSD' must be",
            store + 'segment_sise = 1': "did you mean 'segment_size'",
            store + 'plugin = "log_wall"': "did you mean 'log_wal'",
            store + 'plugin = "log_memory"': "all must be durable",
        }.items():
            node = Chronikd(["--check-config"], config)
            self.addCleanup(shutil.rmtree, node.root)
            checked = subprocess.run(node.command(), env=node.env, capture_output=True, text=True, check=False)
            self.assertEqual(checked.returncode, 78, config)
            self.assertIn(message, checked.stderr)


class SystemDisk(ClusterTest):
    def test_copies_wait_for_the_store_that_has_outlived_its_data_directory(self):
        cluster = SteadyCluster()
        nodes = [give_stores(node, a="default") for node in cluster.nodes.values()]
        one = nodes[0]
        with cluster:
            await_healthy(nodes)
            self.run_ctl(one, "store", "drain", "default", "--wait")
            cluster.create("t", 2)
            acked = write(one, "t")
            await_replicas(one, a=2)
            one.terminate()
            shutil.rmtree(one.data_dir)
            one.start()
            await_named(one, "2 new replicas wait for the repair or replacement of store 'a'")
            self.assertEqual(stores(one)["default"]["replicas"], 0)
            one.await_event(lambda: ctl(one, "store", "replace", "a", "--accept-loss").returncode == 0, 30, "a replacement")
            await_healthy(nodes)
            self.assertEqual(read_all(cluster.addresses, "t"), acked)


@needs_machine
class Faults(ClusterTest):
    def test_one_store_fails_in_every_way_and_the_others_serve(self):
        cluster = SteadyCluster(directory=TMPFS)
        nodes = [give_stores(node, a="fast", b="slow") for node in cluster.nodes.values()]
        victim, witness = nodes[:2]
        (victim.root / "a").mkdir()
        machine = Machine(victim.root / "a", victim.root / "sink")
        victim.env |= machine.environment | {"CHRONIK_PLUGINS_ALLOW_LD_ENV": "true"}
        with cluster:
            await_healthy(nodes)
            for name in ("default", "fast", "slow"):
                create(cluster.addresses, name, name, 3)
            led = {name: {leader: p for p, leader in cluster.leaders(name, 1).items()} for name in ("default", "fast", "slow")}
            writers = [Writer(cluster.addresses, name, partitions.get(1, 0), 500) for name, partitions in led.items()]
            control = machine.control
            for state, fault in (("full", control.full_disk), ("hung", control.hanging_syncs), ("failed", control.failing_syncs)):
                await_healthy(nodes)
                fault.setting = 1
                await_named(witness, f"node 1: store 'a' is {state}")
                await_acks(*writers)
                fault.setting = 0
            victim.kill()
            del victim.env["LD_PRELOAD"]
            shutil.copytree(machine.data, victim.root / "copy")
            victim.start()
            for state in ("old", "empty"):
                await_healthy(nodes)
                victim.kill()
                shutil.rmtree(machine.data)
                if state == "old":
                    shutil.copytree(victim.root / "copy", machine.data)
                victim.start()
                await_named(witness, f"node 1: store 'a' is {state}")
                await_acks(*writers)
                victim.await_event(lambda: ctl(victim, "store", "replace", "a").returncode == 0, 30, "the store is replaced")
            await_healthy(nodes)
            witness.kill()  # the rebuilt replicas are now needed
            await_acks(*writers)
            self.check_written(cluster.addresses, writers)


class Transports(ClusterTest):
    def test_a_peer_on_another_transport_is_named_and_the_change_loses_nothing(self):
        with Cluster() as cluster:
            one, two, three = cluster.nodes.values()
            cluster.create("t")
            writer = Writer(cluster.addresses, "t")
            await_acks(writer)
            for node in (one, two, three):
                node.terminate()
                node.env["CHRONIK_PLUGINS_TRANSPORT_PLUGIN"] = "transport_thrift"
                node.launch()
                one.await_log("the peer does not speak transport_thrift")
                two.await_log("the peer speaks transport_thrift")
            await_acks(writer)
            self.check_written(cluster.addresses, [writer])


if __name__ == "__main__":
    unittest.main()
