# SPDX-License-Identifier: Apache-2.0
"""The base of the tests of validator_schema. CHRONIK_TEST_VALIDATOR names another build of the plugin."""

import os
import pathlib
import tempfile
import unittest

from chronik_process import BUILD
from rules.mock_registry import MockRegistry
from rules.probe import Probe

PLUGIN = os.environ.get("CHRONIK_TEST_VALIDATOR", BUILD / "lib/chronik/optional/validator_schema.so")


def avro_record(name, /, **fields):
    return {"type": "record", "name": name, "fields": [{"name": field, "type": kind} for field, kind in fields.items()]}


def varint(number):
    return bytes([number]) if number < 128 else bytes([number & 127 | 128]) + varint(number >> 7)


class SchemaCase(unittest.TestCase):
    def setUp(self):
        self.directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.registry = self.enterContext(MockRegistry())
        self.start()

    def start(self, **options):
        defaults = {"registry_url": self.registry.url, "timeout": "10m", "batch_time_max": "1m"}
        self.probe = self.enterContext(Probe(PLUGIN, **defaults | options))

    def expect(self, prefix, cases, **batch):
        """`cases` maps each payload to a part of its reason, or to "" if it is good."""
        reasons = self.probe.reasons(*(prefix + payload for payload in cases), **batch)
        for (payload, expected), reason in zip(cases.items(), reasons, strict=True):
            self.assertTrue(expected in reason if expected else not reason, f"{payload[:60]}: '{reason}', not '{expected}'")
            self.assertNotIn("secret", reason)
