# SPDX-License-Identifier: Apache-2.0
"""Goal: no command exits with 0 on half a result. (B36)

Method: the commands of remote_ctl_test.py, which covers the manual. Each runs once undisturbed, and then with the broker gone
from one of its requests on, with a node down, and with a right missing. If it then exits with 0, its result must be
as complete as the undisturbed one.
"""

import concurrent.futures
import contextlib
import json
import socket
import socketserver
import struct
import threading
import unittest

from chronik_process import Chronikd, wait_until
from cli.ctl_test import CtlTest, ctl
from cli.remote_ctl_test import AS_ON_THE_SOCKET, FILTERED, OTHERS, READS
from cluster_nodes import SteadyCluster, await_healthy

CONFIG = """[admin]
remote = "open"
[groups]
offsets_topic_partitions = 1
[transactions]
state_topic_partitions = 1
"""
API_VERSIONS = 18
# The numbers of requests after which the broker is gone. Long commands repeat their steps, so the later cuts are sparse.
CUTS = [*range(1, 9), 11, 16, 23, 34, 51, 76, 114, float("inf")]
SET_UP = ["topic create t --replication-factor 1 --partitions 3", "produce t",
          "group reset-offsets g0 --topic t --to earliest --execute", "queue create q0 --topic t"]
REPORTS = [*(command.removesuffix(" --listener SASL_SSL") for command in READS), *FILTERED, "support-bundle",
           "config show", "plugin list", "topic describe t", "topic config get t", "consume t", "export",
           "group describe g0", "group queues", "queue describe q0", "quota list", "transaction list", "--broker 1 store list",
           "topic deleted", "datacenter status", "link status", "broker config get"]
# The result of these is the state of the nodes, so a node that is down is a part of it.
ABOUT_NODES = {"cluster status", "cluster members", "cluster upgrade status", "partitions list", "balance status",
               "balance plan", "balance explain t 0", "support-bundle"}
# Once these have begun, they wait for their broker to return.
WAIT_FOR_THE_BROKER = {"datacenter failover"}
RESET_OFFSETS = "group reset-offsets g --topic t --to latest --execute"
# These commands answer differently once they are done, and a run that is cut can get that far. The listed commands undo
# them, so that all runs start from the same state.
UNDO = {"topic create u": ["topic delete u"],
        "topic add-partitions u --partitions 2": ["topic delete u", "topic create u"],
        "topic delete u": ["topic create u"],
        RESET_OFFSETS: ["group delete g"],
        "group delete g": [RESET_OFFSETS],
        "user create v --password-stdin": ["user delete v"],
        "user delete v": ["user create v --password-stdin"],
        "telemetry delete s": ["telemetry set s --metrics *"],
        "acl delete --principal User:v": ["acl create --allow-principal User:v --producer --topic t"],
        "group delete-offsets q --topic t": ["queue delete q", "queue create q --topic t"],
        "queue delete q": ["queue create q --topic t"]}


class DyingRelay(socketserver.ThreadingTCPServer):
    """Passes on `requests_left` requests, and then behaves like a broker that was killed."""
    daemon_threads = True

    def __init__(self):
        super().__init__(("127.0.0.1", 0), socketserver.BaseRequestHandler)
        self.address = f"127.0.0.1:{self.server_address[1]}"
        self.port, self.requests_left, self.dead, self.lock = 0, float("inf"), False, threading.Lock()
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def __exit__(self, *exception):
        self.shutdown()
        self.server_close()

    def revive(self, requests):
        with self.lock:
            self.requests_left, self.dead = requests, False

    def admits(self, frame):
        with self.lock:
            if struct.unpack(">h", frame[:2])[0] != API_VERSIONS:
                self.requests_left -= 1
                self.dead |= self.requests_left < 0
            return not self.dead

    def finish_request(self, client, _):
        with contextlib.suppress(OSError), socket.create_connection(("127.0.0.1", self.port)) as server:
            threading.Thread(target=self.pass_responses, args=(server, client), daemon=True).start()
            requests = client.makefile("rb")
            while len(size := requests.read(4)) == 4 and self.admits(frame := requests.read(struct.unpack(">i", size)[0])):
                server.sendall(size + frame)
            server.shutdown(socket.SHUT_RDWR)

    @staticmethod
    def pass_responses(server, client):
        with contextlib.suppress(OSError):
            while data := server.recv(1 << 16):
                client.sendall(data)


def known_values(value, path=""):
    """The paths of all values that are not null, without the positions in lists."""
    if isinstance(value, dict):
        return [found for key, one in value.items() for found in known_values(one, f"{path}.{key}")]
    if isinstance(value, list):
        return [found for one in value for found in known_values(one, path)]
    return [] if value is None else [path]


def extent_of(output):
    """Counts the known values of the output by their paths."""
    try:
        paths = known_values(json.loads(output))
    except json.JSONDecodeError:
        return {"lines": len(output.splitlines())}
    return {path: paths.count(path) for path in set(paths)}


