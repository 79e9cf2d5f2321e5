# SPDX-License-Identifier: Apache-2.0
"""Goal: Kubernetes accepts the chart, and its pods found a cluster and come back after they were all deleted.

Method: a real kube-apiserver takes `helm install`. There is no kubelet, so the test runs each rendered pod in a network
namespace, with a DNS server that publishes what the rendered service asks for. All of it runs in namespaces of its own.
"""

import base64
import contextlib
import json
import os
import pathlib
import re
import socket
import ssl
import subprocess
import tempfile
import unittest
import urllib.request

import yaml

import dns_server
from chronik_process import BUILD, free_ports, wait_until
from peer_programs import SOURCE, Server, program
from registries import Etcd

CHART = SOURCE / "packaging/helm/chronik"
GATEWAY = "10.244.0.1"
OPEN = ("--set", "security.plaintext=true,security.authorization=false")


def run(*command, **options):
    result = subprocess.run(list(map(str, command)), capture_output=True, text=True, check=False, timeout=600, **options)
    assert result.returncode == 0, f"{command}: {result.stdout}{result.stderr}"
    return result.stdout + result.stderr


def helm(*arguments, **options):
    with tempfile.TemporaryDirectory() as home:
        return run(program("helm"), *arguments, "--set", "image.repository=chronik", "--namespace", "queues", env={"HOME": home},
                   **options)


class ApiServer(Server):
    def __init__(self, etcd):
        self.program, self.etcd = program("kube-apiserver"), etcd
        super().__init__()
        [self.port] = free_ports(1)
        run("openssl", "genrsa", "-out", self.root / "accounts.key", 2048)
        (self.root / "tokens.csv").write_text('test-token,admin,1,"system:masters"\n')
        self.kubeconfig = self.root / "kubeconfig"
        self.kubeconfig.touch(0o600)
        self.kubeconfig.write_text(json.dumps({
            "apiVersion": "v1", "kind": "Config", "current-context": "test",
            "clusters": [{"name": "test", "cluster": {"server": f"https://127.0.0.1:{self.port}",
                                                      "certificate-authority": str(self.root / "apiserver.crt")}}],
            "users": [{"name": "test", "user": {"token": "test-token"}}],
            "contexts": [{"name": "test", "context": {"cluster": "test", "user": "test"}}]}))

    def command(self):
        return [self.program, f"--etcd-servers=http://127.0.0.1:{self.etcd.port}", "--bind-address=127.0.0.1",
                f"--advertise-address={GATEWAY}", f"--secure-port={self.port}", "--cert-dir=.", "--token-auth-file=tokens.csv",
                "--service-account-key-file=accounts.key", "--service-account-signing-key-file=accounts.key",
                "--service-account-issuer=test", "--service-cluster-ip-range=10.96.0.0/24"]

    def ask(self, path, body=None):
        request = urllib.request.Request(f"https://127.0.0.1:{self.port}{path}", body and json.dumps(body).encode(),
                                         {"Authorization": "Bearer test-token", "Content-Type": "application/json"})
        trust = ssl.create_default_context(cafile=self.root / "apiserver.crt")
        with urllib.request.build_opener(urllib.request.ProxyHandler({}), urllib.request.HTTPSHandler(context=trust)).open(
                request, timeout=100) as response:
            return response.read()

    def secrets(self):
        return [json.loads(self.ask(f"/api/v1/namespaces/queues/secrets/plain-chronik-{name}"))["data"]
                for name in ("cluster", "tls")]

    def ready(self):
        with contextlib.suppress(OSError):
            return self.ask("/readyz")
        return False


class ClusterDns(Server):
    """The records of a headless service, as CoreDNS has them. No pod is ready when they are made."""

    def __init__(self, service, pods):
        super().__init__()
        self.records = []
        domain = f"{service['metadata']['name']}.queues.svc.cluster.local"
        for pod in pods if service["spec"].get("publishNotReadyAddresses") else []:
            self.records.append(f"--host-record={pod.name}.{domain},{pod.address}")
            self.records += [f"--srv-host={name},{pod.name}.{domain},{port['port']}" for port in service["spec"]["ports"]
                             for name in (f"_{port['name']}._tcp.{domain}", domain)]

    def command(self):
        return [dns_server.PROGRAM, "--no-daemon", "--conf-file=/dev/null", "--no-resolv", "--no-hosts", "--bind-interfaces",
                f"--listen-address={GATEWAY}", "--local=/local/", "--local-ttl=5", *self.records]

    def ready(self):
        with socket.socket() as probe:
            return probe.connect_ex((GATEWAY, 53)) == 0


