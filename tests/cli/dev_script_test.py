# SPDX-License-Identifier: Apache-2.0
"""Goal: both commands of the README work in the clones and shells that people have, or say why not before they build.

Method: tools/dev runs in a small CMake project whose targets copy the built broker and its plugins, and whose test starts them.
"""

import os
import pathlib
import shutil
import subprocess
import tempfile
import unittest

from chronik_process import BUILD, free_ports, wait_until
from peer_programs import SOURCE

PROJECT = """cmake_minimum_required(VERSION 4.4)
project(stand_in C)
add_executable(probe probe.c)
target_include_directories(probe SYSTEM PRIVATE "{system}")
find_file(LIBRARY NAMES libx.so.1 libx.so.2 PATHS "{system}" REQUIRED)
add_custom_target(chronikd ALL COMMAND install -D -t bin "{build}/bin/chronikd" DEPENDS ${{LIBRARY}})
foreach(name IN ITEMS log_wal metrics_prometheus)
  add_custom_target(${{name}} ALL COMMAND install -D -t lib/chronik/plugins "{build}/lib/chronik/plugins/${{name}}.so")
endforeach()
enable_testing()
add_test(NAME plugins_load COMMAND bin/chronikd --check-config)
add_test(NAME optional COMMAND echo skipped)
set_tests_properties(optional PROPERTIES SKIP_REGULAR_EXPRESSION skipped)
"""
NOBODY = 65534
# Stands in for micromamba: notes its arguments, and makes an environment whose compiler is the system's.
MICROMAMBA = """#!/bin/sh
echo "$@" >>"$HOME/micromamba.log"
[ ! -e "$HOME/offline" ] || { echo "no network"; exit 1; }
mkdir -p "$4/bin" "$4/$(uname -m)-conda-linux-gnu"
ln -s / "$4/$(uname -m)-conda-linux-gnu/sysroot"
printf '#!/bin/bash\\nexec cc -DCOMPILER=30 "${@/#--no-default-config/-pipe}"\\n' >"$4/bin/clang"
chmod +x "$4/bin/clang"
"""


