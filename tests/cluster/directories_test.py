# SPDX-License-Identifier: Apache-2.0
"""Goal: a node writes only to directories that are its own, and that its next start will find. (B17, B21, B25)

Method: single real brokers. A rename hides a directory from its path as a mount does, and needs no privileges.
"""

import json
import shutil
import unittest

from archive_sinks import DirectorySink, objects
from chronik_process import Chronikd, deadline_for
from cluster.archive_test import replicas, settings
from cluster.storage_test import await_named, create, give_stores, write
from cluster_nodes import ClusterTest, await_healthy, ctl, read_all

DISPLACED = "does not lead to the directory that is in use"
NOT_ITS_STORE = "belongs to the data directory"


def contents(directory):
    return {path.relative_to(directory): path.read_bytes() for path in directory.rglob("*") if path.is_file()}


def mount(disk, path):
    path.rename(path.with_name("hidden"))
    disk.rename(path)


def unmount(disk, path):
    path.rename(disk)
    path.with_name("hidden").rename(path)


class Stores(ClusterTest):
    def setUp(self):
        small = {"CHRONIK_PLUGINS_LOG_STORE_JOURNAL_FILE_SIZE": "2MiB"}
        self.node = self.enterContext(give_stores(Chronikd(env=small), a="fast"))
        self.store, self.disk = self.node.root / "a", self.node.root / "disk"
        create(self.node.address, "t", "fast")
        self.acked = write(self.node, "t")
        self.node.terminate()

    def check_serves(self, node):
        node.start()
        await_healthy([node])
        self.assertEqual(read_all(node.address, "t"), self.acked)
        self.assertEqual(node.terminate(), 0)

    def check_mount_over(self, path, await_end):
        shutil.copytree(path, self.disk)
        before = contents(self.disk)
        self.node.start()
        self.acked += write(self.node, "t")
        mount(self.disk, path)
        await_end()
        self.assertTrue(contents(path) == before, "the mounted disk was written to")
        unmount(self.disk, path)
        self.check_serves(self.node)

    def test_a_hidden_store_fails(self):
        self.check_mount_over(self.store, lambda: (await_named(self.node, DISPLACED), self.node.terminate()))

    def test_a_hidden_data_directory_ends_the_node(self):
        self.check_mount_over(self.node.data_dir, lambda: self.assertEqual(self.node.process.wait(deadline_for(5)), 78))

    def test_the_disk_of_an_empty_store_is_mounted_before_the_restart(self):
        self.store.rename(self.disk)
        before = contents(self.disk)
        self.node.start()
        await_named(self.node, "store 'a' is empty")
        mount(self.disk, self.store)
        self.assertEqual(self.node.terminate(), 0)
        self.assertTrue(contents(self.store) == before, "the mounted disk was written to")
        self.check_serves(self.node)

    def copy_data_directory(self):
        copy = Chronikd(self.node.args, env=self.node.env)
        self.addCleanup(copy.__exit__, None, None, None)
        shutil.copytree(self.node.data_dir, copy.data_dir, ignore=shutil.ignore_patterns("admin.sock"))
        return copy

    def check_is_refused(self, node):
        before = contents(self.store)
        self.assertIn(NOT_ITS_STORE, ctl(node, "--config", self.node.root / "stores.toml", "log", "verify").stderr)
        node.start()
        await_named(node, NOT_ITS_STORE)
        self.assertEqual(node.terminate(), 0)
        self.assertTrue(contents(self.store) == before, "the store was written to")

    def test_a_copy_gets_the_store_only_once_the_original_is_renamed(self):
        copy = self.copy_data_directory()
        self.check_is_refused(copy)
        self.check_serves(self.node)
        moved = self.copy_data_directory()
        self.node.data_dir.rename(self.node.root / "former")
        self.check_serves(moved)
        (self.node.root / "former").rename(self.node.data_dir)
        self.check_is_refused(self.node)
        self.check_serves(moved)

    def test_a_backup_leaves_the_store_to_the_original_that_has_run_since(self):
        backup = self.copy_data_directory()
        self.check_serves(self.node)
        self.check_is_refused(backup)
        self.check_serves(self.node)

    def test_a_snapshot_leaves_the_store_to_the_original_that_still_runs(self):
        self.node.start()
        await_healthy([self.node])
        self.node.freeze()
        self.check_is_refused(self.copy_data_directory())

    def test_a_running_original_that_is_out_of_sight_keeps_its_store(self):
        backup = self.copy_data_directory()
        self.node.start()
        await_healthy([self.node])
        (self.store / "data/owner.json").unlink()
        backup.start()
        await_named(backup, "is in use by another node")

    def test_verify_reports_a_store_that_is_absent_or_of_another_time(self):
        verify = ("--config", self.node.root / "stores.toml", "log", "verify")
        shutil.copytree(self.store, self.disk)
        self.check_serves(self.node)
        shutil.rmtree(self.store)
        self.assertIn("store 'a': there is no log in", ctl(self.node, *verify).stderr)
        self.disk.rename(self.store)
        verified = ctl(self.node, *verify)
        self.assertIn("store 'a' is old", verified.stdout)
        self.assertEqual(verified.returncode, 11)

    def test_verify_reports_a_store_that_the_data_directory_does_not_know(self):
        shutil.rmtree(self.node.data_dir)
        give_stores(self.node).start()
        self.node.terminate()
        verified = ctl(give_stores(self.node, a="fast"), "--config", self.node.root / "stores.toml", "log", "verify")
        self.assertIn("store 'a' is foreign", verified.stdout)
        self.assertEqual(verified.returncode, 11)


