# SPDX-License-Identifier: Apache-2.0
"""Goal: one command and its installers give a secured cluster without a restart, and one more gives a further node. (B30)

Method: the installers write into folders, and the nodes run on several loopback addresses.
"""

import pathlib
import shlex
import stat
import subprocess
import tempfile
import unittest
import unittest.mock

from chronik_process import CHRONIKD, Chronikd, free_ports, wait_until
from cli.ctl_test import ENVIRONMENT, CtlTest, ctl

HOSTS = {number: f"127.0.0.{number}" for number in (1, 2, 3, 4)}


class InstalledNode(Chronikd):
    """Runs with the installer's config. Only the data directory and the HTTP port differ, because the tests share a machine."""

    def __init__(self, installer, folder, host):
        subprocess.run(["sh", "-s", folder], input=installer.read_bytes(), check=True, capture_output=True)
        super().__init__(data_dir=folder)
        self.host = host

    def command(self):
        return [str(CHRONIKD), "--config", str(self.root / "chronik.toml"), "--data-dir", str(self.data_dir),
                "--http-listen", f"{self.host}:{self.http_port}", *self.args]


class Init(CtlTest):
    def setUp(self):
        self.root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.enterContext(unittest.mock.patch.dict(ENVIRONMENT, XDG_CONFIG_HOME=str(self.root)))
        self.folder = self.root / "prod"
        self.port, self.rpc_port = free_ports(2)
        self.init = ("cluster", "init", self.folder, HOSTS[1], HOSTS[2], HOSTS[3], "--port", self.port,
                     "--rpc-port", self.rpc_port)

    def launch(self, number):
        node = InstalledNode(self.folder / f"node-{number}.sh", self.root / str(number), HOSTS[number])
        node.launch()
        self.addCleanup(node.kill)
        return node

    def as_admin(self, *words, stdin=""):
        return self.ok("--profile", "prod", "--timeout", 50, *words, stdin=stdin)

    def checked_nodes(self):
        rows = self.as_admin("--format", "json", "cluster", "check", "--wait", "--within", 120).json["listeners"]
        return {row["node"]: (row["protocol"], row["result"]) for row in rows}

    def test_three_nodes_serve_securely_and_a_fourth_joins(self):
        self.ok(*self.init)
        nodes = [self.launch(number) for number in (1, 2, 3)]
        self.assertEqual(self.checked_nodes(), dict.fromkeys((1, 2, 3), ("sasl_ssl", "ok")))
        self.as_admin("topic", "create", "t")
        self.as_admin("produce", "t", stdin="a\n")
        self.assertEqual(self.as_admin("consume", "t").out, "a\n")

        profile = (self.root / "chronik/prod.properties").read_text()
        (self.root / "chronik/shop.properties").write_text(profile.replace("username=admin", "username=shop"))
        self.assertRegex(ctl("--profile", "shop", "consume", "t").err, "(?i)authentication")
        self.as_admin("user", "create", "shop", "--password-stdin", stdin=profile.partition("sasl.password=")[2])
        self.assertRegex(ctl("--profile", "shop", "consume", "t").err, "(?i)authorization")

        self.as_admin("cluster", "add", 4, "--addr", f"{HOSTS[4]}:{self.port}", "--rpc-addr", f"{HOSTS[4]}:{self.rpc_port}",
                      "--from", self.folder)
        self.launch(4)
        wait_until(lambda: len(self.checked_nodes()) == 4, 60, "node 4 has joined")

        self.as_admin("topic", "delete", "--force", "t")
        self.as_admin("user", "delete", "shop")
        self.assertIn("only super user", ctl("--profile", "prod", "user", "delete", "admin").err)
        self.ok("--data-dir", nodes[0].data_dir, "user", "delete", "admin", "--force")
        nodes[0].restart()
        self.assertNotIn("admin", self.ok("--data-dir", nodes[0].data_dir, "user", "list").out, "a deleted user stays deleted")

    def test_the_files_are_private_and_never_overwritten(self):
        self.ok(*self.init)
        InstalledNode(self.folder / "node-1.sh", self.root / "1", HOSTS[1])
        files = {path: path.read_bytes() for path in self.root.rglob("*") if path.is_file()}
        self.assertEqual({stat.S_IMODE(path.stat().st_mode) for path in files}, {0o600})
        password = (self.root / "chronik/prod.properties").read_bytes().partition(b"sasl.password=")[2].strip()
        self.assertEqual([path.name for path, content in files.items() if password in content], ["prod.properties"])
        self.assertEqual(ctl(*self.init).code, 1)
        with self.assertRaises(subprocess.CalledProcessError):
            InstalledNode(self.folder / "node-2.sh", self.root / "1", HOSTS[2])
        self.assertEqual({path: path.read_bytes() for path in self.root.rglob("*") if path.is_file()}, files)

    def test_paths_survive_the_shell_and_the_profile(self):
        home = self.root / "a b\\t'$HOME"
        with unittest.mock.patch.dict(ENVIRONMENT, XDG_CONFIG_HOME=str(home)):
            printed = self.ok("cluster", "init", home / "prod", "localhost").out.splitlines()[1]
            self.assertEqual(shlex.split(printed), ["ssh", "root@localhost", "sh", "<", str(home / "prod/node-1.sh")])
            unanswered = ctl("--profile", "prod", "-b", "127.0.0.1:1", "--timeout", 1, "topic", "list")
            self.assertEqual(unanswered.code, 3, unanswered.err)
        with unittest.mock.patch.dict(ENVIRONMENT, XDG_CONFIG_HOME=str(self.root / "a\nb")):
            self.assertIn("line end", ctl("cluster", "init", self.root / "other", "localhost").err)

    def test_wrong_input_writes_nothing(self):
        for words, named in ((["a", "a"], "given twice"), (["a:9092"], "a:9092"), (["0.0.0.0"], "0.0.0.0"),
                             (["a", "b", "--racks", "r"], "--racks"), (["a", "--user", "x y"], "x y"),
                             (["a", "--port", 60000], "--rpc-port"), (["a;b"], "a;b"), (["10.0.0.300"], "10.0.0.300"),
                             (["localhost", "a"], "loopback")):
            answer = ctl("cluster", "init", self.folder, *words)
            self.assertEqual((answer.code, named in answer.err, list(self.root.iterdir())), (2, True, []), answer.err)


if __name__ == "__main__":
    unittest.main()