class DevScript(unittest.TestCase):
    def setUp(self):
        self.root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.clone, self.system = self.root / "my clone", self.root / "system"
        for folder in (self.clone / "tools", self.clone / "tests", self.system):
            folder.mkdir(parents=True)
        for name in ("CMakePresets.json", "tools/dev", "tools/dev_conda.sh", "tools/dev_environment.sh", "tools/dev_packaging.sh",
                     "tools/conda-packages.txt", "tools/refresh_build.py", "tools/count_tests.py", ".python-version"):
            shutil.copy(SOURCE / name, self.clone / name)
        (self.clone / "tools/packages.txt").write_text("# [run]\n# [build]\n# [test]\n")
        (self.clone / "tests/requirements.txt").touch()
        (self.clone / "CMakeLists.txt").write_text(PROJECT.format(system=self.system, build=BUILD))
        (self.clone / "probe.c").write_text("#include <x.h>\nint main(void) { return HEADER + COMPILER; }\n")
        self.install("libx.so.1", "")
        self.install("x.h", "#define HEADER 1\n")
        self.install("cc", '#!/bin/sh\nexec cc -DCOMPILER=10 "$@"\n')

    def install(self, name, text):
        """Writes a file as a package manager does, with an old modification time."""
        path = self.system / name
        built = max(file.stat().st_mtime for file in self.clone.rglob("*"))
        path.write_text(text)
        path.chmod(0o755)
        wait_until(lambda: os.utime(path, (1, 1)) or path.stat().st_ctime > built, 5, "the file system's clock advances")

    def dev(self, *arguments, code=0, **variables):
        environment = {"PATH": os.environ["PATH"], "HOME": self.root, "TMPDIR": self.root, "CC": self.system / "cc"} | variables
        result = subprocess.run(["tools/dev", *arguments], cwd=self.clone, env=environment, stdin=subprocess.DEVNULL,
                                stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)
        self.assertEqual(result.returncode, code, result.stdout)
        return result.stdout

    def check_both_commands(self, in_a_copy, **variables):
        self.assertIn("It works.", self.dev("run", "--once", "--port", str(free_ports(1)[0]), **variables))
        output = self.dev("test", **variables)
        self.assertIn("1 passed, 0 failed, 1 skipped", output)
        self.assertEqual("in a copy of the clone" in output, in_a_copy)

    def test_the_variables_of_a_developer(self):
        (self.root / ".config").mkdir()
        (self.root / ".config/kcat.conf").write_text("security.protocol=ssl\n")
        self.check_both_commands(False, LD_LIBRARY_PATH=self.system, CHRONIK_VERSION="1", CDPATH=".", PYTHONHOME=self.system)

    def test_a_folder_that_all_may_write(self):
        self.clone.chmod(0o777)
        self.check_both_commands(True)

    @unittest.skipUnless(os.geteuid() == 0, "only root can give a clone to another user")
    def test_root_in_the_clone_of_another_user(self):
        subprocess.run(["chown", "-R", str(NOBODY), self.clone], check=True)
        self.check_both_commands(True)
        self.assertEqual({path.lstat().st_uid for path in self.clone.rglob("*")}, {NOBODY})

    def test_obstacles_are_named_before_the_build(self):
        self.system.chmod(0o777)
        self.assertIn("set TMPDIR", self.dev("test", code=1, TMPDIR=self.system))
        self.assertIn("set TMPDIR", self.dev("test", code=1, TMPDIR=self.root / "absent"))
        self.clone.chmod(0o777)
        self.assertIn("Set XDG_CACHE_HOME", self.dev("test", code=1, HOME=self.system))
        self.clone = self.clone.rename(self.root / "a,b")
        self.assertIn("move the clone", self.dev("build", code=1))
        self.assertFalse((self.clone / "build").exists())

    def path_without(self, *hidden):
        """A PATH with all programs of this one but the hidden."""
        folder = pathlib.Path(tempfile.mkdtemp(dir=self.root))
        for directory in filter(os.path.isdir, os.get_exec_path()):
            for program in pathlib.Path(directory).iterdir():
                if program.name not in hidden and not (folder / program.name).is_symlink():
                    (folder / program.name).symlink_to(program)
        return folder

    def test_another_system_takes_conda_forge_only_if_its_packages_will_not_do(self):
        def built(*origin):
            output = self.dev(*origin, "build", PATH=path)
            return subprocess.call(self.clone / "build/release/probe"), "conda-forge" in output.strip().splitlines()[0]

        path = self.path_without("dpkg-query", "micromamba", "mamba", "conda")
        self.assertEqual(built(), (11, False))
        (path / "kcat").unlink()
        self.assertIn("install micromamba", self.dev("build", code=1, PATH=path).splitlines()[-1])

        (path / "micromamba").write_text(MICROMAMBA)
        (path / "micromamba").chmod(0o755)
        (self.root / "offline").touch()
        self.assertRegex(self.dev("build", code=1, PATH=path), "no network\\s+tools/dev: micromamba could not install")
        (self.root / "offline").unlink()
        for _ in range(2):
            self.assertEqual(built(), (31, True))
        calls = (self.root / "micromamba.log").read_text().splitlines()
        self.assertEqual(len(calls), 2)
        self.assertRegex(calls[1], r"--override-channels --channel conda-forge .* sysroot_linux-\w+=2.28 ")
        self.assertEqual(built("--system"), (11, False))

    def test_an_old_compiler_leads_to_conda_forge(self):
        path = self.path_without("g++", "micromamba", "mamba", "conda")
        (path / "g++").write_text("#!/bin/sh\necho 12\n")
        (path / "g++").chmod(0o755)
        self.assertRegex(self.dev("build", code=1, PATH=path), "(?s)lacks GCC 16.*install micromamba")

    def test_a_build_folder_follows_the_projects_toolchain(self):
        self.dev("build")
        (self.clone / "cmake").mkdir()
        shutil.copy(SOURCE / "cmake/Compiler.cmake", self.clone / "cmake")
        lists = self.clone / "CMakeLists.txt"
        lists.write_text(lists.read_text().replace("project(", "include(cmake/Compiler.cmake)\nproject("))
        self.assertIn("toolchain has changed", self.dev("build"))
        self.assertNotIn("toolchain has changed", self.dev("build"))

    def test_a_build_folder_follows_system_upgrades_and_a_move(self):
        def built():
            self.dev("build")
            return subprocess.call(self.clone / "build/release/probe")
        self.assertEqual(built(), 11)
        self.assertNotIn("probe.c", self.dev("build"))
        self.install("x.h", "#define HEADER 2\n")
        self.assertEqual(built(), 12)
        self.install("cc", '#!/bin/sh\nexec cc -DCOMPILER=20 "$@"\n')
        self.assertEqual(built(), 22)
        (self.system / "libx.so.1").rename(self.system / "libx.so.2")
        self.assertEqual(built(), 22)
        self.clone = self.clone.rename(self.root / "moved")
        self.assertEqual(built(), 22)


if __name__ == "__main__":
    unittest.main()
