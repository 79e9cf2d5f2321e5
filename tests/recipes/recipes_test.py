# SPDX-License-Identifier: Apache-2.0
"""Goal: the blocks of docs/recipes.md and docs/application-tests.md work as they are written.

Method: the real programs against a locked broker. Only its address is replaced; a network namespace frees the other ports.
"""

import contextlib
import json
import os
import pathlib
import re
import signal
import subprocess
import tempfile
import time
import unittest

import faulty_network
from chronik_process import BUILD, wait_until
from cli.ctl_test import ENVIRONMENT
from peer_programs import SOURCE, call, program
from secure_nodes import SecureNode

INSTALLED = SOURCE / "build/peers/recipes"


def blocks(page, heading):
    section = (SOURCE / f"docs/{page}.md").read_text().split(f"# {heading}\n")[1].split("\n## ")[0]
    return re.findall(r"(?s)```\w+\n(.*?)```", section)


class Recipes(unittest.TestCase):
    def setUp(self):
        if faulty_network.why_not or not (INSTALLED / "requirements.txt").exists():
            self.skipTest(faulty_network.why_not or "run tests/peers/install_recipes.sh")
        self.node = self.enterContext(SecureNode(security='authorization = true\nsuper_users = ["User:admin"]'))
        self.root = self.node.root
        self.env = ENVIRONMENT | {"PATH": f"{BUILD}/bin:{INSTALLED}/python/bin:{os.environ['PATH']}", "HOME": str(self.root),
                                  "XDG_CONFIG_HOME": str(self.root), "CHRONIKCTL_PROFILE": "admin", "TERM": "xterm",
                                  "JAVA_TOOL_OPTIONS": f"-XX:TieredStopAtLevel=1 -Djava.io.tmpdir={self.root}"}
        for name, target in (("chronik", self.root), ("flink", INSTALLED / "flink"), ("debezium", INSTALLED / "debezium")):
            (self.root / name).symlink_to(target)
        users, login = self.recipe("Recipes")
        for user in ("admin", "shop", "connect", "flink", "console"):
            (self.root / f"{user}.password").write_text("PASSWORD\n")
            (self.root / f"{user}.properties").write_text(login.replace("USER", user))
        self.shell(f"chronikctl --data-dir {self.node.data_dir} user create admin --password-stdin < admin.password\n{users}")

    def recipe(self, heading):
        return [block.replace("broker:9093", self.node.address_of("SASL_SSL")) for block in blocks("recipes", heading)]

    def shell(self, script, check=True, **options):
        result = subprocess.run(["bash", "-ec", script], cwd=self.root, env=self.env, capture_output=True, text=True, check=False,
                                timeout=600, **options)
        self.assertFalse(check and result.returncode, result.stdout + result.stderr)
        return result.stdout

    @contextlib.contextmanager
    def running(self, script):
        """Yields a function that returns the output so far."""
        with tempfile.NamedTemporaryFile() as log, subprocess.Popen(
                ["bash", "-ec", script], cwd=self.root, env=self.env, stdin=subprocess.PIPE, stdout=log, stderr=log,
                start_new_session=True) as process:
            def output():
                return pathlib.Path(log.name).read_text(errors="replace")
            try:
                yield output
            except BaseException:
                print(output()[-4000:])
                raise
            finally:
                os.killpg(process.pid, signal.SIGKILL)

    def await_records(self, topic, count):
        def read():
            time.sleep(1)  # leaves the processor to the JVMs
            return self.shell(f"chronikctl consume {topic}", check=False).splitlines()
        wait_until(lambda: len(read()) >= count, 120, f"{count} records in {topic}")
        return read()

    def test_schema_registry(self):
        server, client = self.recipe("Schema registry")
        self.shell(f"tar --no-same-owner -xf {INSTALLED}/apicurio/*.tar.gz")
        with self.running(server):
            wait_until(lambda: call(9000, "GET", "/health/ready")[0] == 200, 120, "the registry")
            self.assertEqual(self.shell("python", input=client), "{'item': 'tea'}\n")

    def test_debezium(self):
        worker, connector = self.recipe("Debezium")
        self.env["PATH"] += f":{pathlib.Path(program('postgres')).parent}"
        not_root, sql = "unshare --map-user=65534", "psql -h 127.0.0.1 -U postgres"
        self.shell(f"{not_root} initdb --no-sync -U postgres db")
        with self.running(f"{not_root} postgres -D db -k {self.root} -c wal_level=logical"), self.running(worker):
            wait_until(lambda: call(8083, "GET", "/health")[0] == 200, 240, "the worker")
            self.shell(sql, input="create table orders (id int primary key, item text); insert into orders values (1, 'tea')")
            self.shell(connector)
            self.await_records("db.public.orders", 1)
            self.shell(sql, input="update orders set item = 'milk'")
            changes = [json.loads(line)["payload"] for line in self.await_records("db.public.orders", 2)]
        self.assertEqual([(change["op"], change["after"]["item"]) for change in changes], [("r", "tea"), ("u", "milk")])

    def test_flink(self):
        job, commands = self.recipe("Flink")
        (self.root / "Copy.java").write_text(job)
        self.shell("chronikctl topic create clicks; seq 100 | chronikctl produce clicks")
        with self.running(commands):
            self.assertEqual(self.await_records("flink-clicks", 100), [str(number) for number in range(1, 101)])

    def test_console(self):
        (self.root / "console.sh").write_text("stty rows 30 columns 160\n" + self.recipe("Console")[0])
        self.shell("chronikctl topic create invoices; seq 777 | chronikctl produce invoices")
        with self.running("script -qfc 'sh -e console.sh' /dev/null") as screen:
            wait_until(lambda: re.search("(?s)invoices.*777", screen()), 60, "the topic and its records")

    def test_the_fixtures(self):
        for name, heading in (("test_orders.py", "pytest without the wheel"), ("OrdersTest.java", "JUnit")):
            (self.root / name).write_text(blocks("application-tests", heading)[0])
        self.assertIn("1 passed", self.shell("pytest test_orders.py"))
        self.env["CLASSPATH"] = f".:{SOURCE}/build/peers/kafka-suite/lib/*"
        self.assertIn("1 passed", self.shell(f"javac -proc:none -d . OrdersTest.java {SOURCE}/tests/recipes/RunJUnit.java\n"
                                             "java RunJUnit OrdersTest"))


if __name__ == "__main__":
    faulty_network.enter()
    unittest.main(verbosity=2)
