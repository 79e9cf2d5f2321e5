# SPDX-License-Identifier: Apache-2.0
"""Goal: cmake/PluginLinks.cmake refuses a plugin that links the kernel, by whichever way."""

import pathlib
import subprocess
import tempfile
import unittest

CHECK = pathlib.Path(__file__).resolve().parents[2] / "cmake/PluginLinks.cmake"
PROJECT = f"""cmake_minimum_required(VERSION 4.4)
project(example LANGUAGES C)
include("{CHECK}")
add_subdirectory(plugins)
add_subdirectory(sdk)
add_subdirectory(kernel)
"""


class PluginLinks(unittest.TestCase):
    def setUp(self):
        self.root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        (self.root / "CMakeLists.txt").write_text(PROJECT)
        self.add_folder("kernel", "add_library(core STATIC a.c)")
        self.add_folder("sdk", "add_library(kit STATIC a.c)")

    def add_folder(self, name, text):
        folder = self.root / name
        folder.mkdir(exist_ok=True)
        (folder / "a.c").write_text("int a;\n")
        (folder / "CMakeLists.txt").write_text(text + "\n")

    def configure(self, links):
        self.add_folder("plugins", f"add_library(plugin MODULE a.c)\nadd_library(helper STATIC a.c)\n{links}")
        return subprocess.run(["cmake", "-G", "Ninja", "-S", self.root, "-B", self.root / "build"], capture_output=True,
                              text=True, check=False)

    def test_the_sdk_and_other_libraries_are_allowed(self):
        run = self.configure("target_link_libraries(plugin PRIVATE helper kit m)")
        self.assertEqual(run.returncode, 0, run.stderr)

    def test_the_kernel_is_refused(self):
        for links in ("target_link_libraries(plugin PRIVATE core)",
                      "target_link_libraries(plugin PRIVATE helper)\ntarget_link_libraries(helper PRIVATE core)",
                      "target_link_libraries(plugin PRIVATE $<LINK_LIBRARY:WHOLE_ARCHIVE,core>)",
                      "target_sources(plugin PRIVATE $<TARGET_OBJECTS:core>)"):
            with self.subTest(links):
                run = self.configure(links)
                self.assertNotEqual(run.returncode, 0)
                self.assertIn("the plugin plugin links core of kernel/", run.stderr)


if __name__ == "__main__":
    unittest.main()
