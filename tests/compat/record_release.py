#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Records the last release of releases.py from its own programs. Files that exist are kept: a recording is never replaced.

usage: PYTHONPATH=tests build/python/bin/python tests/compat/record_release.py
"""

import pathlib
import shutil
import subprocess
import sys
import tarfile
import tempfile

from aged_nodes import AGED
from linked_nodes import LINKED
from releases import CHART_VALUES, LAST, SOURCE, build_of
from segmented_nodes import SEGMENTED
from stored_nodes import SIZES, anonymous
from stretched_nodes import STRETCHED
from write_aged import write_aged
from write_data import write_archive
from write_linked import write_linked
from write_segmented import write_segmented
from write_stretched import write_stretched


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


def write_values(path):
    path.write_bytes(subprocess.check_output(["git", "show", f"{LAST.name}:{CHART_VALUES}"], cwd=SOURCE))


def record():
    programs, folder = build_of(LAST.name), LAST
    writers = {f"{name}.tar.xz": lambda path, size=size: write_archive(programs, size, path) for name, size in SIZES.items()}
    writers |= {name: lambda path, plugin=plugin: write_linked(programs, plugin, path) for plugin, name in LINKED.items()}
    writers |= {
        STRETCHED: lambda path: write_stretched(programs, path),
        AGED: lambda path: write_aged(programs, path),
        SEGMENTED: lambda path: write_segmented(programs, path),
        "values.yaml": write_values,
        "template.tar.xz": lambda path: write_template(programs, path)}
    folder.mkdir(parents=True, exist_ok=True)
    for name, write in writers.items():
        if not (folder / name).exists():
            with tempfile.TemporaryDirectory() as scratch:  # a writer that fails leaves nothing behind
                write(pathlib.Path(scratch) / name)
                shutil.move(pathlib.Path(scratch) / name, folder / name)
            print(f"wrote {folder / name}")


if __name__ == "__main__":
    if len(sys.argv) != 1:
        sys.exit(__doc__)
    record()
