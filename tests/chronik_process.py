# SPDX-License-Identifier: Apache-2.0
"""A chronikd process for tests: started on free loopback ports, waited for by its own readiness, ended for sure.

CHRONIK_TEST_LOG_STORE: path of a plugin that every broker without a [plugins.log_store] of its own uses as its log store.
CHRONIK_TEST_LONG: tests run at full length, and with a random seed.
CHRONIK_TEST_SEED: the seed of the tests' random choices.
"""

import atexit
import contextlib
import functools
import http.client
import itertools
import os
import pathlib
import random
import shutil
import signal
import socket
import subprocess
import tempfile
import time

import sanitizer_reports

BUILD = pathlib.Path(os.environ.get("CHRONIK_BUILD", pathlib.Path(__file__).parents[1] / "build/release"))
CHRONIKD = BUILD / "bin/chronikd"
LOG_STORE = os.environ.get("CHRONIK_TEST_LOG_STORE")
LONG = bool(os.environ.get("CHRONIK_TEST_LONG"))
SEED = int(os.environ.get("CHRONIK_TEST_SEED", random.randrange(1 << 30) if LONG else 1))
# ThreadSanitizer makes everything slower, so tests wait longer.
UNDER_TSAN = "CHRONIK_SANITIZE:STRING=thread" in (BUILD / "CMakeCache.txt").read_text()
UNDER_ASAN = "CHRONIK_SANITIZE:STRING=address" in (BUILD / "CMakeCache.txt").read_text()
SLOWDOWN = 5 if UNDER_TSAN else 1
# Added to deadlines, so that a busy machine or a stalled disk fails no test. Only a failing test waits so long.
STALL_SECONDS = 90


PORTS = range(10000, int(pathlib.Path("/proc/sys/net/ipv4/ip_local_port_range").read_text().split()[0]))
next_port = itertools.count(os.getpid() * 211)  # processes that run beside each other begin far apart
reservations = []  # file descriptors


def free_ports(count):
    """Ports that nobody listens on now, reserved until this process ends: their brokers may start, or start again, much
    later. Below those that the system gives to outgoing connections. A reservation is an abstract Unix socket that is named
    after the port, so that tests beside this one skip it."""
    ports = []
    while len(ports) < count:
        port = PORTS[next(next_port) % len(PORTS)]
        with socket.socket(socket.AF_UNIX) as reservation, socket.socket() as probe, contextlib.suppress(OSError):
            reservation.bind(f"\0chronik-test-port-{port}")
            probe.bind(("127.0.0.1", port))
            reservations.append(reservation.detach())
            ports.append(port)
    return ports


def seeded_random():
    """A generator for one test's choices; the seed is printed, so that a failure can be repeated."""
    print(f"CHRONIK_TEST_SEED={SEED}")
    return random.Random(SEED)


def deadline_for(seconds):
    """How long to wait for something that takes at most `seconds` on a quiet machine."""
    return seconds * SLOWDOWN + STALL_SECONDS


def wait_until(condition, seconds, what):
    """Polls `condition` until `deadline_for(seconds)`; its first true value is returned. The polls get rarer, to leave the
    processors to what is waited for."""
    begin = time.monotonic()
    while True:
        value = condition()
        if value:
            return value
        waited = time.monotonic() - begin
        if waited > deadline_for(seconds):
            raise AssertionError(f"not within {waited:.0f} s: {what}")
        time.sleep(min(0.1, 0.005 + waited / 20))


@functools.cache
def plugins_with(plugin):
    """A plugin directory that has `plugin` beside those of the build: a broker loads from one directory only."""
    directory = pathlib.Path(tempfile.mkdtemp(prefix="chronik-plugins-"))
    atexit.register(shutil.rmtree, directory, ignore_errors=True)
    for path in [*(BUILD / "lib/chronik/plugins").glob("*.so"), pathlib.Path(plugin)]:
        os.chmod(shutil.copy(path, directory), 0o755)  # the files of a checkout may be writable by a group
    return directory


