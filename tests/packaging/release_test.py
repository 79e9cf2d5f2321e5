# SPDX-License-Identifier: Apache-2.0
"""Goal: a bare clone of HEAD gives the image with one command, and all files of a release with another.

Method: buildah builds the images, and a root made by mmdebstrap stands in for debian:12-slim.
"""

import json
import pathlib
import re
import shutil
import subprocess
import unittest

from roots import buildah_with_base, run, serve_from_image, work_folder

from chronik_process import free_ports, wait_until
from peer_programs import SOURCE, program


class Release(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.work = work_folder(cls)
        cls.buildah = buildah_with_base(cls.work)

    def serve_repository(self):
        """Returns a git URL of HEAD on loopback."""
        run("git", "init", "--bare", "--initial-branch=main", self.work / "git/chronik.git")
        run("git", "-C", SOURCE, "push", self.work / "git/chronik.git", "HEAD:refs/heads/main")
        [port] = free_ports(1)
        program_path = pathlib.Path(run("git", "--exec-path").strip(), "git-daemon")
        daemon = self.enterContext(subprocess.Popen([program_path, "--export-all", "--reuseaddr", "--listen=127.0.0.1",
                                                     f"--port={port}", f"--base-path={self.work}/git"]))
        self.addCleanup(daemon.terminate)
        url = f"git://127.0.0.1:{port}/chronik.git"
        wait_until(lambda: subprocess.run(["git", "ls-remote", url], capture_output=True, check=False).returncode == 0, 60,
                   "git serves")
        return url

    def test_the_image_is_built_from_a_git_url(self):
        micromamba = self.work / "micromamba"
        (micromamba / "bin").mkdir(parents=True)
        shutil.copy(program("micromamba"), micromamba / "bin")
        # The two caches only save time.
        cache = run("ccache", "--get-config", "cache_dir").strip()
        environments = pathlib.Path.home() / ".cache/chronik-conda"
        environments.mkdir(exist_ok=True)
        run(*self.buildah, "build", "--isolation", "chroot", "--pull-never", "--build-arg", "BASE=base", "--tag", "from-git",
            "--build-context", f"micromamba={micromamba}", "--volume", f"{cache}:/root/.cache/ccache",
            "--volume", f"{environments}:/root/.cache/chronik-conda", self.serve_repository())
        self.assertEqual(json.loads(run(*self.buildah, "inspect", "from-git"))["OCIv1"]["config"]["User"], "10001:0")
        serve_from_image(self.buildah, self.work, "from-git")

    def test_one_command_builds_all_files_with_their_checksums(self):
        program("helm")  # skips without micromamba
        clone, base = self.work / "clone", f"oci-archive:{self.work}/base.tar"
        run("git", "clone", SOURCE, clone)
        run("git", "-C", clone, "config", "core.fileMode", "false")
        run("chmod", "-R", "a+x", clone)  # as in the context that Docker for Windows sends
        run(*self.buildah, "push", "base", base)
        run(clone / "tools/dev", "release", "--base", base)
        files = clone / "build/dist"
        checked = re.findall(r"(?m)^(.*): OK$", run("sha256sum", "--check", "SHA256SUMS", cwd=files))
        self.assertCountEqual([*checked, "SHA256SUMS"], [file.name for file in files.iterdir()])
        for pattern in ("chronik_*.deb", "chronikctl_*.deb", "chronik-sdk_*.deb", "*-linux-*.tar.gz", "*.rpm", "*.whl",
                        "chronik-image-*.tar.gz", "*.tgz"):
            self.assertEqual(len(list(files.glob(pattern))), 1, pattern)
        run(program("helm"), "template", *files.glob("*.tgz"), "--set", "image.repository=chronik")
        run("gunzip", *files.glob("chronik-image-*"))
        [archive] = files.glob("chronik-image-*")
        [manifest] = json.loads(run("tar", "-xOf", archive, "manifest.json"))
        self.assertIn("library/chronik:latest", [tag.partition("/")[2] for tag in manifest["RepoTags"]])
        image = run(*self.buildah, "pull", "--quiet", f"docker-archive:{archive}").strip()
        labels = json.loads(run(*self.buildah, "inspect", "--type", "image", image))["OCIv1"]["config"]["Labels"]
        version, commit = (labels[f"org.opencontainers.image.{label}"] for label in ("version", "revision"))
        self.assertEqual(run(clone / "build/portable/bin/chronikd", "--version"), f"chronikd {version} (commit {commit})\n")
        serve_from_image(self.buildah, self.work, image)


class Files(unittest.TestCase):
    def test_actionlint_accepts_the_workflow(self):
        self.assertEqual(run(program("actionlint"), *SOURCE.glob(".github/workflows/*.yml")), "")


if __name__ == "__main__":
    unittest.main(verbosity=2)
