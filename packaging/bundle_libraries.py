# SPDX-License-Identifier: Apache-2.0
"""Copies the shared libraries that an installed tree needs into it, with their licenses. Only glibc comes from the machine
that the tree runs on. The libraries are those of a conda environment."""

import argparse
import dataclasses
import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
from typing import Any

RUNTIME = "lib/chronik/runtime"
LICENSES = "share/doc/runtime"
GLIBC = re.compile(r"(ld-linux.*|lib(c|m|dl|pthread|rt|resolv|util))\.so\.\d+")
# These packages are compiled into the programs, so no shared library leads to them.
HEADER_ONLY = ("cli11", "libboost-headers", "tomlplusplus")
# The libraries of a conda environment look for their configuration and modules below its prefix. On another machine, any user
# might own that path. Only root can create this one.
NEUTRAL_PREFIX = b"/usr/lib/chronik"


@dataclasses.dataclass(frozen=True, order=True)
class Package:
    name: str
    version: str
    license: str
    texts: tuple[pathlib.Path, ...]  # of the license


def output(*command: str | pathlib.Path) -> str:
    return subprocess.run(command, stdout=subprocess.PIPE, text=True, check=True).stdout


def is_elf(path: pathlib.Path) -> bool:
    with path.open("rb") as file:
        return file.read(4) == b"\x7fELF"


def libraries_of(binaries: list[pathlib.Path], search_path: str) -> list[pathlib.Path]:
    listed = output("env", f"LD_LIBRARY_PATH={search_path}", "ldd", *binaries)
    found = dict(re.findall(r"(?m)^\t(\S+) => (.*?)(?: \(0x\w+\))?$", listed))
    if missing := [name for name, path in found.items() if path == "not found"]:
        sys.exit(f"these libraries are missing: {' '.join(missing)}")
    return sorted(pathlib.Path(os.path.normpath(path)) for name, path in found.items() if not GLIBC.fullmatch(name))


def conda_license_texts(record: dict[str, Any], prefix: pathlib.Path) -> tuple[pathlib.Path, ...]:
    texts = [path for path in pathlib.Path(record["link"]["source"], "info/licenses").rglob("*") if path.is_file()]
    if "WITH GCC-exception" in record["license"]:
        # GCC's libraries bring only the exception. The compiler has the license itself.
        texts += [prefix / file for file in record["files"] if file.startswith("share/licenses/")]
        texts.append(prefix / "share/man/man7/gpl.7")
    if not texts:
        sys.exit(f"conda's cache no longer has the license of {record['name']}; remove {prefix}, and build again")
    return tuple(sorted(texts))


def conda_packages(libraries: list[pathlib.Path], prefix: pathlib.Path) -> set[Package]:
    unclaimed = {library.resolve() for library in libraries}
    packages = set()
    for path in (prefix / "conda-meta").glob("*.json"):
        record = json.loads(path.read_text())
        files = unclaimed & {prefix / file for file in record["files"]}
        if files or record["name"] in HEADER_ONLY:
            unclaimed -= files
            packages.add(Package(record["name"], record["version"], record["license"], conda_license_texts(record, prefix)))
    if unclaimed:
        sys.exit(f"these libraries are not from {prefix}: {' '.join(map(str, sorted(unclaimed)))}")
    return packages


def list_licenses(packages: set[Package], folder: pathlib.Path) -> None:
    folder.mkdir(parents=True)
    rows = ["package\tversion\tlicense\n"]
    for package in sorted(packages):
        rows.append(f"{package.name}\t{package.version}\t{package.license}\n")
        (folder / f"{package.name}-{package.version}").write_bytes(b"\n".join(text.read_bytes() for text in package.texts))
    (folder / "libraries.tsv").write_text("".join(rows))


def replace_prefix(library: pathlib.Path, prefix: pathlib.Path) -> None:
    """Rewrites the C strings that contain the prefix, and pads each to its old length."""
    old = os.fsencode(prefix)

    def rewritten(string: re.Match[bytes]) -> bytes:
        return string[0].replace(old, NEUTRAL_PREFIX).ljust(len(string[0]), b"\0")

    assert len(old) >= len(NEUTRAL_PREFIX), prefix
    library.write_bytes(re.sub(re.escape(old) + rb"[^\0]*", rewritten, library.read_bytes()))


def newest_glibc_needed(binary: pathlib.Path) -> tuple[int, ...]:
    versions = re.findall(r" GLIBC_([\d.]+)$", output("objdump", "--private-headers", binary), re.MULTILINE)
    return max((tuple(map(int, version.split("."))) for version in versions), default=())


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("tree", type=pathlib.Path)
    parser.add_argument("conda", type=pathlib.Path, help="the environment that the tree was built with")
    parser.add_argument("glibc", help="fails if a file needs a newer version")
    options = parser.parse_args()
    tree: pathlib.Path = options.tree
    programs = sorted(filter(is_elf, (tree / "bin").iterdir()))
    plugins = sorted(tree.glob("lib/chronik/plugins/*.so"))
    libraries = libraries_of(programs + plugins, f"{options.conda}/lib")
    if searching := [plugin.name for plugin in plugins if output("patchelf", "--print-rpath", plugin).strip()]:
        sys.exit(f"these plugins would look for libraries in the builder's folders: {' '.join(searching)}")
    list_licenses(conda_packages(libraries, options.conda.resolve()), tree / LICENSES)

    (tree / RUNTIME).mkdir()
    copies = [shutil.copyfile(library, tree / RUNTIME / library.name) for library in libraries]
    output("strip", "--strip-debug", *copies)
    for copy in copies:
        replace_prefix(copy, options.conda)
    # Unlike RUNPATH, a program's RPATH also applies to its plugins and libraries.
    output("patchelf", "--force-rpath", "--set-rpath", f"$ORIGIN/../{RUNTIME}", *programs)

    oldest = tuple(map(int, options.glibc.split(".")))
    if too_new := [file.name for file in programs + plugins + copies if newest_glibc_needed(file) > oldest]:
        sys.exit(f"these files need a glibc after {options.glibc}: {' '.join(too_new)}")


if __name__ == "__main__":
    main()