class Sinks(ClusterTest):
    def setUp(self):
        self.sink = self.enterContext(DirectorySink())
        self.disk = self.sink.root / "disk"
        self.node = self.enterContext(Chronikd(config=settings(self.sink)))
        create(self.node.address, "t", "default", more={"remote.storage.enable": "true", "local.retention.bytes": "0"})
        self.node.await_event(lambda: any(path.name.startswith("lease-") and int(path.name.split("-")[2])
                                          for path in objects(self.sink)), 30, "the lease is renewed")

    def check_tiered(self, acked):
        self.node.await_event(lambda: replicas(self.node, "t")[0]["local_start_offset"] == len(acked), 60, "the disk is freed")
        self.assertEqual(read_all(self.node.address, "t"), acked)

    def start_without_the_disk(self):
        self.node.terminate()
        self.sink.bucket.rename(self.disk)
        self.node.start()
        acked = write(self.node, "t")
        await_named(self.node, "this node's sink lacks it")
        self.assertFalse(objects(self.sink))
        return acked

    def test_a_bare_mount_point_takes_no_record(self):
        acked = self.start_without_the_disk()
        mount(self.disk, self.sink.bucket)
        await_named(self.node, DISPLACED)
        self.node.restart()
        self.check_tiered(acked)

    def copy_sink_and_renew_lease(self):
        def seen_epoch():
            return json.loads((self.node.data_dir / "identity.json").read_text()).get("sink_epoch", 0)

        self.node.terminate()
        shutil.copytree(self.sink.bucket, self.disk)
        copied = max(int(path.name.split("-")[2]) for path in objects(self.sink) if path.name.startswith("lease-"))
        self.node.start()
        self.node.await_event(lambda: seen_epoch() > copied, 60, "the lease is renewed again")

    def test_a_moved_sink_takes_records_once_it_has_all_chunks(self):
        acked = write(self.node, "t")
        self.check_tiered(acked)
        self.copy_sink_and_renew_lease()
        acked += write(self.node, "t")
        self.check_tiered(acked)
        self.node.kill()
        mount(self.disk, self.sink.bucket)
        self.node.start()
        acked += write(self.node, "t")
        await_named(self.node, "/chunk-")
        await_named(self.node, "is an old copy (the newest chunk of t-0")
        self.node.terminate()
        shutil.copytree(self.sink.bucket.with_name("hidden"), self.sink.bucket, dirs_exist_ok=True,
                        ignore=shutil.ignore_patterns("lease-*"))
        self.node.start()
        self.check_tiered(acked)
        self.assertIn("the sink is a copy from", self.node.log)

    def test_an_old_copy_of_the_sink_takes_no_record_until_an_operator_says_so(self):
        self.copy_sink_and_renew_lease()
        self.node.terminate()
        mount(self.disk, self.sink.bucket)
        self.node.start()
        acked = write(self.node, "t")
        await_named(self.node, "this node's sink is an old copy")
        self.assertEqual(replicas(self.node, "t")[0]["local_start_offset"], 0)
        self.run_ctl(self.node, "archive", "take-over")
        self.check_tiered(acked)

    def test_a_chunk_that_is_listed_but_unreadable_is_reported(self):
        create(self.node.address, "plain", "default")
        write(self.node, "plain")
        self.node.await_event(lambda: any(self.sink.bucket.rglob("manifest-*")), 30, "an upload")
        chunk = min(self.sink.bucket.rglob("chunk-*"))
        content = chunk.read_bytes()
        chunk.write_bytes(content.replace(b"CHAI", b"cold"))
        await_named(self.node, "its oldest chunk cannot be read")
        chunk.write_bytes(content)
        await_healthy([self.node])

    def test_an_operator_begins_a_new_archive(self):
        acked = self.start_without_the_disk()
        self.run_ctl(self.node, "archive", "take-over")
        self.check_tiered(acked)


if __name__ == "__main__":
    unittest.main()
