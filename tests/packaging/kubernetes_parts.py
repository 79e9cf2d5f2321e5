# SPDX-License-Identifier: Apache-2.0
"""The parts of Kubernetes that the chart's tests need: a real control plane, the DNS, and a stand-in for the kubelet."""

import base64
import contextlib
import json
import os
import pathlib
import shlex
import signal
import socket
import ssl
import subprocess
import threading
import time
import urllib.request

import dns_server
from chronik_process import BUILD, free_ports
from peer_programs import Server, program

GATEWAY, GATEWAY6 = "10.244.0.1", "fd00::1"
# What every image has, by its path there.
IMAGE = {str(path): path for path in [*pathlib.Path("/usr/lib").glob("*-linux-gnu"), *map(pathlib.Path, (
    "/bin", "/lib", "/lib64", "/usr/bin", "/proc", "/dev", "/etc/nsswitch.conf"))] if path.exists()}
IMAGE |= {"/usr/sbin": BUILD / "bin", "/vendor/store_of_a_vendor.so": BUILD / "lib/chronik/plugins/log_wal.so"}
IMAGE |= {f"/usr/lib/chronik/plugins/{path.name}": path for path in BUILD.glob("lib/chronik/plugins/*.so")}


def run(*command, with_errors=False, **options):
    result = subprocess.run(list(map(str, command)), capture_output=True, text=True, check=False, timeout=600, **options)
    assert result.returncode == 0, f"{command}: {result.stdout}{result.stderr}"
    return result.stdout + (result.stderr if with_errors else "")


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
            "clusters": [{"name": "test", "cluster": {"server": f"https://{GATEWAY}:{self.port}",
                                                      "certificate-authority": str(self.root / "apiserver.crt")}}],
            "users": [{"name": "test", "user": {"token": "test-token"}}],
            "contexts": [{"name": "test", "context": {"cluster": "test", "user": "test"}}]}))

    def command(self):
        return [self.program, f"--etcd-servers=http://127.0.0.1:{self.etcd.port}", f"--bind-address={GATEWAY}",
                f"--advertise-address={GATEWAY}", f"--secure-port={self.port}", "--cert-dir=.", "--token-auth-file=tokens.csv",
                "--service-account-key-file=accounts.key", "--service-account-signing-key-file=accounts.key",
                "--authorization-mode=RBAC", "--service-account-issuer=test", "--service-cluster-ip-range=10.96.0.0/24"]

    def ask(self, path, body=None, method=None):
        kind = "application/merge-patch+json" if method == "PATCH" else "application/json"
        request = urllib.request.Request(f"https://{GATEWAY}:{self.port}{path}", body and json.dumps(body).encode(),
                                         {"Authorization": "Bearer test-token", "Content-Type": kind}, method=method)
        trust = ssl.create_default_context(cafile=self.root / "apiserver.crt")
        with urllib.request.build_opener(urllib.request.ProxyHandler({}), urllib.request.HTTPSHandler(context=trust)).open(
                request, timeout=100) as response:
            return response.read()

    def secrets(self):
        return [json.loads(self.ask(f"/api/v1/namespaces/queues/secrets/plain-chronik-{name}"))["data"]
                for name in ("cluster", "tls", "http")]

    def ready(self):
        with contextlib.suppress(OSError):
            return self.ask("/readyz")
        return False


class Controllers(Server):
    """Creates and replaces the pods of a StatefulSet, and lists them as endpoints. Nothing schedules or runs them."""

    def __init__(self, api_server: ApiServer) -> None:
        self.program, self.api_server = program("kube-controller-manager"), api_server
        super().__init__()

    def command(self) -> list[str]:
        return [self.program, f"--kubeconfig={self.api_server.kubeconfig}", "--secure-port=0", "--leader-elect=false",
                "--controllers=statefulset,serviceaccount,garbagecollector,endpointslice"]

    def ready(self) -> bool:
        return bool(json.loads(self.api_server.ask("/api/v1/serviceaccounts"))["items"])


