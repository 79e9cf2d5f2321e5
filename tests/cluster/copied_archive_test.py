# SPDX-License-Identifier: Apache-2.0
"""Goal: an archive that is copied to another cloud restores from there.

Method: a node tiers a topic to MinIO or Azurite, rclone copies the objects to the other, and the first server is killed.
"""

import json
import subprocess
import unittest

from archive_sinks import ACCESS_KEY, SECRET_KEY, Minio
from archive_test import await_published, commit, committed, create, new_producer, offline, read_numbers, replicas, write
from azure_signatures import ACCOUNT, ACCOUNT_KEY
from azurite import Azurite
from chronik_process import Chronikd
from peer_programs import program

RECORDS = 800  # 25 MiB, so that chunks have several parts
SETTINGS = "[archive]\nmax_delay = '3s'\n[groups]\noffsets_topic_partitions = 1\n"


def rclone_remote(sink):
    if isinstance(sink, Azurite):
        return f":azureblob,endpoint='{sink.url}',account={ACCOUNT},key='{ACCOUNT_KEY}':chronik"
    return (f":s3,provider=Minio,endpoint='http://127.0.0.1:{sink.port}',access_key_id={ACCESS_KEY},"
            f"secret_access_key={SECRET_KEY},storage_class=STANDARD:chronik")


class CopiedArchive(unittest.TestCase):
    def copy_and_restore(self, source_type, target_type):
        rclone = program("rclone")
        source, target = self.enterContext(source_type()), self.enterContext(target_type())
        with Chronikd(config=SETTINGS + source.config) as node:
            create(node.address, "t", config={"remote.storage.enable": "true", "local.retention.bytes": 0})
            write(new_producer(node.address), "t", range(RECORDS))
            commit(node.address, "reader", "t", 20)
            node.await_event(lambda: replicas(node, "t")[0]["local_start_offset"] == RECORDS, 120, "the records are tiered")
            await_published(node, node.root / "chronik.toml", ["t", "__consumer_offsets"])
        subprocess.run([rclone, "--config", "/dev/null", "--quiet", "copy", rclone_remote(source), rclone_remote(target)],
                       env={}, check=True)
        source.kill()
        restored = Chronikd(config=SETTINGS + target.config)
        restored.args.append("--restore")
        self.assertEqual(json.loads(offline(restored.root / "chronik.toml", "verify").stdout)["problems"], [])
        with restored:
            self.assertEqual(read_numbers(restored.address, "t"), list(range(RECORDS)))
            self.assertEqual(committed(restored.address, "reader", "t"), 20)
            for secret in (ACCOUNT_KEY, SECRET_KEY):
                self.assertNotIn(secret, restored.log)

    def test_from_minio_to_azurite(self):
        self.copy_and_restore(Minio, Azurite)

    def test_from_azurite_to_minio(self):
        self.copy_and_restore(Azurite, Minio)


if __name__ == "__main__":
    unittest.main()
