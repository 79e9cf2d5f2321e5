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
import socket
import tempfile
import unittest

import yaml
from kubernetes_parts import GATEWAY, GATEWAY6, ApiServer, ClusterDns, Deletion, LoadBalancer, Pod, run

import dns_server
import stranger
from chronik_process import BUILD, wait_until
from peer_programs import SOURCE, program
from registries import Etcd
from secure_nodes import Authority, openssl

CHART = SOURCE / "packaging/helm/chronik"
OPEN = ("--set", "security.plaintext=true,security.authorization=false")


def helm(*arguments, **options):
    with tempfile.TemporaryDirectory() as home:
        return run(program("helm"), *arguments, "--set", "image.repository=chronik", "--namespace", "queues", env={"HOME": home},
                   **options)


def render(*values):
    objects = {}
    for found in filter(None, yaml.safe_load_all(helm("template", "r", CHART, *values))):
        objects.setdefault(found["kind"], []).append(found)
    return objects


def setting(**values):
    return [word for key, value in values.items() for word in ("--set-json", f"{key}={json.dumps(value)}")]


def secret(name, data):
    return {"metadata": {"name": name}, "data": {key: base64.b64encode(value) for key, value in data.items()}}


def issue(certificate, authority):
    """The Secret that cert-manager makes for a Certificate."""
    spec, key = certificate["spec"], authority.directory / "issued.key"
    names = [f"DNS:{name}" for name in spec["dnsNames"]] + [f"IP:{address}" for address in spec["ipAddresses"]]
    issued = openssl("req", "-x509", "-newkey", "rsa:2048", "-nodes", "-days", "90", "-subj", f"/CN={spec['commonName']}",
                     "-keyout", key, "-CA", authority.cert, "-CAkey", authority.key, "-addext", "basicConstraints=CA:FALSE",
                     "-addext", "subjectAltName=" + ",".join(names))
    return secret(spec["secretName"], {"tls.crt": issued, "tls.key": openssl("rsa", "-in", key, "-traditional"),
                                       "ca.crt": authority.cert.read_bytes()})


