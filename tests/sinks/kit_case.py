# SPDX-License-Identifier: Apache-2.0
"""A test case that drives a sink plugin through parts of the conformance kit."""

import json
import os
import pathlib
import subprocess
import tempfile
import unittest

from chronik_process import BUILD, deadline_for
from mock_service import MockService, Response

PLUGINS = BUILD / "lib/chronik/plugins"
SMALL = "Put.AnAbortLeavesTheFormerObjectAlone"  # stores, reads, lists and removes one small object
LARGE = "Put.NothingIsVisibleBeforeTheCommit"  # the same with 12 MiB
MANY = "Put.ManyAtOnce"  # commits as many objects at a time as the sink allows


class KitCase(unittest.TestCase):
    plugin = ""

    def setUp(self):
        self.root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.options, self.wrapper = {}, []
        self.secrets = ["HIDE"]  # no output may contain one
        # Without these variables, no test can reach a real service.
        self.environment = {name: value for name, value in os.environ.items()
                            if not name.startswith(("AWS_", "AZURE_", "GCE_")) and not name.lower().endswith("_proxy")}

    def file(self, text):
        (self.root / "secret").write_text(text)
        return self.root / "secret"

    def token_service(self, *tokens, **members):
        """Issues the tokens in turn, and then repeats the last."""
        def issue(_):
            return Response(200, json.dumps({"access_token": tokens[:len(service.requests)][-1], **members}))
        service = self.enterContext(MockService(issue))
        return service

    def run_kit(self, tests, options):
        flags = [word for key, value in (self.options | options).items() for word in ("--option", f"{key}={value}")]
        run = subprocess.run([*self.wrapper, BUILD / "bin/chronik-snapshot-sink-conformance", "--plugin",
                              PLUGINS / f"{self.plugin}.so", "--crash-rounds", "3", f"--gtest_filter={tests}", *flags],
                             env=self.environment, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                             timeout=deadline_for(500), check=False)
        for secret in self.secrets:
            self.assertNotIn(secret, run.stdout)
        return run

    def passes(self, tests=SMALL, **options):
        run = self.run_kit(tests, options)
        self.assertEqual(run.returncode, 0, run.stdout[-5000:])
        self.assertIn(" OK ]", run.stdout)

    def fails(self, message, tests=SMALL, **options):
        run = self.run_kit(tests, options)
        self.assertNotEqual(run.returncode, 0)
        self.assertIn(message, run.stdout)

    def is_rejected(self, message, **options):
        """Expects that the broker's check of its configuration fails, which opens no connection."""
        lines = (f'{key} = "{value}"\n' for key, value in {"plugin": self.plugin, **self.options, **options}.items())
        (self.root / "chronik.toml").write_text("[plugins.snapshot_sink]\n" + "".join(lines))
        environment = {name: value for name, value in self.environment.items() if not name.startswith("CHRONIK_")}
        run = subprocess.run([BUILD / "bin/chronikd", "--config", "chronik.toml", "--data-dir", "data", "--check-config"],
                             cwd=self.root, env=environment, capture_output=True, text=True, check=False)
        self.assertEqual(run.returncode, 78, run.stderr)
        self.assertIn(message, run.stderr)
        for secret in self.secrets:
            self.assertNotIn(secret, run.stdout + run.stderr)
