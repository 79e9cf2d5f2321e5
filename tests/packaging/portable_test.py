# SPDX-License-Identifier: Apache-2.0
"""Goal: the tarball, the rpm and the wheel of `tools/dev portable` work on machines that have only glibc 2.28 or later.

Method: an unprivileged user runs them in a root that holds nothing but the glibc of RHEL 8, and in bare Debian roots.
"""

import pathlib
import re
import shlex
import shutil
import sys
import unittest

from roots import bare_root, build_packages, isolated, run, work_folder

from peer_programs import SOURCE, program
from secure_nodes import Authority

PACKAGES = SOURCE / "build/portable-packages"
CONFIG = """
[broker]
data_dir = "/tmp/data"

[[broker.listeners]]
name = "SSL"
listen = "127.0.0.1:9093"
tls_cert_file = "/files/broker.pem"
tls_key_file = "/files/broker.key"

[[validators]]
name = "schemas"
plugin = "validator_schema"
schemas_file = "/files/schemas.json"
"""
# chronikctl gets no ssl.ca.location, so it must find the system's authorities, with libcurl and with librdkafka.
SERVE_WITH_TLS = """
mount -t proc proc {root}/proc
inside() {{ env -i {chroot} --userspec=65534:65534 {root} "$@"; }}
tls="-b 127.0.0.1:9093 -X security.protocol=ssl -X ssl.ca.location={root}/files/ca.pem"
inside /opt/bin/chronikd --config /files/chronik.toml &
until kcat $tls -L >/dev/null 2>&1; do kill -0 $!; done
remote="inside /opt/bin/chronikctl --bootstrap 127.0.0.1:9093 --client-config /files/client.properties"
if $remote topic list; then exit 1; fi
install -D -m 644 {root}/files/ca.pem {root}/{authorities}
$remote topic create numbers --topic-config validator=schemas --topic-config validator.argument=value=file:number
echo 7 | kcat $tls -P -t numbers
if echo '"seven"' | kcat $tls -P -t numbers; then exit 1; fi
[ "$(kcat $tls -C -t numbers -e -q)" = 7 ]
[ "$($remote consume numbers)" = 7 ]
pkill -TERM -x chronikd
wait $!
"""