class Pod:
    """The rendered container, with its mounts as directories under `volumes`."""

    def __init__(self, objects, ordinal, address, volumes):
        stateful_set = objects["StatefulSet"][0]
        [self.container] = stateful_set["spec"]["template"]["spec"]["containers"]
        self.name, self.address = f"{stateful_set['metadata']['name']}-{ordinal}", address
        self.root = volumes / self.name
        (self.root / "etc/chronik").mkdir(parents=True, exist_ok=True)
        for name, text in objects["ConfigMap"][0]["data"].items():
            (self.root / "etc/chronik" / name).write_text(self.relocated(text))
        secrets = {secret["metadata"]["name"]: secret["data"] for secret in objects["Secret"]}
        paths = {mount["name"]: pathlib.Path(self.relocated(mount["mountPath"])) for mount in self.container["volumeMounts"]}
        for volume in stateful_set["spec"]["template"]["spec"]["volumes"]:
            paths[volume["name"]].mkdir(exist_ok=True)
            for name, data in secrets.get(volume.get("secret", {}).get("secretName"), {}).items():
                (paths[volume["name"]] / name).write_bytes(base64.b64decode(data))
        self.env = {"PATH": f"{BUILD}/bin:/usr/bin:/bin:/usr/sbin", "POD_NAME": self.name}
        self.env |= {item["name"]: item["value"] for item in self.container["env"] if "value" in item}

    def relocated(self, text):
        return re.sub("(/etc|/var/lib)/chronik", rf"{self.root}\g<0>", text)

    def __enter__(self):
        run("sh", "-ec", f"""ip netns add {self.name}; ip link add v{self.address} type veth peer eth0 netns {self.name}
            ip link set v{self.address} master pods up
            ip -n {self.name} address add {self.address}/24 dev eth0; ip -n {self.name} link set eth0 up
            ip -n {self.name} link set lo up""")
        with open(self.root / "log", "ab") as log:
            self.process = subprocess.Popen(["nsenter", f"--net=/run/netns/{self.name}",
                                             *map(self.relocated, self.container["command"])], env=self.env, stderr=log)
        return self

    def __exit__(self, failure, *_):
        self.process.terminate()
        self.process.wait()
        run("ip", "netns", "delete", self.name)
        if failure:
            print((self.root / "log").read_text()[-3000:])

    def passes(self, probe):
        assert self.process.poll() is None, "the broker has exited"
        asked = self.container[probe]["httpGet"]
        port = next(port["containerPort"] for port in self.container["ports"] if port["name"] == asked["port"])
        return subprocess.run(["curl", "-sf", "--noproxy", "*", f"http://{self.address}:{port}{asked['path']}"],
                              stdout=subprocess.DEVNULL, check=False).returncode == 0

    def execute(self, *command, **options):
        return run(*command, env=self.env | {"CHRONIK_BROKER_DATA_DIR": f"{self.root}/var/lib/chronik"}, **options)


