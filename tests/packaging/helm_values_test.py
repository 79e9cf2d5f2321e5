# SPDX-License-Identifier: Apache-2.0
"""Goal: the chart understands each value as a pipeline may pass it, or refuses it by name.

Method: the cases come from the chart's table of types, which is compared with values.yaml.
"""

import json
import re
import unittest
from collections.abc import Iterator
from typing import Any

import yaml
from helm_test import CHART, helm

from peer_programs import program

TYPES = yaml.safe_load((CHART / "files/known-values.yaml").read_text())
# Turns on the templates that read the other values, and names the Secrets, which would be random.
BASE = {"external": {"addresses": ["a:1", "b:1", "c:1"]}, "security": {"tlsSecret": "t", "clusterSecret": "c"},
        "apply": {"file": "#"}, "chronikctl": {"passwordSecret": "p"}, "http": {"authSecret": "h"},
        "restore": {"enabled": True}, "monitoring": {"podMonitor": True}, "certManager": {"issuerRef": {"name": "i"}}}


def places(kind: Any = TYPES, path: str = "") -> Iterator[tuple[str, Any]]:
    """Every path in the table as Helm's command line writes it, with its type."""
    if path:
        yield path, kind
    if isinstance(kind, list):
        yield from places(kind[0], f"{path}[0]")
    elif isinstance(kind, dict):
        for key, inner in kind.items():
            yield from places(inner, f"{path}.{key.replace('*', 'key')}".lstrip("."))


def paths(*kinds: str) -> list[str]:
    return [path for path, kind in places() if kind in kinds and path != "image.repository"]


def render(values: dict[str, Any]) -> list[dict[str, Any]]:
    words = [f"--set-json={path}={json.dumps(value)}" for path, value in values.items()]
    return list(filter(None, yaml.safe_load_all(helm("template", "r", CHART, "--values=-", *words, input=json.dumps(BASE)))))


class Values(unittest.TestCase):
    @classmethod
    def setUpClass(cls) -> None:
        program("helm")

    def test_the_table_has_the_types_of_the_defaults(self) -> None:
        scalars = {"boolean": bool, "count": int, "string": str, "tag": str, "any": object}

        def compare(defaults: dict[str, Any], kinds: dict[str, Any]) -> None:
            for key, value in defaults.items():
                kind = kinds.get(key) or kinds["*"]
                self.assertIsInstance(value, scalars[kind] if isinstance(kind, str) else type(kind), key)
                if isinstance(kind, dict):
                    compare(value, kind)
        compare(yaml.safe_load((CHART / "values.yaml").read_text()), TYPES)

    def test_every_template_converts_the_values_first(self) -> None:
        for template in CHART.glob("templates/[!_]*"):
            self.assertTrue(template.read_text().startswith('{{- include "chronik.readValues" . -}}'), template)

    def test_each_boolean_as_a_string(self) -> None:
        for path in paths("boolean"):
            with self.subTest(path):
                off, on = (render({"restore.enabled": path.startswith("restore"), path: value}) for value in (False, True))
                self.assertNotEqual(off, on)
                self.assertEqual(render({"restore.enabled": path.startswith("restore"), path: "false"}), off)

    def test_other_spellings(self) -> None:
        for group, value, spellings in ((paths("boolean"), False, ("False", "no", "off", "0", 0)),
                                        (paths("boolean"), True, ("true", "TRUE", "yes", "on", 1)),
                                        (paths("count"), 3, ("3", 3.0)), (paths("count")[1:], 2000000, ("2000000",)),
                                        (["security.nodeTls"], "off", (False,)), (["podLabels.a"], "false", (False,))):
            expected = render(dict.fromkeys(group, value))
            for spelling in spellings:
                self.assertEqual(render(dict.fromkeys(group, spelling)), expected, spelling)

    def test_a_number_stays_the_string_that_was_typed(self) -> None:
        never_numbers = re.compile("ipFamily|antiAffinity|pullPolicy|external.(addresses|type|load|external)|plugins.*path")
        group = [path for path in paths("string", "text", "tag") if not never_numbers.search(path)]
        bare, quoted = (render({"plugins[0].path": "/a.so", "http.tls": True} | dict.fromkeys(group, value))
                        for value in (20261231, "20261231"))
        self.assertEqual(bare, quoted)
        self.assertEqual(re.findall(r'"\w+": 20261231|e\+07', json.dumps(bare)), [])

    def test_a_fraction_as_the_tag_needs_quotes(self) -> None:
        self.assertRaisesRegex(AssertionError, "image.tag must be in quotes", render, {"image.tag": 0.4})
        self.assertIn(':0.40"', json.dumps(render({"image.tag": "0.40"})))

    def test_each_value_refuses_another_type(self) -> None:
        for path, kind in places():
            # The command line sets image.repository, and so replaces these two.
            if kind != "any" and path not in ("image", "image.repository"):
                wrong = ["wrong"] if kind in ("string", "text", "tag") else "wrong"
                with self.subTest(path):
                    self.assertRaisesRegex(AssertionError, re.escape(path) + " must be .*wrong", render, {path: wrong})

    def test_refusals_name_the_value(self) -> None:
        ranges, policy = "external.loadBalancerSourceRanges", "external.externalTrafficPolicy"
        for values, message in (
                ({"podLabels.a": 10**17 + 1}, "a must be in quotes"),
                ({"replicas": -1}, "not -1"), ({"replicas": 2.5}, "not 2.5"), ({"replicas": ""}, "replicas needs a value"),
                ({"security.authorization": ""}, "authorization needs a value"), ({"rollout.maxWaitSeconds": 0}, "not 0"),
                ({"persistence.size": "20GB"}, 'not "20GB"'), ({"persistence.stores.a": {}}, "stores.a.size must"),
                ({"persistence.stores.A_1.size": "1Gi"}, 'name "A_1"'), ({"persistence.stores.default.size": 1}, 'name "default'),
                ({ranges: ["192.0.2.1"]}, "192.0.2.1 is not"), ({ranges: ["::/0"], "external.type": "NodePort"}, "not NodePort"),
                ({policy: "local"}, "not local"), ({policy: "Local", "external.type": "ClusterIP"}, "not ClusterIP")):
            with self.subTest(values):
                self.assertRaisesRegex(AssertionError, message, render, values)


if __name__ == "__main__":
    unittest.main(verbosity=2)