class Portable(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.work = work_folder(cls)
        cache = (build_packages("portable") / "CMakeCache.txt").read_text()
        cls.environment = pathlib.Path(re.search(r"(?m)^CMAKE_PREFIX_PATH:PATH=(.*)", cache)[1])

    def unpack(self, directory):
        directory.mkdir(exist_ok=True)
        run("tar", "-C", directory, "--strip-components=1", "-xf", *PACKAGES.glob("*.tar.gz"))

    def debian_root(self, name, *release):
        root = self.work / name
        root.mkdir()
        run("tar", "-C", root, "-xf", bare_root(*release))
        return root

    def serve_with_tls(self, root, authorities):
        self.unpack(root / "opt")
        files = root / "files"
        files.mkdir()
        Authority(files).issue("broker")
        (files / "chronik.toml").write_text(CONFIG)
        (files / "schemas.json").write_text('{"number": {"schemaType": "JSON", "schema": {"type": "number"}}}')
        (files / "client.properties").write_text("security.protocol=ssl\n")
        run("chown", "-R", "65534", files)
        isolated(SERVE_WITH_TLS.format(root=root, authorities=authorities, chroot=shutil.which("chroot")))

    def test_the_tarball_serves_on_glibc_2_28(self):
        root = self.work / "rhel"
        [glibc] = self.environment.glob("*/sysroot/lib64")
        self.assertTrue((glibc / "libc-2.28.so").exists())
        for folder in ("proc", "dev", "tmp", "lib64"):
            (root / folder).mkdir(parents=True)
        (root / "tmp").chmod(0o1777)
        (root / "lib").symlink_to("lib64")
        run("cp", "-L", *glibc.glob("*.so.[0-9]"), root / "lib64")
        self.serve_with_tls(root, "etc/pki/tls/certs/ca-bundle.crt")

    def test_the_tarball_serves_on_debian_12(self):
        self.serve_with_tls(self.debian_root("bookworm"), "etc/ssl/certs/ca-certificates.crt")

    def test_the_tarball_serves_on_debian_13(self):
        self.serve_with_tls(self.debian_root("trixie", "13", "trixie"), "etc/ssl/certs/ca-certificates.crt")

    def test_the_tree_has_every_plugin_and_names_its_libraries(self):
        tree = self.work / "some where"
        self.unpack(tree)
        listed = run(tree / "bin/chronikd", "--list-plugins", env={})
        bundled = {path.parent.name for path in SOURCE.glob("plugins/*/plugin.cc")}
        self.assertLessEqual(bundled | {"validator_schema", "log_rocksdb"}, set(re.findall(r"(\w+)\.so\n  id ", listed)))
        licenses = tree / "share/doc/runtime"
        rows = [line.split("\t") for line in (licenses / "libraries.tsv").read_text().splitlines()[1:]]
        self.assertLessEqual({"openssl", "libcurl", "libstdcxx", "tomlplusplus"}, {name for name, _, _ in rows})
        for name, version, _ in rows:
            self.assertGreater((licenses / f"{name}-{version}").stat().st_size, 0)
        for library in (tree / "lib/chronik/runtime").iterdir():
            self.assertNotIn(bytes(self.environment), library.read_bytes(), library.name)

    def test_the_tarball_runs_anywhere_within_the_units_system_calls_and_builds_an_example(self):
        prefix = self.work / "any where"
        self.unpack(prefix)
        trace, chronikd = self.work / "trace", shlex.quote(str(prefix / "bin/chronikd"))
        isolated(f"serve 1 strace -f -qq -o {trace} {chronikd} --data-dir {self.work}/data")
        used = set(re.findall(r"(?m)^\d+ +(\w+)\(", trace.read_text()))
        self.assertIn("fdatasync", used)
        self.assertEqual(used - (system_calls("@system-service") - system_calls("@privileged")), set())

        example = prefix / "share/chronik-sdk/examples/store_c"
        run("cc", "-shared", "-fPIC", "-fvisibility=hidden", "-I", prefix / "include", "-o", prefix / "store_c.so",
            *example.glob("*.c"))
        self.assertIn("chronik.log_store/1", run(prefix / "bin/chronikctl", "plugin", "inspect", prefix / "store_c.so"))

    def test_zsh_and_fish_complete(self):
        self.unpack(self.work / "shells")
        share, typed = self.work / "shells/share", "chronikctl --format json quota"
        zsh = (f"compadd() {{ shift; print -l $@ }}; words=({typed} '') CURRENT=5; "
               f"fpath=({share}/zsh/vendor-completions); autoload _chronikctl; _chronikctl")
        fish = f"source {share}/fish/vendor_completions.d/chronikctl.fish; complete -C '{typed} '"
        for shell, script in (("zsh", zsh), ("fish", fish)):
            offered = run(program(shell), "-c", script, env={"HOME": self.work, "PATH": f"{self.work}/shells/bin:/usr/bin"})
            self.assertEqual(sorted(offered.split()), ["delete", "list", "set"], shell)

    def test_the_rpm_is_installed_upgraded_and_removed_and_keeps_its_data(self):
        root = self.debian_root("rpm")
        rpm = max(self.environment.parent.glob("package-*/bin/rpm"), key=lambda path: path.stat().st_ctime)
        # The root's own packages are Debian's, so rpm does not know that it has glibc.
        rpm = f"{rpm} --root {root} --dbpath /var/lib/rpm"
        install = f"{rpm} --upgrade --replacepkgs --nodeps {next(PACKAGES.glob('*.rpm'))}\n"
        isolated(install)
        self.assertEqual([page for page in root.glob("usr/share/man/*/chronik*") if not page.exists()], [])
        start = re.search(r"(?m)^ExecStart=(.*)", (root / "usr/lib/systemd/system/chronik.service").read_text())[1]
        serve = (f"mount -t proc proc {root}/proc; "
                 f"CHECK='chroot {root} chronikctl cluster health' serve %d chroot --userspec=chronik:chronik {root} {start}")
        isolated(serve % 1)
        with open(root / "etc/chronik/chronik.toml", "a") as config:
            config.write("# edited\n")
        isolated(install)
        self.assertIn("# edited", (root / "etc/chronik/chronik.toml").read_text())
        isolated(f"{rpm} --erase chronik")
        self.assertFalse((root / "usr/bin/chronikd").exists())
        isolated(install + serve % 2)

    def test_the_wheel_serves_in_a_bare_root(self):
        root = self.debian_root("wheel", "12-with-python", "bookworm", "--include=python3-venv")
        wheel = pathlib.Path(shutil.copy(*PACKAGES.glob("*.whl"), root))
        isolated(f"""mount -t proc proc {root}/proc
            inside="chroot --userspec=65534:65534 {root}"
            $inside python3 -m venv /tmp/venv
            $inside /tmp/venv/bin/pip install --no-index /{wheel.name}
            CHECK="$inside /tmp/venv/bin/chronikctl consume kept" serve 1 $inside /tmp/venv/bin/chronikd --dev""")

    def test_the_fixture_of_the_wheel_passes_the_manuals_test_in_a_new_venv(self):
        venv = self.work / "a venv"
        run(pathlib.Path(sys.executable).resolve(), "-m", "venv", venv)  # a link may lead through the private home of root
        run(venv / "bin/pip", "install", "pytest", "confluent-kafka", *PACKAGES.glob("*.whl"))
        page = (SOURCE / "docs/application-tests.md").read_text().partition("## pytest")[2].partition("\n## ")[0]
        (self.work / "topics.toml").write_text('[[topics]]\nname = "orders"\npartitions = 3\n')
        for number, block in enumerate(re.findall(r"(?s)```python\n(.*?)```", page)):
            (self.work / f"test_{number}.py").write_text(block)
        as_nobody = (f"cd {self.work}; env -i CHRONIKCTL_PROFILE=production "
                     f"setpriv --reuid 65534 --regid 65534 --clear-groups '{venv}/bin/")
        self.assertIn("2 passed", isolated(as_nobody + "pytest' -p no:cacheprovider test_*.py"))
        killed = "import chronik, os; broker = chronik.Broker(); os.kill(os.getpid(), 9)"
        isolated(f"""TMPDIR={self.work} '{venv}/bin/python' -c '{killed}' || true
            timeout 60 sh -c 'while ls -d {self.work}/chronik-dev-*; do sleep 0.1; done'""")
        isolated(f"CHECK=\"'{venv}/bin/chronikctl' consume kept\" serve 1 '{venv}/bin/chronikd' --dev")


def system_calls(group):
    names = re.findall(r"(?m)^ +([@\w-]+)$", run(program("systemd-analyze"), "syscall-filter", group))
    return set().union(*(system_calls(name) if name.startswith("@") else {name} for name in names))


if __name__ == "__main__":
    unittest.main(verbosity=2)
