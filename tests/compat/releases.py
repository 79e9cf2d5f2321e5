# SPDX-License-Identifier: Apache-2.0
"""The releases that are recorded in releases/, and brokers that run either a release or the current build."""

import functools
import os
import pathlib
import subprocess
import unittest

from chronik_process import BUILD, Chronikd

SOURCE = pathlib.Path(os.environ.get("CHRONIK_SOURCE", pathlib.Path(__file__).parents[2]))
FOLDER = pathlib.Path(__file__).resolve().parent / "releases"
# The commit of each release, oldest first, with the newest cluster version that it supports.
CLUSTER_VERSIONS = {"e8fb092": 1, "6786eae": 2, "2722ea8": 3, "49a064dc": 4}
RELEASES = [FOLDER / commit for commit in CLUSTER_VERSIONS]
CHART_VALUES = "packaging/helm/chronik/values.yaml"
SKIPPED = 77


def releases_since(cluster_version):
    return [release for release in RELEASES if CLUSTER_VERSIONS[release.name] >= cluster_version]


@functools.cache
def build_of(commit):
    """Returns the installation of a release, which is built on first use. Not for the default tests: it takes minutes."""
    result = subprocess.run([SOURCE / "tests/peers/build_release.sh", commit], capture_output=True, text=True, check=False)
    if result.returncode == SKIPPED:
        raise unittest.SkipTest(result.stderr.strip())
    assert result.returncode == 0, result.stderr
    return pathlib.Path(result.stdout.strip())


class Broker(Chronikd):
    """A chronikd from `programs`, a folder with bin/ and lib/. Changing that attribute upgrades the node at its next start."""

    def __init__(self, programs=BUILD, **arguments):
        super().__init__(**arguments)
        self.programs = programs

    def command(self):
        return [str(self.programs / "bin/chronikd"), *super().command()[1:]]
