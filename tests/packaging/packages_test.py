# SPDX-License-Identifier: Apache-2.0
"""Goal: the Debian packages and the image work on a machine that has nothing else of this build.

Method: they are installed into bare roots of Debian 12 and 13, and the broker serves kcat in a network namespace of its own.
"""

import re
import subprocess
import unittest

import yaml
from roots import bare_root, build_packages, buildah_with_base, isolated, run, serve_from_image, work_folder

from chronik_process import CHRONIKD
from peer_programs import SOURCE, program


class Packages(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        program("dh")
        cls.work = work_folder(cls)
        cls.build = build_packages("package")
        cls.packages = SOURCE / "build/packages"

    def test_lintian_has_no_error_and_no_warning(self):
        run(program("lintian"), "--allow-root", "--fail-on", "error,warning", *self.packages.glob("*.deb"))

    def test_the_service_is_installed_upgraded_and_removed_and_keeps_its_data(self):
        for release in ((), ("13", "trixie")):
            with self.subTest(release):
                self.check_service(self.work / "-".join(("root", *release)), bare_root(*release))

    def check_service(self, root, archive):
        root.mkdir()
        run("tar", "-C", root, "-xf", archive)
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
        isolated(inside + "inside chronik-plugin-check /usr/lib/chronik/plugins/log_rocksdb.so")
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

    def test_the_image_serves_as_any_user_on_a_read_only_root(self):
        buildah = buildah_with_base(self.work)
        run(*buildah, "build", "--isolation", "chroot", "--pull-never", "--build-arg", "BASE=base", "-t", "chronik",
            "--build-context", f"packages={self.packages}", SOURCE)
        image = yaml.safe_load(run(*buildah, "inspect", "--type", "image", "chronik"))["OCIv1"]["config"]
        self.assertEqual(image["User"], "10001:0")
        version = run(self.build / "bin/chronikd", "--version").split()[1]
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


if __name__ == "__main__":
    unittest.main(verbosity=2)