class Chart(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        if dns_server.why_not:
            raise unittest.SkipTest(f"no namespaces of its own: {dns_server.why_not}")
        resolver = cls.enterClassContext(tempfile.NamedTemporaryFile("w", buffering=1))
        resolver.write(f"nameserver {GATEWAY}\nnameserver {GATEWAY6}\n")
        run("sh", "-ec", f"""mount -t tmpfs tmpfs /run; ip link add pods type bridge; ip address add {GATEWAY}/24 dev pods
            ip address add {GATEWAY6}/64 nodad dev pods
            ip link set pods up; umount /etc/resolv.conf; mount --bind {resolver.name} /etc/resolv.conf""")

    def setUp(self):
        self.volumes = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    def test_unknown_values_and_wrong_ones_fail(self):
        self.assertRaisesRegex(AssertionError, r"no such values: replicaCount, security.tls\. ", render,
                               "--set", "replicaCount=5,security.tls=true,podLabels.any=x")
        render("--set", "replicaCount=5", "--set", "replicaCount=null")
        for value, message in (("ipFamily=6", "IPv4 or IPv6, not 6"), ("external.addresses={a:1}", "1 addresses for 3"),
                               ("external.addresses={a:1,a:1,b:1}", "another address"),
                               ("external.addresses={a:1,b:1,c:1}", "needs a certificate"),
                               ("external.addresses={a,b,c},external.tlsSecret=s", "a is not HOST:PORT")):
            self.assertRaisesRegex(AssertionError, message, render, "--set", value)

    def test_the_values_of_a_release_suffice(self):
        recorded = sorted(SOURCE.glob("tests/compat/releases/*/values.yaml"))
        self.assertTrue(recorded)
        for values in recorded:
            new = set(yaml.safe_load((CHART / "values.yaml").read_text())) - set(yaml.safe_load(values.read_text()))
            objects = render("--values", values, *(f"--set={key}=null" for key in new))
            former_defaults = render("--set=http.tls=false,antiAffinity=preferred")
            self.assertEqual(objects["StatefulSet"], former_defaults["StatefulSet"], values)

    def test_a_copy_of_the_folder_is_complete(self):
        self.assertEqual([path for path in CHART.rglob("*") if path.is_symlink()], [])
        for rules in ("alerts.yml", "recording_rules.yml"):
            self.assertEqual((CHART / "files" / rules).read_text(), (SOURCE / "packaging/prometheus" / rules).read_text(),
                             f"copy packaging/prometheus/{rules} into the chart")

    def test_a_start_does_not_visit_every_file(self):
        for values, expected in (("replicas=3", "OnRootMismatch"), ("podSecurityContext.fsGroupChangePolicy=Always", "Always"),
                                 ("podSecurityContext=null", None)):
            pod = render("--set", values)["StatefulSet"][0]["spec"]["template"]["spec"]
            self.assertEqual(pod["securityContext"].get("fsGroupChangePolicy"), expected)

    def test_no_two_nodes_share_a_machine(self):
        pod = render()["StatefulSet"][0]["spec"]["template"]
        [term] = pod["spec"]["affinity"]["podAntiAffinity"]["requiredDuringSchedulingIgnoredDuringExecution"]
        self.assertEqual(term["topologyKey"], "kubernetes.io/hostname")
        self.assertLessEqual(term["labelSelector"]["matchLabels"].items(), pod["metadata"]["labels"].items())

    def test_lint(self):
        helm("lint", "--strict", CHART)

    def test_the_api_server_accepts_it_in_a_restricted_namespace(self):
        with Etcd() as etcd, ApiServer(etcd) as server:
            policy = {f"pod-security.kubernetes.io/{mode}": "restricted" for mode in ("enforce", "warn")}
            server.ask("/api/v1/namespaces", {"metadata": {"name": "queues", "labels": policy}})
            for release, values in (("plain", []), ("other", ["--set", "podSecurityContext=null,antiAffinity=preferred"])):
                said = helm("install", release, CHART, "--kubeconfig", server.kubeconfig, *values, with_errors=True)
                self.assertNotRegex(said, "(?i)warning|unknown field")
            before = server.secrets()
            helm("upgrade", "plain", CHART, "--kubeconfig", server.kubeconfig, "--set", "replicas=4,serviceAccountName=s3")
            self.assertTrue(server.secrets() == before, "an upgrade has replaced a secret")
            installed = json.loads(server.ask("/apis/apps/v1/namespaces/queues/statefulsets/plain-chronik"))
            self.assertEqual(installed["spec"]["replicas"], 4)
            self.assertEqual(installed["spec"]["template"]["spec"]["serviceAccountName"], "s3")

    @contextlib.contextmanager
    def pods(self, volumes, first_address, *values, secrets=(), api_server=None):
        objects = render(*values)
        objects["Secret"] += secrets
        spec = objects["StatefulSet"][0]["spec"]
        self.assertEqual(spec["podManagementPolicy"], "Parallel")
        [service] = [service for service in objects["Service"] if service["metadata"]["name"] == spec["serviceName"]]
        network = "fd00::" if service["spec"].get("ipFamilies") == ["IPv6"] else "10.244.0."
        pods = [Pod(objects, n, f"{network}{first_address + n}", volumes, api_server) for n in range(spec["replicas"])]
        with contextlib.ExitStack() as stack:
            self.dns = ClusterDns(objects["Service"], pods)
            for part in (self.dns, *pods):
                stack.enter_context(part)
            for pod in pods:
                wait_until(lambda pod=pod: pod.passes("livenessProbe") and pod.passes("readinessProbe"), 60, "the pod is ready")
            yield pods

    def found_and_restart(self, *values):
        with self.pods(self.volumes, 10, *OPEN, *values) as pods:
            run("kcat", "-b", pods[0].address, "-P", "-t", "t", input="kept\n")
            members = json.loads(pods[2].execute("chronikctl", "--format", "json", "cluster", "members"))["members"]
            self.assertEqual([(member["id"], member["host"].split(".")[0]) for member in members],
                             [(ordinal + 1, pod.name) for ordinal, pod in enumerate(pods)])
            pods[1].before_stop()
        with self.pods(self.volumes, 20, *OPEN, *values, "--set", "replicas=4") as pods:  # new addresses, one more node
            self.assertEqual(run("kcat", "-b", pods[3].address, "-C", "-t", "t", "-e", "-q"), "kept\n")

    def test_the_pods_found_a_cluster_and_restart(self):
        self.found_and_restart("--set-string", "config=[log]\nlevel = 'info'")

    def test_by_default_only_users_with_a_password_get_in(self):
        with self.pods(self.volumes, 50) as pods:
            with socket.socket() as probe:
                self.assertNotEqual(probe.connect_ex((pods[0].address, 9092)), 0)
            pods[0].execute("chronikctl", "user", "create", "admin", "--password-stdin", input="pass\n")
            settings = {"security.protocol": "SASL_SSL", "ssl.ca.location": pods[0].volumes["tls"] / "ca.crt",
                        "sasl.mechanism": "SCRAM-SHA-512", "sasl.username": "admin", "sasl.password": "pass"}
            kcat = ["kcat", "-b", f"{pods[0].name}.r-chronik-nodes.queues.svc.cluster.local:9093", "-t", stranger.TOPIC,
                    *(f"-X{key}={value}" for key, value in settings.items())]
            run(*kcat, "-P", input=stranger.RECORD)
            self.assertEqual(run(*kcat, "-C", "-e", "-q"), stranger.RECORD + "\n")
            for pod in pods:
                self.assertEqual(stranger.leaks(pod.address), set())
            [monitor] = render("--set=monitoring.podMonitor=true")["PodMonitor"]
            self.check_scrape(pods[1], monitor["spec"]["podMetricsEndpoints"][0])
            self.assertNotIn("can join the cluster", (pods[0].root / "log").read_text())

    def test_the_port_between_nodes_is_open_if_the_values_say_so(self):
        with self.pods(self.volumes, 210, "--set", "replicas=1,security.nodeTls=off") as [pod]:
            self.assertIn("can join the cluster", (pod.root / "log").read_text())

    def test_one_pod_grows_into_three(self):
        with self.pods(self.volumes, 30, *OPEN, "--set", "replicas=1") as pods:
            run("kcat", "-b", pods[0].address, "-P", "-t", "t", input="kept\n")
        with self.pods(self.volumes, 40, *OPEN, "--set", "allowFounding=false") as pods:
            self.assertEqual(run("kcat", "-b", pods[2].address, "-C", "-t", "t", "-e", "-q"), "kept\n")

    def test_so_they_do_by_the_bare_name_of_the_service(self):
        self.found_and_restart("--set", "env[0].name=CHRONIK_CLUSTER_DNS_SERVICE",
                               "--set", "env[0].value=r-chronik-nodes.queues.svc.cluster.local")

    def test_ipv6_only_with_the_store_of_a_vendor(self):
        values = setting(ipFamily="IPv6", plugins=[{"image": "vendor", "path": "/vendor/store_of_a_vendor.so"}],
                         config='[plugins.log_store]\nplugin = "store_of_a_vendor"')
        with self.pods(self.volumes, 60, *OPEN, *values) as pods:
            run("kcat", "-b", f"{pods[0].host}:9092", "-P", "-t", "t", input="kept\n")
            self.assertEqual(pods[2].execute("chronikctl", "consume", "t"), "kept\n")
            self.assertIn("store_of_a_vendor.so", json.dumps(pods[1].ask("plugin", "list")))

    def test_zones_become_racks(self):
        label = "topology.kubernetes.io/zone"
        with Etcd() as etcd, ApiServer(etcd) as server:
            server.ask("/api/v1/namespaces", {"metadata": {"name": "queues", "labels": {
                "pod-security.kubernetes.io/warn": "restricted"}}})
            for number, zone in enumerate("abc"):
                server.ask("/api/v1/nodes", {"metadata": {"name": f"machine-{number}", "labels": {"zone": "x", label: zone}}})
            more = setting(external={"type": "NodePort", "tlsSecret": "s", "addresses": ["a:30001", "a:30002", "a:30003"]},
                           plugins=[{"image": "vendor", "path": "/a.so"}], http={"tls": True, "authSecret": "s"})
            said = helm("install", "r", CHART, "--kubeconfig", server.kubeconfig, *setting(rackLabel=label), *more,
                        with_errors=True)
            self.assertNotRegex(said, "(?i)warning|unknown field")
            with self.pods(self.volumes, 70, *setting(rackLabel=label), api_server=server) as pods:
                wait_until(lambda: [member["rack"] for member in pods[0].ask("cluster", "members")["members"]] == list("abc"),
                           60, "the racks")

    def test_a_job_applies_a_file_to_a_new_cluster(self):
        example = (SOURCE / "docs/cluster-file.md").read_text().split("```toml\n")[1].split("```")[0]
        values = setting(apply={"file": example, "passwordsSecret": "users", "prune": True, "addPartitions": True})
        self.assertRaisesRegex(AssertionError, "needs chronikctl.passwordSecret", render, *values)
        values += setting(chronikctl={"passwordSecret": "login"})
        self.assertEqual(render(*values, "--set", "apply.file=#")["StatefulSet"], render(*values)["StatefulSet"])
        [job] = render(*values)["Job"]
        with Etcd() as etcd, ApiServer(etcd) as server:
            server.ask("/api/v1/namespaces", {"metadata": {"name": "queues"}})
            server.ask("/apis/batch/v1/namespaces/queues/jobs?fieldValidation=Strict", job)
        secrets = [secret("login", {"password": b"pass\n"}), secret("users", {"shop": b"word"})]
        with self.pods(self.volumes, 120, *values, secrets=secrets) as pods:
            wait_until(lambda: all(pod.ask("user", "list")["users"] for pod in pods), 60, "the first user exists")
            self.assertIn("create topic 'shop.orders'", pods[1].run_job(job))
            self.assertIn("no changes", pods[1].run_job(job))

    def test_from_outside_with_cert_manager_and_a_protected_scrape(self):
        addresses = [f"{GATEWAY}:{port}" for port in (30001, 30002, 30003)]
        values = setting(external={"addresses": addresses}, certManager={"issuerRef": {"name": "ca"}},
                         http={"tls": True, "authSecret": "login"}, chronikctl={"passwordSecret": "login"},
                         monitoring={"podMonitor": True, "alerts": True})
        objects, authority = render(*values), Authority(self.volumes)
        secrets = [issue(objects["Certificate"][0], authority), secret("login", {"username": b"scraper", "password": b"pass\n"})]
        with self.pods(self.volumes, 80, *values, secrets=secrets) as pods:
            for pod in pods:
                [[port]] = [service["spec"]["ports"] for service in objects["Service"]
                            if service["spec"]["selector"] == {"statefulset.kubernetes.io/pod-name": pod.name}]
                self.enterContext(LoadBalancer(port["port"], f"{pod.host}:{port['targetPort']}"))
            pods[0].execute("chronikctl", "user", "create", "admin", "--password-stdin", input="pass\n")
            pods[0].execute("chronikctl", "topic", "create", "t", "--partitions", 3)
            pods[0].execute("chronikctl", "produce", "t", input="kept\n")
            client = self.volumes / "client.properties"
            client.write_text(f"bootstrap.servers={addresses[0]}\nsecurity.protocol=sasl_ssl\nssl.ca.location={authority.cert}\n"
                              "sasl.mechanism=SCRAM-SHA-512\nsasl.username=admin\nsasl.password=pass\n")
            brokers = json.loads(run("kcat", "-F", client, "-L", "-J"))["brokers"]
            self.assertEqual(sorted(broker["name"] for broker in brokers), addresses)
            self.assertEqual(run("kcat", "-F", client, "-C", "-t", "t", "-e", "-q"), "kept\n")
            self.assertIn("--node-id", run(BUILD / "bin/chronikctl", "--client-config", client, "--broker", 3, "config", "show"))
            self.check_scrape(pods[1], objects["PodMonitor"][0]["spec"]["podMetricsEndpoints"][0])
        rules = self.volumes / "rules.yml"
        for installed in objects["PrometheusRule"]:
            rules.write_text(yaml.safe_dump(installed["spec"]))
            self.assertRegex(run(program("promtool"), "check", "rules", rules), r"SUCCESS: \d\d+ rules")
        self.assertIn("record: chronik_raft_commit_latency_ms", rules.read_text())

    def check_scrape(self, pod, endpoint):
        user, password, authority = (pod.secret(key["name"])[key["key"]].strip() for key in (
            endpoint["basicAuth"]["username"], endpoint["basicAuth"]["password"], endpoint["tlsConfig"]["ca"]["secret"]))
        (self.volumes / "trusted.pem").write_text(authority)
        target = f"{endpoint['tlsConfig']['serverName']}:{pod.port(endpoint['port'])}"
        scrape = ["curl", "-s", "--noproxy", "*", "--cacert", self.volumes / "trusted.pem", "--resolve", f"{target}:{pod.host}",
                  f"{endpoint['scheme']}://{target}{endpoint['path']}"]
        self.assertIn("chronik_build_info", run(*scrape, "--user", f"{user}:{password}"))
        self.assertNotIn("chronik_build_info", run(*scrape))

    def test_scaling_down_and_up_again(self):
        def members(pod):
            return [member["id"] for member in pod.ask("cluster", "members")["members"]]

        with self.pods(self.volumes, 90, *OPEN, "--set", "replicas=4") as pods:
            run("kcat", "-b", pods[0].address, "-P", "-t", "t", input="kept\n")
            pods[0].execute("chronikctl", "cluster", "decommission", 4, "--wait")
            wait_until(lambda: not pods[3].passes("readinessProbe"), 60, "the pod has left")
            pods[3].before_stop()
        with self.pods(self.volumes, 100, *OPEN) as pods:
            self.assertEqual(members(pods[0]), [1, 2, 3])
        with self.pods(self.volumes, 110, *OPEN, "--set", "replicas=4") as pods:
            self.assertEqual(members(pods[3]), [1, 2, 3, 4])
            self.assertEqual(run("kcat", "-b", pods[3].address, "-C", "-t", "t", "-e", "-q"), "kept\n")

    def test_an_added_volume_takes_topics(self) -> None:
        with self.pods(self.volumes, 150, *OPEN, "--set", "replicas=1") as [pod]:
            run("kcat", "-b", pod.address, "-P", "-t", "t", input="kept\n")
        (pod.root / "store-nvme-1/lost+found").mkdir(parents=True)
        values = setting(persistence={"stores": {"nvme-1": {"size": "1Gi", "class": "fast", "config": 'segment_size = "48MiB"'}}})
        with self.pods(self.volumes, 151, *OPEN, "--set", "replicas=1", *values) as [pod]:
            self.assertIn("48MiB", pod.execute("chronikctl", "config", "show"))
            pod.execute("chronikctl", "topic", "create", "quick", "--topic-config", "storage.class=fast")
            run("kcat", "-b", pod.address, "-P", "-t", "quick", input="on the new volume\n")
            self.assertTrue(run("grep", "-rl", "on the new volume", pod.volumes["store-nvme-1"]))
            self.assertEqual(pod.execute("chronikctl", "consume", "t"), "kept\n")

    def await_reason(self, pod, kind):
        wait_until(lambda: kind in pod.execute("sh", "-c", "chronikctl --format json cluster health || true"), 60, kind)

    def assert_gives_up(self, pod):
        *hook, _ = pod.container["lifecycle"]["preStop"]["exec"]["command"]
        self.assertRaisesRegex(AssertionError, "although it is not safe", pod.execute, *hook, "0")

    def assert_waits(self, deletion, rounds):
        wanted = deletion.refusals() + rounds
        wait_until(lambda: deletion.hook_has_ended() or deletion.refusals() >= wanted, 120, "the hook asks again")
        self.assertFalse(deletion.hook_has_ended(), deletion.log.read_text())

    def test_a_deleted_pod_waits_only_for_a_node_that_can_return(self) -> None:
        with self.pods(self.volumes, 160, *OPEN) as (first, pod, last):
            last.process.terminate()
            last.process.wait()
            self.await_reason(pod, "dead_broker")
            for situation, change in (
                    ("the missing pod waits for a machine", lambda: self.dns.publish([first, pod], ready=[first])),
                    ("the DNS is down", self.dns.kill),
                    ("all were deleted, and one is starting", lambda: self.dns.publish([first, pod, last], ready=[]))):
                change()
                with self.subTest(situation), Deletion(pod, give_up_after=0) as deletion:
                    self.assert_waits(deletion, 2)
            self.dns.publish([first, pod, last], ready=[first])
            with Deletion(pod, give_up_after=10) as deletion:
                self.assert_waits(deletion, 14)  # each round sleeps for a second
                last.start()
                self.assertEqual(deletion.hook.wait(), 0, deletion.log.read_text())
            pod.process.wait()

    def test_a_deleted_pod_does_not_wait_in_vain(self) -> None:
        with self.pods(self.volumes, 170, *OPEN) as (first, pod, last):
            self.dns.publish([first, pod, last], ready=[first, last])
            pod.execute("chronikctl", "topic", "create", "single", "--partitions", 3, "--replication-factor", 1)
            wait_until(lambda: pod.execute("sh", "-c", "chronikctl cluster health | head -n 1") == "healthy\n", 60, "healthy")
            self.assert_gives_up(pod)
            for other in (first, last):
                other.process.kill()
            self.await_reason(pod, "no_metadata_leader")
            self.assert_gives_up(pod)

    def test_all_pods_end_with_the_release(self) -> None:
        for address, uninstalled in ((180, True), (190, False)):
            with (self.subTest("uninstalled" if uninstalled else "scaled to 0"),
                  self.pods(self.volumes / str(address), address, *OPEN) as (*others, last), contextlib.ExitStack() as stack):
                for node in (1, 2):  # health then names these nodes too, which does not make them missing
                    last.execute("chronikctl", "cluster", "maintenance", "begin", node)
                last.process.terminate()
                last.process.wait()
                if uninstalled:
                    self.dns.services = []
                self.dns.publish(others, ready=[])
                for pod in others:
                    self.await_reason(pod, "dead_broker")
                for deletion in [stack.enter_context(Deletion(pod, give_up_after=2)) for pod in others]:
                    wait_until(lambda one=deletion: one.hook_has_ended() or one.refusals() > 10, 120, "the hook ends")
                    self.assertTrue(deletion.hook_has_ended(), "the pod waits for a node that cannot return")
                    deletion.pod.process.wait()

    def test_of_pods_that_are_deleted_together_only_one_stops(self) -> None:
        with self.pods(self.volumes, 200, *OPEN) as pods, contextlib.ExitStack() as stack:
            for pod in pods:
                pod.execute("sh", "-c", "until chronikctl cluster safe-to-stop; do sleep 1; done")
            deletions = [stack.enter_context(Deletion(pod, give_up_after=90)) for pod in pods]
            wait_until(lambda: any(deletion.hook_has_ended() for deletion in deletions), 120, "a hook ends")
            stopped = next(deletion for deletion in deletions if deletion.hook_has_ended())
            for deletion in deletions:
                if deletion is not stopped:
                    self.assert_waits(deletion, 2)

    def test_a_restore_happens_once(self):
        values = [*OPEN, *setting(
            config='[plugins.snapshot_sink]\nplugin = "snapshot_local"\ndirectory = "/archive"\n[archive]\nmax_delay = "1s"',
            extraVolumes=[{"name": "archive", "hostPath": {"path": str(self.volumes / "archive")}}],
            extraVolumeMounts=[{"name": "archive", "mountPath": "/archive"}])]
        with self.pods(self.volumes / "lost", 120, *values) as pods:
            run("kcat", "-b", pods[0].address, "-P", "-t", "t", input="kept\n")
            wait_until(lambda: self.is_archived(pods[0]), 60, "the record is archived")
        for address, expected in ((130, "kept\nnew\n"), (140, "kept\nnew\nnew\n")):
            with self.pods(self.volumes / "new", address, *values, "--set", "restore.enabled=true") as pods:
                run("kcat", "-b", pods[1].address, "-P", "-t", "t", "-X", "enable.idempotence=true", input="new\n")
                self.assertEqual(run("kcat", "-b", pods[2].address, "-C", "-t", "t", "-e", "-q"), expected)

    def is_archived(self, pod):
        with contextlib.suppress(AssertionError):
            listed = pod.ask("--config", "/etc/chronik/extra.toml", "archive", "list", "--topic", "t")
            return '"end_offset": 1' in json.dumps(listed)
        return False


if __name__ == "__main__":
    if not os.environ.get(dns_server.INSIDE):
        for needed in ("helm", "etcd", "kube-apiserver"):  # installed while there is a network
            with contextlib.suppress(unittest.SkipTest):
                program(needed)
    dns_server.enter()
    unittest.main(verbosity=2)
