#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Runs clang-tidy on sources in batches, because most of its time goes into the headers that they share.

A source that draws a remark in a batch is read again alone, and only that result counts: two sources may define the same
file-local name. Sources that have passed are remembered in ~/.cache/chronik-lint, for every clone.

As a program it reads those files of a build that the first release had; new_code.py uses it for all others.
"""

import argparse
import collections
import concurrent.futures
import contextlib
import functools
import hashlib
import json
import math
import os
import pathlib
import re
import shlex
import subprocess
import tempfile
from collections.abc import Iterable, Iterator

import tree
import unlinted

PROGRAM = "clang-tidy-22"
COMPILER = "clang++-22"
BATCH_SIZE = 40
HUGE_PAGES = {"GLIBC_TUNABLES": "glibc.malloc.hugetlb=1"}  # for speed, as in cmake/Chronik.cmake
INCLUDE = re.compile(r'^#\s*include\s*["<]([^">.][^">]*)[">]', re.MULTILINE)
ERROR = re.compile(r"^(\S+):\d+:\d+: error: ", re.MULTILINE)
# This check skips included files, so it needs a run of its own on a source whose text makes it a suspect.
MAIN_FILE_CHECK = "misc-unused-using-decls"
USING_DECLARATION = re.compile(r"\busing\s+(?!namespace\b)([\w:,\s]+);")
COMMENT_OR_STRING = re.compile(r'//.*|/\*[\s\S]*?\*/|"(?:\\.|[^"\\\n])*"')

Path = pathlib.Path
Flags = tuple[str, ...]


def is_test(path: Path) -> bool:
    return "tests" in path.parts or path.stem.endswith("_test")


def may_have_unused_using(text: str) -> bool:
    """Whether a using-declaration names something that the code after it does not mention unqualified."""
    code = COMMENT_OR_STRING.sub(" ", text)
    return any(not re.search(rf"(?<!::)(?<!->)(?<!\.)\b{name}\b", code[declaration.end():])
               for declaration in USING_DECLARATION.finditer(code) if not declaration[1].startswith("enum ")
               for name in re.findall(r"(\w+)\s*(?:,|$)", declaration[1]))


def read_flags(root: Path, build: Path) -> dict[Path, Flags]:
    """Maps each source of the project to the flags of the first target that compiles it."""
    found: dict[Path, Flags] = {}
    for entry in json.loads((build / "compile_commands.json").read_text()):
        path = Path(entry["directory"], entry["file"])
        if path.is_relative_to(root) and not path.is_relative_to(build):
            words = shlex.split(entry["command"])
            found.setdefault(path.relative_to(root), tuple(words[1:words.index("-o")]))
    return found


@functools.cache
def direct_includes(file: Path, folders: tuple[Path, ...]) -> list[Path]:
    return [folder / name for name in INCLUDE.findall(file.read_text()) for folder in (file.parent, *folders)
            if (folder / name).is_file()]


@functools.cache
def digest_of(file: Path) -> bytes:
    return hashlib.sha256(file.read_bytes()).digest()


class ClangTidy:
    """Reports remarks on `files`, which are relative to `root`, and on no others."""

    def __init__(self, root: Path, build: Path, files: Iterable[Path]) -> None:
        self.root, self.build = root, build
        self.files = {path for path in files if path.suffix in (".c", ".cc", ".h")}
        self.flags = read_flags(root, build)
        self.passed = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache") / "chronik-lint"

    def inputs_for(self, wanted: set[Path]) -> set[Path]:
        """The files that clang-tidy has to read for the remarks on `wanted`.

        Remarks on a header come with a source that includes it, preferably its own. It is read by itself only if none does.
        """
        sources = {path for path in self.files if path.suffix != ".h"}
        inputs = sources & (wanted | {path.with_suffix(".cc") for path in wanted})
        unreached = wanted - self.reported_with(inputs)
        for source in sorted(sources - inputs):
            if unreached and (reached := unreached & self.reported_with([source])):
                inputs.add(source)
                unreached -= reached
        return inputs | unreached

    def problems(self, passed_before: Iterable[Path] = ()) -> list[str]:
        try:
            stamps = {path: self.stamp(path) for path in sorted(self.inputs_for(self.files.difference(passed_before)))}
        except FileNotFoundError as error:
            return [f"{error.filename} is not installed; `.ci/run lint` installs it"]
        self.passed.mkdir(parents=True, exist_ok=True)

        def check_and_remember(batch: list[Path]) -> Iterable[str]:
            found = self.check(batch)
            for path in set(batch) - set(found):
                stamps[path].touch()
            return found.values()

        batches = sorted(self.batches(path for path, stamp in stamps.items() if not stamp.exists()), key=len, reverse=True)
        with concurrent.futures.ThreadPoolExecutor(os.cpu_count()) as pool:
            return [problem for found in pool.map(check_and_remember, batches) for problem in found]

    def reads(self, path: Path) -> set[Path]:
        """The file and the headers of the project that it includes, directly or not, as absolute paths."""
        folders = (self.root, self.root / "interfaces", self.root / "sdk/include", self.build,
                   self.build / path.parent / "generated")
        found: set[Path] = set()
        pending = [self.root / path]
        while pending:
            if (file := pending.pop()) not in found:
                found.add(file)
                pending += direct_includes(file, folders)
        return found

    def reported_with(self, sources: Iterable[Path]) -> set[Path]:
        read = {file for source in sources for file in self.reads(source)}
        return self.files & {file.relative_to(self.root) for file in read if file.is_relative_to(self.root)}

    @functools.cached_property
    def version(self) -> bytes:
        return subprocess.run([PROGRAM, "--version"], capture_output=True, check=True).stdout

    def stamp(self, path: Path) -> Path:
        """The file that exists if `path` has passed with the same inputs, in whichever folder."""
        settings = " ".join(map(str, (path, *self.flags.get(path, ()), *sorted(self.reported_with([path])))))
        digest = hashlib.sha256(self.version + settings.replace(str(self.build), "").replace(str(self.root), "").encode())
        for file in (Path(__file__), self.root / ".clang-tidy", *sorted(self.reads(path))):
            digest.update(digest_of(file))
        return self.passed / digest.hexdigest()

    def batches(self, paths: Iterable[Path]) -> Iterator[list[Path]]:
        alike: dict[tuple[Flags, bool], list[Path]] = collections.defaultdict(list)
        for path in paths:
            if path.suffix == ".cc" and path in self.flags:
                macros = tuple(flag for flag in self.flags[path] if flag.startswith("-D"))
                alike[macros, is_test(path)].append(path)
            else:
                yield [path]
        for group in alike.values():
            length = math.ceil(len(group) / math.ceil(len(group) / BATCH_SIZE))
            yield from (group[first:first + length] for first in range(0, len(group), length))

    def check(self, batch: list[Path]) -> dict[Path, str]:
        """Returns the remarks by source."""
        if len(batch) == 1:
            return {batch[0]: output} if (output := self.run(batch)) else {}
        # The compiler finds colliding names in a fraction of the time.
        output = self.compile(batch) or self.run(batch, f"--checks=-{MAIN_FILE_CHECK}")
        if not output:
            declaring = [path for path in batch if may_have_unused_using((self.root / path).read_text())]
            return {path: found for path in declaring if (found := self.run([path], f"--checks=-*,{MAIN_FILE_CHECK}"))}
        named = {self.root / name for name in ERROR.findall(output)}
        suspects = [path for path in batch if self.root / path in named]
        if len(suspects) in (0, len(batch)):
            suspects = batch[:len(batch) // 2]
        return self.check(suspects) | self.check([path for path in batch if path not in suspects])

    def run(self, batch: list[Path], *options: str) -> str:
        """Returns clang-tidy's output if it objects, and an empty string otherwise."""
        first = batch[0]
        # With its usual budget, the analyzer takes minutes on the branches that GoogleTest's macros expand to. It would also
        # skip a function that it has already followed from a caller in another source of the batch.
        analyzer = ["-analyzer-config", f"max-nodes={2_000 if is_test(first) else 20_000}", "-analyzer-inlining-mode=all"]
        extra = ["-Wno-pragma-once-outside-header", *(word for option in analyzer for word in ("-Xclang", option))]
        reported = "|".join(re.escape(str(path)) for path in self.reported_with(batch))
        command = [PROGRAM, "--quiet", "--warnings-as-errors=*",
                   f"--header-filter=(^|/)({reported})$", *(f"--extra-arg={word}" for word in extra), *options]
        if first not in self.flags:  # clang-tidy borrows those of a similar file
            return self.objection([*command, "-p", str(self.build), str(first)])
        with self.as_one(batch) as (source, flags):
            return self.objection([*command, source, "--", *flags])

    def compile(self, batch: list[Path]) -> str:
        with self.as_one(batch) as (source, flags):
            return self.objection([COMPILER, *flags, "-fsyntax-only", "-w", "-ferror-limit=0", source])

    @contextlib.contextmanager
    def as_one(self, batch: list[Path]) -> Iterator[tuple[str, list[str]]]:
        """Yields one source for the batch, and its flags."""
        flags = [flag for each in dict.fromkeys(self.flags[path] for path in batch) for flag in each]
        # The analyzer skips included sources unless the including file has this name. In the build directory it gets the
        # project's .clang-tidy; --config-file would also check the names in all system headers.
        with tempfile.NamedTemporaryFile("w", prefix="UnifiedSource", suffix=".cc", dir=self.build) as unified:
            unified.writelines(f'#include "{self.root / path}"\n' for path in batch)
            unified.flush()
            yield unified.name if len(batch) > 1 else str(batch[0]), flags

    def objection(self, command: list[str]) -> str:
        run = subprocess.run(command, cwd=self.root, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False,
                             env=os.environ | HUGE_PAGES)
        return f"{run.stdout}{command[0]} ended with {run.returncode}" if run.returncode else ""


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--root", type=Path, default=tree.ROOT)
    parser.add_argument("--build", type=Path, required=True, help="has compile_commands.json")
    arguments = parser.parse_args()
    root, build = arguments.root.resolve(), arguments.build.resolve()
    sources = {path for path in read_flags(root, build) if path.suffix == ".cc"}
    cxx_headers = [path for path in tree.files(".h", root=root) if path.parts[0] != "interfaces"]
    files = sources | ClangTidy(root, build, cxx_headers).reported_with(sources)
    new = files.difference(unlinted.read(root))
    tree.finish("clang-tidy", ClangTidy(root, build, files).problems(passed_before=new))


if __name__ == "__main__":
    main()