class ClusterDns(Server):
    """The records of a release's services, as CoreDNS has them. At first every pod has an address, and none is ready."""

    def __init__(self, services, pods):
        super().__init__()
        self.services = services
        self.records = self.records_of(pods, ready=[])

    def records_of(self, pods, ready):
        records = [f"--host-record=kubernetes.default.svc.cluster.local,{GATEWAY}"]
        for service in self.services:
            spec, domain = service["spec"], f"{service['metadata']['name']}.queues.svc.cluster.local"
            if spec.get("clusterIP") != "None":
                records += [f"--host-record={domain},{pod.address}" for pod in pods[-1:]]
                continue
            for pod in pods if spec.get("publishNotReadyAddresses") else ready:
                records += [f"--host-record={name},{pod.address}" for name in (f"{pod.name}.{domain}", domain)]
                records += [f"--srv-host={name},{pod.name}.{domain},{port['port']}" for port in spec["ports"]
                            for name in (f"_{port['name']}._tcp.{domain}", domain)]
        return records

    def publish(self, pods, ready):
        """`pods` have an address. Kubernetes does not count a deleted pod as `ready`, whatever its probe says."""
        self.kill()
        self.records = self.records_of(pods, ready)
        self.start()

    def command(self):
        return [dns_server.PROGRAM, "--no-daemon", "--conf-file=/dev/null", "--no-resolv", "--no-hosts", "--bind-interfaces",
                f"--listen-address={GATEWAY},{GATEWAY6}", "--local=/local/", "--local-ttl=5", *self.records]

    def ready(self):
        with socket.socket() as probe:
            return probe.connect_ex((GATEWAY, 53)) == 0


class LoadBalancer(Server):
    def __init__(self, port, target):
        self.program, self.port, self.target = program("socat"), port, target
        super().__init__()

    def command(self):
        return [self.program, f"TCP-LISTEN:{self.port},bind={GATEWAY},fork,reuseaddr", f"TCP:{self.target}"]

    def ready(self):
        with socket.socket() as probe:
            return probe.connect_ex((GATEWAY, self.port)) == 0