class PartialResults(CtlTest):
    def run_at(self, address, command, timeout=50):
        return ctl("--timeout", timeout, "--format", "json", "--bootstrap", address, *command.split(), stdin="a\nb\nc\n")

    def set_up(self, address):
        for command in SET_UP:
            answer = self.run_at(address, command)
            self.assertEqual(answer.code, 0, f"{command}: {answer.err}")

    def problem_with(self, whole, answer):
        """Empty unless the answer claims success, and lacks something that the whole one has."""
        if answer.code != 0:
            return "" if answer.err or answer.out else "it fails without a word"
        has = extent_of(answer.out)
        lacks = sorted(path for path, count in extent_of(whole.out).items() if has.get(path, 0) < count)
        return f"exit code 0 without {lacks}" if lacks else ""

    def run_cut(self, relay, command, requests=float("inf"), timeout=50):
        """Runs the command with a broker that is gone after `requests`. Returns the answer and whether it was cut."""
        for step in UNDO.get(command, []):
            self.run_at(relay.address, step)  # fails if no earlier run has changed anything
        relay.revive(requests)
        answer = self.run_at(relay.address, command, timeout)
        was_cut = relay.dead
        relay.revive(float("inf"))
        if command in UNDO and answer.code == 0:
            self.assertNotEqual(self.run_at(relay.address, command).out, answer.out,
                                f"{command}, after {requests} requests: exit code 0, but it is not done")
        return answer, was_cut

    def kill_midway(self, commands):
        """Returns the problems. The commands run in order, since they depend on each other."""
        problems = []
        config = CONFIG + "[security]\nauthorization = false\n"
        with DyingRelay() as relay, Chronikd(config=config + f'[broker]\nadvertised_listener = "{relay.address}"\n') as node:
            relay.port = node.port
            self.set_up(relay.address)
            for command in commands:
                successes = []
                for requests in CUTS:
                    answer, was_cut = self.run_cut(relay, command, requests, timeout=1)
                    if not was_cut:
                        break
                    if answer.code == 0:
                        successes.append((requests, answer))
                whole = answer if answer.code == 0 else self.run_cut(relay, command)[0]
                if command in UNDO:
                    self.assertEqual(whole.code, 0, f"{command} was not undone: {whole.err}")
                problems += [f"{command}, after {requests} requests: {problem}" for requests, cut in successes
                             if (problem := self.problem_with(whole, cut) if whole.code == 0 else "it differs from a whole run")]
        return problems

    def test_the_broker_is_killed_midway(self):
        self.assertLessEqual(set(UNDO), set(OTHERS))
        on_one_broker = [f"--broker 1 {command}" for command in AS_ON_THE_SOCKET if command not in WAIT_FOR_THE_BROKER]
        reports = [command for command in REPORTS if command not in OTHERS]
        by_object = {}
        for command in OTHERS:
            name = next((word for word in command.replace(":", " ").split() if word in ("g", "q", "t", "u", "v")), "")
            by_object.setdefault(name, []).append(command)
        lanes = [*by_object.values(), on_one_broker[::2], on_one_broker[1::2], *(reports[i::4] for i in range(4))]
        with concurrent.futures.ThreadPoolExecutor(len(lanes)) as pool:
            self.assertEqual([problem for found in pool.map(self.kill_midway, lanes) for problem in found], [])

    def check_reports(self, address, commands, disturb):
        whole = {command: self.run_at(address, command) for command in commands}
        self.assertEqual({command: answer.err for command, answer in whole.items() if answer.code not in (0, 10)}, {})
        disturb()
        with concurrent.futures.ThreadPoolExecutor(8) as pool:
            answers = pool.map(lambda command: self.run_at(address, command, timeout=3), commands)
        problems = {command: self.problem_with(whole[command], answer) for command, answer in zip(commands, answers, strict=True)}
        self.assertEqual({command: problem for command, problem in problems.items() if problem}, {})

    def test_a_leader_is_out_of_reach(self):
        cluster = self.enterContext(SteadyCluster(more=CONFIG))
        first = cluster.nodes[1]
        self.set_up(first.address)
        await_healthy(cluster.nodes.values())

        def disturb():
            cluster.nodes[3].kill()
            wait_until(lambda: -1 in cluster.leaders("t", 1).values(), 30, "a partition has no leader")
        self.check_reports(first.address, [command for command in REPORTS if command not in ABOUT_NODES], disturb)

    def test_a_right_is_missing(self):
        node = self.enterContext(Chronikd(config=CONFIG + "[security]\nauthorization = true\n"))

        def allow(operations, *resource):
            flags = [word for operation in operations for word in ("--operation", operation)]
            self.ask(node, "acl", "create", "--allow-principal", "User:ANONYMOUS", *flags, *resource)
        for resource in (["--cluster"], ["--topic", "*"], ["--group", "*"], ["--transactional-id", "*"]):
            allow(["all"], *resource)
        self.set_up(node.address)

        def disturb():
            self.ask(node, "acl", "delete", "--principal", "User:ANONYMOUS")
            allow(["describe"], "--cluster")
            allow(["describe"], "--topic", "*")
        self.check_reports(node.address, [command for command in REPORTS if command != "acl list"], disturb)


if __name__ == "__main__":
    unittest.main(verbosity=2)
