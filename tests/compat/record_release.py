#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Records a release in releases/COMMIT, from its own programs. Files that exist are kept: a recording is never replaced.

usage: PYTHONPATH=tests tests/compat/record_release.py COMMIT
"""

import pathlib
import shutil
import subprocess
import sys
import tarfile
import tempfile

import surface
from aged_nodes import AGED
from linked_nodes import LINKED
from releases import CHART_VALUES, CLUSTER_VERSIONS, FOLDER, SOURCE, build_of
from sdk_names import list_names
from stored_nodes import SIZES, anonymous
from stretched_nodes import STRETCHED
from surface_offline import every_key_configs, observe_offline
from surface_running import observe_running
from write_aged import write_aged
from write_data import write_archive
from write_linked import write_linked
from write_stretched import write_stretched


def write_configs(programs, folder):
    shutil.copytree(programs / "configs", folder, ignore=shutil.ignore_patterns("README.md"))
    for name, text in every_key_configs(programs).items():
        (folder / name).write_text(text)


def write_template(programs, archive):
    """Packs the template's source with the plugin that the release's CMake package builds from it."""
    template = programs / "share/chronik-sdk/template"
    with tempfile.TemporaryDirectory() as build:
        subprocess.run(["cmake", "-S", template, "-B", build, "-DCMAKE_BUILD_TYPE=MinSizeRel", f"-DCMAKE_PREFIX_PATH={programs}",
                        f"-DCMAKE_CXX_FLAGS=-s -ffile-prefix-map={programs}=."], check=True)
        subprocess.run(["cmake", "--build", build], check=True)
        with tarfile.open(archive, "w:xz") as tar:
            for path in (template / "my_store.cc", pathlib.Path(build) / "my_store.so"):
                tar.add(path, path.name, filter=anonymous)


def record(commit):
    programs, folder = build_of(commit), FOLDER / commit
    writers = {f"{name}.tar.xz": lambda path, size=size: write_archive(programs, size, path) for name, size in SIZES.items()}
    if CLUSTER_VERSIONS[commit] >= 2:
        writers[STRETCHED] = lambda path: write_stretched(programs, path)
        writers["values.yaml"] = lambda path: path.write_bytes(
            subprocess.check_output(["git", "show", f"{commit}:{CHART_VALUES}"], cwd=SOURCE))
    if CLUSTER_VERSIONS[commit] >= 3:
        writers |= {name: lambda path, plugin=plugin: write_linked(programs, plugin, path) for plugin, name in LINKED.items()}
    if CLUSTER_VERSIONS[commit] >= 4:
        writers[AGED] = lambda path: write_aged(programs, path)
    writers |= {
        "configs": lambda path: write_configs(programs, path),
        "surface_offline.txt": lambda path: surface.save(path, observe_offline(programs)),
        "surface_running.txt": lambda path: surface.save(path, observe_running(programs, folder)),
        "sdk_names.txt": lambda path: surface.save(path, list_names(programs / "include")),
        "template.tar.xz": lambda path: write_template(programs, path)}
    folder.mkdir(parents=True, exist_ok=True)
    for name, write in writers.items():
        if not (folder / name).exists():
            with tempfile.TemporaryDirectory() as scratch:  # a writer that fails leaves nothing behind
                write(pathlib.Path(scratch) / name)
                shutil.move(pathlib.Path(scratch) / name, folder / name)
            print(f"wrote {folder / name}")


if __name__ == "__main__":
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    record(sys.argv[1])
