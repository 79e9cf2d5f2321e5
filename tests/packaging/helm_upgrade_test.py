# SPDX-License-Identifier: Apache-2.0
"""Goal: a change of an installed release keeps its secrets, volumes and majority, or is refused before anything has changed.

Method: Helm changes releases on a real API server with the StatefulSet controller, in a network namespace of its own.
The test reports the state of the pods, as a kubelet would.
"""

import contextlib
import itertools
import json
import os
import pathlib
import re
import shlex
import subprocess
import tempfile
import unittest
from typing import Any

from helm_test import CHART, render
from kubernetes_parts import GATEWAY, ApiServer, Controllers, run

import dns_server
from chronik_process import wait_until
from peer_programs import SOURCE, program
from registries import Etcd

PROGRAMS = ("helm", "etcd", "kube-apiserver", "kube-controller-manager", "kubectl")
# The empty name stands for the chart of this checkout.
RELEASES = ["", *sorted(path.parent.name for path in SOURCE.glob("tests/compat/releases/*/values.yaml"))]
RESTART = "resources.limits.memory=4Gi"
NAMESPACES = (f"test-{number}" for number in itertools.count())


class Upgrade(unittest.TestCase):
    @classmethod
    def setUpClass(cls) -> None:
        if dns_server.why_not:
            raise unittest.SkipTest(f"no namespaces of its own: {dns_server.why_not}")
        cls.programs = {name: program(name) for name in PROGRAMS}
        run("ip", "address", "add", f"{GATEWAY}/32", "dev", "lo")
        cls.home = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        cls.server = cls.enterClassContext(ApiServer(cls.enterClassContext(Etcd())))
        cls.enterClassContext(Controllers(cls.server))

    def call(self, name: str, *arguments: object) -> str:
        return run(self.programs[name], "-n", self.namespace, *arguments,
                   env={"HOME": self.home, "KUBECONFIG": self.server.kubeconfig})

    def ask(self, path: str, body: object = None, method: str | None = None) -> Any:
        group = "apis/apps" if path.startswith("statefulsets") else "api"
        return json.loads(self.server.ask(f"/{group}/v1/namespaces/{self.namespace}/{path}", body, method))

    def objects(self, kind: str) -> dict[str, Any]:
        return {item["metadata"]["name"]: item for item in self.ask(kind)["items"]}

    def uids(self, kind: str = "pods") -> dict[str, str]:
        return {name: item["metadata"]["uid"] for name, item in self.objects(kind).items()}

    def secrets(self) -> dict[str, Any]:
        return {name: item["data"] for name, item in self.objects("secrets").items() if not name.startswith("sh.helm")}

    def mounted(self, ordinal: int) -> dict[str, str]:
        [volume] = [volume for volume in self.ask(f"pods/chronik-{ordinal}")["spec"]["volumes"] if volume["name"] == "config"]
        return self.ask(f"configmaps/{volume['configMap']['name']}")["data"]

    def report(self, ordinal: int, ready: bool = True, state: str = "running") -> None:
        wait_until(lambda: f"chronik-{ordinal}" in self.uids(), 60, f"pod {ordinal} exists")
        self.ask(f"pods/chronik-{ordinal}/status", {"status": {
            "phase": "Running", "conditions": [{"type": "Ready", "status": str(ready)}],
            "containerStatuses": [{"name": "chronik", "ready": ready, "state": {state: {}}}]}}, "PATCH")

        def counted() -> bool:
            statuses = [status for pod in self.objects("pods").values() for status in pod["status"].get("containerStatuses", ())]
            return self.ask("statefulsets/chronik")["status"].get("readyReplicas", 0) == sum(one["ready"] for one in statuses)
        wait_until(counted, 60, "the StatefulSet counts the ready pods")

    def await_replacement(self, ordinal: int, before: dict[str, str]) -> None:
        name = f"chronik-{ordinal}"
        wait_until(lambda: self.uids().get(name) not in (None, before[name]), 60, f"{name} is replaced")

    def roll(self, before: dict[str, str]) -> None:
        for ordinal in (2, 1, 0):
            self.await_replacement(ordinal, before)
            self.report(ordinal)

    def install(self, *values: str, release: str = "") -> dict[str, str]:
        """Installs three ready pods into a new namespace, and returns their uids."""
        chart, self.namespace = CHART, next(NAMESPACES)
        if release:
            archive = subprocess.run(["git", "archive", f"--prefix={release}/", release, "packaging"], cwd=SOURCE,
                                     capture_output=True, check=False)
            if archive.returncode:
                self.skipTest(f"this clone lacks the commit {release}")
            subprocess.run(["tar", "-x", "-C", self.home], input=archive.stdout, check=True)
            chart = self.home / release / CHART.relative_to(SOURCE)
        self.call("helm", "install", "chronik", chart, "--create-namespace", "--set", ",".join(["image.repository=r", *values]))
        for ordinal in range(3):
            self.report(ordinal)
        return self.uids()

    def upgrade(self, *values: str) -> str:
        return self.call("helm", "upgrade", "chronik", CHART, "--reuse-values", *(f"--set={value}" for value in values))

    def refused(self, value: str, message: str) -> str:
        """Helm stores a revision in a Secret before it changes anything, so equal Secrets show that it has not begun."""
        before = self.uids("secrets")
        with self.assertRaisesRegex(AssertionError, message) as refusal:
            self.upgrade(value)
        self.assertEqual(self.uids("secrets"), before)
        return str(refusal.exception)

    def upgrade_volumes(self, value: str, message: str) -> str:
        self.call(*re.findall("`(kubectl .*)`", self.refused(value, message))[0].split())
        return self.upgrade(value)

    def test_the_secrets_survive_being_named(self) -> None:
        for release in RELEASES:
            with self.subTest(release):
                self.install(release=release)
                before = self.secrets()
                self.upgrade("replicas=3")
                self.assertLessEqual(before.items(), (before := self.secrets()).items())
                self.assertEqual(set(before), {"chronik-tls", "chronik-cluster", "chronik-http"})
                for prefix in ("chronik", "other"):
                    self.upgrade(f"security.tlsSecret={prefix}-tls,security.clusterSecret={prefix}-cluster,"
                                 f"http.authSecret={prefix}-http")
                    self.assertTrue(self.secrets() == before, prefix)
                self.call("helm", "uninstall", "chronik")
                self.call("helm", "install", "chronik", CHART, "--set=image.repository=r")
                self.assertTrue(self.secrets() == before, "installed again")

    def test_a_secret_of_the_user_stays_outside_the_release(self) -> None:
        self.install("security.clusterSecret=chronik-cluster")
        made = self.ask("secrets", {"metadata": {"name": "chronik-cluster"}, "stringData": {"secret": "mine"}})
        self.upgrade()
        self.assertEqual(self.ask("secrets/chronik-cluster"), made)

    def test_a_typo_reaches_one_pod_and_can_be_undone(self) -> None:
        for release in RELEASES:
            with self.subTest(release):
                pods = self.install(release=release)
                files = self.mounted(0)
                for typo in ("config=misspelt", "config=,security.nodeTls=misspelt"):
                    before = self.uids()
                    self.upgrade(typo)
                    self.await_replacement(2, before)
                    self.assertIn("misspelt", str(self.mounted(2)))
                    self.assertEqual([self.mounted(0), self.mounted(1)], [files, files])
                before = self.uids()
                self.call("helm", "rollback", "chronik", 1)
                self.await_replacement(2, before)
                self.assertEqual(self.mounted(2), files)
                before = self.uids()
                self.assertEqual(before["chronik-1"], pods["chronik-1"])
                self.upgrade("config=[log]")
                self.roll(before)
                self.assertEqual(self.mounted(0)["extra.toml"], "[log]")

    def test_replaced_files_are_deleted_by_later_upgrades(self) -> None:
        for release in RELEASES:
            with self.subTest(release):
                self.install(release=release)
                for config in ("# first", "# second"):
                    pods = self.uids()
                    self.upgrade(f"config={config}")
                    self.roll(pods)
                self.upgrade()
                self.upgrade()
                self.assertEqual([item["data"]["extra.toml"] for item in self.objects("configmaps").values()], ["# second"])

    def test_a_rollback_spares_the_files_that_pods_mount(self) -> None:
        for typo in (False, True):
            with self.subTest(typo=typo):
                pods = self.install()
                self.upgrade("config=[log]")
                self.roll(pods)
                if typo:
                    pods = self.uids()
                    self.upgrade("config=misspelt")
                    self.await_replacement(2, pods)
                self.call("helm", "rollback", "chronik", 1)
                self.assertEqual(self.mounted(0)["extra.toml"], "[log]")

    def test_an_uninstall_leaves_only_secrets_and_volumes(self) -> None:
        for upgrades in range(3):
            with self.subTest(upgrades=upgrades):
                self.install()
                for number in range(upgrades):
                    pods = self.uids()
                    self.upgrade(f"config=# {number}")
                    self.roll(pods)
                self.call("helm", "uninstall", "chronik")
                self.assertEqual([*self.uids("configmaps"), *self.uids("services"), *self.uids("statefulsets")], [])

    def test_the_claims_are_stored_as_they_are_rendered(self) -> None:
        self.install()
        [rendered] = render()["StatefulSet"][0]["spec"]["volumeClaimTemplates"]
        [stored] = self.ask("statefulsets/chronik")["spec"]["volumeClaimTemplates"]
        self.assertEqual(set(stored) - {"status"}, set(rendered))

    def test_a_deleted_pod_stays_reachable_but_does_not_count_as_ready(self) -> None:
        def endpoint(service: str) -> Any:
            selector = f"--selector=kubernetes.io/service-name={service}"
            slices = json.loads(self.call("kubectl", "get", "endpointslices", "--output=json", selector))
            return next((one["conditions"] for found in slices["items"] for one in found["endpoints"] or ()), {})

        self.install("external.addresses={a:1,b:1,c:1},external.tlsSecret=s")
        self.server.ask("/api/v1/nodes", {"metadata": {"name": "machine"}})
        self.ask("pods/chronik-2/binding", {"metadata": {"name": "chronik-2"}, "target": {"name": "machine"}})
        self.ask("pods/chronik-2/status", {"status": {"podIP": "10.244.0.9", "podIPs": [{"ip": "10.244.0.9"}]}}, "PATCH")
        self.ask("pods/chronik-2", method="DELETE")
        for service, ready in (("chronik-ext-2", True), ("chronik-nodes", True), ("chronik-ready", False)):
            wait_until(lambda service=service: endpoint(service).get("terminating"), 60, f"{service} knows of the deletion")
            self.assertEqual(endpoint(service)["ready"], ready, service)

    def test_no_second_pod_is_stopped(self) -> None:
        pods = self.install()
        for ordinal, (state, told) in itertools.product((0, 1), (("running", "not serving"), ("waiting", "down"))):
            self.report(ordinal, False, state)
            self.refused(RESTART, f"chronik-{ordinal} is {told}")
            self.report(ordinal)
        self.report(0, False)
        self.upgrade("allowFounding=false")
        self.assertIn("founders = 0", self.mounted(1)["chronik.toml"])
        self.upgrade(RESTART, *re.findall(r"rollout.forceRevision=\d+", self.refused(RESTART, "chronik-0")))
        self.await_replacement(2, pods)
        self.refused("config=[log]", "would also stop chronik-1")

    def test_only_decommissioned_nodes_are_scaled_away(self) -> None:
        pods = self.install()
        self.refused("replicas=1", "chronik-1, which is ready.*decommission 2")
        self.upgrade("replicas=4")
        self.report(3, False, "waiting")
        self.refused("replicas=3", "chronik-3, which is down")
        self.report(3, False)
        self.upgrade("replicas=3")
        wait_until(lambda: self.uids() == pods, 60, "the first three pods are left, without a restart")
        self.upgrade("replicas=0")
        wait_until(lambda: not self.uids(), 60, "the cluster is paused")

    def test_what_kubernetes_cannot_change_is_refused(self) -> None:
        self.install("persistence.stores.a.size=1.5Gi")
        self.upgrade("persistence.size=20480Mi")
        for path in ("persistence", "persistence.stores.a"):
            self.refused(f"{path}.size=1Gi", f"{path}.size changes from .* to 1Gi")
            self.refused(f"{path}.storageClass=ssd", f'{path}.storageClass changes from "" to "ssd"')
        self.refused("ipFamily=IPv6", "ipFamily cannot change to IPv6")
        self.assertRaisesRegex(AssertionError, "stores.a is removed", self.call, "helm", "upgrade", "chronik", CHART,
                               "--set=image.repository=r")

    def test_volumes_grow_without_a_restart(self) -> None:
        self.server.ask("/apis/storage.k8s.io/v1/storageclasses", {
            "metadata": {"name": "elastic"}, "provisioner": "example.org/test", "allowVolumeExpansion": True})
        pods = self.install("persistence.storageClass=elastic")
        for name in self.objects("persistentvolumeclaims"):
            self.ask(f"persistentvolumeclaims/{name}/status", {"status": {"phase": "Bound"}}, "PATCH")
        for command in re.findall("kubectl .* patch .*", self.upgrade_volumes("persistence.size=40Gi", "from 20Gi to 40Gi")):
            self.call(*shlex.split(command))
        claims = self.objects("persistentvolumeclaims").values()
        self.assertEqual([claim["spec"]["resources"]["requests"]["storage"] for claim in claims], ["40Gi"] * 3)
        self.assertNotIn("WARNING", self.upgrade())
        wait_until(lambda: self.ask("statefulsets/chronik")["status"].get("updatedReplicas") == 3, 60, "the pods are adopted")
        self.assertEqual(self.uids(), pods)

    def test_a_volume_is_added_and_removed(self) -> None:
        pods = self.install()
        claims = self.uids("persistentvolumeclaims")
        self.upgrade_volumes("persistence.stores.disk2.size=1Ti", "stores.disk2 is new")
        for ordinal in range(3):
            self.assertEqual(self.uids()[f"chronik-{ordinal}"], pods[f"chronik-{ordinal}"])
            self.ask(f"pods/chronik-{ordinal}", method="DELETE")
            self.await_replacement(ordinal, pods)
            self.report(ordinal)
            self.assertIn("[stores.disk2]", self.mounted(ordinal)["chronik.toml"])
            self.assertIn(f"store-disk2-chronik-{ordinal}", str(self.ask(f"pods/chronik-{ordinal}")["spec"]["volumes"]))
        pods = self.uids()
        self.call("kubectl", "delete", "statefulset", "chronik", "--cascade=orphan")
        self.call("helm", "upgrade", "chronik", CHART, "--set=image.repository=r")
        self.roll(pods)
        self.assertNotIn("disk2", self.mounted(0)["chronik.toml"])
        self.assertLess(claims.items(), self.uids("persistentvolumeclaims").items())

    def test_a_ready_pod_is_not_scaled_away(self) -> None:
        self.install("replicas=4")
        self.report(3)
        self.refused("replicas=2", "chronik-2, which is ready")
        self.refused("replicas=3", "chronik-3, which is ready")

    def test_a_terminating_pod_is_noticed_while_it_is_ready(self) -> None:
        self.install()
        self.ask("pods/chronik-0", {"metadata": {"finalizers": ["example.org/test"]}}, "PATCH")
        self.ask("pods/chronik-0", method="DELETE")
        wait_until(lambda: self.ask("statefulsets/chronik")["status"]["updatedReplicas"] == 2, 60, "the controller has seen it")
        self.refused(RESTART, "chronik-0 is terminating")

    def test_a_ready_release_needs_only_the_rights_on_its_own_objects(self) -> None:
        for release in RELEASES:
            with self.subTest(release):
                pods = self.install(release=release)
                files = self.mounted(0)
                self.call("kubectl", "create", "role", "deployer", "--verb=*",
                          "--resource=configmaps,poddisruptionbudgets,secrets,services,statefulsets")
                self.call("kubectl", "create", "rolebinding", "deployer", "--role=deployer", "--user=deployer")
                self.assertRaisesRegex(AssertionError, "forbidden", self.call, "kubectl", "--as=deployer", "get", "pods")
                self.call("helm", "upgrade", "chronik", CHART, "--reuse-values", "--set=config=[log]", "--kube-as-user=deployer")
                self.await_replacement(2, pods)
                self.assertEqual(self.mounted(0), files)

    def test_outside_access_is_restricted(self) -> None:
        self.install("external.addresses={a:1,b:1,c:1},external.tlsSecret=s")
        self.upgrade("external.loadBalancerSourceRanges={192.0.2.0/24},external.externalTrafficPolicy=Local")
        for ordinal in range(3):
            spec = self.ask(f"services/chronik-ext-{ordinal}")["spec"]
            self.assertEqual((spec["loadBalancerSourceRanges"], spec["externalTrafficPolicy"]), (["192.0.2.0/24"], "Local"))


if __name__ == "__main__":
    if not os.environ.get(dns_server.INSIDE):
        with contextlib.suppress(unittest.SkipTest):
            for needed in PROGRAMS:  # installed while there is a network
                program(needed)
    dns_server.enter()
    unittest.main(verbosity=2)