class Chart(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        if dns_server.why_not:
            raise unittest.SkipTest(f"no namespaces of its own: {dns_server.why_not}")
        resolver = cls.enterClassContext(tempfile.NamedTemporaryFile("w", buffering=1))
        resolver.write(f"nameserver {GATEWAY}\n")
        run("sh", "-ec", f"""mount -t tmpfs tmpfs /run; ip link add pods type bridge; ip address add {GATEWAY}/24 dev pods
            ip link set pods up; umount /etc/resolv.conf; mount --bind {resolver.name} /etc/resolv.conf""")

    def test_lint(self):
        helm("lint", "--strict", CHART)

    def test_the_api_server_accepts_it_in_a_restricted_namespace(self):
        with Etcd() as etcd, ApiServer(etcd) as server:
            policy = {f"pod-security.kubernetes.io/{mode}": "restricted" for mode in ("enforce", "warn")}
            server.ask("/api/v1/namespaces", {"metadata": {"name": "queues", "labels": policy}})
            for release, values in (("plain", []), ("other", ["--set", "podSecurityContext=null,antiAffinity=required"])):
                said = helm("install", release, CHART, "--kubeconfig", server.kubeconfig, *values)
                self.assertNotRegex(said, "(?i)warning|unknown field")
            before = server.secrets()
            helm("upgrade", "plain", CHART, "--kubeconfig", server.kubeconfig, "--set", "replicas=4,serviceAccountName=s3")
            self.assertTrue(server.secrets() == before, "an upgrade has replaced a secret")
            installed = json.loads(server.ask("/apis/apps/v1/namespaces/queues/statefulsets/plain-chronik"))
            self.assertEqual(installed["spec"]["replicas"], 4)
            self.assertEqual(installed["spec"]["template"]["spec"]["serviceAccountName"], "s3")

    @contextlib.contextmanager
    def pods(self, volumes, first_address, *values):
        objects = {}
        for found in yaml.safe_load_all(helm("template", "r", CHART, *values)):
            objects.setdefault(found["kind"], []).append(found)
        spec = objects["StatefulSet"][0]["spec"]
        self.assertEqual(spec["podManagementPolicy"], "Parallel")
        [service] = [service for service in objects["Service"] if service["metadata"]["name"] == spec["serviceName"]]
        pods = [Pod(objects, ordinal, f"10.244.0.{first_address + ordinal}", volumes) for ordinal in range(spec["replicas"])]
        with contextlib.ExitStack() as stack:
            for part in (ClusterDns(service, pods), *pods):
                stack.enter_context(part)
            for pod in pods:
                wait_until(lambda pod=pod: pod.passes("livenessProbe") and pod.passes("readinessProbe"), 60, "the pod is ready")
            yield pods

    def found_and_restart(self, *values):
        volumes = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        with self.pods(volumes, 10, *OPEN, *values) as pods:
            run("kcat", "-b", pods[0].address, "-P", "-t", "t", input="kept\n")
            members = json.loads(pods[2].execute("chronikctl", "--format", "json", "cluster", "members"))["members"]
            self.assertEqual([(member["id"], member["host"].split(".")[0]) for member in members],
                             [(ordinal + 1, pod.name) for ordinal, pod in enumerate(pods)])
            pods[1].execute(*pods[1].container["lifecycle"]["preStop"]["exec"]["command"])
        with self.pods(volumes, 20, *OPEN, *values, "--set", "replicas=4") as pods:  # new addresses, one more node
            self.assertEqual(run("kcat", "-b", pods[3].address, "-C", "-t", "t", "-e", "-q"), "kept\n")

    def test_the_pods_found_a_cluster_and_restart(self):
        self.found_and_restart("--set-string", "config=[log]\nlevel = 'info'")

    def test_by_default_only_users_with_a_password_get_in(self):
        with self.pods(pathlib.Path(self.enterContext(tempfile.TemporaryDirectory())), 50) as pods:
            with socket.socket() as probe:
                self.assertNotEqual(probe.connect_ex((pods[0].address, 9092)), 0)
            pods[0].execute("chronikctl", "user", "create", "admin", "--password-stdin", input="pass\n")
            settings = {"security.protocol": "SASL_SSL", "ssl.ca.location": pods[0].root / "etc/chronik-tls/ca.crt",
                        "sasl.mechanism": "SCRAM-SHA-512", "sasl.username": "admin", "sasl.password": "pass"}
            kcat = ["kcat", "-b", f"{pods[0].name}.r-chronik-nodes.queues.svc.cluster.local:9093", "-t", "t",
                    *(f"-X{key}={value}" for key, value in settings.items())]
            run(*kcat, "-P", input="kept\n")
            self.assertEqual(run(*kcat, "-C", "-e", "-q"), "kept\n")
            self.assertNotIn("can join the cluster", (pods[0].root / "log").read_text())

    def test_one_pod_grows_into_three(self):
        volumes = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        with self.pods(volumes, 30, *OPEN, "--set", "replicas=1") as pods:
            run("kcat", "-b", pods[0].address, "-P", "-t", "t", input="kept\n")
        with self.pods(volumes, 40, *OPEN, "--set", "allowFounding=false") as pods:
            self.assertEqual(run("kcat", "-b", pods[2].address, "-C", "-t", "t", "-e", "-q"), "kept\n")

    def test_so_they_do_by_the_bare_name_of_the_service(self):
        self.found_and_restart("--set", "env[0].name=CHRONIK_CLUSTER_DNS_SERVICE",
                               "--set", "env[0].value=r-chronik-nodes.queues.svc.cluster.local")


if __name__ == "__main__":
    if not os.environ.get(dns_server.INSIDE):
        for needed in ("helm", "etcd", "kube-apiserver"):  # installed while there is a network
            with contextlib.suppress(unittest.SkipTest):
                program(needed)
    dns_server.enter()
    unittest.main(verbosity=2)
