# SPDX-License-Identifier: Apache-2.0
"""Goal: tools/bench/link_copy.py follows a copy from before its topic exists.

Method: the admin API's responses at each stage of a topic's creation.
"""

import pathlib
import sys
import unittest
import unittest.mock

sys.path.insert(0, str(pathlib.Path(__file__).parents[2] / "tools/bench"))
import link_copy


class AwaitRecords(unittest.TestCase):
    def test_waits_for_the_topic_and_for_its_replicas_to_open(self):
        responses = [
            (404, {}),
            (200, {"partitions": [{}, {}]}),
            (200, {"partitions": [{"local": {"high_watermark": 7}}, {}]}),
            (200, {"partitions": [{"local": {"high_watermark": 7}}, {"local": {"high_watermark": 5}}]}),
        ]
        with unittest.mock.patch.object(link_copy, "admin", side_effect=responses):
            self.assertEqual(link_copy.await_records(None, 10), 12)


if __name__ == "__main__":
    unittest.main()
