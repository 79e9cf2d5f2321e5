# SPDX-License-Identifier: Apache-2.0
"""Goal: every flag, key, variable, command, route, JSON field, metric and API version of a release is still there.

Method: the current programs are observed as the release's were, and the result must contain the recorded lists.
"""

import pathlib
import tempfile
import unittest

import surface
import yaml
from chronik_process import BUILD
from releases import CHART_VALUES, RELEASES, SOURCE, build_of, releases_since
from surface_offline import chronikd_items, observe_offline, run
from surface_running import observe_running


class Current(unittest.TestCase):
    def check_contains(self, release, file, current):
        lost = surface.missing(surface.load(release / file), current)
        if lost:
            self.fail(f"this build lacks what release {release.name} had:\n  " + "\n  ".join(lost))

    def test_flags_commands_keys_and_variables(self):
        self.assertTrue(RELEASES)
        current = observe_offline(BUILD)
        for release in RELEASES:
            self.check_contains(release, "surface_offline.txt", current)

    def test_routes_json_metrics_and_kafka_apis(self):
        for release in RELEASES:
            current = observe_running(BUILD, release)
            self.check_contains(release, "surface_running.txt", current)

    def test_chart_values(self):
        def items(path):
            return set(surface.json_items("value", yaml.safe_load(path.read_text())))
        for release in releases_since(2):
            self.assertEqual(surface.missing(items(release / "values.yaml"), items(SOURCE / CHART_VALUES)), [], release.name)

    def test_released_configs_are_accepted(self):
        for release in RELEASES:
            configs = sorted((release / "configs").iterdir())
            self.assertTrue(configs)
            for config in configs:
                with self.subTest(release=release.name, config=config.name):
                    result = run(BUILD / "bin/chronikd", "--check-config", "--config", config)
                    self.assertEqual(result.returncode, 0, result.stderr)


class Detection(unittest.TestCase):
    def test_a_flag_that_chronikd_rejects_is_named(self):
        with tempfile.TemporaryDirectory() as folder:
            programs = pathlib.Path(folder)
            (programs / "bin").mkdir()
            (programs / "lib").symlink_to(BUILD / "lib")
            wrapper = programs / "bin/chronikd"
            wrapper.write_text('#!/bin/bash\n[[ $2 == --list-plugins ]] && echo "unknown flag \'$2\'" >&2 && exit 2\n'
                               f'exec "{BUILD}/bin/chronikd" "$@"\n')
            wrapper.chmod(0o755)
            flags = {item for item in surface.load(RELEASES[0] / "surface_offline.txt") if item.startswith("flag chronikd ")}
            self.assertEqual(surface.missing(flags, set(chronikd_items(programs))), ["flag chronikd --list-plugins: switch"])

    def test_no_recorded_item_is_satisfied_by_an_empty_build(self):
        for file in ("surface_offline.txt", "surface_running.txt"):
            items = surface.load(RELEASES[0] / file)
            self.assertEqual(surface.missing(items, items), [])
            self.assertEqual(surface.missing(items, set()), sorted(items))

    def test_a_range_may_grow_and_not_shrink(self):
        old = {"api: 4..17", "size: 1KiB..1GiB"}
        self.assertEqual(surface.missing(old, {"api: 0..18", "size: 1024..1TiB"}), [])
        self.assertEqual(surface.missing(old, {"api: 5..18", "size: 1KiB..1023MiB"}), sorted(old))

    def test_a_choice_may_grow_but_not_shrink(self):
        old = {"mode: enum:a,b"}
        self.assertEqual(surface.missing(old, {"mode: enum:a,b,c"}), [])
        self.assertEqual(surface.missing(old, {"mode: enum:a,c"}), sorted(old))

    def test_a_json_field_keeps_its_name_and_type(self):
        old = set(surface.json_items("x", {"a": [{"b": 1, "c": 1}], "d": None}))
        new = set(surface.json_items("x", {"a": [{"b": "1", "e": 1}], "d": "now set"}))
        self.assertEqual(surface.missing(old, new), ["x .a[].b: number", "x .a[].c: number"])


class WithRelease(unittest.TestCase):
    """Needs the releases' own programs."""

    def test_the_lists_are_what_the_release_shows(self):
        for release in RELEASES:
            programs = build_of(release.name)
            for file, observed in (("surface_offline.txt", observe_offline(programs)),
                                   ("surface_running.txt", observe_running(programs, release))):
                with self.subTest(release=release.name, file=file):
                    recorded = surface.load(release / file)
                    self.assertEqual(surface.missing(recorded, observed), [], "recorded, but not in the release")
                    self.assertEqual(surface.missing(observed, recorded), [], "in the release, but not recorded")

    def test_the_release_accepts_its_configs(self):
        for release in RELEASES:
            for config in (release / "configs").iterdir():
                result = run(build_of(release.name) / "bin/chronikd", "--check-config", "--config", config)
                self.assertEqual(result.returncode, 0, f"{config.name}: {result.stderr}")


if __name__ == "__main__":
    unittest.main()
