# SPDX-License-Identifier: Apache-2.0
"""Goal: the Debian packages, the tarball and the image work on a machine that has nothing else of this build.

Method: they are installed into a bare Debian 12 root, and the broker serves kcat in a network namespace of its own.
"""

import re
import shlex
import subprocess
import unittest

import yaml
from roots import bare_root, buildah_with_base, isolated, run, serve_from_image, work_folder

from chronik_process import BUILD, CHRONIKD
from peer_programs import SOURCE, program


class Packages(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        program("dh")
        cls.work = work_folder(cls)
        cls.packages = cls.work / "packages"
        run(SOURCE / "packaging/build.sh", BUILD, cls.packages)

    def test_lintian_has_no_error_and_no_warning(self):
        run(program("lintian"), "--allow-root", "--fail-on", "error,warning", *self.packages.glob("*.deb"))

    def test_the_service_is_installed_upgraded_and_removed_and_keeps_its_data(self):
        root = self.work / "root"
        root.mkdir()
        run("tar", "-C", root, "-xf", bare_root())
        run("cp", "-r", self.packages, root / "packages")
        inside = f"mount -t proc proc {root}/proc; inside() {{ DEBIAN_FRONTEND=noninteractive chroot {root} \"$@\"; }}\n"
        install = "inside sh -c 'apt-get install -y --no-install-recommends --reinstall /packages/*.deb'\n"
        isolated(inside + "inside apt-get update\n" + install, network=False)
        self.assertFalse(list(root.glob("etc/systemd/system/*/chronik.service")), "the service is not enabled")

        unit = root / "lib/systemd/system/chronik.service"
        start = re.search(r"(?m)^ExecStart=(.*)", unit.read_text())[1]
        serve = inside + f"CHECK='inside chronikctl cluster health' serve %d chroot --userspec=chronik:chronik {root} {start}\n"
        isolated(serve % 1)
        self.assertEqual(run("chroot", root, "stat", "-c", "%U", "/var/lib/chronik/identity.json"), "chronik\n")
        with open(root / "etc/chronik/chronik.toml", "a") as config:
            config.write("# edited\n")
        isolated(inside + install, network=False)
        self.assertIn("# edited", (root / "etc/chronik/chronik.toml").read_text())
        isolated(serve % 2)
        isolated(inside + "inside apt-get purge -y chronik\n", network=False)
        self.assertFalse((root / "usr/bin/chronikd").exists())
        isolated(inside + install, network=False)
        isolated(serve % 3)
        isolated(inside + f"serve 1 chroot --userspec=nobody {root} chronikd --dev")
        self.assertFalse(list(root.glob("tmp/chronik-*")))
        self.assertIn("usr/share/doc/chronik/docs/operations.md\n", run("chroot", root, "dpkg", "-L", "chronik"))

        completed = isolated(inside + """inside bash -c '. /usr/share/bash-completion/completions/chronikctl
            COMP_WORDS=(chronikctl --format json group re) COMP_CWORD=4; _chronikctl; echo "${COMPREPLY[@]}"'""")
        self.assertEqual(completed, "reset-offsets\n")
        self.check_unit(root, unit)

    def check_unit(self, root, unit):
        copy = self.work / "chronik.service"
        copy.write_text(unit.read_text().replace("ExecStart=", f"ExecStart={root}"))
        verified = subprocess.run([program("systemd-analyze"), "verify", "--man=no", copy], capture_output=True, text=True,
                                  check=True)
        self.assertEqual(verified.stdout + verified.stderr, "")
        run("systemd-analyze", "security", "--offline=true", "--threshold=20", copy)

    def test_the_tarball_runs_anywhere_within_the_units_system_calls_and_builds_an_example(self):
        [archive] = self.packages.glob("*.tar.gz")
        prefix = self.work / "some where"
        prefix.mkdir()
        run("tar", "-C", prefix, "--strip-components=1", "-xf", archive)
        trace, chronikd = self.work / "trace", shlex.quote(str(prefix / "bin/chronikd"))
        isolated(f"serve 1 strace -f -qq -o {trace} {chronikd} --data-dir {self.work}/data")
        used = set(re.findall(r"(?m)^\d+ +(\w+)\(", trace.read_text()))
        self.assertIn("fdatasync", used)
        self.assertEqual(used - (system_calls("@system-service") - system_calls("@privileged")), set())

        example = prefix / "share/chronik-sdk/examples/store_c"
        run("cc", "-shared", "-fPIC", "-fvisibility=hidden", "-I", prefix / "include", "-o", prefix / "store_c.so",
            *example.glob("*.c"))
        self.assertIn("chronik.log_store/1", run(prefix / "bin/chronikctl", "plugin", "inspect", prefix / "store_c.so"))

    def unpack(self, directory):
        directory.mkdir(parents=True)
        run("tar", "-C", directory, "--strip-components=1", "-xf", *self.packages.glob("*.tar.gz"))

    def test_the_tarball_needs_only_glibc(self):
        root = self.work / "glibc"
        self.unpack(root / "opt")
        run("cp", "-L", "--parents", *re.findall(r"(?m)^.*\.so\.\d+$", run("dpkg", "-L", "libc6")), root)
        isolated(f"""mkdir {root}/proc {root}/tmp; mount -t proc proc {root}/proc
            chroot {root} /opt/bin/chronikd --list-plugins
            CHECK='chroot {root} /opt/bin/chronikctl consume kept' serve 1 chroot {root} /opt/bin/chronikd --dev""")

    def test_zsh_and_fish_complete(self):
        self.unpack(self.work / "shells")
        share, typed = self.work / "shells/share", "chronikctl --format json quota"
        zsh = (f"compadd() {{ shift; print -l $@ }}; words=({typed} '') CURRENT=5; "
               f"fpath=({share}/zsh/vendor-completions); autoload _chronikctl; _chronikctl")
        fish = f"source {share}/fish/vendor_completions.d/chronikctl.fish; complete -C '{typed} '"
        for shell, script in (("zsh", zsh), ("fish", fish)):
            offered = run(program(shell), "-c", script, env={"HOME": self.work, "PATH": f"{self.work}/shells/bin:/usr/bin"})
            self.assertEqual(sorted(offered.split()), ["delete", "list", "set"], shell)

    def test_the_image_serves_as_any_user_on_a_read_only_root(self):
        buildah = buildah_with_base(self.work)
        run(*buildah, "build", "--isolation", "chroot", "--pull-never", "--build-arg", "BASE=base", "-t", "chronik", "-f",
            self.packages / "Containerfile", self.packages)
        image = yaml.safe_load(run(*buildah, "inspect", "--type", "image", "chronik"))["OCIv1"]["config"]
        self.assertEqual(image["User"], "10001:0")
        version, commit = (image["Labels"][f"org.opencontainers.image.{label}"] for label in ("version", "revision"))
        self.assertEqual(run(CHRONIKD, "--version"), f"chronikd {version} (commit {commit})\n")
        self.assertTrue(list(self.packages.glob(f"chronik_{version}[+_]*.deb")))
        serve_from_image(buildah, self.work)


class Compose(unittest.TestCase):
    def test_each_node_has_a_valid_config_and_is_published_where_it_is_advertised(self):
        text = (SOURCE / "packaging/container/compose.yaml").read_text().replace("${HOST_IP:-127.0.0.1}", "127.0.0.1")
        for name, service in yaml.safe_load(text)["services"].items():
            variables = service["environment"]
            run(CHRONIKD, "--check-config", "--listen", "0.0.0.0:9092", env=variables)
            self.assertIn(variables["CHRONIK_BROKER_ADVERTISED_LISTENER"] + ":9092", service["ports"])
            self.assertEqual(variables["CHRONIK_CLUSTER_PEERS"].split(",")[int(variables["CHRONIK_NODE_ID"]) - 1], f"{name}:9092")


def system_calls(group):
    names = re.findall(r"(?m)^ +([@\w-]+)$", run(program("systemd-analyze"), "syscall-filter", group))
    return set().union(*(system_calls(name) if name.startswith("@") else {name} for name in names))


if __name__ == "__main__":
    unittest.main(verbosity=2)
