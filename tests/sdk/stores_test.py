# SPDX-License-Identifier: Apache-2.0
"""Goal: the two stores of sdk/examples write the same file, as their README says; so the format is one that can be described,
not what one program happens to do.

Method: one data directory, a broker on it with one store, then with the other, and back.
"""

import itertools
import pathlib
import platform
import subprocess
import tempfile
import unittest

import confluent_kafka.admin

import chronik_process

EXAMPLES = chronik_process.BUILD / "lib/chronik/examples"
RUST = EXAMPLES / "store_rust.so"
FROZEN = pathlib.Path(__file__).parents[1] / "fixtures/frozen/1_1/store_c.so"  # without rewrite
FROZEN_LOADS = platform.machine() == "x86_64" and not chronik_process.UNDER_TSAN


class Stores(unittest.TestCase):
    @unittest.skipUnless(RUST.exists(), "store_rust is not built (no rustc): the format is NOT compared")
    def test_each_reads_what_the_other_wrote(self):
        with tempfile.TemporaryDirectory(prefix="chronik-stores-") as root:
            written = []
            for store in ("store_c", "store_rust", "store_c"):
                plugins = chronik_process.plugins_with(EXAMPLES / f"{store}.so")
                config = f'[plugins.log_store]\nplugin = "{store}"\ncompact_bytes = "64KiB"\n'
                with chronik_process.Chronikd(["--plugin-dir", str(plugins)], config, root) as broker:
                    if written:
                        self.assertEqual(self.read(broker), written, store)
                    new = [f"{store}-{len(written) + i}" for i in range(200)]
                    self.kcat(broker, "-P", "-X", "acks=all", input="\n".join(new))
                    written += new
                    self.assertEqual(broker.terminate(), 0)

    @unittest.skipUnless(RUST.exists() and FROZEN_LOADS, "needs store_rust and the example of a release")
    def test_each_compacts_and_the_example_of_a_release_still_reads_the_file(self):
        def run(plugin, root, backoff):
            config = f'[broker]\nlog_cleaner_backoff = "{backoff}"\n[plugins.log_store]\nplugin = "{plugin.stem}"\n'
            return chronik_process.Chronikd(["--plugin-dir", str(chronik_process.plugins_with(plugin))], config, root)
        for writer, reader in itertools.permutations([EXAMPLES / "store_c.so", RUST]):
            with tempfile.TemporaryDirectory(prefix="chronik-stores-") as root:
                with run(writer, root, "100ms") as broker:
                    admin = confluent_kafka.admin.AdminClient({"bootstrap.servers": broker.address})
                    config = {"cleanup.policy": "compact", "segment.ms": "100", "min.cleanable.dirty.ratio": "0"}
                    admin.create_topics([confluent_kafka.admin.NewTopic("both", 1, 1, config=config)])["both"].result()
                    self.kcat(broker, "-P", "-K:", input="k:old\nk:new")
                    broker.await_event(lambda: self.read(broker) == ["new"], 60, f"{writer.stem} compacts")
                for plugin, values in ((reader, ["new"]), (FROZEN, ["old", "new"])):
                    with run(plugin, root, "1h") as broker:
                        self.assertEqual(self.read(broker), values, plugin)

    @unittest.skipUnless(FROZEN_LOADS, "the example of a release does not load here")
    def test_a_compacted_topic_on_a_store_that_cannot_rewrite_is_reported(self):
        plugins = chronik_process.plugins_with(FROZEN)
        with chronik_process.Chronikd(["--plugin-dir", str(plugins)], '[plugins.log_store]\nplugin = "store_c"\n') as broker:
            admin = confluent_kafka.admin.AdminClient({"bootstrap.servers": broker.address})
            topics = [confluent_kafka.admin.NewTopic(policy, 2, 1, config={"cleanup.policy": policy})
                      for policy in ("delete", "compact")]
            for created in admin.create_topics(topics).values():
                created.result()
            broker.await_log("topic 'compact' has cleanup.policy=compact, but the log store cannot rewrite")
            self.assertEqual(broker.log.count("never compacts"), 1)

    def read(self, broker):
        return self.kcat(broker, "-C", "-o", "beginning", "-e", "-q").splitlines()

    @staticmethod
    def kcat(broker, *args, **more):
        return subprocess.run(["kcat", "-b", broker.address, "-t", "both", *args], check=True, capture_output=True,
                              text=True, timeout=60, **more).stdout


if __name__ == "__main__":
    unittest.main(verbosity=2)