class Pod:
    """Runs the rendered containers in a network namespace, each on a root of its own with the rendered mounts."""

    def __init__(self, objects, ordinal, address, volumes, api_server=None):
        [stateful_set] = objects["StatefulSet"]
        self.objects, self.address, self.api_server = objects, address, api_server
        self.spec = stateful_set["spec"]["template"]["spec"]
        [self.container] = self.spec["containers"]
        self.name = f"{stateful_set['metadata']['name']}-{ordinal}"
        self.fields = {"metadata.name": self.name, "spec.nodeName": f"machine-{ordinal}"}
        self.host = f"[{address}]" if ":" in address else address
        self.root = volumes / self.name
        self.root.mkdir(parents=True, exist_ok=True)
        self.write_network_files(f"{self.name}.{stateful_set['spec']['serviceName']}.queues.svc.cluster.local")
        self.volumes = {}
        for volume in [*self.spec["volumes"], *(claim["metadata"] for claim in stateful_set["spec"]["volumeClaimTemplates"])]:
            path = self.volumes[volume["name"]] = pathlib.Path(volume.get("hostPath", {}).get("path", self.root / volume["name"]))
            path.mkdir(parents=True, exist_ok=True)
            if "emptyDir" in volume:
                path.chmod(0o777)
            for name, text in self.files_of(volume).items():
                (path / name).write_text(text)

    def write_network_files(self, full_name):
        """As under a kubelet, the pod's own name resolves without the DNS, and other names are first tried as relative ones."""
        (self.root / "hosts").write_text(f"127.0.0.1 localhost\n::1 localhost\n{self.address} {full_name} {self.name}\n")
        (self.root / "resolv.conf").write_text(
            f"search queues.svc.cluster.local svc.cluster.local cluster.local\noptions ndots:5\n"
            f"nameserver {GATEWAY6 if ':' in self.address else GATEWAY}\n")

    def secret(self, name):
        [data] = [secret["data"] for secret in self.objects["Secret"] if secret["metadata"]["name"] == name]
        return {key: base64.b64decode(value).decode() for key, value in data.items()}

    def files_of(self, volume):
        if "projected" in volume:
            path = f"/api/v1/namespaces/queues/serviceaccounts/{self.spec['serviceAccountName']}/token"
            return {"token": json.loads(self.api_server.ask(path, {"spec": {}}))["status"]["token"],
                    "ca.crt": (self.api_server.root / "apiserver.crt").read_text()}
        if "secret" in volume:
            return self.secret(volume["secret"]["secretName"])
        config_maps = {found["metadata"]["name"]: found["data"] for found in self.objects["ConfigMap"]}
        return config_maps[volume["configMap"]["name"]] if "configMap" in volume else {}

    def environment(self, container):
        env = {"PATH": "/usr/sbin:/usr/bin"}
        if self.api_server:
            env |= {"KUBERNETES_SERVICE_HOST": GATEWAY, "KUBERNETES_SERVICE_PORT": str(self.api_server.port)}
        for item in container.get("env", []):
            match item:
                case {"valueFrom": {"fieldRef": {"fieldPath": field}}}:
                    env[item["name"]] = self.fields[field]
                case {"valueFrom": {"secretKeyRef": {"name": name, "key": key}}}:
                    env[item["name"]] = self.secret(name)[key]
                case _:
                    env[item["name"]] = item["value"]
        return env

    def inside(self, container, command):
        root = self.root / f"root-{container['name']}"
        mounts = IMAGE | {f"/etc/{name}": self.root / name for name in ("hosts", "resolv.conf")}
        mounts |= {mount["mountPath"]: self.volumes[mount["name"]] / mount.get("subPath", "")
                   for mount in container["volumeMounts"]}
        script = []
        for path, source in mounts.items():
            target = root / path[1:]
            (target if source.is_dir() else target.parent).mkdir(parents=True, exist_ok=True)
            target.touch()
            script.append(shlex.join(["mount", "--rbind", str(source), str(target)]))
        return ["nsenter", f"--net=/run/netns/{self.name}", "unshare", "--mount", "sh", "-ec", ";".join([*script, 'exec "$@"']),
                "sh", "chroot", root, *command]

    def __enter__(self):
        link, network = f"v{self.address.replace(':', '')}", "64 nodad" if ":" in self.address else "24"
        run("sh", "-ec", f"""ip netns add {self.name}; ip link add {link} type veth peer eth0 netns {self.name}
            ip link set {link} master pods up
            ip -n {self.name} address add {self.address}/{network} dev eth0; ip -n {self.name} link set eth0 up
            ip -n {self.name} link set lo up""")
        for init in self.spec.get("initContainers", []):
            run(*self.inside(init, init["command"]), env=self.environment(init))
        self.start()
        return self

    def start(self) -> None:
        with open(self.root / "log", "ab") as log:
            self.process = subprocess.Popen(self.inside(self.container, self.container["command"]),
                                            env=self.environment(self.container), stdout=log, stderr=log)

    def __exit__(self, failure, *_):
        self.process.terminate()
        self.process.wait()
        run("ip", "netns", "delete", self.name)
        if failure:
            print((self.root / "log").read_text()[-2000:])

    def port(self, name):
        return next(port["containerPort"] for port in self.container["ports"] if port["name"] == name)

    def passes(self, probe):
        """Like the kubelet, this does not verify the certificate."""
        assert self.process.poll() is None, "the broker has exited"
        asked = self.container[probe]["httpGet"]
        url = f"{asked['scheme']}://{self.host}:{self.port(asked['port'])}{asked['path']}"
        return subprocess.run(["curl", "-skf", "--noproxy", "*", url], stdout=subprocess.DEVNULL, check=False).returncode == 0

    def execute(self, *command, **options):
        return run(*self.inside(self.container, command), env=self.environment(self.container), **options)

    def run_job(self, job):
        """Runs the container of a Job once, in this pod's network, and returns its output."""
        spec = job["spec"]["template"]["spec"]
        for volume in spec["volumes"]:
            path = self.volumes.setdefault(volume["name"], self.root / volume["name"])
            if not path.exists():
                path.mkdir()
                for name, text in self.files_of(volume).items():
                    (path / name).write_text(text)
        [container] = spec["containers"]
        return run(*self.inside(container, container["command"]), env=self.environment(container))

    def ask(self, *command):
        return json.loads(self.execute("chronikctl", "--format", "json", *command))

    def before_stop(self):
        self.execute(*self.container["lifecycle"]["preStop"]["exec"]["command"])


class Deletion:
    """Ends a pod as a kubelet does: runs its hook, and then signals its broker. The pod's files no longer change."""

    SIGNAL_DELAY = 1  # a kubelet learns of the hook's end through the container runtime

    def __init__(self, pod, give_up_after):
        *hook, _ = pod.container["lifecycle"]["preStop"]["exec"]["command"]
        self.pod, self.log = pod, pod.root / "hook.log"
        with open(self.log, "wb") as log:
            self.hook = subprocess.Popen(pod.inside(pod.container, [*hook, str(give_up_after)]), stdout=log, stderr=log,
                                         env=pod.environment(pod.container), start_new_session=True)
        self.cancelled = False
        self.kubelet = threading.Thread(target=self.signal_after_hook)
        self.kubelet.start()

    def signal_after_hook(self):
        self.hook.wait()
        if not self.cancelled:
            time.sleep(self.SIGNAL_DELAY)
            self.pod.process.terminate()

    def refusals(self):
        return self.log.read_text().count("not safe to stop")

    def hook_has_ended(self):
        return self.hook.poll() is not None

    def __enter__(self):
        return self

    def __exit__(self, *_):
        if not self.hook_has_ended():
            self.cancelled = True
            with contextlib.suppress(ProcessLookupError):
                os.killpg(self.hook.pid, signal.SIGKILL)
        self.kubelet.join()