class Chronikd:
    """One broker and its data directory. Use as a context manager; restart() keeps directory and ports."""

    def __init__(self, args=(), config=None, data_dir=None, env=None, prefix=()):
        self.own_dir = data_dir is None
        self.root = pathlib.Path(data_dir or tempfile.mkdtemp(prefix="chronik-test-"))
        self.host = "127.0.0.1"
        self.port, self.http_port = free_ports(2)
        self.args = list(args)
        if "--check-plugins" not in self.args:
            self.args += ["--check-plugins", "full"]  # a plugin that breaks its contract fails every test
        if os.stat("/").st_uid not in (0, os.geteuid()):  # in the namespace of a user who is not root
            self.args.append("--trust-environment")
        self.env = {k: v for k, v in os.environ.items() if not k.startswith("CHRONIK_")} | (env or {})
        self.prefix = list(prefix)
        self.process = None
        self.program = None  # in place of this build's chronikd
        if LOG_STORE and "[plugins.log_store]" not in (config or ""):
            self.env = {"CHRONIK_PLUGINS_LOG_STORE_PLUGIN": pathlib.Path(LOG_STORE).stem,
                        "CHRONIK_BROKER_PLUGIN_DIR": str(plugins_with(LOG_STORE))} | self.env
        if config is not None:
            (self.root / "chronik.toml").write_text(config)
            self.args += ["--config", str(self.root / "chronik.toml")]

    @property
    def address(self):
        return f"{self.host}:{self.port}"

    @property
    def data_dir(self):
        return self.root / "data"

    @property
    def log(self):
        path = self.root / "chronikd.log"
        return path.read_text(errors="replace") if path.exists() else ""

    def command(self):
        return self.prefix + [str(self.program or CHRONIKD), "--data-dir", str(self.data_dir), "--listen", self.address,
                              "--http-listen", f"{self.host}:{self.http_port}", *self.args]

    def launch(self):
        """Starts the process and does not wait for it."""
        with open(self.root / "chronikd.log", "ab") as log:
            if UNDER_ASAN or UNDER_TSAN:
                sanitizer_reports.watch(log.name)
            self.process = subprocess.Popen(self.command(), stdout=log, stderr=log, stdin=subprocess.DEVNULL,
                                            env=self.env, start_new_session=True)

    def start(self, ready_within=20):
        self.launch()
        begin = time.monotonic()
        self.await_event(self._ready, ready_within, "broker ready")
        return time.monotonic() - begin

    def await_event(self, condition, seconds, what):
        """As wait_until, but fails at once if the broker ends, and shows its log."""
        try:
            wait_until(lambda: self.process.poll() is not None or condition(), seconds, what)
        except AssertionError as late:
            raise AssertionError(f"{late}; its log:\n{self.log}") from None
        if self.process.poll() is not None:
            raise AssertionError(f"chronikd ended with {self.process.returncode}:\n{self.log}")

    def await_log(self, text, seconds=20):
        self.await_event(lambda: text in self.log, seconds, f"a log line with '{text}'")

    def _ready(self):
        return self.http("/readyz")[0] == 200

    def http(self, path):
        """(status, body); status 0 if nobody answers."""
        connection = http.client.HTTPConnection(self.host, self.http_port, timeout=STALL_SECONDS)
        try:
            connection.request("GET", path)
            response = connection.getresponse()
            return response.status, response.read().decode()
        except (OSError, http.client.HTTPException):
            return 0, ""
        finally:
            connection.close()

    def kill(self):
        """kill -9 of the process and whatever traces it."""
        with contextlib.suppress(ProcessLookupError):
            os.killpg(self.process.pid, signal.SIGKILL)
        self.process.wait()

    def freeze(self):
        """SIGSTOP, and waits for it: on a busy machine the threads go on answering for a while after the signal is sent."""
        self.process.send_signal(signal.SIGSTOP)
        os.waitid(os.P_PID, self.process.pid, os.WSTOPPED | os.WEXITED | os.WNOWAIT)

    def terminate(self, within=30):
        self.process.send_signal(signal.SIGTERM)
        return self.process.wait(deadline_for(within))

    def restart(self):
        self.kill()
        return self.start()

    def rss_kib(self):
        for line in pathlib.Path(f"/proc/{self.process.pid}/status").read_text().splitlines():
            if line.startswith("VmRSS:"):
                return int(line.split()[1])
        raise AssertionError("no VmRSS")

    def __enter__(self):
        self.start()
        return self

    def __exit__(self, exc_type, exc, trace):
        if self.process is not None and self.process.poll() is None:
            self.kill()
        if exc_type is not None:
            print(f"--- log of {self.address} (last 60 lines)\n" + "\n".join(self.log.splitlines()[-60:]))
        if self.own_dir:
            shutil.rmtree(self.root, ignore_errors=True)
