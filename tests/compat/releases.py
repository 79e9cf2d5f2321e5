# SPDX-License-Identifier: Apache-2.0
"""The releases that are recorded in releases/, and the sources and programs of the last one."""

import functools
import os
import pathlib
import subprocess
import unittest

SOURCE = pathlib.Path(os.environ.get("CHRONIK_SOURCE", pathlib.Path(__file__).parents[2]))
FOLDER = pathlib.Path(__file__).resolve().parent / "releases"
# The commit of each release, oldest first, with the newest cluster version that it supports.
CLUSTER_VERSIONS = {"e8fb092": 1, "6786eae": 2, "2722ea8": 3, "49a064dc": 4, "d3e63397": 5}
RELEASES = [FOLDER / commit for commit in CLUSTER_VERSIONS]
LAST = RELEASES[-1]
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


def unpack_last_sources(folder, *paths):
    """Writes these paths of the last release's source tree into a folder."""
    if subprocess.run(["git", "cat-file", "-e", LAST.name], cwd=SOURCE, capture_output=True, check=False).returncode:
        raise unittest.SkipTest(f"commit {LAST.name} is not in this clone")
    archive = subprocess.check_output(["git", "archive", LAST.name, *paths], cwd=SOURCE)
    subprocess.run(["tar", "-x", "-C", folder], input=archive, check=True)
